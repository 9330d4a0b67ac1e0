// A network as reported by the connected manager.
import { z } from 'zod'

export const network = z.object({
  id: z.string(),
  name: z.string(),
  driver: z.string(),
  scope: z.enum(['swarm', 'local', 'global']),
  ingress: z.boolean(),
  internal: z.boolean(),
  attachable: z.boolean(),
  encrypted: z.boolean(),
  subnets: z.array(z.string()),
  stack: z.string().nullable(),
  labels: z.record(z.string(), z.string()),
  createdAt: z.string(),
})
export type Network = z.infer<typeof network>

/** Docker creates and manages these on every node. */
export const predefinedNetworks: ReadonlySet<string> = new Set(['bridge', 'host', 'none', 'docker_gwbridge'])

export const networkDetails = network.extend({
  ipam: z.object({
    driver: z.string(),
    pools: z.array(z.object({ subnet: z.string(), gateway: z.string(), range: z.string() })),
  }),
  options: z.record(z.string(), z.string()),
  ipv6: z.boolean(),
  /** The nodes that currently have the network, according to the connected manager. */
  peers: z.array(z.object({ name: z.string(), address: z.string() })),
  services: z.array(
    z.object({
      id: z.string(),
      name: z.string(),
      /** Additional DNS names for the service on this network. */
      aliases: z.array(z.string()),
      /** Empty with DNS round robin, or if no address has been assigned yet. */
      vip: z.string(),
    }),
  ),
  containers: z.array(
    z.object({
      id: z.string(),
      name: z.string(),
      nodeId: z.string(),
      hostname: z.string(),
      address: z.string(),
    }),
  ),
  /** Nodes whose containers could not be listed, and why. */
  unread: z.array(z.object({ nodeId: z.string(), hostname: z.string(), why: z.string() })),
})
export type NetworkDetails = z.infer<typeof networkDetails>
