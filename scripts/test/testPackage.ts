// `npm run test:all -- --package`: packages the app for this system, starts it, and tests it over the Chrome
// DevTools Protocol.
//   npm run test:all -- --package --executable PATH    tests an app that is already built or installed
import assert from 'node:assert/strict'
import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { parseArgs } from 'node:util'
import { type Browser, chromium, expect, type Page } from '@playwright/test'
import type { ElectronRuntime } from '../../e2e/electron/runtime.ts'
import { type DesktopSession, electronFlags, startDesktopSession } from '../../e2e/electron/session.ts'
import { createTempFolders, readLogFile, stop } from '../../e2e/fixtures/browserHost.ts'
import { canStartLab } from '../../e2e/lab/freshLab.ts'
import { version } from '#core/version.ts'
import { type Client, contract } from '#shared/contract/index.ts'
import { createClient } from '#shared/rpc/client.ts'
import { TransportListeners } from '#shared/rpc/transport.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { ensureBuilt } from '../ensureBuilt.ts'
import { root } from '../nodeVersion.mjs'
import { run, stopAll } from '../processes.ts'
import { formatSummary } from './testReports.ts'
import { appChecks, fileChecks, type RunningApp, WAIT_TIMEOUT_MS } from './testPackageChecks.ts'
import { checkAlwaysOnHost, type HostTestApp } from './testPackageHost.ts'

const STEP_TIMEOUT_MS = 2 * WAIT_TIMEOUT_MS
const HOST_TIMEOUT_MS = 15 * 60_000

/** These flags stop the app from using the real keychain. */
const keychainFlags = ['--use-mock-keychain', '--password-store=basic']

const appFlags = [...electronFlags, ...keychainFlags, '--remote-debugging-port=0']

const { values: options } = parseArgs({ options: { executable: { type: 'string' } } })
if (options.executable !== undefined && !existsSync(options.executable)) {
  process.stderr.write(`${options.executable} does not exist.\n`)
  process.exit(2)
}

const counts = { passed: 0, failed: 0, skipped: 0 }
const outputDir = mkdtempSync(join(tmpdir(), 'swarmdeck-package-'))
const folders = createTempFolders()
process.on('exit', () => {
  stopAll()
  // On Windows, Chromium's child processes keep files locked for a moment after the app has exited.
  for (const folder of [dirname(folders.home), outputDir])
    rmSync(folder, { recursive: true, force: true, maxRetries: 10 })
})
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(130))

try {
  await testPackage()
} catch (error) {
  reportFailure('the test could not continue', error)
}
process.stdout.write(`\n${formatSummary(counts)}\n`)
process.exitCode = counts.failed === 0 ? 0 : 1

async function testPackage(): Promise<void> {
  const session = await startDesktopSession()
  try {
    const path = resolve(options.executable ?? (await buildPackage(session.runtime)))
    const executable = join(session.makeReadable(dirname(path)), basename(path))
    for (const [name, check] of Object.entries(fileChecks)) await test(name, () => check(executable))
    // Electron needs these folders to start on Windows. Create them, because USERPROFILE points to a
    // temporary folder during this test.
    for (const name of ['Roaming', 'Local'])
      mkdirSync(join(folders.home, 'AppData', name), { recursive: true })
    session.giveToUser(dirname(folders.home))
    await test('--version prints the version', () => checkVersion(session, executable))
    await testRunningApp(session, executable)
    await testAlwaysOnHost(session, executable)
  } finally {
    await session.close()
  }
}

/**
 * Packages the app and returns the path of the executable. The output goes to a temporary folder instead of
 * dist/, because it may contain conda-forge's Electron build, which must not be released.
 */
async function buildPackage(runtime: ElectronRuntime): Promise<string> {
  await ensureBuilt()
  process.stdout.write(`Packaging with Electron ${runtime.version} …\n`)
  const { code, output } = await run(
    process.execPath,
    [
      join(root, 'node_modules', 'electron-builder', 'cli.js'),
      '--dir',
      '--publish=never',
      `-c.directories.output=${outputDir}`,
      `-c.electronDist=${runtime.distDir}`,
      `-c.electronVersion=${runtime.version}`,
    ],
    { cwd: root },
  )
  if (code !== 0) throw new Error(`electron-builder failed:\n${output}`)
  chmodSync(outputDir, 0o755)
  const arch = process.arch === 'x64' ? '' : `-${process.arch}`
  if (process.platform === 'darwin')
    return join(outputDir, `mac${arch}`, 'Swarmdeck.app', 'Contents', 'MacOS', 'Swarmdeck')
  if (process.platform === 'win32') return join(outputDir, `win${arch}-unpacked`, 'Swarmdeck.exe')
  const appDir = join(outputDir, `linux${arch}-unpacked`)
  // If the kernel does not allow user namespaces, Chromium's sandbox needs this program to be setuid root.
  if (process.getuid?.() === 0) chmodSync(join(appDir, 'chrome-sandbox'), 0o4755)
  return join(appDir, 'swarmdeck-desktop')
}

async function checkVersion(session: DesktopSession, executable: string): Promise<void> {
  const child = session.spawn(executable, ['--version'], { home: folders.home })
  const timer = setTimeout(() => child.kill('SIGKILL'), WAIT_TIMEOUT_MS)
  const [stdout, stderr] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'close'),
  ]).finally(() => clearTimeout(timer))
  assert.ok(stdout.trim() === version, `Expected ${version}, but the app printed:\n${stdout}${stderr}`)
}

