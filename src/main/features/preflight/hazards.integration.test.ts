// Runs every hazard against every way to cause it, through the whole app on the demo swarm. Each hazard has
// its own stack with one service, whose previous version is the harmful one.
import { mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { action as actionSchema, type ActionInput } from '#shared/actions/index.ts'
import { toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { connectTestApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'
import { serviceActions } from '../services/actions.ts'
import { updateServiceSpec } from '../services/index.ts'
import type { StepStatus, StepTools } from '#core/actions/acceptedAction.ts'
import type { Engine } from '#core/docker/engine.ts'

beforeAll(startFastClock)
vi.setConfig({ testTimeout: 60_000, hookTimeout: 240_000 })

const node = 'demo-node2'
const data = { from: 'text', text: 'new' } as const
const accept = { acceptDataLoss: true, acceptOutage: true }
const postgres = { image: 'postgres:17', volumes: ['data:/var/lib/postgresql/data'] }
const replaced = { harmful: { environment: { A: '1' } }, changes: [{ field: 'env', name: 'A', to: '1' }] }
const SHOP_RULE = 'traefik.http.routers.shop.rule'
const route = (name: string, host: string) => ({
  'traefik.enable': 'true',
  [`traefik.http.routers.${name}.rule`]: `Host(\`${host}\`)`,
  [`traefik.http.services.${name}.loadbalancer.server.port`]: '80',
})
const site = {
  services: {
    proxy: { image: 'traefik:v3.7', command: ['--providers.swarm=true'], networks: ['edge'] },
    shop: { image: 'nginx:1.27', networks: ['edge'], deploy: { labels: route('shop', 'shop.test') } },
  },
  networks: { edge: { name: 'edge' } },
}

interface ComposeService {
  readonly deploy?: object
  readonly [key: string]: unknown
}

interface Hazard {
  readonly name: string
  readonly stack: string
  readonly node?: string
  readonly service: ComposeService
  /** Merged into `service`. */
  readonly harmful: ComposeService
  /** The same change as an edit. */
  readonly changes: readonly object[]
  /** Other actions that make the same change, without the `service` field. */
  readonly actions?: Readonly<Record<string, object>>
  /** Set if any rolling update causes the harm, or anything that stops a task. */
  readonly trigger?: 'update' | 'stop'
  readonly isOnlyForRules?: boolean
  readonly error: { readonly code: string; readonly message: RegExp }
}
type Ways = Readonly<Record<string, (service: string, hazard: Hazard) => object | Promise<object>>>

const hazards: readonly Hazard[] = [
  {
    name: 'a missing image',
    stack: 'image',
    service: { image: 'nginx:1.27' },
    harmful: { image: 'nginx:missing' },
    changes: [{ field: 'image', to: 'nginx:missing' }],
    actions: { 'Change image': { kind: 'service.image', image: 'nginx:missing' } },
    error: { code: 'image.unresolved', message: /has no image nginx:missing/ },
  },
  {
    name: 'an image for another processor',
    stack: 'platform',
    service: { image: 'nginx:1.27' },
    harmful: { image: 'nginx:arm64' },
    changes: [{ field: 'image', to: 'nginx:arm64' }],
    actions: { 'Change image': { kind: 'service.image', image: 'nginx:arm64' } },
    error: {
      code: 'image.unresolved',
      message: /nginx:arm64 is built for linux\/arm64, .* are linux\/amd64/,
    },
  },
  {
    name: 'another service’s router name',
    stack: 'router',
    service: { image: 'nginx:1.27', networks: ['edge'], deploy: { labels: route('stage', 'stage.test') } },
    harmful: { deploy: { labels: { ...route('stage', 'stage.test'), [SHOP_RULE]: 'Host(`stage.test`)' } } },
    changes: [{ field: 'labels', name: SHOP_RULE, to: 'Host(`stage.test`)' }],
    error: { code: 'engine.conflict', message: /router_app.*site_shop|site_shop.*router_app/ },
  },
  {
    name: 'the nodes’ SSH port',
    stack: 'ssh',
    service: { image: 'nginx:1.27' },
    harmful: { ports: ['21-23:21-23'] },
    changes: [{ field: 'ports', to: [{ published: 22, target: 22, protocol: 'tcp', mode: 'ingress' }] }],
    error: { code: 'engine.conflict', message: /Port 22 is the SSH port of demo-node1/ },
  },
  {
    name: 'a Windows path',
    stack: 'windows',
    service: { image: 'nginx:1.27' },
    harmful: { volumes: ['C:\\site:/html:ro'] },
    changes: [
      { field: 'mounts', to: [{ type: 'bind', source: 'C:\\site', target: '/html', readOnly: true }] },
    ],
    error: { code: 'engine.conflict', message: /mounts the Windows path/ },
  },
  {
    name: 'a reservation that fits no node',
    stack: 'huge',
    service: { image: 'nginx:1.27' },
    harmful: { deploy: { resources: { reservations: { memory: '900G' } } } },
    changes: [{ field: 'reservations.memoryBytes', to: 900 * 2 ** 30 }],
    error: { code: 'engine.conflict', message: /No node can run huge_app.*replace its running tasks/ },
  },
  {
    name: 'two replicas on one database folder',
    stack: 'replicas',
    service: postgres,
    harmful: { deploy: { replicas: 2 } },
    changes: [{ field: 'replicas', to: 2 }],
    actions: { Scale: { kind: 'service.scale', replicas: 2 } },
    error: { code: 'data.atRisk', message: /2 replicas of replicas_app would run database servers/ },
  },
  {
    name: 'an unmounted database',
    stack: 'unmount',
    service: postgres,
    harmful: { volumes: [] },
    changes: [{ field: 'mounts', to: [] }],
    actions: { Unmount: { kind: 'volume.unmount', target: '/var/lib/postgresql/data' } },
    error: { code: 'data.atRisk', message: /would no longer mount unmount_data/ },
  },
  {
    name: 'unmounted files',
    stack: 'files',
    service: { image: 'nginx:1.27', volumes: ['/srv/uploads:/uploads'] },
    harmful: { volumes: [] },
    changes: [{ field: 'mounts', to: [] }],
    isOnlyForRules: true,
    error: { code: 'data.atRisk', message: /would no longer mount \/srv\/uploads/ },
  },
  {
    name: 'a node without the data',
    stack: 'moved',
    service: { image: 'nginx:1.27', volumes: ['data:/data'] },
    harmful: { deploy: { placement: { constraints: ['node.hostname==demo-node3'] } } },
    changes: [{ field: 'constraints', to: ['node.hostname==demo-node3'] }],
    error: { code: 'data.atRisk', message: /would start on another node/ },
  },
  {
    name: 'a node without the host folder',
    stack: 'folder',
    service: { image: 'nginx:1.27', volumes: ['/srv/docs:/data'] },
    harmful: { deploy: { placement: { constraints: ['node.hostname==demo-node3'] } } },
    changes: [{ field: 'constraints', to: ['node.hostname==demo-node3'] }],
    error: { code: 'data.atRisk', message: /lose access to its data in \/srv\/docs on demo-node2/ },
  },
  {
    name: 'another host folder at the same path',
    stack: 'swapped',
    service: { image: 'nginx:1.27', volumes: ['/srv/docs:/data'] },
    harmful: { volumes: ['/srv/other:/data'] },
    changes: [
      { field: 'mounts', to: [{ type: 'bind', source: '/srv/other', target: '/data', readOnly: false }] },
    ],
    error: { code: 'data.atRisk', message: /would mount \/srv\/other instead of \/srv\/docs/ },
  },
  {
    name: 'start-first on a database folder',
    stack: 'overlap',
    service: { ...postgres, deploy: { update_config: { order: 'start-first', monitor: '100ms' } } },
    ...replaced,
    trigger: 'update',
    error: { code: 'data.atRisk', message: /would run two database servers on overlap_data/ },
  },
  {
    name: 'a database in an anonymous volume',
    stack: 'anonymous',
    service: { ...postgres, volumes: ['data:/var/lib/postgresql'] },
    ...replaced,
    trigger: 'stop',
    error: { code: 'data.atRisk', message: /anonymous_app would lose its database/ },
  },
  {
    name: 'a database without a major version',
    stack: 'floating',
    service: { image: 'mariadb:latest', volumes: ['data:/var/lib/mysql'] },
    ...replaced,
    node: 'demo-node3',
    trigger: 'stop',
    isOnlyForRules: true,
    error: { code: 'input.invalid', message: /does not specify a major version/ },
  },
]

const source = { url: 'https://git.example/notes', ref: '', path: '' }
const older = { image: 'nginx:1.26', commit: '74a2f1c03b9e', at: '2026-12-01T10:00:00.000Z' }

function composeOf({ stack, service, harmful, ...hazard }: Hazard, isHarmful: boolean): string {
  const change: ComposeService = isHarmful ? harmful : {}
  const deploy = {
    update_config: { monitor: '100ms' },
    placement: { constraints: [`node.hostname==${hazard.node ?? node}`] },
    ...(hazard.trigger && {
      labels: toAppRecordLabel({ source, type: 'dockerfile', port: 80, versions: [older] }),
    }),
    ...service.deploy,
    ...change.deploy,
  }
  return JSON.stringify({
    services: {
      app: { stop_grace_period: '1s', secrets: [stack], configs: [stack], ...service, ...change, deploy },
    },
    volumes: { data: {} },
    networks: { edge: { external: true } },
    secrets: { [stack]: { external: true } },
    configs: { [stack]: { external: true } },
  })
}

let demo: LabApp
const resolveModeOf = ({ stack }: Pick<Hazard, 'stack'>) => (stack === 'floating' ? 'never' : 'always')
const plan = (stack: string, text: string, prune = false) =>
  clientOf(demo).stacks.plan({
    connectionId: demo.connectionId,
    stack,
    prune,
    resolveImage: resolveModeOf({ stack }),
    source: { files: [{ path: 'stack.yml', text }], compose: ['stack.yml'] },
  })
const deployOf = async (stack: string, text: string) =>
  ({ kind: 'stack.deploy', stack, plan: (await plan(stack, text)).id }) as const
const readService = async (name: string) =>
  (await clientOf(demo).services.list({ connectionId: demo.connectionId })).find((each) => each.name === name)
const readSpec = async (service: string) =>
  JSON.stringify(await clientOf(demo).services.inspect({ connectionId: demo.connectionId, service }))

beforeAll(async () => {
  demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 3, services: 1 }),
    () => [],
  )
  const place = { kind: 'folder', path: join(demo.app.home, 'backups') } as const
  mkdirSync(place.path)
  await clientOf(demo).backups.saveDestination({ name: 'disk', place, isNew: true })
  await runToSuccess(demo, await deployOf('site', JSON.stringify(site)))
  await Promise.all(
    hazards.map(async (hazard) => {
      const { stack } = hazard
      await runToSuccess(demo, { kind: 'secret.create', name: stack, data })
      await runToSuccess(demo, { kind: 'config.create', name: stack, data })
      const first = await demo.run({ ...(await deployOf(stack, composeOf(hazard, true))), ...accept })
      await eventually(async () => expect(await readService(`${stack}_app`)).toBeDefined())
      await demo.stop(first)
      await runToSuccess(demo, { ...(await deployOf(stack, composeOf(hazard, false))), ...accept })
      await eventually(async () => expect(await readService(`${stack}_app`)).toMatchObject({ running: 1 }))
    }),
  )
})
afterAll(() => demo.close())

