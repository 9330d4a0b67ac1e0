// Finds the nodes that refuse plain HTTP to a registry on their loopback address. Since Engine 29.10, any
// `insecure-registries` setting replaces the default that allows it.
import { BlockList } from 'node:net'
import { z } from 'zod'
import { swarmRegistry } from '#shared/apps/swarmRegistry.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { isVersionBelow } from '#shared/util/compareVersions.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { formatList } from '#core/actions/previewText.ts'
import { readInfo } from '#core/docker/api/system.ts'
import { list } from '#core/docker/fieldSchemas.ts'

const TIMEOUT_MS = 15_000
const infoSchema = z.object({
  RegistryConfig: z.object({
    InsecureRegistryCIDRs: list(z.string()),
    IndexConfigs: z.record(z.string(), z.object({ Secure: z.boolean() })),
  }),
})
type Tools = Pick<ActionTools, 'nodeHost'>

/**
 * Omits the nodes that do not respond.
 * @param registry `127.0.0.1:PORT`
 */
export async function listNodesRequiringHttps(
  registry: string,
  nodes: Iterable<SwarmNode>,
  tools: Tools,
  signal: AbortSignal,
): Promise<SwarmNode[]> {
  const deadline = withTimeout(signal, TIMEOUT_MS)
  const requiresHttps = async ({ id }: SwarmNode): Promise<boolean> => {
    const engine = await (await tools.nodeHost(id, deadline)).engine(deadline)
    const { RegistryConfig: config } = infoSchema.parse(await readInfo(engine, deadline))
    const insecure = new BlockList()
    for (const [network = '', prefix] of config.InsecureRegistryCIDRs.map((range) => range.split('/')))
      if (!network.includes(':')) insecure.addSubnet(network, Number(prefix))
    return config.IndexConfigs[registry]?.Secure ?? !insecure.check('127.0.0.1')
  }
  const recent = [...nodes].filter(
    ({ state, engineVersion }) => state === 'ready' && !isVersionBelow(engineVersion, '29.10'),
  )
  const results = await Promise.all(recent.map((node) => requiresHttps(node).catch(() => false)))
  signal.throwIfAborted()
  return recent.filter((_, index) => results[index])
}

/** The second expression keeps an empty list valid. The reload does not stop containers. */
const ALLOW_REGISTRY = String.raw`sed -z -i.before-registry 's/"insecure-registries"\s*:\s*\[/&"${swarmRegistry}", /; s/", \s*]/"]/' /etc/docker/daemon.json && kill -HUP $(cat /var/run/docker.pid)`

/** Throws AppError `registry.unreachable` if Docker on one of the nodes would refuse the swarm's registry. */
export async function checkSwarmRegistry(
  nodes: Iterable<SwarmNode>,
  tools: Tools,
  signal: AbortSignal,
): Promise<void> {
  const refusing = await listNodesRequiringHttps(swarmRegistry, nodes, tools, signal)
  const names = formatList(refusing.map(({ hostname }) => hostname))
  if (refusing.length > 0)
    throw new AppError('registry.unreachable', `Docker on ${names} would refuse the swarm’s registry.`, {
      hint: `Since Engine 29.10, an “insecure-registries” setting must list ${swarmRegistry}. As root, add it and reload Docker. Containers keep running. If Docker starts with --insecure-registry, add it there and restart Docker instead.`,
      fixes: [{ kind: 'shell', command: ALLOW_REGISTRY, node: names }],
    })
}
