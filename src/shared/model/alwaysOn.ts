// The always-on host of a desktop: another machine where Swarmdeck runs as a service.
import { z } from 'zod'
import { appErrorData } from '../errors.ts'
import { automationRule, automationRun } from './automation.ts'
import { endpoint } from './connection.ts'
import { stackRevision } from './stack.ts'

export const alwaysOnHost = z.object({
  /** Its host name. */
  name: z.string(),
  /** As in `root@10.20.0.40`. */
  address: z.string(),
  /** Without secrets. */
  endpoint,
  /** Null where it does not answer: `error` says why. */
  running: z.object({ version: z.string(), since: z.iso.datetime() }).nullable(),
  error: appErrorData.nullable(),
})
export type AlwaysOnHost = z.infer<typeof alwaysOnHost>

/** Of a wire to the host: first its id, then what the host sends. */
export const relayed = z.union([z.object({ id: z.string() }), z.object({ frames: z.array(z.string()) })])
export type Relayed = z.infer<typeof relayed>

/** What moving a cluster there takes. */
export const alwaysOnMove = z.object({
  connectionId: z.string(),
  name: z.string(),
  /** Whether the host has it already: then only what it lacks moves. */
  isThere: z.boolean(),
  /** Names of rules that run there afterwards, and no longer here. */
  rules: z.array(z.string()),
  /** Rules that need what only this computer has; `why` says what to do, too. */
  staying: z.array(z.object({ name: z.string(), why: z.string() })),
  /** Stacks whose newer revisions go along, with their files and variables. */
  stacks: z.array(z.string()),
  /** Git servers and registries whose saved logins go along. */
  gitLogins: z.array(z.string()),
  registryLogins: z.array(z.string()),
  /** Destinations of backups that are added there for these rules, with their keys and passphrases. */
  destinations: z.array(z.string()),
  /** Webhooks that are copied to the host. They stay here too. */
  channels: z.array(z.string()),
  /** Channels that cannot work on the host. */
  localChannels: z.array(z.object({ name: z.string(), why: z.string() })),
  /** Alert rules that are copied, because those channels or the moving rules depend on them. */
  alertRules: z.array(z.string()),
  /** Alert rules that were edited on the host, and keep the host's settings. */
  keptAlertRules: z.array(z.string()),
  /** False if, after the move, a rule that fails on the host reaches no channel. */
  notifies: z.boolean(),
  /** `hostHasOwn` and `local`: it stays here. */
  heartbeat: z.enum(['none', 'moves', 'hostHasOwn', 'local']),
  /** Whether passwords go along. */
  passwords: z.boolean(),
  /** Logins that accept the key of the host afterwards, as in `root@10.20.0.11`. */
  logins: z.array(z.string()),
  /** Why it cannot be moved; null where it can. */
  obstacle: z.string().nullable(),
})
export type AlwaysOnMove = z.infer<typeof alwaysOnMove>

/** A rule on its way to the host. Runs are part of its state: they record which commits were already tried. */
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
})
export type Heartbeat = z.infer<typeof heartbeat>

/** A revision on its way to the host. It holds secrets, and goes from main to main only. */
export const carriedRevision = z.object({
  revision: stackRevision,
  /** As the table of revisions has it, which checks it. */
  document: z.unknown(),
  variables: z.record(z.string(), z.string()),
  /** Digests that tell whether the file of a secret changed. */
  marks: z.record(z.string(), z.string()),
})
export type CarriedRevision = z.infer<typeof carriedRevision>
