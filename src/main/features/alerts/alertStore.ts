// Stores alerts, alert rules and channels in the database. The desktop app and the browser host share this
// database.
import type { DatabaseSync } from 'node:sqlite'
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import {
  alert,
  alertChannel,
  alertRule,
  NO_CLUSTER,
  type Alert,
  type AlertRule,
} from '#shared/state/alert.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { withStoreErrors } from '#core/store/database.ts'
import { defaultAlertRules, receivesNewRule } from './defaultRules.ts'
import { parseAlertKey } from './problemKey.ts'

const settings = z.object({
  rules: z.array(alertRule),
  /** Credentials, which include webhook URLs, are stored separately. */
  channels: z.array(alertChannel.omit({ usable: true })),
  /** The IDs of the default rules added so far. Each is added only once, so a deleted rule stays deleted. */
  offered: z.array(z.string()),
})
export type AlertSettings = Omit<z.infer<typeof settings>, 'offered'>

/** The content of an alert before it is stored. */
export type AlertDetails = Pick<
  Alert,
  | 'ruleName'
  | 'severity'
  | 'text'
  | 'because'
  | 'evidence'
  | 'remedy'
  | 'link'
  | 'concerns'
  | 'impact'
  | 'period'
>
const alertDetails = alert.pick({
  ruleName: true,
  severity: true,
  text: true,
  because: true,
  evidence: true,
  remedy: true,
  link: true,
  concerns: true,
  impact: true,
  period: true,
  heldUntil: true,
  resolvedAt: true,
})

const sentAlerts = z.record(z.string(), z.array(alert.pick({ ruleName: true, since: true })))
const alertDocument = alertDetails.extend({
  sentAs: sentAlerts.optional(),
  isUnconfirmed: z.boolean().optional(),
})

/** Marks a channel that has not received an alert yet. If the alert ends first, it gets one late message. */
export const QUEUED = ''

export interface StoredAlert {
  /** Identifies the problem. Repeated alerts about one problem share a key. */
  readonly key: string
  readonly alert: Alert
  /** When each channel was last notified, or `QUEUED`, by channel id. */
  readonly told: Readonly<Record<string, string>>
  /** The earlier alerts that this alert continues, as each channel received them, by channel id. */
  readonly sentAs?: z.infer<typeof sentAlerts> | undefined
  /** The alert ended without an observed recovery, so a later recovery still sends "Resolved". */
  readonly isUnconfirmed?: boolean | undefined
}

interface AlertFilter {
  readonly until?: string | undefined
  readonly limit: number
  readonly matches: (alert: Alert) => boolean
}

export interface AlertStore {
  settings(): AlertSettings
  updateSettings(update: (before: AlertSettings) => AlertSettings): void
  /** Returns the firing alerts, indexed by alert key. */
  listFiring(connectionId: string): Map<string, StoredAlert>
  /**
   * Returns the alerts that were resolved in the last week and whose "resolved" message has not yet reached
   * every channel, even if it is held.
   */
  listPendingResolved(connectionId: string, now: number): StoredAlert[]
  /** Returns the ended alerts whose "resolved" message has been held for long enough, or awaits a recovery. */
  listHeld(connectionId: string, now: number): StoredAlert[]
  /** Firing and recently resolved alerts, newest first. Includes alerts about Swarmdeck itself. */
  listRecent(connectionId: string): Alert[]
  /** Alerts that were firing at any time after `since`, oldest first. */
  listHistory(connectionId: string, since: string): { readonly key: string; readonly alert: Alert }[]
  /** A cluster's alerts that began until `until` and pass `matches`, newest first. */
  search(connectionId: string, filter: AlertFilter): Alert[]
  /** Returns one rule's alerts that have a higher ID or a later start time than `cursor`, oldest first. */
  listAfter(connectionId: string, ruleId: string, cursor: Pick<Alert, 'id' | 'since'>): Alert[]
  /** Counts the firing alerts that are not muted. */
  countOpen(connectionId: string, now: number): number
  /** The highest alert id across all clusters, or 0 if there are no alerts. */
  newestId(): number
  /** Alerts in any cluster that fired or were resolved after `time`, unless their message is held. */
  listChangedSince(time: string): Alert[]
  find(id: number): Alert | undefined
  create(connectionId: string, key: string, details: AlertDetails, now: number, mutedUntil?: string): number
  /** Adds an alert from another store, under a new ID. */
  adopt(stored: StoredAlert): void
  updateDetails(id: number, details: AlertDetails): void
  /** @param hasRecovered true to send a "resolved" message to the channels that received the alert */
  resolve(id: number, now: number, hasRecovered: boolean, holdMs?: number, period?: Alert['period']): void
  /** Lets a held "resolved" message be sent. */
  release(id: number, now: number): void
  /** Cancels the held "resolved" message of `endedId`. Its channels count as notified of `openId` instead. */
  continueAlert(endedId: number, openId: number, heldUntil: number): void
  mute(ids: readonly number[], until: string | null): void
  /**
   * Records when a channel was notified of these alerts. After the "resolved" message has been sent, pass
   * null for `at` to clear the record.
   */
  markNotified(ids: readonly number[], channelId: string, at: string | null): void
}

