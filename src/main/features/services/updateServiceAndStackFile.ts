// The common code of all actions that change a service's settings. It sends the update, tracks its progress,
// updates the stack file and builds the undo action. See `scale.ts` for the simplest example.
import type { Action, ActionOf } from '#shared/actions/index.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionContext, PreviewBody } from '#core/actions/defineAction.ts'
import { followUnchanged } from '#core/actions/watchServiceUpdate.ts'
import { readService, type RawSpec } from '#core/state/read/rawService.ts'
import { updateServiceSpec } from './updateServiceSpec.ts'
import { previewServiceAction, type ServiceContext } from './servicePreviewContext.ts'
import { stableStringify } from '#shared/util/json.ts'
import { STACK_IMAGE_LABEL } from '#shared/util/dockerLabels.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import type { PreparedImage } from './changeImage.ts'
import { forceUpdate, restartStuckUpdate, switchesToStopFirst } from './stuckUpdate.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { hasOutdatedPlacement } from './outdatedPlacement.ts'
import { toSpecChange } from './proposals.ts'
import { mayCreateHostFolders } from '#core/actions/newHostFolder.ts'

type ChangeAction = ActionOf<'service.scale' | 'service.image' | 'service.edit'>

interface Change {
  /**
   * Returns the new spec, or throws if the change is not possible. An image's digest and platforms are added
   * afterward by `image.applyTo`.
   */
  readonly apply: (spec: RawSpec) => RawSpec
  /** Returns null if there is nothing to undo. */
  readonly undo: (before: RawSpec, after: RawSpec) => Action | null
  /** Returns the action to record in the history, with the service name and previous values filled in. */
  readonly toRecordedAction: (before: RawSpec) => Action
  /** Set if the action changes the image. */
  readonly image?: PreparedImage | null
  readonly forcesUpdate?: boolean
  /** Runs once the change has passed every check. */
  readonly beforeUpdate?: (serviceId: string) => Promise<void>
}

export async function updateServiceAndStackFile(
  context: ActionContext,
  action: ChangeAction,
  change: Change,
): Promise<AcceptedAction> {
  const { image } = change
  const apply = (spec: RawSpec): RawSpec => {
    const changed = change.apply(spec)
    return action.stackFile === true ? withImageLabel(spec, changed) : changed
  }
  const buildSpec = (spec: RawSpec): RawSpec => image?.applyTo(apply(spec)) ?? apply(spec)
  const service = await readService(context.engine, action.service, context.signal)
  // Automation rules skip an update that changes nothing. Docker would still overwrite PreviousSpec, and the
  // service could no longer roll back to its earlier version. Image updates have their own check.
  if (
    context.tools.caller.ruleId !== undefined &&
    action.kind !== 'service.image' &&
    image?.registryAuth === undefined
  ) {
    const { ID: id, Spec: spec } = service
    if (stableStringify(buildSpec(spec)) === stableStringify(spec))
      return {
        target: { kind: 'service', id, name: spec.Name },
        follow: followUnchanged(service, `${spec.Name} needs no change`, true),
        warnings: [],
        undo: null,
        action: change.toRecordedAction(spec),
        commands: [],
      }
  }
  const tasks = switchesToStopFirst(service.Spec, buildSpec(service.Spec))
    ? [...(await context.tools.clusterState(context.signal)).tasks.values()].filter(
        ({ serviceId }) => serviceId === service.ID,
      )
    : []
  // The preflight keeps a service with its data only if it knows about the restart.
  const forcesUpdate =
    change.forcesUpdate === true ||
    (image?.registryAuth !== undefined &&
      !toSpecChange(service, buildSpec(service.Spec)).restarts &&
      hasOutdatedPlacement(
        normalizeService(service),
        (await context.tools.clusterState(context.signal)).tasks.values(),
      ))
  const buildRequest = (spec: RawSpec): RawSpec =>
    forcesUpdate ? forceUpdate(spec, buildSpec(spec)) : restartStuckUpdate(spec, buildSpec(spec), tasks)
  const proposed = { ...toSpecChange(service, buildRequest(service.Spec)), lookup: image?.resolved }
  await context.tools.preflight(
    { services: [proposed], mayCreateFolders: createsFolders(action, context) },
    context,
  )
  const updateFile = await context.tools.stackFile.prepareWrite(context, action, apply)
  await change.beforeUpdate?.(service.ID)
  const { before, warnings } = await updateServiceSpec(
    context.engine,
    action.service,
    { registryAuth: image?.registryAuth, apply: ({ Spec }) => buildRequest(Spec), mayRunJob: true },
    context.signal,
  )
  const after = buildSpec(before.Spec)
  const fileResult = await updateFile([before.Spec, after])
  return {
    target: { kind: 'service', id: before.ID, name: before.Spec.Name },
    follow: {
      kind: 'serviceConverges',
      serviceId: before.ID,
      rollback: false,
      replacedVersion: before.Version.Index,
    },
    ...fileResult,
    warnings: [...(image?.getWarnings(before) ?? []), ...warnings, ...fileResult.warnings],
    undo: change.undo(before.Spec, after),
    action: change.toRecordedAction(before.Spec),
  }
}

const createsFolders = ({ kind }: ChangeAction, { tools }: ActionContext): boolean =>
  kind === 'service.edit' && mayCreateHostFolders(tools.caller)

/** A deploy records the file's image in a label. If the label were outdated, the next deploy would not be empty. */
function withImageLabel(before: RawSpec, after: RawSpec): RawSpec {
  const labels = after.Labels ?? {}
  const [previous, next = ''] = [before, after].map((spec) => imageOf(spec).replace(/(:[^/@]+)@.*/, '$1'))
  return previous === next || !(STACK_IMAGE_LABEL in labels)
    ? after
    : { ...after, Labels: { ...labels, [STACK_IMAGE_LABEL]: next } }
}

export const previewServiceAndStackFile = (
  context: ActionContext,
  action: ChangeAction,
  apply: Change['apply'],
  preview: (context: ServiceContext) => PreviewBody,
): Promise<PreviewBody> =>
  previewServiceAction(action, context, async (details) => {
    const specs = [details.raw.Spec, apply(details.raw.Spec)] as const
    const body = preview(details)
    const after = restartStuckUpdate(...specs, details.tasks)
    await context.tools.preflight(
      { services: [toSpecChange(details.raw, after)], mayCreateFolders: createsFolders(action, context) },
      context,
    )
    return context.tools.stackFile.preview(context, action, specs, body)
  })
