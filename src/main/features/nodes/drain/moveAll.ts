// Moves a node's services with their data in turn, and then drains the node. The moves and the drain are
// operations of their own, so each keeps its checks, its journal and its recovery.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Action } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import { runSteps, type Outcome, type Step, type StepProgress } from '#core/actions/steps.ts'
import type { NodeTools } from '../nodeTools.ts'
import { planMoveAll, toMoveAction, type MoveAllAction, type MoveAllContext } from './moveAllPlan.ts'
import { notDrainedError } from './moveAllPreview.ts'

const POLL_INTERVAL_MS = 250

export async function moveAll(action: MoveAllAction, context: MoveAllContext): Promise<AcceptedAction> {
  const plan = await planMoveAll(action, context)
  const { node, target, moves } = plan
  const { acceptDataLoss } = action
  const moved: string[] = []
  let drainResult = ''
  const moveSteps = moves.map(({ service, preview: { movedServices = [] } }): Step => ({
    title: `Move ${formatList(movedServices)} to ${target.hostname}`,
    async *run(_, signal) {
      const outcome = yield* runChild(
        { ...toMoveAction(service, target), acceptDataLoss },
        context.tools,
        signal,
      )
      if (outcome.state === 'done') moved.push(...movedServices)
      return outcome
    },
  }))
  const drainStep: Step = {
    title: `Drain ${node.hostname}`,
    async *run(tools, signal) {
      // Plan again, because a service may have started on the node during the moves.
      const left = await planMoveAll(action, { ...context, engine: await tools.engine(signal), signal })
      const names = [...left.obstacles.keys(), ...left.moves.map(({ service }) => service)]
      const needs = [...left.obstacles].map(([name, need]) => `${name}: ${need}`)
      if (names.length > 0)
        throw notDrainedError(left, names, [...needs, 'Repeat this action to continue.'].join(' '))
      const outcome = yield* runChild({ ...action, node: node.id, moveTo: undefined }, context.tools, signal)
      if (outcome.state === 'done') drainResult = outcome.detail
      return outcome
    },
  }
  const describeState = (): string =>
    moved.length === 0 ? 'No move has finished' : `Moved ${formatList(moved)} to ${target.hostname}`
  const done = (): string => (moved.length === 0 ? drainResult : `${describeState()}. ${drainResult}`)
  const steps = [...moveSteps, drainStep]
  return {
    target: { kind: 'node', id: node.id, name: node.hostname },
    follow: {
      kind: 'steps',
      run: (tools, signal) => runSteps(steps, { done, describeState }, tools, signal),
    },
    warnings: [],
    undo: null,
    action: { ...action, node: node.hostname, moveTo: target.hostname },
    commands: [],
    // A failed move reports its own problem.
    isUnchanged: () => true,
  }
}

async function* runChild(
  action: Action,
  { operations, connection, caller }: NodeTools,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, Outcome> {
  if (signal.aborted) return { state: 'stopped' }
  let child = await operations.run(connection.id, action, caller)
  const { id } = child
  const stop = (): void => void (child.state === 'running' && operations.detach(id))
  // Subscribe instead of polling the list, from which the user can clear a finished operation.
  const unsubscribe = operations.subscribe(() => void (child = operations.find(id) ?? child))
  child = operations.find(id) ?? child
  signal.addEventListener('abort', stop)
  try {
    if (signal.aborted) stop()
    for (let shown = ''; child.state === 'running'; await sleep(POLL_INTERVAL_MS))
      if (child.detail !== shown) yield { detail: (shown = child.detail) }
  } finally {
    unsubscribe()
    signal.removeEventListener('abort', stop)
  }
  const { state, detail, error } = child
  if (state === 'converged') return { state: 'done', detail }
  if (state === 'superseded') return { state, detail }
  if (state === 'stopped' || state === 'detached')
    return { state: 'stopped', step: { state: 'skipped', detail } }
  throw error === null ? new AppError('operation.failed', detail) : AppError.fromData(error)
}
