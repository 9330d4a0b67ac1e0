// Loads dumps into a temporary server on a fake node.
import { spawnSync } from 'node:child_process'
import { extract } from 'tar-stream'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { FakeNode, type Exec, type ExecOutput } from '#testing/backups/fakeNode.ts'
import { fastForward } from '#testing/fastForward.ts'
import { chunksToStream } from '../chunksToStream.ts'
import { databaseTools } from './databaseDumpScripts.ts'
import { acceptsPassword, findRejectedUsers } from '#core/containers/databasePasswords.ts'
import { loadDatabase, type Dump, type NewServer } from './loadDatabase.ts'

const { signal } = new AbortController()
const POSTGRES: NewServer = {
  kind: 'postgres',
  image: 'postgres:16',
  volume: { name: 'data', folder: '/var/lib/postgresql/data' },
  env: [],
  args: [],
  user: null,
}
const REDIS = { kind: 'redis', image: 'redis:7', volume: { name: 'data', folder: '/data' } } as const
const MONGO = { kind: 'mongodb', image: 'mongo:7', volume: { name: 'data', folder: '/data/db' } } as const
const passwords = [{ user: 'app', password: "it's\\new" }]

let node: FakeNode
let loads: Exec[]
let loadResult: ExecOutput
beforeEach(() => {
  node = new FakeNode()
  loads = []
  loadResult = { stdout: '1 databases, 2 tables\n' }
  node.onExec = (exec) => {
    if (!Object.values(databaseTools).some((tools) => exec.script.endsWith(tools.load))) return {}
    loads.push(exec)
    return loadResult
  }
})

const load = (server: Partial<NewServer> = {}, dump: Partial<Dump> = {}): Promise<string> =>
  fastForward(() =>
    loadDatabase(
      node.engine,
      { ...POSTGRES, ...server },
      { data: chunksToStream('dump'), bytes: 4, ...dump },
      async () => null,
      signal,
    ),
  )

test('loads a dump without a network or init scripts, and shuts the server down before it is removed', async () => {
  expect(await load({ passwords })).toBe('1 database, 2 tables')
  expect(loads[0]?.stdin).toMatch(/^dump\n.*PASSWORD E'it''s\\\\new';\n$/s)
  const HostConfig = { NetworkMode: 'none', Tmpfs: { '/docker-entrypoint-initdb.d': '' } }
  expect([node.created, node.containers.size]).toMatchObject([
    [{ state: 'exited', config: { HostConfig } }],
    0,
  ])
})

test('puts a Redis dump into the volume before the server starts', { tags: 'posix' }, async () => {
  const states: unknown[] = []
  node.intercept = ({ line }) => void (line.endsWith('/start') && states.push(node.read('data')))
  await load(REDIS)
  expect(states[0]).toEqual({ 'dump.rdb': 'dump' })
})

describe('a server that runs as another user', () => {
  /** @param ids the output of the container that reads the user's ID */
  async function loadAsUser(ids: string, server: Partial<NewServer> = {}): Promise<string[]> {
    let archive: unknown
    node.intercept = ({ line, body }) => {
      if (line.startsWith('PUT')) archive = body
      return line.endsWith('/logs') ? Buffer.from(ids) : /\/(?:wait|archive)$/.test(line) ? {} : undefined
    }
    await load({ user: 'app', env: ['PGDATA=/var/lib/postgresql/data/16'], ...server })
    const tar = extract()
    tar.end(archive)
    const owners = []
    for await (const entry of tar) {
      owners.push(`${entry.header.uid}:${entry.header.gid} ${entry.header.name}`)
      entry.resume()
    }
    return owners
  }

  test('owns the folders from its volume down to its data, and no others', { tags: 'posix' }, async () => {
    expect(await loadAsUser('70:71\r\n')).toEqual([
      '70:71 var/lib/postgresql/data',
      '70:71 var/lib/postgresql/data/16',
    ])
  })

  test('owns a custom folder that its image would not prepare', { tags: 'posix' }, async () => {
    const server = { ...MONGO, user: null, args: ['--dbpath=/data/db/a'] }
    expect(await loadAsUser('9:9', server)).toEqual(['9:9 data/db', '9:9 data/db/a'])
  })

  test('is not started if the user’s ID is unknown', async () => {
    await expect(loadAsUser(':\r\n')).rejects.toThrow('could not be read')
    expect([node.created[0]?.state, node.containers.size]).toEqual(['created', 0])
  })
})

test('refuses a server that stores its data outside the volume', async () => {
  await expect(load({ env: ['PGDATA=/elsewhere'] })).rejects.toThrow('not in the volume')
  expect(loads).toEqual([])
})

test('loads nothing if the server has not created its files in the volume', { tags: 'posix' }, async () => {
  await load()
  const script = loads[0]?.script.replace(databaseTools.postgres.load, 'exit 0') ?? ''
  const env = { SWARMDECK_FOLDER: node.root, SWARMDECK_MARKER: 'PG_VERSION' }
  expect(spawnSync('/bin/sh', ['-c', script], { env }).status).toBe(1)
})

test.each([
  [{ code: 1, stderr: 'ERROR:  42601: syntax error' }, 'host.commandFailed'],
  [{ code: null }, 'host.commandFailed'],
  [{ code: 1, stderr: 'No space left on device' }, 'operation.failed'],
])('fails if the load ends with %j: %s', async (result, code) => {
  loadResult = result
  await expect(load()).rejects.toMatchObject({ code })
})

test('fails if the dump turns out to be damaged at its end', async () => {
  async function* data(): AsyncGenerator<Uint8Array> {
    yield Buffer.from('\n\\connect app\n')
    throw new AppError('backup.damaged', 'The checksum is wrong.')
  }
  await expect(load({}, { data: data() })).rejects.toMatchObject({ code: 'backup.damaged' })
})

