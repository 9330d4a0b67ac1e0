// The steps of a deploy that apply, check or remove a service.
import { AppError } from '#shared/errors.ts'
import { pause } from '#shared/util/pause.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import type { ProgressPoller } from '#core/actions/progressPoller.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import { watch, type Outcome, type Step } from '#core/actions/steps.ts'
import { watchRemoval } from '#core/actions/watchRemoval.ts'
import { watchServiceUpdate, type WatchOptions } from '#core/actions/watchServiceUpdate.ts'
import { watchUnlessUnschedulable } from '#core/actions/watchUnlessUnschedulable.ts'
import { CONNECTION_TIMEOUT_MS } from '#core/jobs/timeouts.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import { type LiveService, networkNames, readLiveSwarm } from '../model/readLiveSwarm.ts'
import { runsOnce } from '../model/readStartOrder.ts'
import { createNetwork, removeObject } from './applyObjects.ts'
import { applyService } from './applyService.ts'
import type { DeployRun } from './deploySteps.ts'
import { retryUntilPortFree } from '../startOrder/movePublishedPort.ts'
import { recreateNetworks } from './recreateNetworks.ts'
import { stoppedBeforeResponse } from './requestLog.ts'
import { getCredentialSource } from '../model/serviceRegistryCredentials.ts'
import { describeKilledTasks } from './killedTasks.ts'

const RESULT_POLL_MS = 100
/** Another service of the deploy may still free a port or resources within this time. */
const UNSCHEDULABLE_AFTER_MS = 30_000

const stoppedAfterAccept: Outcome = {
  state: 'stopped',
  step: { state: 'done', detail: 'Accepted by Docker; Swarmdeck did not wait for the tasks to start' },
}
const stoppedBeforeCheck: Outcome = { state: 'stopped', step: { state: 'done', detail: 'Not checked' } }

export function applyServiceStep(run: DeployRun, desired: DesiredService): Step {
  const { pending, order, ids, callbacks, waitForMigrations, results, waitReasons } = run
  const { stack, items } = pending.plan
  const { name, live, spec } = desired
  const request = run.requests.add(`${live === null ? 'Create' : 'Update'} ${name}`, name)
  // Such a service is sent to Docker only to renew its credentials or to restart its tasks.
  const hasSameSpec = items.some(
    (item) => item.kind === 'service' && item.name === name && item.verb === 'update' && !item.fields.length,
  )
  return {
    title: request.title,
    facts: { services: [name] },
    abortsAllOnError: true,
    async *run(context, stop) {
      if (!(yield* waitForMigrations(name, context, stop))) return { state: 'stopped' }
      const credentials = desired.keepsLogin === true ? null : await run.tools.logins(desired.image)
      const send = () =>
        request.send(context, stop, (engine, signal) => {
          const networks = async () =>
            networkNames((await readLiveSwarm(engine, signal, { stack, configs: [] })).networks)
          const registryAuth = credentials ?? undefined
          const apply = () => applyService(engine, { desired, ids, registryAuth, networks }, signal)
          return retryUntilPortFree(order.portOwners.get(name), apply, signal)
        })
      const recreate = (network: PendingPlan['networks'][number]) => {
        waitReasons.set(name, `Waiting for the network ${network.name}`)
        return retryRequest(
          context,
          stop,
          (engine, signal) => createNetwork(engine, network, stack, signal),
          CONNECTION_TIMEOUT_MS,
        )
      }
      const networks = [...pending.networks, ...pending.listedNetworks]
      const sent = yield* recreateNetworks(networks, send, recreate, stop)
      if (sent === null) return stoppedBeforeResponse
      const { id, warnings } = sent.value
      callbacks.onService?.(name)
      // The service can reuse its stored credentials if the image's registry has not changed.
      const keepsCurrentCredentials = live !== null && getCredentialSource(live, imageOf(spec)) === 'spec'
      if (credentials !== null || !keepsCurrentCredentials)
        callbacks.onCredentialsChange?.(id, credentials ?? '')
      const log = warnings.map((warning) => `${name}: ${warning}`)
      yield { detail: 'Accepted by Docker', isAccepted: true, log }
      const poller = watchService(run, name, id, false, {
        ...(live !== null && { replacedVersion: live.version }),
        ...(hasSameSpec && { unchanged: 'Its tasks are in the requested state' }),
      })
      const result = yield* watch(context, stop, poller)
      if (result === null) return stoppedAfterAccept
      const { state, detail } = result
      results.set(name, result)
      // Docker's rollback restored the previous registry credentials, so clear the record of the new ones.
      if (state === 'rolledBack') callbacks.onCredentialsChange?.(id, '')
      if (state !== 'converged') return { state: 'failed', detail }
      const isJob = runsOnce(spec) || (spec.Mode?.ReplicatedJob ?? spec.Mode?.GlobalJob) !== undefined
      const outcome = isJob && result.progress?.done ? 'completed' : live === null ? 'created' : 'updated'
      return { state: 'done', detail, facts: { outcome, tasks: result.progress } }
    },
  }
}

