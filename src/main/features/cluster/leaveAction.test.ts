import { afterEach, describe, expect, it, vi } from 'vitest'
import type { ActionInput } from '../../../shared/actions/index.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { sampleService, sampleState } from '../../../testing/state/samples.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import { keysWith, made, preview, run, texts } from '../../../testing/cluster/swarmActionFixture.ts'
import { managerNode, workerNode } from '../../../testing/engine/swarmObjects.ts'

afterEach(() => void vi.useRealTimers())

function forgetting() {
  const forgotten: string[] = []
  return { forgotten, unlockKeys: keysWith({ retire: async (id) => void forgotten.push(id) }) }
}

describe('leaving a swarm', () => {
  const leave = (force = false): ActionInput => ({ kind: 'swarm.leave', force })

  it('needs no force for a worker', async () => {
    const on = await made({ manager: false, containers: 2 })
    expect(texts(await preview(on, leave()))).toEqual([
      'The swarm lists the node as down until you remove it.',
      '2 tasks stop on this node.',
      'Images and volumes stay on node1.',
    ])
    const accepted = await run(on, leave())
    expect(on.postsTo('/swarm/leave')[0]?.query.has('force')).toBe(false)
    expect(accepted.follow).toMatchObject({ detail: expect.stringContaining('until you remove it') })
  })

  it('requires force and the cluster name for the last manager, and lists what is lost', async () => {
    const on = await made({ nodes: [managerNode('node1'), workerNode('node2')], secrets: 3 })
    const { forgotten, unlockKeys } = forgetting()
    await expect(run(on, leave(), { unlockKeys })).rejects.toMatchObject({
      code: 'swarm.lastManager',
      details: { forcible: true, workers: 1 },
    })
    expect(on.postsTo('/swarm/leave')).toEqual([])
    const picture = async (): Promise<ClusterState> => sampleState({ services: [sampleService()] })
    const shown = await preview(on, leave(true), { unlockKeys, picture })
    expect(shown).toMatchObject({ title: 'Delete the swarm?', typedName: 'prod', destructive: true })
    expect(texts(shown)).toEqual([
      'The swarm is deleted.',
      '1 service is deleted.',
      '3 secrets are deleted.',
      '1 worker stays in a swarm without managers.',
      'No tasks are running on this node.',
      'Images and volumes stay on node1.',
    ])
    await run(on, leave(true), { unlockKeys })
    expect(on.postsTo('/swarm/leave')[0]?.query.get('force')).toBe('1')
    expect(forgotten).toEqual(['swarm1'])
  })

  it('keeps the key if another connection points to a swarm with the same ID', async () => {
    const on = await made({ nodes: [managerNode('node1')] })
    const elsewhere = (swarmId: string) => (swarmId === 'swarm1' ? [{ name: 'prod', engine: null }] : [])
    const { forgotten, unlockKeys } = forgetting()
    await run(on, leave(true), { unlockKeys, elsewhere })
    expect(on.state).toBe('inactive')
    expect(forgotten).toEqual([])
  })

  it('does not count a node that was promoted while down as a manager', async () => {
    const promoted = { ...managerNode('node2', false), ManagerStatus: null }
    const on = await made({ nodes: [managerNode('node1'), promoted] })
    await expect(run(on, leave())).rejects.toMatchObject({ code: 'swarm.lastManager' })
    const shown = await preview(on, leave(true), { picture: async () => sampleState({}) })
    expect(shown).toMatchObject({
      title: 'Delete the swarm?',
      typedName: 'prod',
      note: 'Cannot be undone, except from a backup.',
    })
  })

  it('warns about losing quorum and proceeds with force', async () => {
    const on = await made({
      nodes: [managerNode('node1'), managerNode('node2'), managerNode('node3', false)],
    })
    const { forgotten, unlockKeys } = forgetting()
    await expect(run(on, leave(), { unlockKeys })).rejects.toMatchObject({
      code: 'swarm.quorumAtRisk',
      details: { left: 1, managers: 3, needed: 2 },
    })
    const shown = await preview(on, leave(true), { unlockKeys })
    expect(texts(shown)[0]).toBe('The swarm loses quorum.')
    expect(shown).toMatchObject({
      typedName: 'prod',
      note: 'The node can rejoin only after quorum is restored.',
    })
    // REST callers need only `force`.
    await run(on, leave(true), { unlockKeys })
    expect(forgotten).toEqual([])
  })

  it('suggests demoting first if quorum survives', async () => {
    const on = await made({ nodes: ['node1', 'node2', 'node3'].map((id) => managerNode(id)) })
    await expect(preview(on, leave())).rejects.toMatchObject({
      code: 'swarm.quorumAtRisk',
      hint: expect.stringContaining('Demote it first'),
    })
    const shown = await preview(on, leave(true))
    expect(shown.typedName).toBeNull()
    expect(shown.consequences[0]).toMatchObject({
      tone: 'warn',
      detail: expect.stringContaining('Demote it first'),
    })
  })

  it('requires force for a locked manager, because the impact is unknown', async () => {
    const on = await made({ state: 'locked' })
    await expect(run(on, leave())).rejects.toMatchObject({ code: 'swarm.locked' })
    const shown = await preview(on, leave(true))
    expect(texts(shown)[0]).toBe('Any swarm state that only node1 has is lost.')
    expect(shown.typedName).toBe('prod')
    await run(on, leave(true))
    expect(on.state).toBe('inactive')
  })

  it('requires force if the swarm has no leader', async () => {
    const nobody = {
      status: 500,
      body: { message: 'rpc error: code = Unknown desc = The swarm does not have a leader.' },
    }
    const on = await made({ intercept: ({ path }) => (path === '/nodes' ? nobody : undefined) })
    await expect(run(on, leave())).rejects.toMatchObject({ code: 'swarm.quorumAtRisk' })
    expect((await preview(on, leave(true))).typedName).toBe('prod')
  })

  it.each([
    ['the last manager', 'active', ['node1']],
    ['one of two managers', 'active', ['node1', 'node2']],
    ['a locked manager, which may be the last', 'locked', ['node1']],
  ] as const)('requires the typed name in the UI for %s', async (_, state, ids) => {
    const on = await made({ state, nodes: ids.map((id) => managerNode(id)) })
    const atScreen = (typedName?: string): Promise<Accepted> =>
      run(
        on,
        { kind: 'swarm.leave', force: true, ...(typedName === undefined ? {} : { typedName }) },
        { caller: { via: 'desktop', user: 'ana' } },
      )
    const refusal = { code: 'input.invalid', field: 'typedName', hint: 'Type prod to confirm.' }
    await expect(atScreen()).rejects.toMatchObject(refusal)
    await expect(atScreen('node1')).rejects.toMatchObject(refusal)
    expect(on.postsTo('/swarm/leave')).toEqual([])
    await atScreen('prod')
    expect(on.state).toBe('inactive')
  })

  it('explains how to leave if the manager hangs waiting for a leader', async () => {
    const on = await made({ nodes: [managerNode('node1')] })
    let answer: () => void = () => {}
    on.intercept = ({ path }) =>
      path === '/swarm/leave'
        ? new Promise((resolve) => {
            answer = () => resolve({ body: '' })
          })
        : undefined
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    const leaving = expect(run(on, leave(true))).rejects.toMatchObject({
      code: 'timeout',
      hint: expect.stringContaining('restart Docker on this node'),
    })
    await vi.waitFor(() => expect(on.postsTo('/swarm/leave')).toHaveLength(1), 20_000)
    await vi.advanceTimersByTimeAsync(25_000)
    await leaving
    answer()
  })

  it('cancels a pending join', async () => {
    const on = await made({ state: 'pending', manager: false })
    expect(texts(await preview(on, leave()))[0]).toBe('node1 stops trying to join.')
    await run(on, leave())
    expect(on.state).toBe('inactive')
  })

  it('is rejected if the node is not in a swarm', async () => {
    const on = await made({ state: 'inactive' })
    await expect(run(on, leave())).rejects.toMatchObject({ code: 'swarm.none' })
    await expect(preview(on, leave(true))).rejects.toMatchObject({ code: 'swarm.none' })
  })
})
