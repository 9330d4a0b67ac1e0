// Adds or removes one mount of an existing service, without changing the rest of its spec.
import { AppError } from '#shared/errors.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { mountsOf, type MountSpec } from '#shared/services/dockerSpec.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { labelMap, stackOf } from '#core/docker/fieldSchemas.ts'
import { updateServiceSpec } from '../../services/index.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { resolveVolumeOptions } from '../volumes/resolveVolumeOptions.ts'
import type { VolumeSpec } from '../volumes/volumeApi.ts'

export type MountAction = ActionOf<'volume.mount'>
export type UnmountAction = ActionOf<'volume.unmount'>

/** Docker treats `/data/` and `/data` as the same path. */
const normalizeTarget = (target: string): string => target.replace(/(?<=.)[/\\]+$/, '')
export const mountAt = (spec: RawSpec, target: string): MountSpec | undefined =>
  mountsOf(spec).find((each) => normalizeTarget(each.Target ?? '') === normalizeTarget(target))

export const withMounts = (spec: RawSpec, mounts: readonly MountSpec[]): RawSpec => ({
  ...spec,
  TaskTemplate: {
    ...spec.TaskTemplate,
    ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, Mounts: mounts },
  },
})

const isDefaultLocalVolume = ({ driver, options }: VolumeSpec): boolean =>
  driver === 'local' && Object.keys(options).length === 0

/**
 * Adds the stack label that `docker stack deploy` would add, so that the next deploy does not restart the
 * service. External volumes get no stack label.
 * @param replaces the name of the volume being replaced. If that volume belongs to the stack, so does the new
 * volume.
 */
export function withStackLabel(volume: VolumeSpec, spec: RawSpec, replaces?: string): VolumeSpec {
  const stack = stackOf(labelMap.parse(spec['Labels']))
  const wasOwned = spec.TaskTemplate.ContainerSpec?.Mounts?.some(
    (each) => each.Source === replaces && each.VolumeOptions?.Labels?.[STACK_LABEL] === stack,
  )
  const isExternal = isDefaultLocalVolume(volume) && Object.keys(volume.labels).length === 0 && !wasOwned
  return stack === null || isExternal
    ? volume
    : { ...volume, labels: { ...volume.labels, [STACK_LABEL]: stack } }
}

/** Returns the spec with the mount added. Throws AppError `input.invalid` if the target path already has a mount. */
export function mountedSpec(
  spec: RawSpec,
  { target, readOnly, noCopy }: Pick<MountAction, 'target' | 'readOnly' | 'noCopy'>,
  volume: VolumeSpec,
): RawSpec {
  const existing = mountAt(spec, target)
  if (existing !== undefined) {
    throw new AppError(
      'input.invalid',
      `${spec.Name} already mounts ${existing.Source ?? 'something else'} at ${target}.`,
      { field: 'target', hint: 'Choose another path, or remove that mount first.' },
    )
  }
  const { labels } = withStackLabel(volume, spec)
  const options = {
    ...(noCopy === true ? { NoCopy: true } : {}),
    ...(isDefaultLocalVolume(volume)
      ? {}
      : { DriverConfig: { Name: volume.driver, Options: volume.options } }),
    ...(Object.keys(labels).length === 0 ? {} : { Labels: labels }),
  }
  const added = {
    Type: 'volume',
    Source: volume.name,
    Target: normalizeTarget(target),
    ...(readOnly ? { ReadOnly: true } : {}),
    ...(Object.keys(options).length === 0 ? {} : { VolumeOptions: options }),
  }
  return withMounts(spec, [...mountsOf(spec), added])
}

/** Returns the spec without the mount. Throws AppError `engine.notFound` if nothing is mounted at the target path. */
export function unmountedSpec(spec: RawSpec, target: string): RawSpec {
  const existing = mountAt(spec, target)
  if (existing === undefined)
    throw new AppError('engine.notFound', `${spec.Name} no longer has a mount at ${target}.`)
  return withMounts(
    spec,
    mountsOf(spec).filter(
      (each) => each !== existing && normalizeTarget(each.Target ?? '') !== normalizeTarget(target),
    ),
  )
}

/**
 * Throws AppError `input.invalid` if the target path already has a mount, or if a required password is not saved.
 * Throws AppError `volume.mountFailed` if the service's tasks could not use the share.
 */
export async function mountVolume(action: MountAction, context: ActionContext): Promise<AcceptedAction> {
  const { engine, tools, signal } = context
  const { volumeSpec: request } = await resolveVolumeOptions(
    engine,
    await tools.clusterState(signal),
    action,
    tools,
    signal,
  )
  const { service, readOnly, createFolder, image } = action
  const check =
    action.noCopy === undefined || createFolder === true
      ? await tools.checkNewMount({ ...request, service, readOnly, createFolder, image }, signal)
      : null
  const checked = check?.noCopy ? { ...action, noCopy: action.noCopy ?? true } : action
  const { id, name, accepted } = await changeMounts(context, action, (spec) =>
    mountedSpec(spec, checked, request),
  )
  return {
    ...accepted,
    warnings: [...(check?.warnings ?? []), ...accepted.warnings],
    undo: { kind: 'volume.unmount', service: id, target: action.target, stackFile: action.stackFile },
    action: {
      ...checked,
      ...request,
      options: { ...request.options },
      labels: { ...request.labels },
      service: name,
    },
  }
}

/** Throws AppError `engine.notFound` if nothing is mounted at the target path. */
export async function unmountVolume(action: UnmountAction, context: ActionContext): Promise<AcceptedAction> {
  const { id, name, accepted } = await changeMounts(context, action, (spec) =>
    unmountedSpec(spec, action.target),
  )
  return {
    ...accepted,
    // Undo with a rollback, because Docker's previous spec has the original mount, including any password.
    undo: { kind: 'service.rollback', service: id },
    action: { ...action, service: name },
  }
}

async function changeMounts(
  context: ActionContext,
  action: MountAction | UnmountAction,
  change: (spec: RawSpec) => RawSpec,
) {
  const { engine, tools, signal } = context
  const saveFile = await tools.stackFile.prepareWrite(context, action, change)
  const { before, warnings } = await updateServiceSpec(
    engine,
    action.service,
    { apply: ({ Spec }) => change(Spec) },
    signal,
  )
  const saved = await saveFile([before.Spec, change(before.Spec)])
  const {
    ID: id,
    Spec: { Name: name },
  } = before
  const accepted: Omit<AcceptedAction, 'undo' | 'action'> = {
    target: { kind: 'service', id, name },
    follow: { kind: 'serviceConverges', serviceId: id, rollback: false },
    ...saved,
    warnings: [...warnings, ...saved.warnings],
  }
  return { id, name, accepted }
}
