// Finds the Traefik mistakes that service specs show. A check stays silent if its answer depends on
// configuration that Swarmdeck cannot read.
import { isTraefik } from './proxyService.ts'
import type { Network } from '../model/swarm/network.ts'
import type { Service, TraefikSettings } from '../model/swarm/service.ts'
import type { ServiceEdit } from '../model/swarm/serviceEdit.ts'
import { findRouteConflicts, type LoadedService } from './routeConflicts.ts'
import {
  linkRouters,
  parseBoolean,
  readDefinitions,
  splitList,
  toDefaultName,
  toLocalName,
  type Definition,
  type Router,
} from './traefikDefinitions.ts'
import { findRuleError, MAX_RULE_LENGTH, repairRule } from './traefikRule.ts'

/** `networks` may contain IDs or names. */
export type RoutedService = Pick<
  Service,
  'name' | 'image' | 'mode' | 'labels' | 'networks' | 'ports' | 'traefik' | 'hasContainerRouters'
>

export interface RouteProblem {
  readonly kind:
    | 'containerLabels'
    | 'notEnabled'
    | 'noPort'
    | 'noService'
    | 'badRule'
    | 'unknownEntryPoint'
    | 'network'
    | 'nameConflict'
    | 'sharedService'
  /** The name of the Swarm service. */
  readonly service: string
  /** The service's routers that cannot work. Empty if they work in part, or are in the container's labels. */
  readonly routers: readonly string[]
  /** The other services in a `nameConflict` or `sharedService`. */
  readonly otherServices?: readonly string[]
  readonly message: string
  readonly hint: string
  /** The key of the incorrect label, or a prefix of that key. */
  readonly label: string | null
  readonly fix: ServiceEdit | null
}

/** @param router in lowercase */
export const breaksRouter = ({ routers }: RouteProblem, router: string | null): boolean =>
  routers.some((name) => name.toLowerCase() === router)

type Networks = ReadonlyMap<string, Pick<Network, 'name' | 'driver'>>

interface Context {
  readonly service: RoutedService
  /** The service's labels, with keys in lowercase. */
  readonly labels: ReadonlyMap<string, string>
  readonly definitions: readonly Definition[]
  readonly routers: readonly Router[]
  readonly proxy: RoutedService
  readonly settings: TraefikSettings | undefined
}
type Found = Omit<RouteProblem, 'service' | 'routers'> & Partial<Pick<RouteProblem, 'routers'>>

/**
 * @param services all services of the swarm
 * @param networks the swarm's networks by ID
 */
export function findRouteProblems(services: Iterable<RoutedService>, networks: Networks): RouteProblem[] {
  const all = [...services]
  const [proxy, secondProxy] = all.filter((each) => isTraefik(each.image) && hasTasks(each))
  if (proxy === undefined || secondProxy !== undefined || /traefik:v?1\b/.test(proxy.image)) return []
  const settings = proxy.traefik
  const required = parseRequiredLabels(settings?.constraints ?? '')
  if (settings?.provider === null || required === null) return []
  const proxyNetworks = toOverlayNames(proxy, networks)
  const problems: RouteProblem[] = []
  const loaded: LoadedService[] = []
  for (const service of all) {
    const entries = Object.entries(service.labels).filter(([key]) => /^traefik\./i.test(key))
    if (entries.length === 0 && service.hasContainerRouters !== true) continue
    const labels = new Map(entries.map(([key, value]) => [key.toLowerCase(), value]))
    const enable = labels.get('traefik.enable')
    const isForOtherProxy = required.some(([key, value]) => (service.labels[key] ?? value) !== value)
    if (enable === '' || parseBoolean(enable) === false || isForOtherProxy) continue
    const definitions = readDefinitions(service.labels)
    const routers = linkRouters(service.name, definitions)
    const context = { service, labels, definitions, routers, proxy, settings }
    const isMisplaced = routers.length === 0 && service.hasContainerRouters === true
    if (!isMisplaced && definitions.length === 0) continue
    const blocking = isMisplaced
      ? checkContainerLabels(context)
      : [...checkEnabled(context, required), ...checkPorts(context)]
    const found = [
      ...blocking,
      ...routers.flatMap((router) => checkRouter(router, context)),
      ...checkNetwork(context, toOverlayNames(service, networks), proxyNetworks),
    ]
    const names = routers.map(({ name }) => name)
    for (const problem of found) problems.push({ service: service.name, routers: names, ...problem })
    const isEnabled = enable !== undefined || settings?.exposedByDefault === true
    const hasAddress = service.networks.length > 0 || usesIngress(service)
    if (blocking.length === 0 && isEnabled && hasAddress && hasTasks(service))
      loaded.push({ name: service.name, definitions, routers })
  }
  return [...problems, ...findRouteConflicts(loaded)]
}

const hasTasks = ({ mode }: RoutedService): boolean =>
  mode.kind === 'global' || (mode.kind === 'replicated' && mode.replicas > 0)
const usesIngress = ({ ports }: RoutedService): boolean => ports.some(({ mode }) => mode === 'ingress')

