// `npm run test:engines`: runs the tests tagged `core` and the REST API workflow tests on each supported Docker
// version.
//   npm run test:engines -- 28.5        only these engines
//   npm run test:engines -- --labs 1    how many files run at a time
import { parseArgs } from 'node:util'
import { labBasePackages } from './debianPackages.ts'
import { engineJobs, engines } from './testJobs.ts'
import { parseLabCount, runQueue } from './testQueue.ts'
import { TestRun } from './testRun.ts'

const { values, positionals: versions } = parseArgs({
  options: { labs: { type: 'string', default: '3' } },
  allowPositionals: true,
})
const labs = parseLabCount(values.labs)
const selected = engines.filter(({ version }) => versions.length === 0 || versions.includes(version))
if (selected.length < versions.length) {
  process.stderr.write(`test:engines takes ${engines.map(({ version }) => version).join(', ')}\n`)
  process.exit(2)
}

const run = new TestRun({ packages: labBasePackages, strict: true })
await runQueue(
  run,
  selected.flatMap((engine) => engineJobs(run, engine)),
  labs,
)
run.end()
