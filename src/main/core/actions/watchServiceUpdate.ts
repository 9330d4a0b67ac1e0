// Polls a service and its up-to-date tasks until the change has converged or the job has finished.
import { stripVTControlCharacters } from 'node:util'
import { getPath, numberOf, recordOf } from '#shared/util/json.ts'
import {
  isJob,
  isRunOnce,
  isUpdateInProgress,
  runsToCompletion,
  type Service,
} from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { explainOpenFileLimit } from '#shared/services/openFileLimit.ts'
import type { Engine, RequestedSpec } from '../docker/engine.ts'
import { isNotFound } from '../docker/notFound.ts'
import { normalizeService } from '../state/records/serviceRecord.ts'
import type { TaskNames } from '../state/records/taskRecord.ts'
import { rawService, readService, type RawService } from '../state/read/rawService.ts'
import { listRawServices } from '../state/read/rawServices.ts'
import { noHistory } from '../state/read/services.ts'
import type { FollowPlan } from './acceptedAction.ts'
import { JobRun, readJobOutput } from './watchJobRun.ts'
import { trackRequestedSpec } from './requestedSpec.ts'
import { readTasks } from './readTasks.ts'
import { needsAllTasks, ServiceConvergence } from './serviceConvergence.ts'
import { getPollIntervalMs, POLL_INTERVAL_MS, type ProgressPoller, type Nodes } from './progressPoller.ts'
import { pause } from '#shared/util/pause.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { readLogTail } from '../logs/readLogTail.ts'
import { evidenceOf } from '../state/health/explainServiceState.ts'
import {
  isNodeFault,
  isUnhealthy,
  MISSING_SUBPATH,
  PROBABLY_UNHEALTHY,
  remedyFor,
} from '../state/health/taskFailure.ts'
import { explainDeniedChown } from '../state/health/mountFailure.ts'

/** Docker's default for UpdateConfig.Monitor. */
const DEFAULT_MONITOR_NS = 5e9
const MAX_EVIDENCE_LINES = 20
const MAX_LINE_LENGTH = 300

export const getMonitorMs = ({ UpdateConfig }: RawService['Spec']): number =>
  (UpdateConfig?.Monitor || DEFAULT_MONITOR_NS) / 1e6

interface ServiceWithTasks {
  readonly raw: RawService
  readonly service: ReturnType<typeof normalizeService>
  /** The tasks that use the current spec. For a job, only the tasks of the current run. */
  readonly tasks: readonly Task[]
  /** All tasks of the service, regardless of their spec. Loaded only if `needsAllTasks`. */
  readonly tried: readonly Task[]
}
/** Resolves to undefined if the service does not exist. */
type ServiceReader = (
  engine: Engine,
  id: string,
  nodes: Nodes,
  signal: AbortSignal,
) => Promise<ServiceWithTasks | undefined>

export interface WatchOptions extends Pick<
  Extract<FollowPlan, { kind: 'serviceConverges' }>,
  'replacedVersion' | 'unchanged' | 'requestedSpecs'
> {
  readonly read?: ServiceReader
  /** If true, treat the service as a job, regardless of its mode. */
  readonly asJob?: boolean
  /** If true, do not wait for a job to finish. */
  readonly skipJob?: boolean
  /** If true, a failure includes the task's output. Use it only if the service is the target of the action. */
  readonly withEvidence?: boolean
}

