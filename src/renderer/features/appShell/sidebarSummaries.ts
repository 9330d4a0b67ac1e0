// Computes the object count and the worst status for each sidebar item.
import { isApp } from '../../../shared/apps/appStateLabels.ts'
import type { ClusterHealth } from '../../../shared/state/cluster.ts'
import { memoize } from '../../../shared/util/memoize.ts'
import type { ClusterObjects } from '../../api/applyClusterChanges.ts'
import { nodeStatus, serviceStatus, type Status, type LabeledStatus } from '../../ui/status/status.ts'

export interface SidebarSummary {
  readonly count: number
  /** The most severe status among the objects. Null if no object needs attention. */
  readonly worst: Status | null
  /** The text that describes the most severe status, such as "Packet loss". */
  readonly word: string | null
}

/** The statuses that the sidebar flags, most severe first. It ignores healthy and stopped objects. */
const statusesBySeverity: readonly Status[] = ['bad', 'warn', 'hold', 'busy']

type SummaryInput = ClusterObjects & { readonly health?: ClusterHealth | null }

export const summarizeNodes = ({ nodes, tasksByNode, health }: SummaryInput): SidebarSummary =>
  cachedNodeSummary(nodes, tasksByNode, health?.reasons.some(({ kind }) => kind === 'networkBroken') ?? false)
export const summarizeServices = ({ services }: ClusterObjects): SidebarSummary =>
  cachedServiceSummary(services)
export const summarizeStacks = ({ services }: ClusterObjects): SidebarSummary => cachedStackSummary(services)
export const summarizeApps = ({ services }: ClusterObjects): SidebarSummary => cachedAppSummary(services)

const cachedNodeSummary = memoize(
  (
    nodes: SummaryInput['nodes'],
    tasksByNode: SummaryInput['tasksByNode'],
    isNetworkBroken: boolean,
  ): SidebarSummary =>
    toSummary(nodes.length, [
      ...nodes.map((node) => nodeStatus(node, tasksByNode.get(node.id)?.length ?? 0)),
      ...(isNetworkBroken ? [{ status: 'bad', word: 'Packet loss' } as const] : []),
    ]),
)
const cachedServiceSummary = memoize((services: SummaryInput['services']): SidebarSummary =>
  toSummary(services.length, services.map(serviceStatus)),
)
const cachedStackSummary = memoize((services: SummaryInput['services']): SidebarSummary =>
  toSummary(new Set(services.flatMap((each) => each.stack ?? [])).size, []),
)
const cachedAppSummary = memoize((services: SummaryInput['services']): SidebarSummary => {
  const apps = services.filter(({ labels }) => isApp(labels))
  return toSummary(apps.length, apps.map(serviceStatus))
})

function toSummary(count: number, statuses: readonly LabeledStatus[]): SidebarSummary {
  for (const status of statusesBySeverity) {
    const found = statuses.find((each) => each.status === status)
    if (found) return { count, worst: status, word: found.word }
  }
  return { count, worst: null, word: null }
}