async function testRunningApp(session: DesktopSession, executable: string): Promise<void> {
  const child = session.spawn(executable, [...appFlags, '--data', folders.data, '--demo'], {
    home: folders.home,
  })
  let output = ''
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => (output += chunk.toString()))

  const app = await test('the window shows the demo swarm', () => connectToApp(child))
  if (app !== undefined) {
    for (const [name, check] of Object.entries(appChecks)) await test(name, () => check(app))
    await test('the app quits with exit code 0', () => quitApp(child, app.browser))
  }
  await stop(child)
  if (counts.failed > 0) process.stdout.write(`\nThe app's output and log:\n${output}${readLogFile(folders)}`)
}

async function testAlwaysOnHost(session: DesktopSession, executable: string): Promise<void> {
  const name = 'the installed always-on host backs up and alerts after a reboot'
  if (!canStartLab) {
    counts.skipped += 1
    return void process.stdout.write(`skip ${name} (needs a lab: npm run test:all -- package)\n`)
  }
  const withWindow: HostTestApp['withWindow'] = async (env, task) => {
    const data = join(folders.home, 'host-test')
    const child = session.spawn(executable, [...appFlags, '--data', data], { home: folders.home, env })
    child.stdout.resume()
    try {
      return await task((await connectToWindow(child, /"title": ".*Swarmdeck/)).page)
    } finally {
      await stop(child)
    }
  }
  const giveToUser = (path: string) => session.giveToUser(path)
  await test(name, () => checkAlwaysOnHost({ withWindow, connectClient, giveToUser }), HOST_TIMEOUT_MS)
}

async function connectToApp(child: ChildProcessWithoutNullStreams): Promise<RunningApp> {
  const { browser, page } = await connectToWindow(child, /"title": ".*\(demo\)/)
  await page.getByRole('main').getByText('demo-node1', { exact: true }).first().waitFor()
  const client = await connectClient(page)
  const { id: connectionId } = await client.connections.openDemo(undefined)
  return { browser, client, connectionId, folders }
}

async function connectToWindow(child: ChildProcessWithoutNullStreams, title: RegExp) {
  const origin = `http://${await waitForDebugger(child)}`
  // Playwright can hang if it attaches while the window is being created. Wait for the page title first, which
  // shows that the page has loaded.
  await expect
    .poll(async () => await (await fetch(`${origin}/json/list`)).text(), { timeout: WAIT_TIMEOUT_MS })
    .toMatch(title)
  const browser = await chromium.connectOverCDP(origin, { noDefaults: true, timeout: WAIT_TIMEOUT_MS })
  const page = browser.contexts()[0]?.pages()[0]
  assert.ok(page, 'The app has no window.')
  page.setDefaultTimeout(WAIT_TIMEOUT_MS)
  return { browser, page }
}

/** Resolves to the `host:port` of the app's DevTools server. */
function waitForDebugger(child: ChildProcessWithoutNullStreams): Promise<string> {
  return new Promise((onAddress, onFailure) => {
    let output = ''
    child.stderr.on('data', (chunk: Buffer) => {
      output += chunk.toString()
      const address = /DevTools listening on ws:\/\/([\d.:]+)\//.exec(output)?.[1]
      if (address !== undefined) onAddress(address)
    })
    child.once('error', onFailure)
    child.once('close', (code, signal) => onFailure(new Error(`The app exited early (${code ?? signal}).`)))
  })
}

/**
 * Connects an RPC client to the main process through the window. A window allows only one RPC session, so
 * this function first unloads the app's page by navigating to a static image.
 */
async function connectClient(page: Page): Promise<Client> {
  await page.goto('app://swarmdeck/icon.png')
  const preload = await page.evaluateHandle(() => {
    if (window.swarmdeckWire === undefined) throw new Error('The preload script did not run.')
    return window.swarmdeckWire
  })
  const listeners = new TransportListeners()
  await page.exposeFunction('receiveFrame', (_session: string, frame: string) => listeners.emitMessage(frame))
  await page.evaluate('void swarmdeckWire.onFrame(receiveFrame)')
  const close = (reason: unknown): void => listeners.emitClose(String(reason))
  page.on('close', () => close('the window closed'))
  return createClient(contract, {
    send: (frame) => void preload.evaluate((wire, json) => wire.send('test', json), frame).catch(close),
    onMessage: (listener) => listeners.onMessage(listener),
    onClose: (listener) => listeners.onClose(listener),
    close,
  })
}

/** Quits through DevTools, because Windows has no SIGTERM and closing the window may leave the app in the tray. */
async function quitApp(child: ChildProcessWithoutNullStreams, browser: Browser): Promise<void> {
  const devTools = await browser.newBrowserCDPSession()
  const exited = once(child, 'exit')
  // Ignore the error, because Electron quits before it responds to this command.
  devTools.send('Browser.close').catch(() => {})
  await exited
  assert.equal(child.exitCode ?? child.signalCode, 0)
}

/** Runs one check and prints whether it passed. Resolves to the result of `step`, or to undefined on failure. */
async function test<T>(
  name: string,
  step: () => T | Promise<T>,
  timeoutMs = STEP_TIMEOUT_MS,
): Promise<T | undefined> {
  const timedOut = once(AbortSignal.timeout(timeoutMs), 'abort').then(() => {
    throw new Error(`Timed out after ${timeoutMs / 1000} s.`)
  })
  timedOut.catch(() => {})
  try {
    const result = await Promise.race([step(), timedOut])
    counts.passed += 1
    process.stdout.write(`ok   ${name}\n`)
    return result
  } catch (error) {
    reportFailure(name, error)
    return undefined
  }
}

function reportFailure(name: string, error: unknown): void {
  counts.failed += 1
  const message = errorMessage(error)
  process.stdout.write(`FAIL ${name}\n${message.replaceAll(/^/gm, '       ')}\n`)
}
