import { describe, expect, it } from 'vitest'
import { action, getActionLabels, withoutSecrets, type ActionInput } from './index.ts'

const parseAction = (input: ActionInput) => action.parse(input)
const join = parseAction({
  kind: 'swarm.join',
  remoteAddrs: ['10.0.0.11:2377'],
  joinToken: 'SWMTKN-1-aaaa-secret',
})

describe('swarm actions', () => {
  it('have an operation title and an audit log description', () => {
    expect(getActionLabels(join)).toEqual({
      title: 'Joining the swarm at 10.0.0.11:2377',
      clause: 'join the swarm at 10.0.0.11:2377',
      target: { kind: 'cluster', id: null, name: 'swarm' },
    })
    expect(getActionLabels(parseAction({ kind: 'swarm.autolock', on: false })).title).toBe(
      'Turning autolock off',
    )
    expect(getActionLabels(parseAction({ kind: 'swarm.leave', force: true })).clause).toBe(
      'leave the swarm by force',
    )
    expect(getActionLabels(parseAction({ kind: 'swarm.unlock' })).clause).toBe('unlock with the stored key')
  })

  it('name the manager to back up and the backup to restore', () => {
    const backup = getActionLabels(parseAction({ kind: 'swarm.backup', node: 'node1' }))
    expect(backup).toMatchObject({ title: 'Backing up node1', target: { kind: 'node', name: 'node1' } })
    expect(getActionLabels(parseAction({ kind: 'swarm.restore', backup: 'b1' })).clause).toContain('b1')
    expect(getActionLabels(parseAction({ kind: 'swarm.forceNew' })).title).toBe('Forcing a new cluster')
  })

  it('remain valid after their token or key is masked', () => {
    expect(withoutSecrets(join)).toMatchObject({ joinToken: 'SWMTKN-1-…', remoteAddrs: ['10.0.0.11:2377'] })
    const unlock = withoutSecrets(parseAction({ kind: 'swarm.unlock', key: 'SWMKEY-1-secret' }))
    expect(unlock).toMatchObject({ key: 'SWMKEY-1-…' })
    for (const kind of ['swarm.forceNew', 'swarm.restore'] as const) {
      const masked = withoutSecrets(parseAction({ kind, backup: 'b1', key: 'SWMKEY-1-secret' }))
      expect(masked).toMatchObject({ kind, key: 'SWMKEY-1-…' })
    }
    expect(action.safeParse(unlock).success).toBe(true)
    expect(action.safeParse(withoutSecrets(join)).success).toBe(true)
  })
})
