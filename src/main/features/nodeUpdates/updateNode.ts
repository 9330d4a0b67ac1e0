// Updates the packages of one node. Each phase first reads the node's current state, so an interrupted update
// can be resumed by running it again.
import { isDeepStrictEqual } from 'node:util'
import { AppError } from '#shared/errors.ts'
import { UNSUPPORTED_REASON, type PendingUpdates } from '#shared/model/nodeUpdates.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { formatList, pluralize } from '#core/actions/previewText.ts'
import type { Outcome } from '#core/actions/steps.ts'
import { getNode } from '#core/state/read/nodes.ts'
import { readUnlockKey } from '../cluster/index.ts'
import { retryTransient } from '#core/dockerRestart/retryTransient.ts'
import { RESTORE_LABEL } from '../nodes/index.ts'
import { staleValueError } from '../services/index.ts'
import {
  emptyNode,
  endMaintenance,
  readWorkload,
  restoreNode,
  setAvailability,
  type Workload,
} from './maintenance.ts'
import { recordBrokenRoutes, rejoin, verifyNetwork, waitForQuorum } from './restartChecks.ts'
import { logProgress, request, type NodeContext } from './nodeUpdateContext.ts'
import { predictEncryptionConflict } from './encryptionConflict.ts'
import { selectPackages } from './packageScripts.ts'
import { poll, type Work } from './poll.ts'
import {
  assertNoOtherUpdate,
  assertSameRelease,
  getPreviousAvailability,
  hasLocalData,
  hasWork,
  isUnfinished,
} from './updatePlan.ts'

const RECONNECT_TIMEOUT_MS = 2 * 60_000
const DPKG_TIMEOUT_MS = 10 * 60_000

export async function* updateNode(initial: NodeContext): Work<Outcome> {
  const node = yield* readNode(initial)
  const context = { ...initial, node }
  const { action, tools, run, stopSignal, signal } = context
  const { hostname } = node
  const server = tools.updates.server(node)
  const isRule = tools.caller.ruleId !== undefined
  const isResumed = isUnfinished(node)
  if (isRule) assertNoOtherUpdate([node], undefined)
  if (isResumed) run.nodeState = `${hostname} is still set to ${node.availability} from an earlier update`
  else if (RESTORE_LABEL in node.labels) yield* endMaintenance(context)
  yield* server.waitUntilIdle(stopSignal)
  if (isResumed) yield* rejoin(context, yield* readKey(context))

  const pending = await server.inspect('refresh', signal)
  if (pending === null || (isRule && pending.runsSwarmdeck)) {
    const reason =
      pending === null ? UNSUPPORTED_REASON : 'automation rules cannot update the node that runs Swarmdeck'
    if (action.nodes !== undefined || isResumed)
      throw new AppError('input.invalid', `${hostname} cannot be updated: ${reason}.`)
    run.excluded += 1
    run.notes.push(`${hostname} was skipped: ${reason}`)
    return { state: 'skipped', detail: `Skipped: ${reason}` }
  }
  assertSameRelease(node, pending)
  if (!isResumed && !hasWork(pending, action)) {
    noteRemaining(context, pending)
    return { state: 'skipped', detail: 'Nothing to install' }
  }
  const conflict = isRule
    ? predictEncryptionConflict(await tools.clusterState(signal), [{ pending }], action)
    : null
  if (conflict !== null)
    throw new AppError('engine.conflict', `${hostname} was not updated, because ${conflict}.`, {
      hint: 'Update all nodes manually in one run, at a time when these networks may be interrupted.',
    })
  // Download the packages before stopping any service. An unreachable mirror, a full disk or a locked dpkg
  // then fails the update without downtime.
  const { install, held: heldPackages } = selectPackages(pending, action.dockerMajor)
  if (install.length > 0 || pending.incomplete) {
    yield logProgress(`Downloading the updates for ${hostname}`)
    yield* server.download(pending, heldPackages, stopSignal)
  }
  if (!isResumed) {
    // The node must pass these checks after the update, so find the existing problems before the drain.
    yield* rejoin({ ...context, signal: AbortSignal.any([signal, stopSignal]) }, '')
    yield* recordBrokenRoutes(context)
  }
  yield* waitForQuorum(context, stopSignal)

  const workload = yield* pauseNode(context)
  // An earlier attempt may have left the node broken.
  run.restoresOnFailure = !isResumed
  try {
    run.nodeState = `${hostname} is paused or drained, and its packages have not been updated`
    yield logProgress(`Draining ${hostname}`)
    yield* emptyNode(context, workload)
    const localDataServices = workload.moves.filter(hasLocalData).map(({ service }) => service.name)
    const suffix =
      localDataServices.length === 0
        ? ''
        : `; ${formatList(localDataServices)} cannot start until the node is active`
    const changes = stopSignal.aborted
      ? null
      : yield* upgrade(context, (state) => {
          run.nodeState = `${hostname} is drained, and ${state}${suffix}`
        })
    // Keep the node drained: the previous attempt may have left it broken, and the user stopped this attempt
    // before it changed anything.
    if (changes === null && isResumed) return { state: 'stopped' }
    run.restoresOnFailure = false
    yield* restoreNode(context, workload)
    if (changes === null) return { state: 'stopped' }
    run.updated.push(hostname)
    return stopSignal.aborted
      ? { state: 'stopped', step: { state: 'done', detail: changes } }
      : { state: 'done', detail: changes }
  } catch (error) {
    if (run.restoresOnFailure && !signal.aborted) yield* restoreAfterFailure(context, workload)
    throw error
  } finally {
    for (const { service } of workload.moves.filter(hasLocalData))
      tools.replicaJournal.pins?.releaseLater(service.id)
  }
}

