// Prevents actions from moving a service away from the node that holds its data. A risky change is refused
// unless the action sets `acceptDataLoss`. For a plain restart, a temporary placement constraint keeps the
// service on its node. Deploys and restores call `guardData` themselves once they know their changes.
//
// Two cases are not checked: stopping a service for a backup, and intentionally replacing a volume during a
// restore, migration or upgrade.
import type { Action } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { ActionPreview } from '../../../shared/model/operation.ts'
import type { AcceptedAction } from '../../core/actions/acceptedAction.ts'
import { consequence } from '../../core/actions/previewText.ts'
import type { ActionContext } from '../../core/actions/defineAction.ts'
import type { ActionRegistry } from './actionRegistry.ts'
import { runToEnd } from '../../core/actions/steps.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import {
  assessChanges,
  dataAtRiskError,
  getStorageFingerprint,
  nodeNames,
  replicaCount,
  startsTasks,
  type AssessedAction,
  type Assessment,
} from '../services/index.ts'
import { pinService, removePin, returnToNode, type PinStore } from '../storage/index.ts'
import type { PinJournal } from '../../core/actions/actionTools.ts'
import { assessDataLossRisk } from './assessDataLossRisk.ts'

interface DataGuardDeps {
  readonly actions: ActionRegistry
  readonly store: PinStore
  readonly journal: (connectionId: string) => PinJournal
  /** The current cluster state, which may be only partially loaded. */
  readonly state: (connectionId: string) => ClusterState | null
}

export interface DataGuard {
  preview(action: Action, context: ActionContext): Promise<ActionPreview>
  /**
   * Throws AppError `data.atRisk` if the action risks data loss that the user has not accepted.
   * The action's errors are passed on.
   */
  run(action: Action, context: ActionContext): Promise<AcceptedAction>
}

export function dataLossGuard({ actions, store, journal, state }: DataGuardDeps): DataGuard {
  const contextOf = (context: ActionContext) => {
    const { id } = context.tools.connection
    return {
      ...context,
      state: state(id),
      lastLocation: (serviceId: string) => store.location(id, serviceId),
    }
  }

  async function preview(action: Action, context: ActionContext): Promise<ActionPreview> {
    const body = await actions.preview(action, context)
    const { assessments, nodes } = await assessDataLossRisk(action, contextOf(context))
    const dataRisks = [...(body.dataRisks ?? []), ...assessments.flatMap(({ risks }) => risks)]
    const pinNotices = assessments
      .filter(needsPin)
      .map(({ change, location }) =>
        consequence(
          'ok',
          `${change.name} will start on ${nodeNames(location.nodes, nodes)}, where its data is stored.`,
        ),
      )
    return {
      ...body,
      consequences: [...body.consequences, ...pinNotices],
      // Hide the undo instructions in `note`, because an undo cannot recover data that is written after the
      // action runs.
      ...(dataRisks.length > 0 && { dataRisks, destructive: true, note: null }),
    }
  }

  async function run(action: Action, context: ActionContext): Promise<AcceptedAction> {
    const { engine, tools, signal } = context
    const connectionId = tools.connection.id
    const isRule = tools.caller.ruleId !== undefined
    const isAccepted = !isRule && 'acceptDataLoss' in action && action.acceptDataLoss === true
    const assessed: Assessment[] = []
    const check = ({ assessments }: AssessedAction): void => {
      const risks = assessments.flatMap((each) => each.risks)
      if (risks.length > 0 && !isAccepted) throw dataAtRiskError(risks, isRule)
      assessed.push(...assessments)
    }
    const initial = await assessDataLossRisk(action, contextOf(context))
    check(initial)

    const pins = journal(connectionId)
    const pinned = assessed.filter(needsPin)
    let accepted: AcceptedAction
    try {
      for (const { change, location } of pinned)
        await pinService(engine, change.id, location.nodes, { nodes: initial.nodes, journal: pins }, signal)
      // A deploy's changes are not known until the deploy runs. Pass `guardData`, so that the deploy can
      // check its changes for data risks itself.
      accepted = await actions.run(action, {
        ...context,
        tools: {
          ...tools,
          guardData: async (changes) => check(await assessChanges(changes, contextOf(context))),
        },
      })
    } catch (error) {
      for (const { change } of pinned) await undoPin(change.id, pins, context, error)
      throw error
    }
    if (assessed.length === 0) return accepted

    for (const { change, location, risks } of assessed) {
      if (location.isAmbiguous === true || location.nodes.length === 0) continue
      const stopped = replicaCount(change.after) === 0
      const moves = !stopped && risks.length > 0
      store.saveLocation(connectionId, change.id, {
        nodes: moves ? [] : location.nodes,
        ...(stopped && { stoppedWith: getStorageFingerprint(change.after) }),
      })
    }
    const risks = assessed.flatMap((each) => each.risks)
    return {
      ...accepted,
      warnings: [...accepted.warnings, ...risks.map(({ text }) => `Data loss was accepted: ${text}`)],
      verify: async (steps, verifySignal) => {
        for (const { change } of pinned) await runToEnd(returnToNode(change.id, pins, steps, verifySignal))
      },
      onEnd: (finalState, detail) => {
        for (const { change } of pinned) pins.releaseLater(change.id)
        accepted.onEnd?.(finalState, detail)
      },
    }
  }

  return { preview, run }
}

const needsPin = ({ change, location, volumes, risks }: Assessment): boolean =>
  change.isPinned === true &&
  startsTasks(change) &&
  volumes.length > 0 &&
  location.nodes.length > 0 &&
  risks.length === 0

/**
 * Cleans up the temporary placement constraint after an action has failed. If the action was clearly
 * rejected, the constraint is removed immediately. Otherwise the action may have taken effect, so the
 * constraint stays until the service is running.
 */
async function undoPin(
  id: string,
  pins: PinJournal,
  { engine, signal }: ActionContext,
  cause: unknown,
): Promise<void> {
  const pin = pins.get(id)
  const wasRefused = cause instanceof AppError && ['input.invalid', 'engine.conflict'].includes(cause.code)
  if (pin !== null && wasRefused) await removePin(engine, pin, pins, signal).catch(() => {})
  pins.releaseLater(id)
}
