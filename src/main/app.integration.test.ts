// Tests the backend directly against the demo swarm, without Electron or the browser host.
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import net from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterEach, beforeEach, expect, test } from 'vitest'
import type { HandlerContext } from '#shared/contract/index.ts'
import { connectionDraft, type ConnectionDraftInput } from '#shared/model/connection.ts'
import { serviceDraft } from '#shared/services/serviceSpec.ts'
import type { App } from './app.ts'
import { keychain, testApp } from '#testing/appFixture.ts'

let folder = ''
let app: App
const opened: App[] = []
const logged: string[] = []
const stop = new AbortController()
const context: HandlerContext = { signal: stop.signal, caller: { via: 'desktop', user: 'ana' } }

async function start(): Promise<App> {
  const started = await testApp({
    host: 'desktop',
    homeDir: folder,
    user: 'ana',
    secrets: keychain,
    log: (level, message, details) => logged.push(JSON.stringify({ level, message, facts: details })),
  })
  opened.push(started)
  return started
}
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'app-'))
  app = await start()
})
afterEach(async () => {
  await Promise.all(opened.splice(0).map((each) => each.close()))
  rmSync(folder, { recursive: true, force: true })
})

const draft = (overrides: Partial<ConnectionDraftInput> = {}) =>
  connectionDraft.parse({
    name: 'prod',
    endpoint: { kind: 'local', socket: join(folder, 'none.sock') },
    ...overrides,
  })
const ssh = (overrides: Record<string, unknown> = {}) =>
  connectionDraft.parse({
    name: 'far',
    endpoint: {
      kind: 'ssh',
      host: '127.0.0.1',
      port: 1,
      user: 'ops',
      auth: { kind: 'password', password: 'hunter2' },
      jump: [
        { host: 'bastion', user: 'ops', auth: { kind: 'key', path: '~/.ssh/id', passphrase: 'open sesame' } },
      ],
      ...overrides,
    },
  })

test('reports its version, its user and whether secrets are persistent', async () => {
  expect(await app.handlers.app.info(undefined, context)).toMatchObject({
    version: '1.2.3',
    user: 'ana',
    secrets: { persistent: true },
  })
})

test('keeps connections after a restart and never returns their secrets', async () => {
  const added = await app.handlers.connections.add(ssh(), context)
  expect(added).toMatchObject({ secrets: 'saved', address: expect.stringContaining('through bastion') })
  expect(JSON.stringify(added)).not.toMatch(/hunter2|sesame/)
  await app.close()
  app = await start()
  const [again] = await app.handlers.connections.list(undefined, context)
  expect(again).toEqual(added)
  expect(logged.join()).not.toMatch(/hunter2|sesame/)
})

test('drops a saved password when the host changes', async () => {
  const { id } = await app.handlers.connections.add(ssh(), context)
  const sameHost = connectionDraft.parse(ssh({ auth: { kind: 'password' } })).endpoint
  expect(await app.handlers.connections.update({ id, endpoint: sameHost }, context)).toMatchObject({
    secrets: 'saved',
  })
  const other = ssh({ host: '127.0.0.2', auth: { kind: 'password' } }).endpoint
  expect(await app.handlers.connections.update({ id, endpoint: other }, context)).toMatchObject({
    secrets: 'missing',
  })
})

test('connection names are unique, ignoring case', async () => {
  const { id } = await app.handlers.connections.add(draft(), context)
  await expect(app.handlers.connections.add(draft({ name: 'PROD' }), context)).rejects.toMatchObject({
    code: 'input.invalid',
    field: 'name',
  })
  await expect(app.handlers.connections.update({ id, name: 'Prod' }, context)).resolves.toMatchObject({
    name: 'Prod',
  })
  await app.handlers.connections.remove({ id }, context)
  await expect(app.handlers.connections.get({ id }, context)).rejects.toMatchObject({
    code: 'connection.notFound',
  })
  const what = (await app.handlers.actions.audit({ limit: 10 }, context)).map((entry) => entry.what)
  expect(what).toEqual(['connection.remove', 'connection.update', 'connection.add'])
})

test('the audit log has the removal of a connection by the time that the list changes', async () => {
  const { connections, actions } = app.handlers
  const { id } = await connections.add(draft(), context)
  const removal = connections.remove({ id }, context)
  // Poll without a timer, so that the check runs before the connection has finished closing.
  while ((await connections.list(undefined, context)).length > 0);
  expect(await actions.audit({ limit: 1 }, context)).toMatchObject([{ what: 'connection.remove' }])
  await removal
})

