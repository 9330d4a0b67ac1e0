import type { ActionOf } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { Consequence } from '../../../shared/model/operation.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import type { Asked, PreviewBody } from '../../core/actions/define.ts'
import { takeEach } from '../../core/actions/takeEach.ts'
import { seriesIdOf } from './identity.ts'
import { protectedBackups } from './retention.ts'
import type { BackupTools } from './tools.ts'

type RemoveAction = ActionOf<'backup.remove'>

const describeSelection = ({ copies }: RemoveAction): string =>
  copies.length === 1 ? `1 backup of ${copies[0]?.name ?? ''}` : `${copies.length} backups`

async function warningsAt(
  destination: string,
  { copies }: RemoveAction,
  { tools, signal }: Asked<BackupTools>,
): Promise<Consequence[]> {
  const paths = new Set(copies.flatMap((each) => (each.destination === destination ? each.copy : [])))
  try {
    const stored = await tools.copies.list(destination, signal)
    const lastFull = [...Map.groupBy(stored, seriesIdOf).values()]
      .flatMap((series) => [...protectedBackups(series)])
      .filter(({ path }) => paths.has(path))
    const foreign = stored.filter((copy) => paths.has(copy.path) && !tools.copies.isOwn(copy))
    return [
      ...[...new Set(lastFull.map(({ name }) => name))].map((name) =>
        consequence(
          'bad',
          `This includes the last full backup of ${name}.`,
          'A later backup was empty or much smaller.',
        ),
      ),
      ...(foreign.length === 0
        ? []
        : [
            consequence(
              'warn',
              `This includes ${counted(foreign.length, 'backup')} of another swarm.`,
              'That swarm may still need them.',
            ),
          ]),
    ]
  } catch (error) {
    if (signal.aborted || !(error instanceof AppError)) throw error
    return [consequence('bad', `${destination} is currently unavailable.`, error.message)]
  }
}

export async function previewRemoval(action: RemoveAction, asked: Asked<BackupTools>): Promise<PreviewBody> {
  const what = describeSelection(action)
  const places = [...new Set(action.copies.map(({ destination }) => destination))]
  const names = [...new Set(action.copies.map(({ name }) => name))]
  return {
    subject: what,
    title: `Remove ${what}?`,
    intro: '',
    consequences: [
      consequence(
        'bad',
        `${counted(action.copies.length, 'backup')} of ${listed(names)} ${action.copies.length === 1 ? 'is' : 'are'} deleted from ${listed(places)}.`,
      ),
      ...(await Promise.all(places.map((destination) => warningsAt(destination, action, asked)))).flat(),
      consequence('ok', 'The data in the cluster is not affected.'),
    ],
    confirm: `Remove ${what}`,
    destructive: true,
    typedName: null,
    note: 'Cannot be undone.',
  }
}

export async function removeCopies(action: RemoveAction, { tools }: Asked<BackupTools>): Promise<Accepted> {
  const what = describeSelection(action)
  const places = [...Map.groupBy(action.copies, ({ destination }) => destination)].map(
    ([destination, copies]) => ({
      title: `Remove ${counted(copies.length, 'backup')} from ${destination}`,
      take: async (signal: AbortSignal) => {
        await tools.copies.remove(
          copies.map(({ copy: path }) => ({ destination, path })),
          signal,
        )
        return { state: 'done', detail: 'Removed' } as const
      },
    }),
  )
  return {
    target: { kind: 'volume', id: null, name: what },
    follow: {
      kind: 'steps',
      run: (steps, stop) =>
        takeEach(
          places,
          (done, all) => (done === all ? `Removed ${what}` : `Removed from ${done} of ${all} destinations`),
          steps,
          stop,
        ),
    },
    warnings: [],
    undo: null,
    action,
  }
}
