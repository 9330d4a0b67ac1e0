// `npm run test:all`: runs all lab tests, slow tests and specs. It also tests the other Docker Engines and
// the packaged app, and runs the tests that need a virtual machine.
//   npm run test:all -- storage nodes          only these parts; --list prints their names
//   npm run test:all -- backups/restore.lab.ts only files whose path contains this text (must include a dot or slash)
//   npm run test:all -- nodes --grep "drain"   only tests whose name matches
//   npm run test:all -- --storage incremental  only INCREMENTAL_FILES, with this kind of storage (or full)
//   npm run test:all -- --data                 only the tests of actions that can destroy data
//   npm run test:all -- --labs 2               how many files run at a time
import { parseArgs } from 'node:util'
import { labPackages, vmPackages } from '../lab/debianPackages.ts'
import { dataJobs, engineJobs, engines, fileJob, packageJob, vmJob } from './testJobs.ts'
import { INCREMENTAL_FILES, isSelected, partOf, testFiles } from './testParts.ts'
import { parseLabCount, runQueue } from './testQueue.ts'
import { TestRun } from './testRun.ts'

const { values, positionals: selectors } = parseArgs({
  options: {
    grep: { type: 'string', short: 'g' },
    storage: { type: 'string' },
    data: { type: 'boolean', default: false },
    labs: { type: 'string', default: '5' },
    list: { type: 'boolean', default: false },
  },
  allowPositionals: true,
})
const { data, grep, storage } = values
const labs = parseLabCount(values.labs)
const files = testFiles()
const parts = [...new Set(files.map(partOf)), 'engines', 'package', 'vm'].sort()
if (values.list) {
  process.stdout.write(`${parts.join('\n')}\n`)
  process.exit(0)
}
const unknown = selectors.filter(
  (each) => !parts.includes(each) && !files.some((file) => isSelected(file, [each])),
)
if (unknown.length > 0) {
  process.stderr.write(`No part or file matches ${unknown.join(', ')}. The parts are ${parts.join(', ')}.\n`)
  process.exit(2)
}
if (storage !== undefined && storage !== 'full' && storage !== 'incremental') {
  process.stderr.write('--storage takes full or incremental.\n')
  process.exit(2)
}
if (data && (grep !== undefined || storage !== undefined)) {
  process.stderr.write('--data cannot be combined with --grep or --storage.\n')
  process.exit(2)
}
const includes = (part: string): boolean =>
  !data && grep === undefined && storage === undefined && (selectors.length === 0 || selectors.includes(part))

const run = new TestRun({
  packages: { ...labPackages, ...(includes('vm') ? vmPackages : {}) },
  // The data tests are a required check, so they fail without a lab.
  ...(data && { strict: true }),
})
const selected = files.filter((file) => isSelected(file, selectors))
const backupFiles = INCREMENTAL_FILES.filter((file) => isSelected(file, selectors))
const regularFiles = storage === undefined ? selected : backupFiles
const jobs = data
  ? dataJobs(run, selectors)
  : [
      ...(storage === 'incremental' ? [] : regularFiles.map((file) => fileJob(run, file, { grep }))),
      ...(storage === 'full'
        ? []
        : backupFiles.map((file) => fileJob(run, file, { grep, storage: 'incremental' }))),
      ...(includes('engines') ? engines.flatMap((engine) => engineJobs(run, engine)) : []),
      ...(includes('package') ? [packageJob(run)] : []),
      ...(includes('vm') ? [vmJob()] : []),
    ]
await run.installPackages()
process.stdout.write(`Running ${jobs.length} jobs, ${labs} at a time\n`)
await runQueue(run, jobs, labs)
run.end()
