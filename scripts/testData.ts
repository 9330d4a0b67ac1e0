// `npm run test:data`: the lab tests tagged `data`, one for each action that can destroy data. It is a gate, so nothing is skipped.
//   npm run test:data -- restore     only files whose path contains this
//   npm run test:data -- --labs 1    on fewer labs than three
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { root } from './nodeVersion.mjs'
import { none } from './reports.ts'
import { labFilesTagged } from './testParts.ts'
import { type LabEnvironment, TestRun } from './testRun.ts'
import { type Outcome, vitest } from './testRunners.ts'

const { values, positionals: filters } = parseArgs({
  options: { labs: { type: 'string', default: '3' } },
  allowPositionals: true,
})
if (!/^[1-3]$/.test(values.labs)) {
  process.stderr.write('--labs takes 1, 2 or 3.\n')
  process.exit(2)
}

const readSource = (file: string): string => readFileSync(join(root, file), 'utf8')
const needsDatabases = (file: string): boolean => readSource(file).includes("'databases'")
const failure = (output: string): Outcome => ({ counts: { ...none, failed: 1 }, output })

// Files with databases take longest, so they start first. Each lab takes the next file when it is free.
const queue = labFilesTagged('data')
  .filter((file) => filters.length === 0 || filters.some((filter) => file.includes(filter)))
  .toSorted((a, b) => Number(needsDatabases(b)) - Number(needsDatabases(a)))

const run = new TestRun()
if (queue.length === 0) {
  await run.part('data', () => Promise.resolve(failure('No matching lab test has the tag "data".')))
} else {
  await run.prepare({ debootstrap: true })
  const needsNewer = queue.some((file) => readSource(file).includes("'databases', 'newer'"))
  await Promise.all([run.makeBases(['databases']), run.makeBases(needsNewer ? ['databases-newer'] : [])])
  await Promise.all(Array.from({ length: Math.min(Number(values.labs), queue.length) }, runOnNewLab))
}
run.end()

async function runOnNewLab(): Promise<void> {
  const env = await run.lab()
  const noLab = env['SWARMDECK_NO_LAB']
  if (noLab !== undefined)
    return await run.part('lab', () => Promise.resolve(failure(`The data tests need a lab: ${noLab}`)))
  while (true) {
    const file = queue.shift()
    if (file === undefined) return
    await run.part(file, () => runFile(file, env))
  }
}

async function runFile(file: string, env: LabEnvironment): Promise<Outcome> {
  const report = `data-${file.replaceAll('/', '-')}`
  const outcome = await vitest(report, ['lab', 'machines', 'badDays'], { env, files: [file], tag: 'data' })
  const { passed, failed } = outcome.counts
  return passed + failed > 0 ? outcome : failure(`${outcome.output}\nNo test tagged "data" ran in ${file}.`)
}
