// Runs the main case of every action as the window does, and expects the cluster to settle after each.
import { join } from 'node:path'
import { mkdirSync } from 'node:fs'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import type { DataSource } from '#shared/storage/backup.ts'
import { createAuthority } from '../apps/testCertificates.ts'
import { startFastClock } from '../fastClock.ts'
import { connectTestApp, type LabApp } from '../lab/labApp.ts'
import { labRepository } from '../lab/labRepository.ts'
import { TestRepository } from '../stacks/repositoryFixture.ts'
import { clientOf, runToSuccess } from '../storage/volumeMigrationFixture.ts'
import { listKindsOf, type Scenario } from '../actions/actionTests.ts'
import { expectSettled, type SettledOptions } from './expectSettled.ts'
import { deployFromWindow, startDemoShop } from './templateFixture.ts'

beforeAll(startFastClock)

type Settle = (action: ActionInput, options?: SettledOptions) => Promise<void>

/** Only the built-in demo simulates builds. */
async function startBuiltInDemo(): Promise<LabApp> {
  const deck = await connectTestApp(
    () => ({ kind: 'demo', nodes: 3, services: 1 }),
    () => [],
  )
  onTestFinished(async () => void (await deck.close()))
  return deck
}

function scenario(name: Scenario, work: (settle: Settle, deck: LabApp) => Promise<void>): void {
  test(`${name} settle`, { timeout: 600_000 }, async () => {
    const deck = await (name === 'apps' || name === 'databases'
      ? startBuiltInDemo()
      : startDemoShop('desktop'))
    const kinds = new Set<string>()
    await work(async (action, options) => {
      kinds.add(action.kind)
      const operation = await runToSuccess(deck, action)
      expect(await expectSettled(deck, options).catch(String), action.kind).toBeUndefined()
      // Swarmdeck's own cleanup must not count as a later change.
      const { id: undoes, undo } = await deck.get(operation)
      if (undo === null) return
      const preview = clientOf(deck).actions.preview({
        connectionId: deck.connectionId,
        action: undo,
        undoes,
      })
      const text = await preview.then(({ consequences }) => JSON.stringify(consequences), String)
      expect(text, action.kind).not.toMatch(/can no longer be undone|Later changes/)
    }, deck)
    expect(listKindsOf(name).filter((kind) => !kinds.has(kind))).toEqual([])
  })
}

const [stack, web, db, destination] = ['shop', 'shop_web', 'shop_db', 'disk']
const database = { kind: 'database', service: db } as const

async function addBackupRule(deck: LabApp, ...sources: DataSource[]): Promise<void> {
  const { backups, automation } = clientOf(deck)
  const path = join(deck.app.home, 'backups')
  mkdirSync(path)
  await backups.saveDestination({ name: destination, place: { kind: 'folder', path }, isNew: true })
  await automation.add({
    connectionId: deck.connectionId,
    name: 'Nightly',
    on: true,
    when: { kind: 'schedule', words: '0 3 29 2 *', cron: '0 3 29 2 *', timeZone: 'UTC' },
    actions: [{ kind: 'backup.create', sources, destination }],
  })
}

async function findBackup(deck: LabApp, name: string) {
  let copy = ''
  for await (const { data } of clientOf(deck).backups.read({ connectionId: deck.connectionId }))
    copy = data.find((each) => each.name === name)?.copies[0]?.path ?? ''
  return { destination, name, copy }
}

/** Deploys `vault`, a template whose data is not a database, and returns its service and volume. */
async function deployVault(deck: LabApp) {
  const { templates, stacks } = clientOf(deck)
  const onStack = { connectionId: deck.connectionId, stack: 'vault' }
  const answers = { node: 'node2', domain: '', port: 8099, values: {} }
  await deployFromWindow(deck, 'vault', await templates.files({ ...onStack, id: 'vaultwarden', answers }))
  const { name, data } = (await stacks.get(onStack)).members[0]!
  const volume = data.localVolumes[0]!
  await addBackupRule(deck, database, { kind: 'volume', volume, node: 'node2' })
  return { service: name, volume }
}

