import { AppError } from '#shared/errors.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import type { ActionContext, PreviewBody } from '#core/actions/defineAction.ts'
import { nameOf, type BackupAction, type BackupItem, type BackupPlan, type VolumeItem } from './backupPlan.ts'
import { choosePause, listOtherDatabases, MAX_DATABASE_PAUSE_MINUTES } from './choosePause.ts'
import { stopsForBackup } from './backUpVolume.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { checkNotEmpty, describeOmissions } from './createBackups.ts'
import { dataIdOf, dataIdOfBackup } from '../inventory/backupIdentity.ts'
import { planDefinition } from '../clusterDefinitions/captureDefinition.ts'
import { describeDefinition, predictExpiredDefinitions } from '../clusterDefinitions/previewDefinition.ts'
import { readPlan } from '../inventory/readDataInventory.ts'
import type { BackupTools } from '../backupTools.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'
import { formatUtcTime } from '#shared/text/times.ts'

const MAX_LISTED_NAMES = 8

/** Throws AppError `input.invalid` if there is nothing to back up. */
export async function previewBackup(
  action: BackupAction,
  context: ActionContext<BackupTools>,
): Promise<PreviewBody> {
  const plan = await readPlan(action, context)
  const hasDefinition = (await planDefinition(action, context)) !== null
  if (!hasDefinition) checkNotEmpty(plan)
  const { items } = plan
  const subject =
    items.length === 1 && !hasDefinition
      ? nameOf(items[0])
      : action.sources.length === 0
        ? (action.stack ?? 'all data')
        : pluralize(items.length, 'item')
  return {
    subject,
    title: `Back up ${subject}?`,
    intro: describeOutcome(items, action, hasDefinition),
    consequences: [
      ...describePlan(plan, action),
      ...describeDefinition(action, hasDefinition, context.tools),
      ...(await describeDestination(items, action, context)),
    ],
    confirm: `Back up ${subject}`,
  }
}

function describeOutcome(
  items: readonly BackupItem[],
  { destination, secretValues }: BackupAction,
  hasDefinition: boolean,
): string {
  const nouns = items.flatMap((item) =>
    item.kind === 'missing'
      ? []
      : item.kind === 'volume' && isHostPath(item.data.name)
        ? 'host path'
        : item.kind,
  )
  const contents = [
    ...[...Map.groupBy(nouns, (noun) => noun)].map(([noun, { length }]) => pluralize(length, noun)),
    ...(hasDefinition ? ['stack files'] : []),
    ...(hasDefinition && secretValues === true ? ['secrets'] : []),
  ]
  return contents.length === 0 ? '' : `Saves ${formatList(contents, contents.length)} to ${destination}.`
}

const isOrAre = (count: number): string => (count === 1 ? 'is' : 'are')

export function describePlan(
  plan: BackupPlan,
  { meanwhile }: Pick<BackupAction, 'meanwhile'>,
): Consequence[] {
  const { items } = plan
  const volumes = items.filter((item) => item.kind === 'volume')
  const omitted = [...new Set(volumes.flatMap((item) => item.omitted ?? []))].filter(
    (path) => !volumes.some(({ data }) => data.hostPath === path),
  )
  const summary = (group: readonly BackupItem[], noun: string, verb: string): Consequence[] => {
    const names = formatList([...new Set(group.map(nameOf))], MAX_LISTED_NAMES)
    const text = `${pluralize(group.length, noun)} will be ${verb}: ${names}.`
    return group.length === 0 ? [] : [consequence('ok', text)]
  }
  return [
    ...summary(
      items.filter((item) => item.kind === 'database'),
      'database',
      'dumped while running',
    ),
    ...summary(
      volumes.filter(({ data }) => !isHostPath(data.name)),
      'volume',
      'copied',
    ),
    ...summary(
      volumes.filter(({ data }) => isHostPath(data.name)),
      'host path',
      'copied',
    ),
    ...(omitted.length === 0
      ? []
      : [
          consequence(
            'idle',
            `Subfolders that will not be copied: ${formatList(omitted, MAX_LISTED_NAMES)}.`,
          ),
        ]),
    ...describeInterruptions(volumes, meanwhile),
    ...items.flatMap(describeProblem),
    ...describeOmissions(plan).map(({ tone, summary: text, names, advice }) =>
      consequence(tone, `${text}: ${formatList(names, MAX_LISTED_NAMES)}.`, advice),
    ),
  ]
}

