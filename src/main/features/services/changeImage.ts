import type { ActionOf } from '#shared/actions/index.ts'
import { describeBuiltImage } from '#shared/compose/builtImages.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { isJob } from '#shared/model/swarm/service.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { Engine } from '#core/docker/engine.ts'
import { withoutDigest } from '#shared/text/strings.ts'
import { toFamiliarImage, parseImage } from '#core/docker/imageReference.ts'
import { lookUpImage, type ResolvedImage } from '#core/images/resolveImage.ts'
import { registryAuthSourceOf } from '../registries/index.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { staleValueError } from './updateServiceSpec.ts'
import { updateServiceAndStackFile, previewServiceAndStackFile } from './updateServiceAndStackFile.ts'
import { limitUpdateStep } from './databaseVersionGuard.ts'
import { findReasonToSkip, recordExternalImageChange } from './imageUpdateGuard.ts'
import { readService, type RawService, type RawSpec } from '#core/state/read/rawService.ts'
import { defineAction, type ActionContext, type PreviewBody } from '#core/actions/defineAction.ts'
import { consequence } from '#core/actions/previewText.ts'
import { followUnchanged } from '#core/actions/watchServiceUpdate.ts'
import type { ServiceContext } from './servicePreviewContext.ts'
import { describeRollingUpdate } from './describeRollingUpdate.ts'
import { summarizeSpec } from './specSummary.ts'
import { checkAutoRollback } from './checkAutoRollback.ts'
import { compareLocalBuilds } from './compareLocalBuilds.ts'
import { describeVersions, readNewestDigest } from './describeVersions.ts'
import { AppError } from '#shared/errors.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { classifyPullFailure } from '#core/images/pullFailure.ts'

export type ImageAction = ActionOf<'service.image'>

const LOOKUP_TIMEOUT_MS = 45_000

export interface PreparedImage {
  readonly resolved: ResolvedImage
  /** Returns a copy of the spec that uses the new image, including the image's digest and platforms. */
  readonly applyTo: (spec: RawSpec) => RawSpec
  /** The credentials that the user chose to send. If undefined, `UpdateCredentials` decides. */
  readonly registryAuth: string | undefined
  readonly getWarnings: (before: RawService) => string[]
}

