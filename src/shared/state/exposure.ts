// The exposure review lists services and ports that may be reachable from outside the cluster. Its results do
// not affect the cluster's health status.
import { z } from 'zod'
import { action } from '../actions/index.ts'

const idAndName = z.object({ id: z.string(), name: z.string() })

export const exposureFinding = z.object({
  /** The finding's `kind`, or `KIND:SERVICE_ID` if the finding concerns a service. */
  id: z.string(),
  kind: z.enum([
    'dockerTcp',
    'databasePort',
    'traefikApi',
    'swarmPorts',
    'ipv6Ports',
    'dockerSocket',
    'unencryptedOverlay',
    'outdatedRules',
    'sshPasswords',
    'plainPassword',
  ]),
  serious: z.boolean(),
  title: z.string(),
  reason: z.string(),
  fix: z.string(),
  action: z.object({ label: z.string(), action }).nullable(),
  service: idAndName.nullable(),
  nodes: z.array(idAndName),
  dismissed: z.boolean(),
})
export type ExposureFinding = z.infer<typeof exposureFinding>

export const exposureReview = z.object({
  /** Serious findings come first. */
  findings: z.array(exposureFinding),
  /** Nodes that could not be fully checked. They may have problems that are not listed. */
  unchecked: z.array(idAndName.extend({ reason: z.string() })),
  /** Whether node checks are running. */
  checking: z.boolean(),
  /** When the least recently checked node was checked. */
  checkedAt: z.iso.datetime().nullable(),
  /** Whether any node has the firewall rules that `cluster.restrictPorts` installs. */
  hasPortRules: z.boolean(),
  swarmPorts: z.object({
    /** Nodes that accept traffic from any address on all swarm ports. */
    open: z.array(idAndName),
    /** Nodes whose firewall, or Swarmdeck's port restriction, blocks unknown addresses on a swarm port. */
    restricted: z.array(idAndName),
    /** Nodes whose firewall has not been read. */
    unknown: z.array(idAndName),
    /** Addresses and subnets that Swarmdeck's rules allow, but that do not belong to a node. */
    extraAddresses: z.array(z.string()),
  }),
})
export type ExposureReview = z.infer<typeof exposureReview>
