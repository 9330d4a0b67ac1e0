// Moves the files in a service's containers to its new volumes. Scaling down would delete the containers, so a
// constraint that no node meets stops the tasks, from the copy until the service's update.
import { AppError } from '#shared/errors.ts'
import { isImageConstraint } from '#shared/swarm/imageConstraint.ts'
import { withPath } from '#shared/util/json.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import type { Step } from '#core/actions/steps.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'
import { rawSpec, type RawSpec } from '#core/state/read/rawService.ts'
import { listTaskContainers, type PlannedProjectService, type TaskContainer } from '../../preflight/index.ts'
import { summarizeSpec, updateServiceSpec } from '../../services/index.ts'
import { withConstraints } from '../../storage/index.ts'
import { runsOnce } from '../model/readStartOrder.ts'
import { copyContainerFiles, type FileOrigins } from './copyContainerFiles.ts'
import type { DeployRun } from './deploySteps.ts'
import type { StepsPhase } from './runPhases.ts'
import { HOLD_CONSTRAINT } from '#shared/model/swarm/stoppedService.ts'
import { constraintsOf, mountsOf } from '#shared/services/dockerSpec.ts'

const STOP_ALL = { Parallelism: 0, Order: 'stop-first', FailureAction: 'continue' }
const STOP_TIMEOUT_MS = 10 * 60_000

/** Adds the volumes that now have the service's files, and keeps the service on their node. */
function withVolumes(spec: RawSpec, { after, copies = [] }: PlannedProjectService) {
  const kept = mountsOf(spec).filter(({ Target }) => !copies.some(({ mount }) => mount.Target === Target))
  const mounts = [...kept, ...copies.map(({ mount }) => mount)]
  const pins = summarizeSpec(after).constraints.filter((each) => !isImageConstraint(each))
  const pinned = withConstraints(spec, [
    ...new Set([...constraintsOf(spec).filter(isImageConstraint), ...pins]),
  ])
  return withPath(pinned, ['TaskTemplate', 'ContainerSpec', 'Mounts'], mounts)
}

/** Whether an earlier deploy stopped the service, and was killed before it removed its constraint. */
const wasLeftStopped = ({ before }: PlannedProjectService): boolean =>
  before.TaskTemplate?.Placement?.Constraints?.includes(HOLD_CONSTRAINT) === true

export function createContainerFileSteps({ pending, tools, requests }: DeployRun) {
  const planned: readonly PlannedProjectService[] = pending.projectServices ?? []
  // A migration's container must not take the name of the app's database.
  const services = planned
    .filter(({ copies }) => copies?.length)
    .toSorted((a, b) => Number(runsOnce(a.after)) - Number(runsOnce(b.after)))
  const held = new Set(services.filter(wasLeftStopped))
  const copied = new Set<PlannedProjectService>()
  const isStopped = (service: PlannedProjectService): boolean =>
    held.has(service) && !requests.mayHaveChanged(service.name)
  const origins: FileOrigins = new Map()

  const setHold = (
    service: PlannedProjectService,
    change: 'hold' | 'release' | 'releaseWithVolumes',
    ...[context, stop]: Parameters<Step['run']>
  ) =>
    retryRequest(context, stop, async (engine, signal) => {
      const isHeld = change === 'hold'
      held.add(service)
      const apply: Parameters<typeof updateServiceSpec>[2]['apply'] = ({ Spec }) => {
        const own = constraintsOf(Spec).filter((each) => each !== HOLD_CONSTRAINT)
        const released = withConstraints(Spec, isHeld ? [...own, HOLD_CONSTRAINT] : own)
        const spec = change === 'releaseWithVolumes' ? withVolumes(released, service) : released
        return rawSpec.parse(
          withPath(spec, ['UpdateConfig'], isHeld ? STOP_ALL : service.before.UpdateConfig),
        )
      }
      await updateServiceSpec(engine, service.id, { apply }, signal)
      if (!isHeld) held.delete(service)
    })

  async function* copyFiles(
    service: PlannedProjectService,
    ...[context, stop]: Parameters<Step['run']>
  ): ReturnType<Step['run']> {
    const read = async () => listTaskContainers(await context.engine(stop), service.id, stop)
    let renamedCount = 0
    const copy = async (tasks: readonly TaskContainer[]) => {
      for (const each of tasks.length > 0 ? (service.copies ?? []) : [])
        renamedCount += await copyContainerFiles(each, tasks, { tools, origins }, stop)
    }
    // Each update can push the oldest stopped container out of Swarm's task history.
    const first = await read()
    // Stopping the tasks is safe only if their files can be copied afterward.
    for (const { nodeId } of [...first.filter(({ isRunning }) => isRunning), ...(service.copies ?? [])])
      await (await tools.nodeHost(nodeId, stop)).engine(stop)
    const stopped = first.filter(({ isRunning }) => !isRunning)
    await copy(stopped)
    if (first.length > stopped.length) yield { detail: 'Stopping its tasks' }
    if (!held.has(service) && !runsOnce(service.before) && !(yield* setHold(service, 'hold', context, stop)))
      return { state: 'stopped' }
    const last = await waitUntil({
      read,
      isDone: (tasks) => tasks.every(({ isRunning }) => !isRunning),
      intervalMs: 500,
      timeoutMs: STOP_TIMEOUT_MS,
      timeoutError: () => new AppError('timeout', `The tasks of ${service.name} did not stop.`),
      signal: stop,
    })
    yield { detail: 'Copying' }
    const rest = new Map([...first, ...last].map((task) => [task.containerId, task]))
    for (const { containerId } of stopped) rest.delete(containerId)
    await copy([...rest.values()])
    copied.add(service)
    return {
      state: 'done',
      detail: renamedCount > 0 ? 'Files whose name was taken are saved as from-ID.NAME' : '',
    }
  }

  const copyStep = (service: PlannedProjectService): Step => ({
    title: `Copy the files of ${service.name} into its volume`,
    abortsAllOnError: true,
    async *run(context, stop) {
      try {
        return yield* copyFiles(service, context, stop)
      } catch (error) {
        if (stop.aborted) return { state: 'stopped' }
        throw error
      }
    },
  })

  const releaseStep = (service: PlannedProjectService): Step => ({
    title: `Let ${service.name} run again`,
    async *run(context, stop) {
      // The second update replaces the held spec as Docker's previous version.
      for (const _ of [1, 2])
        yield* setHold(service, copied.has(service) ? 'releaseWithVolumes' : 'release', context, stop)
      return { state: 'done', detail: '' }
    },
  })

  return {
    phases: services.map((each): StepsPhase => ({
      steps: [copyStep(each)],
      // Each restart can make Swarm delete a stopped container, so a second deploy must copy the files first.
      afterFailure: () =>
        isStopped(each) && (copied.has(each) || !wasLeftStopped(each)) ? [releaseStep(each)] : [],
      explainFailure: ({ detail }) =>
        isStopped(each) ? { detail: `${detail}. ${each.name} stays stopped until you deploy again` } : {},
    })),
    /** Restores the spec first, because Docker keeps it as the version to roll back to. */
    afterHold: (name: string, step: Step): Step => ({
      ...step,
      async *run(context, stop) {
        // An earlier deploy's constraint is part of the plan, so the update removes it.
        for (const each of held)
          if (each.name === name && !wasLeftStopped(each)) yield* setHold(each, 'release', context, stop)
        return yield* step.run(context, stop)
      },
    }),
  }
}
