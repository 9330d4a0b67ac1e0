// Swarm-wide settings, CA, tokens and backups. Values come from GET /swarm (SwarmInspect) unless noted.
import { z } from 'zod'
import { appErrorData } from '../../errors.ts'

export const DEFAULT_DATA_PATH_PORT = 4789

/** Docker currently supports only the `cfssl` protocol. */
export const externalCa = z.object({
  protocol: z.literal('cfssl').default('cfssl'),
  url: z.url({ protocol: /^https$/, error: 'The URL of an external CA must start with https://.' }),
  /** The external CA's root certificate in PEM format. If empty, Docker uses the swarm's own root. */
  caCert: z
    .string()
    .max(64 * 1024)
    .default(''),
})

/** The swarm settings that the user can edit. */
export const swarmSettings = z.object({
  /** How many stopped tasks Docker keeps per replica (TaskHistoryRetentionLimit). -1 keeps all of them. */
  taskHistory: z
    .number('Enter a number.')
    .int('Enter a whole number.')
    .min(-1, 'Enter 0 or more, or -1 to keep all.')
    .max(1000, 'Enter at most 1000.'),
  /** How often each node reports to the managers (Dispatcher.HeartbeatPeriod). */
  heartbeatSeconds: z
    .number('Enter a number.')
    .min(0.1, 'Enter at least 0.1 s.')
    .max(3600, 'Enter at most 3600 s.'),
  /** Log entries between Raft snapshots (Raft.SnapshotInterval). */
  snapshotInterval: z
    .number('Enter a number.')
    .int('Enter a whole number.')
    .min(1, 'Enter at least 1.')
    .max(1_000_000_000, 'Enter at most 1,000,000,000.'),
  /** How many older Raft snapshots are kept in addition to the newest (Raft.KeepOldSnapshots). */
  keepOldSnapshots: z
    .number('Enter a number.')
    .int('Enter a whole number.')
    .min(0, 'Enter 0 or more.')
    .max(1000, 'Enter at most 1000.'),
  /** How long node certificates are valid. Docker rejects less than an hour (CAConfig.NodeCertExpiry). */
  certificateSeconds: z
    .number('Enter a number.')
    .min(3600, 'Enter at least one hour.')
    .max(10 * 365 * 86400, 'Enter at most ten years.'),
  externalCas: z.array(externalCa).max(16),
})
export type SwarmSettings = z.infer<typeof swarmSettings>

/**
 * The settings as Docker reports them. Ranges are not validated, because the Docker CLI allows values that
 * Swarmdeck does not.
 */
export const liveSwarmSettings = z.object({
  taskHistory: z.number(),
  heartbeatSeconds: z.number(),
  snapshotInterval: z.number(),
  keepOldSnapshots: z.number(),
  certificateSeconds: z.number(),
  externalCas: z.array(z.object({ protocol: z.literal('cfssl'), url: z.string(), caCert: z.string() })),
})

export const joinRole = z.enum(['worker', 'manager'])
export type JoinRole = z.infer<typeof joinRole>

/**
 * After a manager is restored onto a new host, the Raft state can still contain its old address. This holds
 * the old and current addresses, each as `host:port`.
 */
export const oldAddress = z.object({
  nodeId: z.string(),
  name: z.string(),
  /** The outdated address, which the swarm still gives to nodes that join. */
  told: z.string(),
  /** The manager's actual address. */
  now: z.string(),
})
export type OldAddress = z.infer<typeof oldAddress>

/** Describes a manager that other nodes cannot reach, because its host no longer has the advertised address. */
export const lostAddress = z.object({
  name: z.string(),
  /** The address that the manager advertises, without a port. */
  old: z.string(),
  /** The best guess at the host's current address, without a port. */
  now: z.string(),
  /** The commands that update the address. Empty if autolock must be turned off first. */
  commands: z.array(z.string()),
})
export type LostAddress = z.infer<typeof lostAddress>

