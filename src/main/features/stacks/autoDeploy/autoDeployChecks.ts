// Safety checks that block automatic deploys. A user can still review the plan and deploy it manually.
import { AppError } from '#shared/errors.ts'
import { stableStringify } from '#shared/util/json.ts'
import { runsToCompletion } from '#shared/model/swarm/service.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { type FieldDigests } from '../../services/index.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'

type BlockReason = 'variableUnset' | 'majorVersion' | 'rolledBack'

const REVIEW_HINT = 'Review the plan, and deploy it manually if it is correct.'
const REGISTRY_HINT = 'Swarmdeck will retry the deploy. To deploy sooner, review the plan.'
const LOOKUP_HINT =
  'If the registry is private, save its credentials in Settings ▸ Registries. If only the nodes can pull the image, deploy manually and select “Do not resolve images”. Later automatic deploys will reuse that setting.'

/** Creates a `stack.blocked` error with the reason in `details.reason`. */
export const deployBlockedError = (
  stack: string,
  reason: BlockReason,
  explanation: string,
  hint = REVIEW_HINT,
): AppError =>
  new AppError('stack.blocked', `The newest commit of ${stack} was not deployed: ${explanation}`, {
    hint,
    details: { reason },
  })

/**
 * Throws if the plan is not safe to deploy without a review.
 * @param history the stack's revisions, newest first
 */
export function checkUnattendedPlan(
  pending: PendingPlan,
  history: readonly [StoredRevision, ...StoredRevision[]],
  state: Pick<ClusterState, 'services' | 'tasks'>,
): void {
  const [lastRevision] = history
  const { plan, services, unsetVariables = [] } = pending
  if (unsetVariables.length > 0)
    throw deployBlockedError(
      plan.stack,
      'variableUnset',
      `no value is set for ${formatList(unsetVariables)}.`,
      'Open the plan, choose “Edit files” and enter a value. Or commit a default value, as in ${NAME:-default}.',
    )
  for (const service of services) {
    const { name, live, spec, lookup } = service
    const lookupError = lookup?.failure?.reason
    const image = imageOf(spec)
    // If the service already runs this image without a digest, the image may exist only on the nodes. A
    // failed registry lookup is expected in that case.
    const isLocalImage = live !== null && imageOf(live.spec) === image && !image.includes('@')
    const isRegistryDown = lookup?.failure?.kind === 'unreachable' && imageOf(live?.spec ?? {}).includes('@')
    if (lookupError !== undefined && !isLocalImage)
      // Unlike `stack.blocked`, this error code makes the automation rule retry the deploy.
      throw new AppError(
        'image.unresolved',
        `The newest commit of ${plan.stack} was not deployed: the image of ${name} could not be looked up (${lookupError.replace(/\.$/, '')}).`,
        // If the nodes cannot pull either, a deploy without lookups would take the service down.
        { hint: isRegistryDown ? REGISTRY_HINT : LOOKUP_HINT },
      )
    const current = state.services.get(live?.id ?? '')
    const isJobRunning = current !== undefined && runsToCompletion(current) && current.running > 0
    // A deploy would stop a running job, so wait for the job to finish. Do not wait if the commit changes the
    // job's settings, because that change may be the fix for a hanging job.
    const hasSameSettings =
      settingsOf(pending.digests[name]) === settingsOf(lastRevision.document.digests[name])
    if (service.changes && isJobRunning && hasSameSettings)
      throw new AppError(
        'stack.jobRunning',
        `The newest commit of ${plan.stack} cannot be deployed until the job ${name} finishes. Deploying now would stop the job.`,
      )
    if (
      repeatsRollback(service, pending.digests[name], lastRevision, state) ||
      repeatsEarlierRollback(service, pending.digests[name], history)
    )
      throw deployBlockedError(
        plan.stack,
        'rolledBack',
        `it would repeat an update of ${name} that was rolled back.`,
        `Commit a fix for ${name}, or deploy the plan manually to try again.`,
      )
  }
}

/** Returns true if an update with the same settings and image digest was just rolled back. */
function repeatsRollback(
  { name, live, spec, changes }: DesiredService,
  fields: FieldDigests[string] | undefined,
  { revision, document }: StoredRevision,
  { services, tasks }: Pick<ClusterState, 'services' | 'tasks'>,
): boolean {
  if (live === null || !changes || settingsOf(fields) !== settingsOf(document.digests[name])) return false
  const image = imageOf(spec)
  const isNewImage = image !== imageOf(live.spec)
  const wasDeployed = document.images[name] === image
  // First check the outcome that Swarmdeck recorded for the revision. Docker's update status is less
  // reliable, because any later change to the service resets it, even scaling.
  if (wasDeployed && isNewImage && revision.outcome === 'rolledBack') return true
  if (services.get(live.id)?.update.state.startsWith('rollback') !== true) return false
  if (wasDeployed && revision.outcome !== 'converged') return true
  return isNewImage && [...tasks.values()].some((task) => task.serviceId === live.id && task.image === image)
}

/** Checks the revision history for older rollbacks, because Docker reports only the latest update's status. */
function repeatsEarlierRollback(
  { name, live, spec, changes }: DesiredService,
  fields: FieldDigests[string] | undefined,
  history: readonly StoredRevision[],
): boolean {
  if (live === null || !changes) return false
  const matches = ({ document }: StoredRevision): boolean =>
    document.images[name] === imageOf(spec) && settingsOf(document.digests[name]) === settingsOf(fields)
  const index = history.findIndex(
    (each) => ['converged', 'rolledBack'].includes(each.revision.outcome) && matches(each),
  )
  if (history[index]?.revision.outcome !== 'rolledBack') return false
  // The whole revision is marked as rolled back even if only one service failed. If this service still runs
  // the revision's image and settings, it was not the one that failed.
  if (imageOf(spec) === imageOf(live.spec) && history.slice(0, index).every(matches)) return false
  const baseline = history.slice(index).find(({ revision }) => revision.outcome === 'converged')
  return baseline === undefined || !matches(baseline)
}

/** Serializes a service's settings for comparison, without the image, replicas, platforms and restart counter. */
const settingsOf = (fields: FieldDigests[string] = {}): string =>
  stableStringify(
    Object.fromEntries(
      Object.entries(fields).filter(([name]) => !/^(image|replicas|force_update|platforms\..*)$/.test(name)),
    ),
  )
