// Actions that manage firewall rules, so that only the swarm's nodes can reach the swarm ports.
import { z } from 'zod'
import { describeAction, labelsFor } from './describeAction.ts'

const addressOrSubnet = z.union([z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()])
export const allowedAddress = z
  .string()
  .refine(
    (text) => /^[\da-f.:]+(\/[1-9]\d*)?$/i.test(text) && addressOrSubnet.safeParse(text).success,
    'Enter an IP address or a subnet, such as 10.0.0.7 or 10.0.0.0/24. A /0 subnet is not allowed.',
  )
export const serverAddress = z
  .string()
  .refine(
    (text) => allowedAddress.safeParse(text).success && !text.includes('/') && /[1-9a-f]/i.test(text),
    'Enter the server’s IP address, such as 10.0.0.7.',
  )
const addresses = z.array(allowedAddress).max(100, 'Enter at most 100 addresses.').default([])
const onCluster = labelsFor('cluster')

/**
 * Installs or updates the firewall rules. Addresses in `allow` stay allowed until a later action lists them
 * in `revoke`.
 */
export const restrictPorts = describeAction(
  z.object({ kind: z.literal('cluster.restrictPorts'), allow: addresses, revoke: addresses }),
  {
    role: 'admin',
    verb: () => 'Restrict the ports of',
    labels: () =>
      onCluster('cluster', 'Restricting the swarm ports', 'restrict the swarm ports to the nodes'),
    // The commands depend on the addresses of the nodes, so they are generated when the action is previewed.
    commands: () => [],
  },
)

export const unrestrictPorts = describeAction(z.object({ kind: z.literal('cluster.unrestrictPorts') }), {
  role: 'admin',
  verb: () => 'Remove the port restriction from',
  labels: () =>
    onCluster('cluster', 'Removing the swarm port restriction', 'remove the swarm port restriction'),
  commands: () => [],
})

/** Lets a server that will join the swarm through the firewall of each node. It only adds rules. */
export const allowAddress = describeAction(
  z.object({ kind: z.literal('cluster.allowAddress'), address: serverAddress }),
  {
    role: 'admin',
    verb: () => 'Allow an address in',
    labels: ({ address }) =>
      onCluster('cluster', `Opening the swarm ports to ${address}`, `open the swarm ports to ${address}`),
    commands: () => [],
  },
)

export const revokeAddress = describeAction(
  z.object({ kind: z.literal('cluster.revokeAddress'), address: serverAddress }),
  {
    role: 'admin',
    verb: () => 'Remove an address from',
    labels: ({ address }) =>
      onCluster('cluster', `Closing the swarm ports to ${address}`, `close the swarm ports to ${address}`),
    commands: () => [],
  },
)

export const firewallDescriptions = [restrictPorts, unrestrictPorts, allowAddress, revokeAddress] as const
