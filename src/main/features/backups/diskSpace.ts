// Checks whether a backup fits on a node's disk. Only nodes with disk metrics can be checked.
import type { Consequence } from '#shared/state/operation.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { consequence } from '#core/actions/previewText.ts'

/** Free bytes by node id. */
export const getFreeDiskBytes = ({
  nodeMetrics: metrics,
}: Pick<ActionTools, 'nodeMetrics'>): ReadonlyMap<string, number> =>
  new Map(
    metrics().flatMap(({ nodeId, diskTotal, diskUsed }) =>
      diskTotal === null || diskUsed === null ? [] : [[nodeId, Math.max(0, diskTotal - diskUsed)] as const],
    ),
  )

export function checkDiskSpace(
  { id, hostname }: SwarmNode,
  bytes: number,
  tools: Pick<ActionTools, 'nodeMetrics'>,
): Consequence[] {
  const free = getFreeDiskBytes(tools).get(id)
  if (free === undefined) return []
  return free > bytes
    ? [consequence('ok', `${hostname} has ${formatPreciseBytes(free)} free.`)]
    : [
        consequence(
          'bad',
          `${hostname} has only ${formatPreciseBytes(free)} free.`,
          `Restoring the backup needs ${formatPreciseBytes(bytes)}.`,
        ),
      ]
}
