// `npm run test:all -- --chaos`: runs random actions on a test swarm while injecting failures. After each step, it
// checks that no data was lost.
//   npm run test:all -- --chaos --seed 7 --minutes 10     stops starting new steps after 10 minutes
//   npm run test:all -- --chaos --seed 7 --steps 12       replays the first 12 steps; with --list, only prints them
//   --only restore,rule    skips steps of other kinds        --keep-going    continues after a violation
//   --app FOLDER           tests the build in another checkout
//   --destination incremental    backs up to S3 with restic instead of to a folder
//
// The test starts its own lab, and drives the built browser host through REST. Meanwhile, clients write to a pinned
// volume, an unpinned volume, a host folder and PostgreSQL. Each step runs one action from e2e/chaos/actions, and about
// half of the steps inject a failure. e2e/chaos/invariants.ts lists what must hold afterward.
// Every volume starts with an old copy on another node, and the actions use the dialogs' presets.
// Shares, SSH destinations and full backups on S3 are not covered.
//
// Each run prints the command that replays it. The steps repeat exactly, but their timing does not. A failed run saves
// Swarmdeck's log in test-results. Up to eight runs can share a machine.
import { randomInt } from 'node:crypto'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { z } from 'zod'
import { Destination, destinationKinds } from '../../e2e/chaos/destination.ts'
import { Lab } from '../../e2e/chaos/lab.ts'
import { actionKindNames, describeStep, planSteps } from '../../e2e/chaos/plan.ts'
import { StepRunner } from '../../e2e/chaos/runStep.ts'
import { setUp } from '../../e2e/chaos/scenario.ts'
import type { Step } from '../../e2e/chaos/step.ts'
import { Swarmdeck } from '../../e2e/chaos/swarmdeck.ts'
import { installMissing } from '../lab/debianPackages.ts'
import { buildOrExit } from '../ensureBuilt.ts'
import { makeBase, startLab, whyNoLab } from '../lab/labControl.ts'
import { root } from '../nodeVersion.mjs'
import { stopAll } from '../processes.ts'
import { formatSummary } from './testReports.ts'

/** Aborts the run if the setup or a step hangs. Normally, a shorter timeout inside the step fires first. */
const HANG_TIMEOUT_MS = 20 * 60_000

const options = readOptions()
const { seed, only } = options
if (options.list) {
  for (const step of chosenSteps(options.steps ?? 30)) console.log(describeStep(step))
  process.exit(0)
}

const app = resolve(process.env['INIT_CWD'] ?? '.', options.app ?? root)
if (options.app === undefined) await buildOrExit()
if (!existsSync(join(app, 'out', 'main', 'headless.js')))
  fail(`${app} has no build. Run "npm run build" there.`)
const missingPackages = await installMissing()
const noLab = await whyNoLab()
if (noLab !== null) fail(`The chaos test needs a lab: ${noLab} ${missingPackages ?? ''}`)

console.log(`Seed ${seed}. Starting the lab …`)
await makeBase('databases')
const runningLab = await startLab({ name: 'chaos', range: 220 })
const lab = new Lab(runningLab)
const swarmdeck = new Swarmdeck(lab, app)
const counts = { passed: 0, failed: 0, skipped: 0 }
const outcomes: string[] = []
let writes = 0
let lastStep = 0
let startedAt = Date.now()

process.on('exit', () => {
  stopAll()
  void swarmdeck.kill()
  if (counts.failed > 0) saveLog()
  runningLab.down()
  printSummary()
})
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(130))
const watchdog = setTimeout(
  () => abort(`No progress for ${HANG_TIMEOUT_MS / 60_000} minutes.`),
  HANG_TIMEOUT_MS,
)

await runSteps().catch((error: unknown) => abort(String(error)))
process.exit(counts.failed === 0 && counts.passed > 0 ? 0 : 1)

function* chosenSteps(count: number): Generator<Step> {
  for (const step of planSteps(seed, options.destination)) {
    if (Number(step.id) > count) return
    if (only === undefined || only.includes(step.kind)) yield step
  }
}

