import type { ActionOf } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { Consequence } from '../../../shared/model/operation.ts'
import { isJob } from '../../../shared/model/service.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { withoutDigest } from '../../../shared/text/words.ts'
import { familiarImage, parseImage } from '../../core/docker/imageReference.ts'
import { resolveImage, unresolved, type ResolvedImage } from '../../core/images/resolveImage.ts'
import { ownLoginOf } from '../registries/index.ts'
import type { RegistryLogins } from '../../core/images/credentials.ts'
import { movedMeanwhile } from './changeService.ts'
import { changeWithFile, previewWithFile } from './changeWithFile.ts'
import { stepFor } from './databaseVersion.ts'
import { findReasonToSkip, observeService } from './imageRule.ts'
import { imageOf, readService, type RawService, type RawSpec } from '../../core/state/read/rawService.ts'
import { defineAction, type Asked, type PreviewBody } from '../../core/actions/define.ts'
import { consequence } from '../../core/actions/consequence.ts'
import type { ServiceScene } from './scene.ts'
import { replacement } from './replacement.ts'
import { specFacts } from './specFacts.ts'
import { unattended } from './unattended.ts'

export type ImageAction = ActionOf<'service.image'>

/** Docker itself waits much longer for an unresponsive registry. */
const LOOKUP_TIMEOUT_MS = 45_000

export interface ChosenImage {
  readonly resolved: ResolvedImage
  /** Errors: `image.unresolved` if the update would stop tasks for an image that the nodes cannot pull. */
  readonly check: (before: RawSpec) => void
  /** Returns the spec with this image, its digest and its platforms. */
  readonly into: (spec: RawSpec) => RawSpec
  /** The credentials to send. If undefined, the service keeps its current credentials. */
  readonly login: string | undefined
  readonly warningsOn: (before: RawService) => string[]
}

/** Resolves an image for an update of an existing service. */
export async function chosenImage(
  engine: Engine,
  { image: reference, withRegistryAuth }: Pick<ImageAction, 'image' | 'withRegistryAuth'>,
  logins: RegistryLogins,
  signal: AbortSignal,
): Promise<ChosenImage> {
  // Stored credentials are always used for the image lookup, but are sent to the swarm only on request.
  const known = await logins(reference)
  const limit = AbortSignal.any([signal, AbortSignal.timeout(LOOKUP_TIMEOUT_MS)])
  const resolved = await resolveImage(engine, reference, known ?? undefined, limit).catch(
    (error: unknown) => {
      if (signal.aborted || !limit.aborted) throw error
      const reason = `The registry did not respond within ${LOOKUP_TIMEOUT_MS / 1000} s.`
      return unresolved(familiarImage(reference), 'unreachable', reason)
    },
  )
  return {
    resolved,
    check: (before) => refuseUnpullable(before, resolved),
    into: (spec) => withImage(spec, resolved),
    login: withRegistryAuth && resolved.isLoginRefused !== true ? (known ?? undefined) : undefined,
    warningsOn: (before) => [
      ...(withRegistryAuth && known === null
        ? [
            ownLoginOf(before, reference) === null
              ? 'This computer has no credentials for that registry; the nodes pull anonymously.'
              : 'This computer has no credentials for that registry; the service keeps its current credentials.',
          ]
        : []),
      ...(resolved.warning === null ? [] : [resolved.warning]),
    ],
  }
}

/**
 * Like the Docker CLI, a manual update continues after a failed lookup: the image may exist only on the nodes, or only the
 * service may have the credentials. That does not apply if the current digest shows that the service pulls from this registry.
 */
function refuseUnpullable(before: RawSpec, { image, failure }: ResolvedImage): void {
  const current = imageOf(before)
  const [from, to] = [parseImage(current), parseImage(image)]
  if (failure === undefined || from.digest === null || to.digest !== null) return
  const isRegistryDown = failure.kind === 'unreachable' && from.registry === to.registry
  const isTagDeleted = failure.kind === 'missing' && familiarImage(withoutDigest(current)) === image
  if (!isRegistryDown && !isTagDeleted) return
  throw new AppError(
    'image.unresolved',
    `${before.Name} was not updated, because ${image} could not be looked up: ${failure.reason}`,
    {
      hint: `Try again when the registry has the image. If the nodes already have it, run: docker service update --no-resolve-image --image ${image} ${before.Name}`,
    },
  )
}

