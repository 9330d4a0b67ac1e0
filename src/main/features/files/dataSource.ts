// Finds the mount for a volume or a service's bind mount, and refuses anything that belongs to the system.
import { AppError } from '#shared/errors.ts'
import { baseNameOf, type FileLocation } from '#shared/model/containers/containerFile.ts'
import { isBrowsable, isSystemPath } from '#shared/storage/classifyMount.ts'
import { boundFolderOf, cleanPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { shareAddress, volumeKind } from '#shared/storage/shareOptions.ts'
import { FILE_HELPER_LABEL } from '#core/containers/fileHelpers.ts'
import type { Engine } from '#core/docker/engine.ts'
import { stackOf } from '#core/docker/fieldSchemas.ts'
import { readDockerRootDir } from '#core/docker/readDockerRootDir.ts'
import type { Host } from '#core/hosts/host.ts'
import { inspectHostPaths } from '#core/hosts/inspectHostPaths.ts'
import { collectFromServices } from '#core/state/read/rawServices.ts'
import { inspectService } from '#core/state/read/services.ts'
import { findMountOptions, inspectVolume, parseMounts } from '../storage/index.ts'

export interface DataSource {
  /** A volume name or a host path. */
  readonly name: string
  /** The other names under which a restore or move may lock the data. */
  readonly aliases: readonly string[]
  /** The stack in the labels of the volume on this node. */
  readonly stack: string | null
  /** Can contain a share's password. */
  readonly mount: { readonly Type: 'volume' | 'bind' } & Readonly<Record<string, unknown>>
  /** Set if the host path is a file. */
  readonly fileName?: string
}

interface SourceContext {
  readonly readOnly: boolean
  readonly manager: Engine
  readonly host: Host
  /** The hostname. */
  readonly node: string
}

const systemError = (name: string): AppError =>
  new AppError('input.invalid', `${name} cannot be opened, because it can hold the node’s system files.`, {
    hint: 'Use a terminal on the node instead.',
  })

export async function findDataSource(
  context: SourceContext,
  location: Exclude<FileLocation, { kind: 'task' }>,
  signal: AbortSignal,
): Promise<DataSource> {
  if (location.kind === 'volume') return findVolume(context, location.volume, signal)
  const { service, target } = location
  const mounts = parseMounts(await inspectService(context.manager, service, signal), 'bind')
  const name = mounts.find(({ by }) => cleanPath(by.target) === cleanPath(target))?.volume
  if (name === undefined)
    throw new AppError('engine.notFound', `The service mounts no host folder at ${target}.`)
  const { realPath, kind } = await checkHostPath(context, name, signal)
  const mount = { Type: 'bind', Source: realPath, ReadOnly: context.readOnly } as const
  return {
    name,
    aliases: [realPath],
    stack: null,
    mount,
    ...(kind === 'file' && { fileName: baseNameOf(name) }),
  }
}

async function findVolume(context: SourceContext, name: string, signal: AbortSignal): Promise<DataSource> {
  const { manager, host, node, readOnly } = context
  const existing = await inspectVolume(await host.engine(signal), name, signal)
  const [{ driver, options } = { driver: 'local', options: {} }] =
    existing === null
      ? await collectFromServices(manager, (raw) => findMountOptions([raw], name) ?? [], signal)
      : [{ driver: existing.Driver, options: existing.Options }]
  const isLocal = (driver || 'local') === 'local'
  // With the `bind` option, Linux ignores the type.
  const untyped = { ...options, type: '' }
  const isBound = volumeKind('local', untyped) === 'bind'
  const isShare = isLocal && !isBound && ['nfs', 'cifs'].includes(volumeKind('local', options))
  const aliases = isShare ? [shareAddress(options) ?? name] : []
  if (existing === null) {
    if (!isShare)
      throw new AppError('engine.notFound', `There is no volume named ${name} on ${node}.`, {
        hint: 'Choose a node that has the volume.',
      })
    // An anonymous volume mounts the share, and is removed with the container. Docker refuses
    // `ReadOnly` for such a volume.
    const o = [options['o'], readOnly && 'ro'].filter(Boolean).join(',')
    const DriverConfig = { Name: 'local', Options: { ...options, o } }
    const VolumeOptions = { NoCopy: true, Labels: { [FILE_HELPER_LABEL]: '' }, DriverConfig }
    return { name, aliases, stack: null, mount: { Type: 'volume', VolumeOptions } }
  }
  if (isLocal && !isShare && 'device' in options) {
    const folder = boundFolderOf('local', untyped)
    // After a link, `..` leads somewhere else than the cleaned path.
    if (folder === null || options['device']?.split('/').includes('..')) throw systemError(name)
    aliases.push((await checkHostPath(context, folder, signal)).realPath)
  }
  // Docker ignores the options if the volume exists. If it has just been removed, this invalid option keeps
  // Docker from creating it again.
  const mustExist = isLocal && { DriverConfig: { Name: 'local', Options: { 'volume-was-removed': '' } } }
  const mount = {
    Type: 'volume',
    Source: name,
    ReadOnly: readOnly,
    VolumeOptions: { NoCopy: true, ...mustExist },
  } as const
  return { name, aliases, stack: stackOf(existing.Labels ?? {}), mount }
}

async function checkHostPath({ host, node }: SourceContext, path: string, signal: AbortSignal) {
  const keys = `${path}/.ssh`
  const [found, dockerRoot] = await Promise.all([
    inspectHostPaths(host, [path, keys], signal),
    host.engine(signal).then((engine) => readDockerRootDir(engine, signal)),
  ])
  const info = found.get(path) ?? { kind: 'unknown', realPath: path, fileSystem: null }
  const { kind, realPath } = info
  if (
    !isBrowsable({ type: 'bind', source: path, target: '' }, info) ||
    (dockerRoot && (isInFolder(realPath, dockerRoot) || isInFolder(dockerRoot, realPath))) ||
    (isSystemPath(`${realPath}/.ssh`) && found.get(keys)?.kind !== 'missing')
  )
    throw systemError(path)
  if (kind === 'missing')
    throw new AppError('engine.notFound', `${path} does not exist on ${node}.`, {
      hint: 'Choose a node that has this path.',
    })
  if (kind === 'unknown' && host.simulated === undefined)
    throw new AppError('host.commandFailed', `Swarmdeck could not check where ${path} on ${node} leads.`, {
      hint: 'Connect to the node over SSH as a user that can read the path or use sudo. If the path is on a network share, check its server.',
    })
  return info
}
