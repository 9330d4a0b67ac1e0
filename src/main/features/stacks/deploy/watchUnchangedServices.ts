// Verifies the services that a deploy leaves unchanged. Otherwise, repeating a failed deploy would succeed.
import type { ProgressPoller } from '#core/actions/progressPoller.ts'
import { formatList } from '#core/actions/previewText.ts'
import { createBatchReader, followUnchanged, watchServiceUpdate } from '#core/actions/watchServiceUpdate.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import { joinEvidence } from '#shared/state/operation.ts'

/** Polls until all services run or one fails. Returns null if no service needs a check. */
export function watchUnchangedServices(
  services: readonly DesiredService[],
  isUnattended: boolean,
): ProgressPoller | null {
  const read = createBatchReader()
  const pending = new Map<string, ProgressPoller>()
  for (const { name, live, changes } of services) {
    if (changes || live === null) continue
    const raw = {
      ID: live.id,
      Version: { Index: live.version },
      Spec: live.spec,
      UpdateStatus: { State: live.status.update },
    }
    const plan = followUnchanged(raw, 'Running', isUnattended)
    if (plan.kind !== 'nothing')
      pending.set(name, watchServiceUpdate(live.id, plan.rollback, { ...plan, read, withEvidence: true }))
  }
  if (pending.size === 0) return null
  return {
    resume: () => {
      for (const poller of pending.values()) poller.resume()
    },
    poll: async (...context) => {
      const polls = [...pending].map(async ([name, poller]) => ({ name, ...(await poller.poll(...context)) }))
      const statuses = await Promise.all(polls)
      for (const { name, state } of statuses) if (state === 'converged') pending.delete(name)
      const open = statuses.filter(({ state }) => state !== 'converged')
      const failed = open.filter(({ state }) => state !== 'running')
      const shown = failed.length > 0 ? failed : open
      return {
        state: shown[0]?.state ?? 'converged',
        progress: null,
        detail: formatList(
          shown.map(({ name, detail }) => `${name}: ${detail}`),
          3,
        ),
        log: open.flatMap(({ name, log }) => log.map((line) => `${name}: ${line}`)),
        evidence: joinEvidence(failed),
        failedServices: failed.map(({ name }) => name),
        // Each service's poller has its own timeout.
        timeoutMs: Infinity,
      }
    },
  }
}
