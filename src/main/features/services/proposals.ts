// Builds the input of the preflight for common kinds of changes.
import type { ActionContext } from '#core/actions/defineAction.ts'
import type { Proposal, ProposedService, SpecChange } from '#core/actions/proposal.ts'
import { rawService, readService, type RawService } from '#core/state/read/rawService.ts'
import { listRawServices } from '#core/state/read/rawServices.ts'
import type { Json } from '#shared/util/json.ts'
import { canonicalizeSpec, restartsTasks } from '#core/compose/canonicalizeSpec.ts'

type Context = Pick<ActionContext, 'engine' | 'signal'>

export const toSpecChange = (
  { ID: id, Spec: before }: Pick<RawService, 'ID' | 'Spec'>,
  after: Json = before,
): SpecChange => ({
  id,
  name: before.Name,
  before,
  after,
  restarts:
    after !== before &&
    restartsTasks(canonicalizeSpec(before, new Map()), canonicalizeSpec(after, new Map())),
})

export const toNewService = (name: string, spec: Json): ProposedService => ({
  id: null,
  name,
  before: null,
  after: spec,
  restarts: false,
})

/** Services that no longer exist are left out. */
export async function readServices(
  ids: readonly string[],
  { engine, signal }: Context,
): Promise<RawService[]> {
  if (ids.length === 0) return []
  return (await listRawServices(engine, [...new Set(ids)], signal)).map((each) => rawService.parse(each))
}

/** Proposes replacing the tasks of a service, which is given by ID or name. Its mounts and image stay. */
export async function proposeRestart(
  reference: string,
  { engine, signal }: Context,
  options: Pick<ProposedService, 'stopsFirst'> = {},
): Promise<Proposal> {
  const service = await readService(engine, reference, signal)
  return { services: [{ ...toSpecChange(service), restarts: true, ...options }] }
}

export async function proposeRestarts(
  ids: readonly string[],
  context: Context,
  options: Pick<ProposedService, 'stopsFirst' | 'mayMove'> = {},
): Promise<Proposal> {
  const services = await readServices(ids, context)
  return { services: services.map((each) => ({ ...toSpecChange(each), restarts: true, ...options })) }
}

/** Proposes stopping services that the action later starts again with their data. */
export const proposeStops = async (ids: readonly string[], context: Context): Promise<Proposal> => ({
  ...(await proposeRestarts(ids, context, { stopsFirst: true })),
  managesData: true,
})
