// Resets the hosts and rebuilds the cluster with only an S3 backup and its passphrase. Then restores a
// single stack and a lost node.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { keychain } from '#testing/appFixture.ts'
import { hasS3Server } from '#testing/backups/s3Fixture.ts'
import { type LabDestination, openDestination } from '#testing/backups/labDestination.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, formatOperation, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'
import { labRepository } from '#testing/lab/labRepository.ts'
import { deployByCli } from '#testing/lab/labStack.ts'

const TIMEOUT_MS = 600_000
const destination = 's3'
const shopFile = (nodeId: string): string => `services:
  db:
    image: registry.lab:5000/postgres:15
    environment: { POSTGRES_USER: shop, POSTGRES_PASSWORD_FILE: /run/secrets/db }
    secrets: [db]
    volumes: ['pg:/var/lib/postgresql/data']
    deploy: { placement: { constraints: [node.id == ${nodeId}] } }
  blog:
    image: registry.lab:5000/mariadb:10.11
    environment:
      MARIADB_USER: blog
      MARIADB_DATABASE: blog
      MARIADB_PASSWORD_FILE: /run/secrets/db
      MARIADB_ROOT_PASSWORD_FILE: /run/secrets/db
    secrets: [db]
    volumes: ['posts:/var/lib/mysql']
    deploy: { placement: { constraints: [node.labels.disk==ssd] } }
  web:
    image: registry.lab:5000/web:1.0
    stop_grace_period: 1s
    environment: { GREETING: '\${GREETING}' }
    configs: [motd]
    volumes: ['uploads:/data']
    deploy: { placement: { constraints: [node.role==worker] } }
volumes: { pg: {}, posts: {}, uploads: {} }
secrets: { db: { file: ./db.txt } }
configs: { motd: { file: ./motd.txt } }
`
const cliFile = `services:
  tool: { image: 'handmade:1', deploy: { placement: { constraints: [node.hostname==node2] } } }
`

function findTask(service: string): { node: number; id: string } {
  for (const node of [1, 2, 3]) {
    const id = tryOn(node, 'docker', 'ps', '-qf', `label=com.docker.swarm.service.name=${service}`).trim()
    if (id !== '') return { node, id }
  }
  throw new Error(`${service} is not running`)
}
function inTask(service: string, script: string): string {
  const { node, id } = findTask(service)
  return dockerOn(node, 'exec', id, 'sh', '-ec', script)
}
const postgres = (query: string): string =>
  inTask('shop_db', `PGPASSWORD=$(cat /run/secrets/db) psql -wh "$(hostname)" -U shop -Atc '${query}'`)
const mariadb = (query: string): string =>
  inTask('shop_blog', `MYSQL_PWD=$(cat /run/secrets/db) mariadb -h127.0.0.1 -ublog blog -Ne '${query}'`)
const readChecksums = () => ({
  rows: postgres('SELECT count(*), md5(string_agg(name, $$,$$ ORDER BY id)) FROM items'),
  posts: mariadb('SELECT COUNT(*), SUM(CRC32(text)) FROM posts'),
  files: inTask('shop_web', 'sha256sum /data/* /motd; stat -c %u:%a /data/*; echo $GREETING'),
})
const openHome = (homeDir: string) => labApp([1, 2, 3], false, { homeDir, secrets: keychain })
const readNodeId = (node: number): string => dockerOn(1, 'node', 'inspect', '-f', '{{.ID}}', `node${node}`)

