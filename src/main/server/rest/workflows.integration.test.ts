// Runs typical REST workflows against the whole app and the demo engine. Each change is verified through
// the demo engine's Docker API.
import { get, type IncomingMessage } from 'node:http'
import { json } from 'node:stream/consumers'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { type DemoEngine, startDemoEngine } from '../../../demo/engine.ts'
import { testApp, type TestApp } from '#testing/appFixture.ts'
import { restClient, type RestClient } from '#testing/server/restClient.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import { startFastClock } from '#testing/fastClock.ts'
import type { WebHost } from '../webServer.ts'

beforeAll(startFastClock)

const image = 'registry.lab:5000/web:1.0'
const newImage = 'registry.lab:5000/web:2.0'
const notFound = { status: 404, code: 'engine.notFound' }

let engine: DemoEngine
let app: TestApp
let host: WebHost
let rest: RestClient

beforeAll(async () => {
  engine = await startDemoEngine({
    nodes: 3,
    services: 0,
    hostname: (number) => `node${number}`,
    randomEvents: false,
    speed: 50,
  })
  app = await testApp()
  host = await startTestHost(app.handlers)
  rest = restClient(host)
  await addConnection('demo')
})
afterAll(async () => {
  await host.close()
  await app.close()
  await engine.close()
})

const addConnection = (name: string, readOnly = false) =>
  rest.post('/api/connections', { name, readOnly, endpoint: { kind: 'local', socket: engine.socketPath } })
const poll = (path: string) =>
  expect.poll(async (): Promise<unknown> => (await rest.get(path)).data, { timeout: 30_000 })
const readEngine = async (path: string): Promise<unknown> =>
  json(
    await new Promise<IncomingMessage>((resolve, reject) => {
      get({ socketPath: engine.socketPath, path }, resolve).on('error', reject)
    }),
  )
const inspect = async (path: string) => z.record(z.string(), z.any()).parse(await readEngine(path))

async function createService(name: string, options: object = {}): Promise<void> {
  expect(await rest.post('services', { name, image, ...options })).toMatchObject({ status: 201 })
  onTestFinished(async () => void (await rest.delete(`services/${name}`)))
}

describe('connections', () => {
  it('adds, lists, tests, selects, changes and removes a connection', async () => {
    const added = await addConnection('prod')
    expect(added).toMatchObject({ status: 201, data: { name: 'prod', readOnly: false } })
    const path = `/api/connections/${added.data.id}`
    expect((await rest.get('/api/connections')).data).toContainEqual(added.data)
    expect((await rest.get(path)).data).toEqual(added.data)
    expect((await rest.post(`${path}/test`)).data).toMatchObject({ nodeName: 'node1', swarm: 'manager' })
    expect((await rest.get(`info?connection=${added.data.id}`)).data.nodeName).toBe('node1')

    const changes = { name: 'production', readOnly: true }
    expect((await rest.patch(path, changes)).data).toMatchObject(changes)
    expect((await rest.delete(path)).status).toBe(200)
    for (const removed of [path, `info?connection=${added.data.id}`])
      expect(await rest.get(removed)).toMatchObject({ status: 404, code: 'connection.notFound' })
  })

  it('rejects changes and hides join tokens on a read-only connection', async () => {
    await createService('fixed')
    const before = (await inspect('/services/fixed')).Spec
    const joinToken = (await inspect('/swarm')).JoinTokens.Worker
    const { id } = (await addConnection('read-only', true)).data
    onTestFinished(async () => void (await rest.delete(`/api/connections/${id}`)))
    const requests: [method: keyof RestClient, path: string, body?: object][] = [
      ['post', 'services', { name: 'other', image }],
      ['post', 'services/fixed/scale', { replicas: 3 }],
      ['put', 'services/fixed/image', { image: newImage }],
      ['post', 'services/fixed/restart'],
      ['post', 'services/fixed/rollback'],
      ['delete', 'services/fixed'],
      ['put', 'nodes/node3/availability', { availability: 'drain' }],
      ['put', 'nodes/node3/labels', { labels: { a: 'b' } }],
      ['put', 'nodes/node3/role', { role: 'manager' }],
      ['delete', 'nodes/node3'],
      ['post', 'init', { advertiseAddr: '127.0.0.1' }],
      ['post', 'join', { remoteAddrs: '127.0.0.1', joinToken }],
      ['post', 'leave', { force: true }],
      ['post', 'unlock', { key: `SWMKEY-1-${'A'.repeat(43)}` }],
      ['post', 'join-token/worker/rotate'],
      ['get', 'join-token/worker'],
    ]
    for (const [method, path, body] of requests) {
      const response = await rest[method](`${path}?connection=${id}`, body)
      expect(response, path).toMatchObject({ status: 403, code: 'connection.readOnly' })
    }
    expect((await inspect('/services/fixed')).Spec).toEqual(before)
    expect((await inspect('/swarm')).JoinTokens.Worker).toBe(joinToken)
  })
})

