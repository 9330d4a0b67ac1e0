// The mounts of a service that is there: one more, or one less. Nothing else of its spec changes.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { ActionOf } from '../../../shared/actions/index.ts'
import { at } from '../../../shared/util/json.ts'
import { stackLabel } from '../../../shared/access/stackParts.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { Asked } from '../../core/actions/define.ts'
import { labelMap, stackOf } from '../../core/docker/fields.ts'
import { changeService } from '../services/index.ts'
import type { RawSpec } from '../../core/state/read/rawService.ts'
import { mountWish } from './mountWish.ts'
import type { VolumeWish } from './volumeVerbs.ts'

export type MountAction = ActionOf<'volume.mount'>
export type UnmountAction = ActionOf<'volume.unmount'>

const mount = z.looseObject({ Type: z.string().nullish(), Source: z.string().nullish(), Target: z.string() })
const container = z.looseObject({ Mounts: z.array(mount).nullish() })
export type RawMount = z.infer<typeof mount>

export const mountsOf = (spec: RawSpec): readonly RawMount[] =>
  container.parse(spec.TaskTemplate.ContainerSpec ?? {}).Mounts ?? []

/** `/data/` and `/data` are one place to the engine. */
const place = (target: string): string => target.replace(/(?<=.)[/\\]+$/, '')
export const mountAt = (spec: RawSpec, target: string): RawMount | undefined =>
  mountsOf(spec).find((each) => place(each.Target) === place(target))

export const withMounts = (spec: RawSpec, mounts: readonly RawMount[]): RawSpec => ({
  ...spec,
  TaskTemplate: {
    ...spec.TaskTemplate,
    ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, Mounts: mounts },
  },
})

const isPlain = ({ driver, options }: VolumeWish): boolean =>
  driver === 'local' && Object.keys(options).length === 0

/**
 * The volume as a deploy of the service's stack would mount it, so that the next deploy restarts nothing. The stack's label goes on
 * every volume that the file declares; only a plain volume can be external instead.
 * @param replaces the volume whose place it takes
 */
export function withStackLabel(volume: VolumeWish, spec: RawSpec, replaces?: string): VolumeWish {
  const stack = stackOf(labelMap.parse(spec['Labels']))
  const wasOwned = mountsOf(spec).some(
    (each) => each.Source === replaces && at(each, 'VolumeOptions', 'Labels', stackLabel) === stack,
  )
  const isExternal = isPlain(volume) && Object.keys(volume.labels).length === 0 && !wasOwned
  return stack === null || isExternal
    ? volume
    : { ...volume, labels: { ...volume.labels, [stackLabel]: stack } }
}

/** Errors: `input.invalid` at `target` where something is mounted there. */
export function mountedSpec(
  spec: RawSpec,
  { target, readOnly }: Pick<MountAction, 'target' | 'readOnly'>,
  volume: VolumeWish,
): RawSpec {
  const there = mountAt(spec, target)
  if (there !== undefined) {
    throw new AppError(
      'input.invalid',
      `${spec.Name} has ${there.Source ?? 'something else'} at ${target} already.`,
      { field: 'target', hint: 'Choose another path, or take that mount out first.' },
    )
  }
  const { labels } = withStackLabel(volume, spec)
  const options = {
    ...(isPlain(volume) ? {} : { DriverConfig: { Name: volume.driver, Options: volume.options } }),
    ...(Object.keys(labels).length === 0 ? {} : { Labels: labels }),
  }
  const added = {
    Type: 'volume',
    Source: volume.name,
    Target: place(target),
    ...(readOnly ? { ReadOnly: true } : {}),
    ...(Object.keys(options).length === 0 ? {} : { VolumeOptions: options }),
  }
  return withMounts(spec, [...mountsOf(spec), added])
}

/** Errors: `engine.notFound` where nothing is mounted there. */
export function unmountedSpec(spec: RawSpec, target: string): RawSpec {
  const there = mountAt(spec, target)
  if (there === undefined)
    throw new AppError('engine.notFound', `${spec.Name} mounts nothing at ${target} any more.`)
  return withMounts(
    spec,
    mountsOf(spec).filter((each) => each !== there && place(each.Target) !== place(target)),
  )
}

/** POST /services/{id}/update. Errors: those of `mountedSpec`, and a password that is not kept. */
export async function mountVolume(action: MountAction, asked: Asked): Promise<Accepted> {
  const { engine, tools, signal } = asked
  const { wish } = await mountWish(engine, await tools.picture(signal), action, tools, signal)
  const { id, name, accepted } = await changeMounts(asked, action, (spec) => mountedSpec(spec, action, wish))
  return {
    ...accepted,
    undo: { kind: 'volume.unmount', service: id, target: action.target, stackFile: action.stackFile },
    action: { ...action, ...wish, options: { ...wish.options }, labels: { ...wish.labels }, service: name },
  }
}

/** POST /services/{id}/update. Errors: those of `unmountedSpec`. */
export async function unmountVolume(action: UnmountAction, asked: Asked): Promise<Accepted> {
  const { id, name, accepted } = await changeMounts(asked, action, (spec) =>
    unmountedSpec(spec, action.target),
  )
  return {
    ...accepted,
    // The engine keeps the mount as it was, with a password that may be in it.
    undo: { kind: 'service.rollback', service: id },
    action: { ...action, service: name },
  }
}

async function changeMounts(
  asked: Asked,
  action: MountAction | UnmountAction,
  change: (spec: RawSpec) => RawSpec,
) {
  const { engine, tools, signal } = asked
  const keepFile = await tools.stackFile.keeper(asked, action, change)
  const { before, warnings } = await changeService(
    engine,
    action.service,
    { apply: ({ Spec }) => change(Spec) },
    signal,
  )
  const kept = await keepFile([before.Spec, change(before.Spec)])
  const {
    ID: id,
    Spec: { Name: name },
  } = before
  const accepted: Omit<Accepted, 'undo' | 'action'> = {
    target: { kind: 'service', id, name },
    follow: { kind: 'serviceConverges', serviceId: id, rollback: false },
    ...kept,
    warnings: [...warnings, ...kept.warnings],
  }
  return { id, name, accepted }
}
