// Alert rules, notification channels and alerts.
import { z } from 'zod'
import { DAY_MS } from '../util/unitSizes.ts'
import { formatRoughDuration } from '../text/times.ts'
import { toStackResources, type StackResource, type StackResources } from '../access/stackScope.ts'
import { channelSettings, endpointWith, findMissingCredentials, webAddress } from './channelEndpoint.ts'
import { healthReason } from './cluster.ts'

/**
 * The `connectionId` of alerts about Swarmdeck itself. Such an alert appears in the alert list of every
 * cluster, but its notification is sent only once.
 */
export const NO_CLUSTER = ''

export const alertRule = z.object({
  id: z.string().regex(/^\S{1,64}$/),
  name: z.string().trim().min(1, 'Enter a name.').max(100),
  on: z.boolean(),
  when: z.discriminatedUnion('kind', [
    /** The cluster's health report contains a problem of one of these kinds. */
    z.object({ kind: z.literal('finding'), findings: z.array(healthReason.shape.kind).min(1) }),
    /** The resource usage of a node or task exceeds the percentage in `over`. */
    z.object({
      kind: z.literal('figure'),
      /** For a service, 100% is the task's limit, or the node's capacity if there is no limit. */
      of: z.enum(['node', 'service']).default('node'),
      figure: z.enum(['cpu', 'memory', 'disk']),
      over: z.number().min(1, 'Enter a number from 1 to 100.').max(100, 'Enter a number from 1 to 100.'),
    }),
    /** Something failed: an operation, an automation rule, or the deploy of a new commit. */
    z.object({ kind: z.literal('failed'), what: z.enum(['deploy', 'operation', 'automation']) }),
    /** The cluster is unreachable, or its swarm cannot be read. */
    z.object({ kind: z.literal('away') }),
    /**
     * Swarmdeck itself has a problem: the always-on host is unreachable, the heartbeat is failing,
     * Swarmdeck was not running, or it cannot check for alerts.
     */
    z.object({ kind: z.literal('self'), what: z.enum(['host', 'heartbeat', 'downtime', 'monitoring']) }),
  ]),
  /** How long the condition must last before a notification is sent. */
  minutes: z.number().int().min(0).max(1440, 'Enter at most 1440 minutes.'),
  /** Limits the rule to these node, service and stack names. Empty means all. */
  only: z.array(z.string().trim().min(1)).max(100),
  /** IDs of the channels to notify, in addition to the desktop notification. */
  channels: z.array(z.string()),
  /** The interval between reminders while the alert is open. 0 turns them off. */
  remindHours: z.number().int().min(0).max(168, 'Enter at most 168 hours.').default(0),
})
export type AlertRule = z.infer<typeof alertRule>

/** How often a rule would have fired on a cluster. */
export const rulePreview = z.object({
  /** The number of alerts in the last 24 hours. */
  day: z.number().int(),
  /** The number of alerts in the last 7 days. */
  week: z.number().int(),
  /** The source of the counts, such as `past alerts`. */
  basis: z.string(),
  /**
   * For a metric rule, the node that would have triggered the most alerts in the last 7 days. Null if there is
   * no data.
   */
  highest: z
    .object({ name: z.string(), times: z.array(z.number()), percents: z.array(z.number().nullable()) })
    .nullable(),
})
export type RulePreview = z.infer<typeof rulePreview>

function isTimeZone(timeZone: string): boolean {
  try {
    Intl.DateTimeFormat('en', { timeZone })
    return true
  } catch {
    return false
  }
}

const clockTime = z.string().regex(/^([01]\d|2[0-3]):[0-5]\d$/, 'Enter a time, such as 22:00.')

/** A daily period during which notifications are held back. */
export const quietHours = z.object({
  from: clockTime,
  to: clockTime,
  /** Without one, the times are local to the computer that sends the alert. */
  timeZone: z.string().max(100).refine(isTimeZone, 'Select a time zone, such as Europe/Berlin.').optional(),
  exceptCritical: z.boolean().default(true),
})
export type QuietHours = z.infer<typeof quietHours>

export const alertChannel = z.object({
  id: z.string(),
  name: z.string(),
  kind: z.enum(['email', 'ntfy', 'telegram', 'webhook', 'command']),
  /**
   * The recipients, chat ID or command line. For a webhook or ntfy, only the host, because the full URL is a secret.
   * Only admins get the command line.
   */
  target: z.string(),
  /** Webhooks and commands have none. */
  settings: channelSettings.optional(),
  quiet: quietHours.nullable().default(null),
  /** Swarmdeck's URL, used for links in messages. If empty, messages have no link. */
  page: z.string().default(''),
  /** False if the credentials were not saved or can no longer be decrypted. The user must enter them again. */
  usable: z.boolean(),
  /** The name of the always-on host, if it has this channel. */
  host: z.string().optional(),
  /** True if this computer cannot send to the host's channel, and so cannot report an outage of the host. */
  isHostOnly: z.boolean().optional(),
})
export type AlertChannel = z.infer<typeof alertChannel>

