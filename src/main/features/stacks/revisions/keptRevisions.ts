import { findPreviousRelease } from './previousRelease.ts'
import type { StoredRevision } from './revisionTable.ts'
import { FILES_LABEL_PREFIX } from '#shared/compose/folderVolumes.ts'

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
  const usable = history.filter(({ revision }) =>
    ['converged', 'detached', 'running'].includes(revision.outcome),
  )
  const newestPerCode = [...Map.groupBy(usable, describeCode).values()].map(([newest]) => newest)
  const kept = new Set([lastSuccess, previous, proof, ...newestPerCode.slice(0, NEWEST_COUNT)])
  return history.filter((each, index) => index < NEWEST_COUNT || kept.has(each))
}

/** Identifies the images and mounted folders, so that a change of a domain or a setting costs no older build. */
const describeCode = ({ document }: StoredRevision): string => {
  const fields = Object.values(document.digests).flatMap((each) => Object.entries(each))
  const code = fields.filter(([name]) => name === 'image' || name.startsWith(`labels.${FILES_LABEL_PREFIX}`))
  return [...new Set(code.map(([, digest]) => digest))].toSorted().join()
}
