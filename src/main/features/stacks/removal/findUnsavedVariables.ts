import { toShareableContent } from '../sharedHistory/shareableContent.ts'
import type { StackActionTools } from '../stackActionTools.ts'

/** Names the variables that a removal deletes from the swarm, and that this installation has only in memory. */
export async function findUnsavedVariables(
  swarmId: string,
  stack: string,
  { connection, stacks: { history, revisions, variables } }: StackActionTools,
  signal: AbortSignal,
): Promise<string[]> {
  await history.sync(connection.id, stack, signal)
  const newest = revisions
    .listAll(swarmId, stack)
    .find(({ isShared, document }) => isShared && document.variables.length > 0)
  if (newest === undefined || variables.isSaved(newest.revision.id)) return []
  const env = variables.getKnown(newest.revision.id)
  const content = await toShareableContent(newest, env, signal)
  // The record outlives the stack, with values such as image tags.
  const kept = content?.record.values?.env ?? {}
  return Object.keys(content?.values.env ?? env).filter((name) => !Object.hasOwn(kept, name))
}