/** Polls one service and its tasks, using the same task filter as the Docker CLI's progress display. */
export function watchServiceUpdate(
  serviceId: string,
  rollback: boolean,
  {
    read = readSingleService,
    asJob = false,
    skipJob = false,
    withEvidence = false,
    replacedVersion = -1,
    unchanged,
    requestedSpecs,
  }: WatchOptions = {},
): ProgressPoller {
  const convergence = new ServiceConvergence(rollback, unchanged)
  const job = new JobRun()
  // `ServiceConvergence` and `JobRun` enforce their own timeouts, so disable the generic timeout.
  const timeoutMs = Infinity
  let requested: RequestedSpec | undefined
  let latestVersion = replacedVersion + 1
  /** The tasks whose container was inspected. Null until the connection was interrupted. */
  let inspected: Set<string> | null = null
  return {
    resume: () => {
      inspected ??= new Set()
      convergence.resume(Date.now())
      job.resume(Date.now())
    },
    poll: async (engine, nodes, signal, history = noHistory) => {
      const reading = await read(engine, serviceId, nodes, signal)
      if (reading === undefined) {
        const detail = 'Someone removed the service in the meantime'
        return { state: 'superseded', progress: null, detail, log: [detail] }
      }
      const { raw, service } = reading
      const requests = requestedSpecs ?? engine.requestedSpecs
      requested ??= requests?.get(service.name)
      // A newly elected leader can briefly return an older version of the service. Skip that version, because
      // its spec would look like a success, or like a change by someone else.
      if (raw.Version.Index < latestVersion || raw.Version.Index <= (requested?.replacedVersion ?? -1))
        return { state: 'running', progress: null, detail: 'Waiting for the manager to catch up', log: [] }
      latestVersion = raw.Version.Index
      const isReplaced = requested?.isReplaced(raw)
      // If the caller accepts the other change and watches again, it waits for that change.
      if (isReplaced) requests?.delete(service.name)
      const [tasks, tried] = await Promise.all([
        history.correctTasks(service, reading.tasks),
        history.correctTasks(service, reading.tried),
      ])
      const snapshot = { service, tasks, tried, spec: raw.Spec, isReplaced, nodes, nowMs: Date.now() }
      const toEvidence = (lines: readonly string[]) =>
        withEvidence &&
        lines.length > 0 && { evidence: lines.map((line) => `${service.name} | ${line}`).join('\n') }
      if (asJob || startsRun(service)) {
        if (skipJob)
          return { state: 'converged', progress: null, detail: 'The job is running again', log: [] }
        const run = job.check({ ...snapshot, iteration: iterationOf(raw['JobStatus']) })
        if (run.state === 'converged' && isReplaced) {
          const detail = 'The job was changed or rolled back in the meantime'
          return { ...run, state: 'superseded', detail, log: [detail] }
        }
        if (run.state !== 'converged' && run.state !== 'failed') return { ...run, timeoutMs }
        const output = await readJobOutput(engine, tasks, run.state === 'failed', signal)
        return { ...run, log: [...run.log, ...output], ...(run.state === 'failed' && toEvidence(output)) }
      }
      // If the leader changes while a task starts, Docker skips the wait for its health check, and never publishes it.
      const running = tasks.filter(({ id, phase }) => phase === 'running' && inspected?.has(id) === false)
      for (const { id } of running) inspected?.add(id)
      if ((await Promise.all(running.map(async (task) => history.isStarting?.(task)))).includes(true)) {
        const detail = `After an interruption of the swarm, Docker reported a task as running before it was healthy, so it may get no traffic. Restart ${service.name}`
        return { state: 'failed', progress: null, detail, log: [detail] }
      }
      const policy = raw.Spec.UpdateConfig
      const status = convergence.check({
        ...snapshot,
        monitorMs: getMonitorMs(raw.Spec),
        delayMs: (policy?.Delay ?? 0) / 1e6,
        clusterNowMs: history.now(),
      })
      const { culprit } = convergence
      if (culprit === undefined || !['failed', 'paused', 'rolledBack'].includes(status.state))
        return { ...status, timeoutMs }
      const hasNodeFault = isNodeFault(culprit.error)
      const output = [
        ...(withEvidence ? await readLastLines(engine, culprit, signal) : []),
        ...(culprit.healthCheck === undefined && !hasNodeFault ? [] : [evidenceOf(culprit) ?? '']),
      ]
      const failsHealthCheck = isUnhealthy(culprit) && culprit.error !== PROBABLY_UNHEALTHY
      const isFixedOnNode = hasNodeFault || MISSING_SUBPATH.test(culprit.error ?? '')
      const remedy = isFixedOnNode ? remedyFor(culprit, service)?.replace(/\.$/, '') : undefined
      const cause =
        remedy ??
        explainOpenFileLimit(output) ??
        (service.data.shares === undefined ? null : explainDeniedChown(output))
      // The output stays out of `detail`, which also goes to the audit log and to alert channels.
      return {
        ...status,
        ...(cause !== null && { detail: `${status.detail}. ${cause}` }),
        failsHealthCheck,
        hasNodeFault,
        log: status.log.toSpliced(-1, 0, ...output),
        ...toEvidence(output),
      }
    },
  }
}

async function readLastLines(
  engine: Engine,
  { id, containerId }: Task,
  signal: AbortSignal,
): Promise<string[]> {
  if (containerId === null) return []
  const lines = await readLogTail(engine, { kind: 'task', id }, MAX_EVIDENCE_LINES, signal)
  return lines.map((line) => stripVTControlCharacters(line).slice(0, MAX_LINE_LENGTH)).filter(Boolean)
}

/**
 * Decides how to verify a service that already has the requested spec. A matching spec does not prove that
 * this version runs: its update may be in progress, or its tasks may be crashing.
 * @param raw the service at the time when its spec matched
 * @param detail the result of a success
 * @param isUnattended true for a rule. It waits only for an update in progress, because a service that is
 * down already has its own alert.
 */
export function followUnchanged(
  raw: unknown,
  detail: string,
  isUnattended: boolean,
): Extract<FollowPlan, { kind: 'nothing' | 'serviceConverges' }> {
  const service = normalizeService(raw)
  const { state } = service.update
  const spec = recordOf(getPath(raw, 'Spec'))
  if (runsToCompletion(service) || (isUnattended && !isUpdateInProgress(state)))
    return { kind: 'nothing', detail }
  // The service already has the requested spec. If Docker is rolling back to that spec, wait for the rollback
  // instead of reporting it as a failed update.
  return {
    kind: 'serviceConverges',
    serviceId: service.id,
    rollback: state.startsWith('rollback'),
    unchanged: detail,
    requestedSpecs: new Map([[service.name, trackRequestedSpec(spec, spec)]]),
  }
}

