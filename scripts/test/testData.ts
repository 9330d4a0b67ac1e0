// `npm run test:data`: runs the tests tagged `data` on a real swarm. Each action that can destroy data has such
// a test. This check is required, so it fails if no test swarm can be started.
//   npm run test:data -- restore     only files whose path contains this
//   npm run test:data -- --labs 1    how many files run at a time
import { parseArgs } from 'node:util'
import { fileJob } from './testJobs.ts'
import { filesTagged } from './testParts.ts'
import { parseLabCount, runQueue } from './testQueue.ts'
import { TestRun } from './testRun.ts'

const { values, positionals: filters } = parseArgs({
  options: { labs: { type: 'string', default: '3' } },
  allowPositionals: true,
})
const labs = parseLabCount(values.labs)

const run = new TestRun({ strict: true })
const findFiles = (tag: string): string[] =>
  filesTagged(tag).filter((file) => filters.length === 0 || filters.some((filter) => file.includes(filter)))
const jobs = [
  ...findFiles('data').map((file) => fileJob(run, file, { tag: 'data' })),
  ...findFiles('incrementalData').map((file) =>
    fileJob(run, file, { tag: 'incrementalData', storage: 'incremental' }),
  ),
]
await runQueue(run, jobs, labs)
run.end()
