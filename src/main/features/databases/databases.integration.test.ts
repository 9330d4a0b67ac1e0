// Tests the validation of database actions through the whole application, on the demo swarm. For tests with
// real databases, see databases.lab.ts.
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { databaseLabel } from '#shared/databases/databaseStateLabels.ts'
import { rawSpec } from '#core/state/read/rawService.ts'
import { connectTestApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { checkManagedVersion, limitUpdateStep } from '../services/databaseVersionGuard.ts'
import { withImage } from '../services/changeImage.ts'
import { withData } from './databaseSpec.ts'

beforeAll(startFastClock)

const service = 'orders'
const add = { kind: 'database.add', app: 'shop_api', engine: 'postgres', prefix: 'ORDERS' } as const
let demo: LabApp
beforeAll(async () => {
  demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 5, services: 12 }),
    () => [],
  )
  const adding = await demo.run({ ...add, name: service, image: 'postgres:17.2' })
  await demo.until(adding, ({ steps }) => steps[1]?.detail.includes(' of ') === true)
})
afterAll(() => demo.close())

test.each<[string, ActionInput, string, RegExp]>([
  ['variables that the app already has', add, 'prefix', /already has ORDERS_URL, /],
  ['a name that is taken', { ...add, name: service }, 'name', /already a service/],
  ['an unknown node', { ...add, prefix: 'MORE', node: 'none' }, 'node', /none is not a ready/],
  ['an older version', { kind: 'database.raise', service, image: 'postgres:16' }, 'image', /older than 17/],
  [
    'a service that is not a managed database',
    { kind: 'database.raise', service: 'auth_db', image: 'postgres:18' },
    'service',
    /not a database created by Swarmdeck/,
  ],
  [
    'an unrelated volume',
    { kind: 'database.prune', service, volume: 'auth_db-data' },
    'volume',
    /No other version of/,
  ],
  [
    'another major version',
    { kind: 'service.image', service, image: 'postgres:18.1' },
    'image',
    /does not migrate the data to 18/,
  ],
  [
    'a tag without a version',
    { kind: 'service.image', service, image: 'postgres' },
    'image',
    /does not specify a major version/,
  ],
  [
    'another major version through a service edit',
    { kind: 'service.edit', service, changes: [{ field: 'image', to: 'postgres:16' }] },
    'image',
    /does not migrate the data to 16/,
  ],
])('rejects %s with a field error, in both the preview and the run', async (_, action, field, message) => {
  const expectedError = { code: 'input.invalid', field, message: expect.stringMatching(message) }
  await expect(demo.preview(action)).rejects.toMatchObject(expectedError)
  await expect(demo.run(action)).rejects.toMatchObject(expectedError)
})

test('an image of the same major version is a plain update', async () => {
  const { title } = await demo.preview({ kind: 'service.image', service, image: 'postgres:17.6' })
  expect(title).toBe('Update orders to postgres:17.6?')
})

test('the preview of removing an app mentions that its database is kept', async () => {
  const { intro } = await demo.preview({ kind: 'app.remove', app: add.app })
  expect(intro).toContain('The database orders will keep running and keep its data.')
})

const record = {
  engine: 'postgres',
  app: 'shop',
  prefix: 'DATABASE',
  passwordAs: 'variable',
  others: [] as never[],
} as const
const spec = rawSpec.parse({
  Name: service,
  Labels: databaseLabel(record),
  Mode: {},
  TaskTemplate: {
    ContainerSpec: {
      Image: 'postgres:17',
      Env: ['PGDATA=/var/lib/postgresql/data', 'TZ=UTC'],
      Mounts: [
        { Type: 'volume', Source: 'exports', Target: '/exports' },
        { Type: 'volume', Source: 'orders-17', Target: '/var/lib/postgresql/data' },
      ],
    },
  },
})

test('PostgreSQL 18 mounts its volume at the parent folder, and a rollback to the old volume is rejected', async () => {
  const nodes = await demo.app.handlers.nodes.list({ connectionId: demo.connectionId }, demo.context)
  const [node] = nodes
  if (node === undefined) throw new Error('no node')
  const data = { record, image: 'postgres:18.6', volume: 'orders-18', node }
  const upgraded = withImage(withData(spec, data, nodes), {
    image: data.image,
    platforms: null,
    warning: null,
  })
  expect(upgraded.TaskTemplate).toMatchObject({
    ContainerSpec: {
      Env: ['PGDATA=/var/lib/postgresql/18/docker', 'TZ=UTC'],
      Mounts: [{ Source: 'orders-18', Target: '/var/lib/postgresql' }, { Source: 'exports' }],
    },
    Placement: { Constraints: [`node.hostname==${node.hostname}`] },
  })
  expect(checkManagedVersion(upgraded, spec, true)?.message).toMatch(/a different database version/)
})

test('an automatic image update rule stays within the major version', () => {
  const mariadb = {
    ...withImage(spec, { image: 'mariadb:11.8', platforms: null, warning: null }),
    Labels: databaseLabel({ ...record, engine: 'mariadb' }),
  }
  expect([limitUpdateStep(spec, 'minor'), limitUpdateStep(mariadb, 'minor')]).toEqual(['minor', 'patch'])
})

test('removal and adding follow a rotation of the password', async () => {
  const name = 'rotated'
  const again = {
    ...add,
    name,
    prefix: 'ROTATED',
    image: 'postgres:17.2',
    node: 'demo-node1',
    passwordAs: 'file',
  } as const
  const run = async (action: ActionInput) => {
    const operation = await demo.runToEnd(action)
    expect(operation.state, formatOperation(operation)).toBe('converged')
  }
  const listSecrets = async () =>
    (await demo.app.handlers.secrets.list({ connectionId: demo.connectionId }, demo.context)).filter(
      ({ base }) => base === `${name}-password`,
    )
  await run(again)
  // The demo's tasks do not create their volumes.
  await run({ kind: 'volume.create', name: `${name}-17`, options: {}, nodes: [again.node] })
  await run({
    kind: 'secret.rotate',
    secret: `${name}-password`,
    data: { from: 'text', text: 'new' },
    keep: 1,
  })
  await run({ kind: 'database.remove', service: name })
  // This version inherits the labels, but the data does not have its password.
  await run({
    kind: 'secret.rotate',
    secret: `${name}-password_v2`,
    data: { from: 'text', text: 'unused' },
    keep: 2,
  })
  expect((await demo.preview(again)).intro).toContain('with the data from the removed database')
  await run(again)
  const used = (await listSecrets()).filter(({ users }) => users.length > 0)
  expect(used.map((each) => [each.name, each.users.length, each.labels])).toEqual([
    [`${name}-password_v2`, 2, { 'swarmdeck.version-of': `${name}-password` }],
  ])
  await run({ kind: 'database.remove', service: name, withData: true })
  expect(await listSecrets()).toEqual([])
})
