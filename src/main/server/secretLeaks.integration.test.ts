// Calls every method and previews every action with each kind of token, and searches the results, events and
// errors for planted secrets. The inputs are in `src/testing/access`.
import { setMaxListeners } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { json } from 'node:stream/consumers'
import { gunzipSync } from 'node:zlib'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { z } from 'zod'
import { action } from '#shared/actions/index.ts'
import type { Contract, Method } from '#shared/contract/defineMethod.ts'
import { contract, type Client } from '#shared/contract/index.ts'
import { AppError, type ErrorCode } from '#shared/errors.ts'
import { readActionSamples } from '#testing/access/actionSamples.ts'
import { ACTION_TESTS } from '#testing/actions/actionTests.ts'
import {
  blockOtherServers,
  findTarget,
  IMAGE,
  runToEnd,
  toSource,
  startMarkedApp,
  type MarkedApp,
  type Target,
} from '#testing/access/markedApp.ts'
import { getMethodInputs, NIGHTLY, type Inputs } from '#testing/access/methodInputs.ts'
import { owners } from '#core/store/secrets.ts'

/** The markers that each caller may see. */
const VISIBLE_MARKERS: Readonly<Record<string, readonly string[]>> = {
  viewer: ['stack file'],
  operator: [
    'stack file',
    'password in stack file',
    'secret file',
    '.env',
    'revision',
    'variable with a plain name',
    'unused variable',
    'webhook',
    'rule command',
    'env file',
    'variable of a secret setting',
    'earlier setting',
    'setting',
    'app setting',
  ],
}

/** Every other method and preview must succeed for some caller. These end with the given error from the handler. */
const EXPECTED_ERRORS: Readonly<Record<string, ErrorCode>> = {
  'secrets.findCertificate': 'engine.notFound',
  'apps.ask': 'engine.notFound',
  'previews.shares': 'engine.notFound',
  'standalone.compose': 'host.noShell',
  'backups.acceptSize': 'backup.notFound',
  'backups.files': 'backup.notFound',
  'backups.download': 'backup.notFound',
  'backups.measureHostPath': 'input.invalid',
  'volumes.exports': 'host.commandFailed',
  'preview of app.addCertificate': 'input.invalid',
  'preview of app.removeCertificate': 'engine.notFound',
  'preview of app.beside': 'input.invalid',
  'preview of stack.adopt': 'engine.conflict',
  'preview of database.switch': 'input.invalid',
  'preview of database.prune': 'input.invalid',
  'preview of node.openPort': 'input.invalid',
  'preview of compose.up': 'host.noShell',
  'standalone.readProject': 'engine.notFound',
  'preview of compose.down': 'host.noShell',
  'preview of config.remove': 'object.inUse',
  'preview of network.remove': 'object.inUse',
  'preview of backup.test': 'backup.notFound',
  'preview of backup.testDefinition': 'backup.notFound',
  'preview of backup.restore': 'backup.notFound',
  'preview of cluster.rebuild': 'input.invalid',
  'preview of swarm.init': 'swarm.already',
  'preview of swarm.forceNew': 'engine.conflict',
  'preview of swarm.join': 'swarm.already',
  'preview of swarm.addMachines': 'setup.notReady',
  'preview of swarm.removeMachines': 'setup.notReady',
  'preview of swarm.unlock': 'engine.conflict',
  'preview of swarm.backup': 'input.invalid',
  'preview of swarm.startEngine': 'host.noShell',
  'preview of swarm.renewAddress': 'engine.conflict',
  'preview of swarm.restore': 'backup.notFound',
  'preview of alwaysOn.authorize': 'engine.notFound',
  'preview of alwaysOn.move': 'engine.notFound',
}

const TIMEOUT_MS = 300_000

let app: MarkedApp
beforeAll(async () => {
  app = await startMarkedApp()
  await app.run({ kind: 'database.add', app: 'forged', engine: 'postgres', name: 'db', passwordAs: 'file' })
  await app.run({ kind: 'backup.create', sources: [], destination: 'disk' })
}, TIMEOUT_MS)
afterAll(() => app.close())

