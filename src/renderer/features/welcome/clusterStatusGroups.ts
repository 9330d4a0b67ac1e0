// Groups clusters by status for sorting, filtering and the page headline.
import { assertNever } from '#shared/errors.ts'
import type { ConnectionSummary } from '#shared/state/cluster.ts'
import type { Connection } from '#shared/model/connection.ts'
import { formatPlural } from '#ui/format.ts'
import type { Status } from '#ui/status/status.ts'
import { getClusterStatus, formatStatusCounts } from '#shared/state/connectionStatus.ts'

/** Most severe first. */
export const statusGroups = [
  'Failing',
  'Needs input',
  'Degraded',
  'Connecting',
  'Not connected',
  'Healthy',
] as const
export type StatusGroup = (typeof statusGroups)[number]

export const groupStatus: Readonly<Record<StatusGroup, Status>> = {
  Failing: 'bad',
  'Needs input': 'hold',
  Degraded: 'warn',
  Connecting: 'busy',
  'Not connected': 'idle',
  Healthy: 'ok',
}

export function statusGroupOf(summary: ConnectionSummary): StatusGroup {
  const { status } = getClusterStatus(summary)
  switch (status) {
    case 'bad':
      return 'Failing'
    case 'hold':
      return 'Needs input'
    case 'warn':
      return summary.link.state === 'connected' ? 'Degraded' : 'Needs input'
    case 'busy':
      return 'Connecting'
    case 'ok':
      return 'Healthy'
    default:
      return 'Not connected'
  }
}

export const needsAttention = (summary: ConnectionSummary): boolean =>
  statusGroups.indexOf(statusGroupOf(summary)) < statusGroups.indexOf('Connecting')

/** For example `5 of 20 clusters need attention`. */
export function formatHeadline(summaries: readonly ConnectionSummary[]): string {
  const unhealthyCount = summaries.filter(needsAttention).length
  const all = formatPlural(summaries.length, 'cluster')
  if (unhealthyCount > 0)
    return `${unhealthyCount} of ${all} ${unhealthyCount === 1 ? 'needs' : 'need'} attention`
  if (summaries.every((summary) => statusGroupOf(summary) === 'Healthy'))
    return summaries.length === 2 ? 'Both clusters are healthy.' : `All ${all} clusters are healthy.`
  return `No cluster needs attention: ${formatStatusCounts(summaries)}.`
}

/** Describes the connection type for the Connection filter, such as `TLS` or `SSH through bastion`. */
export function describeConnectionType({ endpoint }: Pick<Connection, 'endpoint'>): string {
  switch (endpoint.kind) {
    case 'ssh':
      return endpoint.jump.length === 0 ? 'SSH' : `SSH through ${endpoint.jump.at(-1)?.host}`
    case 'tls':
      return 'TLS'
    case 'local':
      return 'This computer'
    case 'demo':
      return 'Demo'
  }
  return assertNever(endpoint)
}
