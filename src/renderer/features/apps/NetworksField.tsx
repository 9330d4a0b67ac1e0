// Selects an app's networks and shows which services it can reach on them.
import { MultiSelect } from '@mantine/core'
import { readCanaryRecord } from '#shared/apps/appStateLabels.ts'
import type { Network } from '#shared/model/swarm/network.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { formatList } from '#ui/format.ts'

export interface NetworksFieldProps {
  /** The app's name. */
  readonly app: string
  readonly value: readonly string[]
  readonly onChange: (names: readonly string[]) => void
  /** All networks in the cluster. */
  readonly networks: readonly Network[]
  readonly services: readonly Service[]
  /** Traefik's network. The app joins it automatically, so it is left out of the options. */
  readonly proxyNetwork?: string | null
  readonly error?: string | undefined
}

export function NetworksField(props: NetworksFieldProps) {
  const { app, value, onChange, networks, services, proxyNetwork = null, error } = props
  const selectableNetworks = networks
    .filter(({ scope, ingress, name }) => scope === 'swarm' && !ingress && name !== proxyNetwork)
    .toSorted((a, b) => a.name.localeCompare(b.name))
  const stacks = Map.groupBy(selectableNetworks, ({ stack }) => stack)
  /** Maps each "All networks of …" option to the stack's networks. */
  const stackOptions = new Map<string, readonly string[]>()
  const data = [...stacks].flatMap(([stack, all]) => {
    const names = all.map(({ name }) => name)
    if (stack === null || all.length < 2) return names
    stackOptions.set(`All networks of ${stack}`, names)
    return [...names, `All networks of ${stack}`]
  })
  const reachable = getReachableNames(app, value, networks, services)
  return (
    <MultiSelect
      label="Networks"
      placeholder={value.length === 0 ? 'none' : ''}
      description={
        value.length === 0
          ? 'Overlay networks connect services across nodes. Attach the app to a network so that it can reach the other services on that network by name.'
          : reachable.length === 0
            ? 'No other services use these networks yet.'
            : `The app can reach ${formatNames(reachable)}`
      }
      inputWrapperOrder={['label', 'input', 'description', 'error']}
      // Include selected networks that no longer exist, so that they can be deselected.
      data={[...new Set([...data, ...value])]}
      value={[...value]}
      onChange={(chosen) => onChange([...new Set(chosen.flatMap((name) => stackOptions.get(name) ?? name))])}
      error={error}
      nothingFoundMessage="Overlay network not found. Create it on the Networks page"
      searchable
    />
  )
}

/**
 * Returns the DNS names of the services on these networks. A stack service is listed by its short alias if the
 * alias is unique, and by its full name otherwise.
 */
export function getReachableNames(
  app: string,
  joinedNetworks: readonly string[],
  networks: readonly Network[],
  services: readonly Service[],
): string[] {
  // A service can refer to a network by ID or by name.
  const keys = networks.flatMap(({ id, name }) => (joinedNetworks.includes(name) ? [id, name] : []))
  const peers = services.filter(
    (each) =>
      each.name !== app &&
      (each.mode.kind === 'replicated' || each.mode.kind === 'global') &&
      readCanaryRecord(each.labels) === null &&
      each.networks.some((key) => keys.includes(key)),
  )
  const aliasesOf = ({ aliases }: Service): string[] => [
    ...new Set(keys.flatMap((key) => aliases[key] ?? [])),
  ]
  const all = peers.flatMap(aliasesOf)
  const isShared = (alias: string): boolean => all.indexOf(alias) !== all.lastIndexOf(alias)
  return peers
    .flatMap((service) => {
      const uniqueAliases = aliasesOf(service).filter((alias) => !isShared(alias))
      return uniqueAliases.length === 0 ? [service.name] : uniqueAliases
    })
    .toSorted()
}

export const formatNames = (names: readonly string[]): string => formatList(names, 8)
