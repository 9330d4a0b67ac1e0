// Starts or restarts Docker on a manager through its node connection, which works without quorum.
import { AppError } from '../../../shared/errors.ts'
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { Host, Shell } from '../../core/hosts/host.ts'
import { logCommand, serviceCommand, type EngineService } from './raftState/engineService.ts'
import { findEngine } from './raftState/lookScript.ts'
import { lookAt } from './raftState/look.ts'
import type { Standing } from '../../core/docker/membership.ts'
import { consequence } from '../../core/actions/consequence.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { takeSteps, type Closing, type Step } from '../../core/actions/steps.ts'
import { orStopped, untilStanding } from './engineBack.ts'
import { restartable, restarting, restartPreview, type Begun } from './restartEngine.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import { pause } from '../../../shared/util/pause.ts'

export type StartEngineAction = ActionOf<'swarm.startEngine'>

/** Without quorum, Docker takes about 30 s to respond. */
const answerMs = 2 * 60_000
const logMs = 10_000
const soonMs = 2000
/** The actual directory does not matter here, because only the init system is needed. */
const usualRoot = '/var/lib/docker'

/** Throws `engine.failed` for an unknown init system, `host.*`, `nodeLink.*` or `ssh.*`. */
async function serviceOn(shell: Shell, name: string, signal: AbortSignal): Promise<EngineService> {
  const { service } = await lookAt(shell, usualRoot, signal)
  if (service !== null) return service
  throw new AppError('engine.failed', `Swarmdeck cannot determine how to start Docker on ${name}.`, {
    hint: 'Only systemd, OpenRC and /etc/init.d/docker are supported. Log in to the node and start Docker manually.',
  })
}

/** Throws the errors of `detectService` and `checkRestartable`. */
export async function startEnginePreview(
  { node, name, restart }: StartEngineAction,
  { nodeHost }: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const host = await nodeHost(node, signal)
  if (restart === true) return restartPreview(host, name, signal)
  const service = await serviceOn(await host.shell(signal), name, signal)
  return {
    title: `Start Docker on ${name}?`,
    intro: `${name} is reachable, but Docker is not responding.`,
    consequences: [
      consequence('ok', `Swarmdeck runs ${serviceCommand(service, 'start')} on the node.`),
      consequence(
        'ok',
        'Nothing is lost.',
        'The node keeps its swarm state and counts toward quorum as soon as it rejoins.',
      ),
    ],
    confirm: `Start Docker on ${name}`,
    destructive: false,
    typedName: null,
    note: 'If Docker fails to start, the last lines of its log are shown.',
  }
}

/** Connects to the node before accepting the action. Throws the same errors as the preview. */
export async function startEngine(
  action: StartEngineAction,
  { nodeHost }: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<Accepted> {
  const { node, name, restart } = action
  const host = (each: AbortSignal): Promise<Host> => nodeHost(node, each)
  const there = await host(signal)
  const begun =
    restart === true
      ? restarting(name, await restartable(there, name, signal), host)
      : starting(name, await serviceOn(await there.shell(signal), name, signal), host)
  const { steps, closing } = untilAnswering(name, begun, host)
  return {
    target: { kind: 'node', id: node, name },
    follow: { kind: 'steps', run: (around, ending) => takeSteps(steps, closing, around, ending) },
    warnings: [],
    undo: null,
    action,
  }
}

function starting(name: string, service: EngineService, host: (signal: AbortSignal) => Promise<Host>): Begun {
  const command = serviceCommand(service, 'start')
  let asked = false
  const step: Step = {
    title: `Start Docker on ${name}`,
    async *take(_, signal) {
      yield { detail: command, log: [`On ${name}: ${command}`] }
      const shell = await (await host(signal)).shell(signal)
      asked = true
      const { code, stdout, stderr } = await shell.run(command, { signal, asRoot: true })
      if (code === 0 && (await staysUp(shell, signal))) return { state: 'done', detail: 'Started' }
      const log = await endOfLog(shell, service, signal)
      yield { detail: code === 0 ? 'Docker exited immediately' : `${command} exited with code ${code}`, log }
      const said = code === 0 ? (log.at(-1) ?? '') : lastLine(stderr) || lastLine(stdout)
      const because = said === '' ? '' : `: ${said.replace(/\.$/, '')}`
      throw new AppError('docker.notRunning', `Docker failed to start on ${name}${because}.`, {
        hint: 'This operation’s log includes the last lines of the Docker log. Fix the problem on the node, then try again.',
        details: { said: log.join('\n').slice(-2000) },
      })
    },
  }
  return {
    step,
    standing: () => (asked ? `Docker on ${name} may not have started` : `No changes were made on ${name}`),
  }
}

function untilAnswering(
  name: string,
  begun: Begun,
  host: (signal: AbortSignal) => Promise<Host>,
): { readonly steps: readonly Step[]; readonly closing: Closing } {
  let stands = ''
  const wait: Step = {
    title: 'Wait for Docker to respond',
    async *take(_, signal) {
      const standing = yield* untilStanding(() => true, {
        engine: async (each) => (await host(each)).engine(each),
        name,
        key: '',
        signal,
        limitMs: answerMs,
      })
      stands = inWords(standing)
      return { state: 'done', detail: stands }
    },
  }
  return {
    steps: [begun.step, wait].map((step) => ({
      ...step,
      take: (tools, signal) => orStopped(signal, step.take(tools, signal)),
    })),
    closing: {
      done: () => `Docker is running on ${name}. ${stands}`,
      standing: begun.standing,
    },
  }
}

function inWords({ state, manager, error }: Standing): string {
  if (state === 'locked') return 'The node is waiting for the unlock key'
  if (state === 'inactive') return 'The node is no longer in a swarm'
  if (!manager) {
    return error === ''
      ? 'The node has not rejoined the swarm yet'
      : `The node could not rejoin the swarm: ${error}`
  }
  return error === '' ? 'The node has rejoined the swarm' : 'The node is waiting for quorum'
}

/** Some init systems report success even if Docker exits immediately. */
async function staysUp(shell: Shell, signal: AbortSignal): Promise<boolean> {
  for (let look = 0; look < 2; look += 1) {
    await pause(soonMs, signal)
    signal.throwIfAborted()
    const { code } = await shell.run(`${findEngine}\n[ -n "$(find_engine)" ]`, { signal, asRoot: true })
    if (code === 0) return true
  }
  return false
}

/** Returns no lines if the log cannot be read. */
async function endOfLog(shell: Shell, service: EngineService, signal: AbortSignal): Promise<string[]> {
  const limit = AbortSignal.any([signal, AbortSignal.timeout(logMs)])
  try {
    const said = await shell.must(logCommand(service, 20), { signal: limit, asRoot: true })
    return said.split('\n').filter((line) => line.trim() !== '')
  } catch {
    return []
  }
}

const lastLine = (text: string): string => text.trim().split('\n').at(-1)?.trim() ?? ''