function describeProblem(item: BackupItem): Consequence[] {
  if (item.kind === 'missing') return [consequence('bad', `Cannot back up ${item.name}.`, item.error.message)]
  if (item.kind === 'volume')
    return item.abandoned === undefined
      ? []
      : [consequence('warn', item.abandoned.message, 'A backup rule that includes this volume will fail.')]
  const { hiddenMount = null, whyNoMount = null } = item.service.database ?? {}
  return hiddenMount === null
    ? []
    : [consequence('warn', `${item.data.name} stores its data outside the mounted volume.`, whyNoMount ?? '')]
}

function describeInterruptions(
  volumes: readonly VolumeItem[],
  meanwhile: BackupAction['meanwhile'],
): Consequence[] {
  const groups = {
    run: new Set<string>(),
    pause: new Set<string>(),
    limited: new Set<string>(),
    stop: new Set<string>(),
  }
  for (const item of volumes) {
    const { data, services, uses } = item
    const running = new Set(
      uses
        .flatMap(({ on }) => on.users.flatMap((user) => (user.running ? (user.service ?? user.name) : [])))
        .filter(
          (user) =>
            !isHostPath(data.name) ||
            data.containers !== undefined ||
            services.some(({ name }) => name === user),
        ),
    )
    const stopped = meanwhile === 'stop' ? services.filter(stopsForBackup).map(({ name }) => name) : []
    const pause = choosePause(item, meanwhile)
    const others = pause === null ? groups.run : pause.limitMs === undefined ? groups.pause : groups.limited
    for (const name of stopped) groups.stop.add(name)
    for (const name of [...running, ...listOtherDatabases(item)])
      if (!stopped.includes(name)) others.add(name)
  }
  const databases = [...new Set(volumes.flatMap((item) => item.databases.map(({ name }) => name)))]
  const pauseReason = {
    run: `${formatList(databases)} ${isOrAre(databases.length)} copied as files, and a copy of a running database can be inconsistent.`,
    pause: '',
    stop: 'Global services, jobs, standalone containers and databases in anonymous volumes will be paused instead of stopped.',
  }[meanwhile]
  const labels = volumes.flatMap(({ unknownDatabases = [] }) =>
    unknownDatabases.flatMap(({ name, kind }) =>
      kind === null ? [] : ` To dump ${name} instead, add the service label swarmdeck.backup=${kind}.`,
    ),
  )
  const limitReason = `A copy of a running database can be corrupt. After ${MAX_DATABASE_PAUSE_MINUTES} minutes, the pause ends and the copy fails.${[...new Set(labels)].join('')}`
  const describeInterruption = (names: ReadonlySet<string>, verb: string, detail: string): Consequence[] => {
    const its = names.size === 1 ? 'its volume is' : 'their volumes are'
    return names.size === 0
      ? []
      : [consequence('warn', `${formatList([...names])} will be ${verb} while ${its} copied.`, detail.trim())]
  }
  const running = [...groups.run].filter((name) => !groups.pause.has(name) && !groups.limited.has(name))
  return [
    ...describeInterruption(groups.stop, 'stopped', SLEEP_NOTE),
    ...describeInterruption(groups.pause, 'paused', `${pauseReason} ${SLEEP_NOTE}`),
    ...describeInterruption(groups.limited, 'paused', limitReason),
    ...(running.length === 0
      ? []
      : [
          consequence(
            'idle',
            `${formatList(running)} will keep running.`,
            'A service that writes to a SQLite database is paused while that database is read. Other files that change during the copy may be inconsistent.',
          ),
        ]),
  ]
}

const SLEEP_NOTE = 'This takes longer if Swarmdeck loses its connection or its computer sleeps.'

const dataIdsOf = (items: readonly BackupItem[]): string[] =>
  items.flatMap((item) => (item.kind === 'missing' ? [] : dataIdOf(item.data)))

