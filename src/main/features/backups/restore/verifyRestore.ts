// Verifies a restore. The volume must contain the backup's data, and the running services must read their
// data from that volume.
import { z } from 'zod'
import { findContainingMount } from '#shared/databases/databaseStorage.ts'
import { AppError } from '#shared/errors.ts'
import { runsToCompletion, type Service } from '#shared/model/swarm/service.ts'
import { isTimer } from '#shared/services/taskExits.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { readTasks } from '#core/actions/readTasks.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import type { StepProgress, Outcome, Step } from '#core/actions/steps.ts'
import type { Engine } from '#core/docker/engine.ts'
import { list, parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { inspectContainer } from '#core/docker/api/containers.ts'
import { isNotFound, orNull } from '#core/docker/notFound.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { compareLocations, inspectVolume } from '../../storage/index.ts'
import { statPath } from '#core/containers/statPath.ts'
import { checkDataFiles, type DatabaseContainer } from '../databases/databaseContainer.ts'
import { isLayoutOption, readRunningDatabase, readServerConfig } from '../databases/readServerConfig.ts'
import type { ExpectedFile } from './loadBackup.ts'
import type { RestorePlan, VolumeUse } from './restorePlan.ts'
import { mountVolume } from '../volumeFiles.ts'
import { pollAttempts } from '#core/jobs/waitUntil.ts'
import { cleanPath, isHostPath } from '#shared/storage/hostPaths.ts'
import { isTransientError } from '#core/jobs/retryPolicy.ts'

const START_TIMEOUT_MS = 90_000
const POLL_INTERVAL_MS = 500

interface VolumeContent {
  readonly volume: string
  /** The folder that holds the files, relative to the volume's root. Empty if they are in the root. */
  readonly folder: string
  readonly expected: readonly ExpectedFile[]
  readonly logins: RegistryAuthProvider
}

/**
 * Checks that the volume contains the expected files. Nothing may write to them during the check.
 * @throws AppError `operation.failed` if a file is missing or has the wrong size, or any Docker API error
 */
export async function verifyVolume(
  engine: Engine,
  { volume, folder, expected, logins }: VolumeContent,
  signal: AbortSignal,
): Promise<void> {
  if (!isHostPath(volume) && (await inspectVolume(engine, volume, signal)) === null)
    throw new AppError('operation.failed', `The volume ${volume} was removed during the restore.`)
  await using helper = await mountVolume(engine, { volume, readOnly: true, logins }, signal)
  const container = { name: volume, node: '', id: helper.id, isRunning: false, engine }
  for (const { path, bytes } of expected) {
    const fullPath = ['/volume', folder, path].filter(Boolean).join('/')
    const found = await orNull(statPath(container, fullPath, signal))
    if (found !== null && (bytes === null || found.bytes === bytes)) continue
    // Name the file in the error only if it is a standard database file (`bytes` is null). Other file names
    // are user data and may be private.
    throw bytes === null
      ? new AppError(
          'operation.failed',
          `The database did not write its data to ${volume}: ${path} is missing.`,
          {
            hint: 'Check that the volume is mounted at the folder where this image stores its data.',
          },
        )
      : new AppError('operation.failed', `A file from the backup is missing or incomplete in ${volume}.`, {
          hint: 'Check that the volume has free space and that nothing else is writing to it. Then restore again.',
        })
  }
}

/** Before the restore of a dump, checks that the running server would read the restored files. */
export async function verifyRunningServer(
  plan: RestoredData,
  context: { tools: ActionTools; signal: AbortSignal },
): Promise<void> {
  const service = plan.users.find(({ name }) => name === plan.backup.service)
  if (plan.backup.kind === 'volume' || service === undefined) return
  const { kind, configOptions } = plan.backup
  // These images would start empty next to the restored files, and no later step checks a stopped service.
  const mayStartEmpty = (kind === 'mysql' || kind === 'mongodb') && service.database?.hasCustomConfig === true
  if (mayStartEmpty && configOptions === undefined && !shouldRun(service))
    throw new AppError(
      'engine.conflict',
      `${service.name} is stopped, and this backup does not record which data folder its configuration file sets.`,
      {
        hint: `Start ${service.name}, then restore again.`,
      },
    )
  // A server that does not respond does not block the restore. The check runs again afterward.
  const error = await readRunningDatabase(service, context, (engine, database, signal) =>
    verifyConfig(engine, database, { service, plan }, signal).catch((cause: unknown) => cause),
  )
  if (error instanceof AppError && error.details?.['isMisconfigured'] === true) throw error
}

/** Checks that the server looks for its files where the temporary server writes them. */
async function verifyConfig(
  engine: Engine,
  database: DatabaseContainer,
  { service, plan }: { readonly service: Service; readonly plan: RestoredData },
  signal: AbortSignal,
): Promise<void> {
  await checkDataFiles(engine, database, signal)
  const config = await readServerConfig(engine, database, signal)
  if (config === null) {
    if (service.database?.hasCustomConfig !== true) return
    throw new AppError('host.commandFailed', `The settings of ${service.name} could not be read.`)
  }
  const details = { isMisconfigured: true }
  if (config.unsafeSetting !== null)
    throw new AppError(
      'engine.conflict',
      `${service.name} cannot run on a restored dump, because its “${config.unsafeSetting}” setting puts files in another folder.`,
      {
        hint: 'Restore the backups of its volumes, or restore the dump into a new volume without switching to it.',
        details,
      },
    )
  const loaded = plan.server?.configOptions ?? plan.backup.configOptions ?? []
  if (String(loaded.filter(isLayoutOption)) !== String(config.options.filter(isLayoutOption)))
    throw new AppError(
      'engine.conflict',
      `${service.name} is not using the restored data, because its configuration expects the files elsewhere.`,
      {
        hint: `Restore again while ${service.name} is running, so that Swarmdeck can read its settings.`,
        details,
      },
    )
}

type RestoredData = Pick<
  RestorePlan,
  'backup' | 'node' | 'volume' | 'share' | 'hostPath' | 'users' | 'uses'
> &
  Partial<Pick<RestorePlan, 'server'>>

/**
 * Checks that the services use the restored data. This is the last step of a restore that stops or moves
 * services.
 */
export function verifyServicesStep(plan: RestoredData, tools: ActionTools): Step {
  return {
    title: 'Check that the services use the restored data',
    async *run(steps: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      const details: string[] = []
      for (const service of plan.users) {
        if (runsToCompletion(service) || isTimer(service) || service.health === 'complete') {
          details.push(`${service.name} runs as a job, so it was not checked`)
          continue
        }
        if (!shouldRun(service) || !steps.state().services.has(service.id)) {
          details.push(`${service.name} is not running, so it was not checked`)
          continue
        }
        yield { detail: `Checking ${service.name}` }
        const detail = yield* verifyService(service, plan, { tools, steps }, signal)
        if (detail === null) return { state: 'stopped' }
        details.push(detail)
      }
      return { state: 'done', detail: details.join('; ') }
    },
  }
}

export const shouldRun = ({ mode }: Service): boolean =>
  mode.kind === 'global' || (mode.kind === 'replicated' && mode.replicas > 0)

/** Waits until the service uses the restored data. Returns a result message, or null if the user canceled. */
async function* verifyService(
  service: Service,
  plan: RestoredData,
  { tools, steps }: { readonly tools: ActionTools; readonly steps: StepTools },
  signal: AbortSignal,
): AsyncGenerator<StepProgress, string | null> {
  const { node, share } = plan
  const hostnameOf = (id: string): string => steps.state().nodes.get(id)?.hostname ?? id
  const timeoutMs = START_TIMEOUT_MS + service.healthCheckMs
  // Read the tasks from Docker, because the cached cluster state may still list tasks from before the
  // restore.
  const filters = { service: [service.id], 'desired-state': ['running'] }
  let reason = 'it has no running task'
  for await (const attempt of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal })) {
    const tasks = (yield* retryRequest(steps, signal, (engine, limit) => readTasks(engine, filters, limit)))
      ?.value
    if (tasks === undefined) return null
    const running = tasks.filter(({ state }) => state === 'running')
    const areAllRunning = running.length > 0 && running.length === tasks.length
    // Check one container per node, because a service's containers on the same node have the same mounts.
    const containers = new Map(running.map((task) => [task.nodeId ?? '', task.containerId ?? '']))
    if (share === null && areAllRunning && !containers.has(node.id))
      throw dataNotUsedError(service, `it runs on ${hostnameOf(running[0]?.nodeId ?? '')}`, plan)
    const verifiedHostnames: string[] = []
    for (const [nodeId, container] of containers) {
      if (share === null ? nodeId !== node.id : !areAllRunning && attempt.elapsedMs() < timeoutMs) continue
      try {
        const engine = await (await tools.nodeHost(nodeId, signal)).engine(signal)
        await verifyContainer(engine, { service, container, hostname: hostnameOf(nodeId) }, plan, signal)
        verifiedHostnames.push(hostnameOf(nodeId))
      } catch (error) {
        if (signal.aborted) return null
        if (!(error instanceof AppError) || error.code === 'operation.failed') throw error
        // Retry after temporary errors, because a database server that has just started may not respond yet.
        if (!isTransientError(error) && !isNotFound(error) && error.code !== 'host.commandFailed') throw error
        reason = `its container on ${hostnameOf(nodeId)} could not be inspected`
      }
    }
    if (verifiedHostnames.length > 0)
      return `${service.name} uses the restored data on ${verifiedHostnames.toSorted().join(', ')}`
    if (attempt.elapsedMs() > timeoutMs) throw dataNotUsedError(service, reason, plan)
  }
  return null
}