/**
 * Returns true if updating the service starts a job run. Scaling a run-once service to 0 does not start a
 * run.
 */
const startsRun = (service: Service): boolean =>
  isJob(service) || (isRunOnce(service) && (service.mode.kind !== 'replicated' || service.mode.replicas > 0))

/** Returns the job iteration of a task or of a service's JobStatus, or 0 if the service is not a job. */
const iterationOf = (record: unknown): number => numberOf(getPath(record, 'JobIteration', 'Index'))

const readSingleService: ServiceReader = async (engine, id, nodes, signal) => {
  try {
    const raw = await readService(engine, id, signal)
    return (await withTasks(engine, [raw], nodes, signal)).get(raw.ID)
  } catch (error) {
    if (isNotFound(error)) return undefined
    throw error
  }
}

/** A batch waits slightly longer than a poller, so that it includes every watched service. */
const BATCH_DELAY_FACTOR = 1.2
const READ_TIMEOUT_MS = 25_000

/** Returns a reader that batches the polls of many services, and reads them together. */
export function createBatchReader(): ServiceReader {
  let next: {
    readonly ids: Set<string>
    readonly readings: Promise<ReadonlyMap<string, ServiceWithTasks>>
  } | null = null
  /** Resolves after the previous batch, to the time at which the next one is due. */
  let due = Promise.resolve(0)
  const watchedIds = new Set<string>()
  let addedAt = 0
  return async (engine, id, nodes, signal) => {
    if (!watchedIds.has(id)) addedAt = Date.now()
    watchedIds.add(id)
    if (next === null) {
      const ids = new Set<string>()
      const readBatch = async (): Promise<ReadonlyMap<string, ServiceWithTasks>> => {
        await pause(Math.max(0, (await due) - Date.now()), signal)
        next = null
        const timeoutSignal = withTimeout(signal, READ_TIMEOUT_MS)
        const readAll = async (): Promise<ReadonlyMap<string, ServiceWithTasks>> => {
          const found = await listRawServices(engine, [...ids], timeoutSignal)
          return withTasks(
            engine,
            found.map((each) => rawService.parse(each)),
            nodes,
            timeoutSignal,
          )
        }
        // Docker rejects the whole task query if one service was removed after the services were listed. Retry
        // once with a fresh list.
        return readAll().catch((error: unknown) => {
          if (isNotFound(error)) return readAll()
          throw error
        })
      }
      next = { ids, readings: readBatch() }
      due = next.readings.then(
        (readings) => {
          const taskCount = [...readings.values()].reduce(
            (sum, { service }) => sum + Math.max(1, service.desired),
            0,
          )
          return Date.now() + BATCH_DELAY_FACTOR * getPollIntervalMs(Date.now() - addedAt, taskCount)
        },
        () => Date.now() + POLL_INTERVAL_MS,
      )
    }
    next.ids.add(id)
    return (await next.readings).get(id)
  }
}

/** Loads the tasks of these services. The result is keyed by service ID. */
async function withTasks(
  engine: Engine,
  found: readonly RawService[],
  nodes: Nodes,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, ServiceWithTasks>> {
  const services = new Map(found.map((raw) => [raw.ID, normalizeService(raw)]))
  const names: TaskNames = {
    service: (id) => services.get(id),
    nodeName: (id) => nodes.get(id)?.hostname,
  }
  // If a job was redeployed without changes, Docker's `_up-to-date` filter also matches tasks of earlier runs.
  // Compare the job iteration to exclude those tasks.
  const iterations = new Map<unknown, number>(found.map((raw) => [raw.ID, iterationOf(raw['JobStatus'])]))
  const isCurrentRun = (task: unknown): boolean =>
    iterationOf(task) === iterations.get(getPath(task, 'ServiceID'))
  const read = async (ids: readonly string[], filters: Readonly<Record<string, string[]>>): Promise<Task[]> =>
    ids.length === 0 ? [] : readTasks(engine, { service: ids, ...filters }, signal, names, isCurrentRun)
  const historyIds = [...services.values()].filter(needsAllTasks).map(({ id }) => id)
  const tasks = await read([...services.keys()], { '_up-to-date': ['true'] })
  const allTasks = await read(historyIds, {})
  return new Map(
    found.flatMap((raw) => {
      const service = services.get(raw.ID)
      const forService = (all: readonly Task[]): Task[] => all.filter(({ serviceId }) => serviceId === raw.ID)
      return service === undefined
        ? []
        : [[raw.ID, { raw, service, tasks: forService(tasks), tried: forService(allTasks) }]]
    }),
  )
}
