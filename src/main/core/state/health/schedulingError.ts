// Explains "no suitable node (…)" errors. Each filter in SwarmKit's scheduler has its own message.
import type { Service } from '#shared/model/swarm/service.ts'
import { describeConstraints } from '#shared/swarm/imageConstraint.ts'

type ScheduledService = Pick<Service, 'constraints' | 'ports'> & Partial<Pick<Service, 'needs'>>

interface RejectionReason {
  /** The number of nodes that the scheduler rejected for this reason. Null if Docker gives no count. */
  readonly nodes: number | null
  /** The message to show if this is the scheduler's only reason. */
  readonly soleReasonMessage: string
  /**
   * The text after the node count if the scheduler gave several reasons, as in "2 lack a required plugin".
   * `one` is the singular form and `many` is the plural.
   */
  readonly one: string
  readonly many: string
}

/**
 * @param error Docker's message, such as
 * `no suitable node (scheduling constraints not satisfied on 3 nodes; 1 node not available for new tasks)`
 */
export function describeSchedulingError(error: string, service: ScheduledService): string {
  const inside = /no suitable node \((.*)\)/s.exec(error)?.[1]
  if (inside === undefined) return 'No node can take the task'
  const obstacles = inside.split(/;\s*/).map((part) => parseObstacle(part.trim(), service))
  const recognized = obstacles.filter((obstacle) => obstacle !== null)
  if (recognized.length !== obstacles.length || recognized.length === 0) return 'No node can take the task'
  const [only] = recognized
  if (only !== undefined && recognized.length === 1) return only.soleReasonMessage
  const clauses = recognized.map((obstacle) => {
    if (obstacle.nodes === null) return `some ${obstacle.many}`
    return `${obstacle.nodes} ${obstacle.nodes === 1 ? obstacle.one : obstacle.many}`
  })
  return `No node is suitable: ${clauses.join(', ')}`
}

function parseObstacle(part: string, service: ScheduledService): RejectionReason | null {
  const count = /(\d+) nodes?\b/.exec(part)?.[1]
  const nodes = count === undefined ? null : Number(count)
  const obstacle = (standalone: string, singular: string, plural: string): RejectionReason => ({
    nodes,
    soleReasonMessage: standalone,
    one: singular,
    many: plural,
  })
  if (part.includes('constraints not satisfied')) {
    const constraints =
      service.constraints.length === 0 ? '' : ` (${describeConstraints(service.constraints).join(', ')})`
    return obstacle(
      `No node meets its constraints${constraints}`,
      `does not meet its constraints${constraints}`,
      `do not meet its constraints${constraints}`,
    )
  }
  if (part.includes('insufficient resources')) {
    return obstacle(
      'No node has enough free resources for the service’s reservations',
      'lacks the resources that the service reserves',
      'lack the resources that the service reserves',
    )
  }
  if (part.includes('port already in use')) {
    const ports = service.ports
      .filter((port) => port.mode === 'host' && port.published !== null)
      .map((port) => port.published)
    const portLabel = ports.length === 0 ? 'its published port' : `port ${ports.join(', ')}`
    return obstacle(
      `No node has ${portLabel} free`,
      `is already using ${portLabel}`,
      `are already using ${portLabel}`,
    )
  }
  if (part.includes('missing plugin')) {
    // Docker does not report which plugin is missing.
    const names =
      service.needs?.plugins.map(({ type, name }) => `the ${type.toLowerCase()} plugin ${name}`) ?? []
    const anyPlugin = names.join(' or ') || 'a required plugin'
    return obstacle(
      `No node has ${names.join(' and ') || 'the required plugin'}`,
      `lacks ${anyPlugin}`,
      `lack ${anyPlugin}`,
    )
  }
  if (part.includes('unsupported platform')) {
    return obstacle(
      'No node has a platform that the image supports',
      'has a platform that the image does not support',
      'have a platform that the image does not support',
    )
  }
  if (part.includes('max replicas per node')) {
    return obstacle(
      'Every eligible node has reached the “max replicas per node” limit',
      'is at max replicas per node',
      'are at max replicas per node',
    )
  }
  if (part.includes('not available for new tasks')) {
    return obstacle(
      'Every node is drained, paused or down',
      'is drained, paused or down',
      'are drained, paused or down',
    )
  }
  if (part.includes('volume')) {
    return obstacle(
      'No node can access the service’s volumes',
      'cannot access the service’s volumes',
      'cannot access the service’s volumes',
    )
  }
  return null
}
