// Exports and imports stack revisions between Swarmdeck instances. Variables and secret fingerprints are
// decrypted on export and encrypted again on import.
import { AppError } from '#shared/errors.ts'
import type { TransferredRevision } from '#shared/state/alwaysOn.ts'
import { revisionDocument, type StoredRevision, type RevisionTable } from './revisionTable.ts'
import type { FingerprintStore, VariableStore } from './variableStore.ts'
import { getSavedVariables } from './inheritedVariables.ts'

export interface StackStores {
  readonly revisions: RevisionTable
  readonly variables: VariableStore
  readonly marks: FingerprintStore
}

/** The result contains unencrypted secrets. Only send it to the Swarmdeck instance that imports it. */
export const exportRevision = (
  { revision, document }: StoredRevision,
  { variables, marks }: StackStores,
): TransferredRevision => ({
  revision,
  document,
  variables: { ...getSavedVariables({ revision, document }, variables) },
  marks: { ...marks.get(revision.id) },
})

/**
 * Imports each revision that is newer than the latest local revision of its stack. An existing revision
 * changes only if it came from a record in the swarm, which lacks private values.
 * Returns the number of revisions added. Throws AppError `input.invalid` if a revision cannot be parsed,
 * and `store.failed` on a database error.
 * @param incoming the revisions to import, oldest first
 */
export async function importRevisions(
  { revisions, variables, marks }: StackStores,
  swarmId: string,
  incoming: readonly TransferredRevision[],
): Promise<number> {
  let count = 0
  for (const { revision, ...rest } of incoming) {
    const { data: document } = revisionDocument.safeParse(rest.document)
    if (document === undefined)
      throw new AppError(
        'input.invalid',
        `Revision ${revision.number} of ${revision.stack} cannot be read.`,
        {
          hint: 'The source and the destination must run the same version of Swarmdeck.',
        },
      )
    const known = revisions.get(revision.id)
    const isComplete = Object.keys(document.withheld ?? {}).length === 0
    if (known !== null && !(known.isImported && isComplete)) continue
    // Store the variables first, because an automation rule may deploy the revision as soon as it exists.
    await variables.save(revision.id, rest.variables)
    await marks.save(revision.id, rest.marks)
    const dropped = revisions.adopt(swarmId, { revision, document })
    if (dropped !== null) count += 1
    for (const id of dropped ?? [revision.id]) variables.forget(id)
  }
  return count
}