/** Logs its own errors, so that the result reports the original failure. */
async function* restoreAfterFailure(context: NodeContext, workload: Workload): Work {
  const { node, run } = context
  try {
    // The label is gone if a user has set the node's availability in the meantime.
    if (!(RESTORE_LABEL in (yield* readNode(context)).labels)) {
      run.nodeState = null
      return
    }
    yield logProgress(`The update failed before it changed a package. Restoring ${node.hostname}`)
    yield* restoreNode(context, workload)
    run.notes.push(`${node.hostname} is unchanged and was set back to ${getPreviousAvailability(node)}`)
  } catch (error) {
    yield logProgress(errorMessage(error))
  }
}

/**
 * Pauses the node, then lists its tasks. Without the pause, Swarm could start a new task with local data on
 * the node after the list was taken.
 */
async function* pauseNode(context: NodeContext) {
  const { node, run } = context
  yield* setAvailability(context, node.availability === 'drain' ? 'drain' : 'pause', node.availability)
  run.nodeState ??= `${node.hostname} accepts no new tasks`
  yield { detail: `Checking the tasks on ${node.hostname}` }
  try {
    return yield* readWorkload(context)
  } catch (error) {
    if (isUnfinished(node)) throw error
    yield* endMaintenance(context)
    run.nodeState = null
    throw error
  }
}

/**
 * Installs the updates, reboots the node if needed and tests its network. Returns a summary, or null if the
 * user stopped the update before anything changed.
 */
async function* upgrade(context: NodeContext, setState: (state: string) => void): Work<string | null> {
  const { node, action, tools, run, stopSignal, signal } = context
  const server = tools.updates.server(node)
  let key = yield* prepareRestart(context)
  const lockWarning = key === '' ? '' : ' (the manager may need to be unlocked)'
  // Check for updates again, because the package lists may have changed during the drain.
  const before = yield* inspect(context)
  assertSameRelease(node, before)
  if (stopSignal.aborted) return null
  const { install, held: heldPackages } = selectPackages(before, action.dockerMajor)
  if (install.length > 0 || before.incomplete) {
    run.restoresOnFailure = false
    setState(`its packages may be only partly upgraded${lockWarning}`)
    yield logProgress(`Installing ${pluralize(install.length, 'update')} on ${node.hostname}`)
    try {
      for await (const progress of server.install(before, heldPackages, signal))
        yield stopSignal.aborted
          ? {
              ...progress,
              detail: `The update will stop after this installation finishes. ${progress.detail}`,
            }
          : progress
    } catch (error) {
      if (!signal.aborted) yield* checkFailedInstall(context, key, before, error)
      throw error
    }
  }
  setState(`its packages are upgraded, but it has not been rebooted${lockWarning}`)
  // Installing a package may have restarted Docker, so wait for the node to rejoin the swarm.
  let membership = yield* rejoin(context, key, { repairs: true })
  let after = yield* inspect(context)
  if (after.incomplete) {
    // Another installer, such as unattended-upgrades, may still be running. Wait for it before rebooting,
    // because a half-installed kernel might not boot.
    yield* poll(`dpkg on ${node.hostname}`, DPKG_TIMEOUT_MS, signal, async (each) => {
      after = (await server.inspect('root', each)) ?? after
      return after.incomplete ? 'some packages are not configured' : null
    })
  }
  const mayReboot = after.rebootRequired && !after.runsSwarmdeck
  if (mayReboot) key = yield* prepareRestart(context)
  const reboots = mayReboot && !stopSignal.aborted
  if (reboots) {
    run.restoresOnFailure = false
    setState(`it has not rejoined the swarm since its reboot was requested${lockWarning}`)
    yield logProgress(`Rebooting ${node.hostname}`)
    yield* server.reboot(signal)
    membership = yield* rejoin(context, key, { repairs: true })
  }
  setState('it is upgraded, but has not passed the network test')
  yield* verifyNetwork(context)
  if (membership.needsDockerRestart)
    run.notes.push(`Restart Docker on ${node.hostname} to clear its swarm state “error”`)
  noteRemaining(context, { ...after, rebootRequired: after.rebootRequired && !reboots })
  const installed = install.filter(({ name }) => !after.packages.some((each) => each.name === name))
  return `Installed ${pluralize(installed.length, 'update')}${reboots ? ' and rebooted' : ''}`
}

