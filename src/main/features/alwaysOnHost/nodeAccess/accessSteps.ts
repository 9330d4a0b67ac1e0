// The steps that adding and removing a node run for the always-on host.
import { errorMessage } from '#shared/util/errorMessage.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { HostAccess } from '#core/actions/hostAccess.ts'
import type { WatchedCluster } from './grantNodeAccess.ts'
import { formatRevokeCommand, revokeNodeAccess } from './revokeNodeAccess.ts'

export interface ClusterAccess {
  readonly hostName: string
  /** Throws within seconds if the host is absent. */
  use<T>(task: (cluster: WatchedCluster) => Promise<T>, signal: AbortSignal): Promise<T>
  /** Throws unless the host can reach the nodes afterward. */
  grant(nodeIds: readonly string[], signal: AbortSignal): Promise<void>
}

const GRANT_TITLE = 'Give the always-on host SSH access'
const REVOKE_TIMEOUT_MS = 30_000

export const createAccessSteps = (access: ClusterAccess): HostAccess => ({
  grantTitle: GRANT_TITLE,
  grantStep: (nodeIds, warn) => ({
    title: GRANT_TITLE,
    facts: { machineId: null },
    async *run(_, signal) {
      yield { detail: `Authorizing ${access.hostName}` }
      try {
        await access.grant(nodeIds(), signal)
        return { state: 'done', detail: `${access.hostName} has logged in` }
      } catch (error) {
        if (signal.aborted) return { state: 'stopped' }
        const remedy = `${access.hostName} cannot back up the new nodes until you give it access on the Overview page`
        warn(remedy)
        return { state: 'skipped', detail: `${errorMessage(error)} ${remedy}.` }
      }
    },
  }),
  revokeStep: (server, warn) => ({
    title: `Remove the always-on host’s SSH key from ${server.name}`,
    async *run(_, stop) {
      yield { detail: `Checking whether ${access.hostName} still needs this server` }
      const signal = withTimeout(stop, REVOKE_TIMEOUT_MS)
      let key: string | null = null
      try {
        const detail = await access.use((cluster) => {
          key = cluster.remote.key
          return revokeNodeAccess(cluster, server, signal)
        }, signal)
        return { state: 'done', detail }
      } catch (error) {
        if (stop.aborted) return { state: 'stopped' }
        if (server.isLost === true)
          return {
            state: 'skipped',
            detail: `${server.name} is down. If it returns and has the key, run there: ${formatRevokeCommand(access.hostName, key)}`,
          }
        warn(
          `${access.hostName}’s SSH key was not removed. Unless it still needs that server, run on ${server.name}: ${formatRevokeCommand(access.hostName, key)}`,
        )
        return { state: 'skipped', detail: errorMessage(error) }
      }
    },
  }),
})
