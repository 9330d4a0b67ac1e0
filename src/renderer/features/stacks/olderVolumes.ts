import type { NodeVolume } from '#shared/model/data/volume.ts'
import { COMPOSE_PROJECT_LABEL } from '#shared/util/dockerLabels.ts'

/** A volume's creation time has whole seconds, and comes from its node's clock. */
const CLOCK_TOLERANCE_MS = 2000

/**
 * Whether a volume existed before a stack or app. Undefined if a time is unknown.
 * @param members the services and networks of the stack or app
 */
export function isOlderVolume(
  { labels, createdAt }: Pick<NodeVolume, 'labels' | 'createdAt'>,
  members: ReadonlyArray<{ readonly createdAt: string }>,
): boolean | undefined {
  if (COMPOSE_PROJECT_LABEL in labels) return true
  const leadMs =
    Math.min(...members.map((each) => Date.parse(each.createdAt)).filter((ms) => ms > 0)) -
    Date.parse(createdAt ?? '')
  return Number.isFinite(leadMs) ? leadMs > CLOCK_TOLERANCE_MS : undefined
}
