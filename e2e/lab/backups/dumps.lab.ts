// Dumps of real databases with unusual settings and data: custom users, ports and folders, large rows, odd
// names, setup scripts and locks.
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'
import { type LabDestination, openDestination } from '#testing/backups/labDestination.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'

const REGISTRY = 'registry.lab:5000'
const TIMEOUT_MS = 400_000
const destination = 'disk'
const mariadb = ['mariadb', '-uroot', '-psecret', '--max-allowed-packet=1G', 'shop', '-Ne']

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
  const create = (name: string, target: string, ...rest: string[]): Promise<void> =>
    createWithMount(name, `source=dumps-${name},target=${target}`, ...rest)
  async function createWithMount(name: string, mount: string, ...rest: string[]): Promise<void> {
    service = `dumps-${name}`
    const flags = ['--constraint', 'node.hostname==node2', '--mount', mount]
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
  const onNode = (script: string, ...args: string[]): string =>
    labScript('exec', 'node2', 'sh', '-c', script, 'sh', ...args)
  /** Builds an image on node2 from a lab image and more Dockerfile lines, and returns its name. */
  function build(name: string, base: string, lines: string): string {
    const image = `${REGISTRY}/${name}/${base}`
    onNode('echo "$1" | docker build -q -t "$2" -', `FROM ${REGISTRY}/${base}\n${lines}`, image)
    return image
  }

  describe('as another user', () => {
    const ownersIn = (folder: string): string =>
      inTask('sh', '-c', `find ${folder} -exec stat -c %u:%g {} + | sort -u`)
    const postgres = (query: string): string => inTask('psql', '-h127.0.0.1', '-Upostgres', '-qAtc', query)
    // Docker resets the owner of an empty volume, so the volume needs a file.
    const createVolume = (name: string, owner: string): string =>
      dockerOn(
        2,
        'run',
        '--rm',
        '-v',
        `${name}:/v`,
        `${REGISTRY}/redis:7`,
        'sh',
        '-c',
        `touch /v/file; chown -R ${owner} /v`,
      )
    const testBackup = async () => succeed({ kind: 'backup.test', ...(await newestBackup()) })

    it('restores PostgreSQL into its host folder, with its time zone and locale', async () => {
      const folder = '/var/lib/postgresql/data'
      onNode('install -d -o 1000 -g 1000 /srv/dumps-folder')
      const env = ['-e', 'POSTGRES_PASSWORD=secret', '-e', 'TZ=Asia/Tokyo', '-e', 'LANG=C.UTF-8']
      const mount = `type=bind,source=/srv/dumps-folder,target=${folder}`
      await createWithMount('folder', mount, '--user', '1000:1000', ...env, `${REGISTRY}/postgres:15`)
      await eventually(() => void postgres('CREATE TABLE items AS SELECT 7 AS id'))
      await succeed(backUp())
      await testBackup()
      postgres('DELETE FROM items')
      await succeed(await restore())
      const query = "SELECT id, current_setting('TimeZone'), current_setting('lc_collate') FROM items"
      await eventually(() => expect(postgres(query)).toBe('7|Asia/Tokyo|C.UTF-8'))
      expect(ownersIn(folder)).toBe('1000:1000')
    })

    it('restores PostgreSQL into a new volume, with a UID without a group and a nested data folder', async () => {
      createVolume('dumps-uid', '1000')
      const env = ['-e', 'POSTGRES_PASSWORD=secret', '-e', 'PGDATA=/db/15/docker']
      await create('uid', '/db', '--user', '1000', ...env, `${REGISTRY}/postgres:15`)
      await eventually(() => void postgres('CREATE TABLE items AS SELECT 7 AS id'))
      await succeed(backUp())
      await testBackup()
      postgres('DELETE FROM items')
      const into = { kind: 'newVolume', volume: `${service}-new`, node: 'node2', move: true } as const
      await succeed({ kind: 'backup.restore', ...(await newestBackup()), into })
      await eventually(() => expect(postgres('TABLE items')).toBe('7'))
      expect(ownersIn('/db')).toBe('1000:0')
    })

    it('restores MariaDB as the user of its image, with the settings of a config file', async () => {
      const settings = {
        lower_case_table_names: 1,
        innodb_page_size: 8192,
        innodb_data_file_path: 'a:16M;b:16M:autoextend',
      }
      const lines = Object.entries(settings).map(([name, value]) => `${name}="${value}"`)
      onNode(
        'printf "%s\\n" "$@" >/srv/dumps.cnf; install -d -o 1001 -g 1002 /srv/dumps-image',
        '[mysqld]',
        ...lines,
      )
      const flags = [
        ['--mount', 'type=bind,source=/srv/dumps.cnf,target=/etc/mysql/conf.d/custom.cnf,readonly'],
        ['-e', 'MARIADB_ROOT_PASSWORD=secret', '-e', 'MARIADB_DATABASE=shop', '--no-resolve-image'],
      ].flat()
      const image = build('user', 'mariadb:10.11', 'USER 1001:1002')
      await createWithMount(
        'image',
        'type=bind,source=/srv/dumps-image,target=/var/lib/mysql',
        ...flags,
        image,
      )
      await eventually(() => expect(inTask(...mariadb, 'SELECT @@skip_networking')).toBe('0'))
      inTask(...mariadb, 'CREATE TABLE Items AS SELECT 7 AS id')
      await succeed(backUp())
      inTask(...mariadb, 'DELETE FROM Items')
      await succeed(await restore())
      await eventually(() => expect(inTask(...mariadb, 'SELECT id FROM ITEMS')).toBe('7'))
      expect(ownersIn('/var/lib/mysql')).toBe('1001:1002')
    })

    it('restores Redis in place, with a user that is given by name', async () => {
      createVolume('dumps-named', '33:33')
      await create('named', '/data', '--user', 'www-data', `${REGISTRY}/redis:7`, '--appendonly', 'yes')
      await eventually(() => expect(inTask('redis-cli', 'set', 'a', '1')).toBe('OK'))
      await succeed(backUp())
      await testBackup()
      inTask('redis-cli', 'del', 'a')
      await succeed(await restore())
      await eventually(() => expect(inTask('redis-cli', 'get', 'a')).toBe('1'))
      expect(ownersIn('/data')).toBe('33:33')
    })
  })

  it('restores PostgreSQL with a custom port, unusual names, a setup script and a password-protected socket', async () => {
    const script = "RUN echo 'CREATE DATABASE template_extra;' >/docker-entrypoint-initdb.d/extra.sql"
    const image = build('setup', 'postgres:15', script)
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

  it('keeps PostgreSQL’s settings, except those that would stop the restored server', async () => {
    const folder = '/var/lib/postgresql/data'
    await create('settings', folder, '-e', 'POSTGRES_PASSWORD=secret', `${REGISTRY}/postgres:15`)
    const sql = (query: string, ...flags: string[]): string =>
      inTask('env', 'PGPASSWORD=secret', 'psql', '-Upostgres', ...flags, '-qAtc', query)
    const inFolder = (script: string): string => inTask('sh', '-ec', `cd ${folder}; ${script}`)
    await eventually(() => void sql('CREATE TABLE items AS SELECT 7 AS id', '-h127.0.0.1'))
    await succeed(backUp())
    const preview = async () => JSON.stringify(await lab.preview(await restore()))
    expect(await preview()).not.toMatch(/will lose|cannot be read/)

    const keys = onNode('openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=db -keyout - 2>/dev/null')
    inFolder(`umask 077; mkdir certs conf.d empty.d; echo '${keys}' >certs/db.pem
echo "include_dir 'conf.d'" >>postgresql.conf; echo "include_dir 'empty.d'" >>postgresql.conf
printf "ssl = on\\nssl_cert_file = 'certs/db.pem'\\nssl_key_file = 'certs/db.pem'\\n" >conf.d/ssl.conf
printf 'local all all scram-sha-256\\nhostssl postgres all 127.0.0.1/32 scram-sha-256\\n' >pg_hba.conf
chown -R postgres .`)
    sql("ALTER SYSTEM SET work_mem = '8MB'")
    sql('SELECT pg_reload_conf()')
    await eventually(() => expect(sql('SHOW ssl')).toBe('on'))
    sql("ALTER SYSTEM SET shared_preload_libraries = 'missing'")
    sql("ALTER SYSTEM SET synchronous_standby_names = 'standby'")
    inFolder('echo invalid >>pg_hba.conf')
    expect(await preview()).toContain(
      'will lose these settings: shared_preload_libraries, synchronous_standby_names and line 3 of pg_hba.conf.',
    )

    await succeed(await restore())
    sql('INSERT INTO items VALUES (8)', '-h127.0.0.1')
    expect(sql("SELECT sum(id), current_setting('work_mem') FROM items")).toBe('15|8MB')
    expect(inFolder('psql -wh 127.0.0.1 -Upostgres template1 2>&1 || :')).toContain('no pg_hba.conf entry')
    await succeed(backUp())

    dockerOn(1, 'service', 'scale', `${service}=0`)
    await eventually(async () => expect(await preview()).toContain('its current ones cannot be read'))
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

  const failureOf = async (action: ActionInput): Promise<string | undefined> =>
    lab.runToEnd(action, TIMEOUT_MS).then(({ error }) => error?.message, String)
  const psql = (query: string): string => inTask('psql', '-h127.0.0.1', '-Upostgres', '-qAtc', query)

  describe('with a configuration file', () => {
    const mountFile = (target: string, ...lines: string[]): string[] => {
      onNode('printf "%s\\n" "$@" >/srv/dumps.conf', ...lines)
      return ['--mount', `type=bind,source=/srv/dumps.conf,target=${target},readonly`]
    }
    async function createConfigured(name: string, target: string, ...lines: string[]): Promise<void> {
      const env = ['-e', 'MARIADB_ROOT_PASSWORD=secret', '-e', 'MARIADB_DATABASE=shop']
      const file = mountFile('/etc/mysql/mariadb.conf.d/99.cnf', '[mysqld]', ...lines)
      await create(name, target, ...env, ...file, `${REGISTRY}/mariadb:10.11`)
      await eventually(() => expect(inTask(...mariadb, 'SELECT @@skip_networking')).toBe('0'), TIMEOUT_MS)
      inTask(...mariadb, 'CREATE TABLE items AS SELECT 7 AS id')
      await succeed(backUp())
      inTask(...mariadb, 'DELETE FROM items')
    }

    it('restores MariaDB into its data folder, with a health check login for its port and socket', async () => {
      const folder = '/var/lib/mysql/data'
      await createConfigured(
        'datadir',
        '/var/lib/mysql',
        `datadir=${folder}`,
        'port=3399',
        '[client-server]',
        'socket=/tmp/db.sock',
      )
      expect((await storage.listBackups(service)).map(({ kind }) => kind)).toEqual(['mysql'])
      await succeed(await restore())
      expect(inTask(...mariadb, 'SELECT id FROM items')).toBe('7')
      for (const protocol of ['socket', 'tcp'])
        inTask(
          'mariadb',
          `--defaults-extra-file=${folder}/.my-healthcheck.cnf`,
          `--protocol=${protocol}`,
          '-e',
          'DO 1',
        )
    })

    it('also copies the files of a MariaDB that could not run on a dump', async () => {
      await createConfigured(
        'split',
        '/var/lib/mysql',
        'datadir=/var/lib/mysql/data',
        'innodb_log_group_home_dir=/var/lib/mysql',
      )
      const backups = await storage.listBackups(service)
      const restoreKind = (kind: string): ActionInput => ({
        kind: 'backup.restore',
        destination,
        name: service,
        into: { kind: 'inPlace' },
        copy: backups.find((each) => each.kind === kind)?.path ?? '',
      })
      expect(await failureOf(restoreKind('mysql'))).toContain('cannot run on a restored dump')
      await succeed(restoreKind('volume'))
      expect(inTask(...mariadb, 'SELECT id FROM items')).toBe('7')
    })

    it('restores PostgreSQL with a preloaded library, and reports a password that has changed', async () => {
      const file = mountFile(
        '/etc/pg.conf',
        "listen_addresses='*'",
        "shared_preload_libraries='pg_stat_statements'",
      )
      await create(
        'preload',
        '/var/lib/postgresql',
        '-e',
        'POSTGRES_PASSWORD=new',
        ...file,
        `${REGISTRY}/postgres:18-layout`,
        '-c',
        'config_file=/etc/pg.conf',
      )
      await eventually(() => void psql('CREATE EXTENSION pg_stat_statements'))
      psql(
        "CREATE MATERIALIZED VIEW seen AS SELECT count(*) >= 0 FROM pg_stat_statements; ALTER ROLE postgres PASSWORD 'old'",
      )
      await succeed(backUp())
      psql("DROP MATERIALIZED VIEW seen; ALTER ROLE postgres PASSWORD 'new'")
      expect(await failureOf(await restore())).toContain('rejects the current password of postgres')
      expect(psql('TABLE seen')).toBe('t')
    })
  })

  it.each([
    ['stale', 'MARIADB_ROOT_PASSWORD=secret', 'rejected the credentials'],
    ['random', 'MARIADB_RANDOM_ROOT_PASSWORD=1', 'only the database shop'],
  ])('never passes off one database as all, if the root password is %s', async (name, root, message) => {
    const env = [root, 'MARIADB_DATABASE=shop', 'MARIADB_USER=app', 'MARIADB_PASSWORD=app'].flatMap(
      (each) => ['-e', each],
    )
    await create(name, '/var/lib/mysql', ...env, `${REGISTRY}/mariadb:10.11`)
    await eventually(() => void inTask('healthcheck.sh'), TIMEOUT_MS)
    if (name === 'stale') inTask(...mariadb, "SET PASSWORD = PASSWORD('other')")
    expect(JSON.stringify(await lab.runToEnd(backUp(), TIMEOUT_MS))).toContain(message)
    expect(await storage.listBackups(service)).toHaveLength(name === 'stale' ? 0 : 1)
  })

  it('stops a test whose small dump would fill the disk', async () => {
    const volumes = '/var/lib/docker/volumes'
    onNode(`mount -t tmpfs -o size=1g disk ${volumes}`)
    onTestFinished(() => void onNode(`umount -l ${volumes}`))
    await create(
      'full',
      '/var/lib/postgresql/data',
      '-e',
      'POSTGRES_PASSWORD=secret',
      `${REGISTRY}/postgres:15`,
    )
    await eventually(() => void psql('CREATE TABLE size AS SELECT 1 AS n'))
    // The load refreshes the view.
    psql(
      'CREATE MATERIALIZED VIEW big AS SELECT repeat(md5(i::text), 8) FROM size, generate_series(1, n) i; UPDATE size SET n = 5e6',
    )
    await succeed(backUp())
    expect(await failureOf({ kind: 'backup.test', ...(await newestBackup()) })).toMatch(
      /test was stopped, .* \d{3}.* MiB left/,
    )
    expect(Number(onNode(`df -m --output=avail ${volumes} | tail -n 1`))).toBeGreaterThan(900)
    expect((await storage.listBackups(service)).map(({ tested }) => tested)).toEqual([undefined])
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
