// Tests a restore: loads the backup into a temporary container and records the result in its manifest.
import type { ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { formatUtcTime } from '#shared/text/times.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { consequence } from '#core/actions/previewText.ts'
import type { ActionContext, PreviewBody } from '#core/actions/defineAction.ts'
import { runSteps, type StepProgress, type Step } from '#core/actions/steps.ts'
import { findReachableNode } from '../findReachableNode.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { loadBackup, type LoadSource } from '../restore/loadBackup.ts'
import { isEmptySummary } from '../manifests.ts'
import { getFreeDiskBytes } from '../diskSpace.ts'
import { fitsOnDisk, guardDiskSpace } from './guardDiskSpace.ts'
import { resolveServerConfig } from '../restore/restorePlan.ts'
import type { BackupTools } from '../backupTools.ts'

type TestAction = ActionOf<'backup.test'>

/** Finds the backup and a node to test it on. */
export async function planTest(
  { destination, copy: path, name }: Omit<TestAction, 'kind'>,
  { engine, tools, signal }: Pick<ActionContext<BackupTools>, 'engine' | 'tools' | 'signal'>,
): Promise<LoadSource> {
  const state = await tools.clusterState(signal)
  const backup =
    path === 'newest'
      ? await findNewestBackup(destination, name, { tools, signal })
      : await tools.storedBackups.find({ destination, path }, signal)
  const service = [...state.services.values()].find((each) => each.name === backup.service)
  const server =
    backup.kind === 'volume'
      ? null
      : await resolveServerConfig(backup, backup.kind, service, { engine, tools, signal })
  return { backup, server, node: await findReachableNode(tools, backup.node, signal) }
}

async function findNewestBackup(
  destination: string,
  name: string,
  { tools, signal }: Pick<ActionContext<BackupTools>, 'tools' | 'signal'>,
): Promise<StoredBackup> {
  const found = (await tools.storedBackups.listOwn(destination, signal)).find(
    (backup) => backup.name === name,
  )
  if (found !== undefined) return found
  throw new AppError('backup.notFound', `There is no backup of ${name} at ${destination}.`)
}

export async function previewTest(
  action: TestAction,
  context: ActionContext<BackupTools>,
): Promise<PreviewBody> {
  const { backup, server, node } = await planTest(action, context)
  const free = getFreeDiskBytes(context.tools).get(node.id)
  const subject = `the backup of ${backup.name}`
  return {
    subject: backup.name,
    title: `Test ${subject}?`,
    intro: `Loads the backup from ${formatUtcTime(backup.createdAt)} (${formatPreciseBytes(backup.bytes)}) into a temporary container on ${node.hostname}.`,
    consequences: [
      consequence(
        'ok',
        'Services and their data will not be affected.',
        `The container ${server === null ? '' : 'has no network access and '}will be removed afterward.`,
      ),
      ...(free === undefined || fitsOnDisk(backup, free, false)
        ? []
        : [
            consequence(
              'bad',
              `${node.hostname} has only ${formatPreciseBytes(free)} free.`,
              'The test will not start unless it leaves space for the node’s services.',
            ),
          ]),
    ],
    confirm: `Test ${subject}`,
  }
}

/** Loads the backup, records the result in its manifest, and returns a summary of its contents. */
export async function* runTest(
  plan: LoadSource,
  { tools, isScheduled }: { readonly tools: BackupTools; readonly isScheduled: boolean },
  signal: AbortSignal,
): AsyncGenerator<StepProgress, string> {
  const host = await tools.nodeHost(plan.node.id, signal)
  try {
    const { summary } = yield* guardDiskSpace(
      { ...plan, host, tools, isScheduled },
      (guarded) => loadBackup(host, plan, null, tools, guarded),
      signal,
    )
    await tools.storedBackups.recordLoad(plan.backup, { holds: summary })
    return summary
  } catch (error) {
    if (!signal.aborted) await tools.storedBackups.recordLoad(plan.backup, { error })
    throw error
  }
}

/** Throws AppError `backup.notFound` if the backup does not exist. Errors from the destination are passed on. */
export async function testBackup(
  action: TestAction,
  context: ActionContext<BackupTools>,
): Promise<AcceptedAction> {
  const { tools } = context
  const plan = await planTest(action, context)
  const { backup, node } = plan
  let summary = ''
  const step: Step = {
    title: `Load the backup on ${node.hostname}`,
    async *run(_, signal) {
      try {
        summary = yield* runTest(plan, { tools, isScheduled: false }, signal)
      } catch (error) {
        if (signal.aborted) return { state: 'stopped' }
        throw error
      }
      return { state: 'done', detail: summary }
    },
  }
  const summaries = {
    done: () =>
      backup.inconsistent === true
        ? `The backup of ${backup.name} can be unpacked, but a SQLite database in it may be corrupt: ${summary}`
        : `The backup of ${backup.name} ${backup.empty === true || isEmptySummary(summary) ? 'is empty' : 'can be restored'}: ${summary}`,
    describeState: () => 'Services and their data were not touched',
  }
  return {
    target: { kind: 'volume', id: null, name: backup.name },
    follow: { kind: 'steps', run: (each, stop) => runSteps([step], summaries, each, stop) },
    warnings: [],
    undo: null,
    action,
  }
}
