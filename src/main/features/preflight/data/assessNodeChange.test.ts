import { expect, onTestFinished, test } from 'vitest'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleNode, sampleService, sampleState } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import { assessNodeChange } from './assessNodeChange.ts'

test.each([
  ['rejoined', 'new', 0],
  ['reinstalled', 'old', 1],
])('labeling a %s server after its old entry was removed', async (_, dataNode, riskCount) => {
  const constraints = ['node.labels.db==true']
  const TaskTemplate = {
    ContainerSpec: { Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] },
    Placement: { Constraints: constraints },
  }
  const raw = {
    ID: 'web',
    Version: { Index: 1 },
    Spec: { Name: 'web', Mode: { Replicated: {} }, TaskTemplate },
  }
  const fake = await fakeEngine(({ path }) => ({
    body: path.endsWith('/tasks') ? [] : path.endsWith('/services') ? [raw] : raw,
  }))
  onTestFinished(() => fake.close())
  const node = sampleNode({ id: 'new' })
  const data = { written: ['data'], localVolumes: ['data'], hostPaths: [] }
  const state = sampleState({
    nodes: [node],
    services: [sampleService({ constraints, data, reason: stub({ dataNodes: [dataNode] }) })],
  })
  const { signal } = new AbortController()
  const context = {
    engine: fake.engine,
    state,
    signal,
    lastLocation: () => null,
    readVolumes: async () => new Map(),
  }

  const { assessments } = await assessNodeChange(
    { after: { ...node, labels: { db: 'true' } } },
    false,
    state.nodes,
    stub(context),
  )

  expect(assessments[0]?.risks).toHaveLength(riskCount)
})

test.each([
  ['a', 1],
  ['b', 0],
])('draining node %s while a timer with data waits on node a', async (id, riskCount) => {
  const Spec = { ContainerSpec: { Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] } }
  const raw = {
    ID: 'web',
    Version: { Index: 1 },
    Spec: { Name: 'web', Mode: { Replicated: {} }, TaskTemplate: Spec },
  }
  const next = { ServiceID: 'web', NodeID: 'a', Slot: 1, Spec, DesiredState: 'ready' }
  const last = {
    ...next,
    DesiredState: 'shutdown',
    Status: { State: 'complete', ContainerStatus: { ContainerID: 'c' } },
  }
  const fake = await fakeEngine(({ path, url }) => {
    if (path !== '/tasks') return { body: path === '/services' ? [raw] : raw }
    if (!url.includes('desired-state')) return { body: [next, last] }
    return { body: url.includes('"a"') && url.includes('"ready"') ? [next] : [] }
  })
  onTestFinished(() => fake.close())
  const state = sampleState({
    nodes: [sampleNode({ id: 'a' }), sampleNode({ id: 'b' })],
    services: [sampleService({ data: { written: ['data'], localVolumes: ['data'], hostPaths: [] } })],
  })
  const { signal } = new AbortController()
  const context = {
    engine: fake.engine,
    state,
    signal,
    lastLocation: () => null,
    readVolumes: async () => new Map(),
  }

  const after = sampleNode({ id, availability: 'drain' })
  const { assessments } = await assessNodeChange({ after }, false, state.nodes, stub(context))

  expect(assessments.flatMap(({ risks }) => risks)).toHaveLength(riskCount)
})