scenario('services', async (settle, deck) => {
  await settle({ kind: 'service.scale', service: web, replicas: 3 })
  await settle({ kind: 'service.image', service: web, image: 'nginx:1.27', stackFile: true })
  await settle({ kind: 'service.rollback', service: web })
  await settle({ kind: 'service.edit', service: db, changes: [{ field: 'env', name: 'TZ', to: 'UTC' }] })
  await settle({ kind: 'service.rollback', service: db })
  await settle({ kind: 'service.requestCertificate', service: web })
  await settle({ kind: 'service.restart', service: db })
  const tasks = await clientOf(deck).services.tasks({ connectionId: deck.connectionId, service: db })
  await settle({
    kind: 'task.replace',
    service: db,
    task: tasks.find(({ phase }) => phase === 'running')!.id,
  })
  await settle({
    kind: 'secret.rotate',
    secret: 'shop_db_password',
    data: { from: 'generated' },
    acceptDataLoss: true,
  })
  const { id: node } = await clientOf(deck).nodes.get({ connectionId: deck.connectionId, node: 'node2' })
  const pins = [{ service: db, node }]
  await settle({ kind: 'service.unpin', pins, acceptDataLoss: true })
  await settle({ kind: 'service.restart', service: db })
  await settle({ kind: 'service.pin', pins, inPlace: true })
  await settle({
    kind: 'service.create',
    draft: { name: 'new', image: 'nginx:1.27', mode: { kind: 'global' } },
  })
  // The file keeps a removed service, and the result says so.
  await settle({ kind: 'service.remove', service: web }, { except: [{ check: 'plan', subject: web }] })
})

scenario('stacks', async (settle, deck) => {
  const { stacks } = clientOf(deck)
  const onStack = { connectionId: deck.connectionId, stack }
  const revision = (await stacks.revisions(onStack))[0]!.id
  await settle({
    kind: 'stack.deploy',
    stack,
    plan: (await stacks.planRevision({ ...onStack, revision })).id,
  })
  await settle({ kind: 'service.scale', service: web, replicas: 3 })
  await settle({ kind: 'stack.restore', stack, revision })
  // A deploy would start the services, and change no setting.
  await settle({ kind: 'stack.stop', stack }, { except: [{ check: 'plan', text: /^update service $/ }] })
  await settle({ kind: 'stack.start', stack })
  await settle({ kind: 'stack.remove', stack })

  const repository = new TestRepository()
  onTestFinished(() => repository.remove())
  const toFile = (image: string) =>
    `services:\n  web:\n    image: ${image}\n    volumes: [data:/data]\n    configs: [page]\nvolumes:\n  data:\nconfigs:\n  page:\n    file: ./page.txt\n`
  repository.commit('Start', { 'compose.yml': toFile('nginx:1.27'), 'page.txt': 'first' })
  await deployFromWindow(deck, 'site', await stacks.readGit({ url: repository.url }))
  await settle({ kind: 'config.rotate', config: 'site_page', data: { from: 'generated' } })
  repository.commit('Upgrade', { 'compose.yml': toFile('nginx:1.28') })
  await settle({ kind: 'stack.deployNewest', stack: 'site' })
})

scenario('volumes', async (settle, deck) => {
  const { service, volume } = await deployVault(deck)
  await settle({ kind: 'volume.create', name: 'spare', nodes: ['node1'], options: {} })
  await settle({ kind: 'volume.remove', volumes: [{ node: 'node1', name: 'spare' }] })
  await settle({ kind: 'volume.mount', service: db, name: 'shop_exports', target: '/exports' })
  await settle({ kind: 'volume.unmount', service: db, target: '/exports', acceptDataLoss: true })
  await settle({ kind: 'service.move', service: db, node: 'node3' })
  await settle({ kind: 'service.move', service, node: 'node3' })
  const migrate = { kind: 'volume.migrate', copy: true, stopFirst: true, image: 'busybox:1.37' } as const
  await settle({ ...migrate, volume: 'shop_database', name: 'shop_database-2', options: {} })
  const options = { type: 'nfs', device: ':/vault', o: 'addr=127.0.0.1' }
  await settle({ ...migrate, volume, name: 'vault_shared', options, copyFrom: ['node3'] })
  await settle({ kind: 'volume.relocate', volumes: [{ name: 'vault_shared', location: '127.0.0.1:/moved' }] })
})

