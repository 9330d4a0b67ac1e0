// The whole app on two simulated swarms, with a marker in each kind of saved secret and in local folders.
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { Socket } from 'node:net'
import { join } from 'node:path'
import { vi } from 'vitest'
import { z } from 'zod'
import { startDemoEngine } from '../../demo/engine.ts'
import { owners, Secrets } from '#core/store/secrets.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import { contract, type Client } from '#shared/contract/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { StackSourceInput } from '#shared/model/swarm/stack.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { keychain, testApp } from '../appFixture.ts'
import { TestRepository } from '../stacks/repositoryFixture.ts'

export const IMAGE = 'registry.example.com/shop/web:1'

export const toSource = (text: string) => ({
  files: [{ path: 'compose.yaml', text }],
  compose: ['compose.yaml'],
})

/** Creates a service with an app's label, as any operator can. */
export const createLabeledApp = (name: string, url: string, password = ''): ActionInput => ({
  kind: 'service.create',
  draft: {
    name,
    image: IMAGE,
    mode: { kind: 'replicated', replicas: 0 },
    env: password ? [{ name: 'ADMIN_AUTH', value: password }] : [],
    labels: toAppRecordLabel({
      source: { url },
      type: 'nodejs',
      port: 80,
      before: password && `migrate --password="${password}"`,
      versions: [{ image: IMAGE, commit: 'a'.repeat(12), at: '2026-01-01T00:00:00Z' }],
    }),
  },
})

export function first<T>(items: readonly T[]): T {
  if (items[0] === undefined) throw new Error('The list is empty.')
  return items[0]
}

/** Runs an action and returns the finished operation. */
export async function runToEnd(
  client: Client,
  connectionId: string,
  action: ActionInput,
): Promise<Operation> {
  const { id } = await client.actions.run({ connectionId, action })
  for await (const { operations } of client.actions.watch(undefined)) {
    const finished = operations.find((each) => each.id === id && each.state !== 'running')
    if (finished !== undefined) return finished
  }
  throw new Error(`${action.kind} did not finish.`)
}

/** The simulated swarms are full of invented addresses, which a new method must not contact. */
export function blockOtherServers(port: number): void {
  const connect: (...args: never[]) => unknown = Reflect.get(Socket.prototype, 'connect')
  const allowed = z.union([
    z.string().includes('swarmdeck-demo'),
    z.object({ path: z.string().includes('swarmdeck-demo') }),
    z.object({ port: z.coerce.number().pipe(z.literal(port)) }),
  ])
  vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket, ...args: unknown[]) {
    if (!allowed.safeParse(args.flat()[0]).success) throw new Error('The test contacted another server.')
    Reflect.apply(connect, this, args)
    return this
  })
}