/** Lets the node return to service if the failed installation changed no package and the node is healthy. */
async function* checkFailedInstall(
  context: NodeContext,
  key: string,
  before: PendingUpdates,
  failure: unknown,
): Work {
  try {
    // If Docker restarted, the manager may be locked, and a locked manager does not count toward quorum.
    if (key !== '') yield* rejoin(context, key)
    // Without an exit code, the installation was killed or may still be running.
    const hasExited = failure instanceof AppError && failure.details?.['exitCode'] !== undefined
    if (!hasExited || before.incomplete || isUnfinished(context.node)) return
    const after = yield* inspect(context)
    if (after.incomplete || !isDeepStrictEqual(after.packages, before.packages)) return
    // A package's script may have stopped Docker before dpkg rolled the package back.
    yield* rejoin(context, key, { repairs: true })
    yield* verifyNetwork(context)
    context.run.restoresOnFailure = true
  } catch (error) {
    yield logProgress(errorMessage(error))
  }
}

/**
 * Checks that Docker can stop safely: the swarm must keep its quorum, and the node must still be drained.
 * Returns the unlock key, or an empty string if none is needed.
 */
async function* prepareRestart(context: NodeContext): Work<string> {
  yield* waitForQuorum(context, context.signal)
  const { hostname, availability } = yield* readNode(context)
  if (availability === 'drain') return yield* readKey(context)
  context.run.restoresOnFailure = false
  context.run.nodeState = `The update of ${hostname} is incomplete`
  throw staleValueError(`The availability of ${hostname}`, 'drain', availability)
}

const readNode = (context: NodeContext) =>
  request(context, (engine, signal) => getNode(engine, context.node.id, signal))

async function* readKey(context: NodeContext): Work<string> {
  return context.node.manager === null ? '' : yield* request(context, readUnlockKey)
}

async function* inspect({ node, tools, signal }: NodeContext): Work<PendingUpdates> {
  const pending = yield* retryTransient((each) => tools.updates.server(node).inspect('root', each), {
    signal,
    limitMs: RECONNECT_TIMEOUT_MS,
  })
  if (pending === null)
    throw new AppError('host.noShell', `${node.hostname} cannot be updated: ${UNSUPPORTED_REASON}.`)
  return pending
}

function noteRemaining({ node: { hostname }, action, run }: NodeContext, pending: PendingUpdates): void {
  const { install, held: heldPackages } = selectPackages(pending, action.dockerMajor)
  const heldNote = `Docker ${pending.dockerMajor} was held back`
  if (heldPackages.length > 0 && !run.notes.includes(heldNote)) run.notes.push(heldNote)
  if (install.length > 0)
    run.notes.push(
      `${pending.packageManager} did not upgrade ${formatList(install.map(({ name }) => name))} on ${hostname}`,
    )
  if (pending.rebootRequired) run.notes.push(`${hostname} still requires a reboot`)
}
