// `npm run test:engines`: runs the tests tagged `core` and the REST API workflow tests on the engines that differ
// from the default lab.
//   npm run test:engines -- mixed       only these engines
//   npm run test:engines -- --labs 1    how many files run at a time
import { parseArgs } from 'node:util'
import { engineJobs, engines } from './testJobs.ts'
import { parseLabCount, runQueue } from './testQueue.ts'
import { TestRun } from './testRun.ts'

const { values, positionals: names } = parseArgs({
  options: { labs: { type: 'string', default: '3' } },
  allowPositionals: true,
})
const labs = parseLabCount(values.labs)
const selected = engines.filter(({ name }) => names.length === 0 || names.includes(name))
if (selected.length < names.length) {
  process.stderr.write(`test:engines takes ${engines.map(({ name }) => name).join(', ')}\n`)
  process.exit(2)
}

const run = new TestRun({ strict: true })
await runQueue(
  run,
  selected.flatMap((engine) => engineJobs(run, engine)),
  labs,
)
run.end()