async function runSteps(): Promise<void> {
  const destination = await Destination.open(lab, options.destination)
  const runner = new StepRunner(lab, swarmdeck, destination, await setUp(lab, swarmdeck, destination))
  startedAt = Date.now()
  const minutes = options.minutes ?? (options.steps === undefined ? 10 : Infinity)
  const shouldStop = (): boolean => counts.failed > 0 && !options['keep-going']
  for (const step of chosenSteps(options.steps ?? Infinity)) {
    if (shouldStop() || Date.now() - startedAt > minutes * 60_000) return
    lastStep = Number(step.id)
    const prerequisites = step.action.prerequisites?.(runner.context(step)) ?? []
    for (const [index, action] of prerequisites.entries()) {
      const id = `${step.id}${'abc'.charAt(index)}`
      if (!shouldStop()) await runStep(runner, { id, kind: step.kind, action, failure: null })
    }
    if (!shouldStop()) await runStep(runner, step)
  }
}

async function runStep(runner: StepRunner, step: Step): Promise<void> {
  watchdog.refresh()
  console.log(`${new Date(Date.now() - startedAt).toISOString().slice(11, 19)} ${describeStep(step)}`)
  const { outcome, violations, notes, acknowledgedWrites } = await runner.run(step)
  const details = [
    `${outcome.status} ${outcome.detail}`,
    ...notes,
    ...violations.map(({ invariant, detail }) => `VIOLATION ${invariant}: ${detail}`),
  ]
  for (const line of details) console.log(`           ${line}`)
  counts[violations.length === 0 ? 'passed' : 'failed'] += 1
  outcomes.push(outcome.status)
  writes += acknowledgedWrites
}

function printSummary(): void {
  const tally = [...Map.groupBy(outcomes, (status) => status)].map(
    ([status, all]) => `${all.length} ${status}`,
  )
  console.log(`\n${writes} acknowledged writes. Actions: ${tally.join(', ') || 'none'}.`)
  const replay = [
    `--seed ${seed} --steps ${Math.max(lastStep, 1)}`,
    ...(options.destination === 'folder' ? [] : [`--destination ${options.destination}`]),
    ...(only === undefined ? [] : [`--only ${only.join(',')}`]),
    ...(options['keep-going'] ? ['--keep-going'] : []),
    ...(options.app === undefined ? [] : [`--app ${app}`]),
  ]
  console.log(`Replay: npm run test:all -- --chaos ${replay.join(' ')}\n${formatSummary(counts)}`)
}

function saveLog(): void {
  const folder = join(root, 'test-results')
  const file = join(folder, `chaos-${seed}-${process.pid}.log`)
  mkdirSync(folder, { recursive: true })
  writeFileSync(file, swarmdeck.log())
  console.log(`\nSwarmdeck's log: ${file}`)
}

function abort(reason: string): never {
  counts.failed += 1
  return fail(`The run cannot continue. ${reason}`)
}

function fail(message: string, code = 1): never {
  console.error(message)
  process.exit(code)
}

function readOptions() {
  const text = { type: 'string' } as const
  const flag = { type: 'boolean', default: false } as const
  const schema = z.object({
    seed: z.coerce.number().int().nonnegative().default(randomInt(1_000_000)),
    minutes: z.coerce.number().positive().optional(),
    steps: z.coerce.number().int().positive().optional(),
    only: z
      .string()
      .transform((list) => list.split(','))
      .pipe(z.array(z.enum(actionKindNames)))
      .optional(),
    destination: z.enum(destinationKinds).default('folder'),
    app: z.string().optional(),
    list: z.boolean(),
    'keep-going': z.boolean(),
  })
  try {
    const accepted = {
      seed: text,
      minutes: text,
      steps: text,
      only: text,
      destination: text,
      app: text,
      list: flag,
      'keep-going': flag,
    }
    return schema.parse(parseArgs({ options: accepted }).values)
  } catch (error) {
    return fail(error instanceof z.ZodError ? z.prettifyError(error) : String(error), 2)
  }
}
