import { expect, onTestFinished, test } from 'vitest'
import { clusterDefinition } from '#shared/state/clusterDefinition.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { constraintsOf, imageOf } from '#shared/services/dockerSpec.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { errorResponse, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleNode, sampleState } from '#testing/state/samples.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { fitServices } from './fitServices.ts'
import { findNodeNeeds, pinSpec, proposeMapping } from './nodeMapping.ts'
import type { RebuildOptions } from './rebuildPlan.ts'

const manager = sampleNode({ id: 'manager', role: 'manager' })
const worker = sampleNode({ id: 'worker', labels: { zone: 'a' } })
const state = sampleState({ nodes: [manager, worker] })
const MANAGER = 'node.role == manager'
const spec = (Name: string, Constraints: string[], Image = 'web:1'): RawSpec => ({
  Name,
  TaskTemplate: { ContainerSpec: { Image }, Placement: { Constraints } },
  Mode: { Replicated: {} },
})

async function fit(specs: RawSpec[], options: RebuildOptions = {}, pinnedTo: SwarmNode[] = []) {
  const fake = await fakeEngine(({ path }) =>
    path.includes('sha256:old') || path.includes('gone')
      ? errorResponse(404, 'manifest unknown: manifest unknown')
      : { body: { Descriptor: { digest: 'sha256:new' } } },
  )
  onTestFinished(fake.close)
  const { services, notes, offers } = await fitServices(
    specs.map((each) => ({ name: each.Name, spec: pinSpec(each, pinnedTo, state.nodes), pinnedTo })),
    { nodes: state.nodes, definition: { images: [], registries: [] }, options },
    {
      engine: fake.engine,
      tools: toolsWith({ clusterState: async () => state, logins: async () => null }),
      signal: new AbortController().signal,
    },
  )
  return { specs: services.map((each) => each.spec), notes, offers }
}

test('proposes nodes that meet the constraints, even if another node has the same role or hostname', () => {
  const specs = [
    spec('a', ['node.labels.zone==a']),
    spec('b', ['node.labels.zone==b']),
    spec('proxy', [MANAGER]),
  ]
  const data = clusterDefinition.shape.data.parse([
    {
      dataId: 'x',
      kind: 'volume',
      name: 'certs',
      services: ['proxy'],
      volume: 'certs',
      nodeId: '3',
      backup: null,
    },
  ])
  const old = [
    sampleNode({ id: '1', labels: { zone: 'a' } }),
    sampleNode({ id: '2', labels: { zone: 'b' } }),
    sampleNode({ id: '3', hostname: 'worker', role: 'manager' }),
  ].map((node) => ({ ...node, needs: findNodeNeeds(node, specs, { data }) }))
  const mapping = proposeMapping(old, [manager, { ...worker, labels: {} }], {})
  expect(mapping.map(({ to }) => to.id)).toEqual(['worker', 'manager', 'manager'])
})

test('names the services that no node can run, and drops their constraints only on request', async () => {
  const specs = [
    spec('zone', ['node.labels.zone==b', 'node.role==worker']),
    spec('proxy', [MANAGER, 'node.labels.zone==a']),
    spec('fine', ['node.labels.zone==a']),
  ]
  const kept = await fit(specs)
  expect(kept.specs).toEqual(specs)
  expect(kept.notes.map(({ text }) => text)).toEqual([
    'zone will be created, but no node can run it.',
    'proxy will be created, but no node can run it.',
  ])
  const dropped = await fit(specs, { dropConstraints: true })
  expect(dropped.specs.map(constraintsOf)).toEqual([
    ['node.role==worker'],
    [MANAGER],
    ['node.labels.zone==a'],
  ])
  expect([dropped.notes, dropped.offers.dropConstraints]).toEqual([[], ['zone', 'proxy']])
})

test('never drops the need for a manager, or the pin to the data', async () => {
  const { specs, notes, offers } = await fit([spec('proxy', [MANAGER])], { dropConstraints: true }, [worker])
  expect(specs.map(constraintsOf)).toEqual([['node.hostname==worker', MANAGER]])
  expect([notes.length, offers.dropConstraints]).toEqual([1, []])
})

test('names a service that has more replicas than the nodes can take', async () => {
  const web = { ...spec('web', []), TaskTemplate: { Placement: { MaxReplicas: 1 } } }
  const { notes } = await fit([{ ...web, Mode: { Replicated: { Replicas: 3 } } }])
  expect(notes).toMatchObject([{ text: 'web will be created, but only 2 of its 3 replicas can run.' }])
})

test('names a missing digest, and uses the current image of its tag only on request', async () => {
  const images = ['shop/web:1@sha256:old', 'shop/api:1@sha256:kept', 'shop/gone:1@sha256:old']
  const specs = images.map((image, index) => spec(`s${index}`, [], image))
  const kept = await fit(specs)
  expect([kept.specs, kept.offers.useCurrentImages]).toEqual([specs, ['s0']])
  expect(kept.notes).toMatchObject([
    { tone: 'bad', detail: expect.stringContaining('no longer has sha256:old') },
  ])
  const switched = await fit(specs, { useCurrentImages: true })
  expect(switched.specs.map(imageOf)).toEqual(['shop/web:1@sha256:new', ...images.slice(1)])
})
