// What making a swarm with the connected engine, or joining one, would do.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { Consequence } from '../../../shared/model/operation.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { askJson } from '../../core/docker/ask.ts'
import { readStanding } from '../../core/docker/membership.ts'
import { flag, parseRecord, whole } from '../../core/docker/fields.ts'
import { consequence, counted } from '../../core/actions/consequence.ts'
import type { InitAction } from './initAction.ts'
import { inOne, type JoinAction } from './joinAction.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import { wholeSecret } from '../../core/docker/secretTexts.ts'

const machineRecord = z.object({ LiveRestoreEnabled: flag, ContainersRunning: whole })
const withPort = (address: string): string => (/:\d+$/.test(address) ? address : `${address}:2377`)

/** GET /info. Errors: `swarm.already`, `engine.invalid` where the engine runs with live-restore. */
export async function initPreview(
  engine: Engine,
  action: InitAction,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const { name, stays } = await newcomer(engine, signal)
  const pools = action.defaultAddrPool ?? []
  return {
    title: `Create a swarm on ${name}?`,
    intro: '',
    consequences: [
      consequence(
        'ok',
        `${name} becomes the first manager of a new swarm.`,
        `Other machines reach it at ${withPort(action.advertiseAddr)}; this cannot be changed later.`,
      ),
      ...(pools.length === 0
        ? []
        : [
            consequence(
              'hold',
              `Overlay networks get their addresses from ${pools.join(', ')}.`,
              'This cannot be changed later.',
            ),
          ]),
      ...(action.availability === 'active'
        ? []
        : [consequence('hold', `It takes no tasks: it is set to ${action.availability}.`)]),
      ...(action.autolock
        ? [
            consequence(
              'warn',
              'Its managers are locked whenever their engine starts.',
              'The unlock key can be shown or kept once the swarm is made; without it a restarted manager is lost.',
            ),
          ]
        : []),
      ...stays,
    ],
    confirm: 'Create swarm',
    destructive: false,
    typedName: null,
    note: 'Can be undone with Leave.',
  }
}

/** GET /info. Errors: `swarm.already`, `engine.invalid`, `input.invalid` for a shortened token. */
export async function joinPreview(
  engine: Engine,
  action: JoinAction,
  signal: AbortSignal,
): Promise<PreviewBody> {
  wholeSecret(action.joinToken, 'joinToken')
  const { name, stays } = await newcomer(engine, signal)
  const managers = action.remoteAddrs.map(withPort).join(', ')
  return {
    title: `Let ${name} join the swarm at ${managers}?`,
    intro: 'The token decides whether it becomes a worker or a manager.',
    consequences: [
      consequence(
        'ok',
        `${name} joins the swarm at ${managers}.`,
        'The managers of that swarm then decide what runs here, as root.',
      ),
      consequence(
        'hold',
        'The machines must reach each other.',
        'Managers on 2377/tcp, all on 7946/tcp and udp, and on 4789/udp or the data path port of that swarm.',
      ),
      ...(action.availability === 'active'
        ? [consequence('ok', 'It takes tasks at once.')]
        : [consequence('hold', `It takes no tasks: it is set to ${action.availability}.`)]),
      ...stays,
    ],
    confirm: 'Join swarm',
    destructive: false,
    typedName: null,
    note: 'Can be undone with Leave.',
  }
}

/** A machine that could come into a swarm. */
async function newcomer(
  engine: Engine,
  signal: AbortSignal,
): Promise<{ readonly name: string; readonly stays: readonly Consequence[] }> {
  const standing = await readStanding(engine, signal)
  if (standing.state !== 'inactive') throw inOne(standing)
  const raw = await askJson(engine, { path: '/info', about: 'the engine itself' }, signal)
  const { LiveRestoreEnabled, ContainersRunning } = parseRecord(machineRecord, raw, 'itself')
  if (LiveRestoreEnabled) {
    throw new AppError(
      'engine.invalid',
      `The engine on ${standing.name} runs with live-restore, which a swarm does not allow.`,
      { hint: 'Take live-restore out of /etc/docker/daemon.json and restart the engine there.' },
    )
  }
  return {
    name: standing.name,
    stays:
      ContainersRunning === 0
        ? []
        : [
            consequence(
              'ok',
              `${counted(ContainersRunning, 'container')} that ${ContainersRunning === 1 ? 'runs' : 'run'} here ${ContainersRunning === 1 ? 'goes' : 'go'} on.`,
              'They are no part of the swarm.',
            ),
          ],
  }
}
