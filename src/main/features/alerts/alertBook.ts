// Stores alerts, alert rules and channels in the database, which the desktop app and the web server share.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import {
  alert,
  alertChannel,
  alertRule,
  NO_CLUSTER,
  type Alert,
  type AlertRule,
} from '../../../shared/model/alert.ts'
import { inStore } from '../../core/store/database.ts'
import { firstOffered, startingRules } from './startingRules.ts'

const settings = z.object({
  rules: z.array(alertRule),
  /** Webhook URLs are secrets and are stored separately. */
  channels: z.array(alertChannel.omit({ usable: true })),
  /** Ids of the default rules that were already added once, so that a removed rule does not come back. */
  offered: z.array(z.string()).default(firstOffered),
})
export type AlertSettings = Omit<z.infer<typeof settings>, 'offered'>

/** The content of an alert before it is stored. */
export type Found = Pick<Alert, 'ruleName' | 'severity' | 'text' | 'because' | 'remedy' | 'link' | 'concerns'>
const told = alert.pick({
  ruleName: true,
  severity: true,
  text: true,
  because: true,
  remedy: true,
  link: true,
  concerns: true,
})

export interface Lasting {
  /** The same for every alert about the same problem. */
  readonly key: string
  readonly alert: Alert
  /** When each channel was last notified, by channel id. */
  readonly told: Readonly<Record<string, string>>
}

export interface AlertBook {
  settings(): AlertSettings
  change(to: (before: AlertSettings) => AlertSettings): void
  /** Firing alerts by key. */
  lasting(connectionId: string): Map<string, Lasting>
  /** Alerts that were resolved in the last day and whose resolution has not yet reached every channel. */
  ended(connectionId: string, now: number): Lasting[]
  /** Firing and recently resolved alerts, newest first. Includes alerts about Swarmdeck itself. */
  latest(connectionId: string): Alert[]
  /** Alerts that were firing at any time after `since`, oldest first. */
  past(connectionId: string, since: string): { readonly key: string; readonly alert: Alert }[]
  /** Alerts of one rule with a higher id or a later start than `mark`, oldest first. */
  after(connectionId: string, ruleId: string, mark: Pick<Alert, 'id' | 'since'>): Alert[]
  /** Open alerts that are not muted. */
  countOpen(connectionId: string, now: number): number
  /** Across all clusters. 0 if there are no alerts. */
  newestId(): number
  /** Alerts in any cluster that fired or were resolved after `time`. */
  since(time: string): Alert[]
  find(id: number): Alert | undefined
  begin(connectionId: string, key: string, found: Found, now: number): void
  retell(id: number, found: Found): void
  /** @param shouldNotify whether the channels that received the alert also receive its resolution */
  end(id: number, now: number, isNews: boolean): void
  mute(ids: readonly number[], until: string | null): void
  /** Records when a channel was notified. Null records that it has received the resolution. */
  tell(ids: readonly number[], channelId: string, at: string | null): void
}

const row = z
  .object({
    id: z.number(),
    connection_id: z.string().nullable(),
    key: z.string(),
    since: z.string(),
    ended_at: z.string().nullable(),
    muted_until: z.string().nullable(),
    document: z.string(),
    told: z.string(),
  })
  .transform(({ id, connection_id, key, since, ended_at, muted_until, document, told: toldAt }) => ({
    key,
    told: z.record(z.string(), z.string()).parse(JSON.parse(toldAt)),
    alert: {
      ...told.parse(JSON.parse(document)),
      id,
      connectionId: connection_id ?? NO_CLUSTER,
      since,
      endedAt: ended_at,
      mutedUntil: muted_until,
    } satisfies Alert,
  }))

/** NO_CLUSTER is stored as NULL. */
const OF_CLUSTER = "connection_id IS nullif(?, '')"
const mostEnded = 200
const keptFor = 30
const dayMs = 24 * 3_600_000