const channelFields = {
  name: z.string().trim().min(1, 'Enter a name.').max(100),
  page: webAddress.max(500, 'Enter at most 500 characters.').or(z.literal('')).default(''),
  /** IDs of the rules that notify this channel. Null means all rules. */
  rules: z.array(z.string()).nullable().default(null),
  /** Applies only to a new channel. */
  quiet: quietHours.nullish(),
}

/** An empty credential keeps the saved value, unless the server changes. */
export const channelChange = z
  .discriminatedUnion('kind', endpointWith(channelFields))
  .refine((channel) => !(channel.kind === 'email' && channel.hasLogin && channel.security === 'none'), {
    path: ['hasLogin'],
    error: 'Swarmdeck sends a password only with encryption. Select STARTTLS or TLS, or turn off the login.',
  })

export const channelDraft = channelChange.superRefine((draft, context) => {
  for (const { field, message } of findMissingCredentials(draft))
    context.addIssue({ code: 'custom', path: [field], message })
})
export type ChannelDraft = z.infer<typeof channelDraft>

export const alert = healthReason.pick({ severity: true, text: true, because: true, remedy: true }).extend({
  /**
   * The page that the alert links to. A stack link opens the plan for the latest commit, and a rule link opens the
   * run history.
   */
  link: z
    .object({
      kind: z.enum(['node', 'service', 'stack', 'backups', 'rule']),
      id: z.string(),
      name: z.string(),
    })
    .nullable(),
  /**
   * The objects that a failure affected. They are stored with the alert, because the automation rule that
   * failed may be edited or removed later.
   */
  concerns: z
    .array(
      z.object({ kind: z.custom<StackResource['kind']>((kind) => typeof kind === 'string'), id: z.string() }),
    )
    .readonly()
    .nullish(),
  /** Docker's message or a task's output. It is never sent to a channel, whose readers may have no role. */
  evidence: z.string().optional(),
  /** For a node that is down, Overview's summary and the services that it accounts for. */
  impact: z.object({ summary: z.string(), serviceIds: z.array(z.string()) }).optional(),
  id: z.number().int(),
  connectionId: z.string(),
  ruleId: z.string(),
  /** Identifies the problem, also across installations. */
  key: z.string(),
  /** The name of the always-on host, if it raised this alert. */
  host: z.string().optional(),
  /** True if work on the always-on host failed. The cluster's health does not include such failures. */
  isHostFailure: z.boolean().optional(),
  ruleName: z.string(),
  since: z.iso.datetime(),
  /** Null while the alert is open. */
  endedAt: z.iso.datetime().nullable(),
  /** When the problem itself began and ended, without the alert's delays. Missing in alerts of older releases. */
  period: z
    .object({ from: z.iso.datetime(), to: z.iso.datetime().optional(), isRepeated: z.boolean() })
    .optional(),
  /** When the recovery was announced. Null if it has not been. Missing in alerts that older releases stored. */
  resolvedAt: z.iso.datetime().nullish(),
  /** Set if the problem keeps returning. The message about the alert, or about its end, waits until then. */
  heldUntil: z.iso.datetime().optional(),
  /** Until this time, the alert sends no notifications and is left out of alert counts. Null if it is not muted. */
  mutedUntil: z.iso.datetime().nullable(),
})
export type Alert = z.infer<typeof alert>

/**
 * Returns the resources that an alert is about. A stack-scoped token needs access to these resources to see
 * the alert.
 */
export const alertResources = ({ link, concerns }: Pick<Alert, 'link' | 'concerns'>): StackResources =>
  concerns ??
  (link?.kind === 'service' || link?.kind === 'stack' ? toStackResources(link.kind, link.name) : null)

/** The `mutedUntil` value that mutes an alert until it is resolved. */
export const UNTIL_RESOLVED = '9999-12-31T00:00:00.000Z'

export const isOpenAndUnmuted = ({ endedAt, mutedUntil }: Alert, now: number): boolean =>
  endedAt === null && (mutedUntil === null || Date.parse(mutedUntil) <= now)

/** How long the problem itself lasted, such as `12 min`. */
export function formatAlertDuration({ since, endedAt, period }: Alert): string {
  const ms = Date.parse(period?.to ?? endedAt ?? since) - Date.parse(period?.from ?? since)
  return ms < 2 * DAY_MS ? formatRoughDuration(ms) : `${Math.round(ms / DAY_MS)} d`
}
