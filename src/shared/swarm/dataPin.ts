// Decides whether a service needs a pin: a constraint that keeps it on the node with its data.
import type { SwarmNode } from '../model/swarm/node.ts'
import { essentialLocalData, localData, type Service } from '../model/swarm/service.ts'
import type { Task } from '../model/swarm/task.ts'
import { compileConstraint, meetsConstraints } from './constraintMatch.ts'
import { splitUpdatePin } from './temporaryPin.ts'
import { isImageConstraint } from './imageConstraint.ts'

/** The constraints without those that Swarmdeck adds for the duration of a change. */
export const ownConstraints = (constraints: readonly string[]): string[] => splitUpdatePin(constraints)[0]

export const namesNode = (constraint: string): boolean => /^\s*node\.(?:hostname|id)\s*==/i.test(constraint)

/**
 * Whether the constraints tie a service to one server, also after more nodes join. A role is therefore no pin,
 * but a label that only one server has is.
 */
export function isPinned(constraints: readonly string[], nodes: ReadonlyMap<string, SwarmNode>): boolean {
  // Any node that joins can get an image's label.
  const own = ownConstraints(constraints).filter((each) => !isImageConstraint(each))
  if (own.some(namesNode)) return true
  if (!own.some((each) => /^\s*(?:node|engine)\.labels\.[^=!]+==/i.test(each))) return false
  const tests = own.map(compileConstraint)
  const matching = [...nodes.values()].filter((node) => tests.every((meets) => meets(node)))
  return new Set(matching.map(({ hostname }) => hostname)).size <= 1
}

/** Whether Swarm could restart the service's only replica on a node without its data. */
export const needsPin = (
  { mode, data, constraints }: Pick<Service, 'mode' | 'data' | 'constraints'>,
  nodes: ReadonlyMap<string, SwarmNode>,
): boolean =>
  mode.kind === 'replicated' &&
  mode.replicas === 1 &&
  essentialLocalData(data).length > 0 &&
  !isPinned(constraints, nodes)

/**
 * If the service's pin matches several ready nodes, returns the node that has its data. Returns undefined if the
 * service has used more than one of them, because only the user can choose between the copies.
 */
export function resolveAmbiguousPin(
  service: Service,
  {
    nodes,
    tasks,
  }: { readonly nodes: ReadonlyMap<string, SwarmNode>; readonly tasks: ReadonlyMap<string, Task> },
  pin = ownConstraints(service.constraints).find(namesNode),
): SwarmNode | undefined {
  if (pin === undefined || localData(service.data).length === 0 || service.withoutData.length > 0)
    return undefined
  const named = [...nodes.values()].filter((node) => node.state === 'ready' && meetsConstraints(node, [pin]))
  if (named.length < 2) return undefined
  const running = [...tasks.values()].filter(
    ({ serviceId, phase }) => serviceId === service.id && phase === 'running',
  )
  const used = named.filter(
    ({ id }) => service.constraints.includes(`node.id==${id}`) || running.some(({ nodeId }) => nodeId === id),
  )
  return used.length === 1 ? used[0] : undefined
}
