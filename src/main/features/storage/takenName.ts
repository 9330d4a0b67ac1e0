// Checks that the name of a migration's new volume is free. If a node already has a volume with that name, Docker
// mounts it and ignores the requested options.
import { AppError } from '../../../shared/errors.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { listed } from '../../core/actions/consequence.ts'
import { isSameVolume, volumeOn, type VolumeWish } from './volumeVerbs.ts'

export interface Place {
  readonly id: string
  readonly hostname: string
}

const patienceMs = 12_000

/**
 * Returns the volume to use. With no copy and no options, an existing volume is reused, which is how a migration
 * is undone. Errors: `input.invalid` for `name` if a node has the volume with other options, or if a node in
 * `copiedOn` has it at all. Connection errors are thrown only for nodes in `copiedOn`.
 */
export async function refuseTaken(
  wish: VolumeWish,
  { nodes, copiedOn }: { readonly nodes: readonly Place[]; readonly copiedOn: readonly Place[] },
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<VolumeWish> {
  const limit = AbortSignal.any([signal, AbortSignal.timeout(patienceMs)])
  const found = await Promise.all(
    nodes.map(async ({ id, hostname }) => {
      const isCopied = copiedOn.some((each) => each.id === id)
      try {
        const there = await volumeOn(await (await tools.nodeHost(id, limit)).engine(limit), wish.name, limit)
        return there === null ? [] : [{ hostname, isCopied, there }]
      } catch (error) {
        signal.throwIfAborted()
        // Treat a node that has just dropped out like one that was unreachable from the start.
        if (isCopied || !(error instanceof AppError || limit.aborted)) throw error
        return []
      }
    }),
  )
  const taken = found.flat()
  const [one] = taken
  const isOpen = copiedOn.length === 0 && Object.keys(wish.options).length === 0
  const will =
    one === undefined || !isOpen ? wish : { ...wish, driver: one.there.Driver, options: one.there.Options }
  const others = taken.filter(({ there }) => !isSameVolume(there, will)).map(({ hostname }) => hostname)
  if (others.length > 0) throw hasOther(wish.name, others)
  const mixed = taken.filter(({ isCopied }) => isCopied).map(({ hostname }) => hostname)
  if (mixed.length > 0) throw wouldMix(wish.name, mixed)
  return will
}

const has = (hostnames: readonly string[]): string =>
  `${listed(hostnames)} already ${hostnames.length === 1 ? 'has' : 'have'}`

const hasOther = (name: string, hostnames: readonly string[]): AppError =>
  new AppError(
    'input.invalid',
    `${has(hostnames)} a volume named ${name} with different options, which tasks there would use.`,
    { field: 'name', hint: `Choose another name, or remove ${name} there first.` },
  )

export const wouldMix = (name: string, hostnames: readonly string[]): AppError =>
  new AppError(
    'input.invalid',
    `${has(hostnames)} a volume named ${name}, and the copy would mix with its data.`,
    { field: 'name', hint: 'Choose another name, or remove that volume first.' },
  )