const run = (action: object, isRule: boolean) =>
  demo.app.handlers.actions.run(
    { connectionId: demo.connectionId, action: actionSchema.parse(action) },
    isRule ? { ...demo.context, caller: { ...demo.context.caller, ruleId: 'rule' } } : demo.context,
  )

async function deployAppOf(app: string) {
  const dockerfile = 'FROM nginx'
  const files = [{ path: 'Dockerfile', text: dockerfile }]
  const { id: context } = await clientOf(demo).builds.hold({ origin: { kind: 'files', files } })
  return {
    kind: 'app.deploy',
    app,
    source,
    context,
    commit: 'abcdef123456',
    type: 'dockerfile',
    dockerfile,
    port: 80,
  }
}

const backupOf = (hazard: Pick<Hazard, 'stack' | 'node'>, meanwhile: 'pause' | 'stop'): ActionInput => ({
  kind: 'backup.create',
  sources: [{ kind: 'volume', volume: `${hazard.stack}_data`, node: hazard.node ?? node }],
  destination: 'disk',
  meanwhile,
})

/** The actions that apply the hazard's harmful version. */
const specChanges: Ways = {
  Edit: (service, { changes }) => ({ kind: 'service.edit', service, changes }),
  'Roll back': (service) => ({ kind: 'service.rollback', service }),
  'Deploy a stack': (_, hazard) => deployOf(hazard.stack, composeOf(hazard, true)),
  'Restore a revision': async (_, { stack }) => {
    const revisions = await clientOf(demo).stacks.revisions({ connectionId: demo.connectionId, stack })
    return { kind: 'stack.restore', stack, revision: revisions.find(({ number }) => number === 1)?.id }
  },
}
const rollingUpdates: Ways = {
  Restart: (service) => ({ kind: 'service.restart', service }),
  Mount: (service) => ({ kind: 'volume.mount', service, name: 'more', target: '/more' }),
  'Rotate a secret': (_, { stack }) => ({ kind: 'secret.rotate', secret: stack, data }),
  'Rotate a config': (_, { stack }) => ({ kind: 'config.rotate', config: stack, data }),
  Rebalance: (service) => ({ kind: 'cluster.rebalance', services: [service] }),
  'Change an app’s settings': (app) => ({ kind: 'app.settings', app, env: { MODE: 'new' } }),
  'Deploy an app': (app) => deployAppOf(app),
  'Add a database': (app) => ({ kind: 'database.add', app, engine: 'postgres' }),
}
const stops: Ways = {
  'Restore a backup': async (_, hazard) => {
    const name = `${hazard.stack}_data`
    await runToSuccess(demo, backupOf(hazard, 'pause'))
    const manifest = readdirSync(join(demo.app.home, 'backups/lab', name)).find((each) =>
      each.endsWith('.json'),
    )
    return {
      kind: 'backup.restore',
      destination: 'disk',
      copy: `lab/${name}/${manifest}`,
      name,
      into: { kind: 'inPlace' },
    }
  },
  'Replace a task': (service) => ({ kind: 'task.replace', service, task: `${service}.1` }),
  Drain: (_, hazard) => ({ kind: 'node.drain', node: hazard.node ?? node }),
  'Set the availability': (_, hazard) => ({
    kind: 'node.availability',
    node: hazard.node ?? node,
    availability: 'drain',
  }),
  'Remove the node': (_, hazard) => ({ kind: 'node.remove', node: hazard.node ?? node }),
  Move: (service) => ({ kind: 'service.move', service, node: 'demo-node1' }),
  Migrate: (_, { stack }) => ({
    kind: 'volume.migrate',
    volume: `${stack}_data`,
    name: 'other',
    options: {},
    copy: true,
    stopFirst: true,
    image: 'busybox',
  }),
}
/** Apps switch to stop-first themselves. */
const SAFE_WAYS = ['overlap: Change an app’s settings', 'overlap: Deploy an app', 'floating: Deploy an app']