/** Looks up the image's digest, platforms and registry credentials for a service update. */
export async function prepareImage(
  engine: Engine,
  { image: reference, withRegistryAuth }: Pick<ImageAction, 'image' | 'withRegistryAuth'>,
  getRegistryAuth: RegistryAuthProvider,
  signal: AbortSignal,
): Promise<PreparedImage> {
  const storedCredentials = await getRegistryAuth(reference)
  const resolved = await lookUpImage(engine, reference, storedCredentials, LOOKUP_TIMEOUT_MS, signal)
  return {
    resolved,
    applyTo: (spec) => withImage(spec, resolved),
    registryAuth:
      withRegistryAuth && resolved.isLoginRefused !== true ? (storedCredentials ?? undefined) : undefined,
    getWarnings: (before) =>
      withRegistryAuth && storedCredentials === null
        ? [
            registryAuthSourceOf(before, reference) === null
              ? 'This computer has no credentials for that registry. The nodes will pull anonymously.'
              : 'This computer has no credentials for that registry. The service will keep its current credentials.',
          ]
        : [],
  }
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

/** Throws AppError `engine.conflict` if the current image no longer matches `action.from`. */
function describeCredentials(
  { image: reference, withRegistryAuth }: ImageAction,
  { raw }: ServiceContext,
): Consequence[] {
  const { registry } = parseImage(reference)
  const detail =
    registryAuthSourceOf(raw, reference) === null
      ? `Any credentials stored with the service are sent only to its current registry, ${parseImage(imageOf(raw.Spec)).registry}.`
      : ''
  if (withRegistryAuth === false)
    return detail === ''
      ? []
      : [consequence('idle', `The nodes will pull from ${registry} without credentials.`, detail)]
  const text = withRegistryAuth
    ? 'This computer’s registry credentials will be sent to the swarm.'
    : `If ${registry} accepts this computer’s credentials, the nodes will use them to pull a new image.`
  return [consequence('idle', text, detail)]
}

/** @param digest the digest of the new image. Null if the lookup failed, and undefined if there was none. */
export function imagePreview(
  action: ImageAction,
  context: ServiceContext,
  digest?: string | null,
): PreviewBody {
  const { name } = context.service
  const current = imageOf(context.raw.Spec)
  if (action.from !== undefined && action.from !== current)
    throw staleValueError(`The image of ${name}`, action.from, current)
  const requestedImage = toFamiliarImage(action.image)
  const isSameTag = requestedImage === toFamiliarImage(withoutDigest(current))
  const [oldBuild, newBuild] = [current, action.image].map((each) =>
    describeBuiltImage(each, context.releases ?? []),
  )
  const target = newBuild
    ? `the image ${newBuild}`
    : `${isSameTag ? 'the newest build of ' : ''}${withoutDigest(requestedImage)}`
  const row = digest === undefined ? null : describeVersions(name, current, action.image, digest)
  const isNewBuild = Boolean(digest) && parseImage(current).digest !== null && row?.isCurrent === false
  return {
    ...(row && { services: [{ ...row, isCurrent: row.isCurrent && skipsSameImage(action) }] }),
    title: `Update ${name} to ${target}?`,
    consequences: [
      ...describeRestart(action, context, isSameTag && !isNewBuild),
      consequence(
        'idle',
        `The service currently runs ${oldBuild ? `the image ${oldBuild}` : withoutDigest(current)}.`,
        'If a registry has the tag, it will be resolved to a digest, so every node will run the same image.',
      ),
      ...describeCredentials(action, context),
    ],
    confirm: `Update ${name}`,
    note: 'To undo, roll back the service.',
    unattended: checkAutoRollback(context),
  }
}

/** @param isSameTag whether the image may turn out to be unchanged */
function describeRestart(action: ImageAction, context: ServiceContext, isSameTag: boolean): Consequence[] {
  const current = imageOf(context.raw.Spec)
  const restart = describeRollingUpdate(context, summarizeSpec(context.raw.Spec).update)
  const [first, ...rest] = restart
  if (first === undefined || (!isSameTag && toFamiliarImage(action.image) !== current)) return restart
  if (parseImage(current).digest === null) {
    const detail =
      'Run this update once to record the digest. Until then, an automation rule cannot detect a new build of this tag. A local image gets no digest, and its tasks keep running if they already have the newest build.'
    return [...restart, consequence('idle', 'The service was deployed without a digest.', detail)]
  }
  // Docker starts a job again after any update, even one that changes nothing.
  if (first.tone === 'idle' || (isJob(context.service) && !skipsSameImage(action))) return restart
  const ifChanged = (text: string): string =>
    `If the image has changed, ${text.charAt(0).toLowerCase()}${text.slice(1)}`
  return [
    consequence(
      'idle',
      'If the image has not changed, no tasks will restart.',
      `${ifChanged(first.text)} ${first.detail}`.trim(),
    ),
    ...rest.map((each) =>
      each.tone === 'ok' ? each : consequence(each.tone, ifChanged(each.text), each.detail),
    ),
  ]
}

/**
 * An "update to newest" request is skipped if it brings neither a new image nor new credentials. Other
 * updates are always sent, as in the Docker CLI.
 */
const skipsSameImage = ({ newest, withRegistryAuth }: ImageAction): boolean =>
  newest !== undefined && !withRegistryAuth

/** Throws AppError `engine.conflict` if the current image does not match `from`. */
function applyImage(spec: RawSpec, { image: requestedImage, from }: ImageAction): RawSpec {
  const current = imageOf(spec)
  if (from !== undefined && from !== current)
    throw staleValueError(`The image of ${spec.Name}`, from, current)
  // Do not add a digest here. The result is also written to the stack file, which should list the image as
  // the user entered it. Each deploy resolves the digest again.
  return withImage(spec, { image: requestedImage, platforms: null, warning: null })
}

export const image = defineAction<'service.image'>({
  preview: async (requested, context) => {
    const { Spec: spec } = await readService(context.engine, requested.service, context.signal)
    const action = await withTargetImage(requested, spec, context, true)
    const mayLookUp = requested.newest !== undefined && context.tools.caller.access?.role !== 'viewer'
    const digest = mayLookUp ? await readNewestDigest(action.image, context) : undefined
    return previewServiceAndStackFile(
      context,
      action,
      (each) => applyImage(each, action),
      (context) => imagePreview({ ...action, newest: requested.newest }, context, digest),
    )
  },
  /** Changes ContainerSpec.Image and, like the Docker CLI, Placement.Platforms. */
  run: async (requested, context) => {
    const { engine, tools, signal } = context
    // Fail early if the service does not exist, before contacting a registry.
    const service = await readService(engine, requested.service, signal)
    if (tools.caller.ruleId !== undefined) return runAsRule(requested, service, context)
    const action = await withTargetImage(requested, service.Spec, context)
    const prepared = await prepareImage(engine, action, tools.logins, signal)
    const { image: resolved, failure } = prepared.resolved
    if (requested.newest !== undefined && failure?.kind === 'unreachable')
      throw new AppError(
        'image.unresolved',
        `The newest image of ${service.Spec.Name} could not be looked up: ${failure.reason}`,
        {
          hint: classifyPullFailure(failure.reason)?.remedy ?? 'Try again when the registry is reachable.',
        },
      )
    if (skipsSameImage(requested) && failure === undefined && resolved === imageOf(service.Spec))
      return unchangedResult(
        action,
        service,
        followUnchanged(service, `${service.Spec.Name} already runs the newest image`, false),
      )
    const change = { id: service.ID, current: imageOf(service.Spec), requested: resolved }
    const builds = await compareLocalBuilds([change], { ...tools, engine }, signal)
    // If a node cannot be checked, only a restart ensures that its newest build runs.
    return sendUpdate(action, prepared, context, builds.has(service.ID))
  },
})

async function runAsRule(
  requested: ImageAction,
  service: RawService,
  context: ActionContext,
): Promise<AcceptedAction> {
  const { engine, tools, signal } = context
  const { ID: id, Spec: spec } = service
  const current = imageOf(spec)
  const observed = recordExternalImageChange(requested, service, tools.imageRule)
  const action = await withTargetImage(observed, spec, context)
  const skip = (candidate: string, detail: string): AcceptedAction => {
    const isCurrent = parseImage(candidate).digest === parseImage(current).digest
    return unchangedResult(
      action,
      service,
      isCurrent ? followUnchanged(service, detail, true) : { kind: 'nothing', detail },
    )
  }
  // Docker Hub counts the engine's lookup as a pull, so first try to rule out an update without it.
  const digest = await tools.readHubDigest(action.image, signal)
  if (digest !== null) {
    const candidate = { image: `${toFamiliarImage(action.image)}@${digest}` }
    const reason = await findReasonToSkip(observed, service, candidate, context)
    if (reason !== null) return skip(candidate.image, reason)
  }
  const prepared = await prepareImage(engine, action, tools.logins, signal)
  const reason = await findReasonToSkip(observed, service, prepared.resolved, context)
  if (reason !== null) return skip(prepared.resolved.image, reason)

  // Setting `from` makes the update fail if someone changed the image during the registry lookup.
  const accepted = await sendUpdate(
    { ...action, service: id, from: action.from ?? current },
    prepared,
    context,
  )
  const { image: deployedImage } = prepared.resolved
  // Record the image now, in case Swarmdeck exits during the update. On its next run, the automation rule
  // compares this image with the service's image to detect a rollback.
  tools.imageRule?.remember(requested.service, { lastImage: deployedImage })
  return {
    ...accepted,
    onEnd: (state, detail) => {
      if (state === 'rolledBack' || state === 'paused' || state === 'failed')
        tools.imageRule?.remember(requested.service, {
          rejected: deployedImage,
          ...(state === 'rolledBack' && { lastImage: current }),
        })
      accepted.onEnd?.(state, detail)
    },
  }
}

const sendUpdate = (
  action: ImageAction,
  prepared: PreparedImage,
  context: ActionContext,
  forcesUpdate = false,
): Promise<AcceptedAction> =>
  updateServiceAndStackFile(context, action, {
    apply: (spec) => applyImage(spec, action),
    image: prepared,
    forcesUpdate,
    undo: (before, after) => createUndoAction(before, after, action),
    toRecordedAction: (before) => ({ ...action, service: before.Name, from: imageOf(before) }),
  })

const unchangedResult = (
  action: ImageAction,
  { ID: id, Spec: spec }: RawService,
  follow: AcceptedAction['follow'],
): AcceptedAction => ({
  target: { kind: 'service', id, name: spec.Name },
  follow,
  warnings: [],
  undo: null,
  action: { ...action, service: spec.Name },
  commands: [],
})

/**
 * If the action asks for the newest version, replaces that request with a specific image. Also removes
 * `except` and `lastImage`, which only automation rules use.
 */
async function withTargetImage(
  requested: ImageAction,
  spec: RawSpec,
  { tools, signal }: ActionContext,
  isPreview = false,
): Promise<ImageAction> {
  const { newest, except, lastImage: _, ...action } = requested
  if (newest === undefined) return action
  const current = imageOf(spec)
  // If the image is referenced only by digest, keep it as is. Removing the digest would make Docker use the
  // `latest` tag.
  if (parseImage(current).tag === null) return { ...action, image: current }
  const tagged = withoutDigest(current)
  if (newest === 'build') return { ...action, image: tagged }
  return {
    ...action,
    image: await tools.newestImage(tagged, limitUpdateStep(spec, newest), signal, { except, isPreview }),
  }
}

function createUndoAction(before: RawSpec, after: RawSpec, action: ImageAction): ImageAction | null {
  const [previous, next] = [imageOf(before), imageOf(after)]
  if (previous === next || previous === '') return null
  return {
    kind: 'service.image',
    service: before.Name,
    image: previous,
    from: next,
    ...chooseUndoCredentials(before, after, action),
    stackFile: action.stackFile,
  }
}

/** Switching registries drops the service's credentials, so the undo must send them again. */
export function chooseUndoCredentials(
  before: RawSpec,
  after: RawSpec,
  { withRegistryAuth }: Pick<ImageAction, 'withRegistryAuth'>,
): Pick<ImageAction, 'withRegistryAuth'> {
  const [previous, next] = [before, after].map((spec) => parseImage(imageOf(spec)).registry)
  if (previous !== next) return { withRegistryAuth: true }
  return withRegistryAuth === false ? { withRegistryAuth } : {}
}
