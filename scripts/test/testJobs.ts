// Defines the jobs of the test queue. Each test file that needs a swarm gets a new swarm, so that a file cannot
// affect later files. Starting a swarm takes only seconds.
import { basename } from 'node:path'
import { needsVirtualDisplay } from '../../e2e/electron/display.ts'
import { isOnPath } from '../lab/debianPackages.ts'
import { root } from '../nodeVersion.mjs'
import { run as runProgram } from '../processes.ts'
import { applyExitCode, parseSummary } from './testReports.ts'
import { filesTagged, isSelected, isSpec, readSource, requirementsOf } from './testParts.ts'
import type { TestJob } from './testQueue.ts'
import type { LabEnvironment, TestRun } from './testRun.ts'
import { type Outcome, playwright, skipped, vitest } from './testRunners.ts'

/** The engines that `npm run test:all -- engines` covers in addition to the default lab. */
export const engines = [
  { name: 'mixed', systems: ['sid', 'trixie', 'sid-overlay2'] },
  { name: '20.10', systems: ['local'] },
] as const
type Engine = (typeof engines)[number]

/**
 * These files run alone. Traefik has two seconds to stop routing to a task that is shutting down, and can miss
 * that deadline if other jobs saturate the CPU.
 */
const TIMING_SENSITIVE_FILES = ['e2e/lab/apps/traefik.lab.ts', 'e2e/lab/cli/noDowntime.lab.ts']

interface FileOptions {
  readonly tag?: string
  readonly grep?: string | undefined
  readonly engine?: Engine
  /** The kind of backups that src/testing/backups/labDestination.ts sets up. The default is full backups. */
  readonly storage?: 'incremental'
}

export function fileJob(
  run: TestRun,
  file: string,
  { engine, storage, ...filter }: FileOptions = {},
): TestJob {
  const source = readSource(file)
  const { lab, bases } = requirementsOf(file, source)
  const variant = [filter.tag, filter.grep, engine?.name, storage].filter(Boolean).join(', ')
  const name = variant === '' ? file : `${file} (${variant})`
  const report = name.replaceAll(/[^\w.]+/g, '-').slice(0, 200)

  const runFile = async (env: LabEnvironment): Promise<Outcome> => {
    const options = { ...filter, env: { ...env, SWARMDECK_BACKUP_STORAGE: storage ?? 'full' }, files: [file] }
    if (!isSpec(file)) return await vitest(report, ['lab', 'slow'], options)
    return await withDisplay(async () => playwright(report, await run.specHosts(), options))
  }
  return {
    name,
    // Estimate one second per line of the test file. Use three seconds per line if it starts labs or databases.
    estimatedSeconds: source.split('\n').length * (lab === 'own' || bases.length > 0 ? 3 : 1),
    slots: TIMING_SENSITIVE_FILES.includes(file) ? Number.MAX_SAFE_INTEGER : 1,
    run: async () => {
      if (storage === 'incremental' && !isOnPath('micromamba')) return skipped
      if (isSpec(file)) await run.build()
      if (lab === 'none') return await runFile({})
      await run.makeBases(['sid', ...bases])
      return await (lab === 'own' ? runFile(await run.allowOwnLabs()) : run.withLab(runFile, engine?.systems))
    },
  }
}

/**
 * Returns the jobs that test one engine: the tests tagged `core` and the REST API workflow tests. Test
 * files that start their own swarm are left out, because that swarm would not use the requested engine.
 */
export const engineJobs = (run: TestRun, engine: Engine): TestJob[] => [
  ...filesTagged('core')
    .filter((file) => requirementsOf(file, readSource(file)).lab === 'provided')
    .map((file) => fileJob(run, file, { tag: 'core', engine })),
  fileJob(run, 'e2e/lab/rest/workflows.lab.ts', { engine }),
]

/** The tests of actions that can destroy data. */
export const dataJobs = (run: TestRun, selectors: readonly string[] = []): TestJob[] => [
  ...filesTagged('data')
    .filter((file) => isSelected(file, selectors))
    .map((file) => fileJob(run, file, { tag: 'data' })),
  ...filesTagged('incrementalData')
    .filter((file) => isSelected(file, selectors))
    .map((file) => fileJob(run, file, { tag: 'incrementalData', storage: 'incremental' })),
]

export const packageJob = (run: TestRun): TestJob => ({
  name: 'package',
  estimatedSeconds: 500,
  run: async () => {
    await Promise.all([run.build(), run.specHosts(), run.makeBases(['sid', 'server'])])
    const env = await run.allowOwnLabs()
    return await withDisplay(() => runScript('testPackage', { env }))
  },
})

/** Takes three worker slots, because the VM uses a whole core at a high priority. */
export const vmJob = (files: readonly string[] = []): TestJob => ({
  name: files.length === 0 ? 'vm' : `vm (${files.map((file) => basename(file)).join(', ')})`,
  estimatedSeconds: 2400,
  slots: 3,
  run: () => runScript('testVm', { args: files }),
})

export async function runScript(
  script: string,
  { args = [], env }: { readonly args?: readonly string[]; readonly env?: LabEnvironment },
): Promise<Outcome> {
  const { code, output, stdout } = await runProgram(
    process.execPath,
    ['scripts/run.mjs', `test/${script}`, ...args],
    {
      cwd: root,
      env: { ...process.env, ...env },
    },
  )
  return { counts: applyExitCode(code, parseSummary(stdout)), output }
}

let displayFree: Promise<unknown> = Promise.resolve()

/** On a real display, runs jobs one at a time. Parallel windows would compete for focus and the clipboard. */
function withDisplay(work: () => Promise<Outcome>): Promise<Outcome> {
  if (needsVirtualDisplay()) return work()
  const outcome = displayFree.then(work, work)
  displayFree = outcome
  return outcome
}