/**
 * Reports which backups an automation rule will delete on its next run. The backup tools in `context` must
 * be scoped to that rule. Errors from the backup destination are not caught.
 */
export async function previewRetention(
  action: BackupAction,
  context: ActionContext<BackupTools>,
  runsAt: Date,
): Promise<Consequence> {
  const { items } = await readPlan(action, context)
  const deleted = await predictDeletions(dataIdsOf(items), action, context, runsAt)
  return deleted.length === 0
    ? consequence('ok', 'The next run will not delete any existing backups.')
    : consequence(
        'warn',
        `The next run will delete ${pluralize(deleted.length, 'older backup')}.`,
        listDeletions(deleted),
      )
}

/**
 * Describes the destination for the preview. Reports whether it responds, how large the previous backups
 * are, and which backups will be deleted.
 */
async function describeDestination(
  items: readonly BackupItem[],
  action: BackupAction,
  context: ActionContext<BackupTools>,
): Promise<Consequence[]> {
  const { destination } = action
  const { tools, signal } = context
  const dataIds = dataIdsOf(items)
  try {
    const backups = await tools.storedBackups.listOwn(destination, signal)
    const newest = new Map(backups.toReversed().map((backup) => [dataIdOfBackup(backup), backup]))
    const deleted = await predictDeletions(dataIds, action, context)
    const previous = dataIds.map((id) => newest.get(id))
    return [
      describeUpload(destination, previous, tools.storedBackups.isIncremental(destination)),
      describeDeletions(deleted),
    ]
  } catch (error) {
    if (signal.aborted || !(error instanceof AppError)) throw error
    return [consequence('bad', `${destination} is currently unavailable.`, error.message)]
  }
}

/** @param previous the newest backup of each item. Its size is comparable only if it is of the same kind. */
function describeUpload(
  destination: string,
  previous: ReadonlyArray<StoredBackup | undefined>,
  isIncremental: boolean,
): Consequence {
  const comparable = previous.filter((backup) => (backup?.restic !== undefined) === isIncremental)
  const bytes = comparable.reduce((sum, backup) => sum + (backup?.storedBytes ?? 0), 0)
  const size =
    bytes === 0
      ? ''
      : `The last backup of this data ${isIncremental ? 'added' : 'used'} ${formatPreciseBytes(bytes)}.`
  if (!isIncremental || previous.length === 0)
    return consequence('ok', `The backups will be saved to ${destination}.`, size)
  return consequence(
    'ok',
    `The nodes will upload the changes directly to ${destination}.`,
    comparable.length < previous.length
      ? 'The first incremental backup of each item uploads all of its data.'
      : size,
  )
}

type Deletion = Pick<StoredBackup, 'name' | 'createdAt'>

async function predictDeletions(
  dataIds: readonly string[],
  action: BackupAction,
  context: ActionContext<BackupTools>,
  runsAt?: Date,
): Promise<Deletion[]> {
  const { destination, keep } = action
  const definitions = await predictExpiredDefinitions(action, context, runsAt)
  const paths = definitions.map(({ path }) => path)
  return [
    ...(await context.tools.storedBackups.wouldDelete(destination, dataIds, keep, context.signal, paths)),
    ...definitions,
  ]
}

function listDeletions(deleted: readonly Deletion[]): string {
  const groups = [...Map.groupBy(deleted, ({ name }) => name)].map(([name, backups]) => {
    const times = backups
      .map(({ createdAt }) => createdAt)
      .sort()
      .map(formatUtcTime)
    return times.length <= 3
      ? `${name}: ${formatList(times)}.`
      : `${name}: ${times.length} backups from ${times[0]} to ${times.at(-1)}.`
  })
  return groups.join(' ')
}

function describeDeletions(deleted: readonly Deletion[]): Consequence {
  if (deleted.length === 0) return consequence('ok', 'No existing backups will be deleted.')
  return consequence(
    'warn',
    `${pluralize(deleted.length, 'older backup')} will be deleted afterward.`,
    listDeletions(deleted),
  )
}
