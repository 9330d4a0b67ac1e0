// `npm test`, what every change has to pass: types, lint, format, all unit tests, the shell, an Electron spec for each page
// on the demo engine, and the core on a real swarm. All of it runs even when something fails. Everything else: `npm run test:all`.
//   npm test -- --only unit,shell       some parts: types lint format unit shell lab e2e
//   npm test -- --grep "drain"          only tests whose name has this in it (of unit, shell, lab and e2e)
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { needsVirtualDisplay } from '../e2e/electron/display.ts'
import { labFilesTagged } from './testParts.ts'
import { TestRun } from './testRun.ts'
import { check, type Outcome, playwright, type SpecHosts, vitest } from './testRunners.ts'

const partNames = ['types', 'lint', 'format', 'unit', 'shell', 'lab', 'e2e'] as const
type PartName = (typeof partNames)[number]

const { only, grep } = options()
const run = new TestRun()
const part = async (name: PartName, work: () => Promise<Outcome>): Promise<void> => {
  if (only.has(name)) await run.part(name, work)
}

// Tests on the lab mostly wait for the swarm, so they run beside everything else.
const prepared = only.has('lab') || only.has('e2e') ? run.prepare() : Promise.resolve()
const lab = prepared.then(() => (only.has('lab') || only.has('e2e') ? run.lab() : {}))
const specHosts = only.has('e2e') ? prepared.then(() => run.specHosts()) : null
const core = part('lab', async () => {
  const env = await lab
  if ('SWARMDECK_NO_LAB' in env) return run.skipped('lab', 'there is none')
  return await vitest('lab', ['lab', 'machines'], { env, files: labFilesTagged('core'), tag: 'core', grep })
})
// The longest part starts first. It often waits for programs that it started, and the other parts use that time.
const unit = prepared.then(() => part('unit', () => vitest('unit', ['node', 'renderer'], { grep })))
await Promise.all([
  // Each additional checker repeats much of the work: the default of four takes twice the CPU time.
  part('types', () => check('typescript/bin/tsc', '--noEmit', '--checkers', '1')),
  part('lint', () => check('oxlint/bin/oxlint', '--type-aware', '--deny-warnings')),
  part('format', () => check('prettier/bin/prettier.cjs', '--check', '--log-level', 'warn', '.')),
])
await Promise.all([built(), unit, core])
run.end()

/** What needs the built program. */
async function built(): Promise<void> {
  if (!only.has('shell') && !only.has('e2e')) return
  const failure = await run.build()
  if (failure !== null) return await run.part('build', () => Promise.resolve(failure))
  await part('shell', () => vitest('shell', ['shell'], { grep }))
  if (specHosts !== null) await specs(await specHosts)
}

/** Those on the demo engine beside those on the lab, once its other tests are through. */
async function specs(hosts: SpecHosts): Promise<void> {
  // Windows on one display would take the focus and the clipboard from each other.
  const workers = needsVirtualDisplay() ? Math.min(availableParallelism(), 4) : 1
  await Promise.all([
    part('e2e', () => playwright('demo', hosts, { tag: 'demo', grep, show: true, workers })),
    core.then(() =>
      part('e2e', async () => playwright('smoke', hosts, { tag: 'smoke', grep, show: true, env: await lab })),
    ),
  ])
}

function options(): { only: ReadonlySet<PartName>; grep: string | undefined } {
  const { values } = parseArgs({
    options: { only: { type: 'string' }, grep: { type: 'string', short: 'g' } },
    strict: true,
  })
  const asked: readonly string[] = values.only?.split(',') ?? partNames
  const unknown = asked.filter((each) => !partNames.some((name) => name === each))
  if (unknown.length > 0) {
    process.stderr.write(
      `--only takes ${partNames.join(', ')}; not ${unknown.join(', ')}. Other tests: npm run test:all -- --list\n`,
    )
    process.exit(2)
  }
  return { only: new Set(partNames.filter((name) => asked.includes(name))), grep: values.grep }
}
