// Starting the engine of a manager whose machine answers, or starting it again: over its link, which needs no swarm.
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

/** An engine without a majority takes half a minute until it answers; milliseconds. */
const answerMs = 2 * 60_000
const logMs = 10_000
const soonMs = 2000
/** Where Docker keeps its files on most machines; only how the engine is started is asked. */
const usualRoot = '/var/lib/docker'

/** How the engine there is started. @throws AppError `engine.failed` where nothing known does, `host.*`, `nodeLink.*`, `ssh.*` */
async function serviceOn(shell: Shell, name: string, signal: AbortSignal): Promise<EngineService> {
  const { service } = await lookAt(shell, usualRoot, signal)
  if (service !== null) return service
  throw new AppError('engine.failed', `How the engine of ${name} is started is not known.`, {
    hint: 'Swarmdeck knows systemd, OpenRC and /etc/init.d/docker. Log in there and start it by hand.',
  })
}

/** Looks at the machine over its link; changes nothing. Errors: as `serviceOn`, and those of `restarting`. */
export async function startEnginePreview(
  { node, name, restart }: StartEngineAction,
  { nodeHost }: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const host = await nodeHost(node, signal)
  if (restart === true) return restartPreview(host, name, signal)
  const service = await serviceOn(await host.shell(signal), name, signal)
  return {
    title: `Start the engine of ${name}?`,
    intro: `${name} answers over its link, its engine does not.`,
    consequences: [
      consequence('ok', `There it is started with ${serviceCommand(service, 'start')}.`),
      consequence(
        'ok',
        'Nothing is lost.',
        'It comes back with all it knows, and counts again as soon as it takes part.',
      ),
    ],
    confirm: `Start engine of ${name}`,
    destructive: false,
    typedName: null,
    note: 'Where it does not start, the end of its log is shown.',
  }
}

/** The machine is reached before anything is promised. Errors: as the preview; what is done there are the steps. */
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
    title: `Start the engine of ${name}`,
    async *take(_, signal) {
      yield { detail: command, log: [`On ${name}: ${command}`] }
      const shell = await (await host(signal)).shell(signal)
      asked = true
      const { code, stdout, stderr } = await shell.run(command, { signal, asRoot: true })
      if (code === 0 && (await staysUp(shell, signal))) return { state: 'done', detail: 'It was started' }
      const log = await endOfLog(shell, service, signal)
      yield { detail: code === 0 ? 'It ended at once' : `${command} ended with status ${code}`, log }
      const said = code === 0 ? (log.at(-1) ?? '') : lastLine(stderr) || lastLine(stdout)
      const because = said === '' ? '' : `: ${said.replace(/\.$/, '')}`
      throw new AppError('docker.notRunning', `The engine of ${name} does not start${because}.`, {
        hint: 'The end of its log is in the log of this operation. Correct the cause there, then try again.',
        details: { said: log.join('\n').slice(-2000) },
      })
    },
  }
  return {
    step,
    standing: () =>
      asked ? `Whether the engine of ${name} runs is not known` : `Nothing was done on ${name}`,
  }
}

function untilAnswering(
  name: string,
  begun: Begun,
  host: (signal: AbortSignal) => Promise<Host>,
): { readonly steps: readonly Step[]; readonly closing: Closing } {
  let stands = ''
  const wait: Step = {
    title: 'Wait until it answers',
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
      done: () => `The engine of ${name} runs. ${stands}`,
      standing: begun.standing,
    },
  }
}

function inWords({ state, manager, error }: Standing): string {
  if (state === 'locked') return 'It waits for the unlock key'
  if (state === 'inactive') return 'It is in no swarm any more'
  if (!manager) {
    return error === ''
      ? 'Its part in the swarm is not up yet'
      : `Its part in the swarm does not run: ${error}`
  }
  return error === '' ? 'It takes part' : 'It waits for a majority'
}

/** Some ways to start an engine do not tell that it ended right away. */
async function staysUp(shell: Shell, signal: AbortSignal): Promise<boolean> {
  for (let look = 0; look < 2; look += 1) {
    await pause(soonMs, signal)
    signal.throwIfAborted()
    const { code } = await shell.run(`${findEngine}\n[ -n "$(find_engine)" ]`, { signal, asRoot: true })
    if (code === 0) return true
  }
  return false
}

/** What the engine said before it ended; empty where that cannot be read. */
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
