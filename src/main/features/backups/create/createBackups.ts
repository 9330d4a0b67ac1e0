// Backs up volumes and databases one at a time. If one fails, the rest are still backed up.
import { AppError } from '#shared/errors.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { pluralize, formatList } from '#core/actions/previewText.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import { runBatch, type BatchItem } from '#core/actions/runBatch.ts'
import { retryWithProgress } from '#core/jobs/waitUntil.ts'
import { findStoppedStacks } from '#shared/model/swarm/stoppedService.ts'
import { toStackResources } from '#shared/access/stackScope.ts'
import { assertNotStopped } from '../../preflight/index.ts'
import { nameOf, type BackupAction, type BackupItem, type BackupPlan } from './backupPlan.ts'
import { findKnownResult, recordFailure } from './retryPlan.ts'
import { backUpDatabase } from './backUpDatabase.ts'
import { backUpVolume, type BackupContext, type VolumeBackup } from './backUpVolume.ts'
import { createDefinitionSteps, planDefinition } from '../clusterDefinitions/captureDefinition.ts'
import { describeMount } from '../inventory/findClusterData.ts'
import { testAndPruneBackups } from '../maintenance/testAndPruneBackups.ts'
import { dataIdOf } from '../inventory/backupIdentity.ts'
import { findCompressor, type NodeCompressor } from '#core/transfer/compressOnNode.ts'
import { readPlan } from '../inventory/readDataInventory.ts'
import { withTransferProgress } from '../transferProgress.ts'
import { isStillPaused } from '../volumeFiles.ts'
import type { BackupTools } from '../backupTools.ts'
import { isTransientError } from '#core/jobs/retryPolicy.ts'
import { unpauseCommand } from '#core/containers/scratchContainers.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'

type ReadableItem = Extract<BackupItem, { kind: 'database' | 'volume' }>

const MAX_ATTEMPTS = 3
const RETRY_DELAY_MS = 5000
/** After a node was unreachable, a retried backup waits this long for Swarm to restart the database's task. */
const TASK_RESTART_TIMEOUT_MS = 5 * 60_000

const isOnShare = (item: BackupItem): boolean => item.kind === 'volume' && item.readers[0].class === 'shared'

/**
 * If a volume or database fails, the backup continues and reports the failure at the end.
 * @throws AppError `input.invalid` if there is nothing to back up
 */