const row = z
  .object({
    id: z.number(),
    connection_id: z.string().nullable(),
    key: z.string(),
    since: z.string(),
    ended_at: z.string().nullable(),
    muted_until: z.string().nullable(),
    document: z.string().transform((text) => alertDocument.parse(JSON.parse(text))),
    told: z.string(),
  })
  .transform(
    ({
      id,
      connection_id,
      key,
      since,
      ended_at,
      muted_until,
      document: { sentAs, isUnconfirmed, ...details },
      told: notifiedAt,
    }) => ({
      key,
      sentAs,
      isUnconfirmed,
      told: z.record(z.string(), z.string()).parse(JSON.parse(notifiedAt)),
      alert: {
        resolvedAt: null,
        ...details,
        id,
        connectionId: connection_id ?? NO_CLUSTER,
        key,
        ruleId: parseAlertKey(key).ruleId,
        since,
        endedAt: ended_at,
        mutedUntil: muted_until,
      } satisfies Alert,
    }),
  )

/** An SQL condition that matches one cluster's alerts. NO_CLUSTER (an empty string) is stored as NULL. */
const OF_CLUSTER = "connection_id IS nullif(?, '')"
/** With a plain OR, SQLite would read the whole table. A `+` before a column keeps it from choosing another index. */
const OPEN_OR_ENDED_AFTER =
  'id IN (SELECT id FROM alerts WHERE ended_at IS NULL UNION ALL SELECT id FROM alerts WHERE ended_at > ?)'
const MAX_RESOLVED_ALERTS = 200
/** Reads only the end of an index, however many alerts a cluster has. */
const LATEST_RESOLVED = `SELECT id FROM (SELECT id FROM alerts
  WHERE ${OF_CLUSTER} AND ended_at IS NOT NULL ORDER BY ended_at DESC LIMIT ${MAX_RESOLVED_ALERTS})`
const RETENTION_DAYS = 400
/** An alert that ended longer ago appears only in Activity, and is no longer announced as resolved. */
const RECENT_MS = 30 * DAY_MS

const toIso = (time: number): string => new Date(time).toISOString()

const serializeSettings = (value: AlertSettings): string =>
  JSON.stringify({ ...value, offered: defaultAlertRules.map(({ id }) => id) })

function mergeSentAlerts(all: readonly StoredAlert[]): StoredAlert['sentAs'] {
  const merged: z.infer<typeof sentAlerts> = {}
  for (const {
    alert: { ruleName, since },
    told,
    sentAs,
  } of all)
    for (const [channelId, at] of Object.entries(told))
      for (const sent of sentAs?.[channelId] ?? (at === QUEUED ? [] : [{ ruleName, since }])) {
        const list = (merged[channelId] ??= [])
        if (!list.some((each) => isDeepStrictEqual(each, sent))) list.push(sent)
      }
  return merged
}

