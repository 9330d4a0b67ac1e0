// Finds the services and containers that run a database server on the data of a server that is about to start.
import { classifyMount, hostPathOf } from '#shared/storage/classifyMount.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Engine } from '#core/docker/engine.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import type { Facts, PreflightContext } from '../check.ts'
import { locateFile, resolveMount, type DatabaseServer, type NodeVolumes } from './databaseServer.ts'
import { createHostPathReader } from '../data/inspectLocalData.ts'
import { readDatabaseContainers, readNodeVolumes, type DatabaseContainer } from './readDatabaseContainers.ts'

export interface PlacedServer {
  readonly id: string | null
  readonly name: string
  readonly server: DatabaseServer
  /** The nodes on which the service runs, or can start. */
  readonly nodeIds: readonly string[]
}

export interface OtherServer {
  readonly name: string
  readonly server: DatabaseServer
  readonly nodeId: string
  /** Undefined for a service. */
  readonly container?: DatabaseContainer
}

type Context = PreflightContext & Pick<Facts, 'nodes' | 'removedIds'>

const TIMEOUT_MS = 10_000
const CONCURRENCY = 16

/** On a node that does not respond, only services are found, by their specs. */
export async function findOtherServers(
  own: PlacedServer,
  services: readonly PlacedServer[],
  facts: Context,
): Promise<OtherServer[]> {
  const volumes = new Map<string, NodeVolumes>()
  const readHostPath = createHostPathReader([], facts)
  const resolveOn = (nodeId: string): DatabaseServer => ({
    ...own.server,
    mount: resolveMount(own.server.mount, volumes.get(nodeId)),
  })
  const isSharedOn = async (nodeId: string, { mount, isShared }: DatabaseServer): Promise<boolean> => {
    const path = hostPathOf(mount)
    if (path === null) return classifyMount(mount) === 'shared'
    return isShared || classifyMount(mount, {}, await readHostPath(nodeId, path)) === 'shared'
  }
  const search = async (nodeIds: readonly string[], wantedOn: typeof resolveOn): Promise<OtherServer[]> => {
    const containers = await readNodes(nodeIds, facts, async (nodeId, engine, signal) => {
      const onNode = await readNodeVolumes(engine, signal)
      volumes.set(nodeId, onNode)
      return readDatabaseContainers(engine, wantedOn(nodeId), onNode, signal)
    })
    return nodeIds.flatMap((nodeId) => [
      ...services
        .filter((each) => each.name !== own.name && each.nodeIds.includes(nodeId))
        .filter(({ server }) => locateFile(server, volumes.get(nodeId)) === locateFile(wantedOn(nodeId)))
        .map(({ name, server }) => ({ name, server, nodeId })),
      ...(containers.get(nodeId) ?? [])
        .filter(
          ({ project }) => facts.replacedProject?.nodeId !== nodeId || facts.replacedProject.name !== project,
        )
        .filter(({ serviceId }) => serviceId !== own.id && !facts.removedIds.has(serviceId ?? ''))
        .map((container) => ({ name: container.name, server: container.server, nodeId, container })),
    ])
  }

  const found = await search(own.nodeIds, resolveOn)
  const rest = [...facts.nodes.keys()].filter((id) => !own.nodeIds.includes(id))
  const first = own.nodeIds.find((id) => volumes.has(id)) ?? own.nodeIds[0]
  if (first === undefined || rest.length === 0) return found
  const wanted = resolveOn(first)
  if (!(await isSharedOn(first, wanted))) return found
  for (const other of await search(rest, () => wanted))
    if (await isSharedOn(other.nodeId, wanted)) found.push(other)
  return found
}

/** Leaves out the nodes that fail or do not respond in time. */
async function readNodes<T>(
  nodeIds: readonly string[],
  { nodes, nodeHost, signal }: Context,
  read: (nodeId: string, engine: Engine, deadline: AbortSignal) => Promise<T>,
): Promise<ReadonlyMap<string, T>> {
  const results = new Map<string, T>()
  const deadline = withTimeout(signal, TIMEOUT_MS)
  const ready = nodeIds.filter((id) => nodes.get(id)?.state === 'ready')
  await forEachConcurrent(ready, CONCURRENCY, async (id) => {
    try {
      deadline.throwIfAborted()
      results.set(id, await read(id, await (await nodeHost(id, deadline)).engine(deadline), deadline))
    } catch {
      signal.throwIfAborted()
    }
  })
  return results
}
