// Decides which revision of a stack is live. Jobs do not count, so a failed migration leaves the earlier one live.
import { isDeepStrictEqual } from 'node:util'
import { isBuiltImage } from '../../../../shared/apps/localImages.ts'
import { readProjectRecord } from '../../../../shared/compose/projectRecord.ts'
import { runsToCompletion, type Service } from '../../../../shared/model/swarm/service.ts'
import type { StackRevision } from '../../../../shared/model/swarm/stack.ts'
import { listRunningImages } from '../../../../shared/swarm/runningImages.ts'
import type { ClusterState } from '../../../core/state/clusterState.ts'
import { canonicalizeSpec, findDrift, serviceFields } from '../../services/index.ts'
import { networkNames, type LiveSwarm } from '../model/readLiveSwarm.ts'
import { hasRestoredFiles } from './restoredFiles.ts'
import { fingerprintOf } from './revisionImages.ts'
import type { StoredRevision } from './revisionTable.ts'
import { listSinceLastSuccess } from './runningRevisions.ts'

const hasSucceeded = ({ revision }: StoredRevision): boolean => revision.outcome === 'converged'
const mayHaveSucceeded = (each: StoredRevision): boolean =>
  hasSucceeded(each) || each.revision.outcome === 'detached'

/** A deploy updates a folder's volume before its services, and Docker's rollback does not undo that. */
function hasItsFiles({ document }: StoredRevision, later: readonly StoredRevision[]): boolean {
  const { folders = {} } = readProjectRecord(document.source) ?? {}
  const changesFiles = (other: StoredRevision) =>
    Object.entries(readProjectRecord(other.document.source)?.folders ?? {}).some(
      ([folder, digest]) => digest !== (folders[folder] ?? ''),
    )
  return !later.some(changesFiles) && !document.plan?.findings.some(({ code }) => code === 'plan.filesKept')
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
      hasItsFiles(each, history.slice(0, history.indexOf(each))) &&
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
  return new Map(complete ? [[complete, 'all']] : inUse.map((each) => [each, 'partly']))
}
