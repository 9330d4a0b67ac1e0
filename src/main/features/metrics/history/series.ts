// The history has one series for each node, service and task slot. Each series stores several metrics (`measures`).

/** The recorded metrics, in the order in which a block stores them. */
export const measures = ['cpu', 'memory', 'networkIn', 'networkOut', 'disk'] as const
export type Measure = (typeof measures)[number]

/**
 * How many of the `measures` are stored for each kind of series. A cluster can have many tasks, so a task
 * series stores only CPU and memory.
 */
export const measureCounts: Readonly<Record<SeriesKey['kind'], number>> = { node: 5, service: 4, task: 2 }

/**
 * Services are keyed by name and tasks by slot (`shop_web.3`), so that a series continues when a stack is
 * redeployed or a task is replaced.
 */
export interface SeriesKey {
  readonly kind: 'node' | 'service' | 'task'
  /** The node id, service name or task name. */
  readonly name: string
  /** For a service, its stack (empty if it has none). For a task, its service. */
  readonly owner: string
  /** Empty except for tasks. */
  readonly nodeId: string
}

export interface Sample extends SeriesKey {
  /** In the order of `measures`. NaN if unknown. */
  readonly values: readonly number[]
}

/** One reading of a cluster. It covers the time since the previous reading. */
export interface Batch {
  readonly connectionId: string
  readonly from: number
  readonly to: number
  readonly samples: readonly Sample[]
  /** The cluster's minimum poll interval. */
  readonly paceMs?: number
}

export type Subject =
  | { readonly kind: 'node'; readonly nodeId: string }
  | { readonly kind: 'service'; readonly name: string }
  | { readonly kind: 'stack'; readonly name: string }
  | { readonly kind: 'cluster' }

/** The chart of a node or service includes its tasks. The chart of a stack or cluster includes its services. */
export function belongsTo({ kind, name, owner, nodeId }: SeriesKey, subject: Subject): boolean {
  if (subject.kind === 'node')
    return (kind === 'node' && name === subject.nodeId) || (kind === 'task' && nodeId === subject.nodeId)
  if (subject.kind === 'cluster') return kind === 'service'
  if (subject.kind === 'stack') return kind === 'service' && owner === subject.name
  return (kind === 'service' && name === subject.name) || (kind === 'task' && owner === subject.name)
}

export const idOf = ({ kind, name, owner, nodeId }: SeriesKey): string =>
  `${kind}\n${name}\n${owner}\n${nodeId}`
