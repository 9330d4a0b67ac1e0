import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { fakeSwarm } from '#testing/engine/fakeSwarm.ts'
import { rawNode } from '#testing/engine/swarmObjects.ts'
import { sampleState } from '#testing/state/samples.ts'
import { runToEnd } from '#core/actions/steps.ts'
import type { SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import { createRejoinCheck, waitForReadyNode } from './restartChecks.ts'

afterEach(() => void vi.useRealTimers())

const membership = (manager: boolean, state: SwarmMembership['state'] = 'active'): SwarmMembership => ({
  name: 'node1',
  engineId: 'engine1',
  state,
  nodeId: 'n1',
  nodeAddress: '10.0.0.1',
  manager,
  swarmId: null,
  swarmLabels: {},
  error: '',
  managers: [],
})

it('accepts a manager immediately, and a worker only after its role has stopped changing', () => {
  vi.useFakeTimers()
  const isBack = createRejoinCheck()
  expect(isBack(membership(false))).toBe(false)
  expect(isBack(membership(true))).toBe(true)
  const demoted = createRejoinCheck()
  expect([demoted(membership(false, 'pending')), demoted(membership(false))]).toEqual([false, false])
  vi.advanceTimersByTime(11_000)
  expect(demoted(membership(false))).toBe(true)
})

it('fails if a reachable manager stays down', async () => {
  const node = rawNode('node1', 'leader')
  const swarm = await fakeSwarm({ nodes: [node] })
  onTestFinished(() => swarm.close())
  const tools = { engine: async () => swarm.engine, state: () => sampleState({}) }
  const wait = () => runToEnd(waitForReadyNode(tools, node.ID, 0, new AbortController().signal))
  expect(await wait()).toMatchObject({ state: 'done' })
  node.Status.State = 'down'
  await expect(wait()).rejects.toMatchObject({
    code: 'timeout',
    message: expect.stringContaining('node1 as down'),
  })
})
