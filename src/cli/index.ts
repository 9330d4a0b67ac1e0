#!/usr/bin/env node
// The command `swarmdeck`, and what `npm start` and `npm run serve` run: the window where Electron is here, else the page
// in the browser. Only the browser host needs a new Node: what is imported here must not need one.
import { resolve } from 'node:path'
import { endWithParent, runInstead } from '../main/core/platform/endWithParent.mjs'
import { version } from '../main/core/version.ts'
import { readCommand, usage } from './arguments.ts'
import { desktopObstacle, reasonOfFailure } from './desktopObstacle.ts'
import { electronPackage, obtainElectron } from './electronBinary.ts'
import { obtainNode } from './ownNode.ts'
import { service } from './service.ts'

/** The first Node whose SQLite waits for another program that writes. */
const oldestNode = [22, 16] as const

endWithParent()
const command = readCommand(process.argv.slice(2))
if (command.kind === 'help') console.log(usage)
else if (command.kind === 'version') console.log(version)
else if (command.kind === 'serve') await serve(command.args)
else if (command.kind === 'service') {
  const { args } = command
  await onFittingNode(['service', ...args], async () => {
    // This file, once it is built.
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

/** Resolves when the window is closed, with the process's exit code set; or to the reason why there is none. */
async function openWindow(args: readonly string[]): Promise<string | null> {
  const electron = await obtainElectron()
  if (electron === null) return whyNoElectron()
  const obstacle = desktopObstacle(electron, args)
  if (obstacle !== null) return obstacle
  // Where this variable is set, Electron would be a plain Node.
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
  if (given !== undefined) return `ELECTRON_OVERRIDE_DIST_PATH is ${given}, and there is no Electron in it.`
  return electronPackage() === null
    ? 'Electron, which shows the window, is not installed (npm install -g electron).'
    : 'Electron could not be downloaded (ELECTRON_OVERRIDE_DIST_PATH=<folder of its executable> names one that is here).'
}

/** Runs the browser host in this very process, so that its signals, exit code and stdout are the command's own. */
async function serve(args: readonly string[]): Promise<void> {
  process.exitCode = undefined
  await onFittingNode(['serve', ...args], async () => {
    hideExperimentalWarnings()
    process.argv.splice(2, Infinity, ...args)
    await import('../main/headless.ts')
  })
}

/** On a Node that is too old, a child stands in for this process. */
async function onFittingNode(args: readonly string[], work: () => Promise<void>): Promise<void> {
  if (!nodeIsTooOld()) return work()
  const node = await obtainNode(
    `Swarmdeck needs Node.js ${oldestNode.join('.')} or newer, this is ${process.versions.node}`,
  )
  process.exitCode = node === null ? 1 : await runInstead(node, [process.argv[1] ?? '', ...args])
}

function nodeIsTooOld(): boolean {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number)
  return major < oldestNode[0] || (major === oldestNode[0] && minor < oldestNode[1])
}

/** Node 22 says at every start that its SQLite is experimental. */
function hideExperimentalWarnings(): void {
  const printers = process.listeners('warning')
  process.removeAllListeners('warning')
  process.on('warning', (warning) => {
    if (warning.name !== 'ExperimentalWarning') for (const print of printers) print(warning)
  })
}
