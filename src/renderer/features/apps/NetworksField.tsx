// The networks that an app joins, and what it reaches there.
import { MultiSelect } from '@mantine/core'
import { nextIn } from '../../../shared/apps/appRecord.ts'
import type { Network } from '../../../shared/model/network.ts'
import type { Service } from '../../../shared/model/service.ts'
import { formatList } from '../../ui/format.ts'

export interface NetworksFieldProps {
  /** Its name. */
  readonly app: string
  readonly value: readonly string[]
  readonly onChange: (names: readonly string[]) => void
  /** Of the cluster. */
  readonly networks: readonly Network[]
  readonly services: readonly Service[]
  /** Joined without being chosen. */
  readonly proxys?: string | null
  readonly error?: string | undefined
}

export function NetworksField(props: NetworksFieldProps) {
  const { app, value, onChange, networks, services, proxys = null, error } = props
  const offered = networks
    .filter(({ scope, ingress, name }) => scope === 'swarm' && !ingress && name !== proxys)
    .toSorted((a, b) => a.name.localeCompare(b.name))
  const stacks = Map.groupBy(offered, ({ stack }) => stack)
  /** A stack's networks by the option that chooses them all. */
  const together = new Map<string, readonly string[]>()
  const data = [...stacks].flatMap(([stack, all]) => {
    const names = all.map(({ name }) => name)
    if (stack === null || all.length < 2) return names
    together.set(`All networks of ${stack}`, names)
    return [...names, `All networks of ${stack}`]
  })
  const reached = reachedNames(app, value, networks, services)
  return (
    <MultiSelect
      label="Networks"
      placeholder={value.length === 0 ? 'none' : ''}
      description={
        value.length === 0
          ? 'On the network of a database, the app reaches it by name.'
          : reached.length === 0
            ? 'No other service is there yet.'
            : `Reaches ${inShort(reached)}`
      }
      inputWrapperOrder={['label', 'input', 'description', 'error']}
      // One that is gone meanwhile can still be taken out.
      data={[...new Set([...data, ...value])]}
      value={[...value]}
      onChange={(chosen) => onChange([...new Set(chosen.flatMap((name) => together.get(name) ?? name))])}
      error={error}
      nothingFoundMessage="No such overlay network: create it on the Networks page"
      searchable
    />
  )
}

/**
 * The names by which DNS knows the services on these networks. A service of a stack has a short one, unless another one there has
 * the same: that would lead to either.
 */
export function reachedNames(
  app: string,
  joined: readonly string[],
  networks: readonly Network[],
  services: readonly Service[],
): string[] {
  // A service names its networks by id or by name.
  const keys = networks.flatMap(({ id, name }) => (joined.includes(name) ? [id, name] : []))
  const there = services.filter(
    (each) =>
      each.name !== app &&
      (each.mode.kind === 'replicated' || each.mode.kind === 'global') &&
      nextIn(each.labels) === null &&
      each.networks.some((key) => keys.includes(key)),
  )
  const aliasesOf = ({ aliases }: Service): string[] => [
    ...new Set(keys.flatMap((key) => aliases[key] ?? [])),
  ]
  const all = there.flatMap(aliasesOf)
  const isShared = (alias: string): boolean => all.indexOf(alias) !== all.lastIndexOf(alias)
  return there
    .flatMap((service) => {
      const own = aliasesOf(service).filter((alias) => !isShared(alias))
      return own.length === 0 ? [service.name] : own
    })
    .toSorted()
}

/** `db and redis`; of many, the first. */
export const inShort = (names: readonly string[]): string => formatList(names, 8)
