// `npm test`: the checks to run before each push. It checks types, lint and formatting, and runs the unit tests,
// the tests in e2e/shell, and the main workflow in Electron on a real swarm. A failure does not stop the run.
//   npm test -- --only unit,shell       only these parts: types lint format unit shell workflow
//   npm test -- --only lab,e2e          the lab tests and specs tagged `core`; same as `npm run test:core`
//   npm test -- --grep "drain"          only tests whose name contains this
//   npm test -- --no-lab                skips the tests on a real swarm (by default, CI fails if none can start)
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { needsVirtualDisplay } from '../../e2e/electron/display.ts'
import { findChangedCode } from './changedCode.ts'
import { root } from '../nodeVersion.mjs'
import { filesTagged, isSpec, readSource, requirementsOf } from './testParts.ts'
import { type LabEnvironment, TestRun } from './testRun.ts'
import { check, failure, type Outcome, playwright, skipped, vitest } from './testRunners.ts'

const defaultParts = ['types', 'lint', 'format', 'unit', 'shell', 'workflow'] as const
const partNames = [...defaultParts, 'lab', 'e2e'] as const
type PartName = (typeof partNames)[number]

const MAIN_WORKFLOW = 'e2e/specs/mainWorkflow.spec.ts'

const { only, grep, useLab } = parseOptions()
const run = new TestRun()
const part = async (name: PartName, work: () => Promise<Outcome>): Promise<void> => {
  if (only.has(name)) await run.part(name, work)
}

// Some unit tests use the lab's programs if they are installed.
const prepared = (['workflow', 'lab', 'e2e'] as const).some((name) => only.has(name))
  ? run.installPackages()
  : Promise.resolve()
const coreFiles = filesTagged('core')
const labFiles = coreFiles.filter((file) => !isSpec(file))
const labTests = useLab
  ? part('lab', () =>
      onLab(labFiles, (env) => vitest('lab', ['lab'], { env, files: labFiles, tag: 'core', grep })),
    )
  : Promise.resolve()
await Promise.all([
  labTests,
  prepared.then(() => part('unit', () => vitest('unit', ['node', 'integration', 'renderer'], { grep }))),
  testBuild(),
  // Use one type checker thread. The default of four threads duplicates work and takes twice the CPU time.
  part('types', () => check('typescript/bin/tsc', '--noEmit', '--checkers', '1')),
  part('lint', lint),
  part('format', () => check('oxfmt/bin/oxfmt', '--check')),
])
run.end()

/** The rules that need types are slow, so they check only the changed files. `npm run lint` checks all files. */
async function lint(): Promise<Outcome> {
  const changed = await findChangedCode(root)
  const oxlint = (...args: string[]) => check('oxlint/bin/oxlint', '--deny-warnings', ...args)
  let outcome = await (changed === null ? oxlint('--type-aware') : oxlint())
  if (outcome.counts.failed === 0 && changed?.length) outcome = await oxlint('--type-aware', ...changed)
  if (outcome.counts.failed > 0) return outcome
  return await check('knip/bin/knip.js', '--no-progress', '--cache')
}

/** Builds the app, then runs the tests that need the build. */
async function testBuild(): Promise<void> {
  const hasSpecs = only.has('e2e') || (only.has('workflow') && useLab)
  if (!only.has('shell') && !hasSpecs) return
  try {
    await Promise.all([run.build(), hasSpecs ? run.specHosts() : null])
  } catch (error) {
    return await run.part('build', () => Promise.resolve(failure(String(error))))
  }
  await part('shell', () => vitest('shell', ['shell'], { grep }))
  if (useLab) await part('workflow', () => runLabSpecs('workflow', [MAIN_WORKFLOW]))
  if (!only.has('e2e')) return
  const hosts = await run.specHosts()
  // Without virtual displays, run one spec at a time, because parallel windows would share focus and the clipboard.
  const workers = needsVirtualDisplay() ? Math.min(availableParallelism(), 4) : 1
  await Promise.all([
    run.part('e2e', () =>
      playwright('demo', hosts, { tag: 'core', engine: 'demo', grep, show: true, workers }),
    ),
    useLab
      ? labTests.then(() => run.part('e2e lab', () => runLabSpecs('smoke', coreFiles.filter(isSpec))))
      : null,
  ])
}

async function runLabSpecs(name: string, files: readonly string[]): Promise<Outcome> {
  const hosts = await run.specHosts()
  return await onLab(files, (env) =>
    playwright(name, hosts, { files, tag: 'core', engine: 'lab', grep, show: true, env }),
  )
}

async function onLab(
  files: readonly string[],
  work: (env: LabEnvironment) => Promise<Outcome>,
): Promise<Outcome> {
  const bases = new Set(files.flatMap((file) => requirementsOf(file, readSource(file)).bases))
  await run.makeBases(['sid', ...bases])
  return await run.withLab(async (env) => ('SWARMDECK_NO_LAB' in env ? skipped : await work(env)))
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
  const requested: readonly string[] = values.only?.split(',') ?? defaultParts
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
