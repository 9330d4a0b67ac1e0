import { selectKeptRevisions } from '../revisions/keptRevisions.ts'
import { toShareableContent } from '../sharedHistory/shareableContent.ts'
import type { StackActionTools } from '../plan/stackActionTools.ts'

/** Names the variables that a removal deletes from the swarm, and that this installation has only in memory. */
export async function findUnsavedVariables(
  swarmId: string,
  stack: string,
  { connection, stacks: { history, revisions, variables } }: StackActionTools,
  signal: AbortSignal,
): Promise<string[]> {
  await history.sync(connection.id, stack, signal)
  const unsaved = new Set<string>()
  // A volume can still need a password that only an earlier revision has.
  for (const stored of selectKeptRevisions(revisions.listAll(swarmId, stack))) {
    const { isShared, document, revision } = stored
    if (!isShared || document.variables.length === 0 || variables.isSaved(revision.id)) continue
    const env = variables.getKnown(revision.id)
    const content = await toShareableContent(stored, env, signal)
    // The record outlives the stack, with values such as image tags.
    const kept = content?.record.values?.env ?? {}
    for (const name of Object.keys(content?.values.env ?? env))
      if (!Object.hasOwn(kept, name)) unsaved.add(name)
  }
  return [...unsaved]
}
