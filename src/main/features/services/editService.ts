// Changes any number of a service's settings in one update. All other fields are preserved.
import type { Action, ActionOf } from '#shared/actions/index.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { AppError } from '#shared/errors.ts'
import { stableStringify, withPath } from '#shared/util/json.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { getFieldLabel } from '#shared/services/describeFields.ts'
import { capitalize } from '#shared/text/strings.ts'
import { serviceChange, type ServiceChange } from '#shared/services/serviceChange.ts'
import {
  readMounts,
  withoutNoCopy,
  isSameSetting,
  readSetting,
  withSetting,
  type SpecNames,
} from '#shared/services/serviceSettings.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import { defineAction, type PreviewBody } from '#core/actions/defineAction.ts'
import { rawSpec, readService, replicasOf, type RawSpec } from '#core/state/read/rawService.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { canonicalizeSpec, restartsTasks } from '#core/compose/canonicalizeSpec.ts'
import { deleteLogs } from './deleteLogs.ts'
import { diffFields } from './fieldDiff.ts'
import { MASKED_VALUE, serviceFields } from './serviceFields.ts'
import { staleValueError } from './updateServiceSpec.ts'
import { updateServiceAndStackFile, previewServiceAndStackFile } from './updateServiceAndStackFile.ts'
import { chooseUndoCredentials, prepareImage } from './changeImage.ts'
import { countRestarts, formatPace, describeRollingUpdate } from './describeRollingUpdate.ts'
import { scalePreview } from './scale.ts'
import { liveTasks, formatTaskLocation, type ServiceContext } from './servicePreviewContext.ts'
import { summarizeSpec } from './specSummary.ts'
import { restartStuckUpdate } from './stuckUpdate.ts'
import { loadSpecNames } from './referenceResolver.ts'
import { prepareHostFolders, previewHostFolders } from './prepareHostFolders.ts'
import { toSpecChange } from './proposals.ts'
import { checkNewMounts } from './checkNewMounts.ts'

type EditAction = ActionOf<'service.edit'>

/**
 * Throws AppError `engine.conflict` if a setting's current value differs from `change.from`.
 * Throws AppError `input.invalid` if a network, secret or config does not exist.
 */
export function applyEdits(spec: RawSpec, changes: readonly ServiceChange[], names: SpecNames): RawSpec {
  for (const change of changes) {
    if (change.from === undefined) continue
    const current = readSetting(spec, change, names)
    if (isSameSetting(change, current, change.from)) continue
    if (change.field === 'mounts' && isSameSetting(change, withoutNoCopy(readMounts(spec)), change.from))
      continue
    const field = 'name' in change ? `${change.field}.${change.name}` : change.field
    const subject = `The ${field} setting of ${spec.Name}`
    // An environment variable may be a password, so its value must not appear in the error.
    if (change.field === 'env')
      throw new AppError('engine.conflict', `${subject} changed in the meantime.`, {
        details: { was: MASKED_VALUE, now: MASKED_VALUE },
      })
    const format = (value: unknown): string =>
      value === null ? 'not set' : typeof value === 'string' ? value : stableStringify(value)
    throw staleValueError(subject, change.from, current, format)
  }
  if (replicasOf(spec) === null && changes.some(({ field }) => field === 'replicas')) {
    throw new AppError(
      'input.invalid',
      `${spec.Name} is not a replicated service, so it has no replica count.`,
      {
        field: 'replicas',
      },
    )
  }
  return rawSpec.parse(
    changes.reduce(
      (result: Readonly<Record<string, unknown>>, each) => withSetting(result, each, names),
      spec,
    ),
  )
}

/**
 * Records the setting's previous value in the change. The equivalent Docker CLI command needs that value to
 * build flags such as `--mount-rm`.
 */
const withPreviousValue = (change: ServiceChange, spec: RawSpec, names: SpecNames): ServiceChange =>
  serviceChange.safeParse({ ...change, from: readSetting(spec, change, names) }).data ?? change

/**
 * Builds an edit that reverses the changes. Some settings, such as the options of a removed mount, cannot be
 * restored by an edit. In that case, this returns a rollback action instead.
 */
