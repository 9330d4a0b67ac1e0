// Whether the name of a migration’s new volume is free. An engine that has a volume of that name gives it to the tasks as it is,
// whatever options they ask for.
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
 * Asks `nodes` for a volume of that name. Where nothing is copied and no options are asked for, one that is there is taken as it is:
 * that is the way back from a migration.
 * @returns the volume as it will be. Errors: `input.invalid` at `name` where one has another than `wish`, or any where it
 * is copied on; those of the links to nodes that are copied on.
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
        // Lost since it was asked for the old one: as one that cannot be reached at all.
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
  `${listed(hostnames)} ${hostnames.length === 1 ? 'has' : 'have'}`

const hasOther = (name: string, hostnames: readonly string[]): AppError =>
  new AppError(
    'input.invalid',
    `${has(hostnames)} a volume ${name} with other options already: tasks there would use that one.`,
    { field: 'name', hint: `Choose another name, or remove ${name} there first.` },
  )

export const wouldMix = (name: string, hostnames: readonly string[]): AppError =>
  new AppError(
    'input.invalid',
    `${has(hostnames)} a volume ${name} already: the copy would mix with what is in it.`,
    { field: 'name', hint: 'Choose another name, or remove that volume first.' },
  )
