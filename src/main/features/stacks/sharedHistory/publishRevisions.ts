// Makes a stack's records match its kept revisions. It can be repeated after any interruption.
import {
  createInternalConfig,
  relabelInternalConfig,
  removeInternalConfig,
} from '#core/docker/api/internalConfigs.ts'
import type { Engine } from '#core/docker/engine.ts'
import { selectKeptRevisions } from '../revisions/keptRevisions.ts'
import type { StackStores } from '../revisions/revisionImportExport.ts'
import { ABANDONED_AFTER_MS, type StackRecords } from './importRecords.ts'
import {
  pack,
  RECORD_PREFIX,
  toConfigName,
  toLabels,
  VALUES_PREFIX,
  withLabelPrefix,
} from './recordFormat.ts'
import { toShareableContent } from './shareableContent.ts'

/**
 * Call this after `importRecords`. Returns false if it wrote the newest revision without its files.
 */
export async function publishRevisions(
  engine: Engine,
  { swarmId, stack, records, values, nowMs }: StackRecords,
  { revisions, variables }: StackStores,
  signal: AbortSignal,
): Promise<boolean> {
  const history = revisions.listAll(swarmId, stack)
  const kept = selectKeptRevisions(history)
  let isComplete = true
  // Numbers only grow, so writing the newest first keeps the records in order for a concurrent reader.
  for (const stored of kept) {
    const { revision, isImported, stamps = {} } = stored
    const labels = { ...toLabels(revision), ...withLabelPrefix(stamps) }
    const record = records.find(({ id }) => id === revision.id)
    if (record !== undefined) {
      const { config } = record
      // Only the author knows the outcome.
      const changes = isImported ? withLabelPrefix({ number: revision.number, ...stamps }) : labels
      if (Object.entries(changes).some(([name, value]) => config.labels[name] !== value))
        await relabelInternalConfig(engine, config, { ...config.labels, ...changes }, signal)
      continue
    }
    if (revision.filesUnavailable) continue
    const content = await toShareableContent(stored, variables.getKnown(revision.id), signal)
    const create = (prefix: string, data: Buffer | undefined) =>
      createInternalConfig(engine, { name: toConfigName(prefix, revision), labels, data }, signal)
    const data = content ? pack(content.record) : undefined
    if (stored === kept[0]) isComplete = data !== undefined
    // The values go first, because a reader imports a record's files only once.
    await create(VALUES_PREFIX, content && data ? pack(content.values) : undefined)
    await create(RECORD_PREFIX, data)
  }
  const isKept = (id: string): boolean => kept.some(({ revision }) => revision.id === id)
  const outdated = [
    ...records.filter(({ id }) => !isKept(id)),
    // Recent values of an unknown revision belong to a record that is being written.
    ...values.filter(({ id, config }) =>
      history.some(({ revision }) => revision.id === id)
        ? !isKept(id)
        : nowMs - config.updatedAtMs > ABANDONED_AFTER_MS,
    ),
  ]
  await Promise.all(outdated.map(({ config }) => removeInternalConfig(engine, config.id, signal)))
  return isComplete
}