const containerRecord = z.object({
  Mounts: list(z.object({ Type: text, Name: text, Source: z.string().optional(), Destination: text })),
})
type ContainerMount = z.infer<typeof containerRecord>['Mounts'][number]

async function verifyContainer(
  engine: Engine,
  { service, container, hostname }: { service: Service; container: string; hostname: string },
  plan: RestoredData,
  signal: AbortSignal,
): Promise<void> {
  const about = `the container of ${service.name}`
  const raw = await inspectContainer(engine, container, signal, { about })
  const { Mounts } = parseRecord(containerRecord, raw, about)
  for (const use of plan.uses.filter(({ serviceId }) => serviceId === service.id)) {
    const problem = findMountProblem(Mounts, use)
    if (problem !== null) throw dataNotUsedError(service, problem, plan)
    if (plan.share === null || plan.hostPath !== undefined) continue
    // Check that the volume points to the restored network share. On this node, the same name could belong to
    // a different volume.
    const found = await inspectVolume(engine, use.volume, signal)
    const relation =
      found && compareLocations(plan.share.volume, { driver: found.Driver, options: found.Options })
    if (relation !== 'same' && relation !== 'within')
      throw dataNotUsedError(
        service,
        `${use.volume} on ${hostname} does not point to ${plan.share.address}`,
        plan,
      )
  }
  const { kind, service: name } = plan.backup
  if (kind !== 'volume' && name === service.name)
    await verifyConfig(engine, { container, kind, name }, { service, plan }, signal)
}

