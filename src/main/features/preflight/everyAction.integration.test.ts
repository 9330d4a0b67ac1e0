// Sends one hazard through every action that creates or changes a service: a check that refuses a given service.
// hazards.integration.test.ts tests the real checks.
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { action, type ActionInput, type ActionKind } from '#shared/actions/index.ts'
import { stackSource } from '#shared/model/swarm/stack.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { createAuthority } from '#testing/apps/testCertificates.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import { labRepository } from '#testing/lab/labRepository.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'
import { warning, type Check } from './check.ts'
import { CHECKS } from './checks.ts'
import { recordOf } from '#shared/util/json.ts'

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 })

const HAZARD = 'This is the planted hazard.'
let refused: RegExp | null = null
const checkHazard: Check = (services) =>
  services.flatMap(({ name, lookup, before, after, restarts }) => {
    // The preflight also checks the current spec, and does not refuse a problem that a service has already.
    const isBaseline = before === after && !restarts && lookup === null
    if (isBaseline || !refused?.test(name)) return []
    return { ...warning('plan.test', name, HAZARD, ''), harm: { kind: 'outage', code: 'engine.conflict' } }
  })

let deck: LabApp
const notes = labRepository('notes', () => deck)
const site = new TestRepository()
beforeAll(startFastClock)
beforeAll(async () => {
  Reflect.set(CHECKS, CHECKS.length, checkHazard)
  deck = await connectTestApp(
    () => ({ kind: 'demo', nodes: 3, services: 1 }),
    () => [],
  )
  const path = join(deck.app.home, 'backups')
  mkdirSync(path)
  await clientOf(deck).backups.saveDestination({ name: 'disk', place: { kind: 'folder', path }, isNew: true })
})
afterAll(async () => {
  Reflect.set(CHECKS, 'length', CHECKS.indexOf(checkHazard))
  notes.remove()
  site.remove()
  await deck.close()
})

const [stack, service, app, database] = ['site', 'site_web', 'notes', 'orders']
const own = createAuthority().issue(['own.test'])
const data = { from: 'generated' } as const
const onCluster = () => ({ connectionId: deck.connectionId })
const readImage = async () => (await clientOf(deck).services.get({ ...onCluster(), service: app })).image
const commitSite = (tag: string) =>
  site.commit(tag, {
    'stack.yml': JSON.stringify({
      services: {
        web: {
          image: `nginx:${tag}`,
          volumes: ['data:/data'],
          secrets: ['key'],
          configs: ['page'],
          deploy: { placement: { constraints: ['node.hostname==demo-node2'] } },
        },
      },
      volumes: { data: {} },
      secrets: { key: { file: 'key.txt' } },
      configs: { page: { file: 'page.txt' } },
    }),
    'page.txt': 'first',
    'key.txt': 'secret',
  })
async function findNodeId(node: string): Promise<string> {
  return (await clientOf(deck).nodes.get({ ...onCluster(), node })).id
}
const images: string[] = []

