// Previews how a restore affects the connected node, the other nodes and changes made since the backup.
import { AppError } from '#shared/errors.ts'
import type { Consequence } from '#shared/state/operation.ts'
import type { Backup } from '#shared/model/swarm/swarm.ts'
import { formatUtcTime } from '#shared/text/times.ts'
import { readArchiveCertificate } from '../raftBackups/archiveCertificate.ts'
import type { Engine } from '#core/docker/engine.ts'
import { TRIAL_SECONDS } from '#core/dockerRestart/dockerRestartScript.ts'
import {
  isExpired,
  inspectRaftNode,
  requireDockerService,
  type RaftNodeInfo,
} from '#core/dockerRestart/inspectNode.ts'
import { chooseAdvertiseAddress, hostOf } from '#core/docker/membership/savedSwarmAddresses.ts'
import { readMembership, type SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import { consequence } from '#core/actions/previewText.ts'
import { previewStandaloneContainers } from '../engine/standaloneContainers.ts'
import { readDockerRootDir } from '#core/docker/readDockerRootDir.ts'
import { findRunningSwarm } from '../raftBackups/findBackupSourceSwarm.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { resolveBackupKey, type RestoreAction } from './restoreSwarm.ts'
import type { ClusterTools } from '../clusterTools.ts'

/** Throws if the restore could not start, for example because the backup or its unlock key is missing. */
export async function restorePreview(
  engine: Engine,
  action: RestoreAction,
  tools: ClusterTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const backup = await tools.backups.get(action.backup)
  const key = resolveBackupKey(backup, action.key, tools)
  const membership = await readMembership(engine, signal)
  const { name } = membership
  const shell = await (await tools.connectedHost(signal)).shell(signal)
  const machine = await inspectRaftNode(shell, await readDockerRootDir(engine, signal), signal)
  requireDockerService(machine, name)
  const advertise = chooseAdvertiseAddress(action.advertiseAddr, backup.nodeAddress, machine.addresses)
  if (advertise === null) {
    throw new AppError('input.invalid', 'No address was found for this node.', {
      field: 'advertiseAddr',
    })
  }
  const runningSwarmSource = await findRunningSwarm({ backup, membership, advertise }, engine, tools, signal)
  return {
    title: `Restore ${backup.connectionName} on ${name}?`,
    intro: `${name} will become the only manager, using the swarm state from ${formatUtcTime(backup.at)}.`,
    consequences: [
      ...(runningSwarmSource === null
        ? [dataLossConsequence]
        : testRestoreConsequences(name, runningSwarmSource)),
      currentStateConsequence(membership, machine, backup),
      ...(runningSwarmSource === null ? otherNodeConsequences(advertise, backup) : []),
      ...(await expiryConsequences(backup, tools, signal)),
      consequence(
        'warn',
        `Docker will restart on ${name}.`,
        'All containers on the node will stop during the restart.',
      ),
      ...(await previewStandaloneContainers(async () => engine, name, signal)),
      ...(backup.autolock && key !== null ? [autolockConsequence(action, name)] : []),
      ...versionConsequences(engine, backup, name),
      consequence(
        'ok',
        `If ${name} does not become the leader, the restore will be rolled back.`,
        `A rollback returns the node to its previous state and starts Docker. If the connection drops or Swarmdeck exits, the node will roll back automatically after ${TRIAL_SECONDS / 60} minutes.`,
      ),
    ],
    confirm: 'Restore backup',
    destructive: true,
    typedName: name,
    note: 'The current swarm state will be saved on the node, so you can restore it manually.',
  }
}

const dataLossConsequence = consequence(
  'bad',
  'All swarm changes made since the backup will be lost.',
  'Services, secrets, configs, networks, nodes and join tokens will revert to their state at the time of the backup.',
)

const testRestoreConsequences = (name: string, reportedBy: string): Consequence[] => [
  consequence(
    'bad',
    `The original swarm is still running, according to ${reportedBy}. The restore will create a separate test copy on ${name}.`,
    `The copied services will start on ${name} and use the same shares, databases and registries as the originals. Isolate ${name} from those systems first.`,
  ),
  consequence(
    'warn',
    'The existing nodes will stay in the original swarm.',
    `Do not join them to ${name}. To delete the restored copy of the swarm, run docker swarm leave --force on ${name}.`,
  ),
]

function currentStateConsequence(
  { name, state, manager, swarmId }: SwarmMembership,
  machine: RaftNodeInfo,
  backup: Backup,
): Consequence {
  if (!machine.member)
    return consequence('ok', `${name} is not in a swarm, so no swarm state will be replaced.`)
  const savedNote = `The current swarm state will be saved in ${machine.rootDir} as swarm.before-restore, with a timestamp added to the name.`
  if (swarmId === backup.swarmId) {
    return consequence('warn', `The current swarm state on ${name} will be replaced.`, savedNote)
  }
  if (state === 'active' && manager) {
    return consequence(
      'bad',
      `${name} will leave the swarm that it currently manages.`,
      `That swarm will lose a manager. If ${name} is the last manager, the swarm will be deleted. ${savedNote}`,
    )
  }
  return consequence('bad', `${name} will leave its current swarm.`, savedNote)
}

function otherNodeConsequences(advertise: string, backup: Backup): Consequence[] {
  if (hostOf(advertise) === backup.nodeAddress) {
    return [
      consequence(
        'warn',
        'The other nodes will reconnect as workers.',
        `This node will keep the address ${advertise}, so the other nodes can still find it. Managers that are still running will lose all changes made since the backup and must be promoted again.`,
      ),
    ]
  }
  const oldAddress = backup.nodeAddress === '' ? 'an unknown address' : backup.nodeAddress
  return [
    consequence(
      'warn',
      'The other nodes must leave and rejoin.',
      `Those nodes expect the manager at ${oldAddress}, but its new address will be ${advertise}. The operation’s log will list the commands to run on each node.`,
    ),
    consequence(
      'bad',
      `Docker will still tell other managers to connect to the old address${backup.nodeAddress === '' ? '' : `, ${oldAddress}`}.`,
      `A new manager would try to connect to that address, and the swarm would lose quorum. Add nodes as workers first, then update the address on the Cluster page. Alternatively, restore the backup on a server that has the old address.`,
    ),
  ]
}

/**
 * Warns if the node certificate in the backup has expired according to this computer's clock, which may
 * differ from the node's clock. Throws AppError `backup.damaged` if the backup cannot be read.
 */
async function expiryConsequences(
  { id }: Backup,
  { backups }: Pick<ClusterTools, 'backups'>,
  signal: AbortSignal,
): Promise<Consequence[]> {
  const pem = await readArchiveCertificate(backups.read(id, signal)).catch((error: unknown) => {
    // Ignore an invalid archive here, because the first restore step reports it.
    if (error instanceof AppError) throw error
    return ''
  })
  if (!isExpired(pem, Date.now() / 1000)) return []
  return [
    consequence(
      'warn',
      'The certificate in this backup has expired.',
      'The node will get a new certificate during the restore. Other nodes with expired certificates must run “docker swarm leave --force” and then rejoin.',
    ),
  ]
}

const autolockConsequence = ({ key }: RestoreAction, name: string): Consequence =>
  consequence(
    'hold',
    key === undefined
      ? 'The backup will be decrypted with the saved unlock key.'
      : 'The backup will be decrypted with the unlock key.',
    `The node key will be stored unencrypted on ${name} until the node becomes the leader. Swarm will then encrypt the key again.`,
  )

function versionConsequences({ engineVersion }: Engine, backup: Backup, name: string): Consequence[] {
  const major = (version: string): number => Number(/^(\d+)/.exec(version)?.[1] ?? 0)
  if (major(engineVersion) >= major(backup.engineVersion)) return []
  return [
    consequence(
      'warn',
      `${name} runs an older Docker version than the one that made the backup.`,
      `Docker ${engineVersion} may not be able to read state written by Docker ${backup.engineVersion}.`,
    ),
  ]
}
