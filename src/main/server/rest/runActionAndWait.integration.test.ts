// Tests the HTTP response for each way that an operation can finish.
import { afterAll, beforeAll, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { Operation } from '#shared/state/operation.ts'
import { sampleConnection, sampleOperation } from '#testing/shared/samples.ts'
import type { StackPlan } from '#shared/model/swarm/stack.ts'
import type { WebHost } from '../webServer.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const started = sampleOperation({ id: 'op1', connectionId: 'only', title: 'Updating web', state: 'running' })
const plan: StackPlan = {
  id: 'plan1',
  connectionId: 'only',
  stack: 'shop',
  items: [],
  findings: [],
  blocked: false,
  prune: false,
  resolveImage: 'always',
  commands: [],
  revision: null,
  asOf: started.startedAt,
}
let outcome: Partial<Operation> = {}
let nodeExists = true

let host: WebHost
beforeAll(async () => {
  host = await startTestHost({
    connections: { list: async () => [sampleConnection({ id: 'only' })] },
    stacks: { plan: async () => plan },
    nodes: {
      get: async () => {
        throw nodeExists ? new Error('only its absence matters') : new AppError('engine.notFound', 'Gone.')
      },
    },
    actions: { run: async () => started, get: async () => ({ ...started, ...outcome }) },
  })
})
afterAll(() => host.close())

const compose = 'services: {web: {image: nginx}}'
/** Covers `wait` in the body, `wait` in the query, and routes that wait by default. */
const routes: readonly (readonly [string, string, object])[] = [
  ['POST', 'swarm/deploy-stack', { name: 'shop', compose, wait: 0.3 }],
  ['POST', 'swarm/volumes/relocate', { volumes: [{ name: 'uploads' }] }],
  ['PUT', 'swarm/services/web/image?wait=0.3', { image: 'web:2' }],
  ['PUT', 'swarm/nodes/node1/availability?wait=0.3', { availability: 'drain' }],
  ['POST', 'swarm/leave?wait=0.3', {}],
  ['DELETE', 'swarm/networks/front?wait=0.3', {}],
  ['DELETE', 'swarm/nodes/node1?wait=0.3', {}],
  ['DELETE', 'swarm/stacks/shop?wait=0.3', {}],
  ['POST', 'swarm/secrets/key/rotate?wait=0.3', { text: 'x' }],
]
const dockerError = new AppError('engine.invalid', 'The engine rejected the image.').toData()

it.each([
  ['converged', null, 200, undefined, undefined],
  ['failed', null, 502, 'operation.failed', 'Updating web failed: exit code 3.'],
  ['failed', dockerError, 400, 'engine.invalid', dockerError.message],
  ['paused', null, 502, 'operation.failed', 'Updating web stopped partway: exit code 3.'],
  ['rolledBack', null, 502, 'operation.failed', 'Updating web was rolled back: exit code 3.'],
  ['stopped', null, 409, 'engine.conflict', 'Updating web was stopped manually: exit code 3.'],
  ['superseded', null, 409, 'engine.conflict', 'Updating web was superseded by another change: exit code 3.'],
  ['running', null, 504, 'timeout', 'Updating web did not finish in time and is still running: exit code 3.'],
] as const)('reports an operation in the state %s', async (state, reason, status, code, error) => {
  outcome = { state, error: reason, detail: 'exit code 3' }
  for (const [method, path, body] of routes) {
    const response = await sendRequest(host, method, `/api/${path}`, body)
    expect([path, response.status]).toEqual([path, status])
    expect(response.json).toMatchObject({ success: status === 200, data: { id: 'op1', state } })
    expect(response.json).toMatchObject(code === undefined ? {} : { code, error })
  }
})

it('a failed job is a 502 with its exit code', async () => {
  outcome = { state: 'failed', exitCode: 3 }
  const response = await sendRequest(host, 'POST', '/api/swarm/deploy-stack', {
    name: 'shop',
    compose,
    wait: 5,
  })
  expect(response).toMatchObject({ status: 502, json: { details: { exitCode: 3 } } })
})

it('responds immediately without wait, and rejects an invalid wait', async () => {
  outcome = { state: 'failed' }
  const scaled = await sendRequest(host, 'POST', '/api/swarm/services/web/scale', { replicas: 2 })
  expect(scaled).toMatchObject({ status: 200, json: { success: true, data: { state: 'running' } } })
  const invalid = await sendRequest(host, 'POST', '/api/swarm/services/web/scale?wait=long', { replicas: 2 })
  expect(invalid).toMatchObject({ status: 400, json: { field: 'wait' } })
})

it('succeeds if someone else removed the node first', async () => {
  outcome = { state: 'superseded' }
  nodeExists = false
  expect(await sendRequest(host, 'DELETE', '/api/swarm/nodes/node1')).toMatchObject({ status: 200 })
})
