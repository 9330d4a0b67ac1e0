// The steps of `service.move`. The old data is only ever mounted read-only.
import { AppError } from '#shared/errors.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { awaitAll } from '#shared/util/awaitAll.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { stableStringify } from '#shared/util/json.ts'
import { abortAfter, withTimeout } from '#shared/util/withTimeout.ts'
import type { AcceptedAction, StepTools } from '#core/actions/acceptedAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { runSteps, watch, type Step } from '#core/actions/steps.ts'
import { PULL_ALLOWANCE_MS } from '#core/jobs/timeouts.ts'
import { watchServiceUpdate } from '#core/actions/watchServiceUpdate.ts'
import { withProgress } from '#core/actions/withProgress.ts'
import { whileNodesRespond } from '#core/actions/whileNodesRespond.ts'
import { streamOutput } from '#core/actions/streamOutput.ts'
import { describeRoute } from '#core/transfer/transfer.ts'
import { pinService } from '../temporaryConstraints.ts'
import { suspendRecovery } from '../stopServices.ts'
import { assertNotMoving } from './checkDataUsers.ts'
import { finishMove, startService } from './finishMove.ts'
import { planMove, type MoveAction, type MovePlan } from './movePlan.ts'
import { Move, type MoveRecord, type MoveTools } from './moveJournalEntry.ts'
import { preloadImages } from './preloadImages.ts'
import { prepareCopy, type PreparedCopy } from './prepareCopy.ts'
import { describeSetAside, swapStagedCopies } from './stagedCopies.ts'
import {
  isInUse,
  requestOrThrow,
  stopServices,
  switchService,
  type Progress,
} from './stopAndReassignServices.ts'

const MAX_LIVE_PASSES = 5
/** If a copy pass sends fewer bytes than this, another pass would not shorten the downtime. */
const SMALL_PASS_BYTES = 8 * 2 ** 20
const REPORT_INTERVAL_MS = 1000
const SWAP_TIMEOUT_MS = 60 * 60_000

export async function runMove(
  action: MoveAction,
  context: ActionContext<MoveTools>,
): Promise<AcceptedAction> {
  const plan = await planMove(action, context)
  const move = new Move(plan.record, context.tools)
  const { ID: id, Spec } = plan.requested
  const { source, target } = plan.record.nodes
  const names = formatList(plan.record.services.map(({ name }) => name))
  let copy: PreparedCopy = { copies: [], snapshots: [], bytes: 0 }
  const steps: Step[] = [
    step(`Prepare ${target.hostname}`, async function* (tools, signal) {
      copy = yield* prepare(move, plan, action, tools, signal)
      return `There is enough space for ${formatPreciseBytes(copy.bytes)}`
    }),
    step('Copy the data', async function* (_, signal) {
      if (copy.snapshots.length > 0)
        yield* copyPass({ copies: copy.snapshots }, 'Copying the earlier versions of folders', false, signal)
      yield* copyWhileRunning(copy, signal)
      const route = (await move.transfer)?.route
      if (route === undefined) return 'Nothing to copy'
      return `Copied ${formatPreciseBytes(copy.bytes)} ${describeRoute(route, plan.nodes)}`
    }),
    watchedStep(move, `Stop ${names}`, async function* (tools, signal) {
      for (const { sync } of copy.copies) sync.prestartPass()
      const current = { ...context, engine: await tools.engine(signal), signal }
      const [{ record }] = await awaitAll([
        planMove({ ...action, service: id, node: target.id }, current, move.record.id),
        copy.copies[0]?.sync.checkRoute(signal),
      ])
      if (toFingerprint(record) !== toFingerprint(move.record)) throw changedError(names)
      yield* stopServices(move, 'source', tools, signal)
      return 'Stopped'
    }),
    watchedStep(move, 'Copy the remaining changes', async function* (tools, signal) {
      const bytes = yield* copyPass(copy, 'Copying and verifying the changes', false, signal)
      if (await isInUse(move, 'source', tools, signal)) throw changedError(names)
      return `Copied ${formatPreciseBytes(bytes)}; all checksums match`
    }),
    step(`Start on ${target.hostname}`, (tools, signal) => startOnTarget(move, copy, tools, signal)),
    {
      title: 'Finish',
      always: true,
      async *run(tools, signal) {
        if (!move.isJournaled) {
          move.result = 'source'
          return { state: 'skipped', detail: 'Not needed' }
        }
        const closing = move.transfer?.then((transfer) => transfer.close()).catch(() => {})
        try {
          yield* finishMove(move, tools, signal)
        } finally {
          move.tools.moves.release(
            move.operationId,
            [...move.stopped].map((service) => service.id),
          )
          await closing
        }
        return { state: 'done', detail: '' }
      },
    },
  ]
  const describeState = (): string => {
    const results = {
      source: `Nothing was moved; the data of ${names} is still on ${source.hostname}`,
      target: `Moved ${names} to ${target.hostname}. The old data stays on ${source.hostname} until you remove it`,
      unknown: `The move did not finish; check the state of ${names}`,
    }
    return [results[move.result ?? 'unknown'], ...describeSetAside(move), ...move.warnings]
      .map((each) => each.replace(/\.$/, ''))
      .join('. ')
  }
  const done = () =>
    ({
      state: move.result === 'target' && !move.isSuperseded ? 'converged' : 'superseded',
      detail: describeState(),
    }) as const
  return {
    target: { kind: 'service', id, name: Spec.Name },
    follow: {
      kind: 'steps',
      run: (tools, signal) => runSteps(steps, { done, describeState }, tools, signal),
    },
    warnings: [],
    undo: null,
    action: { ...action, service: Spec.Name, node: target.reference },
    isUnchanged: () => move.result === 'source' && move.warnings.size + describeSetAside(move).length === 0,
    onStart: (operationId) => void (move.operationId = operationId),
  }
}

