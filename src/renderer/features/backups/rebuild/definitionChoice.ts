// Decides which backed-up cluster definitions the restore dialog lists, and which one it preselects.
import type { DefinitionSummary } from '../../../../shared/model/definitionManifest.ts'
import { formatExact } from '../../../ui/format.ts'

export const containsStack = (definition: DefinitionSummary, stack: string | undefined): boolean =>
  stack === undefined || definition.stacks.includes(stack)

/**
 * Proposes the newest readable definition. It prefers backups of the current swarm, because other clusters
 * may use the same destination and stack names. If no stack was requested, it prefers a whole cluster over
 * a single stack.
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

/** Finds a later definition of the same swarm that covers some of the services to restore. */
export const findNewerDefinition = (
  definitions: readonly DefinitionSummary[],
  chosen: DefinitionSummary,
  stack: string | undefined,
): DefinitionSummary | undefined =>
  definitions.find(
    (each) =>
      each.swarmId === chosen.swarmId && each.createdAt > chosen.createdAt && containsStack(each, stack),
  )
