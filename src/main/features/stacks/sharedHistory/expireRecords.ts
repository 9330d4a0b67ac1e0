// Deletes the records of removed stacks. `docker stack rm` leaves no trace, so a label records when a stack was
// first seen to be gone.
import {
  listInternalConfigs,
  relabelInternalConfig,
  removeInternalConfig,
} from '../../../core/docker/api/internalConfigs.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { parseRecords, RECORD_PREFIX, toKey, VALUES_PREFIX } from './recordFormat.ts'

const REMOVED_LABEL = 'swarmdeck.revision.removed-at'
const RETENTION_MS = 30 * 24 * 60 * 60_000

/** @param nowMs the time on the manager's clock */
export async function expireRecords(
  engine: Engine,
  liveStacks: ReadonlySet<string | null>,
  nowMs: number,
  signal: AbortSignal,
): Promise<void> {
  const list = async (prefix: string, key = '') =>
    parseRecords(await listInternalConfigs(engine, [prefix + key], signal), prefix)
  for (const { stack, at, config } of await list(VALUES_PREFIX)) {
    const { [REMOVED_LABEL]: removedAt, ...labels } = config.labels
    if (liveStacks.has(stack)) {
      if (removedAt !== undefined) await relabelInternalConfig(engine, config, labels, signal)
    } else if (removedAt === undefined) {
      const marked = { ...labels, [REMOVED_LABEL]: new Date(nowMs).toISOString() }
      await relabelInternalConfig(engine, config, marked, signal)
    } else if (nowMs - Date.parse(removedAt) > RETENTION_MS) {
      // A later record belongs to a deploy that has just started.
      const expired = (await list(RECORD_PREFIX, toKey(stack))).filter((record) => record.at <= at)
      for (const each of [...expired, { config }]) await removeInternalConfig(engine, each.config.id, signal)
    }
  }
}
