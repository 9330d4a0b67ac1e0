// What a check finds on machines and between them, and what can be done about it.
import { z } from 'zod'
import { appErrorData } from '../errors.ts'

/**
 * Where the effect of a remedy ends when its machine restarts: what keeps it, for a root shell there, a line each; empty where
 * that is not known. Left out where it lasts by itself.
 */
const keep = z.array(z.string()).optional()

/** What can be done about a finding, on one machine. It runs only when the user asks for it. */
export const remedy = z.object({
  id: z.string(),
  machineId: z.string(),
  /** The button: verb and thing, as in `Install Docker` or `Open 4789/udp on fra-5`. */
  label: z.string(),
  /** Exactly what runs there, a line each, in one shell that stops at the first failure. */
  commands: z.array(z.string()),
  /** What it touches and how it is taken back. */
  note: z.string(),
  /** True where something may be lost for good: the machine's name is typed before it runs. */
  destructive: z.boolean().optional(),
  /** False where only a person can do it: the commands are a suggestion. */
  runnable: z.boolean(),
  keep,
})
export type Remedy = z.infer<typeof remedy>

/** `blocking` stops the set-up; `warning` may be accepted; `fine` is what was looked at and is well. */
export const finding = z.object({
  /** What was looked at, unique within a machine, as in `docker` or `clock`. */
  about: z.enum([
    'ssh',
    'hostKey',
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
    'mtu',
    'disk',
    'memory',
    'kernel',
    'nfs',
    'firewall',
    'reachability',
  ]),
  severity: z.enum(['blocking', 'warning', 'fine']),
  /** One clause, as in `The clock is 95 s ahead`. */
  text: z.string(),
  /** Why it matters, one sentence; empty where it is fine. */
  reason: z.string(),
  remedies: z.array(remedy),
  error: appErrorData.nullable(),
})
export type Finding = z.infer<typeof finding>

/** What was read on a machine. Null: could not be read. */
export const machineFacts = z.object({
  hostname: z.string(),
  login: z.string(),
  root: z.enum(['root', 'sudo', 'none']),
  /** As os-release says: `debian`, `12`, `Debian GNU/Linux 12 (bookworm)`; `like` is ID_LIKE. */
  os: z.object({ id: z.string(), version: z.string(), name: z.string(), like: z.array(z.string()) }),
  kernel: z.string(),
  architecture: z.string(),
  cpus: z.number().int().nullable(),
  memoryBytes: z.number().nullable(),
  disk: z.object({ totalBytes: z.number(), freeBytes: z.number() }).nullable(),
  docker: z.object({
    installed: z.boolean(),
    running: z.boolean(),
    /** May this login use the engine. */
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
  /** This machine's clock minus that of the machine Swarmdeck runs on, milliseconds. */
  clockOffsetMs: z.number().nullable(),
  /** Global addresses of its own interfaces (not docker0, veth…), the one of the default route first. */
  addresses: z.array(
    z.object({
      address: z.string(),
      interface: z.string(),
      mtu: z.number().int(),
      defaultRoute: z.boolean(),
    }),
  ),
  modules: z.object({
    overlay: z.enum(['yes', 'no', 'unknown']),
    vxlan: z.enum(['yes', 'no', 'unknown']),
    ipvs: z.enum(['yes', 'no', 'unknown']),
    nfs: z.enum(['yes', 'no', 'unknown']),
  }),
  /** What filters packets there, as far as the login may see. */
  firewall: z.enum(['ufw', 'firewalld', 'nft', 'iptables', 'none', 'unknown']),
  /** Of bash, python3, nc, busybox, socat, openssl, tar … those that are there. */
  tools: z.array(z.string()),
})
export type MachineFacts = z.infer<typeof machineFacts>

export const machineCheck = z.object({
  machineId: z.string(),
  state: z.enum(['waiting', 'checking', 'done']),
  /** What is being looked at, in words. */
  step: z.string(),
  at: z.iso.datetime().nullable(),
  facts: machineFacts.nullable(),
  findings: z.array(finding),
})
export type MachineCheck = z.infer<typeof machineCheck>

export const reachPort = z.enum(['manage', 'gossipTcp', 'gossipUdp', 'data'])
export type ReachPort = z.infer<typeof reachPort>

/** Whether one machine reaches another on one of swarm's ports. */
export const reachProbe = z.object({
  from: z.string(),
  to: z.string(),
  port: reachPort,
  /** As in `4789/udp`. */
  label: z.string(),
  state: z.enum(['waiting', 'probing', 'open', 'blocked', 'unknown']),
  sent: z.number().int(),
  arrived: z.number().int(),
  latencyMs: z.number().nullable(),
  /** Why it is blocked or could not be tried, one sentence. */
  reason: z.string(),
  /** The rule found that drops it, as the firewall prints it; empty where none was found. */
  rule: z.string(),
  /** Another program that holds the port there; empty where none is known to. */
  holder: z.string(),
  remedies: z.array(remedy),
})
export type ReachProbe = z.infer<typeof reachProbe>

/** A remedy that was run. */
export const remedyRun = z.object({
  id: z.string(),
  machineId: z.string(),
  remedyId: z.string(),
  label: z.string(),
  commands: z.array(z.string()),
  keep,
  state: z.enum(['running', 'done', 'failed', 'cancelled']),
  /** The end of what it printed, at most 64 KiB. */
  output: z.string(),
  error: appErrorData.nullable(),
  startedAt: z.iso.datetime(),
  endedAt: z.iso.datetime().nullable(),
})
export type RemedyRun = z.infer<typeof remedyRun>
