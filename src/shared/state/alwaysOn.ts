// The desktop app's always-on host: a server that runs Swarmdeck as a service.
import { z } from 'zod'
import { appErrorData } from '../errors.ts'
import { automationRule, automationRun } from './automation.ts'
import { savedSecrets, endpoint, sudoPassword } from '../model/connection.ts'
import { stackRevision } from '../model/swarm/stack.ts'

export const alwaysOnHost = z.object({
  /** The hostname. */
  name: z.string(),
  /** For example, `root@10.20.0.40`. */
  address: z.string(),
  /** The connection settings, with passwords and passphrases removed. */
  endpoint,
  savedSecrets,
  /** Null if the host is not responding. `error` has the reason. */
  running: z
    .object({ version: z.string(), build: z.string().optional(), since: z.iso.datetime() })
    .nullable(),
  /** Whether the host runs another build than this computer, and not a newer version. */
  isOutdated: z.boolean(),
  error: appErrorData.nullable(),
})
export type AlwaysOnHost = z.infer<typeof alwaysOnHost>

/** The plan for moving a cluster and its automation rules to the always-on host. */
export const alwaysOnMove = z.object({
  connectionId: z.string(),
  name: z.string(),
  /** True if the cluster was already added to the always-on host. Only the missing items are then moved. */
  isThere: z.boolean(),
  /** Names of the rules that will run on the host instead of this computer. */
  rules: z.array(z.string()),
  /** Rules that cannot move because they depend on this computer. `why` gives the reason and a fix. */
  staying: z.array(
    z.object({
      name: z.string(),
      why: z.string(),
      /** Set if the rule is on, and backs up to a destination on this computer. */
      backup: z.object({ ruleId: z.string(), destination: z.string() }).optional(),
    }),
  ),
  /**
   * Stacks whose original revisions are copied, because a rule needs their private values. The host reads other stacks
   * from the swarm.
   */
  stacks: z.array(z.string()),
  /** Git servers and registries whose saved credentials are copied. */
  gitLogins: z.array(z.string()),
  registryLogins: z.array(z.string()),
  /** Backup destinations that the moved rules use. They are copied with their keys and passphrases. */
  destinations: z.array(z.string()),
  /** Channels that are copied to the host. They also remain on this computer. */
  channels: z.array(z.string()),
  /** Notification channels that are not copied, because they would not work on the always-on host. */
  localChannels: z.array(z.object({ name: z.string(), why: z.string() })),
  /**
   * Alert rules that are copied to the host, because the transferred channels or automation rules depend on
   * them.
   */
  alertRules: z.array(z.string()),
  /** Alert rules that were edited on the always-on host. The move does not overwrite them. */
  keptAlertRules: z.array(z.string()),
  /** Whether any channel will be notified if a rule fails on the host. */
  notifies: z.boolean(),
  /**
   * Whether the always-on host takes over sending the heartbeat. The heartbeat is not moved if the host
   * already has a different heartbeat URL (`hostHasOwn`), or if the URL points to this computer (`local`).
   */
  heartbeat: z.enum(['none', 'moves', 'hostHasOwn', 'local']),
  /** Whether passwords are copied. */
  passwords: z.boolean(),
  /** The SSH accounts, such as `root@10.20.0.11`, that will receive the always-on host's public key. */
  logins: z.array(z.string()),
  /** The accounts of SSH backup destinations that will receive the key. */
  destinationLogins: z.array(z.string()),
  /** Why the cluster cannot be moved, or null if it can. */
  obstacle: z.string().nullable(),
})
export type AlwaysOnMove = z.infer<typeof alwaysOnMove>

/** The server to install the always-on host on. */
export const installTarget = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('node'),
    connectionId: z.string().min(1),
    nodeId: z.string().min(1),
    sudoPassword,
  }),
  z.object({ kind: z.literal('ssh'), endpoint }),
])
export type InstallTarget = z.infer<typeof installTarget>

export const installPlan = z.object({
  /** The server's hostname. */
  name: z.string(),
  /** The name of the saved cluster that the server is a node of, if any. */
  nodeOf: z.string().nullable(),
  /** Whether the server has the data of an earlier installation, which the new one takes over. */
  hasData: z.boolean(),
  memoryWarning: z.string().nullish(),
  nodeVersion: z.string(),
  installDir: z.string(),
  stateDir: z.string(),
  user: z.string(),
  port: z.number(),
  moves: z.array(alwaysOnMove),
})

/** The result of an install, an update or an uninstall. `isComplete` is false if the user stopped it. */
export const hostTaskResult = z.object({ isComplete: z.boolean(), detail: z.string() })
export type HostTaskResult = z.infer<typeof hostTaskResult>

/**
 * An automation rule that is being moved to the always-on host. The run history is included, so that the host
 * knows which commits the rule has already tried to deploy.
 */
export const movedRule = z.object({
  rule: automationRule,
  nextAt: z.iso.datetime().nullable(),
  /** Oldest first. */
  runs: z.array(automationRun),
})
export type MovedRule = z.infer<typeof movedRule>

export const heartbeatInput = z.object({
  url: z.url({ protocol: /^https?$/, error: 'Enter a URL that starts with https:// or http://.' }).max(2000),
})

export const heartbeat = z.object({
  /** Only the host is shown, because the URL is a secret. */
  host: z.string(),
  /** `error` is null if the request succeeded. */
  last: z.object({ at: z.iso.datetime(), error: z.string().nullable() }).nullable(),
  /** Consecutive failed requests. */
  failures: z.number().int(),
  /** Set only in the desktop window, if the always-on host sends the heartbeat. */
  isOnHost: z.boolean().optional(),
})
export type Heartbeat = z.infer<typeof heartbeat>

/** A revision being copied to the host. It contains secrets, so it is sent only between main processes. */
export const transferredRevision = z.object({
  revision: stackRevision,
  /** The revision's contents, in the format of the revision store. The store validates them on import. */
  document: z.unknown(),
  variables: z.record(z.string(), z.string()),
  /** Digests for detecting changes to secret files. */
  marks: z.record(z.string(), z.string()),
})
export type TransferredRevision = z.infer<typeof transferredRevision>
