// What a command of this repository needs before its TypeScript can run: the locked packages and a Node that is new
// enough. Import nothing here that is not in a fresh clone, or that an old Node cannot read.
import { spawn } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { endWithParent } from '../src/main/core/platform/endWithParent.mjs'
import { requireNode, root } from './nodeVersion.mjs'

/** Installs what is missing or stale, then makes sure of the Node. Ends the process with code 1 where either fails. */
export async function setUp() {
  endWithParent()
  const reason = whyInstall(root)
  if (reason !== null) await install(reason)
  await requireNode()
}

/** Null where the packages in `folder` are the locked ones. Compares what npm recorded, since a checkout renews times. */
export function whyInstall(folder) {
  const present = packagesOf(join(folder, 'node_modules', '.package-lock.json'))
  if (present === null) return 'The packages are not installed yet'
  const locked = packagesOf(join(folder, 'package-lock.json')) ?? {}
  const isCurrent = ([path, { version, optional, link }]) =>
    link === true ||
    !path.startsWith('node_modules/') ||
    (present[path] === undefined ? optional === true : present[path].version === version)
  return Object.entries(locked).every(isCurrent) ? null : 'package-lock.json has changed'
}

const packagesOf = (file) => (existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')).packages : null)

async function install(reason) {
  process.stderr.write(`${reason}: running npm ci (a minute or two) …\n`)
  // Warnings are for whoever changes the packages; errors are shown. Stdout stays the command's own.
  const args = ['ci', '--include=dev', '--loglevel=error']
  const npm = process.env.npm_execpath
  const [command, before] = npm === undefined ? ['npm', []] : [process.execPath, [npm]]
  const code = await new Promise((resolve) => {
    const options = {
      cwd: root,
      stdio: ['ignore', 2, 2],
      shell: npm === undefined && process.platform === 'win32',
    }
    const child = spawn(command, [...before, ...args], options)
      .on('error', () => resolve(127))
      .on('exit', resolve)
    // Half an installation is begun again by the next command.
    for (const signal of ['SIGTERM', 'SIGHUP']) {
      process.once(signal, () => {
        child.kill(signal)
        process.exit(1)
      })
    }
  })
  if (code === 0) return
  process.stderr.write(
    code === 127 ? 'npm was not found: install Node.js with npm.\n' : 'npm ci failed: see above.\n',
  )
  process.exit(1)
}
