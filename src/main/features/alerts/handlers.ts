import { mayReadChannelCommands } from '#shared/contract/alerts.ts'
import type { Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { createActivityMatcher } from '#shared/state/activityText.ts'
import { alertResources, type Alert, type ChannelDraft } from '#shared/state/alert.ts'
import type { AppDeps } from '#core/deps.ts'
import type { Alerts } from './alerts.ts'
import { upsertRule, type AlertStore } from './alertStore.ts'
import type { AuditMutes } from './auditMutes.ts'
import { findTelegramChats } from './channels/telegram.ts'
import { previewRule, type PreviewDeps } from './previewRule.ts'
import type { Metrics } from '../metrics/index.ts'

export const alertsHandlers = (
  alerts: Alerts,
  alertStore: AlertStore,
  metrics: Pick<Metrics, 'charts'>,
  auditMutes: AuditMutes,
  { confirm, fetch: fetchUrl = fetch }: Pick<AppDeps, 'confirm' | 'fetch'>,
): Handlers['alerts'] => {
  /**
   * Asks the user to confirm a "command" notification channel, because it runs a shell command on this
   * computer.
   * @throws AppError `cancelled` if the user declines
   */
  async function confirmCommand(draft: ChannelDraft): Promise<void> {
    if (draft.kind !== 'command' || confirm === undefined) return
    const question = 'Run this command on this computer when an alert fires or resolves?'
    if (!(await confirm(question, draft.target, 'Allow')))
      throw new AppError('cancelled', 'Permission to run the command was declined.')
  }
  return {
    watch: ({ connectionId }, { signal }) => alerts.watch(connectionId, signal),
    history: async ({ connectionId, search, ...filter }, { caller: { access } }) => {
      const { hasAlert } = createActivityMatcher(search)
      // Other stacks' alerts must not use up the limit.
      const matches = (each: Alert): boolean =>
        hasAlert(each) && (access?.stacks?.has(connectionId, alertResources(each)) ?? true)
      return alertStore.search(connectionId, { ...filter, matches })
    },
    news: (_, { signal }) => alerts.watchNotifications(signal),
    rules: async () => alerts.rules(),
    preview: async ({ connectionId, rule }, { signal }) => {
      const cluster = alerts.cluster(connectionId)
      const readHistory: PreviewDeps['readHistory'] = (subject, range) =>
        metrics.charts(connectionId, subject, range, signal)
      return await previewRule(rule, { alertStore, cluster, readHistory }, Date.now())
    },
    saveRule: async (rule) =>
      alertStore.updateSettings((before) => ({ ...before, rules: upsertRule(before.rules, rule) })),
    removeRule: async ({ id }) =>
      alertStore.updateSettings((before) => ({
        ...before,
        rules: before.rules.filter((rule) => rule.id !== id),
      })),
    addChannel: async (draft) => {
      await confirmCommand(draft)
      return await alerts.addChannel(draft)
    },
    changeChannel: async ({ id, to }) => {
      const isSame = alertStore
        .settings()
        .channels.some((each) => each.id === id && to.kind === 'command' && each.target === to.target)
      if (!isSame) await confirmCommand(to)
      await alerts.changeChannel(id, to)
    },
    removeChannel: async ({ id }) => alerts.removeChannel(id),
    setQuietHours: async ({ id, quiet }) => alerts.setQuietHours(id, quiet),
    testChannel: async ({ id }, { caller: { access } }) => {
      const isCommand = alertStore
        .settings()
        .channels.some((each) => each.id === id && each.kind === 'command')
      if (!isCommand || access === undefined || mayReadChannelCommands(access))
        return { detail: await alerts.test(id) }
      await alerts.test(id).catch(() => {
        throw new AppError('alert.undelivered', 'The command failed.', {
          hint: 'To see its output, send a test as an admin.',
        })
      })
      return { detail: 'The command succeeded.' }
    },
    findTelegramChats: ({ token }) => findTelegramChats(token, fetchUrl),
    mute: async ({ ids, until }, { caller }) => {
      alertStore.mute(ids, until)
      auditMutes(
        ids.flatMap((id) => alertStore.find(id) ?? []),
        until,
        caller,
      )
    },
  }
}
