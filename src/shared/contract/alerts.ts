// Alerts: one set of rules and channels for all clusters, watched by one program at a time.
import { z } from 'zod'
import { maySee } from '../access/access.ts'
import {
  alert,
  alertChannel,
  alerted,
  alertRule,
  channelChange,
  channelDraft,
  quietHours,
  rulePreview,
} from '../model/alert.ts'
import { onConnection } from './cluster.ts'
import { command, query, stream } from './define.ts'
import { parts } from '../access/stackParts.ts'

export const alertsContract = {
  /** Those of a cluster that last, and the latest that ended; newest first. Again with each change. */
  watch: stream('latest', onConnection, z.array(alert), {
    // Alerts about Swarmdeck itself name hosts that a token for some clusters cannot otherwise see, and it cannot mute them.
    show: (all, access) => all.filter(({ connectionId }) => maySee(access, connectionId)),
    stacks: { show: (all, own) => all.filter((each) => own.has(each.connectionId, alerted(each))) },
  }),
  /**
   * What began or ended on any cluster but the demo from now on, in words for a notification.
   * `connectionId` is null for notices about this computer or Swarmdeck itself.
   */
  news: stream(
    'lossless',
    z.void(),
    z.object({ connectionId: z.string().nullable(), title: z.string(), body: z.string() }),
  ),
  rules: query(z.void(), z.object({ rules: z.array(alertRule), channels: z.array(alertChannel) }), {
    clusters: 'none',
  }),
  /** How often it would have fired, saved or not. */
  preview: query(onConnection.extend({ rule: alertRule }), rulePreview),
  /** Adds it, or puts it in the place of the one with its id. */
  saveRule: command(alertRule, z.void()),
  removeRule: command(z.object({ id: z.string() }), z.void()),
  addChannel: command(channelDraft, alertChannel, { role: 'admin' }),
  /** It keeps its place in the rules, unless others are given. Errors: `engine.notFound` */
  changeChannel: command(z.object({ id: z.string(), to: channelChange }), z.void(), { role: 'admin' }),
  /** Rules no longer tell it. */
  removeChannel: command(z.object({ id: z.string() }), z.void(), { role: 'admin' }),
  /** Null: it is told at any time. */
  setQuietHours: command(z.object({ id: z.string(), quiet: quietHours.nullable() }), z.void(), {
    role: 'admin',
  }),
  /** Sends a message that says it is a test. @returns what was answered. Errors: `alert.undelivered` */
  testChannel: command(z.object({ id: z.string() }), z.object({ detail: z.string() })),
  /** Null ends it. */
  mute: command(z.object({ ids: z.array(z.number().int()), until: z.iso.datetime().nullable() }), z.void(), {
    needs: ({ ids }, find) => find('alert', ids),
    stacks: { about: ({ ids }) => parts('alert', ...ids.map(String)) },
  }),
}
