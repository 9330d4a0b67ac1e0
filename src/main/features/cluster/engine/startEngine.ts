// Starts or restarts Docker on a node. This uses a direct connection to the node, so it needs no quorum.
import { AppError } from '#shared/errors.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import type { Host, Shell } from '#core/hosts/host.ts'
import { logCommand, serviceCommand, type EngineService } from '#core/dockerRestart/dockerServiceCommands.ts'
import { findEngine } from '#core/dockerRestart/inspectScript.ts'
import { inspectRaftNode } from '#core/dockerRestart/inspectNode.ts'
import type { SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import { createDamagedStateError, isRaftStateDamaged } from '#core/state/damagedRaftState.ts'
import { isWaitingForQuorum } from '#core/state/records/clusterRecord.ts'
import { consequence } from '#core/actions/previewText.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { runSteps, type StepsSummary, type Step } from '#core/actions/steps.ts'
import { stopOnAbort, waitForMembership } from './restartChecks.ts'
import { checkRestartable, createRestartStep, restartPreview, type StartStep } from './restartEngine.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { pause } from '#shared/util/pause.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'

export type StartEngineAction = ActionOf<'swarm.startEngine'>

/** Without quorum, Docker takes about 30 s to respond. */
const RESPONSE_TIMEOUT_MS = 2 * 60_000
/** Without quorum, a node can stay `pending` until another manager is started. */
const PENDING_TIMEOUT_MS = 30_000
const LOG_TIMEOUT_MS = 10_000
const STARTUP_CHECK_DELAY_MS = 2000
/** A placeholder for a required argument. Detecting the init system does not depend on this path. */
const defaultRootDir = '/var/lib/docker'

/** Throws AppError `engine.failed` if the init system is unknown. `host.*`, `nodeLink.*` and `ssh.*` are passed on. */
async function detectService(shell: Shell, name: string, signal: AbortSignal): Promise<EngineService> {
  const { service } = await inspectRaftNode(shell, defaultRootDir, signal)
  if (service !== null) return service
  throw new AppError('engine.failed', `Swarmdeck cannot determine how to start Docker on ${name}.`, {
    hint: 'Only systemd, OpenRC and /etc/init.d/docker are supported. Log in to the node and start Docker manually.',
  })
}

/** Errors from `detectService` and `checkRestartable` are passed on. */
export async function startEnginePreview(
  { node, name, restart }: StartEngineAction,
  { nodeHost }: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const host = await nodeHost(node, signal)
  if (restart === true) return restartPreview(host, name, signal)
  const service = await detectService(await host.shell(signal), name, signal)
  return {
    title: `Start Docker on ${name}?`,
    intro: `${name} is reachable, but Docker is not responding.`,
    consequences: [
      consequence('ok', `Swarmdeck will run ${serviceCommand(service, 'start')} on the node.`),
      consequence(
        'ok',
        'No data will be lost.',
        'The node will keep its swarm state. A manager counts toward the quorum again as soon as it rejoins.',
      ),
    ],
    confirm: `Start Docker on ${name}`,
    note: 'If Docker fails to start, the last lines of its log will be shown.',
  }
}

/** Connects to the node before accepting the action. Throws the same errors as the preview. */
export async function startEngine(
  action: StartEngineAction,
  { nodeHost }: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const { node, name, restart } = action
  const host = (each: AbortSignal): Promise<Host> => nodeHost(node, each)
  const target = await host(signal)
  const start =
    restart === true
      ? createRestartStep(name, await checkRestartable(target, name, signal), host)
      : createStartStep(name, await detectService(await target.shell(signal), name, signal), host)
  const { steps, closing } = withWaitStep(name, start, host)
  return {
    target: { kind: 'node', id: node, name },
    follow: {
      kind: 'steps',
      run: (stepTools, stopSignal) => runSteps(steps, closing, stepTools, stopSignal),
    },
    warnings: [],
    undo: null,
    action,
  }
}

function createStartStep(
  name: string,
  service: EngineService,
  host: (signal: AbortSignal) => Promise<Host>,
): StartStep {
  const command = serviceCommand(service, 'start')
  let wasRequested = false
  const step: Step = {
    title: `Start Docker on ${name}`,
    async *run(_, signal) {
      yield { detail: command, log: [`On ${name}: ${command}`] }
      const shell = await (await host(signal)).shell(signal)
      wasRequested = true
      const { code, stdout, stderr } = await shell.run(command, { signal, asRoot: true })
      if (code === 0 && (await staysUp(shell, signal))) return { state: 'done', detail: 'Started' }
      const log = await readLogTail(shell, service, signal)
      yield { detail: code === 0 ? 'Docker exited immediately' : `${command} exited with code ${code}`, log }
      const output = code === 0 ? (log.at(-1) ?? '') : lastLine(stderr) || lastLine(stdout)
      const cause = output === '' ? '' : `: ${output.replace(/\.$/, '')}`
      throw new AppError('docker.notRunning', `Docker failed to start on ${name}${cause}.`, {
        hint: 'This operation’s log includes the last lines of the Docker log. Fix the problem on the node, then try again.',
        details: { said: log.join('\n').slice(-2000) },
      })
    },
  }
  return {
    step,
    describeState: () =>
      wasRequested ? `Docker on ${name} may not have started` : `No changes were made on ${name}`,
  }
}

function withWaitStep(
  name: string,
  start: StartStep,
  host: (signal: AbortSignal) => Promise<Host>,
): { readonly steps: readonly Step[]; readonly closing: StepsSummary } {
  let stateText = ''
  const wait: Step = {
    title: 'Wait for Docker to respond',
    async *run(_, signal) {
      let deadline: number | null = null
      const hasSettled = ({ state, error }: SwarmMembership): boolean =>
        state !== 'pending' || error !== '' || Date.now() >= (deadline ??= Date.now() + PENDING_TIMEOUT_MS)
      const membership = yield* waitForMembership(hasSettled, {
        engine: async (each) => (await host(each)).engine(each),
        name,
        key: '',
        signal,
        timeoutMs: RESPONSE_TIMEOUT_MS + PENDING_TIMEOUT_MS,
      })
      assertSwarmStarted(name, membership)
      stateText = describeMembership(membership)
      return { state: 'done', detail: stateText }
    },
  }
  return {
    steps: [start.step, wait].map((step) => ({
      ...step,
      run: (tools, signal) => stopOnAbort(signal, step.run(tools, signal)),
    })),
    closing: {
      done: () => `Docker is running on ${name}. ${stateText}`,
      describeState: start.describeState,
    },
  }
}

function assertSwarmStarted(name: string, { state, error }: SwarmMembership): void {
  if (isRaftStateDamaged(error)) throw createDamagedStateError(name, error)
  if (state !== 'error' || isWaitingForQuorum(error)) return
  throw new AppError(
    'engine.failed',
    `${name} could not rejoin the swarm: ${error || 'Docker gave no reason'}.`,
    {
      hint: 'Fix the cause on the node, then restart Docker again.',
    },
  )
}

function describeMembership(membership: SwarmMembership): string {
  const { state, manager, error } = membership
  if (state === 'active' && error === '') return 'The node has rejoined the swarm'
  if (state === 'locked') return 'The node is waiting for the unlock key'
  if (state === 'inactive') return 'The node is no longer in a swarm'
  if (error === '') return 'The node has not rejoined the swarm yet'
  return manager || isWaitingForQuorum(error)
    ? 'The node is waiting for quorum'
    : `The node could not rejoin the swarm: ${error}`
}

/** Checks for a running Docker process. Some init systems report success even if Docker exits immediately. */
async function staysUp(shell: Shell, signal: AbortSignal): Promise<boolean> {
  for (let attempt = 0; attempt < 2; attempt += 1) {
    await pause(STARTUP_CHECK_DELAY_MS, signal)
    signal.throwIfAborted()
    const { code } = await shell.run(`${findEngine}\n[ -n "$(find_engine)" ]`, { signal, asRoot: true })
    if (code === 0) return true
  }
  return false
}

/** Returns no lines if the log cannot be read. */
async function readLogTail(shell: Shell, service: EngineService, signal: AbortSignal): Promise<string[]> {
  const deadline = withTimeout(signal, LOG_TIMEOUT_MS)
  try {
    const output = await shell.runOrThrow(logCommand(service, 20), { signal: deadline, asRoot: true })
    return output.split('\n').filter((line) => line.trim() !== '')
  } catch {
    return []
  }
}

const lastLine = (text: string): string => text.trim().split('\n').at(-1)?.trim() ?? ''
