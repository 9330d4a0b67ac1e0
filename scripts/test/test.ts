// `npm test` and `npm run test:full`. A failure does not stop the run.
//   npm test -- --only types,unit         only these parts, which testSelection.ts lists
//   npm test -- --only core               the lab tests and specs tagged `core`
//   npm test -- --grep "drain"            only tests whose name contains this
//   npm run test:full -- --skip quick     only the parts that `npm test` leaves out
//   npm run test:full -- --no-lab         skips the tests on a real swarm (by default, CI fails if none can start)
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { needsVirtualDisplay } from '../../e2e/electron/display.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { filesTagged, isSpec, readSource, requirementsOf } from './testParts.ts'
import { type LabEnvironment, TestRun } from './testRun.ts'
import { check, failure, type Outcome, playwright, skipped, vitest } from './testRunners.ts'
import { needsSystemPackages, OMITTED_PARTS, type PartName, selectParts } from './testSelection.ts'

const MAIN_WORKFLOW = 'e2e/specs/mainWorkflow.spec.ts'
const PROGRESS_INTERVAL_MS = 10_000

const { only, isDefault, grep, useLab } = parseOptions()
const run = new TestRun()
/** The running parts, each with its progress. */
const running = new Map<PartName, string>()
const part = async (name: PartName, work: () => Promise<Outcome>): Promise<void> => {
  if (!only.has(name)) return
  running.set(name, name)
  await run.part(name, work)
  running.delete(name)
}
const vitestPart = (name: PartName, projects: readonly string[]): Promise<void> =>
  part(name, () =>
    vitest(name, projects, { grep, onProgress: (text) => running.set(name, `${name} (${text})`) }),
  )

console.log(`Running ${[...only].join(', ')}`)
setInterval(() => {
  if (running.size > 0)
    console.log(`     ${Math.round(process.uptime())} s: ${[...running.values()].join(', ')}`)
}, PROGRESS_INTERVAL_MS).unref()

const prepared = needsSystemPackages(only) ? run.installPackages() : Promise.resolve()
const coreFiles = filesTagged('core')
const labFiles = coreFiles.filter((file) => !isSpec(file))
const labTests = useLab
  ? part('lab', () =>
      onLab(labFiles, (env) => vitest('lab', ['lab'], { env, files: labFiles, tag: 'core', grep })),
    )
  : Promise.resolve()
await Promise.all([
  labTests,
  prepared
    .then(() => vitestPart('unit', ['node', 'pages']))
    .then(() => vitestPart('integration', ['integration', 'renderer'])),
  testBuild(),
  // Use one type checker thread. The default of four threads duplicates work and takes twice the CPU time.
  part('types', () => check('typescript/bin/tsc', '--noEmit', '--checkers', '1')),
  part('lint', () => check('oxlint/bin/oxlint', '--deny-warnings')),
  part('fullLint', lintFully),
  part('format', () => check('oxfmt/bin/oxfmt', '--check')),
])
run.end(isDefault ? OMITTED_PARTS : '')

async function lintFully(): Promise<Outcome> {
  const outcome = await check('oxlint/bin/oxlint', '--deny-warnings', '--type-aware')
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
  await vitestPart('shell', ['shell'])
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
      ? labTests.then(() =>
          run.part('e2e lab', () =>
            runLabSpecs(
              'smoke',
              coreFiles.filter((file) => isSpec(file) && file !== MAIN_WORKFLOW),
            ),
          ),
        )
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

function parseOptions() {
  try {
    const { values } = parseArgs({
      options: {
        only: { type: 'string' },
        skip: { type: 'string' },
        grep: { type: 'string', short: 'g' },
        'no-lab': { type: 'boolean' },
      },
    })
    return {
      only: selectParts(values),
      isDefault: values.only === undefined,
      grep: values.grep,
      useLab: !values['no-lab'],
    }
  } catch (error) {
    console.error(errorMessage(error))
    return process.exit(2)
  }
}
