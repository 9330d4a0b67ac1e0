#!/usr/bin/env node
// Entry point for `swarmdeck`, `npm start` and `npm run serve`. Opens a window if Electron is available, and
// falls back to the browser. Static imports here must work on old Node versions: only the browser host needs
// a recent one.
import { resolve } from 'node:path'
import { endWithParent, runInstead } from '../main/core/platform/endWithParent.mjs'
import { version } from '../main/core/version.ts'
import { readCommand, usage } from './arguments.ts'
import { desktopObstacle, reasonOfFailure } from './desktopObstacle.ts'
import { electronPackage, obtainElectron } from './electronBinary.ts'
import { obtainNode } from './ownNode.ts'
import { service } from './service.ts'

/** The first Node version whose SQLite module supports a busy timeout. */
const oldestNode = [22, 16] as const

endWithParent()
const command = readCommand(process.argv.slice(2))
if (command.kind === 'help') console.log(usage)
else if (command.kind === 'version') console.log(version)
else if (command.kind === 'serve') await serve(command.args)
else if (command.kind === 'service') {
  const { args } = command
  await onFittingNode(['service', ...args], async () => {
    // cli.js is the built version of this file.
    process.exitCode = await service(args, resolve(import.meta.dirname, 'cli.js'))
  })
} else if (command.kind === 'refused') {
  console.error(`swarmdeck: ${command.reason}\n${usage}`)
  process.exitCode = 2
} else {
  const obstacle = await openWindow(command.forWindow)
  if (obstacle !== null) {
    console.error(`${obstacle}\nSwarmdeck opens in the browser instead.`)
    await serve(['--open', '--port=0', ...command.forBrowser])
  }
}

/** Sets the exit code and resolves to null when the window closes, or to the reason it could not open. */
async function openWindow(args: readonly string[]): Promise<string | null> {
  const electron = await obtainElectron()
  if (electron === null) return whyNoElectron()
  const obstacle = desktopObstacle(electron, args)
  if (obstacle !== null) return obstacle
  // This variable would make Electron run as plain Node.
  const { ELECTRON_RUN_AS_NODE: _, ...env } = process.env
  let lastWords = ''
  const ended = await runInstead(electron, [resolve(import.meta.dirname, '../..'), ...args], {
    env,
    stdio: ['inherit', 'inherit', 'pipe'],
    onStart: ({ stderr }) =>
      stderr?.on('data', (chunk: Buffer) => {
        process.stderr.write(chunk)
        lastWords = (lastWords + chunk.toString()).slice(-4000)
      }),
  }).catch((error: unknown) => `${electron} could not be started: ${String(error)}.`)
  if (typeof ended === 'string') return ended
  process.exitCode = ended
  return ended === 0 ? null : reasonOfFailure(electron, lastWords)
}

function whyNoElectron(): string {
  const given = process.env.ELECTRON_OVERRIDE_DIST_PATH
  if (given !== undefined)
    return `ELECTRON_OVERRIDE_DIST_PATH is set to ${given}, but that folder does not contain Electron.`
  return electronPackage() === null
    ? 'Electron, which shows the window, is not installed (npm install -g electron).'
    : 'Electron could not be downloaded. To use a local copy, set ELECTRON_OVERRIDE_DIST_PATH to the folder of its executable.'
}

/** Runs the browser host in this process, so that it shares the command's signals, exit code and stdout. */
async function serve(args: readonly string[]): Promise<void> {
  process.exitCode = undefined
  await onFittingNode(['serve', ...args], async () => {
    hideExperimentalWarnings()
    process.argv.splice(2, Infinity, ...args)
    await import('../main/headless.ts')
  })
}

/** If this Node is too old, reruns the command in a child process with a newer one. */
async function onFittingNode(args: readonly string[], work: () => Promise<void>): Promise<void> {
  if (!nodeIsTooOld()) return work()
  const node = await obtainNode(
    `Swarmdeck needs Node.js ${oldestNode.join('.')} or newer, but this is ${process.versions.node}`,
  )
  process.exitCode = node === null ? 1 : await runInstead(node, [process.argv[1] ?? '', ...args])
}

function nodeIsTooOld(): boolean {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number)
  return major < oldestNode[0] || (major === oldestNode[0] && minor < oldestNode[1])
}

/** Node 22 warns on every start that SQLite is experimental. */
function hideExperimentalWarnings(): void {
  const printers = process.listeners('warning')
  process.removeAllListeners('warning')
  process.on('warning', (warning) => {
    if (warning.name !== 'ExperimentalWarning') for (const print of printers) print(warning)
  })
}
