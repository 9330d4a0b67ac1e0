import { describe, expect, it, onTestFinished } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { sampleService, sampleState } from '#testing/state/samples.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { keysWith, createTestSwarm, preview, run, texts } from '#testing/cluster/swarmActionFixture.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { managerNode, workerNode } from '#testing/engine/swarmObjects.ts'

function trackRetiredKeys() {
  const forgotten: string[] = []
  return { forgotten, unlockKeys: keysWith({ retire: async (id) => void forgotten.push(id) }) }
}

describe('leaving a swarm', () => {
  const leave = (force = false): ActionInput => ({ kind: 'swarm.leave', force })

  it('needs no force for a worker', async () => {
    const swarm = await createTestSwarm({ manager: false, containers: 2 })
    expect(texts(await preview(swarm, leave()))).toEqual([
      'The swarm will list the node as down until you remove it.',
      '2 tasks will stop on this node.',
      'Images and volumes will remain on node1.',
    ])
    const accepted = await run(swarm, leave())
    expect(swarm.postsTo('/swarm/leave')[0]?.query.has('force')).toBe(false)
    expect(accepted.follow).toMatchObject({ detail: expect.stringContaining('until you remove it') })
  })

  it('requires force and the cluster name for a manager with a damaged state', async () => {
    const error = "can't initialize raft node: irreparable WAL error"
    const swarm = await createTestSwarm({ state: 'error', manager: false, error })
    await expect(run(swarm, leave())).rejects.toMatchObject({ code: 'swarm.quorumAtRisk' })
    expect((await preview(swarm, leave(true))).typedName).toBe('prod')
  })

  it('requires force and the cluster name for the last manager, and lists what is lost', async () => {
    const swarm = await createTestSwarm({ nodes: [managerNode('node1'), workerNode('node2')], secrets: 3 })
    const { forgotten, unlockKeys } = trackRetiredKeys()
    await expect(run(swarm, leave(), { unlockKeys })).rejects.toMatchObject({
      code: 'swarm.lastManager',
      details: { forcible: true, workers: 1 },
    })
    expect(swarm.postsTo('/swarm/leave')).toEqual([])
    const state = async (): Promise<ClusterState> => sampleState({ services: [sampleService()] })
    const shown = await preview(swarm, leave(true), { unlockKeys, clusterState: state })
    expect(shown).toMatchObject({ title: 'Delete the swarm?', typedName: 'prod', destructive: true })
    expect(texts(shown)).toEqual([
      'The swarm will be deleted.',
      '1 service will be deleted.',
      '3 secrets will be deleted.',
      '1 worker will be left without a manager.',
      'No tasks are running on this node.',
      'Images and volumes will remain on node1.',
    ])
    await run(swarm, leave(true), { unlockKeys })
    expect(swarm.postsTo('/swarm/leave')[0]?.query.get('force')).toBe('1')
    expect(forgotten).toEqual(['swarm1'])
  })

  it('keeps the key if another connection points to a swarm with the same ID', async () => {
    const swarm = await createTestSwarm({ nodes: [managerNode('node1')] })
    const elsewhere = (swarmId: string) => (swarmId === 'swarm1' ? [{ name: 'prod', engine: null }] : [])
    const { forgotten, unlockKeys } = trackRetiredKeys()
    await run(swarm, leave(true), { unlockKeys, otherConnections: elsewhere })
    expect(swarm.state).toBe('inactive')
    expect(forgotten).toEqual([])
  })

  it('does not count a node that was promoted while down as a manager', async () => {
    const promoted = { ...managerNode('node2', false), ManagerStatus: null }
    const swarm = await createTestSwarm({ nodes: [managerNode('node1'), promoted] })
    await expect(run(swarm, leave())).rejects.toMatchObject({ code: 'swarm.lastManager' })
    const shown = await preview(swarm, leave(true), { clusterState: async () => sampleState({}) })
    expect(shown).toMatchObject({
      title: 'Delete the swarm?',
      typedName: 'prod',
      note: 'You can undo this only by restoring a backup.',
    })
  })

  it('warns about losing quorum and proceeds with force', async () => {
    const swarm = await createTestSwarm({
      nodes: [managerNode('node1'), managerNode('node2'), managerNode('node3', false)],
    })
    const { forgotten, unlockKeys } = trackRetiredKeys()
    await expect(run(swarm, leave(), { unlockKeys })).rejects.toMatchObject({
      code: 'swarm.quorumAtRisk',
      details: { left: 1, managers: 3, needed: 2 },
    })
    const shown = await preview(swarm, leave(true), { unlockKeys })
    expect(texts(shown)[0]).toBe('The swarm will lose quorum.')
    expect(shown).toMatchObject({
      typedName: 'prod',
      note: 'The node can rejoin only after quorum is restored.',
    })
    // Unlike UI callers, REST callers do not have to type a name to confirm. `force` is enough.
    await run(swarm, leave(true), { unlockKeys })
    expect(forgotten).toEqual([])
  })

  it('suggests demoting first if quorum survives', async () => {
    const swarm = await createTestSwarm({ nodes: ['node1', 'node2', 'node3'].map((id) => managerNode(id)) })
    await expect(preview(swarm, leave())).rejects.toMatchObject({
      code: 'swarm.quorumAtRisk',
      hint: expect.stringContaining('Demote this node first'),
    })
    const shown = await preview(swarm, leave(true))
    expect(shown.typedName).toBeNull()
    expect(shown.consequences[0]).toMatchObject({
      tone: 'warn',
      detail: expect.stringContaining('Demote this node first'),
    })
  })

  it('requires force for a locked manager, because the impact is unknown', async () => {
    const swarm = await createTestSwarm({ state: 'locked' })
    await expect(run(swarm, leave())).rejects.toMatchObject({ code: 'swarm.locked' })
    const shown = await preview(swarm, leave(true))
    expect(texts(shown)[0]).toBe('Any swarm state that exists only on node1 will be lost.')
    expect(shown.typedName).toBe('prod')
    await run(swarm, leave(true))
    expect(swarm.state).toBe('inactive')
  })

  it('requires force if the swarm has no leader', async () => {
    const noLeader = {
      status: 500,
      body: { message: 'rpc error: code = Unknown desc = The swarm does not have a leader.' },
    }
    const swarm = await createTestSwarm({
      intercept: ({ path }) => (path === '/nodes' ? noLeader : undefined),
    })
    await expect(run(swarm, leave())).rejects.toMatchObject({ code: 'swarm.quorumAtRisk' })
    expect((await preview(swarm, leave(true))).typedName).toBe('prod')
  })

  it.each([
    ['the last manager', 'active', ['node1']],
    ['one of two managers', 'active', ['node1', 'node2']],
    ['a locked manager, which may be the last', 'locked', ['node1']],
  ] as const)('requires the typed name in the UI for %s', async (_, state, ids) => {
    const swarm = await createTestSwarm({ state, nodes: ids.map((id) => managerNode(id)) })
    const leaveFromUi = (typedName?: string): Promise<AcceptedAction> =>
      run(
        swarm,
        { kind: 'swarm.leave', force: true, ...(typedName === undefined ? {} : { typedName }) },
        { caller: { via: 'desktop', user: 'ana' } },
      )
    const expectedError = { code: 'input.invalid', field: 'typedName', hint: 'Type prod to confirm.' }
    await expect(leaveFromUi()).rejects.toMatchObject(expectedError)
    await expect(leaveFromUi('node1')).rejects.toMatchObject(expectedError)
    expect(swarm.postsTo('/swarm/leave')).toEqual([])
    await leaveFromUi('prod')
    expect(swarm.state).toBe('inactive')
  })

  it('explains how to leave if the manager hangs waiting for a leader', async () => {
    const swarm = await createTestSwarm({ nodes: [managerNode('node1')] })
    let respond: () => void = () => {}
    swarm.intercept = ({ path }) =>
      path === '/swarm/leave'
        ? new Promise((resolve) => {
            respond = () => resolve({ body: '' })
          })
        : undefined
    onTestFinished(startFastClock())
    await expect(run(swarm, leave(true))).rejects.toMatchObject({
      code: 'timeout',
      hint: expect.stringContaining('restart Docker on this node'),
    })
    expect(swarm.postsTo('/swarm/leave')).toHaveLength(1)
    respond()
  })

  it('cancels a pending join', async () => {
    const swarm = await createTestSwarm({ state: 'pending', manager: false })
    expect(texts(await preview(swarm, leave()))[0]).toBe('node1 will stop trying to join the swarm.')
    await run(swarm, leave())
    expect(swarm.state).toBe('inactive')
  })

  it('is rejected if the node is not in a swarm', async () => {
    const swarm = await createTestSwarm({ state: 'inactive' })
    await expect(run(swarm, leave())).rejects.toMatchObject({ code: 'swarm.none' })
    await expect(preview(swarm, leave(true))).rejects.toMatchObject({ code: 'swarm.none' })
  })
})
