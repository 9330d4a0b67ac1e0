// Checks for changes that would erase or corrupt a database, or start a version that cannot read its data.
import { runsServer } from '#shared/databases/databaseCommand.ts'
import { baseImageOf, databaseStorage, hasKnownLayout } from '#shared/databases/databaseStorage.ts'
import type { AppError } from '#shared/errors.ts'
import type { DatabaseStorage } from '#shared/model/data/databaseStorage.ts'
import { localData } from '#shared/model/swarm/service.ts'
import { readMounts } from '#shared/services/serviceSettings.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { withoutDigest } from '#shared/text/strings.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { imageOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { isSpecChange, type ProposedService } from '#core/actions/proposal.ts'
import { rawSpec } from '#core/state/read/rawService.ts'
import {
  checkFloatingDatabase,
  checkManagedVersion,
  checkMajorVersion,
  findEligibleNodes,
  maxTasksPerNode,
  replicaCount,
  summarizeSpec,
} from '../../services/index.ts'
import { asDataLoss, forEachService, warning, type Facts, type PreflightProblem } from '../check.ts'
import { listNewMounts } from '../data/checkContainerFiles.ts'
import { isDisposable } from '../data/dataRisk.ts'
import { adviseLabel, adviseOnFiles } from '../data/fileRisk.ts'

/** Returns null for a client such as pg_dump, and for a server whose data is not meant to last. */
function findServerStorage(spec: ServiceSpec, labeled = spec): DatabaseStorage | null {
  const storage = databaseStorage(spec)
  if (storage === null) return null
  const { Mounts, Command, Args } = spec.TaskTemplate?.ContainerSpec ?? {}
  const isInMemory = Mounts?.some((mount) => mount.Type === 'tmpfs' && mount.Target === storage.mountAt)
  const isServer = runsServer([...(Command ?? []), ...(Args ?? [])])
  return isServer && !isInMemory && !isDisposable(labeled, storage.mountAt) ? storage : null
}

/** Whether the change stops a task that runs now. */
export async function stopsTasks(
  service: ProposedService,
  { nodes, readRunningTasks }: Facts,
): Promise<boolean> {
  const tasks = await readRunningTasks(service)
  if (tasks.length === 0) return false
  if (service.restarts || (replicaCount(service.after) ?? Infinity) < tasks.length) return true
  const { constraints } = summarizeSpec(service.after)
  return tasks.some(({ nodeId }) => {
    const node = nodes.get(nodeId)
    return node !== undefined && (node.availability === 'drain' || !meetsConstraints(node, constraints))
  })
}

/** Docker deletes an anonymous volume with its task. */
export const checkDatabaseMount = forEachService(async (service, facts) => {
  const { name, before, after } = service
  // Redis without a volume is usually a cache.
  const findUnsaved = (spec: ServiceSpec | null): DatabaseStorage | null => {
    const storage = spec && findServerStorage(spec, after)
    return storage?.mount === null && (storage.kind !== 'redis' || storage.hiddenMount !== null)
      ? storage
      : null
  }
  const advise = ({ hiddenMount, mountAt }: DatabaseStorage): string =>
    hiddenMount === null
      ? `mount a named volume at ${mountAt}`
      : `mount ${hiddenMount.source} at ${mountAt} instead of ${hiddenMount.target}`
  const current = findUnsaved(before)
  // Another vendor's image may keep its data in one of the mounts.
  const isCertain = (spec: ServiceSpec | null): boolean =>
    spec !== null &&
    (hasKnownLayout(baseImageOf(summarizeSpec(spec).image, spec.Labels)) ||
      readMounts(spec).every(({ readOnly }) => readOnly))
  // If a deploy gives the data folder a mount, `checkContainerFiles` has its files copied, or refuses the deploy.
  const isHandled =
    current?.kind !== 'redis' &&
    facts.projectServices.some(({ id }) => id === service.id) &&
    listNewMounts(service).includes(current?.mountAt ?? '')
  if (
    isSpecChange(service) &&
    current &&
    !isHandled &&
    isCertain(before) &&
    (await stopsTasks(service, facts))
  ) {
    const [task] = await facts.readRunningTasks(service)
    const message = `${name} would lose its database, which is in an anonymous volume.`
    const hint = `Back up the database, ${advise(current)}, and restore the backup. ${adviseLabel([current.mountAt])}`
    // Only a stack's deploy can copy the files while the server is stopped.
    const canCopy = task && before?.Labels?.[STACK_LABEL] !== undefined
    return asDataLoss({
      ...warning('plan.databaseMount', name, message, hint),
      ...(canCopy &&
        !current.hiddenMount &&
        adviseOnFiles(service, { task, folders: [current.mountAt] }, facts)),
    })
  }
  const next = findUnsaved(after)
  if (next === null) return null
  return warning(
    'plan.databaseMount',
    name,
    `${name} ${isCertain(after) ? 'will' : 'may'} lose its data whenever its task is replaced.`,
    `To keep the data, ${advise(next)}.${current === null ? '' : ' Back up the running database first, and restore it afterward.'}`,
  )
})

