// Decides which migrations a deploy runs. Docker runs one whenever its task template changes, so a migration that
// must not run keeps its current spec.
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import { BEFORE_LABEL } from '#shared/model/swarm/service.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { mountsOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { isSystemPath } from '#shared/storage/classifyMount.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { STACK_IMAGE_LABEL } from '#shared/util/dockerLabels.ts'
import { withPath } from '#shared/util/json.ts'
import { readTasks } from '#core/actions/readTasks.ts'
import { normalizeMountSource, resolveInFolder } from '#core/compose/load/paths.ts'
import type { Engine } from '#core/docker/engine.ts'
import { toStartedSpec } from '#core/state/read/stoppedSpec.ts'
import { newestPerSlot } from '#core/state/taskOrder.ts'
import type { PlanOptions } from './createDeployPlan.ts'
import { planService, type ComparedService } from './planServices.ts'
import { networkNames, type LiveService, type LiveSwarm } from '../model/readLiveSwarm.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import { listFolderVersions } from '#shared/compose/folderVolumes.ts'
import { hasRestoredFiles } from '../revisions/restoredFiles.ts'
import { findMigrations } from '../model/readStartOrder.ts'
import { findLastRun, type LastRun } from '#core/state/read/heldJob.ts'

const REPLICAS = ['Mode', 'Replicated', 'Replicas']
const FORCE_UPDATE = ['TaskTemplate', 'ForceUpdate']

interface MigrationDeps {
  readonly engine: Engine
  readonly live: LiveSwarm
  /** Newest first. */
  readonly history: readonly StoredRevision[]
}

export async function planMigrations(
  compared: readonly ComparedService[],
  { rollbackTarget, ...project }: Pick<PlanOptions, 'rollbackTarget' | 'source' | 'listings'>,
  deps: MigrationDeps,
  signal: AbortSignal,
): Promise<{ readonly services: ComparedService[]; readonly findings: PlanFinding[] }> {
  const isRollback = rollbackTarget !== undefined
  const migrations = new Set([
    ...findMigrations(compared.map(({ spec }) => spec)),
    // The files of an old revision may not have a start order yet.
    ...findMigrations(compared.flatMap(({ live }) => (isRollback && live !== null ? [live.spec] : []))),
  ])
  const findings: PlanFinding[] = []
  const plan = async (service: ComparedService): Promise<ComparedService> => {
    const { name, spec, live, item } = service
    if (!migrations.has(name) || spec.Mode?.Replicated?.Replicas === 0) return service
    const lastRun = live === null ? 'failed' : await readLastRun(live, deps, signal)
    // A new build of a local image has the same name.
    const isRebuilt = compared.some((each) => each.item.isRebuilt === true && each.image === service.image)
    // A step with its own image must also run for a new image of its service.
    const source = compared.find(
      (each) =>
        each.key === spec.Labels?.[BEFORE_LABEL] &&
        each.live?.labels[STACK_IMAGE_LABEL] !== live?.labels[STACK_IMAGE_LABEL],
    )
    const hasChanged =
      item.fields.length > 0 ||
      isRebuilt ||
      // The deploy brings the newer code back to a restored folder.
      (listFolderVersions(spec).length > 0 && hasRestoredFiles(deps.history)) ||
      source?.item.fields.some((each) => each.name === 'image') === true
    if (!isRollback && (lastRun === 'failed' || hasChanged || mountsProject(spec, project)))
      return withNewRun(service, lastRun, hasChanged)
    if (isRollback && (lastRun !== 'complete' || item.fields.length > 0))
      findings.push(...checkRollback(name, rollbackTarget))
    return withoutRun(service, lastRun, isRollback, deps.live)
  }
  const services: ComparedService[] = []
  for (const service of compared) services.push(await plan(service))
  // A change of the domains deploys the newest revision again, and is not a step back.
  if (isRollback && rollbackTarget.revision.id !== deps.history[0]?.revision.id)
    findings.push(...findNewerOutput(compared, rollbackTarget, deps.live))
  return { services, findings }
}

function withoutRun(
  service: ComparedService,
  lastRun: LastRun,
  isRollback: boolean,
  swarm: LiveSwarm,
): ComparedService {
  const { name, live } = service
  // In a rollback, 0 replicas end the alert of a failed migration, and the next deploy runs it again.
  const isKept = live !== null && (lastRun !== 'failed' || findLastRun(live.spec, []) !== null)
  const spec = isKept ? toStartedSpec(live.spec) : withPath(service.spec, REPLICAS, 0)
  const context = { networks: networkNames(swarm.networks), tasks: new Map(), nodes: 0 }
  const idle = planService(name, spec, live, undefined, context, false, false)
  const note = isRollback ? 'A rollback does not run migrations' : ''
  return {
    ...service,
    ...idle,
    ...(isKept && {
      image: live.labels[STACK_IMAGE_LABEL] ?? service.image,
      lookup: null,
      reusesImage: false,
      defersCredentials: false,
      keepsLogin: true,
    }),
    spec,
    item: { ...idle.item, restarts: false, tasks: 0, note },
    migration: isRollback || lastRun === 'complete' ? 'skipped' : 'running',
  }
}

