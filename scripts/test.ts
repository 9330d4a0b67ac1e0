// `npm test`: the checks that every change must pass. It checks types, lint and formatting, and runs the unit
// tests and the tests in e2e/shell. It also tests each page in Electron against a simulated swarm, and runs the
// tests tagged `core` on a real swarm. A failure does not stop the run. `npm run test:all` runs the other tests.
//   npm test -- --only unit,shell       only these parts: types lint format unit shell lab e2e
//   npm test -- --grep "drain"          only tests whose name contains this (in unit, shell, lab and e2e)
//   npm test -- --no-lab                skips the tests on a real swarm (by default, CI fails if none can start)
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { needsVirtualDisplay } from '../e2e/electron/display.ts'
import { filesTagged, isSpec, readSource, requirementsOf } from './testParts.ts'
import { type LabEnvironment, TestRun } from './testRun.ts'
import { check, failure, type Outcome, playwright, skipped, type SpecHosts, vitest } from './testRunners.ts'

const partNames = ['types', 'lint', 'format', 'unit', 'shell', 'lab', 'e2e'] as const
type PartName = (typeof partNames)[number]

const { only, grep, useLab } = parseOptions()
const run = new TestRun()
const part = async (name: PartName, work: () => Promise<Outcome>): Promise<void> => {
  if (only.has(name)) await run.part(name, work)
}

const prepared = only.has('lab') || only.has('e2e') ? run.installPackages() : Promise.resolve()
const bases = new Set(filesTagged('core').flatMap((file) => requirementsOf(file, readSource(file)).bases))
async function onLab(work: (env: LabEnvironment) => Promise<Outcome>): Promise<Outcome> {
  await run.makeBases(['sid', ...bases])
  return await run.withLab(async (env) => ('SWARMDECK_NO_LAB' in env ? skipped : await work(env)))
}

// Tests on a real swarm spend most of their time waiting, so they run in parallel with the other checks.
const files = filesTagged('core').filter((file) => !isSpec(file))
const core = useLab
  ? part('lab', () => onLab((env) => vitest('lab', ['lab'], { env, files, tag: 'core', grep })))
  : Promise.resolve()
// Start the unit tests first, because they take longest. They often wait for child processes, so other
// checks can run in the meantime.
const unit = prepared.then(() => part('unit', () => vitest('unit', ['node', 'renderer'], { grep })))
await Promise.all([
  // Use one type checker thread. The default of four threads duplicates work and takes twice the CPU time.
  part('types', () => check('typescript/bin/tsc', '--noEmit', '--checkers', '1')),
  part('lint', async () => {
    const oxlint = await check('oxlint/bin/oxlint', '--type-aware', '--deny-warnings')
    return oxlint.counts.failed > 0 ? oxlint : check('knip/bin/knip.js', '--no-progress')
  }),
  part('format', () => check('prettier/bin/prettier.cjs', '--check', '--log-level', 'warn', '.')),
])
await Promise.all([testBuild(), unit, core])
run.end()

/** Builds the app, then runs the tests that need the build. */
async function testBuild(): Promise<void> {
  if (!only.has('shell') && !only.has('e2e')) return
  try {
    await Promise.all([run.build(), only.has('e2e') ? run.specHosts() : null])
  } catch (error) {
    return await run.part('build', () => Promise.resolve(failure(String(error))))
  }
  await part('shell', () => vitest('shell', ['shell'], { grep }))
  if (only.has('e2e')) await runSpecs(await run.specHosts())
}

/**
 * Runs the Playwright tests. The group that uses the simulated swarm starts immediately. The group that needs
 * a real swarm waits for Vitest's lab tests to finish.
 */
async function runSpecs(hosts: SpecHosts): Promise<void> {
  // Without virtual displays, run one spec at a time, because parallel windows would share focus and the clipboard.
  const workers = needsVirtualDisplay() ? Math.min(availableParallelism(), 4) : 1
  await Promise.all([
    part('e2e', () => playwright('demo', hosts, { tag: 'core', engine: 'demo', grep, show: true, workers })),
    useLab
      ? core.then(() =>
          run.part('e2e lab', () =>
            onLab((env) => playwright('smoke', hosts, { tag: 'core', engine: 'lab', grep, show: true, env })),
          ),
        )
      : null,
  ])
}

function parseOptions(): { only: ReadonlySet<PartName>; grep: string | undefined; useLab: boolean } {
  const { values } = parseArgs({
    options: {
      only: { type: 'string' },
      grep: { type: 'string', short: 'g' },
      'no-lab': { type: 'boolean' },
    },
    strict: true,
  })
  const requested: readonly string[] = values.only?.split(',') ?? partNames
  const unknown = requested.filter((each) => !partNames.some((name) => name === each))
  if (unknown.length > 0) {
    process.stderr.write(
      `Unknown value for --only: ${unknown.join(', ')}. Valid values: ${partNames.join(', ')}. To list other tests: npm run test:all -- --list\n`,
    )
    process.exit(2)
  }
  return {
    only: new Set(partNames.filter((name) => requested.includes(name))),
    grep: values.grep,
    useLab: !values['no-lab'],
  }
}