/**
 * Checks that a container with these mounts reads `folder` from `volume`. Returns a description of the
 * problem, or null if the mounts are correct.
 */
export function findMountProblem(
  mounts: readonly ContainerMount[],
  { volume, folder }: Pick<VolumeUse, 'volume' | 'folder'>,
): string | null {
  const trim = (path: string): string => path.replaceAll(/\/+/g, '/').replace(/\/$/, '')
  const dataMount = findContainingMount(
    trim(folder),
    mounts.map((mount) => ({ ...mount, target: trim(mount.Destination) })),
  )
  if (dataMount === undefined) return `no volume is mounted at ${folder}`
  if (dataMount.Type === 'volume' && dataMount.Name === volume) return null
  if (dataMount.Type === 'bind' && cleanPath(dataMount.Source ?? '') === volume) return null
  const source =
    dataMount.Type !== 'volume'
      ? `a ${dataMount.Type} mount`
      : /^[\da-f]{64}$/.test(dataMount.Name)
        ? 'an anonymous volume'
        : `the volume ${dataMount.Name}`
  return `it reads ${folder} from ${source} at ${dataMount.target}`
}

const dataNotUsedError = (
  { name }: Service,
  reason: string,
  { node, share, volume }: RestoredData,
): AppError =>
  new AppError('operation.failed', `${name} is not using the restored data: ${reason}.`, {
    hint: `Check the tasks and mounts of ${name}. The service must mount ${share === null ? `${volume} and run on ${node.hostname}` : share.address}.`,
  })
