// Finds the swarm's Traefik service and reads its configuration.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { Service } from '../../../shared/model/service.ts'
import { isTraefik, settingsIn } from '../../../shared/apps/proxyService.ts'
import { errorMessage } from '../../../shared/util/errorMessage.ts'
import type { ActionTools } from '../actions/tools.ts'
import type { Engine } from '../docker/engine.ts'
import { execIn } from '../docker/execIn.ts'
import type { ClusterState } from '../state/clusterState.ts'
import { readService } from '../state/read/rawService.ts'
import { proxyOf, type Proxy } from './proxy.ts'
import {
  filesOf,
  optionsOfArgs,
  optionsOfFile,
  optionsOfVariables,
  type TraefikOptions,
} from './traefikOptions.ts'

const textList = z
  .array(z.string())
  .nullish()
  .transform((list) => list ?? [])
const mounted = z.array(z.looseObject({})).nullish()
const started = z.object({
  Args: textList,
  Command: textList,
  Env: textList,
  Mounts: mounted,
  Configs: mounted,
  Secrets: mounted,
})

type FindTools = Pick<ActionTools, 'nodeHost'>
type Around = Pick<ClusterState, 'services' | 'networks' | 'tasks' | 'nodes'>

/**
 * Returns null if no Traefik service has a Swarm or Docker provider.
 * Errors: `engine.failed` if its configuration file cannot be read.
 */
export async function findProxy(
  engine: Engine,
  state: Around,
  tools: FindTools,
  signal: AbortSignal,
): Promise<Proxy | null> {
  for (const service of state.services.values()) {
    if (!isTraefik(service.image)) continue
    const read = await readService(engine, service.id, signal).catch((error: unknown) => {
      // The service was removed after the snapshot was taken.
      if (error instanceof AppError && error.code === 'engine.notFound') return null
      throw error
    })
    if (read === null) continue
    const { Spec: spec } = read
    const container = started.parse(spec.TaskTemplate.ContainerSpec ?? {})
    const isOurs = settingsIn(service.labels) !== null
    const options = isOurs
      ? optionsOfArgs(container.Args)
      : await optionsOf(service, container, state, tools, signal)
    const found = proxyOf(options, service.image)
    if (found === null) continue
    // If no network is configured, use one that the Traefik service is attached to.
    const own = service.networks.map((id) => state.networks.get(id)).find((each) => each?.ingress === false)
    return {
      ...found,
      network: found.network || (own?.name ?? ''),
      // Traefik's HTTPS redirect takes priority over the HTTP route, so it can be toggled without updating the apps.
      plainEntryPoint: isOurs ? 'web' : null,
    }
  }
  return null
}

/** A configuration file takes precedence over arguments, and arguments over environment variables. */
async function optionsOf(
  service: Service,
  { Args, Command, Env, ...mounts }: z.infer<typeof started>,
  state: Around,
  tools: FindTools,
  signal: AbortSignal,
): Promise<TraefikOptions> {
  const args = [...Command, ...Args]
  const given = optionsOfArgs(args)
  const variables = optionsOfVariables(Env)
  const hasMounts = Object.values(mounts).some((each) => (each ?? []).some(isForFile))
  const hasFile = hasMounts || given.has('configfile') || variables.has('configfile')
  if (hasFile || (given.size === 0 && variables.size === 0)) {
    const file = await readFile(service, filesOf(args, Env), state, tools, signal)
    if (file !== null) return file
  }
  return given.size > 0 ? given : variables
}

/** Ignores unrelated mounts such as the Docker socket and certificates. */
const isForFile = (mount: unknown): boolean =>
  /\btraefik\b[^"]*"|\.(?:ya?ml|toml)"/i.test(JSON.stringify(mount))

const script = 'for file; do [ -f "$file" ] && echo "$file" && exec cat "$file"; done'

/** Reads the file inside the container, which works for any mount type. Returns null if there is no file. */
async function readFile(
  { id, name }: Service,
  paths: readonly string[],
  { tasks, nodes }: Around,
  { nodeHost }: FindTools,
  signal: AbortSignal,
): Promise<TraefikOptions | null> {
  const task = [...tasks.values()].find(({ serviceId, phase }) => serviceId === id && phase === 'running')
  const node = nodes.get(task?.nodeId ?? '')
  try {
    if (!task?.nodeId || !task.containerId) throw new Error('the service is not running')
    const engine = await (await nodeHost(task.nodeId, signal)).engine(signal)
    const command = ['/bin/sh', '-c', script, 'sh', ...paths]
    const said = (await execIn(engine, task.containerId, command, { signal })).stdout.toString('utf8')
    const end = said.indexOf('\n')
    return end === -1 ? null : optionsOfFile(said.slice(0, end), said.slice(end + 1))
  } catch (error) {
    signal.throwIfAborted()
    const why = errorMessage(error).replace(/\.$/, '')
    throw new AppError('engine.failed', `The settings of ${name} cannot be read: ${why}.`, {
      hint: `Traefik reads its settings from a file in its container${node === undefined ? '' : ` on ${node.hostname}`}. Connect that node, or leave the domain empty and add the Traefik labels manually.`,
    })
  }
}
