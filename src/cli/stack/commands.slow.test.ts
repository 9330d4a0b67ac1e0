// Runs the commands against the demo engine, through a proxy that records their requests.
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, request, type IncomingMessage } from 'node:http'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { startDemoEngine, type DemoEngine } from '../../demo/engine.ts'
import { openDatabase } from '#core/store/database.ts'
import { generateKey, keyFileSecrets } from '#core/store/keyFile.ts'
import { createReplicaChangeStore } from '../../main/features/operations/replicaChangeStore.ts'
import type { MoveRecord } from '../../main/features/storage/moveService/moveJournalEntry.ts'
import { contract, type Client } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { testApp, type TestApp } from '#testing/appFixture.ts'
import { keyPair } from '#testing/docker/keyPairFixture.ts'
import { getKeyFingerprint, startSshServer } from '#testing/docker/sshServerFixture.ts'
import { parseCommand } from '../arguments.ts'
import { runCommand } from './runCommand.ts'
import { createPrinter, type Terminal } from './terminal.ts'
import { fakeStreams } from '#testing/stacks/fakeStreams.ts'

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 })

const REGISTRY = 'registry.example.com'
const web = { image: `${REGISTRY}/web:1`, deploy: { replicas: 0 } }
const requests: IncomingMessage[] = []
let demo: DemoEngine
let host: TestApp
let client: Client
let connectionId: string
let socket: string

const proxy = createServer((incoming, response) => {
  requests.push(incoming)
  const { method, url: path, headers } = incoming
  if (/\/distribution\/.*private/.test(path ?? '')) {
    response.writeHead(401, { 'content-type': 'application/json' })
    response.end('{ "message": "unauthorized: authentication required" }')
    return
  }
  const outgoing = request({ socketPath: demo.socketPath, method, path, headers }, (result) => {
    response.writeHead(result.statusCode ?? 500, result.headers).flushHeaders()
    result.pipe(response)
  })
  incoming.pipe(outgoing)
  response.on('close', () => outgoing.destroy())
  outgoing.on('error', () => response.destroy())
})

beforeAll(async () => {
  const key = generateKey()
  demo = await startDemoEngine({ nodes: 1, services: 0, randomEvents: false, speed: 100 })
  host = await testApp({ secrets: keyFileSecrets(key) })
  write('key', `${key}\n`)
  socket = join(host.home, 'proxy.sock')
  await once(proxy.listen(socket), 'listening')
  client = localClient(contract, host.handlers, host.context.caller)
  connectionId = (await client.connections.add({ name: 'prod', endpoint: { kind: 'local', socket } })).id
})
afterAll(async () => {
  await host.close()
  proxy.close().closeAllConnections()
  await demo.close()
})

function write(path: string, text: string): void {
  mkdirSync(dirname(join(host.home, path)), { recursive: true })
  writeFileSync(join(host.home, path), text, { mode: 0o600 })
}

/** Checks the exit code, and returns the output of both streams. */
async function run(
  code: number,
  line: string,
  stack: object = { services: { web } },
  env = {},
  confirm: Terminal['confirm'] = null,
) {
  const command = parseCommand(line.split(' '))
  if (command.kind !== 'stack') throw new Error(`Not a stack command: ${line}`)
  requests.length = 0
  let output = ''
  const print = createPrinter({ write: (text) => (output += text) }, {})
  const actual = await runCommand(command.verb, command.args, {
    homeDir: host.home,
    cwd: host.home,
    out: print,
    err: print,
    ...fakeStreams(JSON.stringify(stack)),
    confirm,
    interrupt: new AbortController().signal,
    env: { ...env, DOCKER_HOST: `unix://${socket}` },
  })
  if (actual !== code) throw new Error(`${line} exited with ${actual}:\n${output}`)
  return output
}

const findRequests = (path: string) => requests.filter(({ url }) => url?.includes(path))
const readCredentials = (path: string) =>
  findRequests(path)
    .map(({ headers }) => Buffer.from(String(headers['x-registry-auth'] ?? ''), 'base64').toString())
    .join()

