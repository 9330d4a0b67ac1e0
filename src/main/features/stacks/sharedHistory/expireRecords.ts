// Deletes the values of a removed stack, and later its records. An empty values config marks the removal, so that
// removed stacks can be listed without reading their records.
import { randomUUID } from 'node:crypto'
import {
  createInternalConfig,
  listInternalConfigs,
  relabelInternalConfig,
  removeInternalConfig,
} from '#core/docker/api/internalConfigs.ts'
import type { Engine } from '#core/docker/engine.ts'
import { ABANDONED_AFTER_MS } from './importRecords.ts'
import {
  parseRecords,
  RECORD_PREFIX,
  toConfigName,
  toKey,
  VALUES_PREFIX,
  withLabelPrefix,
  type SwarmRecord,
} from './recordFormat.ts'

const REMOVED_LABEL = 'swarmdeck.revision.removed-at'
const RETENTION_MS = 30 * 24 * 60 * 60_000

/** Older releases add the label to a config that still has values. */
const isMarker = ({ config }: SwarmRecord): boolean =>
  REMOVED_LABEL in config.labels && config.data.length === 1

/** @param values a stack's values configs, oldest first */
export async function deleteValues(
  engine: Engine,
  values: readonly SwarmRecord[],
  nowMs: number,
  signal: AbortSignal,
): Promise<void> {
  const newest = values.at(-1)
  if (newest === undefined) return
  const marker = { id: randomUUID(), stack: newest.stack }
  const removedAt = new Date(nowMs).toISOString()
  const labels = { ...newest.config.labels, ...withLabelPrefix(marker), [REMOVED_LABEL]: removedAt }
  await createInternalConfig(engine, { name: toConfigName(VALUES_PREFIX, marker), labels }, signal)
  await Promise.all(values.map(({ config }) => removeInternalConfig(engine, config.id, signal)))
}

/**
 * Handles stacks that were removed elsewhere, as with `docker stack rm`. Returns false if a stack must be checked again.
 * @param nowMs the time on the manager's clock
 * @param importStack called before a stack's values are deleted, because they may be the only copy of a password
 */
export async function expireRecords(
  engine: Engine,
  liveStacks: ReadonlySet<string | null>,
  nowMs: number,
  importStack: (stack: string) => Promise<void>,
  signal: AbortSignal,
): Promise<boolean> {
  const list = async (prefix: string, key = '') =>
    parseRecords(await listInternalConfigs(engine, [prefix + key], signal), prefix)
  let isComplete = true
  for (const [stack, values] of Map.groupBy(await list(VALUES_PREFIX), (each) => each.stack)) {
    const ageMs = nowMs - Math.max(...values.map(({ config }) => config.updatedAtMs))
    if (liveStacks.has(stack)) {
      // The stack was created again without Swarmdeck, so its next removal starts a new retention period.
      for (const { config } of values.filter(isMarker)) {
        const { [REMOVED_LABEL]: _, ...labels } = config.labels
        await relabelInternalConfig(engine, config, labels, signal)
      }
    } else if (values.every(isMarker)) {
      const removedAtMs = Math.max(
        ...values.map(({ config }) => Date.parse(config.labels[REMOVED_LABEL] ?? '')),
      )
      if (!(nowMs - removedAtMs > RETENTION_MS)) continue
      // A later record belongs to a deploy that has just started.
      const records = await list(RECORD_PREFIX, toKey(stack))
      const expired = records.filter((record) => values.some(({ at }) => record.at <= at))
      for (const { config } of [...expired, ...values]) await removeInternalConfig(engine, config.id, signal)
    } else if (ageMs > ABANDONED_AFTER_MS) {
      await importStack(stack)
      await deleteValues(engine, values, nowMs, signal)
    } else {
      // A deploy writes its values before it creates a service.
      isComplete = false
    }
  }
  return isComplete
}
