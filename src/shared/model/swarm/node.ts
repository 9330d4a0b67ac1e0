// A swarm node as reported by a manager.
import { z } from 'zod'

export const nodeState = z.enum(['ready', 'down', 'disconnected', 'unknown'])
export const availability = z.enum(['active', 'pause', 'drain'])
export type Availability = z.infer<typeof availability>

/** The IP address at which Swarmdeck connects to a node. Behind NAT, Docker does not know this address. */
const nodeAccess = z.object({
  address: z.string(),
  /** False behind a jump host or a proxy command. */
  isDirect: z.boolean(),
})
export type NodeAccess = z.infer<typeof nodeAccess>

/** A down or removed node with the same hostname, whose place a node has taken. */
const formerEntry = z.object({
  id: z.string(),
  labels: z.record(z.string(), z.string()),
  /** True if the same server rejoined with its data. Absent until Swarmdeck has checked the server. */
  hasData: z.boolean().optional(),
})
export type FormerEntry = z.infer<typeof formerEntry>

export const swarmNode = z.object({
  id: z.string(),
  /**
   * Docker's object version (Version.Index). An update must include it, so that Docker can detect conflicts.
   */
  version: z.number().int(),
  hostname: z.string(),
  role: z.enum(['manager', 'worker']),
  availability,
  state: nodeState,
  /** Docker's status message, such as `heartbeat failure`. */
  message: z.string(),
  address: z.string(),
  access: nodeAccess.optional(),
  /** Newest first. */
  formerEntries: z.array(formerEntry).optional(),
  manager: z
    .object({
      leader: z.boolean(),
      reachability: z.enum(['reachable', 'unreachable', 'unknown']),
      address: z.string(),
    })
    .nullable(),
  engineVersion: z.string(),
  os: z.string(),
  architecture: z.string(),
  /** The node's CPU capacity. One core is 10^9 nanoCPUs. */
  nanoCpus: z.number(),
  memoryBytes: z.number(),
  /** Generic resources by kind, such as `{ gpu: 2 }`. */
  generic: z.record(z.string(), z.number()),
  labels: z.record(z.string(), z.string()),
  engineLabels: z.record(z.string(), z.string()),
  plugins: z.array(z.object({ type: z.string(), name: z.string() })),
  createdAt: z.string(),
  updatedAt: z.string(),
})
export type SwarmNode = z.infer<typeof swarmNode>

/**
 * Before version 25, Docker silently ignores a health check's start interval and uses the regular interval.
 */
export const ignoresStartInterval = ({ engineVersion }: Pick<SwarmNode, 'engineVersion'>): boolean =>
  Number.parseInt(engineVersion, 10) < 25

/** A manager may report 0.0.0.0 as its address. In that case, use the address from its manager status. */
export function getNodeAddress(node: Pick<SwarmNode, 'address' | 'manager'>): string {
  if (node.address !== '' && node.address !== '0.0.0.0' && node.address !== '::') return node.address
  const [, address = ''] = /^\[?(.*?)\]?:\d+$/.exec(node.manager?.address ?? '') ?? []
  return address
}
