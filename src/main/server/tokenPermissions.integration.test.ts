// Tests the permissions of access tokens by role, cluster scope and stack scope. The tests use real HTTP
// and WebSocket connections and the demo swarm.
import { existsSync, readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { WebSocket } from 'ws'
import type { Role } from '#shared/access/access.ts'
import { action, getRequiredRole } from '#shared/actions/index.ts'
import { contract, type Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { personDraft, type PersonDraft } from '#shared/model/person.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { testApp, type TestApp } from '#testing/appFixture.ts'
import { openDatabase } from '#core/store/database.ts'
import { createAlertStore } from '../features/alerts/alertStore.ts'
import { routes } from './rest/routes.ts'
import type { WebHost } from './webServer.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'

let app: TestApp
let host: WebHost
let admin: Client
let demo = ''
let other = ''
beforeAll(async () => {
  app = await testApp({ user: 'ada' })
  host = await startTestHost(app.handlers, { people: app.people })
  admin = localClient(contract, app.handlers, app.context.caller)
  ;({ id: demo } = await admin.connections.openDemo(undefined))
  const endpoint = { kind: 'local', socket: `${app.home}/none.sock` } as const
  ;({ id: other } = await admin.connections.add({ name: 'other', endpoint }))
}, 30_000)
afterAll(async () => {
  await host.close()
  await app.close()
})

let personCount = 0
async function person(role: Role, draft: Partial<PersonDraft> = {}) {
  personCount += 1
  const { person: added, token } = await admin.people.add(
    personDraft.parse({ name: `${role} ${personCount}`, role, ...draft }),
  )
  const request = (method: string, path: string, body?: unknown) =>
    sendRequest(host, method, path, body, { authorization: `Bearer ${token}` })
  const session = app.people.authenticate(token, 'a test', () => {})
  if (session === null) throw new Error('The token was rejected.')
  return {
    ...added,
    token,
    ask: request,
    client: localClient(contract, app.handlers, { via: 'browser', ...session.caller }),
  }
}

const methods = Object.entries(contract).flatMap(([domain, verbs]) =>
  Object.entries(verbs).map(([verb, method]) => ({ name: `${domain}.${verb}`, method })),
)
/** Calls a method by name and returns its error code, or 'done'. Permissions are checked before the input. */
async function callForCode(client: Client, name: string, input?: unknown): Promise<string> {
  const [domain = '', verb = ''] = name.split('.')
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  const call = (client as unknown as Record<string, Record<string, (value: unknown) => unknown>>)[domain]?.[
    verb
  ]
  try {
    const result = call?.(input)
    if (result instanceof Promise) await result
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion
    else await (result as AsyncIterable<unknown>)[Symbol.asyncIterator]().next()
    return 'done'
  } catch (error) {
    return error instanceof AppError ? error.code : String(error)
  }
}

describe('a viewer', () => {
  test('is denied every command in the contract', async () => {
    const { client } = await person('viewer')
    const commands = methods.filter(({ method }) => method.kind === 'command')
    expect(commands.length).toBeGreaterThan(70)
    for (const { name } of commands)
      expect([name, await callForCode(client, name)]).toEqual([name, 'access.denied'])
  })

  test('can read everything except secrets, files, terminals, other servers and plans for changes', async () => {
    const { client } = await person('viewer')
    const reads = methods.filter(({ method }) => method.kind !== 'command')
    const denied: string[] = []
    for (const { name } of reads)
      if ((await callForCode(client, name, {})) === 'access.denied') denied.push(name)
    expect(denied).toMatchInlineSnapshot(`
      [
        "connections.testWithProgress",
        "connections.found",
        "connections.configuredUsers",
        "connections.jumpHosts",
        "connections.keyFiles",
        "files.list",
        "files.read",
        "files.warning",
        "files.download",
        "stacks.listUploadNeeds",
        "stacks.plan",
        "stacks.planStorage",
        "stacks.planRevision",
        "stacks.readFolder",
        "templates.files",
        "drafts.list",
        "drafts.get",
        "apps.refs",
        "apps.plan",
        "webhooks.secret",
        "standalone.readProject",
        "secrets.findCertificate",
        "automation.localReason",
        "backups.measureHostPath",
        "backups.files",
        "backups.download",
        "rebuild.propose",
        "swarm.joinToken",
        "swarm.unlockKey",
        "swarm.readBackup",
        "volumes.confirmLocal",
        "volumes.exports",
        "volumes.test",
        "setup.get",
        "setup.watch",
        "setup.unlockKey",
        "alwaysOn.get",
        "alwaysOn.planForget",
        "alwaysOn.servers",
        "alwaysOn.planInstall",
        "alwaysOn.progress",
        "alwaysOn.plan",
        "alwaysOn.urlDigests",
        "alwaysOn.newestRevisions",
        "alwaysOn.appLocalReason",
        "heartbeat.get",
      ]
    `)
  })

  test('is denied every route that changes something', async () => {
    const { ask: request } = await person('viewer')
    const others: unknown[] = []
    for (const { method, path } of routes.filter((route) => route.method !== 'GET')) {
      const url = path.replace(/:\w+/g, (param) => pathParams[param] ?? demo)
      const body = bodies[`${method} ${path}`] ?? {}
      const { status, json } = await request(method, `${url}?connection=${demo}`, body)
      if (status !== 403 || json?.['code'] !== 'access.denied') others.push({ method, path, ...json })
    }
    expect(others).toEqual([])
  }, 60_000)

  test('can read metrics and sees only itself in the list of people', async () => {
    const { ask: request, name } = await person('viewer')
    expect(await request('GET', '/metrics')).toMatchObject({ status: 200 })
    expect(await request('GET', '/api/people')).toMatchObject({
      json: { count: 1, data: [{ name, isYou: true }] },
    })
  })
})

describe('an operator', () => {
  test('can run all actions except the admin-only ones', async () => {
    const kinds = action.options.map(({ shape }) => shape.kind.value)
    expect(kinds.filter((kind) => getRequiredRole({ kind }) === 'admin')).toMatchInlineSnapshot(`
      [
        "cluster.installSshKey",
        "node.remove",
        "node.update",
        "cluster.restrictPorts",
        "cluster.unrestrictPorts",
        "cluster.allowAddress",
        "cluster.revokeAddress",
        "compose.restore",
        "cluster.rebuild",
        "swarm.init",
        "swarm.forceNew",
        "swarm.join",
        "swarm.addMachines",
        "swarm.removeMachines",
        "swarm.leave",
        "swarm.settings",
        "swarm.autolock",
        "swarm.shareHistory",
        "swarm.rotateToken",
        "swarm.rotateUnlockKey",
        "swarm.rotateCa",
        "swarm.renewAddress",
        "swarm.restore",
        "alwaysOn.move",
        "alwaysOn.authorize",
        "alwaysOn.unmark",
      ]
    `)
    const { ask: request } = await person('operator')
    const run = async (payload: unknown) => request('POST', `/api/actions?connection=${demo}`, payload)
    expect(await run({ kind: 'service.restart', service: 'shop_web' })).toMatchObject({ status: 200 })
    const rotation = { kind: 'swarm.rotateCa' }
    expect(await run({ ...rotation, dryRun: true })).toMatchObject({ status: 200 })
    expect(await run(rotation)).toMatchObject({
      status: 403,
      json: { error: 'This requires the Admin role.' },
    })
  })

  test('cannot create, edit or run a rule with an admin-only action', async () => {
    const { client } = await person('operator')
    const rule = { connectionId: demo, name: 'New CA', on: false, overlap: 'skip' } as const
    const when = { kind: 'alert', rule: 'disk' } as const
    const adminRule = { ...rule, when, actions: [{ kind: 'swarm.rotateCa' as const }] }
    await expect(client.automation.add(adminRule)).rejects.toMatchObject({ code: 'access.denied' })
    const { id } = await admin.automation.add(adminRule)
    await expect(client.automation.run({ id })).rejects.toMatchObject({ code: 'access.denied' })
    await expect(client.automation.change({ id, to: { on: true } })).rejects.toMatchObject({
      code: 'access.denied',
    })
    const allowed = { ...rule, when, actions: [{ kind: 'service.restart' as const, service: 'shop_web' }] }
    const own = await client.automation.add(allowed)
    const edit = client.automation.change({ id: own.id, to: { actions: adminRule.actions } })
    await expect(edit).rejects.toMatchObject({ code: 'access.denied' })
    await client.automation.remove({ id: own.id })
    const claim = client.automation.add({ ...allowed, keepId: own.id })
    await expect(claim).rejects.toMatchObject({ code: 'access.denied' })
    await admin.automation.remove({ id })
  })

  test('is named in the audit log for its changes to rules', async () => {
    const { client, name } = await person('operator')
    const actions = [{ kind: 'service.restart', service: 'shop_web' } as const]
    const when = { kind: 'alert', rule: 'disk' } as const
    const { id } = await client.automation.add({ connectionId: demo, name: 'Again', on: true, when, actions })
    await client.automation.change({ id, to: { on: false } })
    await client.automation.remove({ id })
    const texts = ['rule removed', 'rule switched off', 'rule created']
    expect(await admin.actions.audit({ limit: 3 })).toMatchObject(
      texts.map((text) => ({ who: name, target: 'Again', text })),
    )
  })

  test('cannot open, see or write to node terminals', async () => {
    const { client } = await person('operator')
    const [node] = await admin.nodes.list({ connectionId: demo })
    const payload = {
      connectionId: demo,
      target: { kind: 'node', id: node?.id ?? '' },
      size: { cols: 80, rows: 24 },
    } as const
    await expect(client.terminals.open(payload)).rejects.toMatchObject({ code: 'access.denied' })
    const { id } = await admin.terminals.open(payload)
    expect(await first(client.terminals.watch())).toEqual([])
    expect(await first(admin.terminals.watch())).toMatchObject([{ id }])
    await expect(client.terminals.write({ id, text: 'x' })).rejects.toMatchObject({ code: 'access.denied' })
    await admin.terminals.close({ id })
  })
})

describe('a token for one cluster', () => {
  test('sees only that cluster in lists that span clusters', async () => {
    const { client, ask: request } = await person('operator', { clusters: [other] })
    await admin.actions.run({ connectionId: demo, action: { kind: 'service.restart', service: 'shop_web' } })
    expect((await client.connections.list()).map(({ id }) => id)).toEqual([other])
    expect((await first(client.connections.watch())).map(({ connection }) => connection.id)).toEqual([other])
    expect((await first(client.actions.watch())).operations).toEqual([])
    expect((await client.actions.audit({})).map(({ connectionId }) => connectionId)).toEqual([other])
    expect((await first(admin.actions.watch())).operations).not.toEqual([])
    // The request does not have to name a connection, because this token can see only one.
    expect(await request('GET', '/api/swarm/services')).toMatchObject({
      json: { code: expect.not.stringMatching(/^connection.ambiguous/) },
    })
    expect(await request('GET', `/api/swarm/services?connection=${demo}`)).toMatchObject({ status: 404 })
  })

  test('cannot use the terminals, rules or port forwards of another cluster by their ID', async () => {
    const { client } = await person('admin', { clusters: [other] })
    const scope = { connectionId: demo }
    // Other tests restart the shop's services, which would end the sessions.
    const services = await admin.services.list(scope)
    const service = services.find(({ stack, running }) => stack !== 'shop' && running > 0)?.id ?? ''
    const tasks = await admin.services.tasks({ ...scope, service })
    const task = tasks.find(({ state }) => state === 'running')?.id ?? ''
    const terminal = await admin.terminals.open({
      ...scope,
      target: { kind: 'task', id: task },
      size: { cols: 80, rows: 24 },
    })
    const forward = await admin.forwards.open({ ...scope, task, port: 8080 })
    const actions = [{ kind: 'service.restart', service: 'shop_web' } as const]
    const when = { kind: 'alert', rule: 'disk' } as const
    const rule = await admin.automation.add({ ...scope, name: 'Hidden', on: false, when, actions })
    for (const [name, { id }] of [
      ['terminals.close', terminal],
      ['forwards.close', forward],
      ['automation.remove', rule],
    ] as const) {
      expect([name, await callForCode(client, name, { id })]).toEqual([name, 'connection.notFound'])
      expect(await callForCode(admin, name, { id })).toBe('done')
    }
  })

  test('cannot mute an alert of another cluster, even together with its own', async () => {
    const { client } = await person('operator', { clusters: [other] })
    const database = openDatabase(`${app.home}/data`)
    onTestFinished(() => database.close())
    const alerts = createAlertStore(database)
    const [own, foreign] = [other, demo].map((connectionId) => {
      const details = { ruleName: 'Disk', text: 'Full', because: '', remedy: '', link: null, concerns: [] }
      alerts.create(connectionId, 'disk', { ...details, severity: 'critical' }, Date.now())
      return alerts.newestId()
    })
    const mute = (...ids: unknown[]) => callForCode(client, 'alerts.mute', { ids, until: null })
    expect([await mute(own), await mute(own, foreign)]).toEqual(['done', 'connection.notFound'])
  })

  test('cannot access other clusters or global resources', async () => {
    const { client } = await person('admin', { clusters: [other] })
    const [operation] = (await first(admin.actions.watch())).operations
    const codes = await Promise.all([
      callForCode(client, 'cluster.watch', { connectionId: demo }),
      callForCode(client, 'connections.connect', { id: demo }),
      callForCode(client, 'actions.get', { operationId: operation?.id }),
      callForCode(client, 'actions.clear', { operationIds: [operation?.id] }),
    ])
    expect(new Set(codes)).toEqual(new Set(['connection.notFound']))
    const copy = { destination: 'nas', copy: 'prod/db/1.json', name: 'db' }
    const shared = [
      ['connections.found', undefined],
      ['setup.create', {}],
      ['stacks.readFolder', { path: '/' }],
      ['alerts.removeRule', { id: 'x' }],
      // Backup destinations are shared between clusters, so only a token for all clusters may remove a
      // backup.
      ['actions.run', { connectionId: other, action: { kind: 'backup.remove', copies: [copy] } }],
    ] as const
    for (const [name, input] of shared)
      expect([name, await callForCode(client, name, input)]).toEqual([name, 'access.denied'])
    const draft = personDraft.parse({ name: 'friend', role: 'admin' })
    await expect(client.people.add(draft)).rejects.toMatchObject({ code: 'access.denied' })
  })
})

describe('a token for one stack', () => {
  const addShopUser = (role: Role = 'operator') => person(role, { clusters: [demo], stacks: ['shop'] })
  const findOtherStackService = async () => {
    const services = await admin.services.list({ connectionId: demo })
    const found = services.find(({ stack, running }) => stack !== null && stack !== 'shop' && running > 0)
    if (found === undefined) throw new Error('The demo has no other stack.')
    return { ...found, stack: found.stack ?? '', others: services.filter(({ stack }) => stack !== 'shop') }
  }

  test('is denied every method and action that is not scoped to a stack', async () => {
    const { client } = await addShopUser()
    const closed = methods.filter(({ method }) => method.rules.stacks === undefined).map(({ name }) => name)
    expect(closed).toEqual(
      expect.arrayContaining(['nodes.inspect', 'images.read', 'backups.read', 'apps.list']),
    )
    for (const name of closed)
      expect([name, await callForCode(client, name, { connectionId: demo })]).toEqual([name, 'access.denied'])
    const moved = { field: 'labels', name: 'com.docker.stack.namespace', to: 'other' }
    for (const payload of [
      { kind: 'node.drain', node: 'demo-node5' },
      { kind: 'service.create', draft: { name: 'shop_more', image: 'nginx', mode: { kind: 'global' } } },
      { kind: 'service.edit', service: 'shop_web', changes: [moved] },
    ])
      for (const name of ['actions.preview', 'actions.run'])
        expect([
          payload.kind,
          await callForCode(client, name, { connectionId: demo, action: payload }),
        ]).toEqual([payload.kind, 'access.denied'])
  })

  test('does not see the services of other stacks in any list, stream or metric', async () => {
    const { client, ask: request, token } = await addShopUser()
    const { name, others } = await findOtherStackService()
    const restart = { kind: 'service.restart', service: name } as const
    await admin.actions.run({ connectionId: demo, action: restart })
    const when = { kind: 'schedule', words: 'yearly', cron: '0 0 1 1 *', timeZone: 'UTC' } as const
    await admin.automation.add({ connectionId: demo, name: 'Yearly', on: false, when, actions: [restart] })
    const scope = { connectionId: demo }
    const readEverything = async (reader: Client, bearer: string) => ({
      snapshot: await first(reader.cluster.watch(scope)),
      glance: await first(reader.connections.watch()),
      health: await reader.cluster.health(scope),
      events: await reader.cluster.events(scope),
      services: await reader.services.list(scope),
      stacks: await reader.stacks.list(scope),
      secrets: await reader.secrets.list(scope),
      configs: await reader.configs.list(scope),
      networks: await Promise.all(
        (await reader.cluster.networks(scope)).map(({ id }) =>
          reader.networks.get({ ...scope, network: id }),
        ),
      ),
      volumes: await last(reader.volumes.read(scope)),
      metrics: await reader.metrics.now({ ...scope, tasksOf: { kind: 'service', id: others[0]?.id ?? '' } }),
      operations: await first(reader.actions.watch()),
      audit: await reader.actions.audit({}),
      rules: await first(reader.automation.watch(scope)),
      prometheus: await sendRequest(host, 'GET', `/metrics?connection=${demo}`, undefined, {
        authorization: `Bearer ${bearer}`,
      }),
    })
    const findLeaks = (all: object): string[] =>
      Object.entries(all).flatMap(([list, value]) => {
        const text = JSON.stringify(value)
        return others.some(
          (each) => text.includes(each.id) || (each.stack !== null && text.includes(each.name)),
        )
          ? list
          : []
      })
    const own = await readEverything(client, token)
    expect(findLeaks(own)).toEqual([])
    const unrestricted = await person('viewer')
    expect(findLeaks(await readEverything(unrestricted.client, unrestricted.token)).length).toBeGreaterThan(
      10,
    )
    expect(own.stacks).toMatchObject([{ name: 'shop' }])
    expect(JSON.stringify(own.prometheus)).toContain('shop_web')
    for (const list of [own.secrets, own.networks, own.metrics.services, own.audit])
      expect(list).not.toEqual([])
    expect(await request('GET', '/api/swarm/services')).toMatchObject({
      json: { count: own.stacks[0]?.services },
    })
    expect((await client.cluster.statistics(scope)).services.total).toBe(own.services.length)
  }, 60_000)

  test('cannot access another stack by name or by ID', async () => {
    const { client } = await addShopUser()
    const { id, name, stack } = await findOtherStackService()
    const scope = { connectionId: demo }
    const [task] = await admin.services.tasks({ ...scope, service: id })
    const restart = { kind: 'service.restart', service: name } as const
    const operation = await admin.actions.run({ ...scope, action: restart })
    const [rule] = (await first(admin.automation.watch(scope))).rules
    const secret = (await admin.secrets.list(scope)).find(({ users }) =>
      users.every((each) => each.stack !== 'shop'),
    )
    const missing = [
      ['services.inspect', { service: id }],
      ['services.watchTasks', { service: name }],
      ['logs.read', { target: { kind: 'services', ids: ['shop_web', name] } }],
      ['tasks.inspect', { task: task?.id }],
      ['terminals.open', { target: { kind: 'task', id: task?.id }, size: { cols: 80, rows: 24 } }],
      ['metrics.history', { subject: { kind: 'service', id }, range: '1h' }],
      ['stacks.export', { stack: 'shop', service: name }],
      ['secrets.get', { secret: secret?.id }],
      ['actions.run', { action: restart }],
      ['actions.run', { action: { kind: 'secret.remove', secrets: [secret?.name] } }],
      ['actions.get', { operationId: operation.id }],
      ['automation.add', { ...rule, actions: [restart] }],
      ['automation.run', { id: rule?.id }],
    ] as const
    for (const [method, input] of missing)
      expect([method, await callForCode(client, method, { ...scope, ...input })]).toEqual([
        method,
        'engine.notFound',
      ])
    expect(
      await callForCode(client, 'actions.run', { ...scope, action: { kind: 'stack.remove', stack } }),
    ).toBe('access.denied')
  })

  test('can create its stack, but cannot change or read the resources of another', async () => {
    const deploy = (by: Awaited<ReturnType<typeof person>>, name: string) =>
      by.ask('POST', '/api/swarm/deploy-stack', {
        name,
        compose: `services: { web: { image: 'nginx:\${TAG}', secrets: [key], deploy: { replicas: 0 } } }\nsecrets: { key: { external: true, name: both } }`,
        env: { TAG: '1.29' },
        resolveImage: 'never',
      })
    const scope = { connectionId: demo }
    await admin.actions.run({
      ...scope,
      action: { kind: 'secret.create', name: 'both', data: { from: 'generated' } },
    })
    const ci = await person('operator', { clusters: [demo], stacks: ['site'] })
    const eu = await person('operator', { clusters: [demo], stacks: ['site_eu'] })
    expect(await deploy(ci, 'site_eu')).toMatchObject({ status: 403, json: { code: 'access.denied' } })
    expect(await deploy(ci, 'site')).toMatchObject({ status: 200, json: { data: { state: 'converged' } } })
    const rotation = {
      ...scope,
      action: { kind: 'secret.rotate', secret: 'both', data: { from: 'generated' } },
    }
    expect(await callForCode(ci.client, 'actions.preview', rotation)).toBe('done')
    expect(await deploy(eu, 'site_eu')).toMatchObject({ status: 200 })
    expect(await callForCode(ci.client, 'actions.run', rotation)).toBe('access.denied')
    expect(await ci.client.secrets.list(scope)).toMatchObject([
      { name: 'both', users: [{ service: 'site_web' }] },
    ])
    expect(JSON.stringify(await ci.client.cluster.events(scope))).not.toContain('site_eu')
    expect(await ci.client.actions.audit({})).toMatchObject([
      { who: ci.name, what: 'stack.deploy', target: 'site' },
      { who: 'ada', what: 'secret.create', target: 'both' },
    ])
    const [revision] = await eu.client.stacks.revisions({ ...scope, stack: 'site_eu' })
    const { source } = await eu.client.stacks.revision({
      ...scope,
      stack: 'site_eu',
      revision: revision?.id ?? '',
    })
    const borrowed = { ...scope, stack: 'site', source: { ...source, variablesOf: revision?.id } }
    expect(await callForCode(ci.client, 'stacks.plan', borrowed)).toBe('engine.notFound')
  }, 60_000)

  test('sees a service as removed when it leaves the stack', async () => {
    const { client } = await person('viewer', { stacks: ['site'] })
    const changes = client.cluster.watch({ connectionId: demo })[Symbol.asyncIterator]()
    const { id } = await client.services.get({ connectionId: demo, service: 'site_web' })
    await changes.next()
    const moved = { field: 'labels', name: 'com.docker.stack.namespace', to: 'other' } as const
    await admin.actions.run({
      connectionId: demo,
      action: { kind: 'service.edit', service: id, changes: [moved] },
    })
    for await (const { removed } of { [Symbol.asyncIterator]: () => changes })
      if (removed?.services?.includes(id)) break
    expect(await client.services.list({ connectionId: demo })).toEqual([])
  }, 30_000)

  test('can be created over REST, but not with the admin role', async () => {
    const add = (role: Role) =>
      sendRequest(host, 'POST', '/api/people', { name: `ci ${role}`, role, stacks: ['shop'] })
    expect(await add('operator')).toMatchObject({ status: 201, json: { data: { stacks: ['shop'] } } })
    expect(await add('admin')).toMatchObject({ status: 400, json: { field: 'stacks' } })
  })
})

test('a script can poll an operation, unless its token is for another cluster or stack', async () => {
  const { id } = await admin.actions.run({
    connectionId: demo,
    action: action.parse({ kind: 'network.create', name: 'polled' }),
  })
  const read = async (draft: Partial<PersonDraft>, operation = id) =>
    (await person('viewer', draft)).ask('GET', `/api/operations/${operation}`)
  expect(await read({})).toMatchObject({ status: 200, json: { data: { id, state: expect.any(String) } } })
  expect(await read({}, 'unknown')).toMatchObject({ status: 404 })
  expect(await read({ clusters: [other] })).toMatchObject({ status: 404 })
  expect(await read({ clusters: [demo], stacks: ['blog'] })).toMatchObject({ status: 404 })
})

describe('a token', () => {
  const connectWebSocket = async (token: string) => {
    const socket = new WebSocket(`${host.address.replace('http', 'ws')}wire`, [
      'swarmdeck',
      `swarmdeck.token.${token}`,
    ])
    const closed = new Promise<void>((resolve) => socket.on('close', () => resolve()))
    socket.on('error', () => {})
    return {
      closed,
      opened: new Promise<boolean>((resolve) => {
        socket.on('open', () => resolve(true))
        socket.on('close', () => resolve(false))
      }),
    }
  }

  test('is rejected and disconnects open pages once it is revoked', async () => {
    const { token, ask: request, id, name } = await person('viewer')
    const page = await connectWebSocket(token)
    expect(await page.opened).toBe(true)
    expect(await sendRequest(host, 'DELETE', `/api/people/${encodeURIComponent(name)}`)).toMatchObject({
      status: 200,
    })
    await page.closed
    expect(await (await connectWebSocket(token)).opened).toBe(false)
    expect(await request('GET', '/api/connections')).toMatchObject({ status: 401 })
    expect((await admin.people.list()).map((each) => each.id)).not.toContain(id)
  })

  test('loses its drafts in every cluster once it is revoked, and other tokens keep theirs', async () => {
    const [revoked, kept] = [await person('operator'), await person('operator')]
    const drafts = [demo, other].map(
      (connectionId) => ({ connectionId, form: 'stack', subject: '' }) as const,
    )
    for (const { client } of [revoked, kept])
      for (const draft of drafts) await client.drafts.save({ ...draft, text: 'secret', operation: null })
    await admin.people.revoke({ person: revoked.id })
    // These clients do not authenticate again, so they show what is still stored.
    const read = ({ client }: typeof kept) => Promise.all(drafts.map((draft) => client.drafts.get(draft)))
    expect(await read(revoked)).toEqual([null, null])
    expect(await read(kept)).toMatchObject([{ text: 'secret' }, { text: 'secret' }])
  })

  test('is rejected and disconnects open pages once it expires', async () => {
    // Freeze the date, so that the token cannot expire before the page has connected.
    vi.setSystemTime(Date.now())
    const { token } = await person('viewer', { expiresAt: new Date(Date.now() + 1_500).toISOString() })
    const page = await connectWebSocket(token)
    expect(await page.opened).toBe(true)
    vi.useRealTimers()
    await page.closed
    expect(await (await connectWebSocket(token)).opened).toBe(false)
  })

  test('is stored as a hash, and the audit log names its owner', async () => {
    const { token, name, ask: request } = await person('operator')
    await request('POST', `/api/actions?connection=${demo}`, { kind: 'service.restart', service: 'shop_api' })
    expect((await admin.actions.audit({ limit: 1 }))[0]).toMatchObject({ who: name, via: 'rest' })
    for (const file of ['swarmdeck.db', 'swarmdeck.db-wal', 'swarmdeck.log'].filter((each) =>
      existsSync(`${app.home}/data/${each}`),
    ))
      expect(readFileSync(`${app.home}/data/${file}`, 'latin1')).not.toContain(token)
  })

  test('cannot revoke itself or the startup token', async () => {
    const { client, id } = await person('admin')
    for (const each of [id, 'start'])
      await expect(client.people.revoke({ person: each })).rejects.toMatchObject({ code: 'input.invalid' })
  })

  test('needs a unique name and an expiry date in the future', async () => {
    const { name } = await person('viewer')
    for (const draft of [{ name: name.toUpperCase() }, { name: 'Ada' }])
      await expect(admin.people.add({ role: 'viewer', ...draft })).rejects.toMatchObject({ field: 'name' })
    const expired = { name: 'late', role: 'viewer', expiresAt: '2020-01-01T00:00:00Z' } as const
    await expect(admin.people.add(expired)).rejects.toMatchObject({ field: 'expiresAt' })
  })
})

async function first<T>(stream: AsyncIterable<T>): Promise<T> {
  for await (const each of stream) return each
  throw new Error('The stream has ended.')
}

async function last<T>(stream: AsyncIterable<T>): Promise<T | undefined> {
  let item: T | undefined
  for await (item of stream);
  return item
}

/** Values for the path parameters of the routes. They name objects that exist in the demo swarm. */
const pathParams: Readonly<Record<string, string>> = {
  ':node': 'demo-node5',
  ':service': 'shop_web',
  ':stack': 'shop',
  ':volume': 'backups',
  ':app': 'shop_web',
  ':role': 'worker',
}
const appBody = { app_name: 'blog', github_url: 'https://git.example/blog' }
const swarmBody = { advertiseAddr: '10.0.0.1' }
/** A valid body for each route that requires one. */
const bodies: Readonly<Record<string, unknown>> = {
  'PUT /api/heartbeat': { url: 'http://127.0.0.1:9/' },
  'PUT /api/swarm/site-checks': { enabled: true },
  'POST /api/actions': { kind: 'service.restart', service: 'shop_web' },
  'POST /api/swarm/stacks/:stack/duplicate': { name: 'copy' },
  'POST /api/swarm/rebuild': { scope: { kind: 'node', node: 'gone' } },
  'POST /api/swarm/rebuild/proposal': { scope: { kind: 'node', node: 'gone' } },
  'POST /api/backups/accept-size': { dataId: 'database:auth_db' },
  'POST /api/automation': {
    name: 'nightly',
    schedule: 'daily at 3',
    actions: [{ kind: 'service.restart', service: 'shop_web' }],
  },
  'PATCH /api/automation/:id': { on: false },
  'POST /api/backups/destinations': { name: 'nas', place: { kind: 'folder', path: '/none' } },
  'PUT /api/backups/destinations/:name': { place: { kind: 'folder', path: '/none' } },
  'POST /api/connections': { name: 'mine', endpoint: { kind: 'local', socket: '/none.sock' } },
  'POST /api/people': { name: 'me', role: 'admin' },
  'POST /api/swarm/init': swarmBody,
  'POST /api/swarm/join': { ...swarmBody, remoteAddrs: ['10.0.0.2'], joinToken: 'SWMTKN-1-a-b' },
  'POST /api/swarm/ssh-key': { nodes: ['demo-node1'], keyFile: '~/.ssh/id_ed25519' },
  'POST /api/swarm/machines': { machines: ['root@127.0.0.1'] },
  'PUT /api/swarm/nodes/:node/availability': { availability: 'drain' },
  'PUT /api/swarm/nodes/:node/labels': { labels: {} },
  'PUT /api/swarm/nodes/:node/role': { role: 'worker' },
  'POST /api/swarm/services': { name: 'web', image: 'nginx' },
  'PATCH /api/swarm/services/:service': { changes: [{ field: 'env', name: 'A', to: '1' }] },
  'POST /api/swarm/services/:service/scale': { replicas: 1 },
  'POST /api/swarm/services/:service/move': { node: 'node2' },
  'PUT /api/swarm/services/:service/image': { image: 'nginx' },
  'POST /api/swarm/deploy-stack': { name: 'x', compose: 'services: {}' },
  'POST /api/swarm/secrets': { name: 'x', text: 'x' },
  'PUT /api/swarm/secrets/:secret/labels': { labels: {} },
  'POST /api/swarm/secrets/:secret/rotate': { text: 'x' },
  'POST /api/swarm/configs': { name: 'x', text: 'x' },
  'PUT /api/swarm/configs/:config/labels': { labels: {} },
  'POST /api/swarm/configs/:config/rotate': { text: 'x' },
  'POST /api/swarm/networks': { name: 'x' },
  'POST /api/swarm/volumes': { name: 'files' },
  'POST /api/swarm/volumes/relocate': { volumes: [{ name: 'missing' }] },
  'POST /api/swarm/volumes/test-nfs': { server: '127.0.0.1', path: '/srv', image: 'alpine' },
  'POST /create': appBody,
  'POST /api/apps': appBody,
  'POST /remove': { app_name: 'shop_web' },
  'PATCH /api/apps/:app': { auto_deploy: false },
  'POST /api/apps/:app/switch': { commit: '0c77be2d81f4' },
  'POST /api/apps/:app/beside': { commit: '0c77be2d81f4' },
  'POST /api/apps/:app/share': { percent: 10 },
  'POST /api/apps/:app/settle': { keep: 'next' },
  'PUT /api/git-login': { url: 'https://git.example/a', username: 'a', token: 'b' },
  'DELETE /api/git-login': { server: 'https://git.example' },
  'POST /api/swarm-registry': { node: 'demo-node5' },
  'POST /api/proxy/certificates': { certificate: 'a' },
  'PUT /api/proxy': { node: 'demo-node5', email: 'a@b.example' },
}
