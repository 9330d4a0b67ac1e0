// The entry point of the npm scripts. For example, `node scripts/run.mjs start serve` runs scripts/start.ts
// with the argument `serve`. This file is plain JavaScript, because it must also work before the
// dependencies are installed, and on a Node.js version that cannot run TypeScript.
import { setUp } from './setUp.mjs'

await setUp()
const [command] = process.argv.splice(2, 1)
await import(`./${command}.ts`)