/** In order, because each action succeeds after its refusal. The second field matches the refused service. */
const WAYS: ReadonlyArray<readonly [ActionKind, string, () => object | Promise<object>]> = [
  [
    'service.create',
    'plain',
    () => ({ draft: { name: 'plain', image: 'nginx:1.27', mode: { kind: 'replicated', replicas: 1 } } }),
  ],
  ['service.scale', 'plain', () => ({ service: 'plain', replicas: 2 })],
  ['service.image', 'plain', () => ({ service: 'plain', image: 'nginx:1.28' })],
  ['service.rollback', 'plain', () => ({ service: 'plain' })],
  ['service.edit', 'plain', () => ({ service: 'plain', changes: [{ field: 'env', name: 'A', to: '1' }] })],
  ['service.restart', 'plain', () => ({ service: 'plain' })],
  ['task.replace', 'plain', () => ({ service: 'plain', task: 'plain.1' })],
  ['cluster.rebalance', 'plain', () => ({ services: ['plain'] })],
  [
    'stack.deploy',
    service,
    async () => {
      commitSite('1.27')
      const source = stackSource.parse(
        await clientOf(deck).stacks.readGit({ url: site.url, path: 'stack.yml' }),
      )
      return { stack, plan: (await clientOf(deck).stacks.plan({ ...onCluster(), stack, source })).id }
    },
  ],
  [
    'stack.deployNewest',
    service,
    () => {
      commitSite('1.28')
      return { stack }
    },
  ],
  [
    'stack.restore',
    service,
    async () => ({
      stack,
      revision: (await clientOf(deck).stacks.revisions({ ...onCluster(), stack })).at(-1)?.id,
    }),
  ],
  ['stack.stop', service, () => ({ stack })],
  ['stack.start', service, () => ({ stack })],
  ['secret.rotate', service, () => ({ secret: 'site_key', data })],
  ['config.rotate', service, () => ({ config: 'site_page', data })],
  ['volume.mount', service, () => ({ service, name: 'more', target: '/more' })],
  ['volume.unmount', service, () => ({ service, target: '/more' })],
  [
    'service.unpin',
    service,
    async () => ({ pins: [{ service, node: await findNodeId('demo-node2') }], acceptDataLoss: true }),
  ],
  ['service.pin', service, async () => ({ pins: [{ service, node: await findNodeId('demo-node2') }] })],
  [
    'backup.create',
    service,
    () => ({
      sources: [{ kind: 'volume', volume: 'site_data', node: 'demo-node2' }],
      destination: 'disk',
      meanwhile: 'stop',
    }),
  ],
  [
    'backup.restore',
    service,
    async () => {
      let copy = ''
      for await (const overview of clientOf(deck).backups.read(onCluster()))
        copy = overview.data.find(({ name }) => name === 'site_data')?.copies[0]?.path ?? ''
      return { destination: 'disk', name: 'site_data', copy, into: { kind: 'inPlace' } }
    },
  ],
  ['service.move', service, () => ({ service, node: 'demo-node3' })],
  [
    'volume.migrate',
    service,
    () => ({
      volume: 'site_data',
      name: 'shared',
      options: { type: 'nfs', device: ':/site', o: 'addr=127.0.0.1' },
      copy: true,
      copyFrom: ['demo-node3'],
      stopFirst: true,
      image: 'busybox:1.37',
    }),
  ],
  ['volume.relocate', service, () => ({ volumes: [{ name: 'shared', location: '127.0.0.1:/moved' }] })],
  ['app.registry', '.*registry.*', () => ({ node: 'demo-node1' })],
  ['app.proxy', 'traefik', () => ({ node: 'demo-node1', email: 'ada@example.test' })],
  ['app.addCertificate', 'traefik', () => ({ certificate: own.chain, key: own.key })],
  ['app.removeCertificate', 'traefik', () => ({ secret: 'traefik_own.test.crt' })],
  [
    'app.deploy',
    app,
    () => {
      notes.write('first')
      return notes.deployAction({ domain: 'notes.localhost' })
    },
  ],
  [
    'app.deploy',
    app,
    async () => {
      images.push(await readImage())
      notes.write('second')
      return notes.deployAction({})
    },
  ],
  [
    'app.switch',
    app,
    async () => {
      images.push(await readImage())
      return { app, image: images[0] }
    },
  ],
  ['app.settings', app, () => ({ app, env: { MODE: 'new' } })],
  ['app.beside', app, () => ({ app, image: images[1] })],
  ['app.share', 'notes.*', () => ({ app, percent: 50 })],
  ['app.settle', app, () => ({ app, keep: 'next' })],
  ['app.previews', app, () => ({ app, most: 2 })],
  // The demo simulates only the branches of its own app.
  ['app.preview', 'shop.*search.*', () => ({ app: 'shop_web', branch: 'feature/search' })],
  ['database.add', database, () => ({ app, engine: 'postgres', name: database, image: 'postgres:17.2' })],
  ['database.raise', database, () => ({ service: database, image: 'postgres:18.1' })],
  ['database.switch', database, () => ({ service: database, volume: 'orders-17' })],
  [
    'database.prune',
    database,
    async () => {
      const { labels } = await clientOf(deck).services.get({ ...onCluster(), service: database })
      return { service: database, volume: /orders-18[\w-]*/.exec(JSON.stringify(labels))?.[0] }
    },
  ],
  ['database.detach', app, () => ({ service: database })],
  ['database.attach', app, () => ({ service: database, app })],
  ['database.remove', app, () => ({ service: database, withData: true })],
]

