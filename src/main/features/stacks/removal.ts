// Finds the objects to remove with a stack, and which of them other services still use.
import type { LiveNetwork, LiveObject, LiveService, LiveSwarm } from './liveStack.ts'
import { at, listOf, textOf } from '../../../shared/util/json.ts'

export interface HeldBack {
  readonly id: string
  /** For example, `secret shop_key`. A volume's `id` is its name. */
  readonly what: string
  /** Names of the services that use it. */
  readonly users: readonly string[]
}

export interface StackRemoval {
  readonly services: readonly LiveService[]
  readonly secrets: readonly LiveObject[]
  readonly configs: readonly LiveObject[]
  readonly networks: readonly LiveNetwork[]
  /** These cannot be removed, because services outside the stack use them. */
  readonly heldBack: readonly HeldBack[]
}

/** Selects every object with the stack's label. @param chosen names of the volumes to remove as well */
export function stackRemoval(live: LiveSwarm, stack: string, chosen: readonly string[]): StackRemoval {
  const own = <T extends { readonly stack: string | null }>(all: readonly T[]): T[] =>
    all.filter((each) => each.stack === stack)
  const services = own(live.services)
  const [secrets, configs, networks] = [own(live.secrets), own(live.configs), own(live.networks)]
  const going = [
    ...secrets.map(({ id, name }) => ({ id, what: `secret ${name}` })),
    ...configs.map(({ id, name }) => ({ id, what: `config ${name}` })),
    ...networks.map(({ id, name }) => ({ id, what: `network ${name}` })),
    ...[...new Set(chosen)].map((name) => ({ id: name, what: `volume ${name}` })),
  ]
  const others = live.services
    .filter((each) => each.stack !== stack)
    .map(({ name, spec }) => ({ name, uses: new Set([...usedIds(spec), ...mountedVolumes(spec)]) }))
  return {
    services: services.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    secrets,
    configs,
    networks,
    heldBack: going.flatMap(({ id, what }) => {
      const users = others.filter(({ uses }) => uses.has(id)).map(({ name }) => name)
      return users.length === 0 ? [] : [{ id, what, users }]
    }),
  }
}

function usedIds(spec: LiveService['spec']): string[] {
  const container = at(spec, 'TaskTemplate', 'ContainerSpec')
  return [
    ...listOf(at(spec, 'TaskTemplate', 'Networks')).map((each) => textOf(at(each, 'Target'))),
    ...listOf(at(container, 'Secrets')).map((each) => textOf(at(each, 'SecretID'))),
    ...listOf(at(container, 'Configs')).map((each) => textOf(at(each, 'ConfigID'))),
  ]
}

const mountedVolumes = (spec: LiveService['spec']): string[] =>
  listOf(at(spec, 'TaskTemplate', 'ContainerSpec', 'Mounts')).flatMap((mount) => {
    const source = textOf(at(mount, 'Source'))
    return at(mount, 'Type') === 'volume' && source !== '' ? [source] : []
  })
