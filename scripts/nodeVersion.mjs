// A script can be started directly with an old Node.js, so this file must import only modules that one can parse.
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

export const root = fileURLToPath(new URL('..', import.meta.url))

/** Exits with code 1 if the running Node.js is older than `engines` in package.json allows. */
export function requireNode() {
  const needed = JSON.parse(readFileSync(`${root}package.json`, 'utf8')).engines.node.replace('>=', '')
  if (Number.parseInt(process.versions.node, 10) >= Number(needed)) return
  process.stderr.write(
    `Swarmdeck needs Node.js ${needed} or newer, but this is ${process.versions.node}. Install it from https://nodejs.org.\n`,
  )
  process.exit(1)
}
