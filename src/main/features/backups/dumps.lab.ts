// Dumps of real databases with unusual settings and data: custom ports and folders, large rows, odd names,
// setup scripts and locks.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { hasLab, labScript, tryOn } from '../../../testing/lab/labMachines.ts'
import { type LabDestination, openDestination } from '../../../testing/backups/labDestination.ts'
import { eventually } from '../../../testing/lab/eventually.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '../../../testing/lab/labApp.ts'

const REGISTRY = 'registry.lab:5000'
const TIMEOUT_MS = 400_000
const destination = 'disk'

describe.skipIf(!hasLab)('dumps, on the lab', { timeout: 900_000 }, () => {
  let storage: LabDestination
  let lab: LabApp
  let service = ''
  beforeAll(async () => {
    labScript('databases')
    lab = await labApp()
    storage = await openDestination(destination)
    await storage.addTo(lab)
  }, 900_000)
  afterEach(async () => {
    tryOn(1, 'docker', 'service', 'rm', service)
    const volumes = `docker volume ls -q --filter name=${service}`
    await eventually(() =>
      expect(tryOn(2, 'sh', '-c', `${volumes} | xargs -r docker volume rm >/dev/null; ${volumes}`)).toBe(''),
    )
  }, 150_000)
  afterAll(async () => {
    await lab.close()
    await storage.close()
  })

  /** @param rest more arguments for `docker service create`: flags, then the image and its command */
  async function create(name: string, target: string, ...rest: string[]): Promise<void> {
    service = `dumps-${name}`
    const flags = ['--constraint', 'node.hostname==node2', '--mount', `source=${service},target=${target}`]
    dockerOn(1, 'service', 'create', '--name', service, ...flags, ...rest)
    await eventually(async () => {
      const { app, connectionId, context } = lab
      let node: string | null | undefined
      for await (const { data } of app.handlers.backups.read({ connectionId }, context))
        node = data.find((each) => each.name === service && each.kind !== 'volume')?.node
      expect(node).toBe('node2')
    })
  }
  const container = (): string => dockerOn(2, 'ps', '-q', '--filter', `name=${service}.1.`)
  const inTask = (...args: string[]): string => dockerOn(2, 'exec', container(), ...args)
  const backUp = (): ActionInput => ({
    kind: 'backup.create',
    sources: [{ kind: 'database', service }],
    destination,
  })
  async function succeed(action: ActionInput): Promise<string> {
    const operation = await lab.runToEnd(action, TIMEOUT_MS)
    expect(operation.state, `${operation.error?.message}\n${formatOperation(operation)}`).toBe('converged')
    return operation.detail
  }
  async function newestBackup() {
    const copy = (await storage.listBackups(service)).at(-1)?.path ?? ''
    return { destination, copy, name: service }
  }
  const restore = async (): Promise<ActionInput> => ({
    kind: 'backup.restore',
    ...(await newestBackup()),
    into: { kind: 'inPlace' },
  })

  it('restores PostgreSQL with a custom port, unusual names, a setup script and a password-protected socket', async () => {
    const image = `${REGISTRY}/setup/postgres:15`
    const dockerfile = `FROM ${REGISTRY}/postgres:15\nRUN echo 'CREATE DATABASE template_extra;' >/docker-entrypoint-initdb.d/extra.sql`
    labScript('exec', 'node2', 'sh', '-c', 'echo "$1" | docker build -q -t "$2" -', 'sh', dockerfile, image)
    const env = ['-e', 'POSTGRES_PASSWORD=secret', '-e', 'POSTGRES_INITDB_ARGS=--auth-local=scram-sha-256']
    await create('names', '/var/lib/postgresql/data', ...env, '--no-resolve-image', image, '-p', '5544')
    const sql = (database: string, query: string): string =>
      inTask(
        'env',
        'PGPASSWORD=secret',
        `PGDATABASE=${database}`,
        'psql',
        '-U',
        'postgres',
        '-p',
        '5544',
        '-qAtc',
        query,
      )
    const names = ['my db', `it's "a"=*`]
    await eventually(() => void sql('postgres', 'SELECT 1'))
    for (const name of names) {
      sql('postgres', `CREATE DATABASE "${name.replaceAll('"', '""')}"`)
      sql(name, 'CREATE TABLE items AS SELECT 7 AS id')
    }
    await succeed(backUp())
    for (const name of names) sql(name, 'DELETE FROM items')
    await succeed(await restore())
    await eventually(() => expect(names.map((name) => sql(name, 'TABLE items'))).toEqual(['7', '7']))
    expect(inTask('grep', '^local *all', '/var/lib/postgresql/data/pg_hba.conf')).toContain('scram-sha-256')
  })

  it('terminates a PostgreSQL dump that waits for a lock, on cancel and on timeout', async () => {
    await create(
      'locked',
      '/var/lib/postgresql/data',
      '-e',
      'POSTGRES_PASSWORD=secret',
      `${REGISTRY}/postgres:15`,
    )
    const psql = ['psql', '-U', 'postgres', '-qAtc']
    const sessions = (condition: string): string =>
      inTask(...psql, `SELECT count(*) FROM pg_stat_activity WHERE ${condition}`)
    await eventually(() => void inTask('pg_isready', '-h', '127.0.0.1'))
    inTask(...psql, 'CREATE TABLE orders ()')
    dockerOn(2, 'exec', '-d', container(), ...psql, 'BEGIN; LOCK TABLE orders; SELECT pg_sleep(600)')
    await eventually(() => expect(sessions("wait_event = 'PgSleep'")).toBe('1'))

    const running = await lab.run(backUp())
    await eventually(() => expect(sessions("wait_event_type = 'Lock'")).toBe('1'))
    await lab.stop(running)
    await eventually(() => expect(sessions("application_name LIKE 'swarmdeck%'")).toBe('0'), 20_000)
    // Other database sessions must not have been interrupted.
    expect(sessions("wait_event = 'PgSleep'")).toBe('1')

    const timedOut = await lab.runToEnd(backUp(), TIMEOUT_MS)
    expect(timedOut.error?.message, formatOperation(timedOut)).toContain('locked')
    expect(await storage.listFiles(service)).toEqual([])
  })

  const mariadb = ['mariadb', '-uroot', '-psecret', '--max-allowed-packet=1G', 'shop', '-Ne']
  async function createMariadb(name: string, target: string, ...args: string[]): Promise<void> {
    const env = ['-e', 'MARIADB_ROOT_PASSWORD=secret', '-e', 'MARIADB_DATABASE=shop']
    await create(name, target, ...env, `${REGISTRY}/mariadb:10.11`, ...args)
    await eventually(() => expect(inTask(...mariadb, 'SELECT @@skip_networking')).toBe('0'))
  }

  it('restores MariaDB with a 30 MB row, a custom port and a custom data folder', async () => {
    await createMariadb('large', '/db', '--datadir=/db', '--port=3399', '--max-allowed-packet=64M')
    inTask(
      ...mariadb,
      "CREATE TABLE scan (data LONGBLOB); INSERT INTO scan VALUES (REPEAT(x'00ff27', 10000000))",
    )
    const checksum = (): string => inTask(...mariadb, 'SELECT MD5(data) FROM scan')
    const before = checksum()
    await succeed(backUp())
    inTask(...mariadb, 'DELETE FROM scan')
    await succeed(await restore())
    await eventually(() => expect(checksum()).toBe(before))
  })

  it('names a MariaDB view whose table was dropped', async () => {
    await createMariadb('view', '/var/lib/mysql')
    inTask(...mariadb, 'CREATE TABLE old (id INT); CREATE VIEW report AS SELECT id FROM old; DROP TABLE old')
    const failed = await lab.runToEnd(backUp(), TIMEOUT_MS)
    expect(failed.error?.message, formatOperation(failed)).toMatch(
      /the view \w+\.report is broken \(error 1356\)/,
    )
  })

  it('terminates a canceled MariaDB dump in the server, and keeps row data out of load errors', async () => {
    await createMariadb('private', '/var/lib/mysql')
    const row = "SET check_constraint_checks = 0; INSERT INTO staff VALUES ('Jane Doe, salary 91000')"
    inTask(...mariadb, `CREATE TABLE staff (note TEXT CHECK (note = '')); ${row}`)
    await succeed(backUp())
    const failed = await lab.runToEnd({ kind: 'backup.test', ...(await newestBackup()) }, TIMEOUT_MS)
    expect(failed.error?.message, formatOperation(failed)).toContain('4025')
    expect(JSON.stringify([failed, await storage.listBackups(service)])).not.toContain('Jane')
    expect(lab.hasRecorded('Jane Doe')).toBe(false)

    const sessions = (state: string): string =>
      inTask(...mariadb, `SELECT COUNT(*) FROM information_schema.processlist WHERE state LIKE '${state}'`)
    dockerOn(2, 'exec', '-d', container(), ...mariadb, 'LOCK TABLES staff WRITE; DO SLEEP(600)')
    await eventually(() => expect(sessions('User sleep')).toBe('1'))
    const running = await lab.run(backUp())
    await eventually(() => expect(sessions('Waiting for table%')).toBe('1'))
    await lab.stop(running)
    await eventually(() => expect(sessions('Waiting for table%')).toBe('0'), 20_000)
    expect(inTask('ls', '/dev/shm')).toBe('')
  })

  it('restores Redis with a custom port, custom file names and extra databases', async () => {
    const options = [
      '--port',
      '6400',
      '--dbfilename',
      'shop.rdb',
      '--appendonly',
      'yes',
      '--appenddirname',
      'log',
      '--databases',
      '32',
    ]
    await create('renamed', '/data', `${REGISTRY}/redis:7`, 'redis-server', ...options)
    const redis = (...args: string[]): string => inTask('redis-cli', '-p', '6400', '-n', '20', ...args)
    await eventually(() => expect(redis('set', 'a', '1')).toBe('OK'))
    await succeed(backUp())
    redis('del', 'a')
    await succeed(await restore())
    await eventually(() => expect(redis('get', 'a')).toBe('1'))
  })

  it('rejects a restore if Redis is configured to ignore the dump file', async () => {
    const script =
      'echo dbfilename other.rdb >/tmp/redis.conf; exec docker-entrypoint.sh redis-server /tmp/redis.conf'
    await create(
      'configured',
      '/data',
      '--label',
      'swarmdeck.backup=redis',
      `${REGISTRY}/redis:7`,
      'sh',
      '-c',
      script,
    )
    await eventually(() => expect(inTask('redis-cli', 'set', 'a', '1')).toBe('OK'))
    await succeed(backUp())
    const error = await lab.runToEnd(await restore(), TIMEOUT_MS).then(
      (operation) => operation.error,
      (rejection: unknown) => rejection,
    )
    expect(error).toMatchObject({ message: expect.stringContaining('dbfilename') })
    expect(inTask('redis-cli', 'get', 'a')).toBe('1')
  })
})
