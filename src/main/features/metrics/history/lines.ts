// What the history keeps: one line for each node, service and place of a task, with a few measures each.

/** In the order in which they lie in a block. */
export const measures = ['cpu', 'memory', 'networkIn', 'networkOut', 'disk'] as const
export type Measure = (typeof measures)[number]

/** So many of them a line has: of ten thousand tasks only what their charts show. */
export const measuresOf: Readonly<Record<LineKey['kind'], number>> = { node: 5, service: 4, task: 2 }

/**
 * A service goes by its name, so that its line goes on when its stack is deployed anew; a task by the place that it fills, as
 * in `shop_web.3`, so that its line goes on when it is replaced.
 */
export interface LineKey {
  readonly kind: 'node' | 'service' | 'task'
  /** A node's id, or a name. */
  readonly name: string
  /** What it belongs to: a service's stack (empty without one), or a task's service. */
  readonly owner: string
  /** Where a task ran; empty for all others. */
  readonly nodeId: string
}

export interface Sample extends LineKey {
  /** By `measures`; NaN for what is not known. */
  readonly values: readonly number[]
}

/** One reading of a cluster, good for the time since the one before. */
export interface Batch {
  readonly connectionId: string
  readonly from: number
  readonly to: number
  readonly samples: readonly Sample[]
  /** How far apart the readings of this cluster are at least. */
  readonly paceMs?: number
}

/** What a chart is of. */
export type Subject =
  | { readonly kind: 'node'; readonly nodeId: string }
  | { readonly kind: 'service'; readonly name: string }
  | { readonly kind: 'stack'; readonly name: string }

/** Whether a line is drawn for it: a node with the tasks on it, a service with its tasks, a stack with its services. */
export function belongsTo({ kind, name, owner, nodeId }: LineKey, subject: Subject): boolean {
  if (subject.kind === 'node')
    return (kind === 'node' && name === subject.nodeId) || (kind === 'task' && nodeId === subject.nodeId)
  if (subject.kind === 'stack') return kind === 'service' && owner === subject.name
  return (kind === 'service' && name === subject.name) || (kind === 'task' && owner === subject.name)
}

export const idOf = ({ kind, name, owner, nodeId }: LineKey): string =>
  `${kind}\n${name}\n${owner}\n${nodeId}`
