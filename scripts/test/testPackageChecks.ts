// The checks of testPackage.ts. They cover only problems that packaging can cause. The specs cover
// the app's behavior.
import assert from 'node:assert/strict'
import { chmodSync, existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { extractFile } from '@electron/asar'
import { FuseV1Options, getCurrentFuseWire } from '@electron/fuses'
import { type Browser, expect } from '@playwright/test'
import type { Folders } from '../../e2e/fixtures/browserHost.ts'
import { startDemoEngine } from '../../src/demo/engine.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import type { Client } from '#shared/contract/index.ts'

export interface RunningApp {
  readonly browser: Browser
  /** Calls the main process through the window's preload script, in the same way as the app's page. */
  readonly client: Client
  readonly folders: Folders
  /** The ID of the connection to the demo swarm. */
  readonly connectionId: string
}

export const WAIT_TIMEOUT_MS = 60_000

export const fileChecks = {
  'the fuses are set': checkFuses,
  'the licenses and the manual are included': checkDocuments,
}

export const appChecks = {
  ...(process.platform === 'linux' && { 'the renderer is sandboxed': checkSandbox }),
  'the history worker records metrics': checkHistoryWorker,
  'the stack worker loads a large file': checkStackWorker,
  'the encryption worker writes and reads a backup': checkEncryptionWorker,
}

async function checkFuses(executable: string): Promise<void> {
  const expected = [
    ['RunAsNode', false],
    ['EnableNodeOptionsEnvironmentVariable', false],
    ['EnableNodeCliInspectArguments', false],
    ['EnableCookieEncryption', true],
    ['EnableEmbeddedAsarIntegrityValidation', true],
    ['OnlyLoadAppFromAsar', true],
    ['GrantFileProtocolExtraPrivileges', false],
  ] as const
  const fuses = await getCurrentFuseWire(realpathSync(executable))
  // Electron stores each fuse (a build-time feature flag) as the character code of "0" or "1".
  const actual = expected.map(([name]) => [
    name,
    String.fromCharCode(fuses[FuseV1Options[name]] ?? 0) === '1',
  ])
  assert.deepEqual(actual, expected)
}

function checkDocuments(executable: string): void {
  const folder = dirname(realpathSync(executable))
  const isMac = process.platform === 'darwin'
  const resources = isMac ? join(folder, '..', 'Resources') : join(folder, 'resources')
  for (const [file, text] of [
    ['LICENSE', 'MIT License'],
    ['out/main/licenses.md', 'ssh2'],
    ['out/renderer/licenses.md', '@mantine/core'],
    ['out/renderer/manual/licenses.html', 'ssh2'],
    ['out/renderer/manual/index.html', 'Docker Swarm'],
  ] as const) {
    const content = extractFile(join(resources, 'app.asar'), join(file)).toString()
    assert.ok(content.includes(text), `${file} does not mention ${text}.`)
  }
  for (const file of ['LICENSE.electron.txt', 'LICENSES.chromium.html'])
    assert.ok(existsSync(join(isMac ? resources : folder, file)), `${file} is missing.`)
}

/**
 * Checks that the renderer has more PID namespaces and seccomp filters than the main process. Merely having
 * them would prove nothing, because every process in a container does.
 */
async function checkSandbox({ browser }: RunningApp): Promise<void> {
  const devTools = await browser.newBrowserCDPSession()
  const { processInfo } = await devTools.send('SystemInfo.getProcessInfo')
  const readIsolation = (type: string): { namespaces: number; filters: number } => {
    const pid = processInfo.find((each) => each.type === type)?.id
    assert.ok(pid, `The app has no ${type} process.`)
    const status = readFileSync(`/proc/${pid}/status`, 'utf8')
    return {
      namespaces: Number(/^NSpid:\t(.*)/m.exec(status)?.[1]?.split('\t').length),
      filters: Number(/^Seccomp_filters:\t(\d+)/m.exec(status)?.[1]),
    }
  }
  const main = readIsolation('browser')
  const renderer = readIsolation('renderer')
  assert.ok(renderer.namespaces > main.namespaces, 'The renderer has no PID namespace of its own.')
  assert.ok(renderer.filters > main.filters, 'The renderer has no seccomp filter.')
}

async function checkHistoryWorker({ client, connectionId, folders }: RunningApp): Promise<void> {
  await expect(async () => {
    const { nodes } = await client.metrics.now({ connectionId })
    const subject = { kind: 'node', id: nodes[0]?.nodeId ?? '' } as const
    const { memory } = await client.metrics.history({ connectionId, subject, range: '15m' })
    assert.ok(
      memory.some(({ values }) => values.some((value) => value !== null)),
      'The history has no samples.',
    )
  }).toPass({ timeout: WAIT_TIMEOUT_MS })
  // Samples alone do not prove that the history worker loaded, because the history falls back to memory. The
  // database file does prove it.
  assert.ok(
    existsSync(join(folders.data, 'swarmdeck.metrics.db')),
    'The history worker did not create its database.',
  )
}

async function checkStackWorker({ client }: RunningApp): Promise<void> {
  // Only files over 20,000 characters are loaded in the worker, so generate a file with about 70,000.
  const names = Array.from({ length: 2000 }, (_, index) => `web${index}`)
  const text = `services:\n${names.map((name) => `  ${name}:\n    image: nginx:1.27\n`).join('')}`
  const { services } = await client.stacks.check({
    source: { files: [{ path: 'compose.yaml', text }], compose: ['compose.yaml'] },
  })
  assert.deepEqual(services.map(({ name }) => name).sort(), names.sort())
}

/**
 * The built-in demo cluster cannot use saved backup destinations. This check therefore starts its own simulated
 * Docker daemon, and adds it to the app like a real cluster.
 */
async function checkEncryptionWorker(app: RunningApp): Promise<void> {
  const engine = await startDemoEngine({ nodes: 1, services: 12, randomEvents: false })
  try {
    if (process.platform !== 'win32') {
      // The app may run as another user.
      chmodSync(dirname(engine.socketPath), 0o711)
      chmodSync(engine.socketPath, 0o666)
    }
    const endpoint = { kind: 'local', socket: engine.socketPath } as const
    const { id } = await app.client.connections.add({ name: 'package', readOnly: false, endpoint })
    await backUpEncrypted({ ...app, connectionId: id })
  } finally {
    await engine.close()
  }
}

async function backUpEncrypted(app: RunningApp): Promise<void> {
  const { client, folders } = app
  const destination = 'disk'
  const place = { kind: 'folder', path: folders.home } as const
  await client.backups.saveDestination({ name: destination, place, passphrase: 'package test', isNew: true })
  await runAction(app, {
    kind: 'backup.create',
    sources: [{ kind: 'database', service: 'auth_db' }],
    destination,
  })
  const files = readdirSync(folders.home, { recursive: true, encoding: 'utf8' })
  const encrypted = files.find((file) => file.endsWith('.age'))
  assert.ok(encrypted, 'The destination contains no encrypted backup.')
  assert.match(
    readFileSync(join(folders.home, encrypted), 'latin1').slice(0, 50),
    /^age-encryption\.org\/v1\n/,
  )
  // Testing a backup decrypts it and loads it into a scratch database.
  await runAction(app, { kind: 'backup.test', destination, copy: 'newest', name: 'auth_db' })
}

async function runAction({ client, connectionId }: RunningApp, action: ActionInput): Promise<void> {
  const { id: operationId } = await client.actions.run({ connectionId, action })
  await expect
    .poll(async () => (await client.actions.get({ operationId })).state, { timeout: WAIT_TIMEOUT_MS })
    .not.toBe('running')
  const { state, title, detail, error } = await client.actions.get({ operationId })
  assert.ok(state === 'converged', `${title} failed: ${error?.message ?? detail}`)
}
