// Alerts: what is watched for, who is told, and what was found.
import { z } from 'zod'
import { parts, type Part, type Parts } from '../access/stackParts.ts'
import { healthReason } from './cluster.ts'

/** The `connectionId` of alerts about Swarmdeck itself. They are sent once, and listed with every cluster. */
export const NO_CLUSTER = ''

export const alertRule = z.object({
  id: z.string().regex(/^\S{1,64}$/),
  name: z.string().trim().min(1, 'Enter a name.').max(100),
  on: z.boolean(),
  when: z.discriminatedUnion('kind', [
    /** One of these stands in the cluster's health. */
    z.object({ kind: z.literal('finding'), findings: z.array(healthReason.shape.kind).min(1) }),
    /** A node, or a task of a service, uses more than so many percent of it. */
    z.object({
      kind: z.literal('figure'),
      /** Of a service: what one task may use, which is all of its node where it has no limit. */
      of: z.enum(['node', 'service']).default('node'),
      figure: z.enum(['cpu', 'memory', 'disk']),
      over: z.number().min(1, 'Enter 1 to 100.').max(100, 'Enter 1 to 100.'),
    }),
    /** An operation from here failed, a new commit could not be deployed, or what runs by itself failed. */
    z.object({ kind: z.literal('failed'), what: z.enum(['deploy', 'operation', 'automation']) }),
    /** The cluster was connected, and is no longer. */
    z.object({ kind: z.literal('away') }),
    /** About Swarmdeck itself: its always-on host is unreachable, its heartbeat fails, or it was down before this start. */
    z.object({ kind: z.literal('self'), what: z.enum(['host', 'heartbeat', 'downtime']) }),
  ]),
  /** So long it must last before anybody is told. */
  minutes: z.number().int().min(0).max(1440, 'Enter at most 1440 minutes.'),
  /** Names of nodes, services and stacks; all where there are none. */
  only: z.array(z.string().trim().min(1)).max(100),
  /** Ids of those who are told, besides the desktop's own notification. */
  channels: z.array(z.string()),
  /** So often they are reminded while it lasts; 0: never. */
  remindHours: z.number().int().min(0).max(168, 'Enter at most 168 hours.').default(0),
})
export type AlertRule = z.infer<typeof alertRule>

/** How often a rule would have fired on a cluster. */
export const rulePreview = z.object({
  /** In the last 24 hours. */
  day: z.number().int(),
  /** In the last 7 days. */
  week: z.number().int(),
  /** What was counted, as in `past alerts`. */
  basis: z.string(),
  /** Of a rule on figures: the node that would have fired most, over these 7 days; null where nothing was recorded. */
  highest: z
    .object({ name: z.string(), times: z.array(z.number()), percents: z.array(z.number().nullable()) })
    .nullable(),
})
export type RulePreview = z.infer<typeof rulePreview>

const clockTime = z.string().regex(/^([01]\d|2[0-3]):[0-5]\d$/, 'Enter a time, as in 22:00.')
/** Every day, by the clock of the machine that watches. What comes then waits until they are over. */
export const quietHours = z.object({
  from: clockTime,
  to: clockTime,
  exceptCritical: z.boolean().default(true),
})
export type QuietHours = z.infer<typeof quietHours>

export const alertChannel = z.object({
  id: z.string(),
  name: z.string(),
  kind: z.enum(['webhook', 'command']),
  /** A command as it was typed; of a webhook only the host, because its address is a secret. */
  target: z.string(),
  quiet: quietHours.nullable().default(null),
  /** Where Swarmdeck is opened, for a link in its messages; empty: they have none. */
  page: z.string().default(''),
  /** False where the address was not saved, or can no longer be opened: it has to be typed again. */
  usable: z.boolean(),
})
export type AlertChannel = z.infer<typeof alertChannel>

const webAddress = z.url({
  protocol: /^https?$/,
  error: 'Enter an address that begins with https:// or http://.',
})
const channelParts = {
  name: z.string().trim().min(1, 'Enter a name.').max(100),
  page: webAddress.or(z.literal('')).default(''),
  /** Ids of the rules that tell it; null: all. */
  rules: z.array(z.string()).nullable().default(null),
}
const commandLine = z.string().trim().min(1, 'Enter a command.').max(4000)

export const channelDraft = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('webhook'), ...channelParts, target: webAddress, quiet: quietHours.nullish() }),
  z.object({ kind: z.literal('command'), ...channelParts, target: commandLine }),
])
export type ChannelDraft = z.infer<typeof channelDraft>

/** Of a webhook, an empty address leaves the one that is kept. */
export const channelChange = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('webhook'), ...channelParts, target: webAddress.or(z.literal('')) }),
  z.object({ kind: z.literal('command'), ...channelParts, target: commandLine }),
])
export type ChannelChange = z.infer<typeof channelChange>

export const alert = healthReason.pick({ severity: true, text: true, because: true, remedy: true }).extend({
  /** What to open; of a stack, the plan of its newest commit; of backups, their page; of an automation rule, its runs. */
  link: z
    .object({
      kind: z.enum(['node', 'service', 'stack', 'backups', 'rule']),
      id: z.string(),
      name: z.string(),
    })
    .nullable(),
  /** The objects that a failure concerns. Stored with the alert, because its rule may be edited or removed later. */
  concerns: z
    .array(z.object({ kind: z.custom<Part['kind']>((kind) => typeof kind === 'string'), id: z.string() }))
    .readonly()
    .nullish(),
  id: z.number().int(),
  connectionId: z.string(),
  ruleName: z.string(),
  since: z.iso.datetime(),
  /** Null while it lasts. */
  endedAt: z.iso.datetime().nullable(),
  /** Nobody is told before, and it is not counted; null where it is not muted. */
  mutedUntil: z.iso.datetime().nullable(),
})
export type Alert = z.infer<typeof alert>

/** Decides whether a token that is limited to stacks sees the alert. */
export const alerted = ({ link, concerns }: Pick<Alert, 'link' | 'concerns'>): Parts =>
  concerns ?? (link?.kind === 'service' || link?.kind === 'stack' ? parts(link.kind, link.name) : null)

/** Muted until it is over. */
export const untilOver = '9999-12-31T00:00:00.000Z'

/** Whether it counts now. */
export const isLoud = ({ endedAt, mutedUntil }: Alert, now: number): boolean =>
  endedAt === null && (mutedUntil === null || Date.parse(mutedUntil) <= now)
