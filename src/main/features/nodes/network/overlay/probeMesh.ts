// Tests Docker's load balancers. From each node, a test container requests one backend through its virtual IP
// and through a published port. With a single backend, a failure is the fault of the requesting node.
import { randomInt } from 'node:crypto'
import type { MeshCause, MeshResult } from '#shared/model/setup/networkTest.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { execInContainer } from '#core/docker/containerExec.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'
import { listNetworks } from '#core/state/read/networks.ts'
import { fetchOnHost, readMeshHost, type MeshHost } from './meshHost.ts'
import { buildMeshScript, parseMeshOutput, type MeshOutput, type MeshTarget } from './overlayTestScript.ts'
import { runMeshBackend, type TestTask } from './overlayTestService.ts'
import type { OverlayProbeOptions } from './probeOverlay.ts'

/** A node learns about a new backend through gossip, which repairs a lost message within 30 s. */
const RETRY_TIMEOUT_MS = 30_000
const ROUND_TIMEOUT_MS = 45_000
const ROUND_INTERVAL_MS = 1000
/** Above Linux's ephemeral ports. Docker would choose 30000, even if a program on a node listens on it. */
const MIN_PORT = 61_000
const MAX_PORT = 65_535

const NO_IPVS = 'the kernel has no IPVS'

/**
 * Starts the backend while the direct test runs. Never rejects: an error leaves the nodes untested.
 * @param sources resolves to the test containers, or to null if direct traffic between them fails
 */
export async function probeMesh(
  plan: OverlayProbeOptions,
  networkId: string,
  sources: Promise<readonly TestTask[] | null>,
  signal: AbortSignal,
): Promise<MeshResult[]> {
  const { engine, names, name, image, id, report } = plan
  const nodes = await Promise.all(
    [...names].map(async ([nodeId, nodeName]) => ({
      nodeId,
      name: nodeName,
      host: await readMeshHost(() => plan.getNodeHost(nodeId), signal),
    })),
  )
  const skipAll = (reason: string): MeshResult[] =>
    nodes.map((node) => skip(node, node.host.lacksIpvs ? NO_IPVS : reason))
  const backendNode = nodes.find(({ host }) => !host.lacksIpvs)
  if (backendNode === undefined) return skipAll(NO_IPVS)
  try {
    const hasIngress = (await listNetworks(engine, signal)).some(({ ingress }) => ingress)
    const port = hasIngress ? selectPort(nodes.flatMap(({ host }) => host.listeningPorts)) : null
    const spec = { name: `${name}-mesh`, image, setupId: id, networkId, node: backendNode, port }
    return await runMeshBackend(
      engine,
      spec,
      async (waitForVirtualIp) => {
        const tasks = await sources
        if (tasks === null) return skipAll('direct traffic failed')
        report('Testing a virtual IP and the routing mesh')
        const target = { virtualIp: await waitForVirtualIp(), port }
        const results = await Promise.all(
          nodes.map(async (node) => {
            const task = tasks.find(({ nodeId }) => nodeId === node.nodeId)
            if (node.host.lacksIpvs) return skip(node, NO_IPVS)
            if (task === undefined) return skip(node, 'Swarmdeck could not connect')
            return probeNode(plan, node, task, target, signal).catch((error: unknown) =>
              skip(node, describeError(error)),
            )
          }),
        )
        // If the backend has stopped, this throws, because the nodes are not at fault.
        if (results.some(({ cause }) => cause !== null)) await waitForVirtualIp()
        return results
      },
      signal,
    )
  } catch (error) {
    return skipAll(describeError(error))
  }
}

const describeError = (error: unknown): string =>
  `an error occurred: ${toAppError(error, 'Testing the routing mesh').message.replace(/\.$/, '')}`

interface MeshNode extends Pick<MeshResult, 'nodeId' | 'name'> {
  readonly host: MeshHost
}

const skip = ({ nodeId, name }: MeshNode, skipReason: string): MeshResult => ({
  nodeId,
  name,
  virtualIp: 'untested',
  publishedPort: 'untested',
  cause: null,
  skipReason,
})

/** Returns null if no port is free. */
export function selectPort(usedPorts: readonly number[]): number | null {
  const used = new Set(usedPorts)
  const free = Array.from({ length: MAX_PORT - MIN_PORT + 1 }, (_, index) => MIN_PORT + index).filter(
    (port) => !used.has(port),
  )
  return free.length === 0 ? null : (free[randomInt(free.length)] ?? null)
}

function probeNode(
  { getNodeHost }: OverlayProbeOptions,
  node: MeshNode,
  { containerId }: TestTask,
  target: MeshTarget,
  signal: AbortSignal,
): Promise<MeshResult> {
  const { nodeId, name, host } = node
  const getHost = () => getNodeHost(nodeId)
  const probe = async (): Promise<MeshResult> => {
    const deadline = withTimeout(signal, ROUND_TIMEOUT_MS)
    const engine = await (await getHost()).engine(deadline)
    const command = ['sh', '-c', buildMeshScript(target)]
    const { stdout } = await execInContainer(engine, containerId, command, { signal: deadline })
    const output = parseMeshOutput(stdout.toString(), target)
    const { virtualIp } = output
    if (virtualIp === 'untested') return skip(node, 'the test container gave no result')
    if (virtualIp === 'fails') {
      const cause = findCause(host, output)
      if (cause === null) return skip(node, NO_IPVS)
      return { nodeId, name, virtualIp, publishedPort: output.publishedPort, cause, skipReason: '' }
    }
    // A firewall may block the container's request, which the node forwards. The node's own request passes
    // other rules.
    const publishedPort =
      target.port === null || output.publishedPort === 'works'
        ? output.publishedPort
        : await fetchOnHost(getHost, target.port, deadline)
    const skipReason =
      target.port === null
        ? 'the swarm has no ingress network'
        : 'the test needs a shell with Bash on the node'
    return {
      nodeId,
      name,
      virtualIp,
      publishedPort,
      cause: publishedPort === 'fails' ? 'ingress' : null,
      skipReason: publishedPort === 'untested' ? skipReason : '',
    }
  }
  return waitUntil({
    read: probe,
    // Docker loads ip_vs only when it learns about the first backend, so a missing module is retried too.
    isDone: ({ virtualIp, cause }) => (cause === null ? virtualIp === 'works' : PERMANENT_CAUSES.has(cause)),
    intervalMs: ROUND_INTERVAL_MS,
    timeoutMs: RETRY_TIMEOUT_MS,
    signal,
  })
}

const PERMANENT_CAUSES = new Set<MeshCause>(['lxcUnprivileged', 'lxcForwarding', 'forwarding'])

/** Explains a virtual IP that does not respond. Returns null if the kernel has no IPVS to test. */
function findCause({ lxc }: MeshHost, { hasIpvs, isForwardingOff }: MeshOutput): MeshCause | null {
  if (lxc === 'unprivileged') return 'lxcUnprivileged'
  if (lxc !== null && isForwardingOff) return 'lxcForwarding'
  if (!hasIpvs) return lxc === null ? null : 'lxcModule'
  return isForwardingOff ? 'forwarding' : 'unknown'
}
