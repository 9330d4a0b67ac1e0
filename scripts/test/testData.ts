// `npm run test:data`: runs the tests tagged `data` on a real swarm. Each action that can destroy data has such
// a test. This check is required, so it fails if no test swarm can be started.
//   npm run test:data -- restore     only jobs whose name contains this
//   npm run test:data -- --labs 1    how many files run at a time
import { parseArgs } from 'node:util'
import { dataJobs } from './testJobs.ts'
import { parseLabCount, runQueue } from './testQueue.ts'
import { TestRun } from './testRun.ts'

const { values, positionals: filters } = parseArgs({
  options: { labs: { type: 'string', default: '3' } },
  allowPositionals: true,
})
const labs = parseLabCount(values.labs)

const run = new TestRun({ strict: true })
const jobs = dataJobs(run).filter(
  ({ name }) => filters.length === 0 || filters.some((filter) => name.includes(filter)),
)
await runQueue(run, jobs, labs)
run.end()