test('an unreachable connection reports the reason and does not affect the others', async () => {
  const { id } = await app.handlers.connections.add(draft(), context)
  await expect(app.handlers.cluster.info({ connectionId: id }, context)).rejects.toMatchObject({
    code: expect.stringMatching(/^docker\./),
  })
  const demo = await app.handlers.connections.openDemo(undefined, context)
  expect(demo).toMatchObject({ demo: true, name: 'Demo swarm' })
  expect(await app.handlers.cluster.info({ connectionId: demo.id }, context)).toMatchObject({ nodes: 5 })
  const controller = new AbortController()
  for await (const all of app.handlers.connections.watch(undefined, {
    ...context,
    signal: controller.signal,
  })) {
    if (all.some(({ glance }) => glance.link.state === 'connected' && glance.figures !== null)) break
  }
  controller.abort()
  const again = await app.handlers.connections.openDemo(undefined, context)
  expect(again.id).toBe(demo.id)
})

test('a connection stays disconnected until it is explicitly reconnected', async () => {
  const demo = await app.handlers.connections.openDemo({ nodes: 3, services: 4 }, context)
  const connectionId = demo.id
  expect(await app.handlers.services.list({ connectionId }, context)).toHaveLength(4)
  await app.handlers.connections.disconnect({ id: connectionId }, context)
  await expect(app.handlers.services.list({ connectionId }, context)).rejects.toMatchObject({
    code: 'connection.notConnected',
  })
  await app.handlers.connections.connect({ id: connectionId }, context)
  expect(await app.handlers.services.list({ connectionId }, context)).toHaveLength(4)
})

test('previews, runs, tracks and audits an action, and rejects actions on a read-only connection', async () => {
  const { id: connectionId } = await app.handlers.connections.openDemo(undefined, context)
  const services = await app.handlers.services.list({ connectionId }, context)
  const service = services.find(({ mode, health }) => mode.kind === 'replicated' && health === 'running')
  if (service?.mode.kind !== 'replicated') throw new Error('the demo has no replicated service')
  const action = {
    kind: 'service.scale',
    service: service.id,
    replicas: service.mode.replicas + 1,
    from: service.mode.replicas,
  } as const
  const preview = await app.handlers.actions.preview({ connectionId, action }, context)
  expect(preview.commands).toEqual([`docker service scale ${service.name}=${action.replicas}`])
  const started = await app.handlers.actions.run({ connectionId, action }, context)
  expect(started).toMatchObject({ state: 'running', target: { name: service.name } })
  for await (const { operations } of app.handlers.actions.watch(undefined, context)) {
    if (operations.some(({ id, state }) => id === started.id && state !== 'running')) break
  }
  expect(await app.handlers.actions.get({ operationId: started.id }, context)).toMatchObject({
    state: 'converged',
  })
  await app.handlers.actions.clear({ operationIds: [started.id] }, context)
  await expect(app.handlers.actions.get({ operationId: started.id }, context)).rejects.toMatchObject({
    code: 'engine.notFound',
  })

  await app.handlers.connections.update({ id: connectionId, readOnly: true }, context)
  await expect(
    app.handlers.actions.run(
      { connectionId, action: { kind: 'service.remove', service: service.id } },
      context,
    ),
  ).rejects.toMatchObject({ code: 'connection.readOnly' })
  expect(await app.handlers.actions.audit({ connectionId, limit: 3 }, context)).toMatchObject([
    { what: 'service.remove', outcome: 'refused', who: 'ana', via: 'desktop' },
    { what: 'connection.update' },
    { what: 'service.scale', outcome: 'converged', command: preview.commands[0] },
  ])
})

test('a read-only connection does not reveal join tokens or the unlock key', async () => {
  const { id: connectionId } = await app.handlers.connections.openDemo({ nodes: 3, services: 4 }, context)
  const { token } = await app.handlers.swarm.joinToken({ connectionId, role: 'worker' }, context)
  expect(token).toMatch(/^SWMTKN-1-/)
  await app.handlers.connections.update({ id: connectionId, readOnly: true }, context)
  await expect(app.handlers.swarm.joinToken({ connectionId, role: 'worker' }, context)).rejects.toMatchObject(
    { code: 'connection.readOnly' },
  )
  await expect(app.handlers.swarm.unlockKey({ connectionId }, context)).rejects.toMatchObject({
    code: 'connection.readOnly',
  })
})

test('a cluster watch continues after the endpoint changes', async () => {
  const { id: connectionId } = await app.handlers.connections.openDemo({ nodes: 3, services: 4 }, context)
  let endpointChanged = false
  for await (const change of app.handlers.cluster.watch({ connectionId }, context)) {
    if (change.synced && change.info?.nodes === 3 && !endpointChanged) {
      endpointChanged = true
      await app.handlers.connections.openDemo({ nodes: 6, services: 4 }, context)
    }
    if (change.info?.nodes === 6) break
  }
  expect(endpointChanged).toBe(true)
})

