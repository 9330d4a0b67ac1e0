// Decides whether an automation rule may update a service's image. If in doubt, it blocks the update.
import type { ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import { runsToCompletion } from '#shared/model/swarm/service.ts'
import { isTimer } from '#shared/services/taskExits.ts'
import { withoutDigest } from '#shared/text/strings.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { toFamiliarImage, parseImage } from '#core/docker/imageReference.ts'
import { isNewerVersion } from '#core/images/newestVersion.ts'
import type { ResolvedImage } from '#core/images/resolveImage.ts'
import type { RawService } from '#core/state/read/rawService.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { listTasksOf } from '#core/state/read/tasksByService.ts'
import type { ImageRule } from '#core/actions/actionTools.ts'
import { isLive } from './servicePreviewContext.ts'
import { classifyPullFailure } from '#core/images/pullFailure.ts'

type ImageAction = ActionOf<'service.image'>

const digestOf = (image: string): string | null => parseImage(image).digest
const tagOf = (image: string): string => toFamiliarImage(withoutDigest(image))
const repositoryOf = (image: string): string => tagOf(image).replace(/:[^:/]+$/, '')
const previousImageOf = ({ PreviousSpec: spec }: RawService): string => (spec ? imageOf(spec) : '')
const describeImage = (image: string): string => image.replace(/(@sha256:[\da-f]{12})[\da-f]+$/, '$1')

/** Whether `image` matches `entry`. Compares their digests, or their tags if `entry` has no digest. */
const matches = (entry: string, image: string): boolean =>
  digestOf(entry) === null ? tagOf(entry) === tagOf(image) : digestOf(entry) === digestOf(image)

/**
 * Records any image change that someone else made since the automation rule last ran.
 * @returns the action, with the replaced image added to `except` so that it is not deployed again
 * @throws AppError `engine.conflict` if the rule specifies a tag and someone has since deployed another tag
 */
export function recordExternalImageChange(
  action: ImageAction,
  service: RawService,
  rule?: ImageRule,
): ImageAction {
  const current = imageOf(service.Spec)
  if (action.newest === undefined && wouldRevertRelease(action, service, rule))
    throw new AppError(
      'engine.conflict',
      `${service.Spec.Name} was not updated, because this rule could undo a release by changing the image from ${withoutDigest(current)} to ${withoutDigest(action.image)}.`,
      {
        hint: 'Edit the rule and set “Version” to the newest build of the current tag (newest: "build"), or enter the tag that you want to deploy next.',
      },
    )
  const { lastImage, except = [] } = action
  if (lastImage === current) return action
  // A manual change or a rollback has replaced `lastImage`, so the rule must not deploy that image again.
  const rejected = lastImage !== undefined && digestOf(lastImage) !== null ? lastImage : undefined
  rule?.remember(action.service, { lastImage: current, ...(rejected !== undefined && { rejected }) })
  return rejected === undefined ? action : { ...action, except: [...except, rejected] }
}

function wouldRevertRelease(
  { image, lastImage }: ImageAction,
  service: RawService,
  rule?: ImageRule,
): boolean {
  const current = imageOf(service.Spec)
  if (matches(image, current)) return false
  if (lastImage !== undefined) return tagOf(lastImage) !== tagOf(current)
  // `lastImage` is missing if the rule was saved by an older Swarmdeck, or while the cluster was unreachable.
  const previous = previousImageOf(service)
  if (rule?.hasSucceeded === true || (previous !== '' && matches(image, previous))) return true
  const isUpgrade =
    repositoryOf(image) === repositoryOf(current) &&
    isNewerVersion(parseImage(image).tag ?? '', parseImage(current).tag ?? '')
  return !isUpgrade && rule?.isOneTime !== true
}

/**
 * @param action the result of `recordExternalImageChange`
 * @returns the reason to skip the update, or null if it can proceed
 * @throws AppError `image.unresolved`, `engine.conflict` or `operation.failed`
 */
export async function findReasonToSkip(
  action: ImageAction,
  service: RawService,
  { image, failure }: Pick<ResolvedImage, 'image' | 'failure'>,
  context: ActionContext,
): Promise<string | null> {
  const { Name: name } = service.Spec
  const current = imageOf(service.Spec)
  const normalized = normalizeService(service)
  const state = service.UpdateStatus?.State ?? ''
  const isExcluded = action.except?.some((entry) => matches(entry, image)) === true
  if (failure !== undefined) {
    const hint =
      failure.kind === 'refused'
        ? 'Save credentials for the registry in Settings ▸ Registries. Swarmdeck cannot read the credentials that Docker stores for the service.'
        : classifyPullFailure(failure.reason)?.remedy
    throw new AppError(
      'image.unresolved',
      `${name} was not updated, because ${withoutDigest(image)} could not be looked up: ${failure.reason}`,
      hint === undefined ? {} : { hint },
    )
  }
  if (repositoryOf(image) === repositoryOf(current) && digestOf(image) === digestOf(current)) {
    // A paused update is not always a failure: Docker also pauses when a one-off task exits normally. Fail
    // only for a long-running service, or for an image that was rejected earlier.
    if (state === 'paused' && (isExcluded || (normalized.restart === 'any' && !isTimer(normalized))))
      throw new AppError(
        'operation.failed',
        `The update of ${name} to ${describeImage(image)} is still paused.`,
        {
          hint: 'Roll the service back, or push a corrected image.',
        },
      )
    return `${name} already runs ${describeImage(image)}`
  }
  if (digestOf(current) === null && tagOf(image) === tagOf(current)) {
    if (action.newest === 'patch' || action.newest === 'minor')
      return `No newer version is available for ${name}`
    // Refuse to update a service whose current image has no digest. The update could not be rolled back,
    // because the previous spec has only the tag, and that tag now points to the new build.
    throw new AppError(
      'image.unresolved',
      `${name} was not updated: it was deployed without a digest, so Swarmdeck cannot tell whether ${tagOf(image)} has changed.`,
      {
        hint: 'Run “Change image” manually once to record the digest. If you redeploy the stack, send registry credentials so that the digest is kept.',
      },
    )
  }

  const tasks =
    (await listTasksOf(context.engine, [normalized], new Map(), context.signal)).get(service.ID) ?? []
  const isRollback = state.startsWith('rollback')
  // An automatic rollback clears the previous spec, so the failed tasks are the only record of the bad image.
  const hasFailed =
    isRollback && tasks.some((task) => task.phase === 'failed' && digestOf(task.image) === digestOf(image))
  // Do not redeploy an image that a user or a rollback replaced. But if the rule itself updated from A to B,
  // and the publisher then moved the tag back to A, the rule may deploy A again.
  const wasReplaced =
    digestOf(previousImageOf(service)) === digestOf(image) && (isRollback || action.lastImage !== current)
  if (isExcluded || hasFailed || wasReplaced) {
    if (!isExcluded) context.tools.imageRule?.remember(action.service, { rejected: image })
    const reason = `${name} was not updated: an earlier update to ${describeImage(image)} failed or was rolled back`
    if (action.newest !== undefined || tagOf(image) === tagOf(current)) return reason
    throw new AppError('operation.failed', `${reason}.`, {
      hint: 'Push a corrected image, or run “Change image” manually to retry this image.',
    })
  }

  if (runsToCompletion(normalized) && tasks.some(isLive)) {
    const reason = `${name} was not updated, because the job is still running`
    // A one-time rule must fail here. Skipping would count as a success, and the rule would be deleted
    // without ever updating the service.
    if (context.tools.imageRule?.isOneTime !== true) return reason
    throw new AppError('engine.conflict', `${reason}.`, {
      hint: 'Run the rule again when the job has finished.',
    })
  }
  if (state === 'updating' || state === 'rollback_started')
    throw new AppError('engine.conflict', `${name} was not updated, because another update is in progress.`, {
      hint: 'The rule will try again on its next run.',
    })
  return null
}