export const checkDependencyStep = (run: DeployRun, { id, name, spec, status }: LiveService): Step => ({
  title: `Check ${name}`,
  facts: { services: [name] },
  abortsAllOnError: true,
  async *run(context, stop) {
    yield { detail: '', isAccepted: true }
    if (runsOnce(spec) && !(yield* run.waitForMigrations(name, context, stop))) return stoppedBeforeCheck
    const isRolledBack = status.update?.startsWith('rollback') === true
    const poller = watchService(run, name, id, isRolledBack, { unchanged: 'Running' })
    const result = yield* watch(context, stop, poller)
    if (result === null) return stoppedBeforeCheck
    if (result.state !== 'converged') run.results.set(name, result)
    return { state: result.state === 'converged' ? 'done' : 'failed', detail: result.detail }
  },
})

/** Marks itself as accepted whenever it has to wait, so that `deploy --detach` can return. */
export const checkUnchangedStep = (run: DeployRun, poller: ProgressPoller): Step => ({
  title: 'Check unchanged services',
  async *run(context, stop) {
    const { results, order } = run
    // Wait for the changed services first, because an unchanged service may need them to recover.
    if (results.size < order.changed.length) yield { detail: '', isAccepted: true }
    while (results.size < order.changed.length && !stop.aborted) await pause(RESULT_POLL_MS, stop)
    if (stop.aborted) return stoppedBeforeCheck
    if ([...results.values()].some(({ state }) => state !== 'converged'))
      return { state: 'skipped', detail: 'Not checked' }
    run.unchangedResult = null
    const updates = watch(context, stop, poller)
    let next = await updates.next()
    for (; next.done !== true; next = await updates.next())
      yield { ...next.value, isAccepted: next.value.detail !== '' }
    run.unchangedResult = next.value
    if (next.value === null) return stoppedBeforeCheck
    const { state, detail, failedServices } = next.value
    return { state: state === 'converged' ? 'done' : 'failed', detail, facts: { services: failedServices } }
  },
})

export function removeServiceStep(
  { requests, waitForMigrations }: DeployRun,
  { id, name }: LiveService,
): Step {
  const step = requests.step(`Remove ${name}`, async (engine, signal) => {
    await removeObject(engine, 'service', id, name, signal)
    return 'Removed; its tasks are stopping'
  })
  return {
    ...step,
    facts: { services: [name], outcome: 'removed' },
    async *run(context, stop) {
      return (yield* waitForMigrations(name, context, stop))
        ? yield* step.run(context, stop)
        : { state: 'stopped' }
    },
  }
}

export const waitForExitStep = ({ id, name }: LiveService): Step => ({
  title: `Wait for ${name} to stop`,
  abortsAllOnError: true,
  async *run(tools, stop) {
    const result = yield* watch(tools, stop, watchRemoval(id, name))
    if (result === null) return { state: 'stopped' }
    if (result.state === 'converged') return { state: 'done', detail: result.detail }
    throw new AppError('operation.failed', `${name} did not stop. ${result.detail}.`)
  },
})

/** Adds the service's name to each log line, and records what the service is waiting for. */
function watchService(
  { order, read, waitReasons, pending, tools }: DeployRun,
  name: string,
  id: string,
  isRollback: boolean,
  own: WatchOptions,
): ProgressPoller {
  const options = { ...own, read, withEvidence: true }
  // While a step waits, the deploy holds the stack's lock.
  const poller =
    order.awaited.has(name) || order.prunedLast.length > 0
      ? watchUnlessUnschedulable(id, isRollback, options, UNSCHEDULABLE_AFTER_MS)
      : watchServiceUpdate(id, isRollback, options)
  return {
    ...poller,
    poll: async (...context) => {
      const progress = await poller.poll(...context)
      if (progress.state === 'running') waitReasons.set(name, progress.detail)
      else waitReasons.delete(name)
      const service = progress.state === 'converged' && pending.services.find((each) => each.name === name)
      const text = service && (await describeKilledTasks(service, context[0], context[2]))
      if (text) tools.addAdvice?.({ text })
      return { ...progress, log: progress.log.map((line) => `${name}: ${line}`) }
    },
  }
}
