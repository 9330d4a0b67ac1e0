// Adds or removes the permanent constraint that keeps each service on the node with its data.
import { AppError } from '#shared/errors.ts'
import { namesNode } from '#shared/swarm/dataPin.ts'
import { stableStringify } from '#shared/util/json.ts'
import { constraintsOf } from '#shared/services/dockerSpec.ts'
import type { AcceptedAction, StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { formatList, pluralize } from '#core/actions/previewText.ts'
import { runBatch, type BatchItem } from '#core/actions/runBatch.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import { watch } from '#core/actions/steps.ts'
import { createBatchReader, watchServiceUpdate } from '#core/actions/watchServiceUpdate.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import type { RawService } from '#core/state/read/rawService.ts'
import { readMountedTasks, updateServiceSpec } from '../../services/index.ts'
import { conflictError } from '../moveService/planData.ts'
import { isStranded, MAX_PARALLEL_REQUESTS, planPins, type PinAction, type PlannedPin } from './pinPlan.ts'
import { checkPins, toCommands } from './pinPreview.ts'

export async function pinServices(action: PinAction, context: ActionContext): Promise<AcceptedAction> {
  const { pins, failures } = await planPins(action, context)
  await checkPins(pins, context)
  await forEachConcurrent(pins, MAX_PARALLEL_REQUESTS, (pin) =>
    updateConstraints(pin, context).catch((error: unknown) => {
      failures.push({ name: pin.name, error: toAppError(error, pin.name) })
    }),
  )
  const applied = pins.filter(({ name }) => !failures.some((each) => each.name === name))
  if (failures[0] && applied.length === 0) throw failures[0].error
  const verb = action.kind === 'service.pin' ? 'Pinned' : 'Unpinned'
  const files = await context.tools.stackFile.saveConstraints(
    context,
    applied.map(({ specs }) => specs),
    verb,
  )
  const read = createBatchReader()
  const restarted: string[] = []
  const items: BatchItem[] = [
    ...failures.map(({ name, error }) => ({ title: name, run: () => Promise.reject(error) })),
    ...applied.map((pin): BatchItem => ({
      title: pin.name,
      async *run(signal, tools) {
        if (yield* verify(pin, read, tools, signal)) restarted.push(pin.name)
        return { state: 'done', detail: action.kind === 'service.pin' ? `On ${pin.node.hostname}` : verb }
      },
    })),
  ]
  const summarize = (done: number, all: number): string =>
    done === all
      ? `${verb} ${pluralize(all, 'service')}${restarted.length > 0 ? `; ${formatList(restarted)} restarted` : ''}`
      : `Changed the constraints of ${applied.length} of ${pluralize(all, 'service')}`
  const [only] = items.length === 1 ? applied : []
  // Removing the constraint would neither move a task back nor restore an earlier pin.
  const undoable = applied.flatMap(({ name, node, moves, specs: [before] }) =>
    moves || constraintsOf(before).some(namesNode) ? [] : { service: name, node: node.id },
  )
  return {
    target: only
      ? { kind: 'service', id: only.raw.ID, name: only.name }
      : { kind: 'cluster', id: null, name: pluralize(items.length, 'service') },
    follow: { kind: 'steps', run: (tools, signal) => runBatch(items, summarize, tools, signal) },
    // A failed operation shows no advice.
    warnings: [
      ...applied.flatMap(({ warning }) => warning ?? []),
      ...files.warnings,
      ...(failures.length > 0 ? files.advice.map(({ text, yaml }) => `${text}\n${yaml}`) : []),
    ],
    advice: () => files.advice,
    undo:
      action.kind === 'service.unpin'
        ? pins.some(isStranded)
          ? null
          : { kind: 'service.pin', pins: action.pins, inPlace: true }
        : undoable.length > 0
          ? { kind: 'service.unpin', pins: undoable }
          : null,
    action,
    commands: applied.flatMap(toCommands),
  }
}

async function updateConstraints(pin: PlannedPin, { engine, tools, signal }: ActionContext): Promise<void> {
  const { name, raw, specs } = pin
  const apply = ({ Spec }: RawService) => {
    if (stableStringify(Spec) === stableStringify(raw.Spec)) return specs[1]
    throw conflictError(`${name} changed in the meantime.`, 'Try again.')
  }
  if (toCommands(pin).length > 0) await updateServiceSpec(engine, raw.ID, { apply }, signal)
  tools.replicaJournal.pins?.remove(raw.ID)
}

/** Returns true if Swarm replaced a task. */
async function* verify(
  pin: PlannedPin,
  read: ReturnType<typeof createBatchReader>,
  tools: StepTools,
  signal: AbortSignal,
) {
  const { name, raw, runningTasks } = pin
  if (toCommands(pin).length === 0) return false
  const poller = watchServiceUpdate(raw.ID, false, { read, replacedVersion: raw.Version.Index })
  const status = yield* watch(tools, signal, poller)
  if (status?.state !== 'converged')
    throw new AppError('engine.conflict', `${name}: ${status?.detail ?? 'Stopped'}.`, {
      hint: 'Check the service’s tasks and logs.',
    })
  const tasks = yield* retryRequest(tools, signal, (engine, each) =>
    readMountedTasks(engine, { service: [raw.ID], 'desired-state': ['running'] }, each),
  )
  return tasks?.value.some(({ id }) => !runningTasks.includes(id)) === true
}