export async function createBackups(
  action: BackupAction,
  context: ActionContext<BackupTools>,
): Promise<AcceptedAction> {
  const { tools } = context
  const plan = await readPlan(action, context)
  const series = await planDefinition(action, context)
  if (series === null && plan.items.length === 0 && tools.caller.ruleId !== undefined) {
    // The rule is skipped instead of failed if its only data was in the memory of a stopped stack.
    const state = await tools.clusterState(context.signal)
    const stacks = action.stack === undefined ? findStoppedStacks(state.services.values()) : [action.stack]
    assertNotStopped(toStackResources('stack', ...stacks), state)
  }
  if (series === null) checkNotEmpty(plan)
  const written = new Set<string>()
  const definition = series && createDefinitionSteps({ action, plan, series, written }, tools)
  // Shares come last, so that local data never waits for a file server.
  const items = plan.items.toSorted((a, b) => Number(isOnShare(a)) - Number(isOnShare(b)))
  let bytes = 0
  const warnings = new Set<string>()
  const unpauseCommands = new Map<string, string>()
  const compressors = new Map<string, NodeCompressor | null>()
  const shared: Omit<BackupContext, 'steps'> = {
    action,
    tools,
    isIncremental: tools.storedBackups.isIncremental(action.destination),
    onPaused: (volume, { nodeId, hostname }, containers) => {
      const text = `Containers that use ${volume} may still be paused. To unpause them, run this command on ${hostname}: ${unpauseCommand(containers)}`
      if (containers.length === 0) unpauseCommands.delete(`${nodeId} ${volume}`)
      else unpauseCommands.set(`${nodeId} ${volume}`, text)
    },
    onWarning: (warning) => void warnings.add(warning.replace(/\.$/, '')),
    compressorOf: async (host, signal) => {
      if (!compressors.has(host.address)) compressors.set(host.address, await findCompressor(host, signal))
      const compressor = compressors.get(host.address)
      // Get the shell each time, because a cached shell would stay closed after a reconnect.
      return compressor ? { ...compressor, shell: await host.shell(signal) } : null
    },
  }
  const backups = items.map((item): BatchItem => ({
    title: `Back up ${nameOf(item)}${item.kind === 'volume' ? ` on ${item.data.node}` : ''}`,
    async *run(signal, steps) {
      if (item.kind === 'missing') throw item.error
      const abandoned = item.kind === 'volume' ? item.abandoned : undefined
      const known = findKnownResult(item, action, tools)
      if (known instanceof AppError) throw known
      const { backup, guard } = known
        ? { backup: known, guard: null }
        : yield* backUp(item, { ...shared, steps }, signal)
      bytes += backup.bytes
      const sqliteNotes = guard?.assertConsistent() ?? []
      const notes = yield* testAndPruneBackups(backup, action, { tools, steps }, signal)
      written.add(backup.path)
      const size = `${formatPreciseBytes(backup.bytes)}, ${formatPreciseBytes(backup.storedBytes)} ${backup.restic === undefined ? 'compressed' : 'uploaded'}`
      const log = abandoned === undefined ? [] : [abandoned.message]
      return {
        state: 'done',
        detail: [known ? 'Backed up by an earlier attempt' : size, ...sqliteNotes, ...notes].join('; '),
        log,
      } as const
    },
  }))
  const omissions = describeOmissions(plan)
  const reports = omissions.map(({ summary, names }): BatchItem => ({
    title: summary,
    run: async () => ({
      state: 'skipped',
      detail: formatList(names),
      log: names.map((each) => `Not backed up: ${each}`),
    }),
  }))
  const name =
    items.length === 0
      ? (action.stack ?? 'all data')
      : items.length === 1
        ? nameOf(items[0])
        : pluralize(items.length, 'item')
  const batch = definition === null ? backups : [definition.read, ...backups, definition.save]
  const describeWritten = (): string => {
    if (items.length === 0) return 'There is no data to back up'
    const isComplete = written.size === items.length
    const subject = isComplete
      ? describeItems(items)
      : `${written.size} of ${pluralize(items.length, 'item')}`
    return bytes === 0 ? `Backed up ${subject}` : `Backed up ${subject} (${formatPreciseBytes(bytes)})`
  }
  const formatSummary = (): string =>
    [
      describeWritten(),
      ...(definition === null ? [] : [definition.describe()]),
      ...omissions.map(({ summary }) => summary),
      ...warnings,
    ].join('; ')
  return {
    target: { kind: 'volume', id: null, name },
    follow: {
      kind: 'steps',
      run: (steps, signal) =>
        runBatch([...batch, ...reports], formatSummary, steps, signal, { sequential: true }),
    },
    warnings: [],
    undo: null,
    action,
    leftovers: () => [...unpauseCommands.values()],
  }
}

/** For example, `uploads` or `2 volumes and 1 database`. */
function describeItems(items: readonly BackupItem[]): string {
  if (items.length === 1) return nameOf(items[0])
  const byNoun = Map.groupBy(items, (item) => (isHostPath(nameOf(item)) ? 'host path' : item.kind))
  return formatList([...byNoun].map(([noun, { length }]) => pluralize(length, noun)))
}

interface Omission {
  readonly tone: Consequence['tone']
  readonly summary: string
  readonly names: readonly string[]
  readonly advice: string
}

/**
 * Lists the data that a backup skips, for both the preview and the result. Skipped data does not make the
 * backup fail.
 */
