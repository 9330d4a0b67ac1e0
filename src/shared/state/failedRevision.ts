import type { StackRevision } from '../model/swarm/stack.ts'

/**
 * Returns the revision to roll back to if the newest deploy did not succeed.
 * @param revisions newest first
 */
export function findRevisionBeforeFailure(revisions: readonly StackRevision[]): StackRevision | undefined {
  const [newest] = revisions
  // A successful revision did not cause the failure, so a rollback would not help.
  if (newest?.outcome === 'converged') return undefined
  // After a failed rollback, the default target is the revision that has just failed.
  return revisions.find(({ isPrevious, outcome }) =>
    newest?.rollbackTo === undefined ? isPrevious : outcome === 'converged',
  )
}
