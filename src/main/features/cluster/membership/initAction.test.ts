import { describe, expect, it } from 'vitest'
import { createTestSwarm, preview, run, texts } from '#testing/cluster/swarmActionFixture.ts'

const leaderless = {
  Name: 'node1',
  Swarm: {
    NodeID: 'node1',
    NodeAddr: '10.0.0.11',
    LocalNodeState: 'pending',
    ControlAvailable: true,
    Error: 'rpc error: code = Unknown desc = The swarm does not have a leader.',
    RemoteManagers: [{ NodeID: 'node1', Addr: '10.0.0.11:2377' }],
  },
}
const init = { kind: 'swarm.init', advertiseAddr: '10.0.0.11' } as const

describe('creating a swarm', () => {
  it('sends the same request as docker swarm init and targets the new swarm', async () => {
    const swarm = await createTestSwarm({ state: 'inactive' })
    const accepted = await run(swarm, {
      ...init,
      dataPathPort: 4790,
      defaultAddrPool: ['10.20.0.0/16'],
      subnetSize: 26,
      autolock: true,
      availability: 'drain',
    })
    expect(swarm.postsTo('/swarm/init')[0]?.body).toMatchObject({
      AdvertiseAddr: '10.0.0.11',
      ListenAddr: '0.0.0.0:2377',
      DataPathPort: 4790,
      DefaultAddrPool: ['10.20.0.0/16'],
      SubnetSize: 26,
      AutoLockManagers: true,
      Availability: 'drain',
      ForceNewCluster: false,
    })
    expect(accepted).toMatchObject({
      target: { kind: 'cluster', id: 'swarm1', name: 'prod' },
      follow: { kind: 'nothing', detail: 'node1 is the first manager of a new swarm' },
      undo: null,
    })
  })

  it('is rejected on a manager that is waiting for a leader', async () => {
    const swarm = await createTestSwarm({
      intercept: ({ path }) => (path === '/info' ? { body: leaderless } : undefined),
    })
    await expect(run(swarm, init)).rejects.toMatchObject({ message: 'node1 is already in a swarm.' })
  })

  it.each(['active', 'locked', 'pending'] as const)('is rejected on a node that is %s', async (state) => {
    const swarm = await createTestSwarm({ state })
    await expect(run(swarm, init)).rejects.toMatchObject({ code: 'swarm.already' })
    await expect(preview(swarm, init)).rejects.toMatchObject({ code: 'swarm.already' })
    expect(swarm.postsTo('/swarm/init')).toEqual([])
  })

  it('previews the effects, and is rejected if live-restore is on', async () => {
    const swarm = await createTestSwarm({ state: 'inactive', containers: 2 })
    const shown = await preview(swarm, { ...init, autolock: true, defaultAddrPool: ['10.20.0.0/16'] })
    expect(texts(shown)).toEqual([
      'node1 will become the first manager of a new swarm.',
      'Overlay networks will get their addresses from 10.20.0.0/16.',
      'Managers will be locked whenever Docker restarts.',
      '2 running containers will not be affected.',
    ])
    swarm.liveRestore = true
    await expect(preview(swarm, init)).rejects.toMatchObject({
      code: 'engine.invalid',
      hint: expect.stringContaining('Set up servers…'),
    })
  })
})
