// Groups clusters by status for sorting, filtering and the page headline.
import { assertNever } from '../../../shared/errors.ts'
import type { ConnectionGlance } from '../../../shared/model/cluster.ts'
import type { Connection } from '../../../shared/model/connection.ts'
import { formatPlural } from '../../ui/format.ts'
import type { Status } from '../../ui/status.ts'
import { glanceStatus, glanceSummary } from '../../../shared/model/connectionStatus.ts'

/** Most severe first. */
export const groups = [
  'Failing',
  'Needs input',
  'Degraded',
  'Connecting',
  'Not connected',
  'Healthy',
] as const
export type Group = (typeof groups)[number]

export const groupStatus: Readonly<Record<Group, Status>> = {
  Failing: 'bad',
  'Needs input': 'hold',
  Degraded: 'warn',
  Connecting: 'busy',
  'Not connected': 'idle',
  Healthy: 'ok',
}

export function groupOf(glance: ConnectionGlance): Group {
  const { status } = glanceStatus(glance)
  switch (status) {
    case 'bad':
      return 'Failing'
    case 'hold':
      return 'Needs input'
    case 'warn':
      return glance.link.state === 'connected' ? 'Degraded' : 'Needs input'
    case 'busy':
      return 'Connecting'
    case 'ok':
      return 'Healthy'
    default:
      return 'Not connected'
  }
}

export const needsAttention = (glance: ConnectionGlance): boolean =>
  groups.indexOf(groupOf(glance)) < groups.indexOf('Connecting')

/** For example `5 of 20 clusters need attention`. */
export function headline(glances: readonly ConnectionGlance[]): string {
  const troubled = glances.filter(needsAttention).length
  const all = formatPlural(glances.length, 'cluster')
  if (troubled > 0) return `${troubled} of ${all} ${troubled === 1 ? 'needs' : 'need'} attention`
  if (glances.every((glance) => groupOf(glance) === 'Healthy')) return `All ${all} are healthy.`
  return `No cluster needs attention: ${glanceSummary(glances)}.`
}

/** Used as a filter value. Clusters behind the same bastion share one. */
export function reachedBy({ endpoint }: Pick<Connection, 'endpoint'>): string {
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
