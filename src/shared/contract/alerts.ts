// All clusters share one set of alert rules and channels. Only one Swarmdeck process evaluates them at a time.
import { z } from 'zod'
import { canSeeCluster, type Access } from '../access/access.ts'
import {
  alert,
  alertChannel,
  alertResources,
  alertRule,
  channelChange,
  channelDraft,
  quietHours,
  rulePreview,
} from '../state/alert.ts'
import { botToken } from '../state/channelEndpoint.ts'
import { activitySearch, onConnection } from './cluster.ts'
import { command, query, stream } from './defineMethod.ts'
import { toStackResources } from '../access/stackScope.ts'

/** A command and its output can contain credentials, so they are only for callers who may edit the channel. */
export const mayReadChannelCommands = ({ role, clusters }: Access): boolean =>
  role === 'admin' && clusters === null

export const alertsContract = {
  /** A cluster's open and recently resolved alerts, newest first. Emits on every change. */
  watch: stream('latest', onConnection, z.array(alert), {
    // Alerts about Swarmdeck itself can reveal other hosts, so they are hidden from tokens that are limited
    // to specific clusters.
    show: (all, access) => all.filter(({ connectionId }) => canSeeCluster(access, connectionId)),
    stacks: {
      show: (all, scope) => all.filter((each) => scope.has(each.connectionId, alertResources(each))),
    },
  }),
  /** A cluster's alerts of the last 400 days, newest first. `until` omits the alerts that were raised later. */
  history: query(
    onConnection.extend({
      until: z.iso.datetime().optional(),
      search: activitySearch,
      limit: z.number().int().min(1).max(1000).default(200),
    }),
    z.array(alert),
    {
      stacks: {
        show: (all, scope) => all.filter((each) => scope.has(each.connectionId, alertResources(each))),
      },
    },
  ),
  /**
   * Emits the notification text whenever an alert opens or is resolved on any cluster except the demo.
   * `connectionId` is null for notices about this computer or Swarmdeck itself.
   */
  news: stream(
    'lossless',
    z.void(),
    z.object({
      connectionId: z.string().nullable(),
      title: z.string(),
      body: z.string(),
      /** True if the always-on host raised the alert while the app was closed. */
      isMissed: z.boolean().optional(),
    }),
  ),
  rules: query(
    z.void(),
    z.object({
      rules: z.array(alertRule),
      channels: z.array(alertChannel),
      /** Set if there is an always-on host. `differingRules` has the IDs of the rules that are not the same there. */
      host: z.object({ name: z.string(), differingRules: z.array(z.string()) }).optional(),
    }),
    {
      clusters: 'none',
      show: (all, access) => {
        if (mayReadChannelCommands(access)) return all
        // `page` can be a pasted sign-in link.
        const channels = all.channels.map((each) => ({
          ...each,
          page: '',
          ...(each.kind === 'command' && { target: '' }),
        }))
        return { ...all, channels }
      },
    },
  ),
  /** How often a rule would have fired. The rule does not have to be saved. */
  preview: query(onConnection.extend({ rule: alertRule }), rulePreview),
  /** Creates a rule, or replaces the rule with the same ID. */
  saveRule: command(alertRule, z.void()),
  removeRule: command(z.object({ id: z.string() }), z.void()),
  addChannel: command(channelDraft, alertChannel, { role: 'admin' }),
  /**
   * Updates a notification channel. Its alert rules change only if `to.rules` is set. Throws AppError
   * `engine.notFound` if the channel does not exist.
   */
  changeChannel: command(z.object({ id: z.string(), to: channelChange }), z.void(), { role: 'admin' }),
  /** Also removes the channel from all rules. */
  removeChannel: command(z.object({ id: z.string() }), z.void(), { role: 'admin' }),
  /** Null turns quiet hours off. */
  setQuietHours: command(z.object({ id: z.string(), quiet: quietHours.nullable() }), z.void(), {
    role: 'admin',
  }),
  /** Sends a test message and returns the response. Throws AppError `alert.undelivered` if sending fails. */
  testChannel: command(z.object({ id: z.string() }), z.object({ detail: z.string() })),
  /** The chats that have written to a Telegram bot, or added it, in the last 24 hours. */
  findTelegramChats: command(
    z.object({ token: botToken }),
    z.array(z.object({ id: z.string(), name: z.string() })),
    { role: 'admin' },
  ),
  /** Pass `until: null` to unmute. */
  mute: command(z.object({ ids: z.array(z.number().int()), until: z.iso.datetime().nullable() }), z.void(), {
    needs: ({ ids }, find) => find('alert', ids),
    stacks: { about: ({ ids }) => toStackResources('alert', ...ids.map(String)) },
  }),
}
