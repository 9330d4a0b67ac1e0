import { existsSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Returns the path of a worker thread's bundle, or of its source file when running unbundled.
 * @param bundle the entry name in electron.vite.config.ts
 */
export const resolveWorkerFile = (bundle: string, source: string): string =>
  [`${bundle}.js`, `../${bundle}.js`]
    .map((name) => join(import.meta.dirname, name))
    .find((path) => existsSync(path)) ?? source
