// Finds the revision that a rollback returns to by default.
import { readDeployedProject } from '#core/compose/adaptToSwarm/deployedProject.ts'
import type { StoredRevision } from './revisionTable.ts'

/**
 * Returns the last revision that ran before the newest release. After a rollback, it returns that rollback's target,
 * so that repeating the command never deploys the release that it left. Returns undefined if no earlier revision ran,
 * or if the history does not show whether it ran.
 * @param history newest first
 */
export function findPreviousRelease(history: readonly StoredRevision[]): StoredRevision | undefined {
  const [newest] = history
  // An edit copies the document of a rollback, but has no plan.
  if (!newest?.document.plan || newest.document.restores === undefined) return findEarlierRelease(history)
  const findTarget = ({ document }: StoredRevision) =>
    history.find(({ revision }) => document.plan && revision.id === document.restores)
  const firstNumberOf = (each?: StoredRevision): number =>
    each?.document.plan && each.document.restores
      ? firstNumberOf(findTarget(each))
      : (each?.revision.number ?? 0)
  const restored = firstNumberOf(newest)
  const wentBack = (history.map(firstNumberOf).find((number) => number !== restored) ?? 0) > restored
  return wentBack || newest.revision.outcome !== 'converged'
    ? (findTarget(newest) ?? newest)
    : findEarlierRelease(history)
}

function findEarlierRelease(history: readonly StoredRevision[]): StoredRevision | undefined {
  let [current] = history
  for (const [index, candidate] of history.entries()) {
    const next = history[index - 1]
    if (next === undefined || current === undefined || hasFailed(candidate)) continue
    if (!hasFailed(current) && isSameRelease(current, candidate)) current = candidate
    else if (candidate.revision.outcome === 'converged' || next.document.replaces === candidate.revision.id)
      return candidate
    else if (next.document.replaces === undefined) return undefined
  }
  return undefined
}

const hasFailed = ({ revision }: StoredRevision): boolean =>
  ['failed', 'rolledBack'].includes(revision.outcome)

/** A project's rollback keeps its storage nodes, so it could not undo a move. */
function isMove(newer: StoredRevision, older: StoredRevision): boolean {
  if (newer.document.plan !== null) return false
  const [after, before] = [newer, older].map(({ document }) => readDeployedProject(document.source))
  return [...(after?.services.keys() ?? [])].some((service) => {
    const [pin, earlier] = [after?.pinOf(service), before?.pinOf(service)]
    return pin !== undefined && earlier !== undefined && pin !== earlier
  })
}

/** A repeated deploy, a project's move and the rotation of a secret are not releases. */
function isSameRelease(newer: StoredRevision, older: StoredRevision): boolean {
  const { plan, updated } = newer.document
  if (newer.revision.filesUnavailable || plan?.items.some(({ isRebuilt }) => isRebuilt)) return false
  const isRotation = plan === null || updated === 0
  const ignored = ['force_update', ...(isMove(newer, older) ? ['placement.constraints'] : [])]
  const describe = ({ document }: StoredRevision): string =>
    Object.entries(document.digests)
      .flatMap(([service, fields]) =>
        Object.entries(fields).flatMap(([field, digest]) => {
          if (ignored.includes(field)) return []
          return isRotation && field.startsWith('secrets.') ? service : `${service} ${field} ${digest}`
        }),
      )
      .toSorted()
      .join()
  return describe(newer) === describe(older)
}
