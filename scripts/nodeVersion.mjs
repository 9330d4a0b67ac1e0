// Makes sure that scripts run on a recent enough Node.js. `npm run` uses the Node.js in node_modules, but a
// script can also be started directly with an older Node.js. This file must therefore import only modules that
// an old Node.js can parse.
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { runInstead } from '../src/main/core/platform/endWithParent.mjs'

/** The first version that supports node:sqlite and TypeScript without flags. Node.js 23 lacks parts of node:sqlite. */
const needed = [22, 18]
export const root = fileURLToPath(new URL('..', import.meta.url))

/**
 * If the running Node.js is too old, reruns the script with the Node.js in node_modules. If node_modules has no
 * suitable version, prints an error and exits with code 1.
 */
export async function requireNode() {
  if (isEnough(process.versions.node)) return
  const own = join(root, 'node_modules', '.bin', 'node')
  if (existsSync(own)) {
    const version = spawnSync(own, ['--version'], { encoding: 'utf8' }).stdout?.trim().slice(1) ?? ''
    if (isEnough(version)) process.exit(await runInstead(own, process.argv.slice(1)).catch(() => 1))
  }
  process.stderr.write(
    `Swarmdeck needs Node ${needed.join('.')} or newer (except 23), but this is ${process.versions.node}. Install it with your package manager or from nodejs.org` +
      ` (on Linux x64 and arm64, \`npm ci\` installs it).\n`,
  )
  process.exit(1)
}

/** @param version A version without a `v`, such as 24.1.0. */
export function isEnough(version) {
  const [major = 0, minor = 0] = version.split('.').map(Number)
  return major >= 24 || (major === needed[0] && minor >= needed[1])
}
