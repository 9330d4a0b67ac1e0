// A stop order is a record in the swarm that tells a forgotten host to stop working for that swarm. It is named after
// the host's connection ID, so it affects neither a colleague's host nor a replacement with the same hostname.
import type { Client } from '#shared/contract/index.ts'
import { firstOf } from '#shared/util/streams.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { Core } from '#core/core.ts'
import {
  createInternalConfig,
  listInternalConfigs,
  removeInternalConfig,
} from '#core/docker/api/internalConfigs.ts'
import { readRules } from '../ruleHandover.ts'

const TIMEOUT_MS = 15_000

/** The IDs of this installation's connection to a swarm, and of the host's. On the host, they are equal. */
export interface ClusterIds {
  readonly localId: string
  readonly remoteId: string
}

export function stopOrder(clusters: Core['clusters'], { localId, remoteId }: ClusterIds) {
  const name = `stop-${remoteId}`
  const connect = async () => {
    const signal = abortAfter(TIMEOUT_MS)
    return { signal, engine: await clusters.engine(localId, signal) }
  }
  const read = async () => {
    const { engine, signal } = await connect()
    return (await listInternalConfigs(engine, [name], signal))[0] ?? null
  }
  return {
    name,
    exists: async (): Promise<boolean> => (await read()) !== null,
    async write(): Promise<void> {
      const { engine, signal } = await connect()
      await createInternalConfig(engine, { name, labels: {} }, signal)
    },
    /**
     * If the order exists, turns off the host's rules and disconnects it, which stops its alerts and auto-deploys.
     * Uses only methods that every release has. Returns false if it must be repeated after a running operation.
     */
    async apply(host: Client): Promise<boolean> {
      const order = await read()
      if (order === null) return true
      const { rules, followsLabels } = await readRules(host, remoteId)
      if (followsLabels) await host.automation.followLabels({ connectionId: remoteId, on: false })
      for (const { id, on, fromLabels } of rules)
        if (on && !fromLabels) await host.automation.change({ id, to: { on: false } })
      // A backup needs the connection to resume the containers that it has paused.
      const { operations } = await firstOf(host.actions.watch())
      if (operations.some((each) => each.connectionId === remoteId && each.state === 'running')) return false
      // The replacement may use the same URL, and these pings would hide its outage.
      const others = (await firstOf(host.connections.watch())).filter(
        ({ connection, glance }) =>
          connection.id !== remoteId && !connection.demo && glance.link.state !== 'idle',
      )
      if (others.length === 0) await host.heartbeat.remove()
      const { engine, signal } = await connect()
      if (!clusters.connection(localId).readOnly) await removeInternalConfig(engine, order.id, signal)
      await host.connections.disconnect({ id: remoteId })
      return true
    },
  }
}