scenario('backups', async (settle, deck) => {
  const { volume } = await deployVault(deck)
  for (const meanwhile of ['stop', 'pause'] as const)
    await settle(
      { kind: 'backup.create', sources: [], destination, meanwhile },
      { staleAdvice: /no backup|will back up/i },
    )
  await settle({ kind: 'backup.test', ...(await findBackup(deck, db)) })
  for (const [name, newVolume] of [
    [db, 'shop_database'],
    [volume, `${volume}-restored`],
  ] as const) {
    const restore = { kind: 'backup.restore', ...(await findBackup(deck, name)) } as const
    const options = { staleAdvice: /restore the backup/i }
    await settle({ ...restore, into: { kind: 'inPlace' } }, options)
    await settle(
      { ...restore, into: { kind: 'newVolume', volume: newVolume, node: 'node3', move: true } },
      options,
    )
  }
})

scenario('lost nodes', async (settle, deck) => {
  await deployVault(deck)
  await runToSuccess(deck, { kind: 'backup.create', sources: [], destination })
  await runToSuccess(deck, { kind: 'node.remove', node: 'node2', force: true, acceptDataLoss: true })
  await settle(
    { kind: 'cluster.rebuild', scope: { kind: 'node', node: 'node2' } },
    { staleAdvice: /restore the backup|No node can run/i },
  )
})

scenario('nodes', async (settle) => {
  const node = 'node3'
  await settle({ kind: 'node.labels', node, labels: { rack: 'a' } })
  await settle({ kind: 'node.drain', node, scaleUpFirst: true })
  await settle({ kind: 'node.availability', node, availability: 'active' })
  await settle({ kind: 'cluster.rebalance', services: [web] })
  await settle({ kind: 'node.role', node, role: 'worker' })
  await settle({ kind: 'node.remove', node })
})

function setUpApp(deck: LabApp) {
  const app = 'notes'
  const repository = labRepository(app, () => deck)
  onTestFinished(repository.remove)
  repository.write('first')
  return { app, repository }
}

scenario('apps', async (settle, deck) => {
  const { app, repository } = setUpApp(deck)
  const readImage = async () =>
    (await clientOf(deck).services.get({ connectionId: deck.connectionId, service: app })).image
  await settle({ kind: 'app.registry', node: 'demo-node1' })
  await settle({ kind: 'app.proxy', node: 'demo-node1', email: 'ada@example.test' })
  const { chain, key } = createAuthority().issue(['own.test'])
  await settle({ kind: 'app.addCertificate', certificate: chain, key })
  await settle({ kind: 'app.removeCertificate', secret: 'traefik_own.test.crt' })
  await settle(await repository.deployAction({ domain: 'notes.localhost' }))
  const first = await readImage()
  repository.write('second')
  await settle(await repository.deployAction({}))
  const second = await readImage()
  await settle({ kind: 'app.switch', app, image: first })
  await settle({ kind: 'app.settings', app, env: { MODE: 'new' } })
  await settle({ kind: 'app.beside', app, image: second })
  await settle({ kind: 'app.share', app, percent: 50 })
  await settle({ kind: 'app.settle', app, keep: 'next' })
  await settle({ kind: 'app.previews', app })
  // The demo simulates only the branches of its own app.
  await settle({ kind: 'app.preview', app: web, branch: 'feature/search' })
  await settle({ kind: 'app.remove', app })
})

scenario('databases', async (settle, deck) => {
  const { app, repository } = setUpApp(deck)
  await repository.deploy()
  const service = 'orders'
  await settle({ kind: 'database.add', app, engine: 'postgres', name: service, image: 'postgres:17.2' })
  await settle({ kind: 'database.raise', service, image: 'postgres:18.1' })
  await settle({ kind: 'database.switch', service, volume: 'orders-17' })
  await settle({ kind: 'database.prune', service, volume: 'orders-18' })
  await settle({ kind: 'database.detach', service })
  await settle({ kind: 'database.attach', service, app })
  await settle({ kind: 'database.remove', service, withData: true })
})
