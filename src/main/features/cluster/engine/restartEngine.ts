// Restarts Docker on a node that responds but has dropped out of its swarm. The restart runs as a detached
// job on the node, so it continues if the connection is lost. Standalone containers are restarted too.
import { AppError } from '#shared/errors.ts'
import type { Host } from '#core/hosts/host.ts'
import { DockerRestartJob } from '#core/dockerRestart/dockerRestartJob.ts'
import { changes } from '../raftState/stateChangeScripts.ts'
import { inspectRaftNode, requireDockerService, type RaftNodeInfo } from '#core/dockerRestart/inspectNode.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import { consequence } from '#core/actions/previewText.ts'
import type { StepProgress, Outcome, Step } from '#core/actions/steps.ts'
import { previewStandaloneContainers } from './standaloneContainers.ts'
import { readDockerRootDir } from '#core/docker/readDockerRootDir.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'

/**
 * Throws if a restart would not help or the node's init system is unknown. A restart helps only if the node's
 * swarm state is `error` or `pending`.
 */
export async function checkRestartable(host: Host, name: string, signal: AbortSignal): Promise<RaftNodeInfo> {
  const engine = await host.engine(signal)
  const { state } = await readMembership(engine, signal)
  if (state !== 'error' && state !== 'pending') {
    throw new AppError(
      'engine.conflict',
      `Restarting Docker would not help, because the swarm state of ${name} is “${state}”.`,
      {
        hint: 'Check the managers again. The node may have recovered.',
      },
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

/** Throws the same errors as `checkRestartable`. */
export async function restartPreview(host: Host, name: string, signal: AbortSignal): Promise<PreviewBody> {
  await checkRestartable(host, name, signal)
  return {
    title: `Restart Docker on ${name}?`,
    intro: `Docker is running, but this node has dropped out of the swarm.`,
    consequences: [
      consequence(
        'warn',
        `Docker will restart on ${name}.`,
        'All containers on the node will stop during the restart.',
      ),
      ...(await previewStandaloneContainers((each) => host.engine(each), name, signal)),
      consequence('ok', 'No swarm state will be lost.'),
    ],
    confirm: `Restart Docker on ${name}`,
    note: 'If the node reports the same error afterward, fix the cause before you restart Docker again.',
  }
}

export interface StartStep {
  readonly step: Step
  /** Returns the message about Docker's state that is shown if the operation fails or is stopped. */
  readonly describeState: () => string
}

export function createRestartStep(
  name: string,
  machine: RaftNodeInfo,
  host: (signal: AbortSignal) => Promise<Host>,
): StartStep {
  const job = new DockerRestartJob(name, async (signal) => (await host(signal)).shell(signal), null)
  const step: Step = {
    title: `Restart Docker on ${name}`,
    run: (_, signal) => restart(job, machine, signal),
  }
  return { step, describeState: () => job.pendingMessage ?? `Docker is running on ${name}` }
}

/** Throws AppError `docker.notRunning` if Docker does not start. Errors from `requireDockerService` are passed on. */
export async function* restart(
  job: DockerRestartJob,
  machine: RaftNodeInfo,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, Outcome> {
  const service = requireDockerService(machine, job.machine)
  yield* job.start({ rootDir: machine.rootDir, service, ...changes.nothing }, signal)
  const phaseResult = yield* job.waitForPhase('started', signal)
  yield* job.close(signal)
  if (phaseResult.kind === 'reached') return { state: 'done', detail: 'Restarted' }
  if (phaseResult.error !== null) throw phaseResult.error
  return { state: 'stopped' }
}
