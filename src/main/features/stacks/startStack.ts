// Starts the services that `stack.stop` stopped. The preflight keeps each one on the nodes that have its data.
import type { ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import { runsToCompletion, STOPPED_LABEL, type Service } from '#shared/model/swarm/service.ts'
import { getSavedReplicas, isStopped, STOPPED_CONSTRAINT } from '#shared/model/swarm/stoppedService.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { defineAction, type ActionContext } from '#core/actions/defineAction.ts'
import { consequence, pluralize } from '#core/actions/previewText.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import { runSteps, watch, type Step } from '#core/actions/steps.ts'
import { createBatchReader, watchServiceUpdate } from '#core/actions/watchServiceUpdate.ts'
import type { Engine } from '#core/docker/engine.ts'
import { rawSpec, type RawService, type RawSpec } from '#core/state/read/rawService.ts'
import { isStoppedSpec, toStartedSpec } from '#core/state/read/stoppedSpec.ts'
import { toSpecChange, updateServiceSpec } from '../services/index.ts'
import { replacePreviousSpec } from '../storage/index.ts'
import { readStackServices } from './readStackServices.ts'
import { isStoppable } from './stopStack.ts'
import { readStartOrder, toGates } from './model/readStartOrder.ts'

const apply = ({ Spec }: RawService): RawSpec => rawSpec.parse(toStartedSpec(Spec))

/** Runs the preflight, which refuses the start if a service would run without its data. */
async function planStart({ stack }: ActionOf<'stack.start'>, context: ActionContext) {
  const members = await readStackServices(stack, context)
  const stopped = members.filter(({ service }) => isStopped(service))
  const services = stopped.map(({ raw }) => toSpecChange(raw, apply(raw)))
  const pass = await context.tools.preflight({ services, managesStack: true }, context)
  return {
    services: members.map(({ service }) => service),
    stopped: stopped.map(({ service }) => service),
    order: readStartOrder(members.map(({ raw }) => raw.Spec)),
    pass,
    commands: stopped.map(({ service }) => startCommand(service)),
  }
}

const startCommand = ({ name, mode, labels }: Service): string =>
  shellLine([
    'docker',
    'service',
    'update',
    ...(mode.kind === 'replicated'
      ? ['--replicas', String(getSavedReplicas(labels))]
      : ['--constraint-rm', STOPPED_CONSTRAINT]),
    '--label-rm',
    STOPPED_LABEL,
    name,
  ])

export const startStack = defineAction<'stack.start'>({
  preview: async (action, context) => {
    const { stack } = action
    const { stopped, commands } = await planStart(action, context)
    const starting = stopped.filter(
      ({ mode, labels }) => mode.kind === 'global' || getSavedReplicas(labels) > 0,
    )
    return {
      title: `Start ${stack}?`,
      intro:
        stopped.length === 0
          ? `${stack} is not stopped.`
          : `${pluralize(starting.length, 'service')} will start with the same settings as before.`,
      consequences: [consequence('ok', 'Finished jobs will not run again.')],
      commands,
      confirm: `Start ${stack}`,
    }
  },
  run: async (action, context) => {
    const { stack } = action
    const { services, stopped, order, pass, commands } = await planStart(action, context)
    const read = createBatchReader()
    const awaited = new Set(services.flatMap((service) => (runsToCompletion(service) ? [] : service.name)))
    // Services that an interrupted start has already updated are verified too.
    const steps = services
      .filter((service) => isStopped(service) || !runsToCompletion(service))
      .map((service) => ({
        ...startStep(service, pass.willPin(service.id), read),
        id: service.name,
        gates: toGates(order, service.name, awaited),
      }))
    const summary = {
      done: () => `${stack} is running`,
      describeState: () => `${stack} may be partly started. Start it again to finish, or stop it`,
    }
    return {
      target: { kind: 'stack', id: null, name: stack },
      follow: { kind: 'steps', run: (tools, signal) => runSteps(steps, summary, tools, signal) },
      warnings: [],
      // A stop would also stop the services that were running already.
      undo:
        stopped.length === 0 || services.some((each) => !isStopped(each) && isStoppable(each))
          ? null
          : { kind: 'stack.stop', stack },
      action,
      commands,
    }
  },
})

export function startStep(
  service: Service,
  isPinned: boolean,
  read: ReturnType<typeof createBatchReader>,
): Step {
  const { id, name } = service
  // A rollback must not stop the service again. Removing a pin replaces the previous spec anyway.
  const forgetStop = async (engine: Engine, signal: AbortSignal): Promise<void> => {
    if (!isPinned) await replacePreviousSpec(engine, id, signal, isStoppedSpec)
  }
  const isGlobal = service.mode.kind === 'global'
  const start = async (engine: Engine, signal: AbortSignal): Promise<number> => {
    const { before } = await updateServiceSpec(engine, id, { apply }, signal)
    if (!isGlobal) await forgetStop(engine, signal)
    return before.Version.Index
  }
  return {
    title: `${isStopped(service) ? 'Start' : 'Check'} ${name}`,
    needs: [],
    async *run(tools, signal) {
      const sent = isStopped(service) ? yield* retryRequest(tools, signal, start) : undefined
      if (sent === null) return { state: 'stopped' }
      yield { detail: `Waiting for ${name}`, isAccepted: true }
      const options = sent === undefined ? { unchanged: 'Not stopped' } : { replacedVersion: sent.value }
      const isRolledBack = sent === undefined && service.update.state.startsWith('rollback')
      const wait = () => watch(tools, signal, watchServiceUpdate(id, isRolledBack, { ...options, read }))
      let result = yield* wait()
      if (isGlobal && result?.state === 'converged') {
        // Without a restart policy, the tasks return through a rolling update, in which Swarm can start two
        // tasks on a node. The next update stops the extra tasks.
        yield* retryRequest(tools, signal, forgetStop)
        if (service.restart === 'none') result = yield* wait()
      }
      if (result === null) return { state: 'stopped' }
      if (result.state === 'converged') return { state: 'done', detail: result.detail }
      throw new AppError('operation.failed', `${name} did not start. ${result.detail}.`)
    },
  }
}
