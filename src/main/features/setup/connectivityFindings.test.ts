import { describe, expect, it } from 'vitest'
import { reachProbe } from '#testing/setup/probesFixture.ts'
import { connectivityFindings } from './connectivityFindings.ts'

describe('connectivity findings', () => {
  const nameOf = (id: string): string => id.replace('node:', '')

  it('reports a blocked port on the sender, with the most serious reason and the suggested fixes', () => {
    const remedy = {
      id: 'r',
      machineId: 'b',
      label: 'Open it',
      commands: ['ufw allow'],
      note: '',
      runnable: true,
    }
    const found = connectivityFindings(
      ['a', 'b', 'c'],
      [
        reachProbe('a', 'b', 'data', { state: 'blocked', remedies: [remedy] }),
        reachProbe('a', 'c', 'manage', { state: 'blocked', remedies: [remedy] }),
        reachProbe('b', 'a', 'data'),
        reachProbe('c', 'a', 'data', { state: 'unknown', reason: 'There is no tool to listen with.' }),
      ],
      nameOf,
    )
    expect(found.get('a')).toMatchObject({
      severity: 'blocking',
      text: 'Cannot reach b and c on 4789/udp, 2377/tcp',
      reason: 'The server needs this port to join the swarm or to remain a manager.',
      remedies: [remedy],
    })
    expect(found.get('b')?.severity).toBe('fine')
    expect(found.get('c')).toMatchObject({
      severity: 'warning',
      text: 'Could not test the connection to a on 4789/udp',
      reason: 'There is no tool to listen with.',
    })
  })

  it('names the process that is using the port', () => {
    const reason = 'nginx on b holds 2377/tcp already.'
    const found = connectivityFindings(
      ['a', 'b'],
      [
        reachProbe('a', 'b', 'manage', { state: 'blocked', holder: 'nginx', reason }),
        reachProbe('b', 'a', 'data'),
      ],
      nameOf,
    )
    expect(found.get('a')).toMatchObject({ severity: 'blocking', reason })
  })

  it('reports on the new server if an existing node cannot reach it', () => {
    const found = connectivityFindings(
      ['a'],
      [reachProbe('node:n1', 'a', 'data', { state: 'blocked' }), reachProbe('a', 'node:n1', 'data')],
      nameOf,
    )
    expect(found.get('a')?.text).toBe('Unreachable from n1 on 4789/udp')
  })

  it('reports nothing until all probes have finished', () => {
    expect(
      connectivityFindings(['a'], [reachProbe('a', 'b', 'data', { state: 'probing' })], nameOf).size,
    ).toBe(0)
  })
})
