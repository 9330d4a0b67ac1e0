// Where the program of a thread lies.
import { existsSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Beside the bundles, or where the sources run as they are.
 * @param bundle its name in electron.vite.config.ts @param source its own file
 */
export const threadFile = (bundle: string, source: string): string =>
  [`${bundle}.js`, `../${bundle}.js`]
    .map((name) => join(import.meta.dirname, name))
    .find((path) => existsSync(path)) ?? source
