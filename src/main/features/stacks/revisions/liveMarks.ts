// Decides which revision of a stack is live. Jobs do not count, so a failed migration leaves the earlier one live.
import { isDeepStrictEqual } from 'node:util'
import { isBuiltImage } from '#shared/apps/localImages.ts'
import { runsToCompletion, type Service } from '#shared/model/swarm/service.ts'
import type { StackRevision } from '#shared/model/swarm/stack.ts'
import { listRunningImages } from '#shared/swarm/runningImages.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { canonicalizeSpec, findDrift, serviceFields } from '../../services/index.ts'
import { networkNames, type LiveSwarm } from '../model/readLiveSwarm.ts'
import { foldersOf, hasRestoredFiles, listUnfinishedUpdates } from './restoredFiles.ts'
import { fingerprintOf } from './revisionImages.ts'
import type { StoredRevision } from './revisionTable.ts'
import { listSinceLastSuccess } from './runningRevisions.ts'

const hasSucceeded = ({ revision }: StoredRevision): boolean => revision.outcome === 'converged'
const mayHaveSucceeded = (each: StoredRevision): boolean =>
  hasSucceeded(each) || each.revision.outcome === 'detached'

/** Returns the newest deploy that has replaced the revision's files in a folder's volume. */
function findNewerFiles(own: StoredRevision, history: readonly StoredRevision[]): StoredRevision | undefined {
  const folders = foldersOf(own)
  const later = history.slice(0, history.indexOf(own))
  const unfinished = listUnfinishedUpdates(history)
  // A saved edit keeps the files that the volume has.
  return (own.document.plan === null ? [...later.filter(hasSucceeded), ...unfinished] : later).find(
    (other) =>
      other.stamps?.revertedAtMs === undefined &&
      Object.entries(foldersOf(other)).some(([folder, digest]) => digest !== (folders[folder] ?? '')),
  )
}

/**
 * @param history newest first
 * @param specs can be omitted if the newest revision succeeded
 */
export function findLiveMarks(
  history: readonly StoredRevision[],
  state: Pick<ClusterState, 'services' | 'tasks'>,
  specs?: Pick<LiveSwarm, 'services' | 'networks'>,
): Map<StoredRevision, StackRevision['live']> {
  const candidates = listSinceLastSuccess(history)
  // A service's own rollback can return to the image of an earlier success.
  const earlier = history
    .slice(candidates.length)
    .filter((each) => hasSucceeded(each) && !each.revision.filesUnavailable)
  const members = [...state.services.values()].filter(({ stack }) => stack === history[0]?.revision.stack)
  const hasImage = (each: StoredRevision, name: string, image: string): boolean =>
    each.revision.filesUnavailable
      ? hasSucceeded(each)
      : each.document.digests[name]?.['image'] === fingerprintOf(image)

  /** Returns the revision of each task. Undefined stands for an image that no revision has. */
  const findOwners = (service: Service): Array<StoredRevision | undefined> => {
    const { id, name, image, update } = service
    const spec = specs?.services.find((each) => each.id === id)?.spec ?? {}
    const fields = serviceFields(canonicalizeSpec(spec, networkNames(specs?.networks ?? [])))
    const countDrift = ({ document }: StoredRevision) =>
      findDrift(fields, document.digests[name] ?? {}).length
    const closest = candidates.toSorted(
      (a, b) => countDrift(a) - countDrift(b) || Number(mayHaveSucceeded(b)) - Number(mayHaveSucceeded(a)),
    )
    const findOwner = (running: string, excluded?: StoredRevision) =>
      [...closest, ...earlier].find((each) => each !== excluded && hasImage(each, name, running))
    const deployed = findOwner(image)
    const tasks = [...state.tasks.values()].filter(({ serviceId }) => serviceId === id)
    if (deployed !== undefined && hasSucceeded(deployed))
      return runsToCompletion(service)
        ? [deployed]
        : listRunningImages(service, tasks).map((running) => findOwner(running))
    // Two revisions can have the same image, so a task's age tells them apart.
    const updatingSince = ['updating', 'paused'].includes(update.state) ? (update.startedAt ?? '') : ''
    return tasks
      .filter(({ phase }) => phase === 'running')
      .map((task) =>
        findOwner(task.image, Date.parse(task.createdAt) < Date.parse(updatingSince) ? deployed : undefined),
      )
  }
  const counted = members.every(runsToCompletion)
    ? members
    : members.filter((each) => !runsToCompletion(each) && each.desired > 0)
  const owners = new Map(counted.map((service) => [service.name, findOwners(service)]))
  // An unchanged database runs in every revision, so it counts only if no other service identifies one.
  const identifying = counted.filter(
    ({ name, image }) =>
      isBuiltImage(image) ||
      candidates.some(
        ({ document }) => !isDeepStrictEqual(document.digests[name], history[0]?.document.digests[name]),
      ),
  )
  const running = (identifying.length > 0 ? identifying : counted).flatMap(({ name }) => owners.get(name))
  const inUse = history.filter((each) => running.includes(each))

  const isComplete = (each: StoredRevision): boolean => {
    const { digests } = each.document
    const isWorking = (name: string): boolean =>
      members.some(
        (service) =>
          service.name === name &&
          hasImage(each, name, service.image) &&
          ['running', 'complete', 'stopped'].includes(service.health),
      )
    return (
      !hasRestoredFiles(history) &&
      findNewerFiles(each, history) === undefined &&
      !each.document.plan?.findings.some(({ code }) => code === 'plan.filesKept') &&
      (hasSucceeded(each) || Object.keys(digests).every(isWorking)) &&
      [...owners]
        .filter(([name]) => name in digests || each.revision.filesUnavailable)
        .every(
          ([name, found]) =>
            found.length > 0 &&
            found.every((other) => other && isDeepStrictEqual(other.document.digests[name], digests[name])),
        )
    )
  }
  const complete = inUse.find(isComplete)
  if (complete) return new Map([[complete, 'all']])
  const withFiles = inUse.flatMap((each) => [each, findNewerFiles(each, history)])
  return new Map(history.flatMap((each) => (withFiles.includes(each) ? [[each, 'partly']] : [])))
}