const toFingerprint = ({ nodes, services, volumes, paths = [], boundVolumes = [] }: MoveRecord): string =>
  stableStringify([nodes, services, volumes, paths.map(({ path, use }) => [path, use]), boundVolumes])

const changedError = (names: string): AppError =>
  new AppError('engine.conflict', `The replicas, mounts or placement of ${names} changed during the copy.`, {
    hint: 'Try the move again.',
  })

const step = (title: string, work: (tools: StepTools, signal: AbortSignal) => Progress<string>): Step => ({
  title,
  async *run(tools, signal) {
    try {
      return { state: 'done', detail: yield* work(tools, signal) }
    } catch (error) {
      if (signal.aborted) return { state: 'stopped' }
      throw error
    }
  },
})

/** A step during which the services are stopped. It fails as soon as one of the nodes is lost. */
const watchedStep = ({ record, tools }: Move, title: string, work: Parameters<typeof step>[1]): Step =>
  step(title, (steps, signal) =>
    whileNodesRespond(Object.values(record.nodes), tools, steps, signal, (each) => work(steps, each)),
  )

async function* prepare(
  move: Move,
  plan: MovePlan,
  { image }: MoveAction,
  tools: StepTools,
  signal: AbortSignal,
): Progress<PreparedCopy> {
  assertNotMoving(move.record, move.tools)
  move.save({ phase: 'copying' })
  // Constrain the services to the source node. Otherwise, Swarm could start a task on the target node, where
  // the copy is still incomplete.
  const { pins: journal } = move.tools.replicaJournal
  for (const { id } of move.record.services)
    if (journal)
      yield* requestOrThrow(tools, signal, (engine, each) =>
        pinService(
          engine,
          id,
          [plan.nodes.source.id],
          { nodes: tools.state().nodes, journal, isMarked: false },
          each,
        ),
      )
  const deadline = withTimeout(signal, PULL_ALLOWANCE_MS)
  yield { detail: 'Getting the images' }
  const manager = await tools.engine(deadline)
  yield* streamOutput((log) => preloadImages(move, plan, manager, log, deadline))
  yield { detail: 'Checking the free space' }
  return await prepareCopy(move, plan, image, deadline)
}

/**
 * Copies the data while the service runs, in up to `MAX_LIVE_PASSES` passes. Each later pass sends only the
 * changes. Stops early once the changes are small or no longer shrinking.
 */
async function* copyWhileRunning(copy: PreparedCopy, signal: AbortSignal): Progress {
  let previous = Infinity
  for (let pass = 1; pass <= MAX_LIVE_PASSES; pass += 1) {
    const subject = pass === 1 ? formatPreciseBytes(copy.bytes) : 'new changes'
    const bytes = yield* copyPass(copy, `Copying and verifying ${subject}`, true, signal)
    if (bytes < SMALL_PASS_BYTES || bytes >= previous) break
    previous = bytes
  }
}

