// Finds the swarm's Traefik service and reads its configuration.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { isTraefik, readProxySettings } from '#shared/network/proxyService.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import type { ActionTools } from '../actions/actionTools.ts'
import { parseGoDuration } from '../compose/load/units.ts'
import type { Engine } from '../docker/engine.ts'
import { execInContainer } from '../docker/containerExec.ts'
import { orNull } from '../docker/notFound.ts'
import type { ClusterState } from '../state/clusterState.ts'
import { readService } from '../state/read/rawService.ts'
import { parseProxyConfig, type Proxy } from './traefikLabels.ts'
import {
  getConfigPaths,
  parseTraefikArgs,
  parseTraefikFile,
  parseTraefikEnv,
  type TraefikOptions,
} from '#shared/network/traefikOptions.ts'

const textList = z
  .array(z.string())
  .nullish()
  .transform((list) => list ?? [])
const mountsSchema = z.array(z.looseObject({})).nullish()
const containerSpecSchema = z.object({
  Args: textList,
  Command: textList,
  Env: textList,
  Mounts: mountsSchema,
  Configs: mountsSchema,
  Secrets: mountsSchema,
})

type FindTools = Pick<ActionTools, 'nodeHost'>
type ProxyClusterState = Pick<ClusterState, 'services' | 'networks' | 'tasks' | 'nodes'>

/**
 * Prefers the Traefik that is on `currentNetwork`, so that a route stays with it, and then the managed one.
 * Returns null if no Traefik service has a Swarm or Docker provider.
 * Throws AppError `engine.failed` if Traefik's configuration file cannot be read.
 * @param known the services that the caller has just read
 */
export async function findProxy(
  engine: Engine,
  state: ProxyClusterState,
  tools: FindTools,
  signal: AbortSignal,
  currentNetwork: string | null = null,
  known: ReadonlyArray<{ readonly id: string; readonly spec: ServiceSpec }> = [],
): Promise<Proxy | null> {
  const listNetworks = ({ networks }: Service) =>
    networks.flatMap((id) => state.networks.get(id) ?? []).filter(({ ingress }) => !ingress)
  const findCurrent = (service: Service) => listNetworks(service).find(({ name }) => name === currentNetwork)
  const rank = (service: Service): number =>
    (findCurrent(service) ? 2 : 0) + (readProxySettings(service.labels) ? 1 : 0)
  const candidates = [...state.services.values()].filter(({ image }) => isTraefik(image))
  for (const service of candidates.sort((a, b) => rank(b) - rank(a))) {
    const read = async () => (await orNull(readService(engine, service.id, signal)))?.Spec
    const spec = known.find(({ id }) => id === service.id)?.spec ?? (await read())
    // The service was removed after the snapshot was taken.
    if (spec === undefined) continue
    const container = containerSpecSchema.parse(spec.TaskTemplate?.ContainerSpec ?? {})
    const isManaged = readProxySettings(service.labels) !== null
    const options = isManaged
      ? parseTraefikArgs(container.Args)
      : await readOptions(service, container, state, tools, signal)
    const proxyConfig = parseProxyConfig(options, service.image)
    if (proxyConfig === null) continue
    // If Traefik's configuration names no network, use a network that the Traefik service is attached to.
    // A stack's network may be private, so a network that no stack owns comes first.
    const attached = listNetworks(service)
    const attachedNetwork =
      findCurrent(service) ?? attached.find(({ stack }) => stack === null) ?? attached[0]
    return {
      ...proxyConfig,
      network: proxyConfig.network || (attachedNetwork?.name ?? ''),
      // If Swarmdeck manages Traefik, every app also gets a plain HTTP route. The HTTPS redirect overrides
      // that route, so the redirect can be turned on or off without updating any apps.
      plainEntryPoint: isManaged ? 'web' : null,
    }
  }
  return null
}

const DEFAULT_REFRESH_MS = 15_000
const DEFAULT_THROTTLE_MS = 2000

