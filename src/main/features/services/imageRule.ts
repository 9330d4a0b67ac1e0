// Decides whether a rule may change a service's image. When it cannot be sure, it throws and nothing is sent.
import type { ActionOf } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import { runsToCompletion } from '../../../shared/model/service.ts'
import { withoutDigest } from '../../../shared/text/strings.ts'
import type { ActionContext } from '../../core/actions/define.ts'
import { toFamiliarImage, parseImage } from '../../core/docker/imageReference.ts'
import { isNewerVersion } from '../../core/images/newestVersion.ts'
import type { ResolvedImage } from '../../core/images/resolveImage.ts'
import { imageOf, type RawService } from '../../core/state/read/rawService.ts'
import { normalizeService } from '../../core/state/records/serviceRecord.ts'
import { listTasksOf } from '../../core/state/read/tasksByService.ts'
import type { ImageRule } from '../../core/actions/tools.ts'
import { checkMajorVersion } from './databaseVersion.ts'
import { isLive } from './serviceContext.ts'

type ImageAction = ActionOf<'service.image'>

const digestOf = (image: string): string | null => parseImage(image).digest
const tagOf = (image: string): string => toFamiliarImage(withoutDigest(image))
const repositoryOf = (image: string): string => tagOf(image).replace(/:[^:/]+$/, '')
const previousImageOf = ({ PreviousSpec: spec }: RawService): string => (spec ? imageOf(spec) : '')
const describeImage = (image: string): string => image.replace(/(@sha256:[\da-f]{12})[\da-f]+$/, '$1')

/** An entry of `except` without a digest stands for every build of its tag. */
const matches = (entry: string, image: string): boolean =>
  digestOf(entry) === null ? tagOf(entry) === tagOf(image) : digestOf(entry) === digestOf(image)

/**
 * Records image changes made outside the rule since its last run.
 * @returns the action with the updated `except` list
 * @throws AppError `engine.conflict` if the rule names a tag and would revert a release
 */
export function observeService(action: ImageAction, service: RawService, rule?: ImageRule): ImageAction {
  const current = imageOf(service.Spec)
  if (action.newest === undefined && wouldRevertRelease(action, service, rule))
    throw new AppError(
      'engine.conflict',
      `${service.Spec.Name} was not updated: it now runs ${withoutDigest(current)}, and this rule would replace that with ${withoutDigest(action.image)}.`,
      {
        hint: 'Edit the rule. Set Version to the newest build of the current tag (newest: "build"), or enter the next tag.',
      },
    )
  const { lastImage, except = [] } = action
  if (lastImage === current) return action
  // Someone replaced that image or Docker rolled it back. Either way, the rule must not bring it back.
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
  // The rule comes from an earlier release, or was saved while the cluster was unreachable.
  const previous = previousImageOf(service)
  if (rule?.hasSucceeded === true || (previous !== '' && matches(image, previous))) return true
  const isUpgrade =
    repositoryOf(image) === repositoryOf(current) &&
    isNewerVersion(parseImage(image).tag ?? '', parseImage(current).tag ?? '')
  return !isUpgrade && rule?.isOneTime !== true
}

/**
 * @param action as `observeService` returned it
 * @returns why nothing is sent, or null if the rule may roll out the image
 * @throws AppError `image.unresolved`, `engine.conflict`, `operation.failed`; `input.invalid` for a database's major version
 */
export async function findReasonToSkip(
  action: ImageAction,
  service: RawService,
  { image, failure }: ResolvedImage,
  context: ActionContext,
): Promise<string | null> {
  const { Name: name } = service.Spec
  const current = imageOf(service.Spec)
  const normalized = normalizeService(service)
  const state = service.UpdateStatus?.State ?? ''
  const isExcepted = action.except?.some((entry) => matches(entry, image)) === true
  if (failure !== undefined)
    throw new AppError(
      'image.unresolved',
      `${name} was not updated, because ${withoutDigest(image)} could not be looked up: ${failure.reason}`,
      failure.kind === 'refused'
        ? {
            hint: 'Save credentials for the registry in Settings ▸ Registries. Docker does not reveal a service’s credentials.',
          }
        : {},
    )
  if (repositoryOf(image) === repositoryOf(current) && digestOf(image) === digestOf(current)) {
    // A task that finishes soon and is not restarted also pauses an update, although nothing is wrong.
    if (state === 'paused' && (isExcepted || normalized.restart === 'any'))
      throw new AppError(
        'operation.failed',
        `The update of ${name} to ${describeImage(image)} is still paused.`,
        {
          hint: 'Roll the service back, or push a fixed image.',
        },
      )
    return `${name} already runs ${describeImage(image)}`
  }
  if (digestOf(current) === null && tagOf(image) === tagOf(current)) {
    if (action.newest === 'patch' || action.newest === 'minor') return `${name} has no newer version`
    // A rollback would not help either: the nodes would pull the same tag, and with it the failing image.
    throw new AppError(
      'image.unresolved',
      `${name} was not updated: it was deployed without a digest, so it is unknown whether ${tagOf(image)} has changed.`,
      {
        hint: 'Run Change image once yourself to record the digest. Deploy its stack with registry credentials to keep it.',
      },
    )
  }

  const tasks =
    (await listTasksOf(context.engine, [normalized], new Map(), context.signal)).get(service.ID) ?? []
  const isRollback = state.startsWith('rollback')
  // An automatic rollback clears the previous spec, so only the failed tasks still name the image.
  const hasFailed =
    isRollback && tasks.some((task) => task.phase === 'failed' && digestOf(task.image) === digestOf(image))
  // If the rule itself replaced the previous image, the publisher has moved the tag back on purpose.
  const wasReplaced =
    digestOf(previousImageOf(service)) === digestOf(image) && (isRollback || action.lastImage !== current)
  if (isExcepted || hasFailed || wasReplaced) {
    if (!isExcepted) context.tools.imageRule?.remember(action.service, { rejected: image })
    const reason = `${name} keeps its image: ${describeImage(image)} failed or was rolled back before`
    if (action.newest !== undefined || tagOf(image) === tagOf(current)) return reason
    throw new AppError('operation.failed', `${reason}.`, {
      hint: 'Push a fixed image, or run Change image yourself to try this one again.',
    })
  }

  const majorChange = checkMajorVersion(service.Spec, image)
  if (majorChange !== null) throw majorChange
  if (runsToCompletion(normalized) && tasks.some(isLive)) {
    const reason = `${name} was not updated, because the job is still running`
    // A one-time rule is removed after a success, and would never update the job.
    if (context.tools.imageRule?.isOneTime !== true) return reason
    throw new AppError('engine.conflict', `${reason}.`, {
      hint: 'Run the rule again when the job has finished.',
    })
  }
  if (state === 'updating' || state === 'rollback_started')
    throw new AppError('engine.conflict', `${name} was not updated, because another update is in progress.`, {
      hint: 'The rule tries again on its next run.',
    })
  return null
}