test('the values of variables are not written to the audit log', async () => {
  const { id: connectionId } = await app.handlers.connections.openDemo(undefined, context)
  const draft = serviceDraft.parse({
    name: 'quiet',
    image: 'nginx',
    mode: { kind: 'replicated', replicas: 0 },
    env: [{ name: 'TOKEN', value: 'hunter2' }],
  })
  const run = await app.handlers.actions.run(
    { connectionId, action: { kind: 'service.create', draft } },
    context,
  )
  expect(run.commands[0]).toContain('TOKEN=hunter2')
  const [entry] = await app.handlers.actions.audit({ connectionId, limit: 1 }, context)
  expect(entry?.command).toContain("--env 'TOKEN=••••••'")
  expect(JSON.stringify(entry) + logged.join()).not.toContain('hunter2')
})

test('closes within two seconds and records running operations as detached', async () => {
  const { id: connectionId } = await app.handlers.connections.openDemo(undefined, context)
  const [service] = await app.handlers.services.list({ connectionId }, context)
  await app.handlers.actions.run(
    { connectionId, action: { kind: 'service.restart', service: service!.id } },
    context,
  )
  const startedAt = Date.now()
  await app.close()
  expect(Date.now() - startedAt).toBeLessThan(2000)
  app = await start()
  expect((await app.handlers.actions.audit({ limit: 1 }, context))[0]).toMatchObject({ outcome: 'detached' })
})

test('a change still succeeds if the audit log cannot be written', async () => {
  const database = new DatabaseSync(join(folder, 'data', 'swarmdeck.db'))
  database.exec('DROP TABLE audit')
  database.close()
  const added = await app.handlers.connections.add(draft(), context)
  const listed = await app.handlers.connections.list(undefined, context)
  expect(listed.map(({ id }) => id)).toEqual([added.id])
  expect(logged.join()).toContain('The audit log could not be written')
})

test('planning an exported stack shows no service changes', async () => {
  const draft = connectionDraft.parse({ name: 'demo', endpoint: { kind: 'demo' } })
  const { id: connectionId } = await app.handlers.connections.add(draft, context)
  for (const stack of ['shop', 'monitoring', 'edge', 'auth']) {
    const { source } = await app.handlers.stacks.export({ connectionId, stack }, context)
    const plan = await app.handlers.stacks.plan(
      { connectionId, stack, source, prune: true, resolveImage: 'always' },
      context,
    )
    expect(plan.items.filter(({ verb, kind }) => verb !== 'leave' && kind === 'service')).toEqual([])
  }
})

test('a Git stack lists the commits since its last deploy', async () => {
  const url = join(folder, 'shop')
  const git = (...args: string[]): string =>
    execFileSync('git', ['-c', 'user.name=mia', '-c', 'user.email=m@example.com', '-C', url, ...args], {
      encoding: 'utf8',
    })
  const commit = (replicas: number): void => {
    writeFileSync(
      join(url, 'compose.yaml'),
      `services:\n  web:\n    image: nginx:1.27\n    deploy: { replicas: ${replicas} }\n`,
    )
    git('add', '.')
    git('commit', '-qm', `Run ${replicas}`)
  }
  execFileSync('git', ['init', '-q', url])
  commit(1)
  const demo = connectionDraft.parse({ name: 'demo', endpoint: { kind: 'demo' } })
  const { id: connectionId } = await app.handlers.connections.add(demo, context)
  const stack = 'ours'
  const source = await app.handlers.stacks.readGit({ url, ref: '', path: '' }, context)
  const { id: plan } = await app.handlers.stacks.plan(
    { connectionId, stack, source, prune: false, resolveImage: 'never' },
    context,
  )
  await app.handlers.actions.run({ connectionId, action: { kind: 'stack.deploy', stack, plan } }, context)
  const listNewCommits = async () =>
    (await app.handlers.stacks.newCommits({ connectionId, stack }, context))?.commits.map(
      ({ subject, by }) => `${subject} by ${by}`,
    )
  expect(await listNewCommits()).toEqual([])
  commit(2)
  commit(3)
  expect(await listNewCommits()).toEqual(['Run 3 by mia', 'Run 2 by mia'])
})

test('gives a distant server time to respond before it tries the next address', () => {
  expect(net.getDefaultAutoSelectFamilyAttemptTimeout()).toBe(2000)
})
