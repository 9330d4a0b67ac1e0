// Builds the rows that list single points of failure.
// Services that are at risk only because they have a single replica are grouped into one row.
import type { FailureCause, SinglePoint } from '../../../shared/state/nodeFailure.ts'
import { formatList } from '../../ui/format.ts'
import type { Status } from '../../ui/status.ts'

export interface SinglePointRow {
  readonly tone: Status
  readonly text: string
  readonly link: { readonly kind: 'service' | 'node'; readonly id: string; readonly name: string } | null
  readonly detail: string
  readonly remedies: readonly string[]
  readonly action: FailureCause['action']
}

const isOneReplica = ({ causes }: SinglePoint): boolean => causes.every(({ kind }) => kind === 'oneReplica')
/** The number of service names that fit on one line. */
const MAX_NAMES = 5

/** @param isExpanded if true, every service gets its own row */
export function toSinglePointRows(
  points: readonly SinglePoint[],
  isExpanded: boolean,
): readonly SinglePointRow[] {
  const singleReplica = points.filter(isOneReplica)
  if (isExpanded || singleReplica.length < 3) return points.map(rowOf)
  const names = singleReplica.flatMap(({ service }) => service?.name ?? [])
  return [
    ...points.filter((point) => !isOneReplica(point)).map(rowOf),
    {
      tone: 'idle',
      text: `${singleReplica.length} services have only one replica each`,
      link: null,
      detail: `${formatList(names, MAX_NAMES)}. If a node fails, the single-replica services on that node will be down until they restart.`,
      remedies: ['Scale to 2 replicas if the service supports it.'],
      action: null,
    },
  ]
}

function rowOf({ service, nodes, outcome, text, effect, causes }: SinglePoint): SinglePointRow {
  const [node] = nodes
  const link =
    service !== null
      ? ({ kind: 'service', ...service } as const)
      : node === undefined
        ? null
        : ({ kind: 'node', ...node } as const)
  return {
    tone: outcome === 'down' || causes[0]?.kind === 'volume' ? 'warn' : 'idle',
    text: link !== null && text.startsWith(link.name) ? text : text.charAt(0).toUpperCase() + text.slice(1),
    link,
    detail: effect,
    remedies: causes.map(({ remedy }) => remedy),
    action: causes.find(({ action }) => action !== null)?.action ?? null,
  }
}