export function withImage(spec: RawSpec, { image, platforms }: ResolvedImage): RawSpec {
  const { TaskTemplate: template } = spec
  return {
    ...spec,
    TaskTemplate: {
      ...template,
      ContainerSpec: { ...template.ContainerSpec, Image: image },
      ...(platforms === null ? {} : { Placement: { ...template.Placement, Platforms: platforms } }),
    },
  }
}

/** Errors: `engine.conflict` if the current image no longer matches `from`. */
export function imagePreview(action: ImageAction, scene: ServiceScene): PreviewBody {
  const { name } = scene.service
  const now = imageOf(scene.raw.Spec)
  if (action.from !== undefined && action.from !== now)
    throw movedMeanwhile(`The image of ${name}`, action.from, now)
  const asked = familiarImage(action.image)
  const isSameTag = asked === familiarImage(withoutDigest(now))
  return {
    title: `Update ${name} to ${isSameTag ? 'the newest build of ' : ''}${withoutDigest(asked)}?`,
    intro: '',
    consequences: [
      consequence(
        'idle',
        `It currently runs ${withoutDigest(now)}.`,
        'The tag is resolved once, so every node runs the same image.',
      ),
      ...describeRestart(action, scene, isSameTag),
      ...(action.withRegistryAuth
        ? [
            consequence(
              'idle',
              'This computer’s registry credentials are sent to the swarm.',
              'The nodes use them to pull the image.',
            ),
          ]
        : ownLoginOf(scene.raw, action.image) === null
          ? [
              consequence(
                'idle',
                `The nodes pull from ${parseImage(action.image).registry} without credentials.`,
                `Any credentials that the service has are for ${parseImage(now).registry} and are not sent to other registries.`,
              ),
            ]
          : []),
    ],
    confirm: `Update ${name}`,
    destructive: false,
    typedName: null,
    note: 'To undo, roll back the service.',
    unattended: unattended(scene),
  }
}

/** The preview does not look up the digest: it is repeated every few seconds, and Docker Hub counts each lookup as a pull. */
function describeRestart(action: ImageAction, scene: ServiceScene, isSameTag: boolean): Consequence[] {
  const current = imageOf(scene.raw.Spec)
  const restart = replacement(scene, specFacts(scene.raw.Spec).update)
  const [first, ...rest] = restart
  if (first === undefined || (!isSameTag && familiarImage(action.image) !== current)) return restart
  if (parseImage(current).digest === null) {
    const detail = 'Run this once now to record it. Until then, a rule cannot detect a new build of this tag.'
    return [consequence('warn', 'The service was deployed without a digest.', detail), ...restart]
  }
  // Docker starts a job again after any update, even one that changes nothing.
  if (first.tone === 'idle' || (isJob(scene.service) && !skipsSameImage(action))) return restart
  const ifChanged = (text: string): string =>
    `With a new image, ${text.charAt(0).toLowerCase()}${text.slice(1)}`
  return [
    consequence(
      'idle',
      'Nothing restarts if the image is unchanged.',
      `${ifChanged(first.text)} ${first.detail}`.trim(),
    ),
    ...rest.map((each) =>
      each.tone === 'ok' ? each : consequence(each.tone, ifChanged(each.text), each.detail),
    ),
  ]
}

/** As in the Docker CLI, a manual update with an explicit image or new credentials is always sent. */
const skipsSameImage = ({ newest, withRegistryAuth }: ImageAction): boolean =>
  newest !== undefined && !withRegistryAuth

/** Errors: `engine.conflict` if the current image does not match `from`. */
function reimaged(spec: RawSpec, { image: asked, from }: ImageAction): RawSpec {
  const now = imageOf(spec)
  if (from !== undefined && from !== now) throw movedMeanwhile(`The image of ${spec.Name}`, from, now)
  // Use the image as a stack file would list it. The digest is resolved on each deploy.
  return withImage(spec, { image: asked, platforms: null, warning: null })
}

