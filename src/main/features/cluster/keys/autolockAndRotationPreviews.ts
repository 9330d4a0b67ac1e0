// Previews for changing autolock and for rotating the unlock key, join tokens and root CA.
import type { Consequence } from '#shared/state/operation.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readCaRotation } from '#core/state/caRotation.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import {
  autolockOffError,
  unreachableManagers,
  describeOldKeyUsers,
  type AutolockAction,
} from './autolockAction.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { isAutolocked, readSwarm } from '../rawSwarm.ts'
import type { RotateTokenAction } from './rotateTokenAction.ts'
import type { ClusterTools } from '../clusterTools.ts'

type Keys = Pick<ClusterTools, 'unlockKeys'>

export async function autolockPreview(
  engine: Engine,
  { on, keepKey }: AutolockAction,
  { unlockKeys }: Keys,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const swarm = await readSwarm(engine, signal)
  const state = on ? 'on' : 'off'
  const isUnchanged = isAutolocked(swarm) === on
  const common = {
    title: `Turn autolock ${state}?`,
    confirm: `Turn autolock ${state}`,
  }
  if (isUnchanged) {
    const consequences = [consequence('idle', 'Nothing will change.', `Autolock is already ${state}.`)]
    return { ...common, consequences }
  }
  const isSaved = unlockKeys.current(swarm.ID) !== null
  const unreachable = on ? [] : unreachableManagers(await listNodes(engine, signal))
  return {
    ...common,
    consequences: on
      ? [
          consequence(
            'warn',
            'After Docker restarts, a manager will stay locked until someone unlocks it.',
            'This includes reboots and upgrades. It does not count toward quorum until then.',
          ),
          consequence('ok', 'The managers’ keys will be encrypted on disk.'),
          keepKey
            ? consequence(
                'hold',
                'Swarmdeck will save the unlock key.',
                'You can view the key as long as at least one manager is unlocked.',
              )
            : consequence(
                'hold',
                'You can view the unlock key once autolock is on.',
                'Without the key, a restarted manager cannot be unlocked.',
              ),
          ...(isSaved
            ? [
                consequence(
                  'hold',
                  'The new key will replace the key saved in Swarmdeck.',
                  'While any manager is unreachable, Swarmdeck will also keep the old key.',
                ),
              ]
            : []),
        ]
      : [
          consequence(
            'warn',
            'The managers’ keys will be stored unencrypted on disk.',
            'Anyone who can read a manager’s disk can read the swarm’s secrets.',
          ),
          consequence('ok', 'Managers will rejoin automatically after Docker restarts.'),
          ...keyConsequencesWhenOff(isSaved, unreachable),
        ],
    note: on
      ? 'Can be undone at any time.'
      : 'You can turn autolock on again at any time, which creates a new key.',
  }
}

function keyConsequencesWhenOff(isSaved: boolean, unreachable: readonly string[]): Consequence[] {
  if (unreachable.length > 0) {
    return [
      consequence(
        'warn',
        `${describeOldKeyUsers(unreachable)}.`,
        isSaved
          ? 'The unlock key will remain saved in Swarmdeck.'
          : 'View the unlock key and store it somewhere safe first. You cannot retrieve it once autolock is off.',
      ),
    ]
  }
  if (!isSaved) return []
  return [
    consequence(
      'hold',
      'Swarmdeck will delete the saved unlock key.',
      'All managers are reachable, so they no longer need the unlock key. If a backup needs the key, Swarmdeck will keep a copy.',
    ),
  ]
}

/** Throws AppError `engine.conflict` if autolock is off. */
export async function unlockKeyPreview(
  engine: Engine,
  { unlockKeys }: Keys,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const [swarm, nodes] = await Promise.all([readSwarm(engine, signal), listNodes(engine, signal)])
  if (!isAutolocked(swarm)) throw autolockOffError()
  const unreachable = unreachableManagers(nodes)
  const isSaved = unlockKeys.current(swarm.ID) !== null
  return {
    title: 'Rotate the unlock key?',
    consequences: [
      consequence(
        'hold',
        'The old key will stop working on all running managers.',
        'Running managers will switch to the new key.',
      ),
      unreachable.length === 0
        ? consequence('ok', 'All managers are reachable, so they will get the new key immediately.')
        : consequence(
            'warn',
            `${describeOldKeyUsers(unreachable)}.`,
            isSaved
              ? 'Swarmdeck will keep the old key and try both keys when unlocking a manager.'
              : 'Store the old key somewhere safe first. An offline manager gets the new key only after it is back online and unlocked.',
          ),
      isSaved
        ? consequence(
            'hold',
            'Swarmdeck will replace the saved key with the new one.',
            'A copy of the old key will be kept for each backup that requires it.',
          )
        : consequence('hold', 'You can view the new key afterward.'),
    ],
    confirm: 'Rotate unlock key',
    note: 'You can rotate the key again at any time.',
  }
}

/** The result of `readSwarm` is unused. The call only verifies that the node is a working manager. */
export async function tokenPreview(
  engine: Engine,
  { role }: RotateTokenAction,
  signal: AbortSignal,
): Promise<PreviewBody> {
  await readSwarm(engine, signal)
  return {
    title: `Rotate the ${role} join token?`,
    consequences: [
      consequence(
        'hold',
        `The old ${role} token will stop working.`,
        'If a script, template or unfinished setup uses the old token, it will fail until you give it the new token.',
      ),
      consequence(
        'ok',
        'Existing nodes will not be affected.',
        'A token is needed only when a node joins the swarm.',
      ),
    ],
    confirm: 'Rotate token',
    note: 'You can rotate the token again at any time.',
  }
}

export async function caPreview(engine: Engine, signal: AbortSignal): Promise<PreviewBody> {
  const { nodes, rotating } = await readCaRotation(engine, signal)
  const unreachable = nodes.filter(({ ready }) => !ready).map(({ hostname }) => hostname)
  const isSingleNode = unreachable.length === 1
  const blockers: Consequence[] =
    unreachable.length === 0
      ? []
      : [
          consequence(
            'warn',
            `${formatList(unreachable)} ${isSingleNode ? 'is' : 'are'} not ready and will prevent the rotation from finishing.`,
            `The old root CA will stay trusted until ${isSingleNode ? 'that node is' : 'those nodes are'} back online or removed.`,
          ),
        ]
  return {
    title: 'Rotate the swarm’s CA?',
    consequences: [
      consequence(
        'hold',
        `${pluralize(nodes.length, 'node')} will get a certificate from a new root CA.`,
        'This happens automatically and takes seconds to minutes. Tasks will keep running.',
      ),
      ...(rotating
        ? [
            consequence(
              'warn',
              'A rotation is already in progress.',
              'The new rotation will replace the current rotation.',
            ),
          ]
        : []),
      ...blockers,
      consequence(
        'warn',
        'Both join tokens will change when the rotation finishes.',
        'Scripts that use the old tokens will fail.',
      ),
    ],
    confirm: 'Rotate CA',
    note: 'You can rotate the CA again at any time.',
  }
}