export const SECOND_SERVER_EFFECTS = {
  postgres: 'That corrupts the database.',
  mysql: 'The second server cannot start.',
  mongodb: 'The second server cannot start.',
  redis: 'They overwrite each other’s data.',
}

/**
 * PostgreSQL's lock file holds a process ID, which means nothing in another container, so two servers write
 * to the folder and corrupt it. MySQL and MongoDB lock their files, and Redis replaces its dump file whole.
 */
export const checkDatabaseFolder = forEachService(async (service, facts) => {
  const { name, before, after } = service
  const storage = findServerStorage(after)
  if (!storage?.mount) return null
  const { source } = storage.mount
  const isPostgres = storage.kind === 'postgres'
  const effect = SECOND_SERVER_EFFECTS[storage.kind]
  const { update, rollback, ...data } = summarizeSpec(after)
  const isLocal = localData(data).includes(source)
  if ((isLocal && maxTasksPerNode(after) === 1) || /\{\{\s*\.Task\.(?:ID|Name)/.test(source)) return null

  const nodeCount = findEligibleNodes(name, after, [...facts.state.nodes.values()]).length
  const isGlobal = Boolean(after.Mode?.Global)
  const count = isGlobal ? (isLocal ? 1 : nodeCount) : (replicaCount(after) ?? 1)
  // With a template such as {{.Task.Slot}}, each replica has its own folder.
  const hasOwnFolder = `${source} ${storage.folder}`.includes('{{')
  if (count > 1 && !hasOwnFolder) {
    const isCertain = !isLocal || (nodeCount > 0 && count > nodeCount)
    const problem = warning(
      'plan.sharedDatabaseFolder',
      name,
      `${count} replicas of ${name} ${isCertain ? 'would' : 'could'} run database servers on the same folder, ${source}.`,
      `${effect} Run one replica, or give each replica its own volume.`,
    )
    const previousCount = before === null ? 0 : (replicaCount(before) ?? count)
    return isPostgres && isCertain && count >= previousCount
      ? asDataLoss(problem, { volumes: [source] })
      : problem
  }

  const orders = [update.order, ...(service.isRollback === true ? [rollback.order] : [])]
  if (!orders.includes('start-first')) return null
  const overlaps =
    service.restarts &&
    service.stopsFirst !== true &&
    count > 0 &&
    before !== null &&
    databaseStorage(before)?.mount?.source === source &&
    (await facts.readRunningTasks(service)).length > 0
  const problem: PreflightProblem = {
    edit: { kind: 'stopFirst' },
    ...warning(
      'plan.sharedDatabaseFolder',
      name,
      `With start-first, ${overlaps ? 'this' : 'each'} update of ${name} would run two database servers on ${source}.`,
      `${effect} Set the update order to stop-first.`,
    ),
  }
  return isPostgres && overlaps ? asDataLoss(problem, { volumes: [source], needsStopFirst: true }) : problem
})

export const checkDatabaseVersion = forEachService(async (service, facts) => {
  if (!isSpecChange(service)) return null
  const [before, after] = [service.before, service.after].map((spec) => rawSpec.safeParse(spec).data)
  if (before === undefined || after === undefined) return null
  const refuse = (error: AppError): PreflightProblem => {
    const { message: text, hint: detail } = error
    const risk = { service: service.name, volumes: [], text, detail }
    return {
      ...warning('plan.databaseVersion', service.name, text, detail),
      harm: { kind: 'dataLoss', risk, error },
    }
  }
  // A project's deploy has pulled a newer image for the same tag. A rollback reuses an earlier image.
  const isPulled =
    facts.projectServices.some(({ id, isOutsideProject }) => id === service.id && !isOutsideProject) &&
    service.reusesImage !== true &&
    withoutDigest(imageOf(before)) === withoutDigest(imageOf(after)) &&
    readMounts(service.before).some(({ type, readOnly }) => type !== 'tmpfs' && !readOnly)
  const error =
    (facts.managesData ? null : checkManagedVersion(before, after, service.isRollback === true)) ??
    (facts.isUnattended || isPulled ? checkMajorVersion(before, imageOf(after), after) : null)
  if (error !== null) return refuse(error)
  const floating = facts.isUnattended ? checkFloatingDatabase(after) : null
  if (floating === null) return null
  const addsTasks = (replicaCount(after) ?? 0) > (replicaCount(before) ?? 0)
  const movesTasks = service.before === service.after && (await stopsTasks(service, facts))
  return service.restarts || addsTasks || movesTasks ? refuse(floating) : null
})