/** Names the migrations that the target lacks, or has in another version. An earlier rollback may have scaled one to 0. */
function findNewerOutput(
  compared: readonly ComparedService[],
  { revision }: StoredRevision,
  live: LiveSwarm,
): PlanFinding[] {
  const specs = live.services.flatMap(({ stack, spec }) => (stack === revision.stack ? spec : []))
  const isSame = (name: string) =>
    compared.find((each) => each.name === name)?.item.fields.every((field) => field.name === 'replicas')
  return [...findMigrations(specs)]
    .filter((name) => !isSame(name))
    .map((name) => ({
      severity: 'warning',
      code: 'plan.jobOutputStays',
      message: `A rollback does not run or undo the job ${name}, so its output, such as a database schema or copied files, stays at the newer version.`,
      hint: `To run the job’s older version, deploy the code of revision ${revision.number} instead. To undo a migration, restore a backup.`,
      item: name,
      place: null,
    }))
}

const checkRollback = (name: string, { revision }: StoredRevision): PlanFinding[] =>
  revision.outcome === 'converged' || revision.outcome === 'detached'
    ? []
    : [
        {
          severity: 'warning',
          code: 'plan.migrationSkipped',
          message: `Revision ${revision.number} did not finish, and a rollback will not run its migration ${name}.`,
          hint: 'To run the migration, deploy the files of that revision instead.',
          item: name,
          place: null,
        },
      ]

/** Reads the tasks from Docker, because the cluster state may still show the run before the last. */
async function readLastRun(
  { id, name, spec }: LiveService,
  { engine, history }: MigrationDeps,
  signal: AbortSignal,
): Promise<LastRun> {
  const lastRun = findLastRun(spec, newestPerSlot(await readTasks(engine, { service: [id] }, signal)))
  if (lastRun !== null) return lastRun
  // Swarm has deleted the tasks, for example with their node. The deploy that ran them has the result.
  const deploy = history.find(({ document }) =>
    document.plan?.items.some((item) => item.name === name && item.verb !== 'leave'),
  )
  return (deploy ?? history[0])?.revision.outcome === 'converged' ? 'complete' : 'failed'
}

/** On a local Engine, a project's folders stay mounted, so the spec does not show whether their files have changed. */
function mountsProject(
  spec: ServiceSpec,
  { source, listings = {} }: Pick<PlanOptions, 'source' | 'listings'>,
): boolean {
  const paths = mountsOf(spec).flatMap(({ Type, Source }) =>
    Type === 'bind' && Source && !isSystemPath(Source) ? Source : [],
  )
  if (paths.length === 0 || source.origin === undefined || readProjectRecord(source)?.local !== true)
    return false
  const folder = normalizeMountSource(source.origin.folder)
  // A relative mount such as ../db can be outside the folder.
  const listed = Object.keys(listings).map((path) => resolveInFolder(folder, path))
  return paths.some((path) => isInFolder(path, folder) || listed.includes(path))
}

const RERUN_REASONS: Record<LastRun, string> = {
  running: ', after its current run has finished',
  failed: ', because its last run is not known to have completed',
  complete: ', because its mounted files may have changed',
}

/**
 * Gives the run a task template that no earlier task has. Otherwise, Docker could skip the run, or list an earlier
 * task and its exit code as current. Unlike the counter, the version also increases in `docker service rollback`.
 */
function withNewRun(service: ComparedService, lastRun: LastRun, hasChanged: boolean): ComparedService {
  const { spec, live } = service
  const source = spec.Labels?.[BEFORE_LABEL]
  const item = { ...service.item, ...(source && { runsBefore: source }) }
  const subject = source ? `The command before the release of ${source}` : 'The migration'
  if (live === null) return { ...service, item: { ...item, note: `${subject} will run` } }
  const note = `${subject} will run again${hasChanged && lastRun !== 'running' ? '' : RERUN_REASONS[lastRun]}`
  const counter = Math.max((live.spec.TaskTemplate?.ForceUpdate ?? 0) + 1, live.version)
  return {
    ...service,
    changes: true,
    spec: withPath(spec, FORCE_UPDATE, counter),
    item: { ...item, verb: 'update', restarts: true, tasks: spec.Mode?.Replicated?.Replicas ?? 1, note },
  }
}
