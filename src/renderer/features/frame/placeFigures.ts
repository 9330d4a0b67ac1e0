// What the sidebar says beside each place: how many there are, and the worst that is among them. Pure.
import { isApp } from '../../../shared/apps/appRecord.ts'
import type { ClusterHealth } from '../../../shared/model/cluster.ts'
import { remembered } from '../../../shared/util/remembered.ts'
import type { ClusterObjects } from '../../api/applyChanges.ts'
import { nodeStatus, serviceStatus, type Status, type StatusAndWord } from '../../ui/status.ts'

export interface PlaceFigure {
  readonly count: number
  /** null where nothing stands out. */
  readonly worst: Status | null
  /** The word that goes with `worst`. */
  readonly word: string | null
}

/** From loud to quiet; what is well or done on purpose is not shown. */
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
      ...(isBroken ? [{ status: 'bad', word: 'Packets are lost' } as const] : []),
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
