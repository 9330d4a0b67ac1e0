import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { startDemoEngine, type DemoEngine } from '../../demo/engine.ts'
import { ClusterFeed } from '#core/state/clusterFeed.ts'
import { openDatabase } from '#core/store/database.ts'
import { contract, type Client } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { keychain, testApp, type TestApp } from '#testing/appFixture.ts'
import { createProjectFolder } from '#testing/stacks/projectFolder.ts'
import { limitDemoPulls } from '#testing/engine/limitDemoPulls.ts'
import { parseCommand } from '../arguments.ts'
import { findEndpoint } from './findEndpoint.ts'
import { parseOptions } from './options.ts'
import { runCommand } from './runCommand.ts'
import { createPrinter, type Terminal } from './terminal.ts'
import { fakeStreams } from '#testing/stacks/fakeStreams.ts'

let demo: DemoEngine
let desktop: TestApp
let client: Client
let connectionId: string

beforeAll(async () => {
  demo = await startDemoEngine({ nodes: 1, services: 0, randomEvents: false, speed: 100 })
  desktop = await testApp({ secrets: keychain })
  client = localClient(contract, desktop.handlers, desktop.context.caller)
  connectionId = (
    await client.connections.add({ name: 'prod', endpoint: { kind: 'local', socket: demo.socketPath } })
  ).id
  write('web.yml', 'services: { web: { image: "nginx:${TAG:-1}" } }')
})
afterAll(async () => {
  await desktop.close()
  await demo.close()
})

function write(path: string, text: string): void {
  mkdirSync(dirname(join(desktop.home, path)), { recursive: true })
  writeFileSync(join(desktop.home, path), text)
}

async function run(line: string, overrides: Partial<Terminal> = {}) {
  const command = parseCommand(line.split(' '))
  if (command.kind !== 'stack') throw new Error(`Not a stack command: ${line}`)
  const output = { out: '', err: '' }
  const printer = (stream: 'out' | 'err') => createPrinter({ write: (text) => (output[stream] += text) }, {})
  const code = await runCommand(command.verb, command.args, {
    homeDir: desktop.home,
    cwd: desktop.home,
    out: printer('out'),
    err: printer('err'),
    ...fakeStreams(),
    confirm: null,
    interrupt: new AbortController().signal,
    ...overrides,
    env: { ...overrides.env, DOCKER_HOST: `unix://${demo.socketPath}` },
  })
  return { code, ...output }
}

test.each([
  ['deploy --prun -c web.yml a', 'Did you mean --prune?'],
  ['deploy --host= -c web.yml a', '--host needs a value'],
  ['deploy -d=maybe -c web.yml a', 'true or false'],
  ['--context a status --cluster b', 'only one of'],
  ['status --context absent', 'does not exist'],
  ['status --timeout 5', 'must be a duration'],
  ['status --cluster absent --data data', 'Saved clusters: prod'],
  ['plan -c absent.yml a', 'cannot be read'],
])('rejects %s', async (line, message) => {
  const { code, out, err } = await run(`${line} --json`)
  expect(err).toContain(message)
  expect([code, JSON.parse(out)]).toMatchObject([1, { ok: false, error: {} }])
})

test.each([
  ['flag', { context: 'flag' }, { DOCKER_HOST: 'unix:///host' }],
  ['flag', { host: 'unix:///flag' }, { DOCKER_HOST: 'unix:///host' }],
  ['host', {}, { DOCKER_HOST: 'unix:///host', DOCKER_CONTEXT: 'variable' }],
  ['variable', {}, { DOCKER_CONTEXT: 'variable' }],
  ['current', {}, {}],
])('selects the %s endpoint for %j and %j', async (expected, options, env) => {
  write('.docker/config.json', '{ "currentContext": "current" }')
  for (const Name of ['flag', 'variable', 'current'])
    write(
      `.docker/contexts/meta/${Name}/meta.json`,
      JSON.stringify({ Name, Endpoints: { docker: { Host: `unix:///${Name}` } } }),
    )
  expect(await findEndpoint(options, { env, homeDir: desktop.home })).toMatchObject({
    socket: `/${expected}`,
  })
})

test('merges files, and takes a variable from the environment first, then from the last env file', async () => {
  write('more/extra.yml', 'services: { web: { image: "nginx:${A}.${B}.${C}" } }')
  write('a.env', '\uFEFFA=1\r\nB=1\r\nC=1\r\n')
  write('b.env', 'B=2\nC=2')
  const { out } = await run('plan -c=web.yml,more/extra.yml --env-file a.env --env-file b.env a', {
    env: { C: '3' },
  })
  expect(out).toContain('nginx:1.2.3')
})

test('takes the fingerprint from the output of ssh-keygen, unless that lists several keys', () => {
  const fingerprint = `SHA256:${'a+/'.repeat(14)}b`
  const line = `256 ${fingerprint} root@node1 (ED25519)\n`
  expect(parseOptions('status', ['--host-key', line])?.hostKey).toBe(fingerprint)
  expect(() => parseOptions('status', ['--host-key', line + line])).toThrow('--host-key')
})

