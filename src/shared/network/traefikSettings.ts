// Reads the facts that the route checks need from a service spec.
import { isTraefik } from './proxyService.ts'
import { getConfigPaths, parseTraefikArgs, parseTraefikEnv } from './traefikOptions.ts'
import type { Service, TraefikSettings } from '../model/swarm/service.ts'
import type { ContainerSpec, ServiceSpec } from '../services/dockerSpec.ts'
import { parseBoolean } from './traefikDefinitions.ts'

export function readRouteFacts(spec: ServiceSpec): Pick<Service, 'traefik' | 'hasContainerRouters'> {
  const container = spec.TaskTemplate?.ContainerSpec ?? {}
  const traefik = isTraefik(container.Image ?? '') ? readSettings(container) : null
  const labels = container.Labels ?? {}
  const hasContainerRouters =
    parseBoolean(labels['traefik.enable'] ?? '') !== false &&
    Object.keys(labels).some((key) => /^traefik\.\w+\.routers\./i.test(key))
  return { ...(traefik !== null && { traefik }), ...(hasContainerRouters && { hasContainerRouters }) }
}

/** Returns null if Traefik may read a configuration file, because it then ignores its arguments. */
export function readTraefikOptions(container: ContainerSpec): ReadonlyMap<string, string> | null {
  const args = parseTraefikArgs(argsOf(container))
  const options = args.size > 0 ? args : parseTraefikEnv(container.Env ?? [])
  return options.has('configfile') || mayMountConfigFile(container) ? null : options
}

const argsOf = (container: ContainerSpec): string[] => [
  ...(container.Command ?? []),
  ...(container.Args ?? []),
]

function mayMountConfigFile(container: ContainerSpec): boolean {
  const toAbsolute = (path: string): string => `/${path.replace(/^\.?\//, '')}/`.replace(/\/\/$/, '/')
  const files = [...(container.Configs ?? []), ...(container.Secrets ?? [])]
  const targets = [
    ...(container.Mounts ?? []).map(({ Target }) => Target ?? ''),
    ...files.map(({ File }) => File?.Name ?? ''),
  ].map(toAbsolute)
  return getConfigPaths([], [])
    .map((path) => toAbsolute(path.replace(/^\./, () => container.Dir ?? '')))
    .some((path) => targets.some((target) => path.startsWith(target)))
}

function readSettings(container: ContainerSpec): TraefikSettings | null {
  const options = readTraefikOptions(container)
  if (options === null) return null
  const keys = [...options.keys()]
  // Without any provider, the settings must come from elsewhere, such as a script or a file in the image.
  if (!keys.some((key) => key.startsWith('providers.'))) return null
  const isOn = (name: string): boolean =>
    parseBoolean(options.get(name)) ?? keys.some((key) => key.startsWith(`${name}.`))
  const provider = isOn('providers.swarm') ? 'swarm' : isOn('providers.docker.swarmmode') ? 'docker' : null
  // Names in arguments keep their case, and labels must match it.
  const namesInArgs = argsOf(container).flatMap((arg) => /^--?entrypoints\.([^.=]+)/i.exec(arg)?.[1] ?? [])
  const names =
    namesInArgs.length > 0 ? namesInArgs : keys.flatMap((key) => /^entrypoints\.([^.]+)/.exec(key)?.[1] ?? [])
  const acmeServers = [...options].flatMap(([key, url]) => (key.endsWith('.acme.caserver') ? url : [])).join()
  const [, dnsProvider] = [...options].find(([key]) => key.endsWith('.acme.dnschallenge.provider')) ?? []
  return {
    provider,
    readsContainerLabels: provider !== 'docker' && isOn('providers.docker'),
    exposedByDefault: parseBoolean(options.get(`providers.${provider}.exposedbydefault`)) ?? true,
    network: options.get(`providers.${provider}.network`) ?? '',
    constraints: options.get(`providers.${provider}.constraints`) ?? '',
    entryPointNames: names.length > 0 ? [...new Set(names)] : ['http'],
    hasDefaultResolver: keys.some((key) => key.endsWith('.http.tls.certresolver')),
    ...(acmeServers && { acmeServers }),
    ...(dnsProvider && !keys.some((key) => /\.acme\.(?:http|tls)challenge/.test(key)) && { dnsProvider }),
    ruleSyntax: provider === 'docker' || options.get('core.defaultrulesyntax') === 'v2' ? 'v2' : 'v3',
  }
}
