// The always-on host's outage and failed work. The cluster's health includes neither.
import { useMemo } from 'react'
import { isOpenAndUnmuted, type Alert } from '../../../shared/state/alert.ts'
import type { ClusterHost } from '../../../shared/state/clusterHost.ts'
import { describeHostProblem } from '../../../shared/state/hostProblem.ts'
import { MINUTE_MS } from '../../../shared/util/unitSizes.ts'
import { address } from '../../api/pageUrls.ts'
import { useClusterHost } from '../../api/useClusterHost.ts'
import { formatPlural } from '../../ui/format.ts'
import { useNowSelector } from '../../ui/useNow.ts'
import { getAlertPage } from '../alerts/alertPage.ts'
import { useAlerts } from '../alerts/useAlerts.ts'
import type { Problem } from './problemRows.ts'

const WARNING = { status: 'warn', subject: null, action: null } as const

export function useHostProblems() {
  const host = useClusterHost()
  const now = useNowSelector((at) => at - (at % MINUTE_MS))
  const alerts = useAlerts().value
  return useMemo(() => buildHostProblems(host, alerts ?? [], now), [host, alerts, now])
}

function buildHostProblems(
  host: ClusterHost,
  alerts: readonly Alert[],
  now: number,
): { problems: Problem[]; headline: string | null } {
  const failures = alerts
    .filter((alert) => alert.isHostFailure === true && isOpenAndUnmuted(alert, now))
    .map((alert): Problem => ({
      ...WARNING,
      id: `alert ${alert.id}`,
      text: alert.text,
      details: alert.because === null ? [] : [alert.because],
      page: getAlertPage(alert),
    }))
  const outage = describeHostProblem(host)
  if (outage === null)
    return {
      problems: failures,
      headline: failures.length === 0 ? null : `${formatPlural(failures.length, 'failure')} on ${host.name}`,
    }
  const text = `The always-on host ${outage}`
  const isOutdated = host.state === 'outdated'
  const effect = isOutdated
    ? 'Its alerts are not shown here until both run the same version.'
    : 'Its rules, backups and alerts may have stopped.'
  const page = { label: isOutdated ? 'Update…' : 'Details', to: address.settings }
  const details = [host.reason, effect].filter((each) => each !== null)
  return { problems: [{ ...WARNING, id: 'host', text, details, page }, ...failures], headline: text }
}
