import { expect, test } from 'vitest'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { resolveAmbiguousPin } from '#shared/swarm/dataPin.ts'
import { sampleNode, sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'
import { checkDataLocation } from './dataFindings.ts'

const service = sampleService({
  mode: { kind: 'replicated', replicas: 1 },
  constraints: ['node.hostname==debian'],
  data: { written: ['data'], localVolumes: ['data'], hostPaths: [] },
  withoutData: [{ task: 't', node: 'first', runsOn: 'second', empty: true }],
})
const createState = (first: Partial<SwarmNode>) =>
  sampleState({
    nodes: [
      sampleNode({
        id: 'first',
        hostname: 'debian',
        address: '10.0.0.1',
        createdAt: '2026-01-01T00:00:00Z',
        ...first,
      }),
      sampleNode({
        id: 'second',
        hostname: 'debian',
        address: '10.0.0.2',
        createdAt: '2026-02-01T00:00:00Z',
      }),
    ],
    tasks: [sampleTask({ serviceId: service.id, nodeId: 'second', phase: 'running' })],
  })

test.each(['ready', 'down'] as const)(
  'names the data’s node by ID if it is %s and shares its hostname',
  (state) => {
    expect(checkDataLocation(service, createState({ state }).nodes)).toMatchObject([
      {
        because: expect.stringContaining('another node named debian (first)'),
        remedy: expect.stringContaining('node.id==first'),
      },
    ])
  },
)

test('advises a restore if the server was reinstalled', () => {
  expect(checkDataLocation(service, createState({ state: 'down', address: '10.0.0.2' }).nodes)).toMatchObject(
    [{ because: 'its data is on an earlier node named debian', remedy: expect.stringMatching(/^Restore/) }],
  )
})

test('a service that has left its data is not pinned to its new node', () => {
  const state = createState({})
  expect(resolveAmbiguousPin({ ...service, withoutData: [] }, state)?.id).toBe('second')
  expect(resolveAmbiguousPin(service, state)).toBeUndefined()
})
