// Stops a stack's services and keeps everything else. Each service is stopped by a single update that also
// records how to start it, so an interrupted stop can be finished or reverted.
import type { ActionOf } from '#shared/actions/index.ts'
import { isInSwarmRegistry, registryStack } from '#shared/apps/swarmRegistry.ts'
import { AppError } from '#shared/errors.ts'
import { isJob, runsToCompletion, STOPPED_LABEL, type Service } from '#shared/model/swarm/service.ts'
import { isStopped, STOPPED_CONSTRAINT } from '#shared/model/swarm/stoppedService.ts'
import { isTraefik } from '#shared/network/proxyService.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { constraintsOf } from '#shared/services/dockerSpec.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { defineAction, type ActionContext } from '#core/actions/defineAction.ts'
import { consequence, formatList, pluralize } from '#core/actions/previewText.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import { runSteps, type Step } from '#core/actions/steps.ts'
import type { Engine } from '#core/docker/engine.ts'
import { rawSpec, replicasOf, type RawService, type RawSpec } from '#core/state/read/rawService.ts'
import { isStoppedSpec, toStoppedSpec, withStoppedLocation } from '#core/state/read/stoppedSpec.ts'
import { getStorageFingerprint } from '../preflight/index.ts'
import {
  locateData,
  readCleanMounts,
  readMountedTasks,
  splitUpdatePin,
  toSpecChange,
  updateServiceSpec,
} from '../services/index.ts'
import { constraintsWithoutPin, withConstraints } from '../storage/index.ts'
import { readStackServices, type StackService } from './readStackServices.ts'
import { waitForTasksStep } from './removal/stackRemovalSteps.ts'

/** Docker runs a job again after any update, and a finished task after scaling, so these stay untouched. */
export const isStoppable = (service: Service): boolean =>
  !isJob(service) &&
  service.health !== 'complete' &&
  (!runsToCompletion(service) || (service.mode.kind === 'replicated' && service.mode.replicas === 0))

/** Runs the preflight. Throws AppError `input.invalid` if the stack has only jobs. */
async function planStop({ stack }: ActionOf<'stack.stop'>, context: ActionContext) {
  const members = await readStackServices(stack, context)
  const stoppable = members.filter(({ service }) => isStopped(service) || isStoppable(service))
  if (stoppable.length === 0)
    throw new AppError('input.invalid', `${stack} has only jobs, which cannot be stopped.`, {
      field: 'stack',
      hint: 'To keep the jobs from running again, turn off their rules on the Automation page.',
    })
  const pending = stoppable.filter(({ service }) => !isStopped(service))
  const services = pending.map(({ raw }) => toSpecChange(raw, toStoppedSpec(raw.Spec, replicasOf(raw.Spec))))
  await context.tools.preflight({ services, managesData: true, managesStack: true }, context)
  const runningJobs = members.filter((each) => !stoppable.includes(each) && each.service.running > 0)
  return { stoppable, pending, runningJobs, commands: pending.map(({ service }) => stopCommand(service)) }
}

const stopCommand = ({ name, mode }: Service): string =>
  shellLine([
    'docker',
    'service',
    'update',
    ...(mode.kind === 'replicated'
      ? ['--replicas', '0', '--label-add', `${STOPPED_LABEL}=${mode.replicas}`]
      : ['--constraint-add', STOPPED_CONSTRAINT, '--label-add', `${STOPPED_LABEL}=global`]),
    name,
  ])

const formatNames = (members: readonly StackService[]): string =>
  formatList(members.map(({ service }) => service.name))

