// The node labels that record an unfinished node update. A label survives a crash and is visible to every
// Swarmdeck instance.
import type { Availability } from '#shared/model/swarm/node.ts'
import type { RawNodeSpec } from './nodeRequests.ts'

/** The availability that the node had before the update. */
export const RESTORE_LABEL = 'swarmdeck.update.restore'
/** The node's routes that failed the network test before the update, separated by commas. */
export const BROKEN_ROUTES_LABEL = 'swarmdeck.update.broken-routes'

export const isUpdateLabel = (key: string): boolean => key === RESTORE_LABEL || key === BROKEN_ROUTES_LABEL

export function withoutUpdateLabels(spec: RawNodeSpec): RawNodeSpec {
  if (!spec.Labels) return spec
  return {
    ...spec,
    Labels: Object.fromEntries(Object.entries(spec.Labels).filter(([key]) => !isUpdateLabel(key))),
  }
}

/**
 * Changing a node's availability abandons its unfinished update, so that a later update does not revert the
 * change. Draining a paused node is the exception, because that is a step of the update.
 */
export function withAvailability(spec: RawNodeSpec, to: Availability): RawNodeSpec {
  const keepsUpdate = spec.Availability === to || (spec.Availability === 'pause' && to === 'drain')
  return { ...(keepsUpdate ? spec : withoutUpdateLabels(spec)), Availability: to }
}