export function describeOmissions({
  excluded,
  unsupported,
  skippedNodes,
  skippedPaths,
  skippedContainerPaths = [],
}: BackupPlan): Omission[] {
  const all: Omission[] = [
    {
      tone: 'warn',
      summary: `${pluralize(unsupported.length, 'mount is', 'mounts are')} not supported`,
      names: unsupported.map(describeMount),
      advice: 'This data is not backed up. To back it up, move it to a named volume.',
    },
    {
      tone: 'warn',
      summary: `${pluralize(skippedPaths.length, 'host folder is', 'host folders are')} not included`,
      names: skippedPaths,
      advice: 'To back them up, add the host folders to this backup.',
    },
    {
      tone: 'warn',
      summary: `${pluralize(skippedContainerPaths.length, 'folder of a standalone container is', 'folders of standalone containers are')} not included`,
      names: skippedContainerPaths,
      advice: '',
    },
    {
      tone: 'idle',
      summary: `${pluralize(excluded.length, 'item is', 'items are')} excluded`,
      names: excluded,
      advice: '',
    },
    {
      tone: 'idle',
      summary: `${pluralize(skippedNodes.length, 'node is', 'nodes are')} down`,
      names: skippedNodes,
      advice:
        'No service stores data on the skipped nodes. Volumes of standalone containers on those nodes are not backed up.',
    },
  ]
  return all.filter(({ names }) => names.length > 0)
}

export function checkNotEmpty(plan: BackupPlan): void {
  if (plan.items.length > 0) return
  const omissions = describeOmissions(plan).map(({ summary, names }) => ` ${summary}: ${formatList(names)}.`)
  const reason =
    omissions.length > 0
      ? `.${omissions.join('')}`
      : ': no volume is in use, and no supported database is running.'
  throw new AppError('input.invalid', `There is nothing to back up${reason}`, {
    field: 'sources',
    hint: 'To back up the configuration of services that have no data, choose a destination with a passphrase.',
  })
}

/** A file that shrinks or disappears while it is read, such as a SQLite journal, fails the whole read. */
const hasFileChanged = (error: unknown): boolean =>
  error instanceof AppError && error.details?.['hasFileChanged'] === true

/** Backs up one item. If the connection breaks during the transfer, retries from the beginning. */
async function* backUp(
  item: ReadableItem,
  context: BackupContext,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, VolumeBackup> {
  const startedAt = new Date().toISOString()
  // If only the restart of its services failed, another copy would stop them again.
  const isStored = (): boolean =>
    context.tools.storedBackups
      .listWrittenSince(context.action.destination, startedAt)
      .some(({ dataId }) => dataId === dataIdOf(item.data))
  let hasStarted = false
  // Track the start explicitly. The byte count can stay at 0 after a dump has started, because the node's
  // compressor buffers its output.
  const onStart = (): void => void (hasStarted = true)
  const read = (attempt: number) =>
    withTransferProgress(`Reading ${item.data.name}`, null, async (progress) => {
      const dump = { timeoutMs: attempt === 1 ? 0 : TASK_RESTART_TIMEOUT_MS, onStart }
      try {
        return item.kind === 'database'
          ? { backup: await backUpDatabase(item.data, context, progress, signal, dump), guard: null }
          : await backUpVolume(item, context, progress, signal)
      } catch (error) {
        recordFailure(item, error, context.tools)
        throw error
      } finally {
        hasStarted ||= progress.bytes > 0
      }
    })
  return yield* retryWithProgress<VolumeBackup, StepProgress>(read, {
    isRetryable: (error) =>
      hasFileChanged(error) ||
      (hasStarted && isTransientError(error) && !isStillPaused(error) && !isStored()),
    intervalMs: RETRY_DELAY_MS,
    maxAttempts: MAX_ATTEMPTS,
    signal,
    attemptAfterAbort: true,
    toProgress: (error) => ({
      detail: `Waiting to retry the backup of ${item.data.name}`,
      log: [`The backup of ${item.data.name} was interrupted: ${errorMessage(error)}`],
    }),
  })
}