/** @returns the number of bytes sent */
const copyPass = (
  { copies }: Pick<PreparedCopy, 'copies'>,
  label: string,
  isLive: boolean,
  signal: AbortSignal,
): Progress<number> =>
  withProgress(async (report) => {
    let bytes = 0
    const onBytes = (count: number): void => void (bytes += count)
    report(label)
    const timer = setInterval(() => report(`${label}: ${formatPreciseBytes(bytes)} sent`), REPORT_INTERVAL_MS)
    // If one script of a pass fails, the others must stop too.
    const stop = new AbortController()
    const options = { isLive, signal: AbortSignal.any([signal, stop.signal]), onBytes }
    try {
      for (const { sync } of copies) await sync.runPass(options)
      return bytes
    } finally {
      stop.abort()
      clearInterval(timer)
    }
  })

/**
 * Services are switched one at a time, so a crash could leave them split between the two nodes. They must not
 * start in that state, so this suspends their automatic restart after a crash.
 */
function beginSwitch(move: Move): void {
  move.save({ phase: 'switching', keepsCopies: false })
  suspendRecovery([...move.stopped], move.tools.replicaJournal)
}

async function* startOnTarget(
  move: Move,
  copy: PreparedCopy,
  tools: StepTools,
  signal: AbortSignal,
): Progress<string> {
  const { services, nodes } = move.record
  const started = [...move.stopped]
  yield* whileNodesRespond([nodes.target], move.tools, tools, abortAfter(SWAP_TIMEOUT_MS), (each) =>
    withProgress(() => swapStagedCopies(move, (stop) => tools.engine(stop), each)),
  )
  signal.throwIfAborted()
  if (tools.state().nodes.get(nodes.target.id)?.state !== 'ready')
    throw new AppError('engine.conflict', `${nodes.target.hostname} is down.`, {
      hint: 'Check the node, then try the move again.',
    })
  beginSwitch(move)
  for (const service of services) yield* switchService(move, service, 'target', tools, signal)
  move.save({ phase: 'committed', keepsCopies: true })
  for (const service of started) yield* startService(move, service, tools, signal, true)
  for (const { id, name } of started) {
    let reason: string
    try {
      const result = yield* watch(tools, signal, watchServiceUpdate(id, false))
      if (result?.state === 'converged') continue
      if (result?.state === 'superseded') {
        move.isSuperseded = true
        move.warnings.add(`Someone else changed ${name}, so Swarmdeck did not check whether it started`)
        continue
      }
      reason = result?.detail ?? ''
    } catch (error) {
      reason = errorMessage(error)
    }
    signal.throwIfAborted()
    const canRevert = yield* isCopyUnchanged(move, copy, tools, signal)
    if (canRevert) beginSwitch(move)
    throw new AppError(
      'operation.failed',
      `${name} did not start on ${nodes.target.hostname}: ${reason.replace(/\.$/, '')}.`,
      {
        hint: canRevert
          ? 'Fix the cause, then try the move again.'
          : `The move was not reverted, because ${nodes.target.hostname} may have newer data. Fix the service on that node, or move the service and its data back to ${nodes.source.hostname}.`,
      },
    )
  }
  if (move.isSuperseded) return 'Not checked'
  return started.length === 0 ? 'The service stays stopped' : 'Running'
}

/**
 * Stops the services and returns true if they wrote nothing on the target node. In that case, the move can be
 * reverted without losing data. Returns false if the volumes could not be compared.
 */
async function* isCopyUnchanged(
  move: Move,
  { copies }: PreparedCopy,
  tools: StepTools,
  signal: AbortSignal,
): Progress<boolean> {
  try {
    yield* stopServices(move, 'target', tools, signal)
    yield { detail: 'Checking the target node for new data' }
    for (const { sync, openDestination } of copies)
      if (await sync.hasTargetChanged(signal, await openDestination?.(signal))) return false
    return !(await isInUse(move, 'target', tools, signal))
  } catch (error) {
    yield {
      detail: 'Checking the target node for new data',
      log: [`The data could not be compared: ${errorMessage(error)}`],
    }
    return false
  }
}
