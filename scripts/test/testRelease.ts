// `npm run test:release`: the check before a release. It fails if the lab, the VM or Electron is unavailable.
// A failure does not stop the run.
//   npm run test:release -- --labs 2    how many files run at a time
import { parseArgs } from 'node:util'
import { vmPackages } from '../lab/debianPackages.ts'
import { dataJobs, fileJob, packageJob, runScript, vmJob } from './testJobs.ts'
import { partOf, testFiles } from './testParts.ts'
import { parseLabCount, runQueue } from './testQueue.ts'
import { TestRun } from './testRun.ts'
import { failIfSkipped } from './testRunners.ts'

const { values } = parseArgs({ options: { labs: { type: 'string', default: '4' } } })
const labs = parseLabCount(values.labs)

// Each seeded test uses its default seed, so that the check is repeatable.
delete process.env['SEED']

const run = new TestRun({ strict: true, packages: vmPackages })
const jobs = [
  // These files are short but slow, so the usual estimate would start them too late.
  ...[
    fileJob(run, 'e2e/lab/cli/projectChanges.lab.ts', { grep: 'through 30 changes' }),
    ...testFiles().flatMap((file) => (partOf(file) === 'livedIn' ? fileJob(run, file) : [])),
  ].map((job) => ({ ...job, estimatedSeconds: 1800 })),
  ...dataJobs(run),
  fileJob(run, 'e2e/specs/tutorial.spec.ts'),
  fileJob(run, 'e2e/specs/firstSwarm.spec.ts'),
  fileJob(run, 'e2e/specs/stacks/composeProject.spec.ts'),
  fileJob(run, 'e2e/specs/stacks/convertProject.spec.ts'),
  fileJob(run, 'e2e/lab/problems/existingSwarm.lab.ts'),
  vmJob(['e2e/lab/storage/shares.vm.ts', 'e2e/lab/nodes/routingMesh.vm.ts']),
  packageJob(run),
].map((job) => ({ ...job, run: () => job.run().then(failIfSkipped) }))

await run.installPackages()
console.log(`Running test:full, and then ${jobs.length} jobs, ${labs} at a time`)
// This step runs first and alone, because it empties test-results and uses every core.
await run.part('test:full', () => runScript('test', { args: ['--only', 'full'] }))
await runQueue(run, jobs, labs)
run.end(`The release check took ${(process.uptime() / 60).toFixed(1)} minutes.`)
