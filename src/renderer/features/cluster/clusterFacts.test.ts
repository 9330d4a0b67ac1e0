// What the Cluster page says, computed from what is known: pure.
import { describe, expect, it } from 'vitest'
import { node } from '../../../testing/renderer/apiFixtures.ts'
import { backupAge, backupChoices, backupFileName, quorumMeanwhile } from './backupFacts.ts'
import { certificateRows, commonReason, leftWords, nextToExpire, soonestFirst } from './certificateFacts.ts'
import { ready } from '../../../testing/renderer/nodeFixtures.ts'
import { backup, certificate } from '../../../testing/renderer/clusterFixtures.ts'
import { engineCounts } from './ClusterPage.tsx'
import { oneMoreManager, ordinal } from './JoinPanel.tsx'
import { managerRows, quorumInShort } from './ManagersPanel.tsx'

const now = Date.parse('2026-06-01T00:00:00.000Z')
const day = 86_400_000
const at = (days: number): string => new Date(now + days * day).toISOString()

describe('one more manager', () => {
  it.each([
    [1, 'a 2nd gains no safety, go to 3'],
    [2, 'with a 3rd, 1 may be lost'],
    [3, 'a 4th gains no safety, go to 5'],
    [4, 'with a 5th, 2 may be lost'],
    [7, 'more than 7 gain little and slow every change'],
    [0, ''],
  ])('besides %i: %s', (managers, words) => {
    expect(oneMoreManager(managers)).toBe(words)
  })

  it('counts as people do', () => {
    expect([1, 2, 3, 4, 11, 12, 13, 21, 22, 103, 111].map(ordinal)).toEqual(
      '1st 2nd 3rd 4th 11th 12th 13th 21st 22nd 103rd 111th'.split(' '),
    )
  })
})

describe('the managers', () => {
  const manager = (id: string, leader: boolean, reachability: 'reachable' | 'unreachable' = 'reachable') =>
    node({
      id,
      hostname: `node${id}`,
      role: 'manager',
      manager: { leader, reachability, address: `10.0.0.${id}:2377` },
      labels: id === '2' ? { zone: 'b' } : {},
    })
  const nodes = [
    manager('10', false, 'unreachable'),
    manager('2', false),
    node({ id: '5' }),
    manager('3', true),
  ]

  it('come with the leader first, then by number, without the workers', () => {
    expect(
      managerRows(nodes, null, { nodeId: null, latencyMs: null }).map((row) => [row.name, row.state.word]),
    ).toEqual([
      ['node3', 'Leader'],
      ['node2', 'Reachable'],
      ['node10', 'Unreachable'],
    ])
  })

  it('tell a latency only where one was measured, the own one from the connection', () => {
    const link = (nodeId: string, latencyMs: number) => ({
      nodeId,
      hostname: '',
      way: 'direct' as const,
      address: '',
      own: null,
      state: {
        state: 'ready' as const,
        testedAt: at(0),
        latencyMs,
        engineVersion: '',
        root: 'root' as const,
      },
    })
    const links = new Map([link('2', 4), link('3', 9)].map((each) => [each.nodeId, each]))
    const rows = managerRows(nodes, links, { nodeId: '3', latencyMs: 1 })
    expect(rows.map((row) => row.latencyMs)).toEqual([1, 4, null])
    expect(rows.map((row) => row.zone)).toEqual([null, 'b', null])
  })

  it.each([
    [{ managers: 3, reachable: 3, needed: 2 }, 'Quorum holds, 1 may be lost', 'ok'],
    [{ managers: 3, reachable: 2, needed: 2 }, 'Quorum is tight, none may be lost', 'warn'],
    [{ managers: 1, reachable: 1, needed: 1 }, 'One manager, none may be lost', 'ok'],
    [{ managers: 3, reachable: 1, needed: 2 }, 'Quorum lost, 1 must come back', 'bad'],
  ])('of %o: %s', (quorum, word, status) => {
    expect(quorumInShort(quorum)).toEqual({ word, status })
  })
})