/** Base64 depends on the value's offset in the encoded text, so there are three forms. */
const getEncodings = (value: string): string[] => [
  value,
  ...[0, 1, 2].map((offset) => btoa(value.slice(offset, value.length - ((value.length - offset) % 3)))),
]

const seen: { readonly caller: string; readonly name: string; readonly text: string }[] = []
const outcomes = new Map<string, Set<string>>()
const streams = new AbortController()
setMaxListeners(0, streams.signal)

const isStream = (value: unknown): value is AsyncIterable<unknown> =>
  typeof value === 'object' && value !== null && Symbol.asyncIterator in value

/** Returns `ok` or the error code. A stream stays open after its first item, to record later events too. */
async function record(caller: string, name: string, call: () => unknown): Promise<string> {
  const { promise, resolve } = Promise.withResolvers<string>()
  const add = (value: unknown, outcome = 'ok'): void => {
    seen.push({ caller, name, text: JSON.stringify([value]) })
    resolve(outcome)
  }
  const read = async (): Promise<void> => {
    const result = await call()
    if (!isStream(result)) return add(result)
    // This stream has no initial item.
    if (name === 'alerts.news') resolve('ok')
    for await (const item of result) add(item)
    resolve('ok')
  }
  read().catch((error: unknown) =>
    error instanceof AppError ? add(error.toData(), error.code) : add(String(error), 'internal'),
  )
  const outcome = await promise
  outcomes.set(name, (outcomes.get(name) ?? new Set<string>()).add(outcome))
  return outcome
}

const needsAdminOfAllClusters = ({ rules, input }: Method): boolean =>
  rules.role === 'admin' &&
  !('needs' in rules) &&
  (rules.clusters === 'all' ||
    (rules.clusters === undefined && !(input instanceof z.ZodObject && 'connectionId' in input.shape)))

async function callMethods(caller: string, client: Client, target: Target): Promise<void> {
  const table: Record<string, Record<string, Inputs<unknown>>> = getMethodInputs(app, target, client)
  const functions: Record<string, Record<string, (...args: never[]) => unknown>> = client
  for (const [domain, methods] of Object.entries<Contract[string]>(contract))
    for (const [verb, method] of Object.entries(methods)) {
      const name = `${domain}.${verb}`
      const [inputs, call] = [table[domain]?.[verb], functions[domain]?.[verb]]
      expect.soft(inputs, `Add ${name} to methodInputs.ts`).toBeDefined()
      if (inputs === undefined || call === undefined) continue
      if (inputs === 'adminOnly') {
        expect.soft(needsAdminOfAllClusters(method), `${name} needs inputs`).toBe(true)
        continue
      }
      const list = typeof inputs === 'function' ? await inputs() : inputs
      expect.soft(list, name).not.toEqual([])
      for (const input of list) {
        expect.soft(method.input.safeParse(input).error?.message, name).toBeUndefined()
        await record(caller, name, () => Reflect.apply(call, null, [input, { signal: streams.signal }]))
      }
    }
}

async function previewActions(caller: string, client: Client, target: Target): Promise<void> {
  // Gives the preview of a rollback a version to return to.
  await app.run({
    kind: 'service.edit',
    service: 'shop_web',
    changes: [{ field: 'labels', name: 'walk', to: String(seen.length) }],
  })
  const samples = await readActionSamples(app, target)
  for (const { shape } of action.options) {
    const kind = shape.kind.value
    await record(caller, `preview of ${kind}`, () =>
      client.actions.preview({
        ...target,
        action: action.parse({ kind, ...ACTION_TESTS[kind].input(samples) }),
      }),
    )
  }
}

