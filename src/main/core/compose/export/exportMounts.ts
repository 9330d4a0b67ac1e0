// Exports a service's mounts, in the short syntax if possible, and declares their volumes.
import { passwordVariable } from '#shared/storage/shareOptions.ts'
import { maskOptions } from '#shared/storage/volumeOptions.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import {
  type ExportContext,
  omitEmpty,
  omitIfUnset,
  type Tree,
  omitDefault,
  omitKeys,
} from './exportContext.ts'
import type { LiveMount, LiveService } from './deployedObjectSchemas.ts'
import { stripStackPrefix } from './stackFileKeys.ts'
import { variablePlaceholder, formatComposeBytes } from './formatStackFile.ts'

export const exportMounts = (context: ExportContext, service: LiveService): (string | Tree)[] | undefined =>
  omitEmpty(
    (service.Spec.TaskTemplate.ContainerSpec?.Mounts ?? []).map((mount) =>
      exportMount(context, service, mount),
    ),
  )

function exportMount(context: ExportContext, service: LiveService, mount: LiveMount): string | Tree {
  noteUnsupported(context, service, mount)
  if (mount.Type === 'cluster') context.requireVersion(11)
  const source =
    mount.Source === ''
      ? undefined
      : mount.Type === 'volume' || (mount.Type === 'cluster' && !mount.Source.startsWith('group:'))
        ? declareVolume(context, mount)
        : mount.Source
  const propagation = omitDefault(mount.BindOptions?.Propagation ?? '', '')
  const noCopy = source !== undefined && mount.VolumeOptions?.NoCopy === true
  const subpath = source === undefined ? undefined : omitDefault(mount.VolumeOptions?.Subpath ?? '', '')
  const longSyntax = {
    type: mount.Type,
    source,
    target: mount.Target,
    read_only: omitDefault(mount.ReadOnly ?? false, false),
    bind: omitIfUnset({ propagation: mount.Type === 'bind' ? propagation : undefined }),
    volume: mount.Type === 'volume' ? omitIfUnset({ nocopy: noCopy || undefined, subpath }) : undefined,
    tmpfs: omitIfUnset({ size: omitDefault(mount.TmpfsOptions?.SizeBytes ?? 0, 0) }),
  }
  return toShortSyntax(mount, source, [noCopy ? 'nocopy' : '', propagation ?? '']) ?? longSyntax
}

/** Returns null if the short syntax would lose information or be ambiguous. */
function toShortSyntax(
  mount: LiveMount,
  source: string | undefined,
  extraOptions: readonly string[],
): string | null {
  const isPath = (path: string): boolean => /^\/[^:]*$/.test(path)
  if (mount.Type !== 'volume' && mount.Type !== 'bind') return null
  if (!isPath(mount.Target) || (mount.Type === 'bind' && !isPath(source ?? ''))) return null
  // A one-letter volume name needs the long syntax, because `d:/data` would be parsed as a Windows path.
  if (mount.VolumeOptions?.Subpath || /^[a-z]$/i.test(source ?? '')) return null
  const options = [mount.ReadOnly === true ? 'ro' : '', ...extraOptions].filter((each) => each !== '')
  if (source === undefined) return options.length === 0 ? mount.Target : null
  return [source, mount.Target, ...(options.length === 0 ? [] : [options.join(',')])].join(':')
}

/**
 * Adds the volume to the top-level `volumes` section and returns its key. If two mounts use the same volume
 * name with different options, each gets its own entry.
 */
function declareVolume(context: ExportContext, mount: LiveMount): string {
  const { stack } = context.live
  const { Labels = {}, DriverConfig } = mount.VolumeOptions ?? {}
  const driver = omitDefault(DriverConfig?.Name ?? '', '')
  const labels = omitEmpty(omitKeys(Labels, STACK_LABEL))
  const driverOpts = omitEmpty(withoutPassword(context, mount.Source, DriverConfig?.Options ?? {}))
  const belongsToStack = stack !== null && Labels[STACK_LABEL] === stack
  // An external volume cannot have a driver, options or labels. Exporting a volume as external would lose
  // those settings, which Docker needs to create it on a node.
  const external = !belongsToStack && driver === undefined && driverOpts === undefined && labels === undefined
  const identity = JSON.stringify([mount.Source, external, driver, labels, driverOpts])
  const key = context.keys.volumes.keyFor(mount.Source, identity)
  const isNameImplied = external ? key === mount.Source : stripStackPrefix(stack, mount.Source) === key
  context.volumes[key] ??=
    omitIfUnset({
      external: external ? true : undefined,
      name: isNameImplied ? undefined : mount.Source,
      driver,
      driver_opts: driverOpts,
      labels,
    }) ?? {}
  return key
}

/**
 * Replaces the volume's password with a variable, because exported files may be shared. Each volume gets its
 * own variable.
 */
function withoutPassword(
  { live, notes }: ExportContext,
  volume: string,
  options: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  const variable = passwordVariable(stripStackPrefix(live.stack, volume) ?? volume)
  const masked = maskOptions(options, variablePlaceholder(variable))
  if (Object.entries(options).every(([key, value]) => masked[key] === value)) return options
  const note = `The password for the volume ${volume} is not exported. Set the variable ${variable} to the password.`
  if (!notes.includes(note)) notes.push(note)
  return masked
}

function noteUnsupported({ notes }: ExportContext, service: LiveService, mount: LiveMount): void {
  const unsupported = [
    ...['NonRecursive', 'CreateMountpoint', 'ReadOnlyNonRecursive', 'ReadOnlyForceRecursive'].filter(
      (key) => mount.BindOptions?.[key] === true,
    ),
    ...(mount.TmpfsOptions?.Mode ? ['a tmpfs mode'] : []),
  ]
  if (unsupported.length > 0) {
    const size = mount.TmpfsOptions?.SizeBytes ? ` (${formatComposeBytes(mount.TmpfsOptions.SizeBytes)})` : ''
    notes.push(
      `${service.Spec.Name} mounts ${mount.Target}${size} with options that stack files do not support: ${unsupported.join(', ')}.`,
    )
  }
}