export function createAlertStore(database: DatabaseSync, firstId = 1): AlertStore {
  const read = (condition: string, ...values: (string | number)[]): z.infer<typeof row>[] =>
    withStoreErrors('read the alerts', () =>
      database
        .prepare(`SELECT * FROM alerts WHERE ${condition}`)
        .all(...values)
        .map((each) => row.parse(each)),
    )
  const write = (statement: string, ...values: (string | number | null)[]): number =>
    withStoreErrors('save the alerts', () =>
      Number(database.prepare(statement).run(...values).lastInsertRowid),
    )
  /** Null removes a field. */
  const patch = (
    id: number,
    fields: { heldUntil: string | null; resolvedAt?: string } & Pick<StoredAlert, 'sentAs'>,
  ): void =>
    void write(
      'UPDATE alerts SET document = json_patch(document, ?) WHERE id = ?',
      JSON.stringify(fields),
      id,
    )
  const alerts = (rows: readonly z.infer<typeof row>[]): Alert[] => rows.map((each) => each.alert)
  write(
    'INSERT OR IGNORE INTO alert_settings (id, document) VALUES (1, ?)',
    serializeSettings({ rules: defaultAlertRules, channels: [] }),
  )
  const readSettings = (): AlertSettings =>
    withStoreErrors('read the alert rules', () => {
      const stored = database.prepare('SELECT document FROM alert_settings').get()
      const { rules, channels, offered } = settings.parse(
        JSON.parse(z.object({ document: z.string() }).parse(stored).document),
      )
      const newDefaults = defaultAlertRules.filter(({ id }) => !offered.includes(id))
      const subscribe = (added: AlertRule): AlertRule => ({
        ...added,
        channels: channels.map(({ id }) => id).filter((id) => receivesNewRule(id, added, rules)),
      })
      return {
        rules: [...rules, ...newDefaults.map(subscribe)],
        channels,
      }
    })
  return {
    settings: readSettings,
    updateSettings: (update) =>
      void write(
        'INSERT OR REPLACE INTO alert_settings (id, document) VALUES (1, ?)',
        serializeSettings(update(readSettings())),
      ),
    listFiring: (connectionId) =>
      new Map(read(`${OF_CLUSTER} AND ended_at IS NULL`, connectionId).map((each) => [each.key, each])),
    listPendingResolved: (connectionId, now) =>
      read(
        `${OF_CLUSTER} AND ended_at > ? AND told <> '{}'
         AND ifnull(document ->> 'resolvedAt', document ->> 'heldUntil') IS NOT NULL`,
        connectionId,
        toIso(now - 7 * DAY_MS),
      ),
    listHeld: (connectionId, now) =>
      read(
        `${OF_CLUSTER} AND ended_at > ? AND (document ->> 'heldUntil' <= ?
         OR (told <> '{}' AND document ->> 'isUnconfirmed' AND document ->> 'resolvedAt' IS NULL))`,
        connectionId,
        toIso(now - 7 * DAY_MS),
        toIso(now),
      ),
    listRecent: (connectionId) =>
      alerts([
        ...read(
          '(connection_id = ? OR connection_id IS NULL) AND ended_at IS NULL ORDER BY id DESC',
          connectionId,
        ),
        ...read(
          `id IN (${LATEST_RESOLVED} UNION ALL ${LATEST_RESOLVED}) AND +ended_at > ?
           ORDER BY ended_at DESC LIMIT ${MAX_RESOLVED_ALERTS}`,
          connectionId,
          NO_CLUSTER,
          toIso(Date.now() - RECENT_MS),
        ),
      ]),
    listHistory: (connectionId, since) =>
      read(`${OPEN_OR_ENDED_AFTER} AND +${OF_CLUSTER} ORDER BY id`, since, connectionId),
    search: (connectionId, { until, limit, matches }) =>
      withStoreErrors('read the alerts', () =>
        database
          .prepare(
            `SELECT * FROM alerts INDEXED BY alerts_by_start WHERE ${OF_CLUSTER} AND since <= ? ORDER BY since DESC`,
          )
          .iterate(connectionId, until === undefined ? '9' : toIso(Date.parse(until)))
          .map((each): Alert => row.parse(each).alert)
          .filter(matches)
          .take(limit)
          .toArray(),
      ),
    listAfter: (connectionId, ruleId, { id, since }) =>
      alerts(
        read(
          `(+connection_id = ? OR +connection_id IS NULL) AND instr(key || ' ', ?) = 1
           AND id IN (SELECT id FROM alerts WHERE id > ? UNION ALL SELECT id FROM alerts WHERE since > ?) ORDER BY id`,
          connectionId,
          `${ruleId} `,
          id,
          since,
        ),
      ),
    countOpen: (connectionId, now) =>
      withStoreErrors('count the alerts', () =>
        Number(
          database
            .prepare(
              `SELECT count(*) AS count FROM alerts
               WHERE ${OF_CLUSTER} AND ended_at IS NULL AND (muted_until IS NULL OR muted_until <= ?)`,
            )
            .get(connectionId, toIso(now))?.['count'],
        ),
      ),
    newestId: () => read('TRUE ORDER BY id DESC LIMIT 1')[0]?.alert.id ?? 0,
    listChangedSince: (time) =>
      alerts(
        read(
          `${OPEN_OR_ENDED_AFTER} AND (since > ? AND ended_at IS NULL AND document ->> 'heldUntil' IS NULL
           OR document ->> 'resolvedAt' > ?) ORDER BY id`,
          toIso(Date.parse(time) - RECENT_MS),
          time,
          time,
        ),
      ),
    find: (id) => alerts(read('id = ?', id))[0],
    create: (connectionId, key, details, now, mutedUntil) =>
      write(
        `INSERT INTO alerts (id, connection_id, key, since, document, muted_until)
         VALUES (ifnull((SELECT max(id) FROM alerts) + 1, ?), nullif(?, ''), ?, ?, ?, ?)`,
        firstId,
        connectionId,
        key,
        toIso(now),
        JSON.stringify(details),
        mutedUntil ?? null,
      ),
    adopt: ({ key, alert: adopted, told, sentAs }) =>
      void write(
        `INSERT INTO alerts (connection_id, key, since, ended_at, muted_until, document, told)
         VALUES (nullif(?, ''), ?, ?, ?, ?, ?, ?)`,
        adopted.connectionId,
        key,
        adopted.since,
        adopted.endedAt,
        adopted.mutedUntil,
        JSON.stringify(alertDocument.parse({ ...adopted, sentAs })),
        JSON.stringify(told),
      ),
    updateDetails: (id, details) =>
      void write(
        `UPDATE alerts SET document = json_patch(?,
         json_object('heldUntil', document ->> 'heldUntil', 'sentAs', document -> 'sentAs',
         'period', document -> 'period')) WHERE id = ?`,
        JSON.stringify(details),
        id,
      ),
    release: (id, now) => patch(id, { heldUntil: null, resolvedAt: toIso(now) }),
    continueAlert: (endedId, openId, heldUntil) => {
      const sentAs = mergeSentAlerts(read('id IN (?, ?)', endedId, openId))
      write(
        'UPDATE alerts SET told = json_patch(told, (SELECT told FROM alerts WHERE id = ?)) WHERE id = ?',
        endedId,
        openId,
      )
      patch(openId, { heldUntil: toIso(heldUntil), sentAs })
      patch(endedId, { heldUntil: null })
    },
    resolve: (id, now, hasRecovered, holdMs = 0, period) => {
      const news = holdMs === 0 ? { resolvedAt: toIso(now) } : { heldUntil: toIso(now + holdMs) }
      write(
        'UPDATE alerts SET ended_at = ?, document = json_patch(document, ?) WHERE id = ?',
        toIso(now),
        JSON.stringify({ heldUntil: null, period, ...(hasRecovered ? news : { isUnconfirmed: true }) }),
        id,
      )
      write('DELETE FROM alerts WHERE ended_at < ?', toIso(now - RETENTION_DAYS * DAY_MS))
    },
    mute: (ids, until) => {
      for (const id of ids) write('UPDATE alerts SET muted_until = ? WHERE id = ?', until, id)
    },
    markNotified: (ids, channelId, at) => {
      const path = `$."${channelId}"`
      for (const id of ids) {
        if (at === null) write('UPDATE alerts SET told = json_remove(told, ?) WHERE id = ?', path, id)
        else write('UPDATE alerts SET told = json_set(told, ?, ?) WHERE id = ?', path, at, id)
      }
    },
  }
}

export const upsertRule = (rules: readonly AlertRule[], rule: AlertRule): AlertRule[] =>
  rules.some(({ id }) => id === rule.id)
    ? rules.map((each) => (each.id === rule.id ? rule : each))
    : [...rules, rule]