describe.each(hazards)('$name', (hazard) => {
  const { stack, trigger, isOnlyForRules = false } = hazard
  const service = `${stack}_app`
  const error = { code: hazard.error.code, message: expect.stringMatching(hazard.error.message) }
  const ways = Object.entries<Ways[string]>({
    ...specChanges,
    ...(trigger && rollingUpdates),
    ...(trigger === 'stop' && stops),
    ...Object.fromEntries(
      Object.entries(hazard.actions ?? {}).map(([name, action]) => [name, () => ({ ...action, service })]),
    ),
  }).filter(([name]) => !SAFE_WAYS.includes(`${stack}: ${name}`))

  it.each(ways)('is refused before any change: %s', async (_, createAction) => {
    const before = await readSpec(service)
    const action = actionSchema.parse(await createAction(service, hazard))
    if (!isOnlyForRules) {
      const { dataRisks = [], outageRisks = [] } = await demo.preview(action)
      expect([...dataRisks, ...outageRisks]).toContainEqual(expect.objectContaining({ text: error.message }))
      await expect(run(action, false)).rejects.toMatchObject(error)
    }
    // A rule cannot accept harm.
    await expect(run({ ...action, ...accept }, true)).rejects.toMatchObject(isOnlyForRules ? error : {})
    expect(await readSpec(service)).toBe(before)
  })

  if (!isOnlyForRules)
    it('is refused over REST', async () => {
      const host = await startTestHost(demo.app.handlers)
      onTestFinished(() => host.close())
      const body = { name: stack, compose: composeOf(hazard, true) }
      const { status, text } = await sendRequest(host, 'POST', '/api/swarm/deploy-stack', body)
      expect([status >= 400, text]).toEqual([true, expect.stringContaining(error.code)])
    })

  it.each(['at once', 'in a step'])(
    'is refused for an action that proposes nothing and writes %s',
    async (when) => {
      const write = (engine: Engine, signal: AbortSignal) =>
        updateServiceSpec(
          engine,
          service,
          { apply: ({ PreviousSpec }) => PreviousSpec ?? expect.fail() },
          signal,
        )
      const spy = vi
        .spyOn(serviceActions['service.exec'], 'run')
        .mockImplementation(async (action, context) => {
          if (when === 'at once') await write(context.engine, context.signal)
          async function* steps(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepStatus> {
            await write(await tools.engine(signal), signal)
            yield { state: 'converged', progress: null, detail: '', log: [], steps: [] }
          }
          const target = { kind: 'service', id: null, name: service } as const
          return { target, follow: { kind: 'steps', run: steps }, warnings: [], undo: null, action }
        })
      onTestFinished(() => spy.mockRestore())
      const before = await readSpec(service)
      const result = await run({ kind: 'service.exec', service, command: 'true' }, isOnlyForRules).then(
        async (started) => (await demo.until(started, ({ state }) => state !== 'running')).error,
        (refusal: unknown) => refusal,
      )
      expect(result).toMatchObject(error)
      expect(await readSpec(service)).toBe(before)
    },
  )
})

// These actions find out what they must stop only while they run.
it.each<[string, ActionInput, boolean, RegExp]>([
  ['anonymous_app', { kind: 'node.update', nodes: [node] }, false, /would lose its database/],
  ['floating_app', { kind: 'node.update', nodes: ['demo-node3'] }, true, /does not specify a major version/],
  [
    'floating_app',
    backupOf({ stack: 'floating', node: 'demo-node3' }, 'stop'),
    true,
    /does not specify a major version/,
  ],
])('fails without stopping %s: %j', async (service, action, isRule, message) => {
  const before = await readSpec(service)
  const ended = await demo.until(await run(action, isRule), ({ state }) => state !== 'running')
  expect([ended.state, formatOperation(ended)]).toEqual(['failed', expect.stringMatching(message)])
  expect(await readSpec(service)).toBe(before)
  expect(await readService(service)).toMatchObject({ running: 1 })
})

describe('an unpinned service with a host folder', () => {
  const previewAll = async (stack: string, volume: string) => {
    const app = { image: 'nginx:1.27', volumes: [volume], deploy: { update_config: { monitor: '100ms' } } }
    await runToSuccess(demo, await deployOf(stack, JSON.stringify({ services: { app } })))
    const service = `${stack}_app`
    const [task] = await clientOf(demo).services.tasks({ connectionId: demo.connectionId, service })
    const actions: ActionInput[] = [
      { kind: 'service.restart', service },
      { kind: 'node.drain', node: task?.nodeId ?? '' },
      { kind: 'node.availability', node: task?.nodeId ?? '', availability: 'drain' },
      { kind: 'cluster.rebalance', services: [service] },
    ]
    const previews = await Promise.all(actions.map((action) => demo.preview(action)))
    return previews.map(({ consequences, dataRisks = [] }) =>
      [...dataRisks, ...consequences]
        .map(({ text }) => text)
        .filter((text) => text.includes(service) && text.includes('its data')),
    )
  }

  it('restarts on its node, and is not drained or rebalanced away', async () => {
    const risk = [expect.stringMatching(/ and lose access to its data in \/srv\/up on demo-node/)]
    const pin = [expect.stringMatching(/will start on demo-node\d, where its data is stored/)]
    expect(await previewAll('disk', '/srv/up:/data')).toEqual([pin, risk, risk, risk])
  })

  it.each([
    ['on NFS', 'nfs', '/mnt/nfs/up:/data'],
    ['read-only', 'readonly', '/srv/up:/data:ro'],
  ])('moves freely if the folder is %s', async (_, stack, volume) => {
    expect(await previewAll(stack, volume)).toEqual([[], [], [], []])
  })
})

describe('a service that would stay down or start without its data', () => {
  const textOf = (app: object, others = {}) =>
    JSON.stringify({ services: { app: { image: 'nginx:1.27', ...app }, ...others }, volumes: { data: {} } })
  const on = (hostname: string, more = {}) => ({
    deploy: { placement: { constraints: [`node.hostname==${hostname}`] }, ...more },
  })

  it('is refused if a removed stack returns on another node, until it uses the node with its volume', async () => {
    const withData = (hostname: string) => ({ volumes: ['data:/data'], ...on(hostname) })
    await runToSuccess(demo, await deployOf('again', textOf(withData('demo-node1'))))
    const second = { second: { image: 'nginx:1.27', ...withData('demo-node3') } }
    // A second member of a cluster has its own volume.
    expect((await plan('again', textOf(withData('demo-node1'), second))).dataRisks).toBeUndefined()
    await runToSuccess(demo, { kind: 'stack.remove', stack: 'again' })
    const error = {
      code: 'data.atRisk',
      message: expect.stringContaining('without the existing data in again_data on demo-node1'),
    }
    await expect(demo.run(await deployOf('again', textOf(withData('demo-node3'))))).rejects.toMatchObject(
      error,
    )
    const draft = {
      name: 'single',
      image: 'nginx:1.27',
      mode: { kind: 'replicated', replicas: 1 },
      constraints: ['node.hostname==demo-node3'],
      mounts: [{ type: 'volume', source: 'again_data', target: '/data' }],
    }
    await expect(run({ kind: 'service.create', draft }, false)).rejects.toMatchObject(error)
    await runToSuccess(demo, await deployOf('again', textOf(withData('demo-node1'))))
  })

  it('is refused on a paused node, until the node is active again', async () => {
    await runToSuccess(demo, await deployOf('paused', textOf(on('demo-node1'))))
    const restart = { kind: 'service.restart', service: 'paused_app' } as const
    await runToSuccess(demo, { kind: 'node.availability', node: 'demo-node1', availability: 'pause' })
    await expect(demo.run(restart)).rejects.toThrow('No node can run paused_app')
    // A deploy that does not restart it is harmless.
    await runToSuccess(demo, await deployOf('paused', textOf(on('demo-node1'))))
    await runToSuccess(demo, { kind: 'node.availability', node: 'demo-node1', availability: 'active' })
    await runToSuccess(demo, restart)
  })

  it('only warns about a new service, or a global one that a constraint turns off', async () => {
    await runToSuccess(demo, await deployOf('agent', textOf({ deploy: { mode: 'global' } })))
    const others = { later: { image: 'nginx:1.27', ...on('none') } }
    const { findings, outageRisks } = await plan('agent', textOf(on('none', { mode: 'global' }), others))
    expect(findings.filter(({ code }) => code === 'plan.noNodeFits')).toHaveLength(2)
    expect(outageRisks).toBeUndefined()
  })
})

describe('an app', () => {
  it('is refused before its build if it would publish the SSH port', async () => {
    await expect(run({ ...(await deployAppOf('git')), publishedPort: 22 }, false)).rejects.toThrow(
      'Port 22 is the SSH port',
    )
  })

  it('cannot take another app’s domain, until that app gives it up', async () => {
    const deploy = async (app: string, domain: string) =>
      actionSchema.parse({ ...(await deployAppOf(app)), domain })
    const address = (domains: string[], path = '') => ({ domains, path, user: '', headers: {} })
    await runToSuccess(demo, await deploy('blog', 'blog.test'))
    const message = 'blog already has the domain blog.test'
    await expect(demo.run(await deploy('news', 'blog.test'))).rejects.toThrow(message)
    await runToSuccess(demo, await deploy('news', 'news.test'))
    await expect(demo.run(await deploy('news', 'blog.test'))).rejects.toThrow(message)
    const settings = { kind: 'app.settings', app: 'news', address: address(['blog.test']) } as const
    await expect(demo.run(settings)).rejects.toThrow(message)
    await runToSuccess(demo, { ...settings, address: address(['blog.test'], '/news') })
    await runToSuccess(demo, { ...settings, app: 'blog', address: address([]) })
    await runToSuccess(demo, settings)
  })

  it('cannot hide another app’s path with a longer rule, until both have the same domains', async () => {
    const both = ['wiki.test', 'www.wiki.test']
    const setAddress = (app: string, domains: string[], path = '') =>
      ({ kind: 'app.settings', app, address: { domains, path } }) as const
    for (const app of ['wiki', 'search']) await runToSuccess(demo, actionSchema.parse(await deployAppOf(app)))
    await runToSuccess(demo, setAddress('wiki', ['wiki.test']))
    await runToSuccess(demo, setAddress('search', ['wiki.test'], '/s'))
    const message = 'Traefik would send wiki.test/s to wiki instead of search'
    await expect(demo.run(setAddress('wiki', both))).rejects.toThrow(message)
    await runToSuccess(demo, setAddress('search', both, '/s'))
    await runToSuccess(demo, setAddress('wiki', both))
    await expect(demo.run(setAddress('search', ['wiki.test'], '/s'))).rejects.toThrow(message)
  })
})

describe('harmless changes', () => {
  const client = { ...postgres, volumes: [], command: ['sh', '-c', 'pg_dump -U postgres; sleep 1d'] }
  const startFirst = { deploy: { update_config: { order: 'start-first' } } }
  it.each([
    ['a database client', client, []],
    ['a Redis cache', { image: 'redis:7' }, []],
    [
      'a database on tmpfs',
      { ...postgres, volumes: [{ type: 'tmpfs', target: '/var/lib/postgresql/data' }] },
      [],
    ],
    [
      'a disposable database',
      {
        image: 'postgres:17',
        deploy: { labels: { 'swarmdeck.data.disposable': '/var/lib/postgresql/data' } },
      },
      [],
    ],
    [
      'a volume for each replica',
      {
        ...postgres,
        volumes: [{ type: 'volume', source: 'slot', target: '/var/lib/postgresql/data' }],
        deploy: { replicas: 4 },
      },
      [],
    ],
    [
      'one replica on each node',
      { ...postgres, deploy: { replicas: 2, placement: { max_replicas_per_node: 1 } } },
      [],
    ],
    ['a new database without a volume', { image: 'postgres:17' }, ['plan.databaseMount']],
    ['a new database with start-first', { ...postgres, ...startFirst }, ['plan.sharedDatabaseFolder']],
    [
      'replicas that fit on separate nodes',
      { ...postgres, deploy: { replicas: 2 } },
      ['plan.sharedDatabaseFolder'],
    ],
    ['a new service with a missing image', { image: 'nginx:missing' }, ['plan.imageMissing']],
  ])('plans %s without a refusal', async (_, app, codes) => {
    const volumes = { data: {}, slot: { name: 'data-{{.Task.Slot}}' } }
    const { findings, dataRisks, outageRisks } = await plan(
      'new',
      JSON.stringify({ services: { app }, volumes }),
    )
    const found = findings.map(({ code }) => code).filter((code) => /database|image/i.test(code))
    expect([found, dataRisks, outageRisks]).toEqual([codes, undefined, undefined])
  })

  it.each<ActionInput>([
    { kind: 'task.replace', service: 'overlap_app', task: 'overlap_app.1' },
    { kind: 'app.settings', app: 'overlap_app', env: { MODE: 'new' } },
    { kind: 'service.edit', service: 'anonymous_app', changes: [{ field: 'labels', name: 'a', to: 'b' }] },
  ])('previews $kind without repeating an existing problem', async (action) => {
    expect(JSON.stringify(await demo.preview(action))).not.toMatch(/Risks|two database servers|lose its data/)
  })

  it('lets a renamed service take over a router if the old service is pruned', async () => {
    const { proxy, shop } = site.services
    const renamed = { ...shop, deploy: { labels: route('shop', 'new.test') } }
    const text = JSON.stringify({ ...site, services: { proxy, renamed } })
    expect((await plan('site', text)).outageRisks).toHaveLength(1)
    expect((await plan('site', text, true)).outageRisks).toBeUndefined()
  })

  it('only warns if another vendor’s image may keep its data in the volume', async () => {
    const app = { image: 'discourse/postgres:pg16', volumes: ['data:/var/lib/postgresql'] }
    const textOf = (changes: object) =>
      JSON.stringify({ services: { app: { ...app, ...changes } }, volumes: { data: {} } })
    await runToSuccess(demo, await deployOf('vendor', textOf({})))
    const { findings, dataRisks } = await plan('vendor', textOf(replaced.harmful))
    expect(findings).toContainEqual(expect.objectContaining({ message: expect.stringContaining('may lose') }))
    expect(dataRisks).toBeUndefined()
  })

  it('points to start-first in the stack file, and offers stop-first', async () => {
    const text = JSON.stringify({ services: { app: { ...postgres, ...startFirst } }, volumes: { data: {} } })
    expect((await plan('new', text)).findings).toContainEqual(
      expect.objectContaining({
        edit: { kind: 'stopFirst' },
        place: expect.objectContaining({ column: text.indexOf('"start-first"') + 1 }),
      }),
    )
  })

  it('pauses a database in an anonymous volume for a backup, instead of stopping it', async () => {
    const before = await readSpec('anonymous_app')
    await runToSuccess(demo, backupOf({ stack: 'anonymous' }, 'stop'))
    expect(await readSpec('anonymous_app')).toBe(before)
  })

  it('allows a restart once the offered edit has set stop-first', async () => {
    const restart = { kind: 'service.restart', service: 'overlap_app' } as const
    expect((await demo.preview(restart)).dataRisks).toMatchObject([{ needsStopFirst: true }])
    const changes = [{ field: 'update.order', to: 'stop-first' } as const]
    await runToSuccess(demo, { kind: 'service.edit', service: restart.service, changes })
    await runToSuccess(demo, restart)
  })

  it('accepts only the kind of harm that the action names', async () => {
    const action = { kind: 'service.image', service: 'image_app', image: 'nginx:missing' } as const
    await expect(demo.run({ ...action, acceptDataLoss: true })).rejects.toMatchObject({
      code: 'image.unresolved',
    })
    expect((await demo.run({ ...action, acceptOutage: true })).action).not.toMatchObject({
      acceptOutage: true,
    })
  })
})