export function alertBook(database: DatabaseSync): AlertBook {
  const read = (rest: string, ...values: (string | number)[]): z.infer<typeof row>[] =>
    inStore('read the alerts', () =>
      database
        .prepare(`SELECT * FROM alerts WHERE ${rest}`)
        .all(...values)
        .map((each) => row.parse(each)),
    )
  const write = (statement: string, ...values: (string | number | null)[]): number =>
    inStore('save the alerts', () => Number(database.prepare(statement).run(...values).lastInsertRowid))
  const alerts = (rows: readonly z.infer<typeof row>[]): Alert[] => rows.map((each) => each.alert)
  const present = (): AlertSettings =>
    inStore('read the alert rules', () => {
      const kept = database.prepare('SELECT document FROM alert_settings').get()
      if (kept === undefined) return { rules: startingRules, channels: [] }
      const { rules, channels, offered } = settings.parse(
        JSON.parse(z.object({ document: z.string() }).parse(kept).document),
      )
      const toldOfAll = channels
        .map(({ id }) => id)
        .filter((id) => rules.every((rule) => rule.channels.includes(id)))
      const fresh = startingRules.filter(({ id }) => !offered.includes(id))
      return { rules: [...rules, ...fresh.map((rule) => ({ ...rule, channels: toldOfAll }))], channels }
    })
  return {
    settings: present,
    change: (to) =>
      void write(
        'INSERT OR REPLACE INTO alert_settings (id, document) VALUES (1, ?)',
        JSON.stringify({ ...to(present()), offered: startingRules.map(({ id }) => id) }),
      ),
    lasting: (connectionId) =>
      new Map(read(`${OF_CLUSTER} AND ended_at IS NULL`, connectionId).map((each) => [each.key, each])),
    ended: (connectionId, now) =>
      read(
        `${OF_CLUSTER} AND ended_at > ? AND told <> '{}' AND document ->> 'endIsNews'`,
        connectionId,
        new Date(now - dayMs).toISOString(),
      ),
    latest: (connectionId) =>
      alerts([
        ...read(
          '(connection_id = ? OR connection_id IS NULL) AND ended_at IS NULL ORDER BY id DESC',
          connectionId,
        ),
        ...read(
          `(connection_id = ? OR connection_id IS NULL) AND ended_at IS NOT NULL ORDER BY ended_at DESC LIMIT ${mostEnded}`,
          connectionId,
        ),
      ]),
    past: (connectionId, since) =>
      read(`${OF_CLUSTER} AND (ended_at IS NULL OR ended_at > ?) ORDER BY id`, connectionId, since),
    after: (connectionId, ruleId, { id, since }) =>
      alerts(
        read(
          "(connection_id = ? OR connection_id IS NULL) AND instr(key || ' ', ?) = 1 AND (id > ? OR since > ?) ORDER BY id",
          connectionId,
          `${ruleId} `,
          id,
          since,
        ),
      ),
    countOpen: (connectionId, now) =>
      inStore('count the alerts', () =>
        Number(
          database
            .prepare(
              `SELECT count(*) AS count FROM alerts
               WHERE ${OF_CLUSTER} AND ended_at IS NULL AND (muted_until IS NULL OR muted_until <= ?)`,
            )
            .get(connectionId, new Date(now).toISOString())?.['count'],
        ),
      ),
    newestId: () => read('TRUE ORDER BY id DESC LIMIT 1')[0]?.alert.id ?? 0,
    since: (time) =>
      alerts(read("since > ?1 OR (ended_at > ?1 AND document ->> 'endIsNews') ORDER BY id", time)),
    find: (id) => alerts(read('id = ?', id))[0],
    begin: (connectionId, key, found, now) =>
      void write(
        "INSERT INTO alerts (connection_id, key, since, document) VALUES (nullif(?, ''), ?, ?, ?)",
        connectionId,
        key,
        new Date(now).toISOString(),
        JSON.stringify(found),
      ),
    retell: (id, found) =>
      void write('UPDATE alerts SET document = ? WHERE id = ?', JSON.stringify(found), id),
    end: (id, now, isNews) => {
      const at = new Date(now).toISOString()
      write(
        "UPDATE alerts SET ended_at = ?, document = json_set(document, '$.endIsNews', ?) WHERE id = ?",
        at,
        Number(isNews),
        id,
      )
      write('DELETE FROM alerts WHERE ended_at < ?', new Date(now - keptFor * dayMs).toISOString())
    },
    mute: (ids, until) => {
      for (const id of ids) write('UPDATE alerts SET muted_until = ? WHERE id = ?', until, id)
    },
    tell: (ids, channelId, at) => {
      const path = `$."${channelId}"`
      for (const id of ids) {
        if (at === null) write('UPDATE alerts SET told = json_remove(told, ?) WHERE id = ?', path, id)
        else write('UPDATE alerts SET told = json_set(told, ?, ?) WHERE id = ?', path, at, id)
      }
    },
  }
}

export const withRule = (rules: readonly AlertRule[], rule: AlertRule): AlertRule[] =>
  rules.some(({ id }) => id === rule.id)
    ? rules.map((each) => (each.id === rule.id ? rule : each))
    : [...rules, rule]
