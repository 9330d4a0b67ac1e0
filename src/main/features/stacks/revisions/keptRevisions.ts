import { findPreviousRelease } from './previousRelease.ts'
import type { StoredRevision } from './revisionTable.ts'

const NEWEST_COUNT = 5

/**
 * The revisions whose records, images, configs, secrets and folder copies stay in the swarm, so that a rollback to
 * them works. The last success and the previous release stay however many deploys fail after them.
 * @param history newest first, including the revisions whose files are unavailable
 */
export function selectKeptRevisions(history: readonly StoredRevision[]): StoredRevision[] {
  const lastSuccess = history.find(({ revision }) => revision.outcome === 'converged')
  const previous = findPreviousRelease(history)
  // A detached deploy records no result, so only the next revision shows whether it ran.
  const proof =
    previous && previous.revision.outcome !== 'converged' && history[history.indexOf(previous) - 1]
  return history.filter(
    (each, index) => index < NEWEST_COUNT || [lastSuccess, previous, proof].includes(each),
  )
}
