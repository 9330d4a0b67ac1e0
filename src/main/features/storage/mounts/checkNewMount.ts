// Tests a share before a service mounts it, and decides whether an NFS mount needs `nocopy`.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { shareAddress, volumeKind } from '#shared/storage/shareOptions.ts'
import { eligibleNodes } from '#shared/swarm/constraintMatch.ts'
import type { ActionTools, MountCheck, NewMount } from '#core/actions/actionTools.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Host } from '#core/hosts/host.ts'
import { findOfficialHelperImage } from '#core/images/helperImage.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { checkShareAccess, checkShareMount, containerRunner } from './checkShareMount.ts'
import { inspectVolume } from '../volumes/volumeApi.ts'
import { ACCESS_REMEDY } from '../shareTest/testScript.ts'

type Tools = Pick<ActionTools, 'clusterState' | 'findVolumes' | 'nodeHost' | 'logins'>
type Options = Readonly<Record<string, string>>

const MAX_NODES = 3
const MAX_PARALLEL_TESTS = 8

/**
 * Tests the share on every node that may run the service. Throws AppError `volume.mountFailed` if it is unusable on a
 * node that runs the service now, because the mount would replace working tasks. Other failures are warnings. If the
 * share cannot be tested, assumes the Linux default, root_squash.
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
  const ready = [...state.nodes.values()].filter((node) => node.state === 'ready')
  const constraints = mount.constraints ?? service?.constraints
  const allowed = constraints === undefined ? [] : eligibleNodes(ready, constraints)
  const taskNodes = ready.filter(
    ({ id }) =>
      (mount.nodeIds?.includes(id) ?? true) &&
      [...state.tasks.values()].some(
        ({ serviceId, phase, nodeId }) => serviceId === service?.id && phase === 'running' && nodeId === id,
      ),
  )
  const chosen = mount.nodeIds ? ready.filter(({ id }) => mount.nodeIds?.includes(id)) : allowed
  const nodes = [...new Set([...taskNodes, ...chosen])]
  const passed = new Map<SwarmNode, Awaited<ReturnType<typeof test>>>()
  const failed = new Map<SwarmNode, AppError>()
  let testCount = 0
  const testOn = async (node: SwarmNode): Promise<void> => {
    try {
      const host = await tools.nodeHost(node.id, signal)
      testCount += 1
      const access = await test(host, options, { ...mount, fallbackImage: service?.image }, tools, signal)
      if (access !== 'denied' || mount.readOnly === true) return void passed.set(node, access)
      throw new AppError('volume.mountFailed', `The NFS server denies writing to ${shareAddress(options)}.`, {
        hint: `${ACCESS_REMEDY}.`,
      })
    } catch (error) {
      signal.throwIfAborted()
      if (!(error instanceof AppError)) throw error
      failed.set(node, error)
    }
  }
  const assertTasksCanMount = (): void => {
    for (const [node, error] of failed)
      if (isUnusable(error) && taskNodes.includes(node))
        throw new AppError(error.code, `On ${node.hostname}: ${error.message}`, {
          hint: error.hint,
          details: error.details,
        })
  }
  // One node goes first, because it may have to create the folder. Managers follow the service's nodes, because
  // Swarmdeck may have no connection to the workers.
  const fallbacks = mount.nodeIds ? [] : [ready.filter(({ role }) => role === 'manager'), ready]
  for (const node of new Set([nodes, ...fallbacks].flatMap((each) => each.slice(0, MAX_NODES)))) {
    await testOn(node)
    assertTasksCanMount()
    if (passed.size > 0 || failed.get(node)?.code === 'timeout' || testCount === MAX_NODES) break
  }
  const failure = [...failed.values()].findLast(isUnusable) ?? [...failed.values()][0]
  if (mount.createFolder === true && passed.size === 0 && failure !== undefined) throw failure
  const remaining = nodes.filter((node) => !passed.has(node) && !failed.has(node))
  await forEachConcurrent(remaining, MAX_PARALLEL_TESTS, testOn)
  assertTasksCanMount()
  const failures = [...failed].filter(([node]) => nodes.includes(node) || passed.size === 0)
  const isNfs = volumeKind('local', options) === 'nfs'
  const assumesSquash = isNfs && passed.size === 0 && mount.nodeIds === undefined
  const unusableOn = failures.flatMap(([{ id }, error]) => (isUnusable(error) ? id : []))
  const readOnlyOn = [...passed].flatMap(([{ hostname }, access]) => (access === 'read-only' ? hostname : []))
  return {
    noCopy: assumesSquash || [...passed.values()].some((access) => access !== 'root'),
    warnings: [
      ...describeFailures(mount.name, failures),
      ...(readOnlyOn.length > 0 && mount.readOnly !== true
        ? [
            `Services cannot write to ${mount.name} on ${formatList(readOnlyOn.sort())}, because the export is read-only.`,
          ]
        : []),
      ...(assumesSquash
        ? [`${mount.name} is mounted with nocopy, without the image’s files, because its test did not pass.`]
        : []),
    ],
    ...(unusableOn.length > 0 && { unusableOn }),
  }
}

const isUnusable = ({ code }: AppError): boolean => code === 'volume.mountFailed'

const describeFailures = (name: string, failures: ReadonlyArray<readonly [SwarmNode, AppError]>): string[] =>
  [...Map.groupBy(failures, ([, error]) => isUnusable(error))].map(([isCertain, group]) => {
    const hostnames = formatList(group.map(([{ hostname }]) => hostname).sort())
    const { message, hint } = group[0]?.[1] ?? {}
    return `${name} ${isCertain ? 'does not work' : 'could not be tested'} on ${hostnames}. ${message} ${hint}`.trim()
  })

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