/** Returns null if the constraints are more than a list of required labels. */
function parseRequiredLabels(constraints: string): (readonly [string, string])[] | null {
  const terms = constraints.trim() === '' ? [] : constraints.split('&&')
  const labels = terms.flatMap((term) => {
    const [, key, value] = /^Label\(\s*[`"]([^`"]+)[`"]\s*,\s*[`"]([^`"]+)[`"]\s*\)$/.exec(term.trim()) ?? []
    return key === undefined || value === undefined ? [] : [[key, value] as const]
  })
  return labels.length === terms.length ? labels : null
}

function checkContainerLabels({ service, settings }: Context): Found[] {
  if (settings === undefined || settings.readsContainerLabels) return []
  return [
    {
      kind: 'containerLabels',
      message: `Traefik ignores the labels of ${service.name}, because they are container labels.`,
      hint: 'In a swarm, Traefik reads only service labels. In a stack file, move them under deploy.labels.',
      label: null,
      fix: { kind: 'moveLabels' },
    },
  ]
}

function checkEnabled(
  { service, labels, settings }: Context,
  required: readonly (readonly [string, string])[],
): Found[] {
  const enable = labels.get('traefik.enable')
  const isOff = enable === undefined ? settings?.exposedByDefault === false : parseBoolean(enable) === null
  return [
    ...(isOff ? [['traefik.enable', 'true'] as const] : []),
    ...required.filter(([key]) => service.labels[key] === undefined),
  ].map(([label, value]) => ({
    kind: 'notEnabled',
    message: `Traefik ignores ${service.name}, because it lacks the label ${label}=${value}.`,
    hint: 'Add this label to the service.',
    label,
    fix: { kind: 'setLabel', label, value },
  }))
}

/** Traefik cannot detect a port in a swarm. If one port is missing, it ignores all labels of the service. */
function checkPorts({ service, definitions, routers }: Context): Found[] {
  const byProtocol = Map.groupBy(definitions, ({ protocol }) => protocol)
  return [...byProtocol].flatMap(([protocol, own]): Found[] => {
    const services = own.filter(({ section }) => section === 'services')
    const users = routers.filter((router) => router.protocol === protocol)
    if (protocol !== 'http' && services.length + users.length === 0) return []
    const incomplete = services.find(
      ({ options }) =>
        !/^\d+$/.test(options.get('loadbalancer.server.port') ?? '') &&
        !options.get('loadbalancer.server.url'),
    )
    if (services.length > 0 && incomplete === undefined) return []
    const named = users.map(({ target }) => toLocalName(target ?? '@')).find((name) => !name.includes('@'))
    const name = incomplete?.name ?? named ?? toDefaultName(service.name)
    const label = `traefik.${protocol}.services.${name}.loadbalancer.server.port`
    const isUnused = incomplete === undefined && named === undefined && users.length > 0
    const ports = new Set(service.ports.map(({ target }) => String(target)))
    const [value] = isUnused ? ['80'] : ports.size === 1 ? ports : []
    return [
      {
        kind: 'noPort',
        message: `Traefik ignores ${service.name}, because its labels name no port.`,
        hint: isUnused
          ? `Add the label ${label}. In a swarm, Traefik requires a port even if no router uses it, so any number works.`
          : `Set the label ${label} to the port that the container listens on.`,
        label: incomplete?.prefix ?? own[0]?.prefix ?? null,
        fix: value === undefined ? null : { kind: 'setLabel', label, value },
      },
    ]
  })
}

function checkRouter(router: Router, context: Context): Found[] {
  const found = [...checkRule(router, context), ...checkEntryPoints(router, context)]
  if (router.target !== null) return found
  const { name, prefix } = router
  return [
    ...found,
    {
      kind: 'noService',
      routers: [name],
      message: `Traefik drops the router ${name} of ${context.service.name}, because the labels define several Traefik services.`,
      hint: `Set the label ${prefix}.service to one of them.`,
      label: prefix,
      fix: null,
    },
  ]
}

function checkRule({ name, prefix, options }: Router, { service, settings }: Context): Found[] {
  const rule = options.get('rule') ?? ''
  if (rule === '' || rule.length > MAX_RULE_LENGTH) return []
  const syntax =
    (['v2', 'v3'] as const).find((each) => each === options.get('rulesyntax')) ?? settings?.ruleSyntax ?? null
  const error = findRuleError(rule, syntax)
  if (error === null) return []
  const label = `${prefix}.rule`
  const canRepair = findRuleError(repairRule(rule, syntax), syntax) === null
  return [
    {
      kind: 'badRule',
      routers: [name],
      message: `Traefik rejects the rule of the router ${name} of ${service.name}: ${error}.`,
      hint: `Correct the label ${label}.`,
      label,
      fix: canRepair ? { kind: 'repairRule', label, syntax } : null,
    },
  ]
}

const ENTRY_POINT_SYNONYMS = [/^(?:web|http|web-?insecure|insecure)$/i, /^(?:web-?secured?|https|secure)$/i]

