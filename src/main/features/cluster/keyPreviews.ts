// What autolock and the rotation of keys, tokens and the root CA would do.
import type { Consequence } from '../../../shared/model/operation.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { readCaRotation } from '../../core/state/caRotation.ts'
import { listNodes } from '../../core/state/read/nodes.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import { autolockOff, awayManagers, stillNeedKey, type AutolockAction } from './autolockAction.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import { isAutolocked, readSwarm } from './rawSwarm.ts'
import type { RotateTokenAction } from './rotateTokenAction.ts'
import type { ClusterTools } from './tools.ts'

type Keys = Pick<ClusterTools, 'unlockKeys'>

/** GET /swarm; GET /nodes where it is turned off. */
export async function autolockPreview(
  engine: Engine,
  { on, keepKey }: AutolockAction,
  { unlockKeys }: Keys,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const swarm = await readSwarm(engine, signal)
  const state = on ? 'on' : 'off'
  const same = isAutolocked(swarm) === on
  const common = {
    title: `Turn autolock ${state}?`,
    intro: '',
    confirm: `Turn autolock ${state}`,
    typedName: null,
  }
  if (same) {
    const consequences = [consequence('idle', 'Nothing changes.', `Autolock is ${state} already.`)]
    return { ...common, consequences, destructive: false, note: null }
  }
  const isKept = unlockKeys.kept(swarm.ID) !== null
  const away = on ? [] : awayManagers(await listNodes(engine, signal))
  return {
    ...common,
    consequences: on
      ? [
          consequence(
            'warn',
            'A manager whose engine restarts stays locked until someone unlocks it.',
            'Reboots and upgrades too. Locked, it does not count for the quorum.',
          ),
          consequence('ok', 'The managers’ keys lie encrypted on their disks.'),
          keepKey
            ? consequence(
                'hold',
                'Swarmdeck keeps the unlock key.',
                'It can be shown at any time while a manager is unlocked.',
              )
            : consequence(
                'hold',
                'The unlock key can be shown once it is on.',
                'Without it a restarted manager cannot be opened by anyone.',
              ),
          ...(isKept
            ? [
                consequence(
                  'warn',
                  'The new key takes the place of the one that Swarmdeck still keeps.',
                  'That one stays beside it as long as a manager is away.',
                ),
              ]
            : []),
        ]
      : [
          consequence(
            'warn',
            'The managers’ keys lie open on their disks.',
            'Whoever reads a disk reads the swarm’s secrets.',
          ),
          consequence('ok', 'A manager whose engine restarts is back by itself.'),
          ...offKey(isKept, away),
        ],
    destructive: false,
    note: on ? 'Can be undone at any time.' : 'Can be turned on again at any time, with a new key.',
  }
}

/** What becomes of the key when autolock is turned off. @param away managers that do not answer */
function offKey(isKept: boolean, away: readonly string[]): Consequence[] {
  if (away.length > 0) {
    return [
      consequence(
        'warn',
        `${stillNeedKey(away)}.`,
        isKept
          ? 'Swarmdeck goes on keeping it.'
          : 'Show it and put it in a safe place before: once autolock is off, nobody tells it any more.',
      ),
    ]
  }
  if (!isKept) return []
  return [
    consequence(
      'hold',
      'Swarmdeck forgets the unlock key.',
      'Every manager answers, so none needs it any more. Backups that only it opens keep it.',
    ),
  ]
}

/** GET /swarm, GET /nodes. Errors: `engine.conflict` where autolock is off. */
export async function unlockKeyPreview(
  engine: Engine,
  { unlockKeys }: Keys,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const [swarm, nodes] = await Promise.all([readSwarm(engine, signal), listNodes(engine, signal)])
  if (!isAutolocked(swarm)) throw autolockOff()
  const away = awayManagers(nodes)
  const isKept = unlockKeys.kept(swarm.ID) !== null
  return {
    title: 'Rotate the unlock key?',
    intro: '',
    consequences: [
      consequence(
        'hold',
        'The key so far opens no manager that is up now.',
        'Each of them takes the new one.',
      ),
      away.length === 0
        ? consequence('ok', 'Every manager answers, so all take the new key at once.')
        : consequence(
            'warn',
            `${stillNeedKey(away)}.`,
            isKept
              ? 'Swarmdeck goes on keeping it, and tries it too when it unlocks a manager.'
              : 'Put it in a safe place before; only once back and unlocked do they take the new one.',
          ),
      isKept
        ? consequence(
            'hold',
            'Swarmdeck keeps the new key in the place of the old one.',
            'Backups that only the old one opens keep it.',
          )
        : consequence('hold', 'The new key can be shown afterwards.'),
    ],
    confirm: 'Rotate unlock key',
    destructive: false,
    typedName: null,
    note: 'Can be rotated again at any time.',
  }
}

/** GET /swarm, to tell whether this manager can be asked at all. */
export async function tokenPreview(
  engine: Engine,
  { role }: RotateTokenAction,
  signal: AbortSignal,
): Promise<PreviewBody> {
  await readSwarm(engine, signal)
  return {
    title: `Rotate the join token of ${role}s?`,
    intro: '',
    consequences: [
      consequence('ok', 'Nodes in the swarm stay in it.', 'They need no token any more.'),
      consequence(
        'warn',
        `The old ${role} token stops working.`,
        'Scripts, templates and set-ups under way that hold it fail until they get the new one.',
      ),
    ],
    confirm: 'Rotate token',
    destructive: false,
    typedName: null,
    note: 'Can be rotated again at any time.',
  }
}

/** GET /swarm, GET /nodes. */
export async function caPreview(engine: Engine, signal: AbortSignal): Promise<PreviewBody> {
  const { nodes, rotating } = await readCaRotation(engine, signal)
  const away = nodes.filter(({ ready }) => !ready).map(({ hostname }) => hostname)
  const isOne = away.length === 1
  const more: Consequence[] =
    away.length === 0
      ? []
      : [
          consequence(
            'warn',
            `${listed(away)} ${isOne ? 'is' : 'are'} not ready and ${isOne ? 'holds' : 'hold'} it up.`,
            `The old root stays trusted until ${isOne ? 'it is' : 'they are'} back or removed.`,
          ),
        ]
  return {
    title: 'Rotate the swarm’s CA?',
    intro: '',
    consequences: [
      consequence(
        'hold',
        `${counted(nodes.length, 'node')} ${nodes.length === 1 ? 'gets' : 'get'} a certificate of a new root.`,
        'The managers do it by themselves, in seconds to minutes. Tasks go on.',
      ),
      ...(rotating
        ? [consequence('warn', 'A rotation is under way already.', 'It is given up for this one.')]
        : []),
      ...more,
      consequence(
        'warn',
        'Both join tokens change once it is done.',
        'They name the root. Scripts and set-ups under way that hold one fail then.',
      ),
    ],
    confirm: 'Rotate CA',
    destructive: false,
    typedName: null,
    note: 'Can be rotated again at any time.',
  }
}