test('prints the sample plan in the README', async () => {
  const shop = (tag: number, replicas: number, settings: object) => ({
    services: { web: { image: `${REGISTRY}/web:${tag}`, deploy: { replicas }, ...settings }, worker: web },
  })
  write('site.conf', 'listen 80;')
  await run(0, 'deploy -c - sample', shop(1, 2, {}))
  const output = await run(0, 'plan -c - sample', {
    ...shop(2, 3, { environment: { DB_PASSWORD: 'correct-horse' }, configs: ['site'] }),
    configs: { site: { file: './site.conf' } },
  })
  const readme = readFileSync(new URL('../../../README.md', import.meta.url), 'utf8')
  const [, sample] = /^Stack shop on .*\n([^`]+)/m.exec(readme) ?? []
  expect(output.replace(/^Stack .*\n/, '').replaceAll('sample_', 'shop_')).toBe(sample)
})

test('removes a service only with --prune', async () => {
  await run(0, 'deploy -c - prune', { services: { web, old: web } })
  await run(0, 'deploy -c - prune')
  expect(await run(2, 'plan --exit-code --prune -c - prune')).toContain('- service prune_old')
  await run(0, 'deploy --prune -c - prune')
  expect(await run(0, 'status prune')).not.toContain('prune_old')
})

test('pins images as --resolve-image specifies', async () => {
  await run(0, 'deploy --resolve-image never -c - pin')
  expect(findRequests('/distribution/')).toHaveLength(0)
  await run(0, 'plan --exit-code --resolve-image changed -c - pin')
  await run(0, 'plan --resolve-image changed -c - pin', { services: { web: { image: `${REGISTRY}/web:2` } } })
  expect(findRequests('/distribution/')).toHaveLength(1)
  await run(2, 'plan --exit-code -c - pin')
})

test('sends registry credentials only with --with-registry-auth, even if the service is unchanged', async () => {
  const withToken = (token: string) => ({
    DOCKER_AUTH_CONFIG: JSON.stringify({ auths: { [REGISTRY]: { auth: btoa(`ci:${token}`) } } }),
  })
  await run(0, 'deploy -c - auth', undefined, withToken('first-token'))
  expect(readCredentials('/')).not.toContain('first-token')
  expect(
    await run(0, 'deploy --json --with-registry-auth -c - auth', undefined, withToken('next-token')),
  ).not.toContain('next-token')
  expect(readCredentials('/update')).toContain('next-token')
  await run(0, 'plan --exit-code --with-registry-auth -c - auth', undefined, withToken('next-token'))
  const next = { services: { web: { ...web, image: `${REGISTRY}/web:2` } } }
  await run(0, 'deploy --resolve-image never --with-registry-auth -c - auth', next, withToken('last-token'))
  expect(readCredentials('/update')).toContain('last-token')
})

test('decrypts saved credentials with --key-file', async () => {
  await client.registries.logIn({ connectionId, server: REGISTRY, username: 'ci', password: 'saved-token' })
  write('wrong', generateKey())
  const line = 'deploy --cluster prod --data data --with-registry-auth -c - key'
  expect(await run(1, line)).toContain('--key-file')
  expect(await run(1, `${line} --key-file wrong`)).toContain('--key-file')
  await run(0, `${line} --key-file key`)
  expect(readCredentials('/services/create')).toContain('saved-token')
})

test('compares secrets, except on a read-only connection', async () => {
  const stack = {
    version: '3',
    services: { web: { ...web, secrets: ['token'] } },
    secrets: { token: { file: 'token' } },
  }
  write('token', 'first')
  await run(0, 'deploy -c - secret', stack)
  await run(0, 'plan --exit-code -c - secret', stack)
  write('token', 'second')
  expect(await run(0, 'deploy -c - secret', stack)).toContain('+ secret secret_token_v2')
  await client.connections.add({ name: 'view', readOnly: true, endpoint: { kind: 'local', socket } })
  expect(await run(1, 'plan --cluster view --data data -c - secret', stack)).toContain('read-only')
  expect(findRequests('/update')).toHaveLength(0)
})

test('masks a replaced password next to an unchanged password', async () => {
  const stack = { services: { web: { ...web, command: 'serve ${A_PASSWORD} ${B_PASSWORD}' } } }
  const env = { A_PASSWORD: 'horse-1', B_PASSWORD: 'horse-2' }
  await run(0, 'deploy -c - mask', stack, env)
  expect(await run(0, 'deploy --json -c - mask', stack, { ...env, B_PASSWORD: 'horse-3' })).not.toContain(
    'horse',
  )
})

test('lists every changed field, and nothing else', async () => {
  const environment = Array.from({ length: 1000 }, (_, index) => `V${index}=1`)
  await run(0, 'deploy -c - long')
  const output = await run(0, 'plan -c - long', { services: { web: { ...web, environment } } })
  expect(output.split('\n').filter((line) => line.startsWith('    '))).toHaveLength(1000)
})

test('names --with-registry-auth for a private image, whether or not the service exists', async () => {
  const stack = { services: { web: { ...web, image: `${REGISTRY}/private:1` } } }
  expect(await run(0, 'deploy -c - private', stack)).toContain('pass --with-registry-auth')
  expect(await run(0, 'plan -c - private', stack)).toContain('pass --with-registry-auth')
})

test('names options instead of parts of the window', async () => {
  await run(0, 'deploy -c - hints', { services: { web, old: web } })
  const output = [
    await run(0, 'plan --json -c - hints'),
    await run(1, 'plan --json -c - hints', { version: '2', services: { web } }),
    await run(1, 'status --json absent'),
  ]
  expect(output[0]).toContain('pass --prune')
  expect(output[1]).toContain('Set the version')
  expect(output[2]).toContain('Check the name')
  expect(output.join()).not.toMatch(/select|editor|Refresh/i)
})

test('omits passwords from syntax errors', async () => {
  const stack = { services: { web: { ...web, command: 'serve ${PASSWORD}' } } }
  write('bad.env', 'PASSWORD="horse\n')
  expect.soft(await run(1, 'plan --json -c - bad', stack, { PASSWORD: "horse'1" })).not.toContain('horse')
  expect(await run(1, 'plan --json --env-file bad.env -c - bad')).not.toContain('horse')
})

test('connects through a jump host in ~/.ssh/config only if its key is known', async () => {
  const login: Parameters<typeof startSshServer>[0]['login'] = (context) =>
    context.method === 'publickey' && context.username === 'ops'
      ? context.accept()
      : context.reject(['publickey'])
  const manager = await startSshServer({ login, engine: { server: proxy } })
  const jump = await startSshServer({ login, forwardPort: manager.port })
  onTestFinished(() => jump.close().then(() => manager.close()))
  write('.ssh/deploy', keyPair().private)
  write(
    '.ssh/config',
    `Host prod\n Port ${manager.port}\n ProxyJump edge\nHost edge\n Port ${jump.port}\nHost *\n HostName 127.0.0.1\n User ops\n IdentityFile ~/.ssh/deploy\n`,
  )
  const line = `deploy -H ssh://prod --host-key ${getKeyFingerprint(manager.hostKeys[0])} -c - jump`
  expect(await run(1, line)).toContain(getKeyFingerprint(jump.hostKeys[0]))
  expect(manager.clients()).toBe(0)
  write('.ssh/known_hosts', `[127.0.0.1]:${jump.port} ${jump.hostKeys[0]}\n`)
  await run(0, line)
  expect(manager.clients()).toBeGreaterThan(0)
  const wrongKey = `status -H ssh://prod --host-key ${getKeyFingerprint(jump.hostKeys[0])}`
  expect(await run(1, wrongKey)).toContain('pass the new fingerprint with --host-key')
})

test('leaves the recovery of interrupted operations to the app', async () => {
  await run(0, 'deploy -c - left')
  const { members } = await vi.waitFor(async () => {
    const stack = await client.stacks.get({ connectionId, stack: 'left' })
    expect(stack.members).toHaveLength(1)
    return stack
  }, 30_000)
  // The command gets a copy of the data folder, because the running app would start the service itself.
  mkdirSync(join(host.home, 'copy'))
  const original = openDatabase(join(host.home, 'data'))
  original.prepare('VACUUM INTO ?').run(join(host.home, 'copy', 'swarmdeck.db'))
  original.close()
  const database = openDatabase(join(host.home, 'copy'))
  onTestFinished(() => database.close())
  for (const { id, name } of members)
    createReplicaChangeStore(database).save(connectionId, { id, name, from: 2, to: 0 })
  const node = { id: 'gone', hostname: 'gone', reference: 'gone' }
  const move = JSON.stringify({
    kind: 'service.move',
    id: 'move',
    phase: 'switching',
    keepsCopies: false,
    stackFile: false,
    nodes: { source: node, target: node },
    volumes: [],
    services: [],
  } satisfies MoveRecord)
  database
    .prepare(
      `INSERT INTO unfinished_operations (id, connection_id, who, program, at, document, recovery)
       SELECT 'move', connection_id, 'tester', program, at, '{}', ? FROM second_tasks`,
    )
    .run(move)
  // The CLI must not run crash recovery on the interrupted move. Recovery would start after one second, so
  // keep the command running for two.
  await run(0, 'deploy --cluster prod --data copy -c - other', undefined, {}, () => delay(2000, true))
  expect(database.prepare('SELECT recovery FROM unfinished_operations').all()).toEqual([{ recovery: move }])
  expect(findRequests('/update').filter(({ url }) => url?.includes('/services/'))).toHaveLength(0)
  expect(createReplicaChangeStore(database).list()).toHaveLength(1)
})
