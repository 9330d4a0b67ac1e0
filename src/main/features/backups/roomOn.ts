// Checks whether a backup fits on a node's disk. Only nodes with disk metrics can be checked.
import type { Consequence } from '../../../shared/model/operation.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { preciseBytes } from '../../../shared/text/units.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { consequence } from '../../core/actions/consequence.ts'

/** Free bytes by node id. */
export const freeDisk = ({ figures }: Pick<ActionTools, 'figures'>): ReadonlyMap<string, number> =>
  new Map(
    figures().flatMap(({ nodeId, diskTotal, diskUsed }) =>
      diskTotal === null || diskUsed === null ? [] : [[nodeId, Math.max(0, diskTotal - diskUsed)] as const],
    ),
  )

export function roomOn(
  { id, hostname }: SwarmNode,
  bytes: number,
  tools: Pick<ActionTools, 'figures'>,
): Consequence[] {
  const free = freeDisk(tools).get(id)
  if (free === undefined) return []
  return free > bytes
    ? [consequence('ok', `${hostname} has ${preciseBytes(free)} free.`)]
    : [
        consequence(
          'bad',
          `${hostname} has only ${preciseBytes(free)} free.`,
          `The backup needs ${preciseBytes(bytes)}.`,
        ),
      ]
}
