// The always-on host's part of a cluster's problems: its outage, its failed work and the alerts that only it has.
import type { ClusterHost } from '#shared/state/clusterHost.ts'
import { describeHostProblem } from '#shared/state/hostProblem.ts'
import type { Problem } from '#shared/state/problem.ts'
import { getProblemKey, HOST_OUTAGE_KEY, UNREACHABLE_KEY } from '../../../alerts/index.ts'
import type { HostLink } from '../hostLink.ts'
import { followHost } from '../hostStreams.ts'
import type { HostAlerts } from './hostAlerts.ts'
import { isOpenOnlyOnHost } from './mergeAlerts.ts'

export type HostProblems = ReturnType<typeof createHostProblems>

export function createHostProblems(link: HostLink, hostAlerts: HostAlerts, signal: AbortSignal) {
  /** By local connection ID. The host's alerts lack the failures whose alert rule is off. */
  const failures = new Map<string, Problem[]>()

  function followFailures(connectionId: string): void {
    failures.set(connectionId, [])
    followHost(
      link,
      {
        connectionId,
        signal,
        remote: (client, remoteId, stop) =>
          client.problems.watch({ connectionId: remoteId }, { signal: stop }),
      },
      (rows) => {
        const failed = (rows ?? [])
          .flatMap(({ problems }) => problems)
          .filter(({ kind }) => kind === 'failure')
        failures.set(
          connectionId,
          failed.map((each) => ({ ...each, host: link.name ?? undefined })),
        )
      },
    )
  }

  function list(connectionId: string) {
    if (link.name === null) return { problems: [], alerts: [] }
    hostAlerts.start()
    if (!failures.has(connectionId)) followFailures(connectionId)
    return {
      problems: [...describeOutage(link.status(connectionId)), ...(failures.get(connectionId) ?? [])],
      alerts: hostAlerts
        .list(connectionId)
        .filter((each) => isOpenOnlyOnHost(each, Date.now()))
        .map(({ row }) => ({ alert: row, key: getProblemKey(row, hostAlerts.copy.rules ?? []) })),
    }
  }

  /** While the host is away, a mute applies only here, and a mute on the host cannot be ended. */
  async function mute(connectionId: string, keys: ReadonlySet<string>, until: string | null): Promise<void> {
    const remoteId = link.remoteId(connectionId)
    const { problems, alerts } = list(connectionId)
    const isMutedThere = [...problems, ...alerts.map(({ alert, key }) => ({ ...alert, key }))].some(
      ({ key, mutedUntil }) => keys.has(key) && mutedUntil !== null,
    )
    if (remoteId === null || (link.session === null && !(until === null && isMutedThere))) return
    await link.use(({ client }) => client.problems.mute({ connectionId: remoteId, ids: [...keys], until }))
  }

  return { list, mute }
}

function describeOutage(host: ClusterHost): Problem[] {
  const outage = describeHostProblem(host)
  if (outage === null) return []
  const isOutdated = host.state === 'outdated'
  return [
    {
      key: isOutdated ? 'host version' : host.state === 'unreachable' ? HOST_OUTAGE_KEY : UNREACHABLE_KEY,
      kind: 'host',
      severity: 'degraded',
      text: `The always-on host ${outage}`,
      because: host.reason,
      remedy: isOutdated
        ? 'It keeps running its rules and backups. Its alerts are not shown here until both run the same version.'
        : 'Its rules, backups and alerts may have stopped.',
      link: null,
      mutedUntil: null,
    },
  ]
}
