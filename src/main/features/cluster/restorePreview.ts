// What putting a backup on the connected machine means: for what is there, for the other nodes, for what came after it.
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

/** GET /info and a look at the machine. Errors: as the action itself, and those of its first step. */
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
    throw new AppError('input.invalid', 'No address of this machine could be found.', {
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
      consequence('warn', `The engine of ${name} stops and starts.`, 'What runs there stops meanwhile.'),
      ...(await plainStopping(async () => engine, name, signal)),
      ...(backup.autolock && key !== null ? [autolocked(action, name)] : []),
      ...versions(engine, backup, name),
      consequence(
        'ok',
        `Where it does not become the leader, ${name} gets back what it had.`,
        `The machine itself puts it back and starts the engine; where the link breaks or Swarmdeck ends before, after ${trialSeconds / 60} minutes.`,
      ),
    ],
    confirm: 'Restore backup',
    destructive: true,
    typedName: name,
    note: 'What was there can be put back by hand from the folder it is kept in.',
  }
}

const lost = consequence(
  'bad',
  'What was changed in the swarm since then is lost.',
  'Services, secrets, configs, networks, nodes and join tokens are those of the backup.',
)

/** @param seenBy who sees a leader of the swarm that the backup is of */
const rehearsal = (name: string, seenBy: string): Consequence[] => [
  consequence(
    'bad',
    `That swarm still works: ${seenBy} sees its leader. ${name} gets a copy of it, for a rehearsal.`,
    `Its services start on ${name} too, and use the same shares, databases and registries. Cut ${name} off from those first.`,
  ),
  consequence(
    'warn',
    'The nodes of that swarm stay in it.',
    `Let none of them join ${name}. The copy ends with docker swarm leave --force there.`,
  ),
]

/** `2026-01-31 10:00 UTC`. */
const minute = (at: string): string => `${at.slice(0, 10)} ${at.slice(11, 16)} UTC`

function present(
  { name, state, manager, swarmId }: Standing,
  machine: RaftMachine,
  backup: Backup,
): Consequence {
  if (!machine.member) return consequence('ok', `${name} is in no swarm: nothing is replaced there.`)
  const kept = `It is kept in ${machine.rootDir}, as swarm.before-restore and the time.`
  if (swarmId === backup.swarmId) {
    return consequence('warn', `What ${name} knows of this swarm now is replaced.`, kept)
  }
  if (state === 'active' && manager) {
    return consequence(
      'bad',
      `${name} leaves the swarm that it manages now.`,
      `That swarm loses a manager, or ends where it is its last one. ${kept}`,
    )
  }
  return consequence('bad', `${name} leaves the swarm that it is in now.`, kept)
}

function others(advertise: string, backup: Backup): Consequence[] {
  if (hostOf(advertise) === backup.nodeAddress) {
    return [
      consequence(
        'warn',
        'The other nodes become its workers when they reach it.',
        `It has the address they know, ${advertise}. Managers that still run lose what they decided since the backup; promote them again.`,
      ),
    ]
  }
  const before = backup.nodeAddress === '' ? 'an address that the backup does not tell' : backup.nodeAddress
  return [
    consequence(
      'warn',
      'The other nodes have to leave and join again.',
      `They know it at ${before}; now it is reached at ${advertise}. What to run on each is in the log.`,
    ),
    consequence(
      'bad',
      `Docker goes on telling other managers its old address${backup.nodeAddress === '' ? '' : `, ${before}`}.`,
      `A manager that joins is sent there, and then there is no majority. So let machines join as workers first; then the Cluster page offers to renew the address. Restoring on a machine with the old one avoids this.`,
    ),
  ]
}

/** By the clock here; the machine's own decides once it is there. Errors: `backup.damaged`. */
async function expired(
  { id }: Backup,
  { backups }: Pick<ClusterTools, 'backups'>,
  signal: AbortSignal,
): Promise<Consequence[]> {
  const pem = await archiveCertificate(backups.read(id, signal)).catch((error: unknown) => {
    // Whether it is an archive at all is said by the first step.
    if (error instanceof AppError) throw error
    return ''
  })
  if (!isExpired(pem, Date.now() / 1000)) return []
  return [
    consequence(
      'warn',
      'The certificate in this backup has expired.',
      'It gets a new one with the new cluster. Each node whose own has expired since, too, leaves by force and joins again.',
    ),
  ]
}

const autolocked = ({ key }: RestoreAction, name: string): Consequence =>
  consequence(
    'hold',
    key === undefined ? 'The kept unlock key opens it.' : 'The unlock key opens it.',
    `The key of ${name} lies open on its disk until it leads; then swarm locks it again.`,
  )

function versions({ engineVersion }: Engine, backup: Backup, name: string): Consequence[] {
  const main = (version: string): number => Number(/^(\d+)/.exec(version)?.[1] ?? 0)
  if (main(engineVersion) >= main(backup.engineVersion)) return []
  return [
    consequence(
      'warn',
      `${name} runs an older engine than the one that wrote it.`,
      `${engineVersion} instead of ${backup.engineVersion}: it may not read it.`,
    ),
  ]
}
