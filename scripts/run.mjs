// The entry point of the npm scripts. For example, `node scripts/run.mjs test --only e2e` runs scripts/test.ts
// with the arguments `--only e2e`. This file is plain JavaScript, because it must also work before the
// dependencies are installed, and on a Node.js version that cannot run TypeScript.
import { setUp } from './setUp.mjs'

await setUp()
const [command] = process.argv.splice(2, 1)
await import(`./${command}.ts`)
