// Checks that no volume already has the name that a migration will use. Otherwise, Docker would mount the
// existing volume and ignore the requested options.
import { AppError } from '#shared/errors.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { formatList } from '#core/actions/previewText.ts'
import { isSameVolume, inspectVolume, type VolumeSpec } from './volumeApi.ts'

export interface NodeRef {
  readonly id: string
  readonly hostname: string
}

const TIMEOUT_MS = 12_000

/**
 * Returns the spec of the volume to migrate to, or throws if its name conflicts with an existing volume. A
 * migration that copies no data and sets no options may reuse an existing volume, so that the user can
 * migrate back to the old volume.
 *
 * `copiedOn` lists the nodes on which data will be copied. The name must be unused on those nodes.
 */
export async function checkVolumeName(
  requested: VolumeSpec,
  { nodes, copiedOn }: { readonly nodes: readonly NodeRef[]; readonly copiedOn: readonly NodeRef[] },
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<VolumeSpec> {
  const deadline = withTimeout(signal, TIMEOUT_MS)
  const found = await Promise.all(
    nodes.map(async ({ id, hostname }) => {
      const isCopied = copiedOn.some((each) => each.id === id)
      try {
        const existing = await inspectVolume(
          await (await tools.nodeHost(id, deadline)).engine(deadline),
          requested.name,
          deadline,
        )
        return existing === null ? [] : [{ hostname, isCopied, there: existing }]
      } catch (error) {
        signal.throwIfAborted()
        // An unreachable node is an error only if data must be copied on that node.
        if (isCopied || !(error instanceof AppError || deadline.aborted)) throw error
        return []
      }
    }),
  )
  const existingVolumes = found.flat()
  const [first] = existingVolumes
  const canReuse = copiedOn.length === 0 && Object.keys(requested.options).length === 0
  const targetSpec =
    first === undefined || !canReuse
      ? requested
      : { ...requested, driver: first.there.Driver, options: first.there.Options }
  const conflictingHostnames = existingVolumes
    .filter(({ there: existing }) => !isSameVolume(existing, targetSpec))
    .map(({ hostname }) => hostname)
  if (conflictingHostnames.length > 0) throw optionsConflictError(requested.name, conflictingHostnames)
  const existingCopyTargets = existingVolumes
    .filter(({ isCopied }) => isCopied)
    .map(({ hostname }) => hostname)
  if (existingCopyTargets.length > 0) throw volumeExistsError(requested.name, existingCopyTargets)
  return targetSpec
}

const formatSubject = (hostnames: readonly string[]): string =>
  `${formatList(hostnames)} already ${hostnames.length === 1 ? 'has' : 'have'}`

const optionsConflictError = (name: string, hostnames: readonly string[]): AppError =>
  new AppError(
    'input.invalid',
    `${formatSubject(hostnames)} a volume named ${name} with different options. Tasks there would mount that volume instead of the new one.`,
    { field: 'name', hint: `Choose another name, or remove the existing volume ${name} first.` },
  )

export const volumeExistsError = (name: string, hostnames: readonly string[]): AppError =>
  new AppError(
    'input.invalid',
    `${formatSubject(hostnames)} a volume named ${name}, and the copied files would be mixed with its existing data.`,
    { field: 'name', hint: 'Choose another name, or remove that volume first.' },
  )