test('status knows the same facts as a command that loads all features, apart from those of a saved cluster', async () => {
  const synced = vi.spyOn(ClusterFeed.prototype, 'synced')
  onTestFinished(() => synced.mockRestore())
  const listFacts = async (line: string) => {
    synced.mockClear()
    await run(line)
    const [feed] = synced.mock.contexts
    if (!(feed instanceof ClusterFeed)) throw new Error(`${line} did not read the cluster.`)
    return [...Object.keys(feed.state), ...Object.keys(feed.state.dataFacts ?? {})]
  }
  const [all, read] = [await listFacts('history absent'), await listFacts('status')]
  expect(all.filter((fact) => !read.includes(fact))).toEqual(['outdatedBackups', 'pathBackups'])
})

test('reports a missing backup only for a saved cluster, whose backups it knows', async () => {
  write('data.yml', 'services: { files: { image: nginx, volumes: ["site:/srv"] } }\nvolumes: { site: {} }')
  expect(await run('deploy -c data.yml unsaved')).toMatchObject({ code: 0 })
  expect((await run('status --cluster prod --data data')).out).toContain('no data backup for unsaved_files')
  expect((await run('status')).out).not.toContain('backup')
})

test('changes nothing if the user declines', async () => {
  expect(await run('deploy -c web.yml declined', { confirm: async () => false })).toMatchObject({
    code: 1,
    err: expect.stringContaining('canceled'),
  })
  await expect(client.stacks.get({ connectionId, stack: 'declined' })).rejects.toMatchObject({
    code: 'engine.notFound',
  })
})

test('records a revision of a saved cluster without touching the work of other processes', async () => {
  const database = openDatabase(join(desktop.home, 'data'))
  onTestFinished(() => database.close())
  database.exec(`UPDATE audit SET outcome = 'running'`)
  const readRunning = () => database.prepare(`SELECT * FROM audit WHERE outcome = 'running'`).all()
  const running = readRunning()
  expect(running).not.toEqual([])
  expect(
    await run('deploy -d --cluster prod --data data -c web.yml saved', { env: { UNRELATED: 'x' } }),
  ).toMatchObject({ code: 0 })
  expect(readRunning()).toEqual(running)
  expect(await client.stacks.revisions({ connectionId, stack: 'saved' })).toMatchObject([
    { who: expect.stringContaining('command line') },
  ])
  expect(JSON.stringify(database.prepare('SELECT * FROM stack_revisions').all())).not.toContain('UNRELATED')
})

test('keeps only the variables that a project uses in its history', async () => {
  const files = { 'compose.yaml': 'services: { web: { image: "nginx:${TAG}" } }' }
  const project = createProjectFolder('shell', files, { env: { TAG: '2', UNRELATED: 'x' } })
  expect(await project.run(`up -d --cluster prod --data ${join(desktop.home, 'data')}`)).toMatchObject({
    code: 0,
  })
  const database = openDatabase(join(desktop.home, 'data'))
  onTestFinished(() => database.close())
  const stored = JSON.stringify(database.prepare(`SELECT * FROM stack_revisions WHERE stack = 'shell'`).all())
  expect([stored.includes('TAG'), stored.includes('UNRELATED')]).toEqual([true, false])
})

test('explains, before connecting, that a password in the keychain is not available', async () => {
  const auth = { kind: 'password', password: 'secret' } as const
  await client.connections.add({
    name: 'locked',
    endpoint: { kind: 'ssh', host: '127.0.0.1', port: 1, user: 'ops', auth },
  })
  expect(await run('status --cluster locked --data data')).toMatchObject({
    code: 1,
    err: expect.stringContaining('keychain'),
  })
})

test.each([
  [true, {}, '\u001B[31mtext\u001B[0m\n'],
  [true, { NO_COLOR: '1' }, 'text\n'],
  [false, {}, 'text\n'],
])('colors output for isTTY %s and %j', (isTTY, env, expected) => {
  let written = ''
  createPrinter(
    { isTTY, write: (text) => (written += text) },
    env,
  )({ text: '\u001B[1mtext\u0007', color: 'red' })
  expect(written).toBe(expected)
})

test('offers to keep the running images at a pull limit, but not instead of a new tag', async () => {
  write(
    'limit.yml',
    'services: { web: { image: "nginx:${TAG:-1}", environment: [A] }, cache: { image: "memcached:1" } }',
  )
  const deploy = (env: Record<string, string>, flags = '') =>
    run(`deploy -c limit.yml limit${flags}`, { env })
  const keep = ' --resolve-image changed'
  expect(await deploy({ A: '1' })).toMatchObject({ code: 0 })
  limitDemoPulls()
  const refused = await deploy({ A: '2', TAG: '2' })
  expect(refused).toMatchObject({ code: 1, err: expect.stringContaining(`pass${keep}.`) })
  const newTag = await deploy({ A: '2', TAG: '2' }, keep)
  expect(newTag).toMatchObject({ code: 1, err: expect.stringContaining('keep using nginx:1.') })
  expect(newTag.err).not.toContain(keep)
  const kept = await deploy({ A: '2' }, keep)
  expect(kept).toMatchObject({ code: 0, err: expect.stringContaining('will keep their running images') })
  expect(kept.out).not.toContain('limit_cache')
}, 60_000)
