// Previews how a restore affects the connected node, the other nodes and changes made since the backup.
import { AppError } from '../../../shared/errors.ts'
import type { Consequence } from '../../../shared/model/operation.ts'
import type { Backup } from '../../../shared/model/swarm.ts'
import { archiveCertificate } from './backups/archiveCertificate.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { trialSeconds } from './raftState/jobScript.ts'
import { isExpired, lookAt, stoppable, type RaftMachine } from './raftState/look.ts'
import { advertised, hostOf } from '../../core/state/savedAddresses.ts'
import { readStanding, type Standing } from '../../core/docker/membership.ts'
import { consequence } from '../../core/actions/consequence.ts'
import { plainStopping } from './backupContainers.ts'
import { dockerRootDir } from './engineBack.ts'
import { livingSwarm } from './livingSwarm.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import { keyOf, type RestoreAction } from './restoreSwarm.ts'
import type { ClusterTools } from './tools.ts'

/** Throws the same errors as the action and its first step. */
export async function restorePreview(
  engine: Engine,
  action: RestoreAction,
  tools: ClusterTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const backup = await tools.backups.get(action.backup)
  const key = keyOf(backup, action.key, tools)
  const standing = await readStanding(engine, signal)
  const { name } = standing
  const shell = await (await tools.connectedHost(signal)).shell(signal)
  const machine = await lookAt(shell, await dockerRootDir(engine, signal), signal)
  stoppable(machine, name)
  const advertise = advertised(action.advertiseAddr, backup.nodeAddress, machine.addresses)
  if (advertise === null) {
    throw new AppError('input.invalid', 'No address was found for this node.', {
      field: 'advertiseAddr',
    })
  }
  const living = await livingSwarm({ backup, standing, advertise }, engine, tools, signal)
  return {
    title: `Restore ${backup.connectionName} on ${name}?`,
    intro: `${name} becomes the only manager of that swarm, as it was on ${minute(backup.at)}.`,
    consequences: [
      ...(living === null ? [lost] : rehearsal(name, living)),
      present(standing, machine, backup),
      ...(living === null ? others(advertise, backup) : []),
      ...(await expired(backup, tools, signal)),
      consequence(
        'warn',
        `Docker restarts on ${name}.`,
        'All containers on the node stop during the restart.',
      ),
      ...(await plainStopping(async () => engine, name, signal)),
      ...(backup.autolock && key !== null ? [autolocked(action, name)] : []),
      ...versions(engine, backup, name),
      consequence(
        'ok',
        `If ${name} does not become the leader, the restore is rolled back.`,
        `The node restores its previous state and starts Docker. If the connection drops or Swarmdeck exits, it does so after ${trialSeconds / 60} minutes.`,
      ),
    ],
    confirm: 'Restore backup',
    destructive: true,
    typedName: name,
    note: 'The previous state is saved on the node, so you can restore it manually.',
  }
}

const lost = consequence(
  'bad',
  'All swarm changes since the backup are lost.',
  'Services, secrets, configs, networks, nodes and join tokens revert to the backup.',
)

const rehearsal = (name: string, seenBy: string): Consequence[] => [
  consequence(
    'bad',
    `That swarm is still running: ${seenBy} reports a leader. ${name} gets a test copy of it.`,
    `Its services also start on ${name} and use the same shares, databases and registries. Isolate ${name} from those first.`,
  ),
  consequence(
    'warn',
    'The existing nodes stay in the original swarm.',
    `Do not join them to ${name}. To delete the copy, run docker swarm leave --force on it.`,
  ),
]

/** For example, `2026-01-31 10:00 UTC`. */
const minute = (at: string): string => `${at.slice(0, 10)} ${at.slice(11, 16)} UTC`

function present(
  { name, state, manager, swarmId }: Standing,
  machine: RaftMachine,
  backup: Backup,
): Consequence {
  if (!machine.member) return consequence('ok', `${name} is not in a swarm, so nothing is replaced.`)
  const kept = `The current state is saved in ${machine.rootDir} as swarm.before-restore, with a timestamp.`
  if (swarmId === backup.swarmId) {
    return consequence('warn', `The current swarm state on ${name} is replaced.`, kept)
  }
  if (state === 'active' && manager) {
    return consequence(
      'bad',
      `${name} leaves the swarm that it currently manages.`,
      `That swarm loses a manager, or is deleted if this is its last one. ${kept}`,
    )
  }
  return consequence('bad', `${name} leaves its current swarm.`, kept)
}

function others(advertise: string, backup: Backup): Consequence[] {
  if (hostOf(advertise) === backup.nodeAddress) {
    return [
      consequence(
        'warn',
        'The other nodes reconnect as workers.',
        `This node keeps the address that they know, ${advertise}. Managers that are still running lose all changes since the backup and must be promoted again.`,
      ),
    ]
  }
  const before = backup.nodeAddress === '' ? 'an unknown address' : backup.nodeAddress
  return [
    consequence(
      'warn',
      'The other nodes must leave and rejoin.',
      `They expect the manager at ${before}, but it will be at ${advertise}. The log lists the commands to run on each node.`,
    ),
    consequence(
      'bad',
      `Docker still gives other managers the old address${backup.nodeAddress === '' ? '' : `, ${before}`}.`,
      `A new manager would be sent to that address, and the swarm would lose quorum. Add nodes as workers first, then update the address on the Cluster page. To avoid this, restore on a server that has the old address.`,
    ),
  ]
}

/** Uses this computer's clock. The restore itself uses the node's. Throws `backup.damaged`. */
async function expired(
  { id }: Backup,
  { backups }: Pick<ClusterTools, 'backups'>,
  signal: AbortSignal,
): Promise<Consequence[]> {
  const pem = await archiveCertificate(backups.read(id, signal)).catch((error: unknown) => {
    // The first restore step reports an invalid archive.
    if (error instanceof AppError) throw error
    return ''
  })
  if (!isExpired(pem, Date.now() / 1000)) return []
  return [
    consequence(
      'warn',
      'The certificate in this backup has expired.',
      'The node gets a new one during the restore. Other nodes with expired certificates must leave with --force and rejoin.',
    ),
  ]
}

const autolocked = ({ key }: RestoreAction, name: string): Consequence =>
  consequence(
    'hold',
    key === undefined
      ? 'The backup is decrypted with the saved unlock key.'
      : 'The backup is decrypted with the unlock key.',
    `The node key is stored unencrypted on ${name} until it becomes the leader and Swarm encrypts the key again.`,
  )

function versions({ engineVersion }: Engine, backup: Backup, name: string): Consequence[] {
  const main = (version: string): number => Number(/^(\d+)/.exec(version)?.[1] ?? 0)
  if (main(engineVersion) >= main(backup.engineVersion)) return []
  return [
    consequence(
      'warn',
      `${name} runs an older Docker version than the one that made the backup.`,
      `Docker ${engineVersion} may not be able to read state written by ${backup.engineVersion}.`,
    ),
  ]
}
