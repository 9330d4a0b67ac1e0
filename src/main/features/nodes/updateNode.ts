import type { ActionOf } from '#shared/actions/index.ts'
import { labelChanges } from '#shared/swarm/labelChanges.ts'
import { availability } from '#shared/model/swarm/node.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { staleValueError } from '../services/index.ts'
import { retryDuringElection } from '#core/state/leaderElection.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { getNodeCommands } from './nodeCommands.ts'
import { changeNode, hostnameOf, readNode, type RawNode } from './nodeRequests.ts'
import { withAvailability } from './updateLabels.ts'
import { stableStringify } from '#shared/util/json.ts'

export type AvailabilityAction = ActionOf<'node.availability'>
export type LabelsAction = ActionOf<'node.labels'>
type Labels = Readonly<Record<string, string>>

const changeIfDifferent: typeof changeNode = async (engine, reference, apply, signal) => {
  const node = await readNode(engine, reference, signal)
  return stableStringify(apply(node)) === stableStringify(node.Spec)
    ? node
    : changeNode(engine, reference, apply, signal)
}

/** Throws AppError `engine.conflict` if the node's availability no longer matches `action.from`. */
export async function setAvailability(
  engine: Engine,
  action: AvailabilityAction,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const nodes = await retryDuringElection(() => listNodes(engine, signal), signal)
  const before = await changeIfDifferent(
    engine,
    action.node,
    (node) => {
      const current = availabilityOf(node)
      if (action.from !== undefined && action.from !== current) {
        throw staleValueError(`The availability of ${hostnameOf(node)}`, action.from, current)
      }
      return withAvailability(node.Spec, action.availability)
    },
    signal,
  )
  const name = hostnameOf(before)
  const previous = availabilityOf(before)
  const applied = { ...action, node: name, from: previous }
  return {
    target: { kind: 'node', id: before.ID, name },
    follow:
      action.availability === 'drain'
        ? { kind: 'nodeDrains', nodeId: before.ID }
        : {
            kind: 'nothing',
            detail:
              action.availability === 'active'
                ? `${name} accepts tasks again`
                : `${name} accepts no new tasks; existing tasks keep running`,
          },
    warnings: [],
    undo:
      previous === action.availability
        ? null
        : { kind: 'node.availability', node: before.ID, availability: previous, from: action.availability },
    action: applied,
    commands: getNodeCommands(applied, { id: before.ID, hostname: name }, nodes),
  }
}

/**
 * Changes a node's labels. `action.from` holds the labels that the user saw before editing.
 * - If `action.from` is set, only the user's edits are applied, and concurrent changes to other labels are
 *   kept. Throws AppError `engine.conflict` if someone else has changed a label that the user
 *   edited.
 * - If `action.from` is not set, all labels are replaced.
 */
export async function setLabels(
  engine: Engine,
  action: LabelsAction,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const nodes = await retryDuringElection(() => listNodes(engine, signal), signal)
  let after: Labels = {}
  const before = await changeIfDifferent(
    engine,
    action.node,
    (node) => {
      after = mergeLabels(node, action)
      return { ...node.Spec, Labels: { ...after } }
    },
    signal,
  )
  const name = hostnameOf(before)
  const previous = before.Spec.Labels ?? {}
  const { added, changed, removed } = labelChanges(previous, after)
  const changedCount = added.length + changed.length + removed.length
  const applied = { ...action, node: name, labels: withoutProtoKey(after), from: withoutProtoKey(previous) }
  return {
    target: { kind: 'node', id: before.ID, name },
    follow: {
      kind: 'nothing',
      detail: changedCount === 1 ? '1 label changed' : `${changedCount} labels changed`,
    },
    warnings: [],
    undo:
      changedCount === 0
        ? null
        : {
            kind: 'node.labels',
            node: before.ID,
            labels: withoutProtoKey(previous),
            from: withoutProtoKey(after),
          },
    action: applied,
    commands: getNodeCommands(applied, { id: before.ID, hostname: name }, nodes),
  }
}

/**
 * Removes the `__proto__` label, which actions do not allow. The node keeps the label, because an action
 * ignores labels that are in neither `from` nor `labels`.
 */
const withoutProtoKey = (labels: Labels): Record<string, string> =>
  Object.fromEntries(Object.entries(labels).filter(([key]) => key !== '__proto__'))

/** Returns the labels that the node will have after the action. */
export function mergeLabels(node: RawNode, { labels, from }: LabelsAction): Labels {
  if (from === undefined) return labels
  const current: Labels = node.Spec.Labels ?? {}
  const { added, changed, removed } = labelChanges(from, labels)
  const merged: Record<string, string> = { ...current }
  for (const key of [...added, ...changed, ...removed]) {
    const previous = valueOf(from, key)
    const actual = valueOf(current, key)
    const value = valueOf(labels, key)
    if (previous !== actual && actual !== value) {
      throw staleValueError(`The label ${key} on ${hostnameOf(node)}`, previous, actual, formatLabelValue)
    }
    if (value === undefined) delete merged[key]
    else merged[key] = value
  }
  return merged
}

/** Reads own properties only, because a label may be named `constructor` or similar. */
const valueOf = (labels: Labels, key: string): string | undefined =>
  Object.hasOwn(labels, key) ? labels[key] : undefined

const formatLabelValue = (value: unknown): string => (typeof value === 'string' ? `“${value}”` : 'not set')

const availabilityOf = (node: RawNode): AvailabilityAction['availability'] =>
  availability.safeParse(node.Spec.Availability).data ?? 'active'
