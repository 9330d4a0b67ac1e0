// The steps that replace a node's swarm state with a backup. The previous state is saved, and is put back if the
// node does not become the only manager of the restored swarm.
import { AppError } from '../../../shared/errors.ts'
import type { Backup } from '../../../shared/model/swarm.ts'
import { preciseBytes } from '../../../shared/text/units.ts'
import type { Glimpse, Closing, Step } from '../../core/actions/steps.ts'
import type { Shell } from '../../core/hosts/host.ts'
import type { Standing } from '../../core/docker/membership.ts'
import { advertised, hostOf } from '../../core/state/savedAddresses.ts'
import { lookedAt, orStopped, untilStanding } from './engineBack.ts'
import { onlyManagerTitle, outsideDetail, replacedDetail } from './forcingWords.ts'
import { livingSwarm } from './livingSwarm.ts'
import {
  beginNewCluster,
  oldAddressInWords,
  othersInWords,
  rehearsalInWords,
  untilLeading,
  type NewCluster,
} from './newCluster.ts'
import { lockedAgain } from './openedKey.ts'
import { awayMs, EngineDown } from './raftState/engineDown.ts'
import type { EngineService } from './raftState/engineService.ts'
import { roomFor, stoppable, type RaftMachine } from './raftState/look.ts'
import { changes } from './raftState/stateChanges.ts'
import { sent } from './raftState/transfer.ts'
import { fit, unpack, unpackedBytes, type Fitted } from './raftState/unpack.ts'
import type { ClusterTools } from './tools.ts'

export interface RestoreScene {
  readonly backup: Backup
  /** The node's swarm membership before the restore. */
  readonly standing: Standing
  readonly key: string | null
  /** Chosen automatically if undefined. */
  readonly advertise: string | undefined
}

interface Found {
  readonly machine: RaftMachine
  readonly service: EngineService
  readonly advertise: string
  /** The connection that reports the original swarm as running, which makes this a test restore. Usually null. */
  readonly living: string | null
}

const spareBytes = 32 * 1024 * 1024
/** Generous enough for a busy node. */
const startMs = 3 * 60_000