describe('certificates', () => {
  const of = (hostname: string, from: number, until: number) =>
    certificate({ nodeId: hostname, hostname, from: at(from), until: at(until) })

  it('are late under 14 days of a life of 90', () => {
    const rows = certificateRows([of('a', -77, 13), of('b', -75, 15)], now)
    expect(rows.map((row) => row.isLate)).toEqual([true, false])
  })

  it('are not late under 14 days where that is how they live', () => {
    const [row] = certificateRows([of('a', -1, 6)], now)
    expect(row?.isLate).toBe(false)
    expect(row?.share).toBeCloseTo(6 / 7)
  })

  it('are late once they ended, and say so', () => {
    const [row] = certificateRows([of('a', -91, -1)], now)
    expect(row).toMatchObject({ isLate: true, share: 0 })
    expect(leftWords(row?.secondsLeft ?? 1)).toBe('ended')
  })

  it('tell which ends first among those that are known', () => {
    const unknown = certificate({ nodeId: 'z', hostname: 'z', from: null, until: null })
    const rows = certificateRows([unknown, of('node10', -10, 80), of('node2', -10, 30)], now)
    expect(rows.map((row) => row.hostname)).toEqual(['node2', 'node10', 'z'])
    expect(nextToExpire(rows)?.hostname).toBe('node2')
    expect(nextToExpire(certificateRows([unknown], now))).toBeNull()
    expect(soonestFirst(rows, 2).map((row) => row.hostname)).toEqual(['node2', 'node10'])
  })

  it('share a reason only where all have the same and none is known', () => {
    const error = { code: 'nodeLink.none' as const, message: 'No way.', hint: 'Give one.', retryable: false }
    const unknown = (hostname: string) =>
      certificate({ nodeId: hostname, hostname, from: null, until: null, error })
    expect(commonReason(certificateRows([unknown('a'), unknown('b')], now))).toEqual(error)
    expect(commonReason(certificateRows([unknown('a'), of('b', -1, 9)], now))).toBeNull()
  })

  it.each([
    [71.9 * 86_400, '71 d'],
    [30 * 3600, '30 h'],
    [90, '1 min'],
    [0, 'ended'],
  ])('with %d s left say %s', (seconds, words) => {
    expect(leftWords(seconds)).toBe(words)
  })
})

describe('engines', () => {
  it('are counted, the newest first, by number and not by letter', () => {
    const of = (id: string, engineVersion: string) => node({ id, hostname: id, engineVersion })
    expect(
      engineCounts([of('a', '9.0.1'), of('b', '28.5.2'), of('c', '28.5.2')]).map((each) => [
        each.version,
        each.nodes.length,
      ]),
    ).toEqual([
      ['28.5.2', 2],
      ['9.0.1', 1],
    ])
  })
})

describe('backups', () => {
  it('are old after a week, and missing is worth a warning', () => {
    expect(backupAge(null, now)).toEqual({ status: 'warn', word: 'None yet' })
    expect(backupAge(backup({ at: at(-6) }), now)).toEqual({ status: 'ok', word: '6 d old' })
    expect(backupAge(backup({ at: at(-9) }), now)).toEqual({ status: 'warn', word: '9 d old' })
  })

  it('are best made of a manager that answers, does not lead and is not the way in', () => {
    const of = (id: string, leader: boolean, reachable = true) =>
      node({
        id,
        hostname: id,
        manager: { leader, reachability: reachable ? 'reachable' : 'unreachable', address: '' },
      })
    const choices = backupChoices(
      [of('a', true), of('b', false), of('c', false), of('d', false, false)],
      'b',
      null,
    )
    expect(choices.map((each) => each.id)).toEqual(['c', 'b', 'a', 'd'])
    expect(choices[1]?.note).toBe('this connection goes through it and is away meanwhile')
    expect(choices[3]).toMatchObject({ reachable: false, note: 'does not answer', reference: 'd' })
  })

  it('come last where Swarmdeck cannot become root, or not log in', () => {
    const of = (id: string) =>
      node({ id, hostname: id, manager: { leader: id === 'c', reachability: 'reachable', address: '' } })
    const links = new Map([
      ['a', { state: { ...ready, root: 'none' } as const }],
      ['b', { state: ready }],
    ])
    const choices = backupChoices([of('a'), of('b'), of('c')], 'b', links)
    expect(choices.map(({ id }) => id)).toEqual(['b', 'c', 'a'])
    expect(choices[2]?.note).toBe('the login there cannot become root')
  })

  it('call a manager by its id where another node has its name', () => {
    const of = (id: string) =>
      node({ id, hostname: 'same', manager: { leader: false, reachability: 'reachable', address: '' } })
    expect(backupChoices([of('a'), of('b')], null, null).map((each) => each.reference)).toEqual(['a', 'b'])
  })

  it.each([
    [3, 3, true, 'Quorum stays, 2 of 3.'],
    [3, 2, false, 'Quorum is lost meanwhile: 1 of 3 answer, 2 are needed.'],
    [1, 1, false, 'It is the only manager: nothing can be changed meanwhile.'],
    [5, 4, true, 'Quorum stays, 3 of 5.'],
  ])('of %i managers, %i of them up', (managers, reachable, holds, words) => {
    expect(quorumMeanwhile(managers, reachable)).toEqual({ holds, words })
  })

  it('become files whose name any system takes', () => {
    expect(
      backupFileName(
        backup({ connectionName: 'prod / eu: 1', node: 'node3', at: '2026-06-01T14:04:11.000Z' }),
      ),
    ).toBe('prod-eu-1-node3-2026-06-01-1404.tar.gz')
  })
})
