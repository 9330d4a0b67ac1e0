// Restarts Docker on servers whose overlay networking is broken. A restart is the only fix.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { TASK_ID_LABEL } from '#shared/util/dockerLabels.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { DockerRestartJob } from '#core/dockerRestart/dockerRestartJob.ts'
import { inspectRaftNode, requireDockerService, type RaftNodeInfo } from '#core/dockerRestart/inspectNode.ts'
import { readUnlockKey, restart } from '../../cluster/index.ts'
import { readDockerRootDir } from '#core/docker/readDockerRootDir.ts'
import { lacksOverlays, MAX_DOCKER_RESTARTS } from '#core/state/overlayCheck.ts'
import { parseRecord } from '#core/docker/fieldSchemas.ts'
import { listContainers } from '#core/docker/api/containers.ts'
import type { MachineSpec } from '../setupDocument.ts'
import { waitForRejoin, withoutAutolock } from './autolock.ts'
import { selectManager } from './selectManager.ts'
import { waitForNodes } from './nodeOperations.ts'
import type { RunContext } from './stepHandler.ts'

/** How long to wait for nodes to report as ready again after a leader change. */
export const READY_TIMEOUT_MS = 15_000
export const notReadyHint = 'Check that these servers are running and can reach the managers, then try again.'

/** Added to the timeout of the network test step to leave time for restarting Docker on the servers. */
export const RESTART_BUDGET_MS = 180_000

/** Timeout for restarting Docker on one server, including unlocking the node afterward. */
const RESTART_TIMEOUT_MS = 5 * 60_000

const container = z.object({ Labels: z.record(z.string(), z.string()).nullish() })

/**
 * Restarts Docker on every server that cannot create overlay networks. Servers that cannot be restarted are
 * skipped, and the overlay test reports them.
 * @returns text to append to the step's result message, or an empty string if nothing was restarted
 */
export async function repairOverlayNetworking(context: RunContext): Promise<string> {
  const { spec, tools, signal } = context
  const joined = spec.machines.filter(({ id }) => spec.nodeIds[id] !== undefined)
  const hasBrokenOverlays = await Promise.all(
    joined.map(async ({ id }) => {
      try {
        return await lacksOverlays(await tools.host(id).engine(signal), signal)
      } catch (error) {
        // An unreachable server must not block the others.
        if (signal.aborted || !(error instanceof AppError)) throw error
        return false
      }
    }),
  )
  const restarted: string[] = []
  for (const machine of joined.filter((_, index) => hasBrokenOverlays[index])) {
    context.report(`Restarting Docker on ${machine.name} because it cannot create overlay networks`)
    if (await restartDocker(context, machine)) restarted.push(machine.name)
  }
  return restarted.length === 0
    ? ''
    : `; restarted Docker on ${restarted.join(', ')} because it could not create overlay networks`
}

/**
 * Restarts Docker, repeatedly if necessary, until the server is back in the swarm with working overlay
 * networking. Throws if the server does not recover.
 * @returns false if Docker was not restarted, because stopping it is unsafe or the init system is unknown
 */
export const restartDocker = (context: RunContext, machine: MachineSpec): Promise<boolean> =>
  withoutAutolock(context, () => restartUntilHealthy(context, machine))

async function restartUntilHealthy(context: RunContext, machine: MachineSpec): Promise<boolean> {
  const { signal, tools } = context
  const { id, name, role } = machine
  for (let restartCount = 1; ; restartCount += 1) {
    // With autolock on, a manager is locked after a restart, so read the unlock key before stopping Docker.
    const key = role === 'manager' ? await readUnlockKey(await selectManager(context), signal) : ''
    let nodeInfo: RaftNodeInfo
    try {
      nodeInfo = await inspectForRestart(context, machine)
    } catch (error) {
      if (signal.aborted || !(error instanceof AppError)) throw error
      return false
    }
    // Use a separate abort signal. Otherwise, a cancellation or a step timeout could leave Docker stopped or
    // locked.
    const uncancelable = { ...context, signal: abortAfter(RESTART_TIMEOUT_MS) }
    const job = new DockerRestartJob(name, (deadline) => tools.host(id).shell(deadline), null)
    for await (const { detail } of restart(job, nodeInfo, uncancelable.signal)) context.report(detail)
    await waitForRejoin(uncancelable, machine, { key, timeoutMs: READY_TIMEOUT_MS + tools.electionMs })
    signal.throwIfAborted()
    await waitUntilReady(context, machine)
    if (!(await lacksOverlays(await tools.host(id).engine(signal), signal))) return true
    if (restartCount === MAX_DOCKER_RESTARTS) {
      throw new AppError(
        'engine.failed',
        `${name} still cannot create overlay networks after ${restartCount} Docker restarts.`,
        { hint: 'Check the Docker daemon log on the server.' },
      )
    }
  }
}

/**
 * Collects the information needed to restart Docker on the server. Throws AppError `engine.conflict` if the
 * restart would stop containers. With `mayStopTasks`, only standalone containers count.
 */
async function inspectForRestart(
  { tools, signal, mayStopTasks }: RunContext,
  { id, name }: MachineSpec,
): Promise<RaftNodeInfo> {
  const host = tools.host(id)
  const engine = await host.engine(signal)
  const running = (await listContainers(engine, signal, { noTimeout: true })).map((each) =>
    parseRecord(container, each, 'a container'),
  )
  const isTask = ({ Labels }: z.infer<typeof container>): boolean => Labels?.[TASK_ID_LABEL] !== undefined
  const affectedCount = running.filter((each) => !mayStopTasks || !isTask(each)).length
  if (affectedCount > 0) {
    throw new AppError(
      'engine.conflict',
      `Restarting Docker on ${name} would stop ${affectedCount} containers.`,
    )
  }
  const machine = await inspectRaftNode(
    await host.shell(signal),
    await readDockerRootDir(engine, signal),
    signal,
  )
  requireDockerService(machine, name)
  return machine
}

/** The node must be ready and reachable again before another manager is restarted. */
async function waitUntilReady(context: RunContext, machine: MachineSpec): Promise<void> {
  const nodeId = context.spec.nodeIds[machine.id]
  const isBack = ({ id, state, manager }: SwarmNode): boolean =>
    id === nodeId && state === 'ready' && (manager === null || manager.reachability === 'reachable')
  await waitForNodes(
    await selectManager(context),
    (nodes) => (nodes.some(isBack) ? true : null),
    {
      timeoutMs: READY_TIMEOUT_MS + context.tools.electionMs,
      describeTimeout: () => `${machine.name} had not rejoined`,
      hint: notReadyHint,
    },
    context.signal,
  )
}