test.each([
  ['exits', 'exited', 'did not start ('],
  ['never accepts connections', 'running', 'did not start within'],
])('fails if the server %s', async (_, state, message) => {
  node.onExec = ({ container }) => {
    container.state = state
    if (state === 'running') vi.advanceTimersByTime(60_000)
    return { code: 1 }
  }
  await expect(load()).rejects.toThrow(message)
})

test('quotes the log of a server that exits before the load, and does not blame the backup', async () => {
  node.onExec = ({ container }) => {
    const log =
      '[Warning] io_uring: Operation not permitted\n[ERROR] key=secret\n[ERROR] Unable to start server.'
    Object.assign(container, { state: 'exited', exit: { code: 1, log } })
    return { code: 1 }
  }
  await expect(load()).rejects.toMatchObject({
    code: 'operation.failed',
    message: expect.stringContaining('gave up waiting'),
    hint: expect.stringContaining('key=… [ERROR] Unable to start'),
  })
})

test.each([
  [
    ['postgres', '-c', 'a=b'],
    ['postgres', '-c', 'a=b', '--shared-preload-libraries=pg_cron', '--cron.launch-active-jobs=off'],
  ],
  [['/run.sh'], []],
])('adds only known settings to the image’s command %j', async (Cmd, expected) => {
  node.intercept = ({ line }) => (line.startsWith('GET /images/') ? { Config: { Cmd } } : undefined)
  await load({
    configOptions: [
      '--shared-preload-libraries=pg_cron',
      '--archive-command=id',
      '--shared-preload-libraries=/a.so',
    ],
  })
  expect(node.created[0]?.config.Cmd).toEqual(expected)
})

test.each([
  ['MYSQL_ROOT_PASSWORD=right MYSQL_USER=app MYSQL_PASSWORD=wrong', ['app']],
  ['MYSQL_ROOT_PASSWORD=wrong', ['root']],
  ['MYSQL_ROOT_PASSWORD=wrong MYSQL_RANDOM_ROOT_PASSWORD=1', []],
])('finds the rejected passwords in %s', { tags: 'linux' }, async (variables, users) => {
  node.addContainer('db', {})
  const client = 'command() { echo client; }; client() { [ "$MYSQL_PWD" = right ] || echo ERROR 1045 >&2; }'
  node.onExec = ({ script }) => ({
    stdout: spawnSync('sh', ['-c', `${client}\n${variables}\n${script}`]).stdout,
  })
  expect(await findRejectedUsers(node.engine, { container: 'db', kind: 'mysql' }, signal)).toEqual(users)
})

test('fails if the new MongoDB password cannot be set', async () => {
  node.onExec = ({ script }) => ({ code: script.includes('mongosh') ? 1 : 0 })
  await expect(load({ ...MONGO, passwords })).rejects.toThrow('password could not be set')
})

test.each([0, 1, null])('accepts a password only if the login exits with 0: %j', async (code) => {
  node.addContainer('db', {})
  node.onExec = () => ({ code })
  const server = { container: 'db', kind: 'postgres' } as const
  expect(await acceptsPassword(node.engine, server, { user: 'app', file: '/a' }, signal)).toBe(code === 0)
})

// Like the real server, the fake `psql` checks no password on a local connection.
test.each([
  ['postgres', `psql() { [ "$2" != db ] || [ "$4 $PGPASSWORD" = "app it's" ]; }; hostname() { echo db; }`],
  ['mysql', `mariadb() { [ "$1 $MYSQL_PWD" = "-uapp it's" ]; }`],
  ['mongodb', `mongodump() { [ "$3" != --username ] || [ "$4 $(cat)" = "app password: 'it''s'" ]; }`],
] as const)('logs in to %s with the password in the file', { tags: 'linux' }, async (kind, client) => {
  node.addContainer('db', {})
  node.write('/', { right: "it's", wrong: 'other' })
  const accepts = (file: string) => {
    node.onExec = ({ script }) => ({
      code: spawnSync('sh', ['-c', `${client}\nLOGIN_USER=app LOGIN_FILE=${file}\n${script}`], {
        cwd: node.root,
      }).status,
    })
    return acceptsPassword(node.engine, { container: 'db', kind }, { user: 'app', file }, signal)
  }
  expect([await accepts('right'), await accepts('wrong')]).toEqual([true, false])
})

test.each([
  ['dir=/data\ndbfilename=dump.rdb\nappendonly=no', 'loaded'],
  ['dir=/data\nappendonly=yes', 'overrides the “appendonly” setting'],
  ['', 'could not be checked'],
])(
  'checks the settings %j from a Redis configuration file: %s',
  { tags: 'posix' },
  async (stdout, result) => {
    node.intercept = () => void node.created[0]?.config.Cmd.splice(0, 2, 'redis-server', '/etc/redis.conf')
    node.onExec = () => ({ stdout })
    expect(await load(REDIS).then(() => 'loaded', String)).toContain(result)
  },
)

describe('a dump that the node fetches itself', () => {
  test.each([
    ['backup.damaged', 0, 'backup.damaged'],
    ['backup.damaged', 1, 'backup.damaged'],
    ['operation.failed', 0, 'operation.failed'],
    ['operation.failed', 1, 'host.commandFailed'],
  ] as const)(
    'reports the cause if restic fails with %s and the load exits with %i',
    async (cause, code, expected) => {
      loadResult = { code }
      const writeOnNode = () => Promise.reject(new AppError(cause, 'restic failed.'))
      await expect(load({}, { writeOnNode })).rejects.toMatchObject({ code: expected })
    },
  )
})
