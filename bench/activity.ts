// Measures the Activity filter on a long history, through the same calls as the page.
import { cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { auditLog } from '#core/store/auditLog.ts'
import { createActivityStore } from '../src/main/features/activity/activityStore.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { testApp } from '#testing/appFixture.ts'
import { startSavedDemo } from './helpers/savedDemo.ts'
import { computeStats, formatTable } from './helpers/stats.ts'

const ENTRIES = 100_000
/** The most events that Swarmdeck keeps. */
const EVENTS = 20_000
const FILTERS = ['otto', 'failed to scale', 'no such words', 'web']

function fillHistory(database: DatabaseSync, connectionId: string, swarmId: string): void {
  const audit = auditLog(database, () => {})
  database.exec('BEGIN')
  for (let index = 0; index < ENTRIES; index++) {
    const [target, replicas] = [`shop_web${index % 200}`, index % 500]
    audit.add({
      connectionId,
      connectionName: 'prod',
      who: index === 0 ? 'otto' : 'a rule',
      via: 'browser',
      what: 'service.scale',
      target,
      text: `scale to ${replicas} replicas`,
      command: `docker service scale ${target}=${replicas}`,
      outcome: index % 5000 === 0 ? 'failed' : 'converged',
      detail: `${replicas} tasks are running after run ${index}`,
    })
  }
  database.exec('COMMIT')
  const events = Array.from({ length: EVENTS }, (_, index) => ({
    id: `event${index}`,
    at: new Date(Date.now() - (index + 1) * 60_000).toISOString(),
    type: 'service' as const,
    action: 'update',
    actorId: 'id',
    actorName: `shop_web${index % 200}`,
    text: `scaled to ${index % 500}`,
    tone: 'busy' as const,
    attributes: { 'replicas.new': String(index % 500) },
  }))
  createActivityStore(database).add(swarmId, events)
}

export async function bench({ rounds = 5 }: { rounds?: number }): Promise<void> {
  const [app, { engine, socket }] = await Promise.all([testApp(), startSavedDemo(1, 1)])
  try {
    const client = localClient(contract, app.handlers, app.context.caller)
    const { id: connectionId } = await client.connections.add({
      name: 'prod',
      endpoint: { kind: 'local', socket },
    })
    await client.cluster.events({ connectionId })
    const database = new DatabaseSync(join(app.home, 'data', 'swarmdeck.db'), { timeout: 5000 })
    fillHistory(database, connectionId, (await client.cluster.info({ connectionId })).swarmId)
    database.close()
    const rows = []
    for (const search of FILTERS) {
      const times: number[] = []
      let count = 0
      for (let round = 0; round < rounds; round++) {
        const input = { connectionId, search, limit: 300 }
        const startedAt = performance.now()
        const lists = await Promise.all([
          client.actions.audit({ ...input, withShared: true }),
          client.cluster.events(input),
        ])
        times.push(performance.now() - startedAt)
        count = lists.flat().length
      }
      rows.push([
        search,
        String(count),
        `${Math.round(computeStats(times).median)} ms`,
        `${Math.round(Math.max(...times))} ms`,
      ])
    }
    console.log(
      `${cpus().length} CPUs (${cpus()[0]?.model}); load ${loadavg()[0]?.toFixed(1)}; ${rounds} rounds.`,
    )
    console.log(formatTable(['Filter', 'Rows', 'Median', 'Slowest'], rows))
  } finally {
    await app.close()
    engine.kill()
  }
}
