// Finds the objects to remove with a stack. Also finds which of them are still used by services outside
// the stack.
import { ONE_OFF_LABEL } from '#shared/model/swarm/service.ts'
import { mountsOf } from '#shared/services/dockerSpec.ts'
import type { LiveNetwork, LiveObject, LiveService, LiveSwarm } from '../model/readLiveSwarm.ts'

export interface ObjectInUse {
  /** The object's ID. For a volume, this is its name. */
  readonly id: string
  /** The object's kind and name, such as `secret shop_key`. */
  readonly what: string
  /** The names of the services that use the object. */
  readonly users: readonly string[]
}

export interface StackRemoval {
  readonly services: readonly LiveService[]
  readonly secrets: readonly LiveObject[]
  readonly configs: readonly LiveObject[]
  readonly networks: readonly LiveNetwork[]
  /** Objects that cannot be removed, because services outside the stack use them. */
  readonly usedByOthers: readonly ObjectInUse[]
}

/**
 * Selects every object with the stack's label.
 * @param volumeNames names of the volumes to remove as well
 */
export function planStackRemoval(
  live: LiveSwarm,
  stack: string,
  volumeNames: readonly string[],
): StackRemoval {
  const inStack = <T extends { readonly stack: string | null }>(all: readonly T[]): T[] =>
    all.filter((each) => each.stack === stack)
  const oneOffs = (live.oneOffs ?? []).map((each) => ({ ...each, stack: each.labels[ONE_OFF_LABEL] ?? null }))
  const services = inStack([...live.services, ...oneOffs])
  const [secrets, configs, networks] = [inStack(live.secrets), inStack(live.configs), inStack(live.networks)]
  const candidates = [
    ...secrets.map(({ id, name }) => ({ id, what: `secret ${name}` })),
    ...configs.map(({ id, name }) => ({ id, what: `config ${name}` })),
    ...networks.map(({ id, name }) => ({ id, what: `network ${name}` })),
    ...[...new Set(volumeNames)].map((name) => ({ id: name, what: `volume ${name}` })),
  ]
  const others = [...live.services, ...oneOffs]
    .filter((each) => each.stack !== stack)
    .map(({ name, spec }) => ({ name, uses: new Set([...usedIds(spec), ...mountedVolumes(spec)]) }))
  return {
    services: services.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    secrets,
    configs,
    networks,
    usedByOthers: candidates.flatMap(({ id, what }) => {
      const users = others.filter(({ uses }) => uses.has(id)).map(({ name }) => name)
      return users.length === 0 ? [] : [{ id, what, users }]
    }),
  }
}

function usedIds(spec: LiveService['spec']): string[] {
  const container = spec.TaskTemplate?.ContainerSpec
  return [
    ...(spec.TaskTemplate?.Networks ?? []).map((each) => each.Target ?? ''),
    ...(container?.Secrets ?? []).map((each) => each.SecretID ?? ''),
    ...(container?.Configs ?? []).map((each) => each.ConfigID ?? ''),
  ]
}

const mountedVolumes = (spec: LiveService['spec']): string[] =>
  mountsOf(spec).flatMap((mount) => {
    const source = mount.Source ?? ''
    return mount.Type === 'volume' && source !== '' ? [source] : []
  })
