// Revisions on their way to another Swarmdeck: with their sealed variables and marks opened here, and sealed again there.
import { AppError } from '../../../shared/errors.ts'
import type { CarriedRevision } from '../../../shared/model/alwaysOn.ts'
import { revisionDocument, type KeptRevision } from './revisionTable.ts'
import type { StackTools } from './stackTools.ts'

export type KeptStacks = Pick<StackTools, 'revisions' | 'variables' | 'marks'>

/** Holds secrets: only for the link to the other Swarmdeck. */
export const carried = (
  { revision, document }: KeptRevision,
  { variables, marks }: KeptStacks,
): CarriedRevision => ({
  revision,
  document,
  variables: { ...variables.kept(revision.id, document.variables) },
  marks: { ...marks.kept(revision.id) },
})

/**
 * Appends those that are newer than the history of their stack; nothing that is here changes. Errors: `input.invalid`, `store.failed`.
 * @param given oldest first @returns how many were added
 */
export async function takeRevisions(
  { revisions, variables, marks }: KeptStacks,
  swarmId: string,
  given: readonly CarriedRevision[],
): Promise<number> {
  let count = 0
  for (const { revision, ...rest } of given) {
    const { data: document } = revisionDocument.safeParse(rest.document)
    if (document === undefined)
      throw new AppError(
        'input.invalid',
        `Revision ${revision.number} of ${revision.stack} cannot be read.`,
        {
          hint: 'Both machines need the same version of Swarmdeck.',
        },
      )
    if (revisions.get(revision.id) !== null) continue
    // Sealed first: a rule may deploy from the revision as soon as it is there.
    await variables.keep(revision.id, rest.variables)
    await marks.keep(revision.id, rest.marks)
    const dropped = revisions.adopt(swarmId, { revision, document })
    if (dropped !== null) count += 1
    for (const id of dropped ?? [revision.id]) variables.forget(id)
  }
  return count
}