function createUndoAction(
  { changes, stackFile, ...options }: EditAction,
  before: RawSpec,
  after: RawSpec,
  names: SpecNames,
): Action {
  const service = before.Name
  const reversed = changes.toReversed().flatMap((each) => {
    const to = each.field === 'mounts' ? getOriginalMounts(each) : (each.from ?? null)
    return serviceChange.safeParse({ ...each, from: readSetting(after, each, names), to }).data ?? []
  })
  const restoresAll =
    reversed.length === changes.length && isSameSpec(applyEdits(after, reversed, names), before)
  if (!restoresAll) return { kind: 'service.rollback', service }
  const credentials = chooseUndoCredentials(before, after, options)
  return { kind: 'service.edit', service, changes: reversed, ...credentials, stackFile }
}

/**
 * Returns the mounts to restore in an undo. If the edit moved a mount from /a to /b, the entry is `{ target:
 * '/a', was: '/b' }`. The undo uses `was` to find the mount and keep its options.
 */
const getOriginalMounts = ({ from, to }: Extract<ServiceChange, { field: 'mounts' }>) =>
  (from ?? []).map((mount) => {
    const editedMount = to?.find(({ was: previous }) => previous === mount.target)
    return editedMount === undefined ? mount : { ...mount, was: editedMount.target }
  })

/** Compares two specs without their platform lists, which are looked up again whenever the image changes. */
const isSameSpec = (one: RawSpec, other: RawSpec): boolean => {
  const [a, b] = [one, other].map((spec) =>
    stableStringify(
      canonicalizeSpec(withPath(spec, ['TaskTemplate', 'Placement', 'Platforms'], undefined), new Map()),
    ),
  )
  return a === b
}

/** Throws the same errors as `applyEdits`. */
export function editPreview(action: EditAction, context: ServiceContext, names: SpecNames): PreviewBody {
  const { service, raw, nodes } = context
  const after = restartStuckUpdate(raw.Spec, applyEdits(raw.Spec, action.changes, names), context.tasks)
  const nextContext = { ...context, service: normalizeService({ ...raw, Spec: after }) }
  const networks = new Map(names.networks.map(({ id, name }) => [id, name]))
  const [previous, next] = [canonicalizeSpec(raw.Spec, networks), canonicalizeSpec(after, networks)]
  const { fields, count } = diffFields(serviceFields(previous), serviceFields(next), undefined)
  const policy = summarizeSpec(after).update
  const restartCount = restartsTasks(previous, next) ? countRestarts(context) : 0
  const [batching = '', time = ''] = restartCount === 0 ? [] : formatPace(restartCount, policy).split('; ')
  const change = pluralize(fields.length, 'field will change', 'fields will change')
  const unchanged = pluralize(count - fields.length, 'other field is unchanged', 'other fields are unchanged')
  const replicas = replicasOf(after)
  const changesField = (field: ServiceChange['field']): boolean =>
    action.changes.some((each) => each.field === field)
  const isEligible = (node: SwarmNode | undefined): boolean =>
    node === undefined || meetsConstraints(node, nextContext.service.constraints)
  // A placement change moves a task only if the task's node no longer meets the constraints.
  const displacedTasks =
    restartCount > 0
      ? []
      : liveTasks(context.tasks).filter(({ nodeId }) => !isEligible(nodes.get(nodeId ?? '')))
  const restarts =
    displacedTasks.length > 0
      ? pluralize(displacedTasks.length, 'task will move', 'tasks will move')
      : restartCount === 0
        ? 'No tasks will restart'
        : `${pluralize(restartCount, 'task will restart', 'tasks will restart')}${batching.replace(',', '')}`
  const logNode = nodes.get(action.deleteLogsOn ?? '')?.hostname ?? action.deleteLogsOn
  return {
    subject: service.name,
    title: `Update ${service.name}?`,
    intro: `${capitalize(formatList(fields.map(({ name }) => getFieldLabel(name))))} will change. ${restarts}${time === '' ? '' : `; ${time}`}.`,
    consequences: [
      ...(logNode === undefined
        ? []
        : [consequence('warn', `The logs of ${service.name} on ${logNode} will be permanently deleted.`)]),
      ...(restartCount === 0 ? [] : withoutPace(describeRollingUpdate(nextContext, policy))),
      ...(displacedTasks.length === 0
        ? []
        : [
            consequence(
              'busy',
              `${pluralize(displacedTasks.length, 'task will leave its current node', 'tasks will leave their current nodes')}.`,
              `These tasks are on nodes that the new constraints exclude: ${formatList(displacedTasks.map((each) => formatTaskLocation(each, nodes)))}.`,
            ),
          ]),
      ...(replicas !== null && changesField('replicas')
        ? scalePreview({ kind: 'service.scale', service: service.name, replicas }, context).consequences
        : []),
    ],
    settings: {
      headline: restartCount === 0 && displacedTasks.length === 0 ? restarts : `${change}; ${restarts}`,
      detail: `${restartCount === 0 ? change : `${time.charAt(0).toUpperCase()}${time.slice(1)}`}. ${unchanged}.`,
      changed: fields,
    },
    confirm: `Update ${service.name}`,
    destructive: logNode !== undefined || (replicas === 0 && changesField('replicas')),
    note: logNode === undefined ? 'Can be undone.' : null,
  }
}

