// Computes the object count and the worst status for each sidebar item.
import { isApp } from '../../../shared/apps/appRecord.ts'
import type { ClusterHealth } from '../../../shared/model/cluster.ts'
import { remembered } from '../../../shared/util/remembered.ts'
import type { ClusterObjects } from '../../api/applyChanges.ts'
import { nodeStatus, serviceStatus, type Status, type StatusAndWord } from '../../ui/status.ts'

export interface PlaceFigure {
  readonly count: number
  /** Null if nothing needs attention. */
  readonly worst: Status | null
  /** The label for `worst`. */
  readonly word: string | null
}

/** Most severe first. Healthy and intentionally stopped objects are not flagged. */
const loud: readonly Status[] = ['bad', 'warn', 'hold', 'busy']

type Picture = ClusterObjects & { readonly health?: ClusterHealth | null }

export const nodesFigure = ({ nodes, tasksByNode, health }: Picture): PlaceFigure =>
  ofNodes(nodes, tasksByNode, health?.reasons.some(({ kind }) => kind === 'networkBroken') ?? false)
export const servicesFigure = ({ services }: ClusterObjects): PlaceFigure => ofServices(services)
export const stacksFigure = ({ services }: ClusterObjects): PlaceFigure => ofStacks(services)
export const appsFigure = ({ services }: ClusterObjects): PlaceFigure => ofApps(services)
export const networksFigure = ({ networks }: ClusterObjects): PlaceFigure => figure(networks.length, [])

const ofNodes = remembered(
  (nodes: Picture['nodes'], tasksByNode: Picture['tasksByNode'], isBroken: boolean): PlaceFigure =>
    figure(nodes.length, [
      ...nodes.map((node) => nodeStatus(node, tasksByNode.get(node.id)?.length ?? 0)),
      ...(isBroken ? [{ status: 'bad', word: 'Packet loss' } as const] : []),
    ]),
)
const ofServices = remembered((services: Picture['services']): PlaceFigure =>
  figure(services.length, services.map(serviceStatus)),
)
const ofStacks = remembered((services: Picture['services']): PlaceFigure =>
  figure(new Set(services.flatMap((each) => each.stack ?? [])).size, []),
)
const ofApps = remembered((services: Picture['services']): PlaceFigure => {
  const apps = services.filter(({ labels }) => isApp(labels))
  return figure(apps.length, apps.map(serviceStatus))
})

function figure(count: number, statuses: readonly StatusAndWord[]): PlaceFigure {
  for (const status of loud) {
    const found = statuses.find((each) => each.status === status)
    if (found) return { count, worst: status, word: found.word }
  }
  return { count, worst: null, word: null }
}