export async function startMarkedApp() {
  /** The values by name. */
  const markers = new Map<string, string>()
  const mark = (name: string, value = `marker${markers.size}x7q`): string => {
    if (!markers.has(name)) markers.set(name, value)
    return markers.get(name) ?? value
  }

  // Every saved address leads here. The server rejects each request, so that error messages are checked too.
  const server = createServer((_, response) => response.writeHead(401).end())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const address = server.address()
  const port = typeof address === 'object' ? (address?.port ?? 0) : 0
  const origin = `http://127.0.0.1:${port}`
  blockOtherServers(port)

  const sockets: string[] = []
  const load = vi.spyOn(Secrets.prototype, 'load')
  const app = await testApp({
    secrets: keychain,
    fetch: () => fetch(origin),
    startDemo: async ({ nodes }) => {
      const engine = await startDemoEngine({
        nodes,
        services: 0,
        seed: nodes,
        speed: 100,
        randomEvents: false,
      })
      sockets.push(engine.socketPath)
      return engine
    },
  })
  const [secrets] = load.mock.contexts
  load.mockRestore()
  if (!(secrets instanceof Secrets)) throw new Error('The app did not load its secrets.')

  const admin = localClient(contract, app.handlers, app.context.caller)
  const connect = async (draft: Parameters<Client['connections']['add']>[0]): Promise<string> => {
    const { id } = await admin.connections.add(draft)
    await admin.services.list({ connectionId: id })
    return id
  }
  const connectionId = await connect({ name: 'main', endpoint: { kind: 'demo', nodes: 2, services: 1 } })
  const otherId = await connect({ name: 'other', endpoint: { kind: 'demo', nodes: 1, services: 1 } })
  // A demo connection fakes the repositories of apps. Use this one only for apps: its shell is this computer's.
  const appsId = await connect({ name: 'apps', endpoint: { kind: 'local', socket: first(sockets) } })
  const { id: sshId } = await admin.connections.add({
    name: 'ssh',
    endpoint: {
      kind: 'ssh',
      host: '127.0.0.1',
      port,
      user: 'ada',
      auth: { kind: 'password', password: mark('SSH password') },
      sudoPassword: mark('sudo password'),
    },
  })
  const run = async (action: ActionInput, id = connectionId): Promise<Operation> => {
    const operation = await runToEnd(admin, id, action)
    if (operation.state !== 'converged') throw new Error(JSON.stringify(operation))
    return operation
  }
  const deploy = async (stack: string, source: StackSourceInput, id = connectionId): Promise<Operation> => {
    const plan = await admin.stacks.plan({ connectionId: id, stack, source })
    return run({ kind: 'stack.deploy', stack, plan: plan.id }, id)
  }

  const hostMarker = mark('host folder')
  const hostFiles = {
    'compose.yaml': `services: { web: { image: "${IMAGE}", labels: { a: ${hostMarker} } } }`,
    '.env': `A=${hostMarker}`,
    Dockerfile: `FROM ${hostMarker}\nEXPOSE 80`,
    [`Dockerfile.${hostMarker}`]: 'FROM scratch',
  }
  const hostFolder = join(app.home, 'folder')
  mkdirSync(hostFolder)
  for (const [name, text] of Object.entries(hostFiles)) writeFileSync(join(hostFolder, name), text)
  mkdirSync(join(app.home, '.ssh'))
  writeFileSync(join(app.home, '.ssh', 'key'), mark('SSH key'))
  const hostRepository = new TestRepository(join(app.home, 'repository'))
  const hostCommit = hostRepository.commit(hostMarker, hostFiles)
  hostRepository.git('branch', hostMarker)

  await admin.registries.logIn({
    connectionId,
    server: 'registry.example.com',
    username: 'ada',
    password: mark('registry'),
  })
  const cifs = (password: string) =>
    `{ driver_opts: { type: cifs, device: //nas/a, o: "username=ada,password=${password}" } }`
  const shopRepository = new TestRepository(join(app.home, 'shop'))
  shopRepository.commit('Add the stack', {
    'compose.yaml': `# ${mark('stack file')}
services:
  web:
    image: ${IMAGE}
    volumes: [one:/a, two:/b, three:/c, four:/d, local:/e]
    secrets: [key]
    env_file: web.env
    environment: { API_KEY: "\${SETTING}" }
    configs: [page]
    ports: ["\${PORT}:80"]
    deploy: { mode: "\${MODE}", placement: { constraints: [node.hostname==demo-node1] } }
volumes:
  local: {}
  one: ${cifs('${SHARE_PASSWORD}')}
  two: ${cifs('${NAS}')}
  three: ${cifs('${FROM_FILE}')}
  four: ${cifs(mark('password in stack file'))}
secrets: { key: { file: key.txt } }
configs: { page: { file: page.txt } }
`,
    '.env': `FROM_FILE=${mark('.env')}`,
    'web.env': `APP_SALT=${mark('env file')}`,
    'key.txt': mark('secret file'),
    'page.txt': 'Welcome',
    Dockerfile: 'FROM scratch\nEXPOSE 80',
  })
  const env = {
    SHARE_PASSWORD: mark('revision'),
    NAS: mark('variable with a plain name'),
    UNUSED: mark('unused variable'),
    SETTING: mark('variable of a secret setting'),
    PORT: '8080',
    MODE: 'replicated',
  }
  const plainSource = toSource(`services: { web: { image: "${IMAGE}", ports: [80] } }`)
  const gitSource = await admin.stacks.readGit({ url: shopRepository.url })
  const [operation] = await Promise.all([
    deploy('shop', { ...gitSource, env }),
    deploy('blog', plainSource),
    deploy('shop', plainSource, otherId),
    run(createLabeledApp('forged', hostRepository.url, mark('app setting'))),
  ])
  // The second edit moves the first one's values into the previous spec, and into the history of tasks.
  const editSettings = (marker: string) =>
    run({
      kind: 'service.edit',
      service: 'shop_web',
      changes: [
        { field: 'env', name: 'SESSION_SALT', to: marker },
        { field: 'env', name: 'DATABASE_URL', to: `postgres://shop:${marker}@db/shop` },
        { field: 'labels', name: 'backup.password', to: marker },
        { field: 'containerLabels', name: 'source', to: `https://ada:${marker}@git.example` },
        { field: 'args', to: ['serve', '--token', marker] },
        { field: 'healthcheck.test', to: ['CMD-SHELL', `check --password=${marker}`] },
        { field: 'logging', to: { driver: 'json-file', options: { 'splunk-token': marker } } },
      ],
    })
  await editSettings(mark('earlier setting'))
  await editSettings(mark('setting'))
  await run({ kind: 'secret.create', name: 'spare', data: { from: 'text', text: mark('Docker secret') } })
  await run({ kind: 'swarm.autolock', on: true, keepKey: true })

  const share = { kind: 'cifs', server: 'nas', share: 'a', user: 'ada' } as const
  const profile = await admin.volumes.saveProfile({ name: 'nas', share, password: mark('share') })
  await admin.apps.saveLogin({ url: origin, username: 'ada', token: mark('gitServer') })
  await admin.alerts.addChannel({
    kind: 'webhook',
    name: 'chat',
    target: `${origin}/${mark('alertChannel')}`,
  })
  await admin.alerts.addChannel({
    kind: 'command',
    name: 'script',
    target: `echo ${mark('command channel')} && exit 1`,
    page: `${origin}/#token=${mark('sign-in link')}`,
  })
  await admin.alerts.addChannel({ kind: 'command', name: 'log', target: `echo ${mark('command channel')}` })
  await admin.automation.add({
    connectionId,
    name: 'Report',
    on: false,
    when: { kind: 'schedule', words: 'daily at 3', cron: '0 3 * * *', timeZone: 'UTC' },
    actions: [{ kind: 'service.exec', service: 'shop_web', command: `echo ${mark('rule command')}` }],
  })
  await admin.heartbeat.set({ url: `${origin}/${mark('heartbeat')}` })
  mark('webhook', (await admin.webhooks.renew({ connectionId })).secret)
  mkdirSync(join(app.home, 'backups'))
  await admin.backups.saveDestination({
    name: 'disk',
    place: { kind: 'folder', path: join(app.home, 'backups') },
    passphrase: mark('destinationPassphrase', 'marker-passphrase-x7q'),
    isNew: true,
  })
  for (const subject of ['', 'shop'])
    await admin.drafts.save({ connectionId, form: 'stack', subject, text: mark('drafts'), operation: null })
  const setup = await admin.setup.create({})
  const { swarmId } = await admin.cluster.info({ connectionId })
  mark('swarm', secrets.get(owners.swarm(swarmId)) ?? '')
  mark('join token', (await admin.swarm.joinToken({ connectionId, role: 'manager' })).token)
  const nodes = await admin.nodes.list({ connectionId })

  // Saving these secrets through the API needs real servers.
  const directSecrets = [
    [owners.node(connectionId, first(nodes).id), mark('node')],
    [owners.setup(setup.id, null), mark('setup')],
    [owners.setupSwarm(setup.id), mark('setupSwarm')],
    [owners.rebuild(connectionId), JSON.stringify({ spare: mark('rebuild') })],
    [owners.app(connectionId, 'forged'), JSON.stringify({ NPM: mark('app') })],
    [owners.alwaysOn, mark('alwaysOn')],
    [owners.forgottenHost('old'), mark('forgottenHost')],
    [owners.swarmBeside(swarmId), mark('swarmBeside')],
    [owners.backup('none'), mark('backup')],
    [owners.destination('disk'), mark('destination')],
  ] as const
  for (const [owner, value] of directSecrets) await secrets.save(owner, 0, value)

  return {
    admin,
    run,
    database: app.transferSource().store.database,
    markers,
    socketPath: first(sockets),
    origin,
    port,
    connectionId,
    otherId,
    appsId,
    sshId,
    hostFolder,
    hostCommit,
    plainSource,
    share,
    hostRepository: hostRepository.url,
    shopRepository: shopRepository.url,
    variableNames: Object.keys(env),
    profile: profile.id,
    operationId: operation.id,
    revision: first(await admin.stacks.revisions({ connectionId, stack: 'shop' })).id,
    signIn: async (draft: Parameters<Client['people']['add']>[0]): Promise<Client> => {
      const { token } = await admin.people.add(draft)
      const session = app.people.authenticate(mark(`token of ${draft.name}`, token), 'a test', () => {})
      if (session === null) throw new Error('The token was rejected.')
      return localClient(contract, app.handlers, { via: 'browser', ...session.caller })
    },
    close: async (): Promise<void> => {
      await app.close()
      server.close()
      server.closeAllConnections()
    },
  }
}

export type MarkedApp = Awaited<ReturnType<typeof startMarkedApp>>

/** The objects that a caller's requests name. */
export async function findTarget({ admin }: MarkedApp, connectionId: string, stack: string) {
  const service = `${stack}_web`
  const tasks = await admin.services.tasks({ connectionId, service })
  const { id: task, serviceId } = first(tasks.filter(({ state }) => state === 'running'))
  const node = first((await admin.nodes.list({ connectionId })).toReversed()).id
  const { id: context } = await admin.builds.hold({
    origin: { kind: 'files', files: [{ path: 'Dockerfile', text: 'FROM scratch' }] },
  })
  const { id: held } = await admin.standalone.hold({ source: toSource('services: {}') })
  return { connectionId, stack, service, serviceId, task, node, context, held }
}

export type Target = Awaited<ReturnType<typeof findTarget>>
