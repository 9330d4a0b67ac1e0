import type { ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Consequence } from '#shared/state/operation.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import type { ActionContext, PreviewBody } from '#core/actions/defineAction.ts'
import { runBatch } from '#core/actions/runBatch.ts'
import { seriesIdOf } from '../inventory/backupIdentity.ts'
import { isDefinitionPath } from '../clusterDefinitions/definitionPaths.ts'
import { findProtectedBackups } from './retention.ts'
import type { BackupTools } from '../backupTools.ts'

type RemoveAction = ActionOf<'backup.remove'>

const describeSelection = ({ copies }: RemoveAction): string =>
  copies.length === 1 ? `1 backup of ${copies[0]?.name ?? ''}` : `${copies.length} backups`

async function getRemovalWarnings(
  destination: string,
  { copies }: RemoveAction,
  { tools, signal }: ActionContext<BackupTools>,
): Promise<Consequence[]> {
  const paths = new Set(copies.flatMap((each) => (each.destination === destination ? each.copy : [])))
  try {
    const stored = await tools.storedBackups.list(destination, signal)
    const lastFull = [...Map.groupBy(stored, seriesIdOf).values()]
      .flatMap((series) => [...findProtectedBackups(series)])
      .filter(({ path }) => paths.has(path))
    const definitions = [...paths].some(isDefinitionPath)
      ? await tools.definitions.list(destination, signal)
      : []
    const foreign = [...stored, ...definitions].filter(
      (copy) => paths.has(copy.path) && !tools.storedBackups.isOwn(copy),
    )
    return [
      ...[...new Set(lastFull.map(({ name }) => name))].map((name) =>
        consequence(
          'bad',
          `You are deleting the last full-size backup of ${name}.`,
          'A later backup was empty, much smaller, or made without the service’s data.',
        ),
      ),
      ...(foreign.length === 0
        ? []
        : [
            consequence(
              'warn',
              `You are deleting ${pluralize(foreign.length, 'backup')} made in another swarm.`,
              'The other swarm may still need these backups.',
            ),
          ]),
    ]
  } catch (error) {
    if (signal.aborted || !(error instanceof AppError)) throw error
    return [consequence('bad', `${destination} is currently unavailable.`, error.message)]
  }
}

export async function previewRemoval(
  action: RemoveAction,
  context: ActionContext<BackupTools>,
): Promise<PreviewBody> {
  const subject = describeSelection(action)
  const destinations = [...new Set(action.copies.map(({ destination }) => destination))]
  const names = [...new Set(action.copies.map(({ name }) => name))]
  return {
    subject,
    title: `Remove ${subject}?`,
    consequences: [
      consequence(
        'bad',
        `${pluralize(action.copies.length, 'backup')} of ${formatList(names)} will be deleted from ${formatList(destinations)}.`,
      ),
      ...(
        await Promise.all(destinations.map((destination) => getRemovalWarnings(destination, action, context)))
      ).flat(),
      ...(action.copies.some(({ copy }) => isDefinitionPath(copy))
        ? [
            consequence(
              'warn',
              'After a cluster definition is deleted, you can no longer use it to rebuild services.',
              'The secret values and images saved with the cluster definition will also be deleted. Volume and database backups will be kept.',
            ),
          ]
        : []),
      consequence('ok', 'The data in the cluster will not be affected.'),
    ],
    confirm: `Remove ${subject}`,
    destructive: true,
    note: 'Cannot be undone.',
  }
}

export async function removeBackups(
  action: RemoveAction,
  { tools }: ActionContext<BackupTools>,
): Promise<AcceptedAction> {
  const subject = describeSelection(action)
  const destinations = [...Map.groupBy(action.copies, ({ destination }) => destination)].map(
    ([destination, copies]) => ({
      title: `Remove ${pluralize(copies.length, 'backup')} from ${destination}`,
      run: async (signal: AbortSignal) => {
        const paths = copies.map(({ copy }) => copy)
        await tools.definitions.remove(destination, paths.filter(isDefinitionPath), signal)
        const dataPaths = paths.filter((path) => !isDefinitionPath(path))
        const { notes } = await tools.storedBackups.remove(destination, dataPaths, signal)
        return { state: 'done', detail: ['Removed', ...notes].join('; ') } as const
      },
    }),
  )
  return {
    target: { kind: 'volume', id: null, name: subject },
    follow: {
      kind: 'steps',
      run: (steps, signal) =>
        runBatch(
          destinations,
          (done, all) =>
            done === all ? `Removed ${subject}` : `Removed from ${done} of ${all} destinations`,
          steps,
          signal,
        ),
    },
    warnings: [],
    undo: null,
    action,
  }
}
