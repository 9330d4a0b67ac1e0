import { describe, expect, it } from 'vitest'
import { manager, nodeOf } from '#testing/services/swarmFixtures.ts'
import { compareRaftAddress } from '#core/state/staleRaftAddress.ts'
import { assertNoStaleAddress } from './staleManagerAddress.ts'

const managerAt = (address: string) =>
  manager('node4', { manager: { leader: true, reachability: 'reachable', address } })

describe('a manager’s Raft address', () => {
  it('is stale if the advertise address differs, and keeps its port when corrected', () => {
    expect(compareRaftAddress(managerAt('10.0.0.12:2378'), '10.0.0.14')).toEqual({
      nodeId: 'id-node4',
      name: 'node4',
      told: '10.0.0.12:2378',
      now: '10.0.0.14:2378',
    })
    expect(compareRaftAddress(managerAt('[fd00::2]:2377'), 'fd00::4')?.now).toBe('[fd00::4]:2377')
  })

  it('is not stale if the addresses match, if either is unspecified, or on a worker', () => {
    expect(compareRaftAddress(managerAt('10.0.0.14:2377'), '10.0.0.14')).toBeNull()
    expect(compareRaftAddress(managerAt('0.0.0.0:2377'), '10.0.0.14')).toBeNull()
    expect(compareRaftAddress(managerAt('10.0.0.14:2377'), '')).toBeNull()
    expect(compareRaftAddress(nodeOf('node4'), '10.0.0.14')).toBeNull()
  })

  it('blocks new managers while it is stale, and the error suggests a fix', () => {
    const stale = compareRaftAddress(managerAt('10.0.0.12:2377'), '10.0.0.14')
    expect(() => assertNoStaleAddress(stale === null ? [] : [stale])).toThrow(
      expect.objectContaining({
        code: 'swarm.oldAddress',
        message: expect.stringContaining('10.0.0.14 but still advertises its old address, 10.0.0.12'),
        hint: expect.stringContaining('Update the manager’s address'),
      }),
    )
    expect(() => assertNoStaleAddress([])).not.toThrow()
  })
})