export const image = defineAction<'service.image'>({
  preview: async (requested, asked) => {
    const { Spec: spec } = await readService(asked.engine, requested.service, asked.signal)
    const action = await withTargetImage(requested, spec, asked, true)
    return previewWithFile(
      asked,
      action,
      (each) => reimaged(each, action),
      (scene) => imagePreview({ ...action, newest: requested.newest }, scene),
    )
  },
  /**
   * Changes ContainerSpec.Image and, like the Docker CLI, Placement.Platforms. The service keeps its credentials
   * for the same registry, unless `withRegistryAuth` is set and this computer has credentials.
   */
  run: async (requested, asked) => {
    const { engine, tools, signal } = asked
    // Fail early if the service does not exist, before contacting a registry.
    const service = await readService(engine, requested.service, signal)
    if (tools.caller.ruleId !== undefined) return runAsRule(requested, service, asked)
    const action = await withTargetImage(requested, service.Spec, asked)
    const chosen = await chosenImage(engine, action, tools.logins, signal)
    const { image: resolved, failure } = chosen.resolved
    if (skipsSameImage(requested) && failure === undefined && resolved === imageOf(service.Spec))
      return unchanged(action, service, `${service.Spec.Name} already runs the newest image`)
    return send(action, chosen, asked)
  },
})

async function runAsRule(requested: ImageAction, service: RawService, asked: Asked): Promise<Accepted> {
  const { engine, tools, signal } = asked
  const { ID: id, Spec: spec } = service
  const current = imageOf(spec)
  const observed = observeService(requested, service, tools.imageRule)
  const action = await withTargetImage(observed, spec, asked)
  const chosen = await chosenImage(engine, action, tools.logins, signal)
  const reason = await findReasonToSkip(observed, service, chosen.resolved, asked)
  if (reason !== null) return unchanged(action, service, reason)

  await tools.guardData?.([{ id, name: spec.Name, before: spec, after: spec, restarts: true }])
  // `from` refuses the update if a release arrived while the registry was being read.
  const accepted = await send({ ...action, service: id, from: action.from ?? current }, chosen, asked)
  const { image: sent } = chosen.resolved
  // Saved now, so that the next run also notices a rollback that happens while Swarmdeck is not running.
  tools.imageRule?.remember(requested.service, { lastImage: sent })
  return {
    ...accepted,
    ended: (state, detail) => {
      if (state === 'rolledBack' || state === 'paused' || state === 'failed')
        tools.imageRule?.remember(requested.service, {
          rejected: sent,
          ...(state === 'rolledBack' && { lastImage: current }),
        })
      accepted.ended?.(state, detail)
    },
  }
}

const send = (action: ImageAction, chosen: ChosenImage, asked: Asked): Promise<Accepted> =>
  changeWithFile(asked, action, {
    apply: (spec) => reimaged(spec, action),
    image: chosen,
    undo: (before, after) => imageBefore(before, after, action),
    done: (before) => ({ ...action, service: before.Name, from: imageOf(before) }),
  })

const unchanged = (action: ImageAction, { ID: id, Spec: spec }: RawService, detail: string): Accepted => ({
  target: { kind: 'service', id, name: spec.Name },
  follow: { kind: 'nothing', detail },
  warnings: [],
  undo: null,
  action: { ...action, service: spec.Name },
  commands: [],
})

/** Resolves `newest` to a specific image, and drops the rule's state (`except` and `lastImage`). */
async function withTargetImage(
  requested: ImageAction,
  spec: RawSpec,
  { tools, signal }: Asked,
  isPreview = false,
): Promise<ImageAction> {
  const { newest, except, lastImage: _, ...action } = requested
  if (newest === undefined) return action
  const current = imageOf(spec)
  // Without a tag, the service is pinned to its digest. Dropping the digest would mean `latest`.
  if (parseImage(current).tag === null) return { ...action, image: current }
  const tagged = withoutDigest(current)
  if (newest === 'build') return { ...action, image: tagged }
  return {
    ...action,
    image: await tools.newestImage(tagged, stepFor(spec, newest), signal, { except, isPreview }),
  }
}

function imageBefore(before: RawSpec, after: RawSpec, { stackFile }: ImageAction): ImageAction | null {
  const [was, is] = [imageOf(before), imageOf(after)]
  if (was === is || was === '') return null
  // By the time of the undo, the service may no longer have credentials for the previous registry.
  const withRegistryAuth = parseImage(was).registry !== parseImage(is).registry
  return { kind: 'service.image', service: before.Name, image: was, from: is, withRegistryAuth, stackFile }
}
