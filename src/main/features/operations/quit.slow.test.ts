// Quits Swarmdeck during different kinds of work on the demo swarm, then restarts it and checks the state.
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { startDemoEngine } from '../../../demo/engine.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { contract, type Client } from '#shared/contract/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { testApp, type TestApp } from '#testing/appFixture.ts'
import { shouldResumeDeploy } from '../apps/build/recordBuild.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { createAppStore } from '#core/store/appStore.ts'

const SERVICE = 'monitoring_prometheus'
const backup = {
  kind: 'backup.create',
  sources: [{ kind: 'volume', volume: SERVICE, node: 'demo-node1' }],
  destination: 'disk',
} satisfies ActionInput

let home: string
let engine: Awaited<ReturnType<typeof startDemoEngine>>
let app: TestApp
let client: Client
let connectionId: string

async function start(): Promise<void> {
  app = await testApp({ homeDir: home, startDemo: async () => ({ ...engine, close: async () => {} }) })
  client = localClient(contract, app.handlers, app.context.caller)
}

async function restart(): Promise<void> {
  expect(await app.close()).toEqual({ unfinished: [] })
  expect(app.logged.filter((line) => /"level":"(?:warn|error)"/.test(line))).toEqual([])
  await start()
}

beforeEach(async () => {
  home = mkdtempSync(join(tmpdir(), 'swarmdeck-quit-'))
  engine = await startDemoEngine({ nodes: 5, services: 12 })
  await start()
  connectionId = (await client.connections.openDemo(undefined)).id
  const path = join(home, 'backups')
  mkdirSync(path)
  await client.backups.saveDestination({ name: 'disk', place: { kind: 'folder', path }, isNew: true })
})
afterEach(async () => {
  await app.close()
  await engine.close()
  rmSync(home, { recursive: true, force: true })
})

async function first<T>(stream: AsyncIterable<T>): Promise<T> {
  for await (const item of stream) return item
  throw new Error('The stream was empty.')
}
const modes = async () =>
  (await client.services.list({ connectionId })).map(({ name, mode }) => ({ name, mode }))
const lastAudit = async () => (await client.actions.audit({ limit: 1 }))[0]
const listed = async () => (await first(client.actions.watch(undefined))).operations
const availability = async (node: string) =>
  (await client.nodes.list({ connectionId })).find(({ id, hostname }) => id === node || hostname === node)
    ?.availability

async function runUntil(action: ActionInput, isReached: (operation: Operation) => boolean): Promise<void> {
  const { id: operationId } = await client.actions.run({ connectionId, action })
  await eventually(
    async () => expect(isReached(await client.actions.get({ operationId }))).toBe(true),
    30_000,
  )
}
const atStep = (title: RegExp) => (operation: Operation) =>
  operation.steps.some((step) => step.state === 'running' && title.test(step.title))

test('a drain that only paused its node removes the extra tasks and activates the node', async () => {
  const draft = { name: 'single', image: 'nginx', mode: { kind: 'replicated', replicas: 1 } } as const
  await runUntil({ kind: 'service.create', draft }, ({ state }) => state === 'converged')
  const [task] = await client.services.tasks({ connectionId, service: 'single' })
  const node = task?.nodeId ?? ''
  const before = await modes()
  await runUntil(
    { kind: 'node.drain', node, scaleUpFirst: true, acceptDataLoss: true },
    atStep(/also runs? on another node/),
  )
  expect(await modes()).not.toEqual(before)
  await restart()
  expect(await modes()).toEqual(before)
  expect(await availability(node)).toBe('active')
  expect((await lastAudit())?.detail).toMatch(/quit.*active/)
  expect(await listed()).toEqual([])
})

test('a node that is already draining stays drained, and the next start offers to undo that', async () => {
  await runUntil({ kind: 'node.drain', node: 'demo-node3', acceptDataLoss: true }, atStep(/tasks to leave/))
  await restart()
  expect(await availability('demo-node3')).toBe('drain')
  await eventually(
    async () =>
      expect(await listed()).toMatchObject([
        {
          error: { message: expect.stringMatching(/tester.*quit/) },
          undo: { kind: 'node.availability', availability: 'active' },
        },
      ]),
    30_000,
  )
})

test('an in-place restore restarts the service that it stopped', async () => {
  const before = await modes()
  await runUntil(backup, ({ state }) => state === 'converged')
  const manifest = readdirSync(join(home, 'backups', 'Demo swarm', SERVICE)).find((name) =>
    name.endsWith('.json'),
  )
  const copy = { destination: 'disk', copy: `Demo swarm/${SERVICE}/${manifest ?? ''}`, name: SERVICE }
  await runUntil({ kind: 'backup.restore', ...copy, into: { kind: 'inPlace' } }, atStep(/^Stop /))
  await eventually(async () => expect(await modes()).not.toEqual(before), 30_000)
  await restart()
  expect(await modes()).toEqual(before)
  expect(await lastAudit()).toMatchObject({ what: 'backup.restore', outcome: 'stopped' })
})

test('a rule run is recorded as interrupted and does not start its next action', async () => {
  const before = await modes()
  const { id } = await client.automation.add({
    connectionId,
    name: 'Nightly',
    on: true,
    when: { kind: 'alert', rule: 'node' },
    actions: [
      { ...backup, meanwhile: 'stop' },
      { kind: 'service.scale', service: SERVICE, replicas: 3 },
    ],
  })
  await client.automation.run({ id })
  expect(app.status().runningWork).toContainEqual({
    title: expect.stringContaining('Nightly'),
    clusterName: 'Demo swarm',
  })
  await eventually(async () => expect(await modes()).not.toEqual(before), 30_000)
  await restart()
  expect(await modes()).toEqual(before)
  expect((await first(client.automation.watch({ connectionId, runsOf: id }))).runs).toMatchObject([
    { outcome: 'failed', detail: expect.stringContaining('quit') },
  ])
})

test('a canceled build is recorded so that automatic deploys retry its commit', async () => {
  const commit = 'abcdef123456'
  const dockerfile = 'FROM nginx'
  const files = [{ path: 'Dockerfile', text: dockerfile }]
  const { id: context } = await client.builds.hold({ origin: { kind: 'files', files } })
  const source = { url: 'https://git.example/site' }
  await runUntil(
    { kind: 'app.deploy', app: 'site', source, context, commit, type: 'dockerfile', dockerfile, port: 80 },
    atStep(/^Build /),
  )
  await restart()
  const database = new DatabaseSync(join(home, 'data', 'swarmdeck.db'))
  const builds = createAppStore(database).builds(connectionId, 'site')
  database.close()
  expect([builds.length, shouldResumeDeploy(builds, commit)]).toEqual([1, true])
  expect(await listed()).toEqual([])
})
