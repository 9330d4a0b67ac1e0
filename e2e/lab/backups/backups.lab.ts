// Creates, tests and restores backups of real databases and volumes, including after a lost node or connection.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { action as actionSchema, type ActionInput } from '#shared/actions/index.ts'
import type { DestinationDraft } from '#shared/model/data/backupDestination.ts'
import type { BackupOverview } from '#shared/storage/backupOverview.ts'
import { hasLab, labScript, sshTo, tryOn } from '#testing/lab/labMachines.ts'
import { isIncremental, type LabDestination, openDestination } from '#testing/backups/labDestination.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { deployByCli, removeStack } from '#testing/lab/labStack.ts'
import { hasS3Server } from '#testing/backups/s3Fixture.ts'

const destination = 'nas'
const stack = 'shop'
const file = (node: string): string => `
services:
  db:
    image: registry.lab:5000/postgres:15
    environment: { POSTGRES_USER: shop, POSTGRES_PASSWORD_FILE: /run/secrets/db }
    secrets: [db]
    volumes: [ 'pg:/var/lib/postgresql/data' ]
    deploy: { placement: { constraints: [ node.hostname==${node} ] } }
  blog:
    image: registry.lab:5000/mariadb:10.11
    environment: { MYSQL_RANDOM_ROOT_PASSWORD: '1', MYSQL_DATABASE: blog, MYSQL_USER: blog, MYSQL_PASSWORD: 'p w' }
    volumes: [ 'posts:/var/lib/mysql' ]
    deploy: { placement: { constraints: [ node.hostname==${node} ] } }
  cache:
    image: registry.lab:5000/redis:7
    command: redis-server --requirepass secret --appendonly yes
    volumes: [ 'cache:/data' ]
    deploy: { placement: { constraints: [ node.hostname==${node} ] } }
  web:
    image: registry.lab:5000/web:1.0
    volumes: [ 'uploads:/data' ]
    deploy: { placement: { constraints: [ node.hostname==${node} ] } }
volumes: { pg: {}, posts: {}, cache: {}, uploads: {} }
secrets: { db: { file: ./db.txt } }
`

/** Runs a command in the service's task on any node. Exactly one task must be running. */
function inTask(service: string, ...args: string[]): string {
  const filter = `name=${stack}_${service}.1.`
  const found = [1, 2, 3].flatMap((node) =>
    tryOn(node, 'docker', 'ps', '-q', '--filter', filter)
      .split('\n')
      .flatMap((id) => (id === '' ? [] : [{ node, id }])),
  )
  const [only, ...others] = found
  if (only === undefined || others.length > 0) throw new Error(`${service} runs ${found.length} times`)
  return dockerOn(only.node, 'exec', only.id, ...args)
}
const sql = (query: string): string =>
  inTask('db', 'psql', '-h', '127.0.0.1', 'postgresql://shop:geheim@127.0.0.1/shop', '-Atc', query)
const blog = (query: string): string =>
  inTask(
    'blog',
    'mariadb',
    '--default-character-set=utf8mb4',
    '-h127.0.0.1',
    '-ublog',
    '-pp w',
    'blog',
    '-Ne',
    query,
  )
const redis = (...args: string[]): string =>
  inTask('cache', 'redis-cli', '-a', 'secret', '--no-auth-warning', ...args)
const removeVolumes = (): Promise<unknown> =>
  eventually(() => {
    for (const node of [1, 2, 3]) {
      tryOn(
        node,
        'sh',
        '-c',
        // Force-remove the containers first. Killing a node can leave containers behind in any state, such as the
        // helper container of a backup.
        'for v in $(docker volume ls -q); do docker ps -aq --filter volume=$v | xargs -r docker rm -f; docker volume rm $v; done',
      )
      expect(dockerOn(node, 'volume', 'ls', '-q')).toBe('')
    }
  })
const content = () => ({
  rows: sql('SELECT count(*), md5(string_agg(name, $$,$$ ORDER BY id)) FROM items'),
  posts: blog('SELECT COUNT(*), SUM(CRC32(text)) FROM posts'),
  keys: redis('mget', 'a', 'b'),
  files: inTask('web', 'sh', '-c', 'ls -lnR /data | grep -v total; cat /data/a/hello'),
})