/** These requests return no files, but they make Swarmdeck read the folder later or write to it. */
async function saveHostAddress(caller: string, client: Client, target: Target): Promise<void> {
  const { connectionId, stack } = target
  const from = { url: app.hostRepository, ref: '', path: '' }
  const deploy = { kind: 'stack.deployNewest', stack, from } as const
  const rule = { connectionId, name: 'Deploy', on: false, when: NIGHTLY, actions: [deploy] }
  const { id } = await app.admin.automation.add({ ...rule, actions: [{ kind: deploy.kind, stack }] })
  const samples = await readActionSamples(app, target)
  const requests = {
    'stacks.plan': () =>
      client.stacks.plan({
        ...target,
        source: { ...app.plainSource, git: { ...from, commit: app.hostCommit } },
      }),
    'automation.add': () => client.automation.add(rule),
    'automation.change': () => client.automation.change({ id, to: { actions: [deploy] } }),
    'stack.deployNewest': () => runToEnd(client, connectionId, deploy),
    'app.deploy': () =>
      runToEnd(client, connectionId, {
        ...ACTION_TESTS['app.deploy'].input(samples),
        kind: 'app.deploy',
        source: from,
        saveDockerfile: true,
      }),
  }
  for (const [name, request] of Object.entries(requests))
    expect
      .soft(
        await request().then(
          () => 'accepted',
          (error: unknown) => (error instanceof AppError ? error.code : error),
        ),
        `${name} as ${caller}`,
      )
      .toBe('access.denied')
}

/** Runs the actions that read a saved address or secret. The open streams show them to the other callers. */
async function runActions(caller: string, client: Client, target: Target): Promise<void> {
  const samples = await readActionSamples(app, target)
  for (const kind of [
    'stack.deployNewest',
    'volume.create',
    'volume.mount',
    'stack.restore',
    'image.pull',
  ] as const)
    await record(caller, `run of ${kind}`, () =>
      runToEnd(client, target.connectionId, action.parse({ kind, ...ACTION_TESTS[kind].input(samples) })),
    )
  // Only the start of this action reads the repository, and its simulated build is slow.
  for (const connectionId of [app.appsId, target.connectionId])
    await record(caller, 'run of app.preview', async () => {
      const { id } = await client.actions.run({
        connectionId,
        action: { kind: 'app.preview', ...ACTION_TESTS['app.preview'].input(samples) },
      })
      return client.actions.detach({ operationId: id })
    })
}

const INTERNAL_PREFIX = 'z-.swarmdeck-'
const rawConfigs = z.array(
  z.object({ ID: z.string(), Spec: z.looseObject({ Name: z.string(), Data: z.string() }) }),
)

/** Reads the stacks' records as anyone with access to Docker can. */
async function readRecords() {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get({ socketPath: app.socketPath, path: '/configs' }, resolve).on('error', reject)
  })
  return rawConfigs
    .parse(await json(response))
    .filter(({ Spec }) => ['rev', 'env'].some((kind) => Spec.Name.startsWith(INTERNAL_PREFIX + kind)))
}

/** Returns the markers in the labels and unpacked contents of one kind of record. */
async function findMarkersInRecords(kind: 'rev' | 'env'): Promise<string[]> {
  const text = (await readRecords())
    .filter(({ Spec }) => Spec.Name.startsWith(INTERNAL_PREFIX + kind))
    .map(({ Spec }) => JSON.stringify(Spec) + gunzipSync(Buffer.from(Spec.Data, 'base64')).toString())
    .join()
  return [...app.markers].flatMap(([marker, value]) =>
    getEncodings(value).some((each) => text.includes(each)) ? marker : [],
  )
}

test('the records in the swarm hold only stack files and the values that Docker shows', async () => {
  expect(await findMarkersInRecords('rev')).toEqual(['stack file', 'password in stack file'])
  // These are mount options and variables, which `docker service inspect` shows.
  expect(await findMarkersInRecords('env')).toEqual([
    '.env',
    'env file',
    'revision',
    'variable with a plain name',
    'variable of a secret setting',
  ])
})

test('every kind of saved secret has a marker', () => {
  expect(Object.keys(owners).filter((kind) => !app.markers.has(kind))).toEqual([])
})

