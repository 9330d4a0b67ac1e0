// Provides the backup steps that save the cluster definition: the services, networks, secrets and settings
// that are needed to rebuild a swarm. These steps are part of stack backups and backups of all data.
import { AppError } from '#shared/errors.ts'
import { retentionPolicy } from '#shared/storage/backup.ts'
import type { ClusterDefinition } from '#shared/state/clusterDefinition.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { getPath } from '#shared/util/json.ts'
import { formatList, pluralize } from '#core/actions/previewText.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import type { BatchItem } from '#core/actions/runBatch.ts'
import type { BackupAction, BackupPlan } from '../create/backupPlan.ts'
import type { BackupTools } from '../backupTools.ts'
import { withTransferProgress, type TransferProgress } from '../transferProgress.ts'
import type { Series } from './definitionPaths.ts'
import { findExpiredDefinitions } from './definitionRetention.ts'
import type { StoredDefinition } from './definitionStore.ts'
import { isMissing, missingGap, noteGap } from './missingDataWarnings.ts'
import { findDataBackupsForDefinition } from './findDataBackupsForDefinition.ts'
import { readHostPaths } from './readHostPaths.ts'
import { readSecretValues } from '#core/containers/readSecretValues.ts'
import { readSwarm, secretIdsOf, type SwarmSnapshot } from './readSwarm.ts'
import { saveImages, type StoreImage } from './saveImages.ts'

type Context = ActionContext<BackupTools>

/**
 * Returns null if the backup does not include a cluster definition.
 * @throws AppError `input.invalid` if secret values or images are requested for a backup that cannot include
 * a definition
 */
export async function planDefinition(
  action: BackupAction,
  { tools, signal }: Context,
): Promise<Series | null> {
  const { sources, destination, stack = null } = action
  if (sources.length > 0 || !tools.definitions.isEncrypted(destination)) {
    if (action.secretValues !== true && action.images !== true) return null
    throw new AppError(
      'input.invalid',
      'Secret values and images can be included only in an encrypted backup of a whole stack or cluster.',
      {
        field: action.secretValues === true ? 'secretValues' : 'images',
      },
    )
  }
  const { info, services } = await tools.clusterState(signal)
  // Do not save a definition that has no services. If a stack were removed by mistake, each later backup
  // would save an empty definition, and retention would eventually delete the stack's good definitions.
  if (!info?.swarmId || ![...services.values()].some((each) => stack === null || each.stack === stack))
    return null
  return { swarmId: info.swarmId, stack, ruleId: tools.caller.ruleId }
}

interface Capture {
  readonly action: BackupAction
  readonly plan: BackupPlan
  readonly series: Series
  /** The manifest paths of the volume and database backups. Each path is added when its backup finishes. */
  readonly written: ReadonlySet<string>
}

/**
 * Run the `read` step before the data is backed up, because a data backup can temporarily change a service's
 * replicas and placement constraints. Run the `save` step after the data is backed up.
 */
export function createDefinitionSteps(capture: Capture, tools: BackupTools) {
  const { action, series } = capture
  let snapshot: SwarmSnapshot | undefined
  let summary = 'the cluster definition was not saved'
  const warnings: string[] = []
  const warn = (message: string): void => void warnings.push(message)
  const read: BatchItem = {
    title: 'Read the cluster definition',
    run: async (signal, steps) => {
      snapshot = await readSwarm(series.stack, { engine: await steps.engine(signal), tools, signal })
      return { state: 'done', detail: pluralize(snapshot.services.length, 'service') }
    },
  }
  const save: BatchItem = {
    title: 'Save the cluster definition',
    async *run(signal, steps) {
      const swarm = snapshot
      if (swarm === undefined)
        return { state: 'skipped', detail: 'The cluster definition could not be read' } as const
      const context = { engine: await steps.engine(signal), tools, signal }
      const definition = yield* withTransferProgress('Saving the cluster definition', null, (progress) =>
        buildDefinition(capture, swarm, progress, warn, context),
      )
      const origin = { ruleId: series.ruleId, secretValues: action.secretValues === true }
      const added = await tools.definitions.add(action.destination, definition, origin, signal)
      const gaps = definition.gaps.filter(isMissing)
      const outcome =
        gaps.length === 0 ? '' : `, but ${pluralize(gaps.length, 'item')} would be missing after a restore`
      summary = `the cluster definition was saved${outcome}`
      const detail = `Saved${outcome}${await prune(added, capture, context)}`
      yield { detail, log: definition.gaps.map(({ message, hint }) => `${message} ${hint}`) }
      // Fail if the backup lacks a secret or image that the user chose to include. If an automation rule
      // started the backup, the failure raises an alert.
      const failed = gaps.find(
        ({ kind }) => kind === 'secret' || (kind === 'image' && action.images === true),
      )
      if (failed !== undefined) throw new AppError('engine.conflict', failed.message, { hint: failed.hint })
      return { state: 'done', detail } as const
    },
  }
  return { read, save, describe: (): string => [summary, ...warnings].join('. ') }
}

