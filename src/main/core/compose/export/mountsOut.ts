// Exports a service's mounts, in the short syntax if possible, and declares their volumes.
import { passwordVariable } from '../../../../shared/storage/shareOptions.ts'
import { maskedOptions } from '../../../../shared/storage/volumeOptions.ts'
import { namespaceLabel } from '../convert/converting.ts'
import { type Exporting, filled, said, type Tree, unless, without } from './exporting.ts'
import type { LiveMount, LiveService } from './liveRecords.ts'
import { unscoped } from './names.ts'
import { variablePlace, writtenBytes } from './written.ts'

export const mountsOut = (exporting: Exporting, service: LiveService): (string | Tree)[] | undefined =>
  filled(
    (service.Spec.TaskTemplate.ContainerSpec?.Mounts ?? []).map((mount) =>
      mountOut(exporting, service, mount),
    ),
  )

function mountOut(exporting: Exporting, service: LiveService, mount: LiveMount): string | Tree {
  noteUnsaid(exporting, service, mount)
  if (mount.Type === 'cluster') exporting.needs(11)
  const source =
    mount.Source === ''
      ? undefined
      : mount.Type === 'volume' || (mount.Type === 'cluster' && !mount.Source.startsWith('group:'))
        ? declareVolume(exporting, mount)
        : mount.Source
  const propagation = unless(mount.BindOptions?.Propagation ?? '', '')
  const noCopy = source !== undefined && mount.VolumeOptions?.NoCopy === true
  const subpath = source === undefined ? undefined : unless(mount.VolumeOptions?.Subpath ?? '', '')
  const long = {
    type: mount.Type,
    source,
    target: mount.Target,
    read_only: unless(mount.ReadOnly ?? false, false),
    bind: said({ propagation: mount.Type === 'bind' ? propagation : undefined }),
    volume: mount.Type === 'volume' ? said({ nocopy: noCopy || undefined, subpath }) : undefined,
    tmpfs: said({ size: unless(mount.TmpfsOptions?.SizeBytes ?? 0, 0) }),
  }
  return short(mount, source, [noCopy ? 'nocopy' : '', propagation ?? '']) ?? long
}

/** Returns null if the short syntax would lose information or be ambiguous. */
function short(mount: LiveMount, source: string | undefined, more: readonly string[]): string | null {
  const isPath = (path: string): boolean => /^\/[^:]*$/.test(path)
  if (mount.Type !== 'volume' && mount.Type !== 'bind') return null
  if (!isPath(mount.Target) || (mount.Type === 'bind' && !isPath(source ?? ''))) return null
  // `d:/data` is a path on a Windows drive.
  if (mount.VolumeOptions?.Subpath || /^[a-z]$/i.test(source ?? '')) return null
  const options = [mount.ReadOnly === true ? 'ro' : '', ...more].filter((each) => each !== '')
  if (source === undefined) return options.length === 0 ? mount.Target : null
  return [source, mount.Target, ...(options.length === 0 ? [] : [options.join(',')])].join(':')
}

/** Returns the volume's key in the file. Mounts with the same name but different options get separate keys. */
function declareVolume(exporting: Exporting, mount: LiveMount): string {
  const { stack } = exporting.live
  const { Labels = {}, DriverConfig } = mount.VolumeOptions ?? {}
  const driver = unless(DriverConfig?.Name ?? '', '')
  const labels = filled(without(Labels, namespaceLabel))
  const driverOpts = filled(withoutPassword(exporting, mount.Source, DriverConfig?.Options ?? {}))
  const owned = stack !== null && Labels[namespaceLabel] === stack
  // A mount with its own options creates the volume on each node, so it is not external, regardless of owner.
  const external = !owned && driver === undefined && driverOpts === undefined && labels === undefined
  const identity = JSON.stringify([mount.Source, external, driver, labels, driverOpts])
  const key = exporting.keys.volumes.of(mount.Source, identity)
  const ownName = external ? key === mount.Source : unscoped(stack, mount.Source) === key
  exporting.volumes[key] ??=
    said({
      external: external ? true : undefined,
      name: ownName ? undefined : mount.Source,
      driver,
      driver_opts: driverOpts,
      labels,
    }) ?? {}
  return key
}

/** Exported files are displayed and shared, so each volume's password is replaced with its own variable. */
function withoutPassword(
  { live, notes }: Exporting,
  volume: string,
  options: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  const variable = passwordVariable(unscoped(live.stack, volume) ?? volume)
  const masked = maskedOptions(options, variablePlace(variable))
  if (Object.entries(options).every(([key, value]) => masked[key] === value)) return options
  const note = `The password in the options of ${volume} is not exported. Set it in the variable ${variable}.`
  if (!notes.includes(note)) notes.push(note)
  return masked
}

function noteUnsaid({ notes }: Exporting, service: LiveService, mount: LiveMount): void {
  const unsaid = [
    ...['NonRecursive', 'CreateMountpoint', 'ReadOnlyNonRecursive', 'ReadOnlyForceRecursive'].filter(
      (key) => mount.BindOptions?.[key] === true,
    ),
    ...(mount.TmpfsOptions?.Mode ? ['a tmpfs mode'] : []),
  ]
  if (unsaid.length > 0) {
    const size = mount.TmpfsOptions?.SizeBytes ? ` (${writtenBytes(mount.TmpfsOptions.SizeBytes)})` : ''
    notes.push(
      `The mount on ${mount.Target}${size} of ${service.Spec.Name} has ${unsaid.join(', ')}, which a stack file cannot express.`,
    )
  }
}
