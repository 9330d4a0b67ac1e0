// Previews for creating and joining a swarm.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Consequence } from '#shared/state/operation.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import { flag, parseRecord, numberOrZero } from '#core/docker/fieldSchemas.ts'
import { consequence, pluralize } from '#core/actions/previewText.ts'
import { withPort } from '#core/docker/membership/savedSwarmAddresses.ts'
import type { InitAction } from './initAction.ts'
import { alreadyInSwarmError, type JoinAction } from './joinAction.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { assertNotRedacted } from '#core/docker/redactSecrets.ts'
import { readInfo } from '#core/docker/api/system.ts'

const machineRecord = z.object({ LiveRestoreEnabled: flag, ContainersRunning: numberOrZero })

/**
 * Throws AppError `swarm.already` if the node is in a swarm, or `engine.invalid` if Docker's
 * live-restore option is on.
 */
export async function initPreview(
  engine: Engine,
  action: InitAction,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const { name, containerNotes } = await checkCanJoin(
    engine,
    'Choose “Set up servers…” instead, which can turn it off while your containers keep running.',
    signal,
  )
  const pools = action.defaultAddrPool ?? []
  return {
    title: `Create a swarm on ${name}?`,
    consequences: [
      consequence(
        'ok',
        `${name} will become the first manager of a new swarm.`,
        `Other nodes will connect to this manager at ${action.advertiseAddr ? withPort(action.advertiseAddr) : 'the address that Docker chooses'}. This address cannot be changed later.`,
      ),
      ...(pools.length === 0
        ? []
        : [
            consequence(
              'hold',
              `Overlay networks will get their addresses from ${pools.join(', ')}.`,
              'This cannot be changed later.',
            ),
          ]),
      ...(action.availability === 'active'
        ? []
        : [
            consequence(
              'hold',
              `The node will not receive tasks because its availability is set to “${action.availability}”.`,
            ),
          ]),
      ...(action.autolock
        ? [
            consequence(
              'warn',
              'Managers will be locked whenever Docker restarts.',
              'You can view or save the unlock key after the swarm is created. Without the key, a restarted manager cannot be recovered.',
            ),
          ]
        : []),
      ...containerNotes,
    ],
    confirm: 'Create swarm',
    note: 'To undo this, leave the swarm.',
  }
}

/**
 * Throws AppError `swarm.already` if the node is in a swarm, `engine.invalid` if Docker's
 * live-restore option is on, or `input.invalid` if the join token is a masked placeholder.
 */
export async function joinPreview(
  engine: Engine,
  action: JoinAction,
  signal: AbortSignal,
): Promise<PreviewBody> {
  assertNotRedacted(action.joinToken, 'joinToken')
  const { name, containerNotes } = await checkCanJoin(
    engine,
    'In the swarm, choose Nodes ▸ Add a node ▸ Over SSH instead, which can turn it off.',
    signal,
  )
  const managers = action.remoteAddrs.map(withPort).join(', ')
  return {
    title: `Join ${name} to the swarm at ${managers}?`,
    intro: `That swarm’s managers will be able to run anything on ${name}, as root.`,
    consequences: [
      consequence(
        'ok',
        `${name} will join the swarm by connecting to ${managers}.`,
        'The token determines whether the node becomes a worker or a manager.',
      ),
      consequence(
        'hold',
        'The nodes must be able to reach each other.',
        'Open 2377/tcp on managers. On all nodes, open 7946/tcp, 7946/udp and the data path port (4789/udp by default).',
      ),
      ...(action.availability === 'active'
        ? [consequence('ok', 'The node can receive tasks immediately.')]
        : [
            consequence(
              'hold',
              `The node will not receive tasks because its availability is set to “${action.availability}”.`,
            ),
          ]),
      ...containerNotes,
    ],
    confirm: 'Join swarm',
    note: 'To undo this, leave the swarm.',
  }
}

async function checkCanJoin(
  engine: Engine,
  wizardHint: string,
  signal: AbortSignal,
): Promise<{ readonly name: string; readonly containerNotes: readonly Consequence[] }> {
  const membership = await readMembership(engine, signal)
  if (membership.state !== 'inactive') throw alreadyInSwarmError(membership)
  const raw = await readInfo(engine, signal, { about: 'Docker' })
  const { LiveRestoreEnabled, ContainersRunning } = parseRecord(machineRecord, raw, 'the system info')
  if (LiveRestoreEnabled) {
    throw new AppError(
      'engine.invalid',
      `Docker on ${membership.name} has “live-restore” turned on, which is incompatible with swarm mode.`,
      {
        hint: `${wizardHint} To turn it off manually, set it to false in /etc/docker/daemon.json and reload Docker.`,
      },
    )
  }
  return {
    name: membership.name,
    containerNotes:
      ContainersRunning === 0
        ? []
        : [
            consequence(
              'ok',
              `${pluralize(ContainersRunning, 'running container')} will not be affected.`,
              'Existing containers will not become part of the swarm.',
            ),
          ],
  }
}
