// Stores each cluster's latest network test and its history. The desktop app and the browser host share this
// database. Consecutive tests with the same result are merged into one row.
import type { DatabaseSync } from 'node:sqlite'
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import {
  countDirections,
  networkRun,
  networkTest,
  overlayTest,
  type MeshResult,
  type NetworkRun,
  type NetworkState,
  type NetworkTest,
  type OverlayTest,
} from '#shared/model/setup/networkTest.ts'
import { withStoreErrors } from '#core/store/database.ts'

export type StoredNetworkState = Omit<NetworkState, 'running' | 'earlier'> & { readonly changedAt: string }

/** All methods can throw AppError `store.failed`. */
export interface NetworkTestStore {
  get(connectionId: string): StoredNetworkState
  /** Time of the last write for this connection. Empty if there was none. */
  changedAt(connectionId: string): string
  earlier(connectionId: string): NetworkRun[]
  setInterval(connectionId: string, minutes: number): void
  addTest(connectionId: string, test: NetworkTest): void
  addOverlay(connectionId: string, test: OverlayTest): void
}

export const DEFAULT_INTERVAL_MINUTES = 10
const MAX_HISTORY_ROWS = 50
const RETENTION_DAYS = 30

const row = z.object({
  every_minutes: z.number(),
  changed_at: z.string(),
  latest: z.string().nullable(),
  overlay: z.string().nullable(),
})
const runRow = z.object({ id: z.number(), document: z.string() })

/** Returns null for a document that does not match the schema, such as one written by a newer release. */
const parseDocument = <T>(schema: z.ZodType<T>, text: string | null): T | null =>
  text === null ? null : (schema.safeParse(JSON.parse(text)).data ?? null)

export function createNetworkTestStore(database: DatabaseSync): NetworkTestStore {
  const set = (
    connectionId: string,
    column: 'every_minutes' | 'latest' | 'overlay',
    value: string | number,
  ) =>
    withStoreErrors('save the network test', () => {
      database
        .prepare(
          "INSERT OR IGNORE INTO network_tests (connection_id, every_minutes, changed_at) VALUES (?, ?, '')",
        )
        .run(connectionId, DEFAULT_INTERVAL_MINUTES)
      database
        .prepare(`UPDATE network_tests SET ${column} = ?, changed_at = ? WHERE connection_id = ?`)
        .run(value, new Date().toISOString(), connectionId)
    })
  const listRuns = (connectionId: string, limit: number) =>
    withStoreErrors('read earlier network tests', () =>
      database
        .prepare('SELECT id, document FROM network_runs WHERE connection_id = ? ORDER BY id DESC LIMIT ?')
        .all(connectionId, limit)
        .flatMap((each) => {
          const { id, document } = runRow.parse(each)
          const run = parseDocument(networkRun, document)
          return run === null ? [] : [{ id, run }]
        }),
    )
  const store: NetworkTestStore = {
    get: (connectionId) =>
      withStoreErrors('read the network test', () => {
        const found = database
          .prepare('SELECT * FROM network_tests WHERE connection_id = ?')
          .get(connectionId)
        if (found === undefined)
          return { everyMinutes: DEFAULT_INTERVAL_MINUTES, latest: null, overlay: null, changedAt: '' }
        const { every_minutes: everyMinutes, changed_at: changedAt, latest, overlay } = row.parse(found)
        return {
          everyMinutes,
          changedAt,
          latest: parseDocument(networkTest, latest),
          overlay: parseDocument(overlayTest, overlay),
        }
      }),
    changedAt: (connectionId) =>
      withStoreErrors('read the network test', () => {
        const found = database
          .prepare('SELECT changed_at FROM network_tests WHERE connection_id = ?')
          .get(connectionId)
        return found === undefined ? '' : row.pick({ changed_at: true }).parse(found).changed_at
      }),
    earlier: (connectionId) => listRuns(connectionId, MAX_HISTORY_ROWS).map(({ run }) => run),
    setInterval: (connectionId, minutes) => set(connectionId, 'every_minutes', minutes),
    addOverlay: (connectionId, test) => {
      const mesh = keepUntestedFailures(test.mesh ?? [], store.get(connectionId).overlay?.mesh ?? [])
      set(connectionId, 'overlay', JSON.stringify({ ...test, mesh }))
    },
    addTest: (connectionId, test) => {
      set(connectionId, 'latest', JSON.stringify(test))
      const names = new Map(test.nodes.map(({ id, name }) => [id, name]))
      const broken = test.broken.map(({ from, to, label }) => ({
        from: names.get(from) ?? from,
        to: names.get(to) ?? to,
        label,
      }))
      const { tried: directions } = countDirections(test)
      const [last] = listRuns(connectionId, 1)
      const isSame = last?.run.directions === directions && isDeepStrictEqual(last.run.broken, broken)
      const run: NetworkRun = {
        since: isSame ? last.run.since : test.at,
        until: test.at,
        tests: isSame ? last.run.tests + 1 : 1,
        broken,
        directions,
      }
      withStoreErrors('save the network test', () => {
        database
          .prepare(
            'INSERT OR REPLACE INTO network_runs (id, connection_id, until, document) VALUES (?, ?, ?, ?)',
          )
          .run(isSame ? last.id : null, connectionId, test.at, JSON.stringify(run))
        database
          .prepare('DELETE FROM network_runs WHERE until < ?')
          .run(new Date(Date.parse(test.at) - RETENTION_DAYS * 24 * 3_600_000).toISOString())
      })
    },
  }
  return store
}

/** A test that skipped a node does not show that the node has recovered. */
function keepUntestedFailures(results: readonly MeshResult[], earlier: readonly MeshResult[]): MeshResult[] {
  const byNode = new Map(results.map((result) => [result.nodeId, result]))
  for (const result of earlier)
    if (result.cause !== null && (byNode.get(result.nodeId)?.virtualIp ?? 'untested') === 'untested')
      byNode.set(result.nodeId, result)
  return [...byNode.values()]
}
