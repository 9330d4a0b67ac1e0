// Finds Traefik names that several services define. All services share one namespace. If two definitions
// differ, Traefik drops both. If two definitions of a Traefik service match, it balances between them.
import type { RouteProblem } from './routeProblems.ts'
import {
  parseBoolean,
  splitList,
  toDefaultName,
  toLocalName,
  type Definition,
  type Router,
} from './traefikDefinitions.ts'

export interface LoadedService {
  readonly name: string
  readonly definitions: readonly Definition[]
  readonly routers: readonly Router[]
}

interface Entry {
  readonly service: string
  readonly definition: Definition
  readonly settings: string
  /** For a Traefik service, the rules of the routers next to it that use it. */
  readonly rules: string
}

const NOUNS = { routers: 'router', services: 'Traefik service', middlewares: 'middleware' }
const idOf = (protocol: string, section: string, name: string): string => `${protocol}.${section}.${name}`

export function findRouteConflicts(services: readonly LoadedService[]): RouteProblem[] {
  const groups = Map.groupBy(services.flatMap(listEntries), ({ definition: { protocol, section, name } }) =>
    idOf(protocol, section, name),
  )
  const clashes = new Map<string, Clash[]>()
  for (const [id, entries] of groups) {
    const dropped = findClashes(entries, ({ settings }) => settings)
    const used = entries.filter(({ rules }) => rules !== '')
    if (dropped.length > 0) clashes.set(id, dropped)
    else
      clashes.set(
        id,
        findClashes(used, ({ rules }) => rules),
      )
  }
  const byService = Map.groupBy([...clashes.values()].flat(), ({ own }) => own.service)
  return services.flatMap((service) => describeClashes(service, byService.get(service.name) ?? [], clashes))
}

interface Clash {
  readonly own: Entry
  readonly other: Entry
}

const isDropped = ({ own, other }: Clash): boolean => own.settings !== other.settings

/** Pairs each entry with one that differs from it. */
function findClashes(entries: readonly Entry[], read: (entry: Entry) => string): Clash[] {
  const [first] = entries
  const different = first && entries.find((entry) => read(entry) !== read(first))
  if (first === undefined || different === undefined) return []
  return entries.map((own) => ({ own, other: read(own) === read(first) ? different : first }))
}

function listEntries({ name: service, definitions, routers }: LoadedService): Entry[] {
  const users = Map.groupBy(routers, ({ protocol, target }) =>
    idOf(protocol, 'services', toLocalName(target ?? '')),
  )
  const linked = routers
    .filter(({ target }) => target !== null)
    .map((router) => ({ ...router, options: new Map([...router.options, ['service', router.target ?? '']]) }))
  return [...linked, ...definitions.filter(({ section }) => section !== 'routers')].map((definition) => {
    const { protocol, section, name } = definition
    const rules =
      users.get(idOf(protocol, section, name))?.map(({ options }) => options.get('rule') ?? '') ?? []
    return { service, definition, settings: normalize(definition), rules: [...new Set(rules)].sort().join() }
  })
}

/** Omits servers, which Traefik merges, and options that equal their defaults. */
function normalize({ options }: Definition): string {
  const pairs = [...options].flatMap(([key, value]) => {
    const flag = parseBoolean(value)
    const isDefault = key === 'loadbalancer.passhostheader' ? flag === true : flag === false || value === ''
    if (isDefault || key.startsWith('loadbalancer.server.')) return []
    const pair = `${key}=${flag ?? (key === 'rule' ? value : splitList(value).join())}`
    // An option in a section also turns the section on.
    return /^(?:tls|compress)\./.test(key) ? [pair, `${key.split('.')[0]}=true`] : [pair]
  })
  return [...new Set(pairs)].sort().join('\n')
}

function describeClashes(
  { name: service, routers }: LoadedService,
  own: readonly Clash[],
  all: ReadonlyMap<string, readonly Clash[]>,
): RouteProblem[] {
  const findDropped = (id: string): Clash | undefined => all.get(id)?.slice(0, 1).find(isDropped)
  const lost = routers.flatMap(({ protocol, name, target, options }) => {
    const cause = [
      idOf(protocol, 'routers', name),
      idOf(protocol, 'services', toLocalName(target ?? '')),
      ...splitList(options.get('middlewares')).map((each) =>
        idOf(protocol, 'middlewares', toLocalName(each)),
      ),
    ]
      .map(findDropped)
      .find((clash) => clash !== undefined)
    return cause === undefined ? [] : { name, cause }
  })
  // A service can also lose a router because of a middleware that two other services define.
  const clash = own.find(isDropped) ?? lost[0]?.cause ?? own[0]
  if (clash === undefined) return []
  const { section, name, prefix } = clash.own.definition
  const both = `${clash.own.service} and ${clash.other.service}`
  const isOwn = clash.own.service === service
  const defaultName = toDefaultName(service)
  const names = own.map(({ own: { definition } }) => ({
    prefix: definition.prefix,
    name: defaultName.endsWith(`-${definition.name}`) ? defaultName : `${defaultName}-${definition.name}`,
  }))
  return [
    {
      kind: isDropped(clash) ? 'nameConflict' : 'sharedService',
      service,
      routers: lost.map((router) => router.name),
      otherServices: [clash.own.service, clash.other.service].filter((each) => each !== service),
      message: isDropped(clash)
        ? `${both} define the ${NOUNS[section]} ${name} differently, so Traefik drops it${section === 'routers' ? ' for both' : ' and every router that uses it'}.`
        : `${both} both define the Traefik service ${name}, so each receives the other’s requests.`,
      hint: `Traefik’s names are shared by all stacks. Rename the ${NOUNS[section]} in one of the services.`,
      label: isOwn ? prefix : null,
      fix: isOwn ? { kind: 'renameRoutes', names } : null,
    },
  ]
}