export const stopStack = defineAction<'stack.stop'>({
  preview: async (action, context) => {
    const { stack } = action
    const { pending, runningJobs, commands } = await planStop(action, context)
    const { services } = await context.tools.clusterState(context.signal)
    const others = [...services.values()].filter((each) => each.stack !== stack && each.running > 0)
    const hasProxy = pending.some(({ service }) => isTraefik(service.image))
    const sites = others.filter(({ labels }) => hasProxy && labels['traefik.enable'] === 'true')
    const registryUsers = others.filter(({ image }) => stack === registryStack && isInSwarmRegistry(image))
    const warn = (affected: readonly Service[], describe: (names: string) => string) =>
      affected.length === 0
        ? []
        : [consequence('warn', describe(formatList(affected.map(({ name }) => name))))]
    return {
      title: `Stop ${stack}?`,
      intro:
        pending.length === 0
          ? `${stack} is already stopped.`
          : `${pluralize(pending.length, 'service')} will stop until you start the stack again.`,
      consequences: [
        ...warn(sites, (names) => `This stack runs Traefik, so the sites of ${names} will go down too.`),
        ...warn(registryUsers, (names) => `New tasks of ${names} will not be able to pull their images.`),
        ...warn(
          runningJobs.map(({ service }) => service),
          (names) => `Jobs cannot be stopped, so ${names} will keep running.`,
        ),
        consequence('ok', 'Volumes, settings and replica counts will be kept.'),
        consequence('ok', 'The stack will raise no alerts. Rules will skip it, except for backups.'),
      ],
      commands,
      confirm: `Stop ${stack}`,
      destructive: pending.length > 0,
      note: 'Docker deletes the logs of the stopped tasks, and each service’s previous version.',
    }
  },
  run: async (action, context) => {
    const { stack } = action
    const { stoppable, pending, runningJobs, commands } = await planStop(action, context)
    const stops = pending.map(({ service }) => stopStep(service, context.tools))
    const wait = waitForTasksStep(
      stack,
      stoppable.map(({ service }) => service),
      'All tasks stopped',
    )
    const summary = {
      done: () =>
        `${stack} is stopped${runningJobs.length === 0 ? '' : `, except for ${formatNames(runningJobs)}`}`,
      describeState: () => `${stack} may be partly stopped. Stop it again to finish, or start it`,
    }
    const steps = [...stops, { ...wait, needs: pending.map(({ service }) => service.id) }]
    return {
      target: { kind: 'stack', id: null, name: stack },
      follow: { kind: 'steps', run: (tools, signal) => runSteps(steps, summary, tools, signal) },
      warnings: [],
      // A start would also start the services that were stopped already.
      undo: pending.length < stoppable.length ? null : { kind: 'stack.start', stack },
      action,
      commands,
    }
  },
})

/** @param mark changes the stopped spec in the same update */
export function stopStep(
  { id, name }: Service,
  { replicaJournal }: ActionTools,
  mark = (spec: RawSpec) => spec,
): Step {
  const { pins, findOriginal } = replicaJournal
  const stop = async (engine: Engine, signal: AbortSignal): Promise<void> => {
    const apply = async ({ Spec: spec }: RawService): Promise<RawSpec> => {
      if (isStoppedSpec(spec)) return spec
      // A backup or a drain may have scaled or pinned the service. Remember it without those changes.
      const current = replicasOf(spec)
      const pin = pins?.get(id) ?? null
      const [own] = splitUpdatePin(constraintsWithoutPin(spec, pin))
      const unpinned = own.length === constraintsOf(spec).length ? spec : withConstraints(spec, own)
      const stopped = toStoppedSpec(unpinned, current === null ? null : (findOriginal?.(id) ?? current))
      const hasTasksWithMounts = (current ?? 0) > 0 && readCleanMounts(spec).length > 0
      const tasks = hasTasksWithMounts ? await readMountedTasks(engine, { service: [id] }, signal) : []
      const nodes = [...(locateData(tasks)?.nodes ?? pin?.nodes ?? [])]
      const location = { serviceId: id, nodes, stoppedWith: getStorageFingerprint(stopped) }
      return rawSpec.parse(nodes.length === 0 ? stopped : withStoppedLocation(stopped, location))
    }
    await updateServiceSpec(engine, id, { apply: async (service) => mark(await apply(service)) }, signal)
  }
  return {
    id,
    title: `Stop ${name}`,
    needs: [],
    async *run(tools, signal) {
      if ((yield* retryRequest(tools, signal, stop)) === null) return { state: 'stopped' }
      pins?.remove(id)
      return { state: 'done', detail: '' }
    },
  }
}