describe.skipIf(!hasLab || !hasS3Server)('rebuilding, on the lab', { timeout: 2 * TIMEOUT_MS }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-rebuild-'))
  let lab: LabApp
  let storage: LabDestination
  let checksums: ReturnType<typeof readChecksums>
  const repository = labRepository('site', () => lab)
  const client = () => localClient(contract, lab.app.handlers, lab.context.caller)
  const onShop = () => ({ connectionId: lab.connectionId, stack: 'shop' })

  async function succeed(action: ActionInput) {
    const operation = await lab.runToEnd(action, TIMEOUT_MS)
    expect(operation.state, formatOperation(operation)).toBe('converged')
    return operation
  }
  async function startSwarmdeck(): Promise<void> {
    lab = await openHome(mkdtempSync(join(folder, 'home-')))
    await storage.addTo(lab)
  }
  async function loseEverything(): Promise<void> {
    await lab.close()
    labScript('reset')
    // Keep the database images, because pulling them again would slow the test down.
    for (const node of [1, 2, 3])
      tryOn(
        node,
        'sh',
        '-c',
        "docker images | awk '/site|handmade|web/ { print $3 }' | xargs -r docker rmi -f",
      )
    labScript('swarm')
    await startSwarmdeck()
  }
  async function findDefinition(secretValues: boolean) {
    const all = await client().backups.definitions({ connectionId: lab.connectionId })
    return { destination, copy: all.find((each) => each.secretValues === secretValues)?.path ?? '' }
  }
  async function expectShopRestored(): Promise<void> {
    await eventually(() => expect(readChecksums()).toEqual(checksums))
    const [latest] = await client().stacks.revisions(onShop())
    const plan = await client().stacks.planRevision({ ...onShop(), revision: latest?.id ?? '' })
    expect(plan.items.filter(({ kind, verb }) => kind === 'service' && verb !== 'leave')).toEqual([])
    expect((await client().stacks.drift(onShop())).services).toEqual([])
  }

  beforeAll(async () => {
    labScript('databases')
    storage = await openDestination(destination, { full: 's3' })
    dockerOn(1, 'node', 'update', '--label-add', 'disk=ssd', 'node2')
    labScript(
      'exec',
      'node2',
      'sh',
      '-c',
      String.raw`printf 'FROM registry.lab:5000/web:1.0\nENV MADE=here\n' | docker build -qt handmade:1 -`,
    )
    deployByCli('cli', { 'stack.yml': cliFile }, '--resolve-image=never')
    await startSwarmdeck()
    const texts = { 'stack.yml': shopFile(readNodeId(2)), 'db.txt': 'first-password', 'motd.txt': 'welcome' }
    const files = Object.entries(texts).map(([path, text]) => ({ path, text }))
    const plan = await client().stacks.plan({
      ...onShop(),
      source: { files, compose: ['stack.yml'], env: { GREETING: 'hello' } },
    })
    repository.write('deployed')
    await Promise.all([
      succeed({ kind: 'stack.deploy', stack: 'shop', plan: plan.id }),
      repository.deploy({ replicas: 1 }),
    ])
    repository.write('never deployed')
    await eventually(() => {
      postgres(
        'CREATE TABLE IF NOT EXISTS items AS SELECT id, md5(id::text) AS name FROM generate_series(1, 20000) AS id',
      )
      mariadb('CREATE TABLE IF NOT EXISTS posts AS SELECT MD5(seq) AS text FROM seq_1_to_5000')
    }, TIMEOUT_MS)
    inTask(
      'shop_web',
      'head -c 2000000 /dev/urandom >/data/photo; chown 33 /data/photo; chmod 640 /data/photo',
    )
    checksums = readChecksums()
    await client().automation.add({
      connectionId: lab.connectionId,
      name: 'Drain',
      on: true,
      when: { kind: 'schedule', words: 'yearly', cron: '0 3 1 1 *', timeZone: 'UTC' },
      actions: [{ kind: 'node.drain', node: readNodeId(2) }],
    })
    await succeed({ kind: 'backup.create', sources: [], destination, secretValues: true, images: true })
    dockerOn(1, 'stack', 'rm', 'cli')
    await succeed({ kind: 'backup.create', sources: [], destination })
  }, 2 * TIMEOUT_MS)
  afterAll(async () => {
    await lab?.close()
    await storage?.close()
    repository.remove()
    rmSync(folder, { recursive: true })
  })

  it('restores everything on other nodes, with saved secrets and images', async () => {
    await loseEverything()
    const scope = { kind: 'cluster', ...(await findDefinition(true)) } as const
    await succeed({ kind: 'cluster.rebuild', scope, nodes: { node2: 'node3', node3: 'node2' } })

    await expectShopRestored()
    expect(['shop_db', 'shop_blog', 'cli_tool'].map((name) => findTask(name).node)).toEqual([3, 3, 3])
    expect(inTask('shop_db', 'cat /run/secrets/db')).toBe('first-password')
    expect(inTask('cli_tool', 'echo $MADE')).toBe('here')
    expect(inTask('site', 'cat /www/page.txt')).toBe('deployed')
    let rules: unknown
    for await (const update of client().automation.watch({ connectionId: lab.connectionId })) {
      rules = update.rules
      break
    }
    expect(rules).toMatchObject([{ name: 'Drain', on: false, actions: [{ node: readNodeId(3) }] }])
  })

  it('restores one stack with a new password, and continues after a stop and a crash', async () => {
    await loseEverything()
    const scope = { kind: 'stack', stack: 'shop', ...(await findDefinition(false)) } as const
    const action = { kind: 'cluster.rebuild', scope } as const
    await expect(lab.run(action)).rejects.toMatchObject({ field: 'secrets.shop_db' })
    const password = String.raw`it's "nëw" \ $HOME;`
    const first = await lab.run({ ...action, nodes: { node3: 'node2' }, secrets: { shop_db: password } })
    await lab.until(
      first,
      ({ steps, state }) => state !== 'running' || steps[2]?.state === 'done',
      TIMEOUT_MS,
    )
    const stopped = await lab.stop(first)
    expect(stopped.state, formatOperation(stopped)).toBe('stopped')
    await lab.close()
    const script = join(import.meta.dirname, '../../../src/testing/lab/crashDuringRestore.ts')
    const crashed = spawnSync(process.execPath, [script, lab.app.home, JSON.stringify(action)], {
      encoding: 'utf8',
      timeout: TIMEOUT_MS,
    })
    expect(crashed.signal, crashed.stderr).toBe('SIGKILL')
    lab = await openHome(lab.app.home)
    await succeed(action)
    await eventually(() => expect(dockerOn(2, 'volume', 'ls', '-qf', 'name=restoring')).toBe(''))

    await expectShopRestored()
    expect(inTask('shop_db', 'cat /run/secrets/db')).toBe(password)
    expect(lab.hasRecorded('nëw')).toBe(false)
    expect(dockerOn(1, 'service', 'ls', '--format', '{{.Name}}')).toBe('shop_blog\nshop_db\nshop_web')
  })

  it('builds a lost app from its deployed commit, and leaves newer data alone', async () => {
    postgres('DELETE FROM items WHERE id > 15000')
    checksums = readChecksums()
    await succeed({ kind: 'cluster.rebuild', scope: { kind: 'cluster', ...(await findDefinition(false)) } })
    expect(inTask('site', 'cat /www/page.txt')).toBe('deployed')
    await expectShopRestored()
  })

  it('restores a lost node from data backups, including a service that restarted empty', async () => {
    const disk = await openDestination('disk')
    onTestFinished(() => disk.close())
    await disk.addTo(lab)
    const from = ['node.role==worker', 'node.hostname==node2']
    const changes = [{ field: 'constraints' as const, from, to: from.slice(0, 1) }]
    await succeed({
      kind: 'service.edit',
      service: 'shop_web',
      changes,
      stackFile: true,
      acceptDataLoss: true,
    })
    await succeed({ kind: 'backup.create', sources: [], destination: 'disk' })
    const action = { kind: 'cluster.rebuild', scope: { kind: 'node', node: 'node2' } } as const
    await expect(lab.run(action)).rejects.toMatchObject({ field: 'scope.node' })
    labScript('kill', 'node2')
    await eventually(() => void inTask('shop_web', 'echo later >/data/note'), TIMEOUT_MS)
    await eventually(() => expect(lab.run(action)).rejects.toMatchObject({ code: 'data.atRisk' }))
    await succeed({ ...action, acceptDataLoss: true })

    await expectShopRestored()
    expect(tryOn(3, 'cat', '/var/lib/docker/volumes/shop_uploads/_data/note')).toBe('later\n')
    expect(await client().backups.newest({ connectionId: lab.connectionId })).toContainEqual(
      expect.objectContaining({ name: 'shop_uploads-restored' }),
    )
    await expect(lab.run(action)).rejects.toMatchObject({ code: 'engine.notFound' })
  })
})