describe('the cluster', () => {
  it('reports the swarm, and finds a node by name or ID', async () => {
    expect((await rest.get('info')).data).toMatchObject({
      swarmId: (await inspect('/swarm')).ID,
      engineVersion: (await inspect('/version')).Version,
      managers: 1,
    })
    expect(await rest.get('nodes')).toMatchObject({ count: 3 })
    const { ID: id } = await inspect('/nodes/node2')
    for (const reference of ['node2', id])
      expect((await rest.get(`nodes/${reference}`)).data).toMatchObject({
        id,
        hostname: 'node2',
        role: 'worker',
        state: 'ready',
      })
    expect(await rest.get('nodes/unknown')).toMatchObject(notFound)
  })

  it('sets the availability and the labels of a node', async () => {
    for (const availability of ['drain', 'pause', 'active']) {
      const { data } = await rest.put('nodes/node3/availability', { availability })
      expect(data).toMatchObject({ target: { kind: 'node', name: 'node3' } })
      expect((await inspect('/nodes/node3')).Spec.Availability).toBe(availability)
    }
    for (const labels of [{ disk: 'ssd', rack: 'r 7' }, {}]) {
      await rest.put('nodes/node3/labels', { labels })
      expect((await inspect('/nodes/node3')).Spec.Labels).toEqual(labels)
    }
  })

  it('neither demotes nor removes the only manager', async () => {
    expect(await rest.put('nodes/node1/role', { role: 'worker', force: true })).toMatchObject({
      status: 409,
      code: 'swarm.lastManager',
    })
    expect(await rest.delete('nodes/node1')).toMatchObject({ status: 400, field: 'node' })
    expect(await rest.delete('nodes/unknown')).toMatchObject(notFound)
  })

  it('reports statistics, health and Prometheus metrics', async () => {
    await createService('three', { replicas: 3 })
    await poll('statistics').toMatchObject({
      nodes: { total: 3, ready: 3, managers: 1, workers: 2 },
      services: { total: 1, replicated: 1, global: 0 },
      replicas: { desired: 3, running: 3 },
    })
    await poll('health').toMatchObject({ overall: 'healthy' })
    const metrics = await sendRequest(host, 'GET', '/metrics')
    expect(metrics.headers.get('content-type')).toMatch(/^text\/plain/)
    expect(metrics.text).toMatch(/^swarmdeck_replicas_running\{connection="demo"\} 3$/m)

    await createService('pending', { constraints: ['node.labels.planet==mars'] })
    await poll('health').toMatchObject({
      overall: 'critical',
      reasons: [{ link: { kind: 'service', name: 'pending' } }],
    })
  })
})

describe('services', () => {
  it('creates a service with options, and rejects a duplicate name', async () => {
    await createService('full', {
      mode: { kind: 'replicated', replicas: 2 },
      env: [
        { name: 'COLOR', value: 'blue' },
        { name: 'EMPTY', value: '' },
      ],
      labels: { team: 'blue' },
      ports: [{ published: 18080, target: 80, mode: 'host' }],
      mounts: [{ type: 'bind', source: '/tmp', target: '/host', readOnly: true }],
      constraints: ['node.role==worker'],
      maxPerNode: 1,
      limits: { nanoCpus: 5e8, memoryBytes: 2 ** 26 },
    })
    const { ID: id, Spec } = await inspect('/services/full')
    expect(Spec).toMatchObject({
      Labels: { team: 'blue' },
      EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 18080, PublishMode: 'host' }] },
      TaskTemplate: {
        ContainerSpec: {
          Env: ['COLOR=blue', 'EMPTY='],
          Mounts: [{ Type: 'bind', Source: '/tmp', Target: '/host', ReadOnly: true }],
        },
        Placement: { Constraints: ['node.role==worker'], MaxReplicas: 1 },
        Resources: { Limits: { NanoCPUs: 5e8, MemoryBytes: 2 ** 26 } },
      },
    })
    await poll('services').toMatchObject([{ id, name: 'full', running: 2, desired: 2 }])
    expect((await rest.get(`services/${id}`)).data.name).toBe('full')
    expect(await rest.get('services/full/tasks')).toMatchObject({
      count: 2,
      data: [{ state: 'running' }, { state: 'running' }],
    })
    expect(await rest.post('services', { name: 'full', image })).toMatchObject({
      status: 409,
      code: 'engine.conflict',
      field: 'name',
    })
  })

  it('scales, updates, rolls back, restarts and removes a service', async () => {
    await createService('app')
    await rest.post('services/app/scale', { replicas: 2 })
    await poll('services/app').toMatchObject({ running: 2 })

    await rest.put('services/app/image', { image: newImage })
    await poll('services/app').toMatchObject({ update: { state: 'completed' } })
    expect((await inspect('/services/app')).Spec.TaskTemplate.ContainerSpec.Image).toContain(
      `${newImage}@sha256:`,
    )

    await rest.post('services/app/rollback')
    await poll('services/app').toMatchObject({ update: { state: 'rollback_completed' } })
    expect((await inspect('/services/app')).Spec.TaskTemplate.ContainerSpec.Image).toContain(
      `${image}@sha256:`,
    )

    await rest.post('services/app/restart')
    expect((await inspect('/services/app')).Spec.TaskTemplate.ForceUpdate).toBe(1)

    expect((await rest.delete('services/app')).status).toBe(200)
    expect(await readEngine('/services')).toEqual([])
    expect(await rest.get('services/app')).toMatchObject(notFound)
  })
})

