// Tests a share before a service mounts it, and decides whether an NFS mount needs `nocopy`.
import { AppError } from '../../../../shared/errors.ts'
import { shareAddress, volumeKind } from '../../../../shared/storage/shareOptions.ts'
import type { ActionTools, MountCheck, NewMount } from '../../../core/actions/actionTools.ts'
import type { Host } from '../../../core/hosts/host.ts'
import { findOfficialHelperImage } from '../../../core/images/helperImage.ts'
import { checkShareAccess, checkShareMount, containerRunner } from './checkShareMount.ts'
import { inspectVolume } from '../volumes/volumeApi.ts'
import { ACCESS_REMEDY } from '../shareTest/testScript.ts'

type Tools = Pick<ActionTools, 'clusterState' | 'findVolumes' | 'nodeHost' | 'logins'>
type Options = Readonly<Record<string, string>>

const MAX_NODES = 3

/**
 * Throws AppError `volume.mountFailed` if the share is unusable on a node that runs the service, because
 * the mount would replace working tasks. If the share cannot be tested, assumes the Linux default, root_squash.
 */
export async function checkNewMount(
  mount: NewMount,
  tools: Tools,
  signal: AbortSignal,
  test = testOnHost,
): Promise<MountCheck> {
  const options = await findShareOptions(mount, tools, signal)
  if (options === undefined) return { noCopy: false, warnings: [] }
  const state = await tools.clusterState(signal)
  const service = [...state.services.values()].find(
    ({ id, name }) => id === mount.service || name === mount.service,
  )
  const taskNodes = new Set(
    [...state.tasks.values()].flatMap(({ serviceId, phase, nodeId }) =>
      serviceId === service?.id && phase === 'running' ? (nodeId ?? []) : [],
    ),
  )
  const ready = [...state.nodes.values()].filter((node) => node.state === 'ready')
  // Managers follow the service's nodes, because Swarmdeck may have no connection to the workers.
  const candidates = new Set(
    [
      ready.filter(({ id }) => taskNodes.has(id)),
      ready.filter(({ role }) => role === 'manager'),
      ready,
    ].flatMap((nodes) => nodes.slice(0, MAX_NODES)),
  )
  let failure: AppError | undefined
  let testCount = 0
  for (const { id } of candidates) {
    try {
      const host = await tools.nodeHost(id, signal)
      testCount += 1
      const access = await test(host, options, { ...mount, fallbackImage: service?.image }, tools, signal)
      if (access !== 'denied' || mount.readOnly === true) return { noCopy: access !== 'root', warnings: [] }
      throw new AppError('volume.mountFailed', `The NFS server denies writing to ${shareAddress(options)}.`, {
        hint: `${ACCESS_REMEDY}.`,
      })
    } catch (error) {
      signal.throwIfAborted()
      if (!(error instanceof AppError)) throw error
      const isUnusable = error.code === 'volume.mountFailed'
      if (isUnusable && taskNodes.has(id)) throw error
      if (isUnusable || failure === undefined) failure = error
      if (error.code === 'timeout' || testCount === MAX_NODES) break
    }
  }
  if (mount.createFolder === true && failure !== undefined) throw failure
  const noCopy = volumeKind('local', options) === 'nfs'
  const warning = noCopy
    ? `${mount.name} is mounted with nocopy, without the image’s files, because its test did not pass.`
    : `The test of ${mount.name} did not pass.`
  return { noCopy, warnings: [[warning, failure?.message, failure?.hint].filter(Boolean).join(' ')] }
}

const isShare = (driver: string, options: Options): boolean =>
  ['nfs', 'cifs'].includes(volumeKind(driver, options))

async function findShareOptions(
  { name, driver = 'local', options }: NewMount,
  tools: Tools,
  signal: AbortSignal,
) {
  if (options !== undefined) return isShare(driver, options) ? options : undefined
  for (const [nodeId, volumes] of await tools.findVolumes([name], undefined, signal)) {
    const { driver: foundDriver = 'local', ...found } =
      volumes.find((each) => each.name === name)?.options ?? {}
    const kind = volumeKind(foundDriver, found)
    if (kind === 'nfs') return found
    // The list of volumes masks the password.
    if (kind === 'cifs')
      return (await inspectVolume(await (await tools.nodeHost(nodeId, signal)).engine(signal), name, signal))
        ?.Options
  }
  return undefined
}

/** @param fallbackImage for a node that cannot pull the helper image */
async function testOnHost(
  host: Host,
  requested: Options,
  {
    name,
    createFolder = false,
    image: chosenImage,
    fallbackImage,
  }: NewMount & { readonly fallbackImage: string | undefined },
  { logins }: Tools,
  signal: AbortSignal,
): ReturnType<typeof checkShareAccess> {
  if (host.simulated !== undefined) return 'root'
  const engine = await host.engine(signal)
  // Docker ignores the requested options if the node already has the volume.
  const existing = name === '' ? null : await inspectVolume(engine, name, signal)
  const options =
    existing !== null && isShare(existing.Driver, existing.Options) ? existing.Options : requested
  const testWith = async (image: string) => {
    await checkShareMount(host, { options, image, logins, createFolder }, signal)
    if (volumeKind('local', options) === 'cifs') return 'root'
    return checkShareAccess(containerRunner(host, { image, logins }, signal), options)
  }
  try {
    return await testWith(chosenImage ?? (await findOfficialHelperImage(engine, signal)))
  } catch (error) {
    if (fallbackImage === undefined || !(error instanceof AppError) || error.code !== 'image.unresolved')
      throw error
    return testWith(fallbackImage)
  }
}