function checkEntryPoints({ name, prefix, options }: Router, { service, settings }: Context): Found[] {
  if (settings === undefined) return []
  const available = settings.entryPointNames
  const names = splitList(options.get('entrypoints'))
  // Traefik creates the entry point "traefik" for its API, ping and metrics.
  const isKnown = (each: string): boolean => each === 'traefik' || available.includes(each)
  const unknown = names.filter((each) => !isKnown(each))
  if (unknown.length === 0) return []
  const findMatch = (wrong: string): string | undefined => {
    const synonyms = ENTRY_POINT_SYNONYMS.find((each) => each.test(wrong))
    const matches = available.filter(
      (each) => each.toLowerCase() === wrong.toLowerCase() || synonyms?.test(each),
    )
    return matches.length === 1 ? matches[0] : undefined
  }
  const corrected = new Set(names.map((each) => (isKnown(each) ? each : findMatch(each))))
  const label = `${prefix}.entrypoints`
  return [
    {
      kind: 'unknownEntryPoint',
      routers: unknown.length === names.length ? [name] : [],
      message: `The router ${name} of ${service.name} uses the entry point ${unknown[0] || '""'}, which Traefik does not have.`,
      hint: `Set the label ${label} to one of Traefik’s entry points: ${available.join(', ')}.`,
      label,
      fix: corrected.has(undefined) ? null : { kind: 'setLabel', label, value: [...corrected].join(',') },
    },
  ]
}

/** Returns null if a network is unknown or not an overlay, because its addresses may be reachable anyway. */
function toOverlayNames(service: RoutedService, networks: Networks): ReadonlySet<string> | null {
  const isOverlay = (target: string): boolean =>
    networks.has(target)
      ? networks.get(target)?.driver === 'overlay'
      : !/^(?:host|bridge|[a-z\d]{25})$/.test(target)
  if (!service.networks.every(isOverlay)) return null
  return new Set(service.networks.map((target) => networks.get(target)?.name ?? target))
}

/** The label `traefik.swarm.network` exists since Traefik 3.2.2. Returns null if the version is unknown. */
function readsSwarmLabels({ image, traefik }: RoutedService): boolean | null {
  if (traefik?.provider === 'docker' || /traefik:v?(?:2|3\.[01]|3\.2\.[01])\b/.test(image)) return false
  return /traefik:v?\d+\.\d/.test(image) ? true : null
}

function checkNetwork(
  { service, labels, definitions, routers, proxy, settings }: Context,
  own: ReadonlySet<string> | null,
  reachable: ReadonlySet<string> | null,
): Found[] {
  const isCurrent = readsSwarmLabels(proxy)
  const hasLabels = (provider: string): boolean =>
    [...labels.keys()].some((key) => key.startsWith(`traefik.${provider}.`))
  if (isCurrent === true && hasLabels('docker') && hasLabels('swarm'))
    return [
      {
        kind: 'network',
        message: `Traefik ignores ${service.name}, because it has both traefik.docker and traefik.swarm labels.`,
        hint: 'Keep only the traefik.swarm labels.',
        label: 'traefik.docker',
        fix: null,
      },
    ]
  const targets = new Map(
    definitions.flatMap(({ section, name, options }) =>
      section === 'services' ? [[name, !options.get('loadbalancer.server.url')] as const] : [],
    ),
  )
  const users = routers.filter(
    ({ target }) => targets.get(toLocalName(target ?? '')) ?? (targets.size === 0 && !target?.includes('@')),
  )
  if (service === proxy || users.length === 0 || own === null || reachable === null) return []

  const label = `traefik.${isCurrent === false || hasLabels('docker') ? 'docker' : 'swarm'}.network`
  const selected = labels.get(label) ?? settings?.network
  const shared = [...own].filter((name) => reachable.has(name))
  const candidates = selected !== undefined && own.has(selected) ? [selected] : [...own]
  const unreachable = candidates.filter((name) => !reachable.has(name))
  const isSelected = selected !== undefined && own.has(selected)
  // Traefik also picks from the ingress network, which a service joins if it publishes a port.
  const hasIngress = !isSelected && usesIngress(service)
  const names = users.map(({ name }) => name)
  if (shared.length === 0) {
    if (hasIngress && usesIngress(proxy)) return []
    const [only] = reachable.size === 1 ? reachable : []
    const network = selected !== undefined && reachable.has(selected) ? selected : only
    return [
      {
        kind: 'network',
        routers: names,
        message: `Traefik cannot reach ${service.name}, because they share no network.`,
        hint: `Add ${service.name} to ${network === undefined ? `a network of ${proxy.name}` : `the network ${network}`}.`,
        label: null,
        fix: network === undefined ? null : { kind: 'joinNetwork', network },
      },
    ]
  }
  const wrong = unreachable[0] ?? (hasIngress && !usesIngress(proxy) ? 'ingress' : undefined)
  if (wrong === undefined || selected === undefined) return []
  const [value = ''] = shared
  return [
    {
      kind: 'network',
      routers: isSelected ? names : [],
      message: `Traefik ${isSelected ? 'connects' : 'may connect'} to ${service.name} through the network ${wrong}, which Traefik is not on.`,
      hint: `Set the label ${label} to ${value}.`,
      label,
      fix: { kind: 'setLabel', label, value },
    },
  ]
}