describe('stacks', () => {
  it('previews, deploys, lists and removes a stack', async () => {
    const stack = {
      name: 'shop',
      compose: `
services:
  web: { image: "registry.lab:5000/web:\${TAG}", secrets: [key], deploy: { replicas: 2 } }
secrets:
  key: { file: ./key.txt }
`,
      files: { 'key.txt': 'secret value' },
      env: { TAG: '2.0' },
    }
    const plan = await rest.post('deploy-stack', { ...stack, dryRun: true })
    expect(plan.data).toMatchObject({ stack: 'shop', blocked: false })
    expect(JSON.stringify(plan)).not.toContain('secret value')
    expect(await readEngine('/services')).toEqual([])

    expect(await rest.post('deploy-stack', { ...stack, wait: 40 })).toMatchObject({
      status: 200,
      data: { state: 'converged' },
    })
    expect((await inspect('/services/shop_web')).Spec.TaskTemplate.ContainerSpec.Image).toContain(newImage)
    await poll('stacks').toMatchObject([{ name: 'shop', services: 1, desired: 2, running: 2 }])
    expect((await rest.get('stacks/shop')).data.members).toMatchObject([{ name: 'shop_web' }])
    await poll('events?limit=1000').toContainEqual(
      expect.objectContaining({ type: 'service', action: 'create', actorName: 'shop_web' }),
    )

    expect((await rest.delete('stacks/shop')).data).toMatchObject({ state: 'converged' })
    expect(await readEngine('/services')).toEqual([])
    expect((await rest.get('stacks/shop')).status).toBe(404)
  })

  it.each([
    [400, 'compose.invalid', 'services: { web: { imagee: x } }'],
    [
      409,
      'stack.blocked',
      `services: { web: { image: "${image}", networks: [missing] } }\nnetworks: { missing: { external: true } }`,
    ],
  ])('deploys nothing after %i %s', async (status, code, compose) => {
    expect(await rest.post('deploy-stack', { name: 'broken', compose })).toMatchObject({ status, code })
    expect(await readEngine('/services')).toEqual([])
  })
})

describe('configs and networks', () => {
  it('creates, labels and removes a config', async () => {
    expect((await rest.post('configs', { name: 'motd', text: 'hello' })).status).toBe(201)
    expect((await rest.put('configs/motd/labels', { labels: { a: '1' } })).status).toBe(200)
    await poll('configs').toContainEqual(expect.objectContaining({ name: 'motd', labels: { a: '1' } }))
    expect((await rest.delete('configs/motd')).status).toBe(200)
    expect(await rest.get('configs/motd')).toMatchObject(notFound)
  })

  it('creates a network, and removes it only when no service uses it', async () => {
    const network = { name: 'back', attachable: true, subnets: [{ subnet: '10.211.0.0/24' }] }
    expect((await rest.post('networks', network)).status).toBe(201)
    expect(await inspect('/networks/back')).toMatchObject({
      Driver: 'overlay',
      Attachable: true,
      IPAM: { Config: [{ Subnet: '10.211.0.0/24' }] },
    })
    await poll('networks').toContainEqual(expect.objectContaining({ name: 'back', scope: 'swarm' }))
    expect(await rest.post('networks', { ...network, name: 'overlap' })).toMatchObject({
      status: 400,
      field: 'subnets.0.subnet',
    })

    await createService('member', { networks: ['back'] })
    await poll('networks/back').toMatchObject({ services: [{ name: 'member' }] })
    expect(await rest.delete('networks/back')).toMatchObject({ status: 409, code: 'object.inUse' })
    await rest.delete('services/member')
    await expect.poll(async () => (await rest.delete('networks/back')).status, { timeout: 30_000 }).toBe(200)
  })
})
