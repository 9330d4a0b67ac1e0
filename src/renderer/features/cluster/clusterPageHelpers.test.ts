import { describe, expect, it } from 'vitest'
import { node } from '#testing/renderer/apiFixtures.ts'
import { backupChoices, backupFileName, backupKeepsQuorum } from './raftBackupHelpers.ts'
import {
  certificateRows,
  findCommonError,
  formatTimeLeft,
  nextToExpire,
  soonestFirst,
} from '../nodes/certificateExpiry.ts'
import { ready } from '#testing/renderer/nodeFixtures.ts'
import { backup, certificate } from '#testing/renderer/clusterFixtures.ts'
import { engineCounts } from './ClusterPage.tsx'
import { managerRows, summarizeQuorum } from './ManagersPanel.tsx'

const now = Date.parse('2026-06-01T00:00:00.000Z')
const DAY_MS = 86_400_000
const at = (days: number): string => new Date(now + days * DAY_MS).toISOString()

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

  it('are sorted with the leader first, then in natural order, and exclude workers', () => {
    expect(
      managerRows(nodes, null, { nodeId: null, latencyMs: null }).map((row) => [row.name, row.state.word]),
    ).toEqual([
      ['node3', 'Leader'],
      ['node2', 'Reachable'],
      ['node10', 'Unreachable'],
    ])
  })

  it('show only measured latencies, using the cluster connection for the connected node', () => {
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
    [{ managers: 3, reachable: 3, needed: 2 }, 'Quorum healthy, tolerates 1 failure', 'ok'],
    [{ managers: 3, reachable: 2, needed: 2 }, 'Quorum at risk, no fault tolerance', 'warn'],
    [{ managers: 1, reachable: 1, needed: 1 }, 'One manager, no fault tolerance', 'ok'],
    [{ managers: 3, reachable: 1, needed: 2 }, 'Quorum lost, needs 1 manager back online', 'bad'],
  ])('summarize quorum %o as %s', (quorum, word, status) => {
    expect(summarizeQuorum(quorum)).toEqual({ word, status })
  })
})

describe('certificates', () => {
  const create = (hostname: string, from: number, until: number) =>
    certificate({ nodeId: hostname, hostname, from: at(from), until: at(until) })

  it('are overdue for renewal with less than 14 of 90 days left', () => {
    const rows = certificateRows([create('a', -77, 13), create('b', -75, 15)], now)
    expect(rows.map((row) => row.isLate)).toEqual([true, false])
  })

  it('are not overdue for renewal just because their lifetime is short', () => {
    const [row] = certificateRows([create('a', -1, 6)], now)
    expect(row?.isLate).toBe(false)
    expect(row?.share).toBeCloseTo(6 / 7)
  })

  it('are overdue and labeled as expired after their expiry date', () => {
    const [row] = certificateRows([create('a', -91, -1)], now)
    expect(row).toMatchObject({ isLate: true, share: 0 })
    expect(formatTimeLeft(row?.secondsLeft ?? 1)).toBe('expired')
  })

  it('are ordered by expiry, ignoring unknown dates', () => {
    const unknown = certificate({ nodeId: 'z', hostname: 'z', from: null, until: null })
    const rows = certificateRows([unknown, create('node10', -10, 80), create('node2', -10, 30)], now)
    expect(rows.map((row) => row.hostname)).toEqual(['node2', 'node10', 'z'])
    expect(nextToExpire(rows)?.hostname).toBe('node2')
    expect(nextToExpire(certificateRows([unknown], now))).toBeNull()
    expect(soonestFirst(rows, 2).map((row) => row.hostname)).toEqual(['node2', 'node10'])
  })

  it('report a common error only if reading them all failed in the same way', () => {
    const error = { code: 'nodeLink.none' as const, message: 'No way.', hint: 'Give one.', retryable: false }
    const unknown = (hostname: string) =>
      certificate({ nodeId: hostname, hostname, from: null, until: null, error })
    expect(findCommonError(certificateRows([unknown('a'), unknown('b')], now))).toEqual(error)
    expect(findCommonError(certificateRows([unknown('a'), create('b', -1, 9)], now))).toBeNull()
  })

  it.each([
    [71.9 * 86_400, '71 d'],
    [30 * 3600, '30 h'],
    [90, '1 min'],
    [0, 'expired'],
  ])('format %d s left as %s', (seconds, message) => {
    expect(formatTimeLeft(seconds)).toBe(message)
  })
})

describe('Docker versions', () => {
  it('are counted and sorted numerically, newest first', () => {
    const create = (id: string, engineVersion: string) => node({ id, hostname: id, engineVersion })
    expect(
      engineCounts([create('a', '9.0.1'), create('b', '28.5.2'), create('c', '28.5.2')]).map((each) => [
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
  it('prefer a reachable manager that is neither the leader nor the connected node', () => {
    const create = (id: string, leader: boolean, reachable = true) =>
      node({
        id,
        hostname: id,
        manager: { leader, reachability: reachable ? 'reachable' : 'unreachable', address: '' },
      })
    const choices = backupChoices(
      [create('a', true), create('b', false), create('c', false), create('d', false, false)],
      'b',
      null,
    )
    expect(choices.map((each) => each.id)).toEqual(['c', 'b', 'a', 'd'])
    expect(choices[1]?.note).toBe('Swarmdeck connects through this node and will briefly disconnect')
    expect(choices[3]).toMatchObject({ reachable: false, note: 'not responding', reference: 'd' })
  })

  it('rank managers without root access last', () => {
    const create = (id: string) =>
      node({ id, hostname: id, manager: { leader: id === 'c', reachability: 'reachable', address: '' } })
    const links = new Map([
      ['a', { state: { ...ready, root: 'none' } as const }],
      ['b', { state: ready }],
    ])
    const choices = backupChoices([create('a'), create('b'), create('c')], 'b', links)
    expect(choices.map(({ id }) => id)).toEqual(['b', 'c', 'a'])
    expect(choices[2]?.note).toBe('no root access')
  })

  it('refer to a manager by ID if its hostname is not unique', () => {
    const create = (id: string) =>
      node({ id, hostname: 'same', manager: { leader: false, reachability: 'reachable', address: '' } })
    expect(backupChoices([create('a'), create('b')], null, null).map((each) => each.reference)).toEqual([
      'a',
      'b',
    ])
  })

  it.each([
    [3, 3, true],
    [3, 2, false],
    [1, 1, false],
    [5, 4, true],
  ])('check quorum with %i managers, %i of them up', (managers, reachable, keepsQuorum) => {
    expect(backupKeepsQuorum(managers, reachable)).toBe(keepsQuorum)
  })

  it('get file names that are valid on every OS', () => {
    expect(
      backupFileName(
        backup({ connectionName: 'prod / eu: 1', node: 'node3', at: '2026-06-01T14:04:11.000Z' }),
      ),
    ).toBe('prod-eu-1-node3-2026-06-01-1404.tar.gz')
  })
})