async function buildDefinition(
  { action, plan, series, written }: Capture,
  swarm: SwarmSnapshot,
  progress: TransferProgress,
  warn: (message: string) => void,
  context: Context,
): Promise<ClusterDefinition> {
  const { tools, signal } = context
  const { destination, secretValues = false } = action
  const { swarmId, stack } = series
  const state = await tools.clusterState(signal)
  const services = swarm.services.flatMap(({ id }) => state.services.get(id) ?? [])
  const backups = await tools.storedBackups.listOwn(destination, signal)
  const data = findDataBackupsForDefinition({ plan, services, nodes: swarm.nodes, written, backups })
  const settings = await tools.readSettings({ swarmId, stack, swarm, state, secretValues }, signal)
  const secrets = await captureSecrets(swarm, secretValues, warn, context)
  const storeImage: StoreImage = (imageId, read) =>
    tools.definitions.addImage(destination, series, { imageId, read: () => progress.count(read()) }, signal)
  const images = await saveImages({ ...swarm, ...data }, action.images === true ? storeImage : null, context)
  return {
    format: 1,
    cluster: tools.connection.name,
    swarmId,
    stack,
    createdAt: new Date().toISOString(),
    ...swarm,
    hostPaths: await readHostPaths(swarm, context),
    ...data,
    ...settings,
    ...secrets,
    ...images,
    gaps: [data, secrets, images, settings].flatMap(({ gaps }) => gaps),
  }
}

async function captureSecrets(
  { secrets, services }: SwarmSnapshot,
  includeValues: boolean,
  warn: (message: string) => void,
  context: Context,
): Promise<Pick<ClusterDefinition, 'secrets' | 'gaps'>> {
  const stored = secrets.filter(({ spec }) => !getPath(spec, 'Driver', 'Name'))
  const { values, problem } = await readSecretValues(includeValues ? stored : [], warn, context)
  const saved = secrets.map((each) => ({ ...each, value: values.get(each.id) ?? null }))
  if (!includeValues && stored.length > 0) {
    const names = formatList(
      stored.map(({ name }) => name),
      20,
    )
    return {
      secrets: saved,
      gaps: [
        noteGap(
          'secret',
          names,
          `Secret values are not included in the backup: ${names}.`,
          'Store the values elsewhere. You will need to enter them when you restore.',
        ),
      ],
    }
  }
  const usedIds = new Set(services.flatMap(secretIdsOf))
  const gaps = stored.flatMap(({ id, name, spec }) => {
    if (!values.has(id))
      return (usedIds.has(id) ? missingGap : noteGap)(
        'secret',
        name,
        `The value of the secret ${name} could not be read.`,
        problem,
      )
    return getPath(spec, 'Templating', 'Name')
      ? noteGap(
          'secret',
          name,
          `The secret ${name} is a template.`,
          'Only the rendered value is saved, not the template.',
        )
      : []
  })
  return { secrets: saved, gaps }
}

/**
 * Deletes expired definitions, and then the expired data backups that only they kept. Returns text to append to
 * the step's detail. An error does not fail the backup, because the next run tries again.
 */
async function prune(
  added: StoredDefinition,
  { action, written }: Capture,
  { tools, signal }: Context,
): Promise<string> {
  const keep = action.keep ?? (added.ruleId === undefined ? undefined : retentionPolicy.parse({}))
  if (keep === undefined) return ''
  try {
    const series = await tools.definitions.listSeries(added.destination, added, signal)
    const earlier = series.filter(({ path }) => path !== added.path)
    const backups = await tools.storedBackups.listOwn(added.destination, signal)
    const paths = findExpiredDefinitions(earlier, added, keep, backups, tools.caller.retryingSince).map(
      ({ path }) => path,
    )
    if (paths.length === 0) return ''
    await tools.definitions.remove(added.destination, paths, signal)
    const deletions = []
    for (const backup of backups.filter(({ path }) => written.has(path)))
      deletions.push(await tools.storedBackups.prune(backup, keep, signal))
    const count = deletions.flatMap(({ deleted }) => deleted).length
    return [
      `; deleted ${pluralize(paths.length, 'older definition')}${count === 0 ? '' : ` and ${pluralize(count, 'older backup')}`}`,
      ...new Set(deletions.flatMap(({ notes }) => notes)),
    ].join('; ')
  } catch (error) {
    return `; older backups were not deleted: ${errorMessage(error)}`
  }
}
