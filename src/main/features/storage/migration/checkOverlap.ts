import { AppError } from '#shared/errors.ts'
import { overrideFix } from '#shared/fix.ts'
import { locationOf } from '#shared/storage/shareLocation.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { FILE_HELPER_LABEL } from '#core/containers/fileHelpers.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { testLabel } from '../shareTest/testJob.ts'
import { inspectVolume, type VolumeSpec } from '../volumes/volumeApi.ts'

const TIMEOUT_MS = 12_000

const contains = (outer: string, inner: string): boolean =>
  `${inner}/`.startsWith(`${outer.replace(/\/$/, '')}/`)

/**
 * Refuses a copy that would mix the files of two volumes. Returns a warning for each writable parent folder, because
 * many images take ownership of all files in their volume. A read-only parent, as for backups, is harmless.
 */
export async function checkOverlap(
  source: string,
  { driver, options }: VolumeSpec,
  { services, shares = [] }: Pick<ClusterState, 'services' | 'shares'>,
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<string[]> {
  const target = locationOf(options, driver)
  if (target === null) return []
  const declared = [...services.values()].flatMap(({ data }) =>
    Object.entries(data.shareLocations ?? {}).map(([name, address]) => ({
      name,
      address,
      readOnly: !data.written.includes(name),
      nodeId: null,
    })),
  )
  // A spec has no location for a volume that was created on the nodes.
  const declaredNames = new Set(declared.map(({ name }) => name))
  const mounted = shares.flatMap(({ volumes, address, readOnly, nodeId }) =>
    volumes.flatMap((name) => (declaredNames.has(name) ? [] : { name, address, readOnly, nodeId })),
  )
  const overlapping = [...declared, ...mounted].filter(
    ({ name, address, readOnly }) =>
      name !== source && (contains(target, address) || (!readOnly && contains(address, target))),
  )
  const warnings = new Set<string>()
  for (const { name, address, nodeId } of overlapping) {
    if (nodeId !== null && (await isTemporaryOrGone(name, nodeId, tools, signal))) continue
    if (contains(target, address))
      throw new AppError(
        'input.invalid',
        `${target} ${address === target ? 'is' : 'contains'} the folder of ${name}, so their files would be mixed.`,
        {
          field: 'allowOverlap',
          hint: 'Choose a separate folder.',
          fixes: [overrideFix('allowOverlap', 'Allow an overlap with another volume’s folder')],
        },
      )
    warnings.add(
      `${target} is inside the folder of ${name}, whose services can change the files and their owners.`,
    )
  }
  return [...warnings]
}

/**
 * The list of mounted shares is polled, so it can have a removed volume. It also has the volumes of share tests
 * and of the file browser. Returns false if the node does not respond.
 */
async function isTemporaryOrGone(
  name: string,
  nodeId: string,
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<boolean> {
  const deadline = withTimeout(signal, TIMEOUT_MS)
  try {
    const host = await tools.nodeHost(nodeId, deadline)
    const volume = await inspectVolume(await host.engine(deadline), name, deadline)
    return volume === null || [testLabel, FILE_HELPER_LABEL].some((label) => label in (volume.Labels ?? {}))
  } catch {
    signal.throwIfAborted()
    return false
  }
}