describe.skipIf(!hasLab)('backups, on the lab', () => {
  let storage: LabDestination
  let lab: LabApp
  beforeAll(async () => {
    labScript('databases')
    await removeVolumes()
    // If the first test's outage marked node2 as down, Swarm would later start a second PostgreSQL server on
    // the folder of the one that is still shutting down, which can corrupt it.
    dockerOn(1, 'swarm', 'update', '--dispatcher-heartbeat', '30s')
    lab = await labApp([1, 2, 3], true)
    storage = await openDestination(destination)
    await storage.addTo(lab)
    deployByCli(stack, { 'stack.yml': file('node2'), 'db.txt': 'geheim' })
    // node2 pulls the images and initializes three databases.
    await eventually(() => {
      sql(
        'CREATE TABLE IF NOT EXISTS items AS SELECT id, md5(id::text) AS name FROM generate_series(1, 50000) AS id',
      )
      blog(
        "CREATE TABLE IF NOT EXISTS posts AS SELECT seq AS id, CONCAT('ü😀', MD5(seq)) AS text FROM seq_1_to_20000",
      )
      redis('mset', 'a', '1', 'b', '2')
      inTask(
        'web',
        'sh',
        '-c',
        'mkdir -p /data/a && echo hello >/data/a/hello && chown 33:33 /data/a/hello && chmod 640 /data/a/hello',
      )
    }, 600_000)
  }, 900_000)
  afterAll(async () => {
    await removeStack(stack)
    await removeVolumes()
    await lab.close()
    await storage.close()
  }, 120_000)

  const expectSuccess = async (action: ActionInput): Promise<void> => {
    const operation = await lab.runToEnd(action, 300_000)
    expect(operation.state, formatOperation(operation)).toBe('converged')
  }
  const save = (draft: DestinationDraft): Promise<unknown> =>
    lab.app.handlers.backups.saveDestination({ ...draft, isNew: true }, lab.context)
  const read = async (): Promise<BackupOverview['data']> => {
    const { app, connectionId, context } = lab
    let data: BackupOverview['data'] = []
    for await (const each of app.handlers.backups.read({ connectionId }, context)) ({ data } = each)
    return data
  }
  /** The open alerts and their causes, one per line. */
  const alerts = async (): Promise<string> => {
    const { app, connectionId, context } = lab
    for await (const all of app.handlers.alerts.watch({ connectionId }, context))
      return all.flatMap((each) => (each.endedAt === null ? `${each.text}: ${each.because}` : [])).join('\n')
    return ''
  }
  const backUp = { kind: 'backup.create', sources: [], destination } as const

  it('restarts a dump after a lost connection, and leaves no partial file', async () => {
    onTestFinished(() => void dockerOn(1, 'swarm', 'update', '--dispatcher-heartbeat', '5s'))
    sql('CREATE TABLE IF NOT EXISTS held ()')
    // Lock this table to block the dump partway through.
    const db = tryOn(2, 'docker', 'ps', '-q', '--filter', `name=${stack}_db.1.`).trim()
    const psql = [db, 'psql', '-U', 'shop', '-d', 'shop', '-Atc']
    const locks = (granted: boolean): string =>
      dockerOn(
        2,
        'exec',
        ...psql,
        `SELECT count(*) FROM pg_locks WHERE relation = 'held'::regclass AND granted = ${granted}`,
      ).trim()
    dockerOn(2, 'exec', '-d', ...psql, 'BEGIN; LOCK TABLE held; SELECT pg_sleep(300)')
    await eventually(() => expect(locks(true)).toBe('1'))
    // Until Swarmdeck sees the task as running, it would back up the database's files instead.
    await eventually(async () =>
      expect((await read()).find(({ name }) => name === 'shop_db')?.node).toBe('node2'),
    )
    const countBefore = (await storage.listFiles('shop_db')).length
    const running = await lab.run({ ...backUp, sources: [{ kind: 'database', service: 'shop_db' }] })
    await eventually(async () =>
      expect(locks(false), formatOperation(await lab.until(running, () => true))).toBe('1'),
    )
    labScript('cut', 'node2')
    dockerOn(
      2,
      'exec',
      ...psql,
      "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'",
    )
    await lab.until(running, ({ log }) => log.some(({ text }) => text.includes('shop_db was interrupted')))
    const remaining = await storage.listFiles('shop_db')
    labScript('heal', 'node2')
    const operation = await lab.until(running, ({ state }) => state !== 'running')
    expect(operation.state, formatOperation(operation)).toBe('converged')
    expect(remaining).toHaveLength(countBefore)
    expect(await storage.listBackups('shop_db')).toHaveLength(1)
    expect(await storage.listFiles('shop_db')).toHaveLength(countBefore + 2)
  }, 300_000)

  it.skipIf(isIncremental)(
    'raises an alert if a destination is full or missing',
    async () => {
      const onNode1 = (script: string): string => labScript('exec', 'node1', 'sh', '-c', script)
      onNode1('mkdir -p /mnt/small && mount -t tmpfs -o size=256k small /mnt/small')
      try {
        await save({ name: 'small', place: { kind: 'ssh', endpoint: sshTo(1), path: '/mnt/small' } })
        await lab.runToEnd({
          ...backUp,
          destination: 'small',
          sources: [{ kind: 'database', service: 'shop_db' }],
        })
        expect(onNode1('find /mnt/small -type f').trim()).toBe('/mnt/small/.swarmdeck')
        await eventually(async () =>
          expect(await alerts()).toMatch(/shop_db.*no space left in the folder of “small”/),
        )
      } finally {
        onNode1('umount /mnt/small')
      }
      await lab.runToEnd({
        ...backUp,
        destination: 'small',
        sources: [{ kind: 'database', service: 'shop_blog' }],
      })
      expect(onNode1('ls -A /mnt/small')).toBe('')
      await eventually(async () => expect(await alerts()).toMatch(/shop_blog.*may not be mounted/))
    },
    400_000,
  )

  /** Runs a scheduled backup, kills the stack's node, and restores all data on the other worker. */
  async function survivesLostNode(place: string): Promise<void> {
    // The node that was killed in an earlier test may still be restarting its tasks.
    let before: ReturnType<typeof content> | null = null
    await eventually(() => {
      const replicas = dockerOn(1, 'stack', 'services', '--format', '{{.Replicas}}', stack)
      expect(replicas).toBe('1/1\n1/1\n1/1\n1/1')
      before = content()
    })
    const { app, connectionId, context } = lab
    const schedule = { schedule: 'every 1 min', timeZone: 'UTC' }
    const { next: _, ...times } = await app.handlers.automation.readSchedule(schedule, context)
    const when = { kind: 'schedule', ...times, catchUp: true } as const
    const actions = [actionSchema.parse({ ...backUp, destination: place })]
    const rule = { connectionId, name: 'Nightly', on: true, when, actions, overlap: 'skip' } as const
    const { id } = await app.handlers.automation.add(rule, context)
    const saved = async () =>
      (await read()).flatMap(({ name, node, copies: all }) => {
        const copy = all.find((each) => each.destination === place)
        return copy === undefined ? [] : [{ name, node, copy }]
      })
    let lost = ''
    await eventually(async () => {
      const rows = await saved()
      lost = rows.find(({ name }) => name === 'shop_db')?.node ?? ''
      expect(rows).toHaveLength(4)
      expect(lost, JSON.stringify(rows)).not.toBe('')
    }, 300_000)
    const node = lost === 'node2' ? 'node3' : 'node2'
    labScript('kill', lost)
    try {
      await eventually(
        async () => expect(await alerts()).toMatch(/Backup failed.*Last good backup: \d/),
        400_000,
      )
      await app.handlers.automation.remove({ id }, context)
      for (const { name, copy } of await saved()) {
        const into = { kind: 'newVolume', volume: `${name}-${place}`, node, move: true } as const
        await expectSuccess({ kind: 'backup.restore', destination: place, copy: copy.path, name, into })
      }
      await eventually(() => expect(content()).toEqual(before), 60_000)
    } finally {
      labScript('start', lost)
      await eventually(() => expect(dockerOn(1, 'node', 'ls')).not.toContain('Down'))
    }
  }

  it.skipIf(!hasS3Server)(
    'restores a stack from S3 storage after its node is lost',
    async () => {
      const s3 = await openDestination('s3', { full: 's3' })
      onTestFinished(() => s3.close())
      await s3.addTo(lab)
      await survivesLostNode('s3')
    },
    1_200_000,
  )

  it.skipIf(isIncremental)(
    'restores a stack from an encrypted backup on an SSH host after its node is lost',
    async () => {
      labScript('exec', 'node1', 'sh', '-c', 'rm -rf /srv/backups && mkdir -p /srv/backups')
      const place = { kind: 'ssh', endpoint: sshTo(1), path: '/srv/backups' } as const
      await save({ name: 'vault', place, passphrase: 'open sesame' })
      await survivesLostNode('vault')
      expect(labScript('exec', 'node1', 'ls', '/srv/backups/lab/shop_db')).toMatch(/Z-\w+\.sql\.zst\.age$/m)
    },
    1_200_000,
  )
})