/** Removes the task count and update speed from the preview's first item, because the headline shows them. */
const withoutPace = ([tasks, ...others]: readonly Consequence[]): Consequence[] =>
  tasks === undefined ? [] : [tasks.detail === '' ? tasks : consequence(tasks.tone, tasks.detail), ...others]

const affectsHostPaths = ({ changes }: EditAction): boolean =>
  changes.some(({ field }) => field === 'mounts' || field === 'constraints')

export const edit = defineAction<'service.edit'>({
  preview: async (action, context) => {
    const names = await loadSpecNames(context.engine, action.changes, context.signal)
    const preview = await previewServiceAndStackFile(
      context,
      action,
      (spec) => applyEdits(spec, action.changes, names),
      (context) => editPreview(action, context, names),
    )
    if (!affectsHostPaths(action)) return preview
    const raw = await readService(context.engine, action.service, context.signal)
    const folders = await previewHostFolders(
      toSpecChange(raw, applyEdits(raw.Spec, action.changes, names)),
      context,
    )
    return { ...preview, consequences: [...preview.consequences, ...folders] }
  },
  run: async (action, context) => {
    const { engine, tools, signal } = context
    const { withRegistryAuth, deleteLogsOn } = action
    // Fail early if the service does not exist, before contacting a registry.
    const raw = await readService(engine, action.service, signal)
    const { ID, Spec } = raw
    const moves = action.changes.flatMap((each) => (each.field === 'constraints' ? [each.to ?? []] : []))
    const current = {
      mounts: readMounts(Spec),
      ...(moves.length > 0 ? { constraints: moves.at(-1) } : { service: ID }),
    }
    const warnings: string[] = []
    const changes = await Promise.all(
      action.changes.map(async (change) => {
        if (change.field !== 'mounts' || change.to === null) return change
        const checked = await checkNewMounts(change.to, current, context)
        warnings.push(...checked.warnings)
        return { ...change, to: checked.mounts }
      }),
    )
    const names = await loadSpecNames(engine, changes, signal)
    const image = changes.findLast((each) => each.field === 'image')?.to ?? null
    const withPreviousValues = (before: RawSpec) =>
      changes.map((each) => withPreviousValue(each, before, names))
    const accepted = await updateServiceAndStackFile(context, action, {
      apply: (spec) => applyEdits(spec, changes, names),
      image:
        image === null ? null : await prepareImage(engine, { image, withRegistryAuth }, tools.logins, signal),
      beforeUpdate: async (id) => {
        if (affectsHostPaths(action))
          warnings.push(
            ...(await prepareHostFolders(toSpecChange(raw, applyEdits(Spec, changes, names)), context)),
          )
        if (deleteLogsOn !== undefined)
          await deleteLogs(await tools.nodeHost(deleteLogsOn, signal), id, signal)
      },
      undo: (before, after) =>
        createUndoAction({ ...action, changes: withPreviousValues(before) }, before, after, names),
      toRecordedAction: (before) => ({
        ...action,
        service: before.Name,
        changes: withPreviousValues(before),
      }),
    })
    return { ...accepted, warnings: [...warnings, ...accepted.warnings] }
  },
})