test('no marker reaches a caller who may not see it', { timeout: TIMEOUT_MS }, async () => {
  blockOtherServers(app.port)
  const { connectionId, otherId, signIn } = app
  const stackToken = await signIn({ name: 'blog', role: 'operator', stacks: ['blog'] })
  const otherAdmin = await signIn({ name: 'other', role: 'admin', clusters: [otherId] })
  // A limited token asks for the marked stack, and then names the marked objects in requests about its own.
  const walks = [
    ['operator', await signIn({ name: 'operator', role: 'operator' }), connectionId, 'shop'],
    ['viewer', await signIn({ name: 'viewer', role: 'viewer' }), connectionId, 'shop'],
    ['token for another stack', stackToken, connectionId, 'shop'],
    ['token for another stack', stackToken, connectionId, 'blog'],
    ['admin of another cluster', otherAdmin, connectionId, 'shop'],
    ['admin of another cluster', otherAdmin, otherId, 'shop'],
  ] as const
  try {
    for (const step of [callMethods, previewActions, runActions, saveHostAddress])
      for (const [caller, client, id, stack] of walks)
        await step(caller, client, await findTarget(app, id, stack))
  } finally {
    streams.abort()
  }

  const hidden = [INTERNAL_PREFIX, ...(await readRecords()).map(({ ID }) => ID)]
  expect
    .soft(seen.filter(({ text }) => hidden.some((each) => text.includes(each))).map(({ name }) => name))
    .toEqual([])

  const found = [...app.markers].flatMap(([marker, value]) => {
    const encodings = getEncodings(value)
    return seen
      .filter(({ text }) => encodings.some((each) => text.includes(each)))
      .map(({ caller, name }) => ({ caller, name, marker }))
  })
  const leaks = found.filter(({ caller, marker }) => VISIBLE_MARKERS[caller]?.includes(marker) !== true)
  expect
    .soft([...new Set(leaks.map(({ caller, name, marker }) => `${name} shows "${marker}" to ${caller}`))])
    .toEqual([])
  // The permitted markers prove that the inputs reach the saved data.
  for (const [caller, markers] of Object.entries(VISIBLE_MARKERS))
    expect
      .soft(found.filter((each) => each.caller === caller).map(({ marker }) => marker))
      .toEqual(expect.arrayContaining([...markers]))
  const unreached = [...outcomes].filter(
    ([name, codes]) =>
      codes.has('internal') || !(codes.has('ok') || codes.has(EXPECTED_ERRORS[name] ?? 'ok')),
  )
  expect(unreached.map(([name, codes]) => `${name}: ${[...codes].join(', ')}`)).toEqual([])
})

// This runs last, because the audit log repeats the names in its requests.
test.each(['viewer', 'operator', 'admin'] as const)(
  'records are not configs to the %s role',
  { timeout: TIMEOUT_MS },
  async (role) => {
    const { connectionId } = app
    const client = await app.signIn({ name: `records-${role}`, role })
    const before = await readRecords()
    expect(before).not.toEqual([])
    expect(JSON.stringify(await client.configs.list({ connectionId }))).not.toContain(INTERNAL_PREFIX)
    const run = (input: unknown) => runToEnd(client, connectionId, action.parse(input))
    for (const config of before
      .slice(0, 2)
      .flatMap(({ ID, Spec }) => [Spec.Name, Spec.Name.toUpperCase(), ID, ID.slice(0, 12)])) {
      const source = toSource(`services: { web: { image: "${IMAGE}", configs: [a] } }
configs: { a: { external: true, name: "${config}" } }`)
      const requests = {
        get: () => client.configs.get({ connectionId, config }),
        read: () => client.configs.read({ connectionId, config }),
        relabel: () => run({ kind: 'config.labels', config, labels: { a: 'b' } }),
        rotate: () => run({ kind: 'config.rotate', config, data: { from: 'generated' } }),
        remove: () => run({ kind: 'config.remove', configs: [config] }),
        mount: () =>
          run({
            kind: 'service.edit',
            service: 'blog_web',
            changes: [{ field: 'configs', to: [{ name: config, target: '/a' }] }],
          }),
        deploy: async () =>
          run({
            kind: 'stack.deploy',
            stack: 'reader',
            plan: (await client.stacks.plan({ connectionId, stack: 'reader', source })).id,
          }),
      }
      for (const [name, request] of Object.entries(requests))
        expect
          .soft(
            await request().then(
              () => 'accepted',
              (error: unknown) =>
                error instanceof AppError ? `${error.code} ${error.message}` : String(error),
            ),
            `${name} ${config}`,
          )
          .toMatch(/^(?:access.denied|engine.notFound)|no config|does not exist/)
    }
    expect(await readRecords()).toEqual(before)
  },
)