describe.skipIf(!hasLab)('the backup of a volume, on the lab', { tags: 'core' }, () => {
  let storage: LabDestination
  const image = 'registry.lab:5000/web:1.0'
  const mount = 'type=volume,source=notes,target=/data'
  const file = (volume: string): string =>
    labScript('exec', 'node2', 'sh', '-c', `cat /var/lib/docker/volumes/${volume}/_data/note`).trim()
  let lab: LabApp
  beforeAll(async () => {
    lab = await labApp()
    storage = await openDestination(destination)
    await storage.addTo(lab)
    dockerOn(
      1,
      'service',
      'create',
      '--stop-grace-period=1s',
      '--name',
      'notes',
      '--mount',
      mount,
      '--constraint',
      'node.hostname==node2',
      image,
    )
  })
  afterAll(async () => {
    dockerOn(1, 'service', 'rm', 'notes')
    await removeVolumes()
    await lab.close()
    await storage.close()
  })

  it('pauses or stops writers, and restores in place while keeping the old data', async () => {
    const write = (text: string): string =>
      labScript('exec', 'node2', 'sh', '-c', `echo ${text} >/var/lib/docker/volumes/notes/_data/note`)
    write('first')
    const sources = [{ kind: 'volume', volume: 'notes', node: 'node2' }] as const
    const read = isIncremental ? 'exec_start' : 'archive-path'
    const expectedEvents = {
      pause: ['pause', read, 'unpause'],
      stop: ['die', read, 'start'],
    }
    const now = (): string => String(Date.now() / 1000)
    for (const meanwhile of ['pause', 'stop'] as const) {
      const since = now()
      const operation = await lab.runToEnd({
        kind: 'backup.create',
        sources: [...sources],
        destination,
        meanwhile,
      })
      expect(operation.state, formatOperation(operation)).toBe('converged')
      // Check Docker's event log, because polling could miss a container that is paused or stopped only briefly.
      const filters = expectedEvents[meanwhile].map((event) => `--filter=event=${event}`)
      const events = dockerOn(
        2,
        'events',
        '--since',
        since,
        '--until',
        now(),
        ...filters,
        '--format={{.Action}} {{.Actor.Attributes.name}}',
      )
      const order: string[] = events.match(/^(?:archive-path|exec_start|\S+(?= notes\.))/gm) ?? []
      // restic runs several commands, and may prepare its repository before the writers are held.
      const steps = order.filter(
        (event, index) => event !== 'exec_start' || (order[index - 1] ?? event) !== event,
      )
      expect(steps).toEqual(expectedEvents[meanwhile])
      await eventually(() => expect(dockerOn(2, 'ps', '--format', '{{.Status}}')).toMatch(/^Up [^(]*$/))
    }
    write('second')
    const [first] = await storage.listBackups('notes')
    const copy = { destination, copy: first?.path ?? '', name: 'notes' }
    const restored = await lab.runToEnd({ kind: 'backup.restore', ...copy, into: { kind: 'inPlace' } })
    expect(restored.state, formatOperation(restored)).toBe('converged')
    expect(file('notes')).toBe('first')
    const saved = dockerOn(2, 'volume', 'ls', '-q')
      .split('\n')
      .find((name) => name.startsWith('notes-before-'))
    expect(file(saved ?? '')).toBe('second')
    await eventually(() =>
      expect(dockerOn(2, 'ps', '-a', '--filter', 'status=running', '--format', '{{.Names}}')).toMatch(
        /^notes/,
      ),
    )
    expect(dockerOn(2, 'ps', '-aq', '--filter', 'label=swarmdeck.backup-scratch')).toBe('')
  }, 200_000)
})
