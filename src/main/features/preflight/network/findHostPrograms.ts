// Finds the programs whose ports the routing mesh would take over. The ports that containers publish are left to
// `checkPortHolders`.
import { withTimeout } from '#shared/util/withTimeout.ts'
import { listNodeContainers, type EngineContainer } from '../../storage/index.ts'
import type { PreflightContext } from '../check.ts'
import type { Listener } from './readSshPorts.ts'

export type HostProgramContext = Pick<PreflightContext, 'nodeHost' | 'signal' | 'replacedProject'>

const TIMEOUT_MS = 2000
/** netstat truncates long names. */
const DOCKER_PROGRAM = /^(dockerd?|docker-pr\w*|snap\.docker\.dockerd)$/

/** @param replacedServices the services whose tasks the change replaces or removes */
export async function findHostPrograms(
  nodeId: string,
  listeners: readonly Listener[],
  replacedServices: ReadonlySet<string>,
  { nodeHost, signal, replacedProject }: HostProgramContext,
): Promise<Array<{ readonly port: number; readonly owner: string }>> {
  const candidates = listeners.filter(({ program = '' }) => !DOCKER_PROGRAM.test(program))
  if (candidates.length === 0) return []
  const deadline = withTimeout(signal, TIMEOUT_MS)
  let containers: EngineContainer[] = []
  try {
    const engine = await (await nodeHost(nodeId, deadline)).engine(deadline)
    containers = (await listNodeContainers(engine, deadline)).filter(({ running }) => running)
  } catch {
    // The port is in use even if its owner is unknown.
    signal.throwIfAborted()
  }
  const isReplaced = ({ project, service }: EngineContainer): boolean =>
    (replacedProject?.nodeId === nodeId && replacedProject.name === project) ||
    replacedServices.has(service ?? '')
  return candidates.flatMap(({ port, program, cgroup }) => {
    // Without root, docker-proxy may have no name.
    if (program === undefined && containers.some(({ ports }) => ports.includes(`${port}/tcp`))) return []
    // Without a cgroup, any container on the host's network may be the owner.
    const owners = containers.filter(({ id, networks }) => cgroup?.includes(id) ?? networks.includes('host'))
    if (owners.some(isReplaced)) return []
    if (cgroup !== undefined && owners[0] !== undefined)
      return { port, owner: `the container ${owners[0].name}` }
    return { port, owner: program === undefined ? 'a program on the host' : `the program ${program}` }
  })
}
