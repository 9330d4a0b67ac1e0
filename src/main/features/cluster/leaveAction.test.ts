// Leaving a swarm with the connected engine: what is lost by it, what it asks for, and which keys are forgotten.
import { afterEach, describe, expect, it, vi } from 'vitest'
import type { ActionInput } from '../../../shared/actions/index.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { sampleService, sampleState } from '../../../testing/state/samples.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import { keysWith, made, preview, run, texts } from '../../../testing/cluster/swarmActionFixture.ts'
import { managerNode, workerNode } from '../../../testing/engine/swarmObjects.ts'

afterEach(() => void vi.useRealTimers())

/** The swarms whose key is forgotten. */
function forgetting() {
  const forgotten: string[] = []
  return { forgotten, unlockKeys: keysWith({ retire: async (id) => void forgotten.push(id) }) }
}

describe('leaving a swarm', () => {
  const leave = (force = false): ActionInput => ({ kind: 'swarm.leave', force })

  it('is plain for a worker', async () => {
    const on = await made({ manager: false, containers: 2 })
    expect(texts(await preview(on, leave()))).toEqual([
      'The managers list it as down until it is removed there.',
      '2 tasks stop here.',
      'Images and volumes stay on node1.',
    ])
    const accepted = await run(on, leave())
    expect(on.postsTo('/swarm/leave')[0]?.query.has('force')).toBe(false)
    expect(accepted.follow).toMatchObject({ detail: expect.stringContaining('until it is removed there') })
  })

  it('of the last manager needs force, names what is lost, and asks for the name', async () => {
    const on = await made({ nodes: [managerNode('node1'), workerNode('node2')], secrets: 3 })
    const { forgotten, unlockKeys } = forgetting()
    await expect(run(on, leave(), { unlockKeys })).rejects.toMatchObject({
      code: 'swarm.lastManager',
      details: { forcible: true, workers: 1 },
    })
    expect(on.postsTo('/swarm/leave')).toEqual([])
    const picture = async (): Promise<ClusterState> => sampleState({ services: [sampleService()] })
    const shown = await preview(on, leave(true), { unlockKeys, picture })
    expect(shown).toMatchObject({ title: 'End the swarm?', typedName: 'prod', destructive: true })
    expect(texts(shown)).toEqual([
      'The swarm ends.',
      '1 service is gone.',
      '3 secrets are gone.',
      '1 worker stays in a swarm without managers.',
      'No task runs here.',
      'Images and volumes stay on node1.',
    ])
    await run(on, leave(true), { unlockKeys })
    expect(on.postsTo('/swarm/leave')[0]?.query.get('force')).toBe('1')
    expect(forgotten).toEqual(['swarm1'])
  })

  it('of the last manager of a restored copy leaves the key to the swarm that another connection leads to', async () => {
    const on = await made({ nodes: [managerNode('node1')] })
    const elsewhere = (swarmId: string) => (swarmId === 'swarm1' ? [{ name: 'prod', engine: null }] : [])
    const { forgotten, unlockKeys } = forgetting()
    await run(on, leave(true), { unlockKeys, elsewhere })
    expect(on.state).toBe('inactive')
    expect(forgotten).toEqual([])
  })

  it('of the last manager ends it also where a node was promoted that is down and never became one', async () => {
    const promoted = { ...managerNode('node2', false), ManagerStatus: null }
    const on = await made({ nodes: [managerNode('node1'), promoted] })
    await expect(run(on, leave())).rejects.toMatchObject({ code: 'swarm.lastManager' })
    const shown = await preview(on, leave(true), { picture: async () => sampleState({}) })
    expect(shown).toMatchObject({
      title: 'End the swarm?',
      typedName: 'prod',
      note: 'Cannot be undone, except from a backup.',
    })
  })

  it('of a manager that the quorum needs says so, and goes on by force', async () => {
    const on = await made({
      nodes: [managerNode('node1'), managerNode('node2'), managerNode('node3', false)],
    })
    const { forgotten, unlockKeys } = forgetting()
    await expect(run(on, leave(), { unlockKeys })).rejects.toMatchObject({
      code: 'swarm.quorumAtRisk',
      details: { left: 1, managers: 3, needed: 2 },
    })
    const shown = await preview(on, leave(true), { unlockKeys })
    expect(texts(shown)[0]).toBe('The swarm loses its quorum.')
    expect(shown).toMatchObject({
      typedName: 'prod',
      note: 'It can join again only once the swarm has its quorum back.',
    })
    // A script's force says it all.
    await run(on, leave(true), { unlockKeys })
    expect(forgotten).toEqual([])
  })

  it('of a manager that can be spared asks to demote it first', async () => {
    const on = await made({ nodes: ['node1', 'node2', 'node3'].map((id) => managerNode(id)) })
    await expect(preview(on, leave())).rejects.toMatchObject({
      code: 'swarm.quorumAtRisk',
      hint: expect.stringContaining('Demote it first'),
    })
    const shown = await preview(on, leave(true))
    expect(shown.typedName).toBeNull()
    expect(shown.consequences[0]).toMatchObject({
      tone: 'warn',
      detail: expect.stringContaining('Demoted first'),
    })
  })

  it('of a locked manager cannot tell what is lost, and needs force', async () => {
    const on = await made({ state: 'locked' })
    await expect(run(on, leave())).rejects.toMatchObject({ code: 'swarm.locked' })
    const shown = await preview(on, leave(true))
    expect(texts(shown)[0]).toBe('What only node1 holds of the swarm is lost.')
    expect(shown.typedName).toBe('prod')
    await run(on, leave(true))
    expect(on.state).toBe('inactive')
  })

  it('of a manager that nobody leads needs force too', async () => {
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
  ] as const)('of %s from a screen needs the name typed, whatever it has asked', async (_, state, ids) => {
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

  it('of a manager that answers nothing but waits for a leader says how it can leave', async () => {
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
      hint: expect.stringContaining('restart the engine there'),
    })
    await vi.waitFor(() => expect(on.postsTo('/swarm/leave')).toHaveLength(1), 20_000)
    await vi.advanceTimersByTimeAsync(25_000)
    await leaving
    answer()
  })

  it('gives up a join that goes nowhere', async () => {
    const on = await made({ state: 'pending', manager: false })
    expect(texts(await preview(on, leave()))[0]).toBe('node1 gives up joining.')
    await run(on, leave())
    expect(on.state).toBe('inactive')
  })

  it('is nothing for a machine in no swarm', async () => {
    const on = await made({ state: 'inactive' })
    await expect(run(on, leave())).rejects.toMatchObject({ code: 'swarm.none' })
    await expect(preview(on, leave(true))).rejects.toMatchObject({ code: 'swarm.none' })
  })
})
