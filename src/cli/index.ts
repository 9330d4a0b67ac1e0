#!/usr/bin/env node
// Entry point for `swarmdeck`, `npm start` and `npm run serve`. Opens a window if Electron is available, and
// falls back to the browser. Static imports here must work on old Node versions, because they load before the
// version check. Other modules load on demand, so that `--help` starts quickly.
import { homedir } from 'node:os'
import { resolve } from 'node:path'
import { parseCommand, usage } from './arguments.ts'
import { isNodeSupported, MIN_NODE_VERSION } from '#core/platform/nodeVersions.ts'

const loadProcessTools = () => import('#core/platform/endWithParent.mjs')

const command = parseCommand(process.argv.slice(2))
if (command.kind !== 'help') (await loadProcessTools()).endWithParent()
if (command.kind === 'help') console.log(usage)
else if (command.kind === 'version') console.log((await import('#core/version.ts')).version)
else if (command.kind === 'serve') await serve(command.args)
else if (command.kind === 'stack') {
  const { verb, args } = command
  await runOnSupportedNode([verb, ...args], async () => {
    // The commands for stack files usually run in pipelines, and leave the home folder untouched.
    if (['up', 'exec', 'ps', 'logs'].includes(verb)) await cacheCompiledCode()
    // These commands make no HTTPS request, so they skip loading the certificates, which would slow their start.
    if (!['exec', 'ps', 'logs'].includes(verb))
      (await import('#core/platform/systemCertificates.ts')).trustSystemCertificates()
    const { runInProcess } = await import('./stack/runInProcess.ts')
    await runInProcess(verb, args)
  })
} else if (command.kind === 'service') {
  const { args } = command
  await runOnSupportedNode(['service', ...args], async () => {
    const { runServiceCommand } = await import('./systemdService.ts')
    // cli.js is the built version of this file.
    process.exitCode = await runServiceCommand(args, resolve(import.meta.dirname, 'cli.js'))
  })
} else if (command.kind === 'refused') {
  console.error(`swarmdeck: ${command.reason}\n${usage}`)
  // Usage errors exit with 1 instead of the usual 2, because `plan --exit-code` uses 2 to report changes.
  process.exitCode = 1
} else {
  const problem = await openWindow(command.forWindow)
  if (problem !== null) {
    console.error(`${problem}\nOpening Swarmdeck in the browser instead.`)
    await serve(['--open', '--port=0', ...command.forBrowser])
  }
}

/**
 * Opens the app's window and waits until it closes. Then sets the exit code and resolves to null. If the
 * window cannot open, resolves to an error message.
 */
async function openWindow(args: readonly string[]): Promise<string | null> {
  const [
    { findElectronPackage, ensureElectron },
    { findLaunchProblem, explainLaunchFailure },
    { runInstead },
  ] = await Promise.all([import('./electronBinary.ts'), import('./launchProblems.ts'), loadProcessTools()])
  const electron = await ensureElectron()
  if (electron === null) return explainMissingElectron(findElectronPackage())
  const problem = findLaunchProblem(electron, args)
  if (problem !== null) return problem
  // This variable would make Electron run as plain Node.
  const { ELECTRON_RUN_AS_NODE: _, ...env } = process.env
  let stderrTail = ''
  const result = await runInstead(electron, [resolve(import.meta.dirname, '../..'), ...args], {
    env,
    stdio: ['inherit', 'inherit', 'pipe'],
    onStart: ({ stderr }) =>
      stderr?.on('data', (chunk: Buffer) => {
        process.stderr.write(chunk)
        stderrTail = (stderrTail + chunk.toString()).slice(-4000)
      }),
  }).catch((error: unknown) => `${electron} could not be started: ${String(error)}.`)
  if (typeof result === 'string') return result
  process.exitCode = result
  return result === 0 ? null : explainLaunchFailure(electron, stderrTail)
}

function explainMissingElectron(electronPackage: string | null): string {
  const override = process.env.ELECTRON_OVERRIDE_DIST_PATH
  if (override !== undefined)
    return `ELECTRON_OVERRIDE_DIST_PATH is set to ${override}, but that folder does not contain Electron.`
  return electronPackage === null
    ? 'Electron is not installed. To use the desktop window, run: npm install -g electron'
    : 'Electron could not be downloaded. Behind a proxy, set HTTPS_PROXY. To use a local copy, set ELECTRON_OVERRIDE_DIST_PATH to the folder that contains the Electron executable.'
}

/**
 * Runs the web server (`headless.ts`) in this process, so that the server shares the command's signals, exit
 * code and stdout.
 */
async function serve(args: readonly string[]): Promise<void> {
  process.exitCode = undefined
  await runOnSupportedNode(['serve', ...args], async () => {
    process.argv.splice(2, Infinity, ...args)
    await import('../main/headless.ts')
  })
}

/** If this Node is too old, reruns the command in a child process with a newer one. */
async function runOnSupportedNode(args: readonly string[], work: () => Promise<void>): Promise<void> {
  if (isNodeSupported(process.versions.node)) return work()
  const { ensureNode } = await import('./ensureNodeVersion.ts')
  const { runInstead } = await loadProcessTools()
  const node = await ensureNode(
    `Swarmdeck needs Node.js ${MIN_NODE_VERSION} or newer, but you are running ${process.versions.node}`,
  )
  process.exitCode = node === null ? 1 : await runInstead(node, [process.argv[1] ?? '', ...args])
}

async function cacheCompiledCode(): Promise<void> {
  const { startCompileCache } = await import('#core/platform/compileCache.ts')
  const { platform, env } = process
  const folder = resolve(homedir(), env.XDG_CACHE_HOME || '.cache', 'swarmdeck', 'code')
  startCompileCache({ folder, entryFile: import.meta.filename, platform, env })
}
