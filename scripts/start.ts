// `npm start [-- --demo --data DIR]`: rebuilds if necessary, then runs the `swarmdeck` command.
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { buildOrExit } from './ensureBuilt.ts'
import { root } from './nodeVersion.mjs'

await buildOrExit()
await import(pathToFileURL(join(root, 'out', 'main', 'cli.js')).href)