export const swarmDetails = z.object({
  swarmId: z.string(),
  createdAt: z.string(),
  updatedAt: z.string(),
  settings: liveSwarmSettings,
  /** Raft timings are counted in ticks of one second. They are set when the swarm is created. */
  electionTicks: z.number().int(),
  heartbeatTicks: z.number().int(),
  autolock: z.boolean(),
  /** Whether Swarmdeck has stored this swarm's unlock key. */
  unlockKeyKept: z.boolean(),
  defaultAddressPool: z.array(z.string()),
  subnetSize: z.number().int(),
  dataPathPort: z.number().int(),
  /** Join tokens with the middle hidden, such as `SWMTKN-1-3p9k…x7q2`. `swarm.joinToken` returns a full token. */
  maskedTokens: z.object({ worker: z.string(), manager: z.string() }),
  /** The manager address for `docker swarm join`, as `host:2377`. */
  joinAddress: z.string(),
  /** Set if the Raft state has an outdated address for the manager that Swarmdeck is connected to. */
  oldAddress: oldAddress.nullable(),
  /** Set if the manager's host no longer has the advertised address. Omitted if the check was not possible. */
  goneAddress: lostAddress.nullish(),
  ca: z.object({
    /** Null if the certificate cannot be parsed. */
    validUntil: z.iso.datetime().nullable(),
    /** SHA-256 of the certificate, hexadecimal. */
    fingerprint: z.string(),
    /** A rotation is in progress (RootRotationInProgress). */
    rotating: z.boolean(),
  }),
})
export type SwarmDetails = z.infer<typeof swarmDetails>

export const joinToken = z.object({
  role: joinRole,
  token: z.string(),
  address: z.string(),
  /** The whole `docker swarm join …` line. */
  command: z.string(),
})
export type JoinToken = z.infer<typeof joinToken>

/** A node certificate's validity period. Reading it requires a direct connection to the node. */
export const nodeCertificate = z.object({
  nodeId: z.string(),
  hostname: z.string(),
  from: z.iso.datetime().nullable(),
  until: z.iso.datetime().nullable(),
  /**
   * Whether the current root CA signed the certificate, according to the node's TLSInfo. False only during a
   * CA rotation.
   */
  currentRoot: z.boolean(),
  /** Why the certificate could not be read. */
  error: appErrorData.nullable(),
})
export type NodeCertificate = z.infer<typeof nodeCertificate>

/** A backup of one manager's Raft state, stored in Swarmdeck's data folder. */
export const backup = z.object({
  id: z.string(),
  swarmId: z.string(),
  connectionName: z.string(),
  node: z.string(),
  nodeAddress: z.string(),
  engineVersion: z.string(),
  /** If autolock was on, restoring requires the unlock key that was valid when the backup was made. */
  autolock: z.boolean(),
  at: z.iso.datetime(),
  bytes: z.number().int(),
  /** The archive's checksum in hexadecimal. */
  sha256: z.string(),
  /** The file's path on the computer that runs Swarmdeck. */
  path: z.string(),
})
export type Backup = z.infer<typeof backup>

/** A manager's state, as far as it can be determined while the swarm has no leader. */
export const managerDiagnosis = z.object({
  /** Empty if the manager is known only by its address. */
  nodeId: z.string(),
  name: z.string(),
  address: z.string(),
  /**
   * - `connected`: Swarmdeck is connected to this manager.
   * - `running`: Docker is responding and is in the swarm.
   * - `locked`: it is waiting for the unlock key.
   * - `engineDown`: the host is responding, but Docker is not.
   * - `partDown`: Docker is responding, but its swarm component is not running.
   * - `expired`: the swarm component is not running because the node's certificate has expired.
   * - `damaged`: the swarm component is not running because it cannot read its Raft state.
   * - `otherSwarm`: it is in a different swarm, or in none.
   * - `unreachable`: the host is not responding.
   * - `loginRefused`: the host rejected the login. It is not retried automatically.
   * - `unknown`: there is no connection to the node.
   */
  state: z.enum([
    'connected',
    'running',
    'locked',
    'engineDown',
    'partDown',
    'expired',
    'damaged',
    'otherSwarm',
    'unreachable',
    'loginRefused',
    'unknown',
  ]),
  /** A short phrase that explains the state to the user. */
  detail: z.string(),
  error: appErrorData.nullable(),
})
export type ManagerDiagnosis = z.infer<typeof managerDiagnosis>

/** The diagnosis of a lost quorum, and the recovery steps in order. */
export const recovery = z.object({
  swarmId: z.string(),
  /** Whether the swarm currently has a quorum. */
  quorum: z.boolean(),
  managers: z.array(managerDiagnosis),
  /** The number of managers required for a quorum, and the number that are currently up. */
  needed: z.number().int(),
  up: z.number().int(),
  steps: z.array(
    z.object({
      /** `start`, `unlock` and `reach` bring a manager back without data loss. `force` is the last resort. */
      kind: z.enum(['reach', 'start', 'unlock', 'restore', 'force', 'rebuild', 'rejoin', 'done']),
      title: z.string(),
      detail: z.string(),
      /** The manager that this step applies to, as an index into `managers`. Null for the whole swarm. */
      manager: z.number().int().nullable(),
      commands: z.array(z.string()),
    }),
  ),
  asOf: z.iso.datetime(),
})
export type Recovery = z.infer<typeof recovery>
