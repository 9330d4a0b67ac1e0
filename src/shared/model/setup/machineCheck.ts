// The results of checking servers and their connectivity, and the available fixes.
import { z } from 'zod'
import { appErrorData } from '../../errors.ts'

/**
 * Root commands that make a fix survive a reboot. An empty list means that Swarmdeck does not know how. The
 * field is omitted if the fix is already permanent.
 */
const keep = z.array(z.string()).optional()

/** A fix for a problem on one server. It runs only at the user's request. */
export const remedy = z.object({
  id: z.string(),
  machineId: z.string(),
  /** The button label, such as `Install Docker` or `Open 4789/udp on fra-5`. */
  label: z.string(),
  /** The exact commands. They run in one shell, which stops at the first failure. */
  commands: z.array(z.string()),
  /** What the fix changes and how to undo it. */
  note: z.string(),
  /** Set if the fix changes something that the user has set up. */
  warning: z.string().optional(),
  /** True if data may be lost permanently. The user must type the server's name to confirm. */
  destructive: z.boolean().optional(),
  /** False if the fix must be applied manually. The commands are then only a suggestion. */
  runnable: z.boolean(),
  keep,
  /** Set if a restart may undo the fix. Says why and what to do, without a final period. */
  restartWarning: z.string().optional(),
  /** A command that succeeds if `restartWarning` no longer applies after the fix. */
  persistenceCheck: z.string().optional(),
})
export type Remedy = z.infer<typeof remedy>

/**
 * The result of one check on a server. A `blocking` result stops the setup, a `warning` can be accepted, and
 * `fine` means that the check passed.
 */
export const finding = z.object({
  /** Identifies the check. A server has at most one result for each check. */
  about: z.enum([
    'ssh',
    'hostKey',
    'forwarding',
    'system',
    'root',
    'docker',
    'dockerVersion',
    'dockerAccess',
    'swarm',
    'liveRestore',
    'firewallBackend',
    'identity',
    'hostname',
    'clock',
    'address',
    'managerAddress',
    'subnets',
    'packages',
    'mtu',
    'disk',
    'memory',
    'kernel',
    'nfs',
    'firewall',
    'sshPasswords',
    'dockerTcp',
    'reachability',
  ]),
  severity: z.enum(['blocking', 'warning', 'fine']),
  /** One clause, such as `The clock is 95 s ahead`. */
  text: z.string(),
  /** One sentence that explains why the problem matters. Empty if the check passed. */
  reason: z.string(),
  remedies: z.array(remedy),
  error: appErrorData.nullable(),
})
export type MachineFinding = z.infer<typeof finding>

/** Facts collected from a server. A value is null if it could not be read. */
export const machineFacts = z.object({
  hostname: z.string(),
  login: z.string(),
  root: z.enum(['root', 'sudo', 'none']),
  /**
   * Values from /etc/os-release. For example, `id` is `debian`, `version` is `12`, and `name` is `Debian
   * GNU/Linux 12 (bookworm)`. `like` holds ID_LIKE.
   */
  os: z.object({ id: z.string(), version: z.string(), name: z.string(), like: z.array(z.string()) }),
  kernel: z.string(),
  architecture: z.string(),
  cpus: z.number().int().nullable(),
  memoryBytes: z.number().nullable(),
  disk: z.object({ totalBytes: z.number(), freeBytes: z.number() }).nullable(),
  docker: z.object({
    installed: z.boolean(),
    running: z.boolean(),
    /** Whether the SSH user may access Docker. */
    permitted: z.boolean(),
    version: z.string().nullable(),
    apiVersion: z.string().nullable(),
    engineId: z.string().nullable(),
    liveRestore: z.boolean().nullable(),
    storageDriver: z.string().nullable(),
  }),
  swarm: z.object({
    state: z.enum(['inactive', 'pending', 'active', 'error', 'locked', 'unknown']),
    nodeId: z.string().nullable(),
    clusterId: z.string().nullable(),
    manager: z.boolean(),
  }),
  /** The server's clock minus the clock of the computer that runs Swarmdeck. */
  clockOffsetMs: z.number().nullable(),
  /** True if the server reports that NTP keeps its clock correct. */
  isClockSynchronized: z.boolean().optional(),
  /** Global addresses, excluding interfaces such as docker0 and veth. The default route's address is first. */
  addresses: z.array(
    z.object({
      address: z.string(),
      interface: z.string(),
      mtu: z.number().int(),
      defaultRoute: z.boolean(),
    }),
  ),
  /** The server's IPv4 ranges and Docker subnets. `name` is the Docker network, interface or other source. */
  subnets: z.array(z.object({ subnet: z.string(), name: z.string(), isDocker: z.boolean() })).optional(),
  modules: z.object({
    overlay: z.enum(['yes', 'no', 'unknown']),
    vxlan: z.enum(['yes', 'no', 'unknown']),
    ipvs: z.enum(['yes', 'no', 'unknown']),
    nfs: z.enum(['yes', 'no', 'unknown']),
  }),
  /** The packet filter in use, as far as the SSH user can detect it. */
  firewall: z.enum(['ufw', 'firewalld', 'nft', 'iptables', 'none', 'unknown']),
  /** True if Swarmdeck's firewall rules restrict the swarm ports on this server. */
  hasPortRules: z.boolean().optional(),
  /** Which of the relevant tools are installed, such as bash, python3, nc and tar. */
  tools: z.array(z.string()),
})
export type MachineFacts = z.infer<typeof machineFacts>

export const machineCheck = z.object({
  machineId: z.string(),
  state: z.enum(['waiting', 'checking', 'done']),
  /** Describes the check in progress. */
  step: z.string(),
  at: z.iso.datetime().nullable(),
  facts: machineFacts.nullable(),
  findings: z.array(finding),
})
export type MachineCheck = z.infer<typeof machineCheck>

export const reachPort = z.enum(['manage', 'gossipTcp', 'gossipUdp', 'data', 'esp'])
export type ReachPort = z.infer<typeof reachPort>

/** Whether one server can reach another on one of the swarm ports. */
export const reachProbe = z.object({
  from: z.string(),
  to: z.string(),
  port: reachPort,
  /** For example, `4789/udp` or `esp`. */
  label: z.string(),
  state: z.enum(['waiting', 'probing', 'open', 'blocked', 'unknown']),
  sent: z.number().int(),
  arrived: z.number().int(),
  latencyMs: z.number().nullable(),
  /** One sentence on why the port is blocked or could not be tested. */
  reason: z.string(),
  /** The firewall rule that drops the traffic, as the firewall prints it. Empty if none was found. */
  rule: z.string(),
  /** Another program that is using the port on the target. Empty if none is known. */
  holder: z.string(),
  remedies: z.array(remedy),
})
export type ReachProbe = z.infer<typeof reachProbe>
