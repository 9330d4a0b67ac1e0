// Decides which configuration backups ("definitions") the restore dialog lists, and which one it preselects.
import type { DefinitionSummary } from '../../../../shared/model/clusterDefinitionManifest.ts'
import { formatExact } from '../../../ui/format.ts'

export const containsStack = (definition: DefinitionSummary, stack: string | undefined): boolean =>
  stack === undefined || definition.stacks.includes(stack)

/**
 * Picks the configuration backup to preselect. In order of priority, it prefers:
 * 1. An undamaged backup.
 * 2. A backup of this swarm, because other clusters may use the same destination and stack names.
 * 3. A backup of a whole cluster, if `stack` is undefined.
 * 4. The newest backup.
 */
export function proposeDefinition(
  definitions: readonly DefinitionSummary[],
  swarmId: string | undefined,
  stack: string | undefined,
): DefinitionSummary | undefined {
  const rank = (each: DefinitionSummary): number =>
    4 * Number(each.fileProblem === undefined) +
    2 * Number(each.swarmId === swarmId) +
    Number(stack === undefined && each.stack === null)
  return definitions.toSorted((a, b) => rank(b) - rank(a) || b.createdAt.localeCompare(a.createdAt))[0]
}

export function formatDefinition({ createdAt, cluster, stack, fileProblem }: DefinitionSummary): string {
  const subject = stack === null ? cluster : `stack ${stack} of ${cluster}`
  return `${formatExact(createdAt)} · ${subject}${fileProblem === undefined ? '' : ' (damaged)'}`
}

/**
 * Finds a backup of the same swarm that is newer than `chosen`. If `stack` is set, the newer backup must
 * contain that stack.
 */
export const findNewerDefinition = (
  definitions: readonly DefinitionSummary[],
  chosen: DefinitionSummary,
  stack: string | undefined,
): DefinitionSummary | undefined =>
  definitions.find(
    (each) =>
      each.swarmId === chosen.swarmId && each.createdAt > chosen.createdAt && containsStack(each, stack),
  )
