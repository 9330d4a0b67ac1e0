// Removing a temporary placement constraint overwrites the previous version that Docker keeps. The result of the
// update says so, and offers a permanent constraint, with which later updates need no temporary one.
import { isDeepStrictEqual } from 'node:util'
import { withPath, type Json } from '#shared/util/json.ts'
import type { Advice } from '#shared/state/operation.ts'
import type { PreflightResult } from '../preflight/index.ts'

/** A restart changes no setting, so it leaves nothing to roll back. */
const settingsOf = (spec: Json): Json => withPath(spec, ['TaskTemplate', 'ForceUpdate'], 0)

/** @param pinned the IDs of the services that had a temporary constraint */
export function describeLostRollbacks(
  results: readonly PreflightResult[],
  pinned: ReadonlySet<string>,
): Advice[] {
  const advice = new Map<string, Advice>()
  for (const { assessments, nodes } of results)
    for (const { change, location } of assessments) {
      const { id, name, before, after, restarts } = change
      if (!pinned.has(id) || !restarts || isDeepStrictEqual(settingsOf(before), settingsOf(after))) continue
      const text = `“docker service rollback” cannot undo this update of ${name}, because a temporary constraint kept the service with its data. Roll back with Swarmdeck instead.`
      advice.set(id, { text })
      const node = location.nodes.length === 1 ? nodes.get(location.nodes[0] ?? '') : undefined
      if (node === undefined) continue
      advice.set(id, {
        text: `${text} Once you no longer need the previous version, pin the service to avoid this.`,
        offer: {
          label: `Pin ${name} to ${node.hostname}`,
          action: { kind: 'service.pin', pins: [{ service: name, node: node.id }], inPlace: true },
        },
      })
    }
  return [...advice.values()]
}
