import type { Handlers } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { ChannelDraft } from '../../../shared/model/alert.ts'
import type { AppDeps } from '../../core/deps.ts'
import type { Alerts } from './alerts.ts'
import { withRule, type AlertBook } from './alertBook.ts'
import { previewRule, type PreviewParts } from './preview.ts'
import type { Metrics } from '../metrics/index.ts'

export const alertsHandlers = (
  alerts: Alerts,
  book: AlertBook,
  metrics: Pick<Metrics, 'past'>,
  confirm: AppDeps['confirm'],
): Handlers['alerts'] => {
  /** A command channel lets the UI run code on this computer, so the user must confirm it. @throws AppError `cancelled` */
  async function allowed({ kind, target }: Pick<ChannelDraft, 'kind' | 'target'>): Promise<void> {
    if (kind !== 'command' || confirm === undefined) return
    const question = 'Run this command on this computer when an alert fires or resolves?'
    if (!(await confirm(question, target, 'Allow')))
      throw new AppError('cancelled', 'The command was not allowed.')
  }
  return {
    watch: ({ connectionId }, { signal }) => alerts.watch(connectionId, signal),
    news: (_, { signal }) => alerts.news(signal),
    rules: async () => alerts.rules(),
    preview: async ({ connectionId, rule }, { signal }) => {
      const cluster = alerts.cluster(connectionId)
      const past: PreviewParts['past'] = (subject, range) =>
        metrics.past(connectionId, subject, range, signal)
      return await previewRule(rule, { book, cluster, past }, Date.now())
    },
    saveRule: async (rule) => book.change((before) => ({ ...before, rules: withRule(before.rules, rule) })),
    removeRule: async ({ id }) =>
      book.change((before) => ({ ...before, rules: before.rules.filter((rule) => rule.id !== id) })),
    addChannel: async (draft) => {
      await allowed(draft)
      return await alerts.addChannel(draft)
    },
    changeChannel: async ({ id, to }) => {
      const isSame = book.settings().channels.some((each) => each.id === id && each.target === to.target)
      if (!isSame) await allowed(to)
      await alerts.changeChannel(id, to)
    },
    removeChannel: async ({ id }) => alerts.removeChannel(id),
    setQuietHours: async ({ id, quiet }) => alerts.setQuietHours(id, quiet),
    testChannel: async ({ id }) => ({ detail: await alerts.test(id) }),
    mute: async ({ ids, until }) => book.mute(ids, until),
  }
}
