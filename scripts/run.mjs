// Entry point of the npm scripts: `node scripts/run.mjs test --only e2e` runs scripts/test.ts with the other arguments.
// Plain JavaScript, because packages and a new enough Node may be missing.
import { setUp } from './setUp.mjs'

await setUp()
const [command] = process.argv.splice(2, 1)
await import(`./${command}.ts`)