/** The other actions, with the reason why the hazard does not apply. */
const OTHERS: Readonly<Record<string, readonly ActionKind[]>> = {
  'only removes services': ['service.remove', 'stack.remove', 'app.remove'],
  'proposes a change to a node, which hazards.integration.test.ts tests': [
    'node.availability',
    'node.labels',
    'node.role',
    'node.drain',
    'node.remove',
    'node.update',
  ],
  'recreates saved services unchanged, and checks their ports and data itself': ['cluster.rebuild'],
  'creates only new services, with a deploy': ['stack.duplicate'],
  'starts only temporary helpers': ['backup.test', 'backup.testDefinition', 'cluster.testOverlay'],
  'runs Compose on a node': ['compose.up', 'compose.down', 'compose.restore'],
  'changes only a label that no task depends on': ['service.requestCertificate'],
  'changes no service': [
    'service.exec',
    'stack.build',
    'image.build',
    'image.prune',
    'image.remove',
    'image.pull',
    'secret.create',
    'secret.labels',
    'secret.remove',
    'config.create',
    'config.labels',
    'config.remove',
    'network.create',
    'network.remove',
    'volume.create',
    'volume.remove',
    'backup.remove',
    'node.openPort',
    'cluster.installSshKey',
    'cluster.restrictPorts',
    'cluster.unrestrictPorts',
    'cluster.allowAddress',
    'cluster.revokeAddress',
    'alwaysOn.move',
    'alwaysOn.authorize',
    'alwaysOn.unmark',
    'swarm.init',
    'swarm.join',
    'swarm.leave',
    'swarm.addMachines',
    'swarm.removeMachines',
    'swarm.settings',
    'swarm.shareHistory',
    'stack.adopt',
    'swarm.autolock',
    'swarm.unlock',
    'swarm.rotateToken',
    'swarm.rotateUnlockKey',
    'swarm.rotateCa',
    'swarm.backup',
    'swarm.restore',
    'swarm.forceNew',
    'swarm.startEngine',
    'swarm.renewAddress',
  ],
}

test('every action is listed', () => {
  const listed = [...WAYS.map(([kind]) => kind), ...Object.values(OTHERS).flat()]
  expect(
    action.options.map(({ shape }) => shape.kind.value).filter((kind) => !listed.includes(kind)),
  ).toEqual([])
})

async function readSpecs(pattern: RegExp): Promise<unknown[]> {
  const { services } = clientOf(deck)
  const matches = (await services.list(onCluster())).filter(({ name }) => pattern.test(name))
  return Promise.all(
    matches.map(async ({ id }) => recordOf(await services.inspect({ ...onCluster(), service: id }))['Spec']),
  )
}

test.each(WAYS)('%s is refused for %s, and runs without the hazard', async (kind, name, create) => {
  const input: ActionInput = action.parse({ ...(await create()), kind })
  const pattern = new RegExp(`^${name}$`)
  const before = await readSpecs(pattern)
  refused = pattern
  const result = await deck.runToEnd(input).then((operation) => JSON.stringify(operation), String)
  refused = null
  expect.soft(result).toContain(HAZARD)
  expect.soft(await readSpecs(pattern)).toEqual(before)
  // A new service is refused before its image is built, or its password is created.
  if (kind === 'app.deploy' || kind === 'app.preview' || kind === 'database.add')
    expect.soft(result).toMatch(/^AppError/)
  await runToSuccess(deck, input)
})
