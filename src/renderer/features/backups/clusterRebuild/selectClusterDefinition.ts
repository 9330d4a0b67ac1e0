// Decides which configuration backups ("definitions") the restore dialog lists, and which one it preselects.
import type { DefinitionSummary } from '#shared/storage/clusterDefinitionManifest.ts'
import { formatExact, formatPlural } from '#ui/format.ts'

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

export function getDefinitionStatus(definition: DefinitionSummary) {
  const { format, fileProblem, missingCount, lostCount, tested, secretValues, needsSecrets } = definition
  if (format !== 1) return { status: 'idle', word: 'Needs a newer Swarmdeck' } as const
  if (fileProblem !== undefined) return { status: 'bad', word: 'Damaged' } as const
  const count = Math.max(missingCount + lostCount, tested?.missingCount ?? 0)
  if (count > 0) return { status: 'warn', word: `${formatPlural(count, 'item')} missing` } as const
  if (definition.hasSizeDrop === true) return { status: 'warn', word: 'Size dropped' } as const
  return {
    status: 'ok',
    word: secretValues || needsSecrets === false ? 'Complete' : 'Without secret values',
  } as const
}

export function formatDefinition(definition: DefinitionSummary): string {
  const { createdAt, cluster, stack } = definition
  const subject = stack === null ? cluster : `stack ${stack} of ${cluster}`
  return `${formatExact(createdAt)} · ${subject} · ${getDefinitionStatus(definition).word}`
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
