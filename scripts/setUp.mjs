// Makes sure that the dependencies are installed and that Node.js is recent enough to run TypeScript. This file
// must import only modules that exist in a fresh clone and that an old Node.js can parse.
import { spawn } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { endWithParent } from '#core/platform/endWithParent.mjs'
import { requireNode, root } from './nodeVersion.mjs'

/** Checks the Node.js version, then installs missing or outdated packages. Exits with code 1 if either fails. */
export async function setUp() {
  requireNode()
  endWithParent()
  const reason = whyInstall(root)
  if (reason !== null) await install(reason)
}

/**
 * Returns the reason why `npm ci` must run, or null if the packages are up to date. It compares package
 * versions instead of modification times, because a Git checkout changes those times.
 */
export function whyInstall(folder) {
  const present = packagesOf(join(folder, 'node_modules', '.package-lock.json'))
  if (present === null) return 'The packages are not installed yet'
  const locked = packagesOf(join(folder, 'package-lock.json')) ?? {}
  const isCurrent = ([path, { version, optional }]) =>
    path === '' || (present[path] === undefined ? optional === true : present[path].version === version)
  return Object.entries(locked).every(isCurrent) ? null : 'package-lock.json has changed'
}

const packagesOf = (file) => (existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')).packages : null)

async function install(reason) {
  process.stderr.write(`${reason}: running npm ci (a minute or two) …\n`)
  // Hide warnings, which matter only when changing dependencies. Send output to stderr, because stdout may be piped.
  // `npm install -g` of a Git URL passes its options on to this script.
  const args = ['ci', '--include=dev', '--global=false', '--loglevel=error']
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
    // Interrupting the install is safe, because the next npm script runs it again.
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
