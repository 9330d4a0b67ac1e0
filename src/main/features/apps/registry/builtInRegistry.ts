// Selects the built-in registry for an app, reads its credentials and deletes old versions.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { relayService, findRegistryStore, storeService, swarmRegistry } from '#shared/apps/swarmRegistry.ts'
import { SERVICE_NAME_LABEL } from '#shared/util/dockerLabels.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { execInContainer } from '#core/docker/containerExec.ts'
import { listContainers } from '#core/docker/api/containers.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { encodeRegistryAuth } from '../../registries/index.ts'
import { passwordFile, registryUser, storeConfigPath, storeFolder } from './registryStackFiles.ts'

type Tools = Pick<ActionTools, 'clusterState' | 'nodeHost'>

/** Explains why the image cannot be pushed to the built-in registry, or returns null if it can. */
export function findPushBlocker(
  store: Pick<Service, 'running'>,
  builder: Pick<SwarmNode, 'hostname' | 'availability'>,
): string | null {
  if (store.running === 0) return 'The swarm’s registry is not running.'
  return builder.availability === 'drain'
    ? `${builder.hostname} is drained, so it cannot reach the swarm’s registry.`
    : null
}

/**
 * Returns the registry to use for an app that does not specify one. An empty string means that the image is
 * copied directly to the nodes.
 */
export function getDefaultRegistry(services: Iterable<Service>, builder: SwarmNode): string {
  const store = findRegistryStore(services)
  return store === undefined || findPushBlocker(store, builder) !== null ? '' : swarmRegistry
}

/** Timeout for reading the registry password from one node. */
const READ_TIMEOUT_MS = 15_000
const MAX_CONTAINERS_TRIED = 5

/**
 * Builds the X-Registry-Auth header. Docker never returns a secret's value, so the password is read from a
 * container that mounts it. Returns null if no container responds.
 */
export async function readRegistryAuth(tools: Tools, signal: AbortSignal): Promise<string | null> {
  const state = await tools.clusterState(signal)
  const isConnected = ({ node }: TaskLocation): number => Number(node === state.info?.nodeId)
  const locations = [...findTaskLocations(storeService, state), ...findTaskLocations(relayService, state)]
  for (const location of locations
    .toSorted((a, b) => isConnected(b) - isConnected(a))
    .slice(0, MAX_CONTAINERS_TRIED)) {
    const deadline = withTimeout(signal, READ_TIMEOUT_MS)
    const password = await execInTask(location, ['cat', passwordFile], tools, deadline).catch(() => null)
    if (password !== null)
      return encodeRegistryAuth({ username: registryUser, password, serveraddress: swarmRegistry })
  }
  return null
}

/**
 * Deletes an app's old manifests. The arguments are the app name, followed by the digests to keep. The script
 * edits the registry's files directly, because the registry API does not list untagged manifests.
 *
 * The script also keeps:
 * - manifests that a kept image index refers to
 * - manifests that are newer than all the given digests, because they may belong to a deploy in progress
 *
 * The registry is paused during garbage collection. Otherwise, the layers of a concurrent push could be
 * deleted.
 */
const PRUNE_SCRIPT = `set -e
root=${storeFolder}/docker/registry/v2
repository=$root/repositories/$1; shift
[ -d "$repository" ] || exit 0
revisions=$repository/_manifests/revisions/sha256
kept=$* newest='' deleted=''
for digest; do
  link=$revisions/$digest/link
  [ -e "$link" ] || continue
  [ -n "$newest" ] && [ "$newest" -nt "$link" ] || newest=$link
  kept="$kept $(cat "$root/blobs/sha256/$(echo "$digest" | head -c 2)/$digest/data")"
done
if [ $# = 0 ]; then rm -r "$repository"; deleted=1; fi
for link in "$revisions"/*/link; do
  [ -e "$link" ] || continue
  digest=$(cat "$link"); digest=\${digest#sha256:}
  case $kept in *"$digest"*) continue ;; esac
  [ -z "$newest" ] || [ "$newest" -nt "$link" ] || continue
  for tag in "$repository"/_manifests/tags/*; do
    [ "$(cat "$tag/current/link" 2>/dev/null)" != "sha256:$digest" ] || rm -r "$tag"
  done
  rm -r "$revisions/$digest"; deleted=1
done
[ -n "$deleted" ] || exit 0
until mkdir /tmp/sweeping 2>/dev/null; do sleep 1; done
server=$(pidof registry || true)
trap 'kill -CONT $server; rmdir /tmp/sweeping' EXIT
kill -STOP $server
registry garbage-collect ${storeConfigPath} >/dev/null
`

/**
 * Deletes an app's old versions and frees their layers.
 * @param images the images to keep, referenced by digest
 * @returns an empty list on success. If pruning fails, the list contains the hostname of the registry's node.
 */
export async function pruneRegistry(
  tools: Tools,
  { app, images }: { readonly app: string; readonly images: Iterable<string> },
  signal: AbortSignal,
): Promise<string[]> {
  const state = await tools.clusterState(signal)
  const [location] = findTaskLocations(storeService, state)
  if (location === undefined) return []
  const digests = [...images].flatMap((image) => image.split('@sha256:')[1] ?? [])
  try {
    await execInTask(location, ['sh', '-c', PRUNE_SCRIPT, 'tidy', app, ...digests], tools, signal)
    return []
  } catch {
    signal.throwIfAborted()
    return [state.nodes.get(location.node)?.hostname ?? location.node]
  }
}

interface TaskLocation {
  readonly service: string
  /** The node ID. */
  readonly node: string
}

function findTaskLocations(service: string, { services, tasks }: ClusterState): TaskLocation[] {
  const id = [...services.values()].find(({ name }) => name === service)?.id
  if (id === undefined) return []
  return [...tasks.values()].flatMap(({ serviceId, phase, nodeId }) =>
    serviceId === id && phase === 'running' && nodeId !== null ? [{ service, node: nodeId }] : [],
  )
}

const containers = z.array(z.looseObject({ Id: z.string() }))

/** @returns the command's stdout */
async function execInTask(
  { service, node }: TaskLocation,
  command: readonly string[],
  tools: Tools,
  signal: AbortSignal,
): Promise<string> {
  const engine = await (await tools.nodeHost(node, signal)).engine(signal)
  const filters = { label: [`${SERVICE_NAME_LABEL}=${service}`] }
  const [container] = containers.parse(await listContainers(engine, signal, { filters, noTimeout: true }))
  if (container === undefined)
    throw new AppError('engine.notFound', `${service} has no container on this node.`)
  const { code, stdout, stderr } = await execInContainer(engine, container.Id, command, { signal })
  if (code !== 0) throw new AppError('engine.failed', `${service}: ${stderr.trim()}`)
  return stdout.toString()
}
