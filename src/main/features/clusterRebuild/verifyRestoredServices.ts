// Verifies that restored services run, use their restored volumes and accept their new passwords.
import { AppError } from '#shared/errors.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { watch, type Step } from '#core/actions/steps.ts'
import type { createBatchReader } from '#core/actions/watchServiceUpdate.ts'
import { watchUnlessUnschedulable } from '#core/actions/watchUnlessUnschedulable.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'
import { readService, replicasOf } from '#core/state/read/rawService.ts'
import { acceptsPassword, verifyServicesStep } from '../backups/index.ts'
import { findUnschedulable, readCleanMounts } from '../services/index.ts'
import type { RebuildTools } from './rebuildTools.ts'
import type { VolumeRestore } from './restoreVolumes.ts'
import type { ChangedCredentials } from './secretValues.ts'

const POLL_INTERVAL_MS = 1000
const CHECK_TIMEOUT_MS = 90_000
const UNSCHEDULABLE_AFTER_MS = 10_000

interface ServiceCheck {
  readonly name: string
  /** The volumes that the service must use. */
  readonly restores: readonly VolumeRestore[]
  readonly logins: readonly ChangedCredentials[]
  /** If true, later steps wait until this check has finished. */
  readonly isBlocking: boolean
  readonly read: ReturnType<typeof createBatchReader>
}

export const checkServiceStep = (
  { name, restores, logins, isBlocking, read }: ServiceCheck,
  tools: RebuildTools,
): Step => ({
  title: `Check ${name}`,
  async *run(steps, signal) {
    const engine = await steps.engine(signal)
    const { ID: id, Spec: spec } = await readService(engine, name, signal)
    const { nodes } = await tools.clusterState(signal)
    const [obstacle] = replicasOf(spec) === 0 ? [] : findUnschedulable([{ name, spec }], [...nodes.values()])
    if (obstacle) throw new AppError('operation.failed', obstacle.message, { hint: obstacle.hint })
    yield { detail: 'Waiting for the service’s tasks', isAccepted: !isBlocking }
    const poller = watchUnlessUnschedulable(id, false, { read, skipJob: true }, UNSCHEDULABLE_AFTER_MS)
    const result = yield* watch(steps, signal, poller)
    if (result === null) return { state: 'stopped' }
    const service = steps.state().services.get(id)
    if (result.state !== 'converged' || service === undefined)
      throw new AppError(
        'operation.failed',
        `${name} is not ${result.progress?.done ? 'fully ' : ''}running. ${result.detail}.`,
        {
          hint: `Check the tasks and logs of ${name}.`,
        },
      )
    for (const restore of restores) {
      const { volume } = restore
      const uses = readCleanMounts(spec)
        .filter(({ Source }) => Source === volume)
        .map(({ Target }) => ({ serviceId: id, volume, folder: Target }))
      const outcome = yield* verifyServicesStep(
        { ...restore, share: null, hostPath: undefined, users: [service], uses },
        tools,
      ).run(steps, signal)
      if (outcome.state === 'stopped') return outcome
    }
    for (const login of service.desired > 0 ? logins : []) {
      yield { detail: 'Logging in with the new password' }
      await checkLogin(service, login, { tools, steps }, signal)
    }
    return { state: 'done', detail: result.detail }
  },
})

async function checkLogin(
  { id, name, database }: Service,
  login: ChangedCredentials,
  { tools, steps }: { readonly tools: RebuildTools; readonly steps: StepTools },
  signal: AbortSignal,
): Promise<void> {
  const tryLogin = async (): Promise<boolean> => {
    const task = [...steps.state().tasks.values()].find(
      ({ serviceId, phase }) => serviceId === id && phase === 'running',
    )
    if (!task?.nodeId || !task.containerId || database === undefined) return false
    const limit = withTimeout(signal, CHECK_TIMEOUT_MS)
    const engine = await (await tools.nodeHost(task.nodeId, limit)).engine(limit)
    return acceptsPassword(engine, { container: task.containerId, kind: database.kind }, login, limit)
  }
  await waitUntil({
    read: tryLogin,
    isDone: Boolean,
    intervalMs: POLL_INTERVAL_MS,
    timeoutMs: CHECK_TIMEOUT_MS,
    timeoutError: () =>
      new AppError('operation.failed', `${name} does not accept the password in ${login.file}.`, {
        hint: 'Change the database password to the one in that file, or rotate the secret back to the previous password.',
      }),
    signal,
  })
}
