// Manages an app's networks. An app joins the networks that the user chose, and the network that Traefik
// uses to reach the app.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Network } from '#shared/model/swarm/network.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import type { Engine } from '#core/docker/engine.ts'
import { listNetworks } from '#core/state/read/networks.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'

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

type NetworkRef = Pick<Network, 'id' | 'name'>

export interface ResolvedNetworks {
  readonly desired: readonly NetworkRef[]
  /** Every network that a service can join. */
  readonly all: readonly NetworkRef[]
}

/** @throws AppError `input.invalid` if a network does not exist or services cannot join it */
export async function findNetworks(
  engine: Engine,
  names: readonly string[],
  signal: AbortSignal,
): Promise<ResolvedNetworks> {
  const allNetworks = await listNetworks(engine, signal)
  const all = allNetworks.filter(({ scope, ingress }) => scope === 'swarm' && !ingress)
  const desired = [...new Set(names)].map((desired) => {
    const matches = ({ id, name }: NetworkRef): boolean => name === desired || id === desired
    const found = all.find(matches)
    if (found !== undefined) return found
    const other = allNetworks.find(matches)
    const [message, hint] =
      other === undefined
        ? [
            `There is no network named ${desired} in this swarm.`,
            'Create the network on the Networks page, or remove it from the app.',
          ]
        : other.ingress
          ? [
              `${other.name} only carries traffic for published ports. Services cannot use it to reach each other.`,
              'Choose an overlay network that the other services are on.',
            ]
          : [
              `${other.name} is local to one node.`,
              'Choose an overlay network, which connects all nodes of the swarm.',
            ]
    throw new AppError('input.invalid', message, { field: 'networks', hint })
  })
  return { desired, all }
}

/**
 * Attaches the service to the requested networks and detaches it from all others, except Traefik's network.
 * @param proxyNetwork the name of Traefik's network, or null if Traefik does not route to the service
 */
export function withNetworks(
  spec: RawSpec,
  { desired, all }: ResolvedNetworks,
  proxyNetwork: string | null,
): RawSpec {
  const current = attachmentsOf(spec)
  const retainedIds = new Set([
    proxyNetwork,
    all.find(({ name }) => name === proxyNetwork)?.id,
    ...desired.map(({ id }) => id),
  ])
  const retainedNetworks = current.filter(({ Target: id }) => retainedIds.has(id))
  const added = desired.filter(({ id }) => !current.some(({ Target }) => Target === id))
  return retainedNetworks.length === current.length && added.length === 0
    ? spec
    : withAttachments(spec, [...retainedNetworks, ...added.map(({ id }) => ({ Target: id }))])
}

export function attachNetwork(spec: RawSpec, networkId: string): RawSpec {
  const current = attachmentsOf(spec)
  return current.some(({ Target }) => Target === networkId)
    ? spec
    : withAttachments(spec, [...current, { Target: networkId }])
}

export const detachNetwork = (spec: RawSpec, networkId: string): RawSpec =>
  withAttachments(
    spec,
    attachmentsOf(spec).filter(({ Target }) => Target !== networkId),
  )

/**
 * Removes the network aliases from a canary's task template, so that the aliases keep resolving only to the
 * app's main service.
 */
export const withoutAliases = (template: RawSpec['TaskTemplate']): RawSpec['TaskTemplate'] => ({
  ...template,
  Networks: attachmentsOf({ TaskTemplate: template }).map(({ Target }) => ({ Target })),
})

/** Copies the canary's task template to the app's service, keeping the app's network aliases. */
export function adoptTaskTemplate(current: RawSpec, next: RawSpec): RawSpec {
  const currentNetworks = attachmentsOf(current)
  const networks = attachmentsOf(next).map(
    (each) => currentNetworks.find(({ Target }) => Target === each.Target) ?? each,
  )
  return withAttachments({ ...current, TaskTemplate: next.TaskTemplate }, networks)
}

export const describeJoinedNetworks = (app: string, networks: readonly NetworkRef[]): Consequence[] =>
  networks.length === 0
    ? []
    : [consequence('ok', `${app} will be attached to ${formatList(networks.map(({ name }) => name))}.`)]

/** Lists the networks that the app joins or leaves. `networks` is used to look up their names. */
export function describeNetworkChanges(
  app: string,
  before: RawSpec,
  after: RawSpec,
  networks: Iterable<NetworkRef>,
): Consequence[] {
  const all = [...networks]
  const difference = (spec: RawSpec, otherSpec: RawSpec): NetworkRef[] =>
    attachmentsOf(spec)
      .filter(({ Target }) => !attachmentsOf(otherSpec).some((other) => other.Target === Target))
      .map(({ Target }) => all.find(({ id }) => id === Target) ?? { id: Target, name: Target })
  const removedNetworks = difference(before, after)
  return [
    ...describeJoinedNetworks(app, difference(after, before)),
    ...(removedNetworks.length === 0
      ? []
      : [
          consequence(
            'warn',
            `${app} will be detached from ${formatList(removedNetworks.map(({ name }) => name))}.`,
            'The app will only be able to reach services on its remaining networks.',
          ),
        ]),
  ]
}
