// Direct connections to a node's Docker Engine and shell, for work that cannot be done through a manager.
import { z } from 'zod'
import { appErrorData } from '../errors.ts'
import { endpoint, authPrompt, savedSecrets, withoutSecrets } from './connection.ts'

/**
 * How Swarmdeck connects to a node:
 * - `connection`: reuses the cluster connection, which already goes to this node.
 * - `direct`: connects to the node's address with the cluster connection's SSH credentials.
 * - `throughManager`: like `direct`, with the connected manager as an additional jump host.
 * - `own`: uses a custom endpoint that the user or the swarm setup saved.
 */
export const nodeRoute = z.enum(['connection', 'direct', 'throughManager', 'own'])
export type NodeRoute = z.infer<typeof nodeRoute>

export const nodeConnectionState = z.discriminatedUnion('state', [
  /** Not tried since Swarmdeck started. */
  z.object({ state: z.literal('untested') }),
  z.object({ state: z.literal('testing'), step: z.string() }),
  /** The node sent a login prompt, such as for a one-time code. Respond with `nodes.answerLink`. */
  z.object({ state: z.literal('asking'), ...authPrompt.shape }),
  z.object({
    state: z.literal('ready'),
    testedAt: z.iso.datetime(),
    latencyMs: z.number().nullable(),
    engineVersion: z.string(),
    /** Whether commands can run as root on the node: directly, with sudo, or not at all. The CLI does not check. */
    root: z.enum(['root', 'sudo', 'none']).optional(),
  }),
  /**
   * The error code is `nodeLink.none` if Swarmdeck has no way to connect to the node, for example because the
   * cluster is connected over TLS.
   */
  z.object({ state: z.literal('failed'), testedAt: z.iso.datetime(), error: appErrorData }),
])
export type NodeConnectionState = z.infer<typeof nodeConnectionState>

export const nodeConnectionInfo = z.object({
  nodeId: z.string(),
  hostname: z.string(),
  /** The connection method that last worked, or the first method to try. Null if no method is available. */
  way: nodeRoute.nullable(),
  /** Display text, such as `root@10.20.0.12 through root@10.20.0.11`. */
  address: z.string(),
  /** The node's custom connection settings, for the edit form. Passwords and passphrases are removed. */
  own: endpoint.transform(withoutSecrets).nullable(),
  savedSecrets,
  state: nodeConnectionState,
})
export type NodeConnectionInfo = z.infer<typeof nodeConnectionInfo>

/** Docker's disk usage on a node by category, largest first. */
export const nodeDisk = z.object({
  parts: z.array(
    z.object({
      kind: z.enum(['images', 'containers', 'volumes', 'buildCache', 'logs']),
      bytes: z.number(),
      /** The largest item. Null if the category has no named items. */
      largest: z.object({ name: z.string(), bytes: z.number(), serviceId: z.string().optional() }).nullable(),
    }),
  ),
  /** What could not be counted, and why. */
  notes: z.array(z.string()),
})
export type NodeDisk = z.infer<typeof nodeDisk>

const diskSpace = z.object({ totalBytes: z.number(), freeBytes: z.number() })

/** Details read directly from the node. A value that could not be read is null, and `notes` explains why. */
export const nodeMachine = z.object({
  /** The validity period of the node's swarm TLS certificate. */
  certificate: z.object({ from: z.iso.datetime(), until: z.iso.datetime() }).nullable(),
  kernel: z.string().nullable(),
  /** Whether the kernel has ip_vs. Without it, routing mesh ports are unreachable on this node. */
  ipvs: z.boolean().nullable(),
  storageDriver: z.string().nullable(),
  dockerRootDir: z.string().nullable(),
  /** The file system that holds Docker's root directory. */
  disk: diskSpace.nullable(),
  /** Set if images are in containerd's directory. Its `disk` is null unless it is a separate file system. */
  imageStore: z.object({ dir: z.string(), disk: diskSpace.nullable() }).optional(),
  uptimeSeconds: z.number().nullable(),
  /**
   * How far the node's clock is ahead of this computer's clock, accurate to within the round-trip time.
   */
  clockOffsetMs: z.number().nullable(),
  containers: z.object({ running: z.number().int(), total: z.number().int() }).nullable(),
  notes: z.array(z.string()),
})
export type NodeMachine = z.infer<typeof nodeMachine>