/** Returns how long Traefik may take to apply a change to a service. Assumes the defaults if its settings cannot be read. */
export async function readRefreshDelayMs(
  getEngine: (signal: AbortSignal) => Promise<Engine>,
  service: Service,
  state: ProxyClusterState,
  tools: FindTools,
  signal: AbortSignal,
): Promise<number> {
  const options = await getEngine(signal)
    .then((engine) => readService(engine, service.id, signal))
    .then(({ Spec }) =>
      readOptions(service, containerSpecSchema.parse(Spec.TaskTemplate.ContainerSpec), state, tools, signal),
    )
    .catch((): TraefikOptions => new Map())
  const readMs = (name: RegExp): number | null => {
    const [, text = ''] = [...options].find(([key]) => name.test(key)) ?? []
    const nanoseconds = parseGoDuration(/^\d+$/.test(text) ? `${text}s` : text)
    return nanoseconds === null ? null : nanoseconds / 1e6
  }
  return (
    (readMs(/^providers\.(?:swarm\.|docker\.swarmMode)refreshSeconds$/i) || DEFAULT_REFRESH_MS) +
    (readMs(/^providers\.providersThrottleDuration$/i) ?? DEFAULT_THROTTLE_MS)
  )
}

/** A configuration file takes precedence over arguments, and arguments over environment variables. */
async function readOptions(
  service: Service,
  { Args, Command, Env, ...mounts }: z.infer<typeof containerSpecSchema>,
  state: ProxyClusterState,
  tools: FindTools,
  signal: AbortSignal,
): Promise<TraefikOptions> {
  const args = [...Command, ...Args]
  const argOptions = parseTraefikArgs(args)
  const variables = parseTraefikEnv(Env)
  const hasMounts = Object.values(mounts).some((each) => (each ?? []).some(mayHoldConfigFile))
  const hasFile = hasMounts || argOptions.has('configfile') || variables.has('configfile')
  if (hasFile || (argOptions.size === 0 && variables.size === 0)) {
    const file = await readConfigFile(service, getConfigPaths(args, Env), state, tools, signal)
    if (file !== null) return file
  }
  return argOptions.size > 0 ? argOptions : variables
}

/**
 * Guesses from a mount's paths whether the mount holds Traefik's configuration. Other mounts typically hold a
 * socket or certificates.
 */
const mayHoldConfigFile = (mount: unknown): boolean =>
  /\btraefik\b[^"]*"|\.(?:ya?ml|toml)"/i.test(JSON.stringify(mount))

const printFirstFileScript = 'for file; do [ -f "$file" ] && echo "$file" && exec cat "$file"; done'

/**
 * Reads Traefik's configuration file from inside the running container, so it does not matter how the file
 * was mounted. Returns null if none of `paths` exists.
 */
async function readConfigFile(
  { id, name }: Service,
  paths: readonly string[],
  { tasks, nodes }: ProxyClusterState,
  { nodeHost }: FindTools,
  signal: AbortSignal,
): Promise<TraefikOptions | null> {
  const task = [...tasks.values()].find(({ serviceId, phase }) => serviceId === id && phase === 'running')
  const node = nodes.get(task?.nodeId ?? '')
  try {
    if (!task?.nodeId || !task.containerId) throw new Error('the service is not running')
    const engine = await (await nodeHost(task.nodeId, signal)).engine(signal)
    const command = ['/bin/sh', '-c', printFirstFileScript, 'sh', ...paths]
    const output = (await execInContainer(engine, task.containerId, command, { signal })).stdout.toString(
      'utf8',
    )
    const end = output.indexOf('\n')
    return end === -1 ? null : parseTraefikFile(output.slice(0, end), output.slice(end + 1))
  } catch (error) {
    signal.throwIfAborted()
    const reason = errorMessage(error).replace(/\.$/, '')
    throw new AppError('engine.failed', `Could not read ${name}’s settings: ${reason}.`, {
      hint: `Traefik reads its settings from a file in its container${node === undefined ? '' : ` on ${node.hostname}`}. Connect to that node, or leave the domain empty and add the Traefik labels manually.`,
    })
  }
}
