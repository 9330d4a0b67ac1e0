// An app's networks: the ones the user chose, plus the network that Traefik uses to reach it.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { Network } from '../../../shared/model/network.ts'
import type { Consequence } from '../../../shared/model/operation.ts'
import { consequence, listed } from '../../core/actions/consequence.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { listNetworks } from '../../core/state/read/networks.ts'
import type { RawSpec } from '../../core/state/read/rawService.ts'

const attachments = z
  .array(z.looseObject({ Target: z.string() }))
  .nullish()
  .transform((list) => list ?? [])
type Attachment = z.infer<typeof attachments>[number]

export const attachmentsOf = ({ TaskTemplate: template }: Pick<RawSpec, 'TaskTemplate'>): Attachment[] =>
  attachments.parse(template['Networks'])
const withAttachments = (spec: RawSpec, networks: readonly Attachment[]): RawSpec => ({
  ...spec,
  TaskTemplate: { ...spec.TaskTemplate, Networks: networks },
})

type Named = Pick<Network, 'id' | 'name'>

export interface FoundNetworks {
  readonly wanted: readonly Named[]
  /** Every network that a service can join. */
  readonly all: readonly Named[]
}

/** Throws `input.invalid` at `networks` if a network does not exist or services cannot join it. */
export async function findNetworks(
  engine: Engine,
  names: readonly string[],
  signal: AbortSignal,
): Promise<FoundNetworks> {
  const known = await listNetworks(engine, signal)
  const all = known.filter(({ scope, ingress }) => scope === 'swarm' && !ingress)
  const wanted = [...new Set(names)].map((wanted) => {
    const isIt = ({ id, name }: Named): boolean => name === wanted || id === wanted
    const found = all.find(isIt)
    if (found !== undefined) return found
    const other = known.find(isIt)
    const [why, hint] =
      other === undefined
        ? [`There is no network ${wanted} in this swarm.`, 'Create it on the Networks page, or leave it out.']
        : other.ingress
          ? [
              `${other.name} only carries traffic for published ports. Services cannot use it to reach each other.`,
              'Choose an overlay network that the other services are on.',
            ]
          : [
              `${other.name} is local to one node.`,
              'Choose an overlay network, which connects all nodes of the swarm.',
            ]
    throw new AppError('input.invalid', why, { field: 'networks', hint })
  })
  return { wanted, all }
}

/**
 * Attaches the service to exactly these networks, plus Traefik's network.
 * @param proxyNetwork the network's name, or null if Traefik does not route to the service
 */
export function withNetworks(spec: RawSpec, { wanted, all }: FoundNetworks, proxys: string | null): RawSpec {
  const present = attachmentsOf(spec)
  const staying = new Set([
    proxys,
    all.find(({ name }) => name === proxys)?.id,
    ...wanted.map(({ id }) => id),
  ])
  const kept = present.filter(({ Target: id }) => staying.has(id))
  const added = wanted.filter(({ id }) => !present.some(({ Target }) => Target === id))
  return kept.length === present.length && added.length === 0
    ? spec
    : withAttachments(spec, [...kept, ...added.map(({ id }) => ({ Target: id }))])
}

/** @param network the network ID */
export function attached(spec: RawSpec, network: string): RawSpec {
  const present = attachmentsOf(spec)
  return present.some(({ Target }) => Target === network)
    ? spec
    : withAttachments(spec, [...present, { Target: network }])
}

/** @param network the network ID */
export const detached = (spec: RawSpec, network: string): RawSpec =>
  withAttachments(
    spec,
    attachmentsOf(spec).filter(({ Target }) => Target !== network),
  )

/** Network aliases must resolve only to the app's main service. */
export const withoutAliases = (template: RawSpec['TaskTemplate']): RawSpec['TaskTemplate'] => ({
  ...template,
  Networks: attachmentsOf({ TaskTemplate: template }).map(({ Target }) => ({ Target })),
})

/** Copies the canary's task template to the app's service, keeping the app's network aliases. */
export function takenOver(present: RawSpec, next: RawSpec): RawSpec {
  const own = attachmentsOf(present)
  const networks = attachmentsOf(next).map((each) => own.find(({ Target }) => Target === each.Target) ?? each)
  return withAttachments({ ...present, TaskTemplate: next.TaskTemplate }, networks)
}

export const joining = (app: string, networks: readonly Named[]): Consequence[] =>
  networks.length === 0
    ? []
    : [consequence('ok', `${app} joins ${listed(networks.map(({ name }) => name))}.`)]

/** @param networks all networks in the swarm */
export function moving(
  app: string,
  before: RawSpec,
  after: RawSpec,
  networks: Iterable<Named>,
): Consequence[] {
  const all = [...networks]
  const only = (here: RawSpec, there: RawSpec): Named[] =>
    attachmentsOf(here)
      .filter(({ Target }) => !attachmentsOf(there).some((other) => other.Target === Target))
      .map(({ Target }) => all.find(({ id }) => id === Target) ?? { id: Target, name: Target })
  const left = only(before, after)
  return [
    ...joining(app, only(after, before)),
    ...(left.length === 0
      ? []
      : [
          consequence(
            'warn',
            `${app} leaves ${listed(left.map(({ name }) => name))}.`,
            'It loses its connection to services that are only on those networks.',
          ),
        ]),
  ]
}