export function restoreSteps(
  { backup, standing, key, advertise: asked }: RestoreScene,
  tools: Pick<
    ClusterTools,
    'connection' | 'connectedHost' | 'backups' | 'backupKeys' | 'unlockKeys' | 'elsewhere' | 'seesLeader'
  >,
): { readonly steps: readonly Step[]; readonly closing: Closing; readonly leftovers: () => string[] } {
  const { connectedHost, backups } = tools
  const { name } = standing
  const shell = async (signal: AbortSignal): Promise<Shell> => (await connectedHost(signal)).shell(signal)
  const engine = async (signal: AbortSignal) => (await connectedHost(signal)).engine(signal)
  const down = new EngineDown(name, shell)
  const keptAs = `swarm.before-restore-${new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '')}`
  let found: Found | null = null
  let isFit: Fitted | null = null
  /** True while the backup is in place of the previous state. */
  let replaced = false
  let leads = false
  const known = (): Found => {
    if (found === null) throw new AppError('internal', 'The node has not been inspected.')
    return found
  }

  const check: Step = {
    title: `Check ${name} and the backup`,
    async *take(_, signal) {
      yield { detail: `Checking ${name}` }
      const machine = yield* lookedAt(engine, shell, signal)
      const service = stoppable(machine, name)
      yield { detail: 'Reading the backup' }
      const unpacked = await unpackedBytes(backups.read(backup.id, signal), signal)
      roomFor(machine, unpacked + backup.bytes + spareBytes, name)
      const advertise = advertised(asked, backup.nodeAddress, machine.addresses)
      if (advertise === null) {
        throw new AppError('input.invalid', `No address was found for ${name}.`, {
          field: 'advertiseAddr',
          hint: 'Enter the address at which the other nodes will reach it.',
        })
      }
      yield { detail: 'Checking whether the original swarm is still running' }
      const place = { backup, standing, advertise }
      const living = await livingSwarm(place, await engine(signal), tools, signal)
      found = { machine, service, advertise, living }
      return { state: 'done', detail: `${preciseBytes(unpacked)}; the node will advertise ${advertise}` }
    },
  }
  const send: Step = {
    title: `Upload the backup to ${name} and unpack it`,
    async *take(_, signal) {
      const { machine, advertise } = known()
      const place = await down.place(machine.rootDir, signal)
      const read = (each: AbortSignal) => backups.read(backup.id, each)
      yield* sent(place, 'archive', backup, read, { signal, limitMs: awayMs })
      yield { detail: 'Unpacking' }
      await unpack(place, signal)
      isFit = await fit(place, { own: machine.addresses, advertise, key }, signal)
      return {
        state: 'done',
        detail: `Checksum verified${isFit.locked ? '; unlock key accepted' : ''}`,
      }
    },
  }
  const replace: Step = {
    title: `Stop Docker on ${name} and replace the swarm state`,
    async *take(_, signal) {
      const { machine, service } = known()
      yield* down.begin({ rootDir: machine.rootDir, service, ...changes.replace(keptAs) }, signal)
      const reached = yield* down.follow('trying', signal)
      if (reached.kind === 'running') {
        if (reached.error !== null) throw reached.error
        return { state: 'stopped' }
      }
      replaced = true
      return {
        state: 'done',
        detail: replacedDetail(machine.member ? `${machine.rootDir}/${keptAs}` : null),
      }
    },
  }
  const start: Step = {
    title: `Wait for Docker on ${name}`,
    async *take(_, signal) {
      const isUp = ({ state }: Standing): boolean => state === 'inactive'
      yield* untilStanding(isUp, { engine, name, key: '', signal, limitMs: startMs })
      return { state: 'done', detail: outsideDetail }
    },
  }
  const force: Step = {
    title: onlyManagerTitle(name),
    async *take(_, signal) {
      // Commit first. The node may become the leader at any moment, and must not roll back if Swarmdeck then exits.
      const kept = yield* down.keep(signal)
      if (kept.kind === 'running') {
        replaced = false
        if (kept.error !== null) throw kept.error
        return { state: 'stopped' }
      }
      yield* beginNewCluster(cluster(), signal)
      leads = true
      if (isFit?.locked === true && key !== null) yield* keptAgain(backup, key, tools)
      return { state: 'done', detail: 'The node is the leader' }
    },
  }
  const list: Step = {
    title: 'Wait for the node and service lists',
    async *take(_, signal) {
      const { others, services, known: told } = yield* untilLeading({ name, engine }, signal)
      const { advertise, living } = known()
      const words = othersInWords(others, {
        known: hostOf(advertise) === backup.nodeAddress,
        expired: isFit?.expired === true,
        join: advertise.includes(':') ? advertise : `${advertise}:2377`,
      })
      const log =
        living === null
          ? [...words, ...oldAddressInWords(name, told, advertise)]
          : rehearsalInWords(name, living)
      yield { detail: 'Nodes and services are available', log }
      return { state: 'done', detail: `${services} services, ${others.length} other nodes` }
    },
  }
  const settle: Step = {
    title: 'Clean up',
    always: true,
    async *take(_, signal) {
      const undone = replaced || down.unsettled ? yield* settled(signal) : 'Nothing was changed'
      if (leads && isFit?.locked === true) yield* lockedAgain(shell, known().machine.rootDir, name, signal)
      const isGone = yield* down.close(signal)
      return {
        state: 'done',
        detail: isGone ? undone : `${undone}; the uploaded files will be deleted automatically`,
      }
    },
  }
  const steps = [check, send, replace, start, force, list, settle]
  return {
    steps: steps.map((step) => ({
      ...step,
      take: (tools, signal) => orStopped(signal, step.take(tools, signal)),
    })),
    leftovers: () => down.leftovers,
    closing: {
      done: () => `Restored the swarm of ${backup.connectionName} with ${name} as its leader`,
      standing: () => {
        if (leads) return `${name} is the leader of the restored swarm`
        const open = down.unsettledInWords
        if (open !== null) return open
        return replaced ? `${name} has the restored state, but is not the leader` : `${name} is unchanged`
      },
    },
  }

  function cluster(): NewCluster {
    const { advertise } = known()
    const { listen, dataPath, locked } = isFit ?? { listen: '0.0.0.0:2377', dataPath: '', locked: false }
    return { name, engine, advertise, listen, dataPath, autolock: locked || backup.autolock, outside: true }
  }

  /** Returns a short result message. */
  async function* settled(signal: AbortSignal): AsyncGenerator<Glimpse, string> {
    if (leads) return 'Uploaded files deleted'
    yield { detail: 'Restoring the previous state', log: ['Restoring the previous state'] }
    const { machine, service } = known()
    yield* down.takeBack({ rootDir: machine.rootDir, service, ...changes.putBack(keptAs) }, signal)
    replaced = false
    return 'The previous state is restored, and Docker is running'
  }
}

/**
 * A restored swarm uses the backup's unlock key, so that key replaces any saved one. If another connection points
 * to the same swarm, this may be a test restore, and the key is saved only as a fallback. Never throws, because
 * the restore has already succeeded.
 */
export async function* keptAgain(
  backup: Pick<Backup, 'id' | 'swarmId'>,
  key: string,
  { backupKeys, unlockKeys, elsewhere }: Pick<ClusterTools, 'backupKeys' | 'unlockKeys' | 'elsewhere'>,
): AsyncGenerator<Glimpse> {
  if (backupKeys.of(backup) === null) return
  try {
    // Save it for the backup first, since it is now known to be the right key.
    await backupKeys.keep(backup, key)
    const { swarmId } = backup
    if (unlockKeys.kept(swarmId) !== null && elsewhere(swarmId).length > 0) {
      await unlockKeys.keepBeside(swarmId, key)
    } else await unlockKeys.keep(swarmId, key)
  } catch {
    const detail =
      'The unlock key could not be saved; view it on the Cluster page and store it somewhere safe'
    yield { detail, log: [detail] }
  }
}
