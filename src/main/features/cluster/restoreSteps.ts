// Putting a backup in the place of a machine's part in its swarm, step by step. What was there is kept, and put back where
// the machine does not become the only manager of the restored swarm.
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
  /** Where the machine stands before. */
  readonly standing: Standing
  readonly key: string | null
  /** As asked for; undefined for the fitting one. */
  readonly advertise: string | undefined
}

interface Found {
  readonly machine: RaftMachine
  readonly service: EngineService
  readonly advertise: string
  /** Who sees a leader of the swarm that the backup is of: this is a rehearsal beside it. Null where nobody does. */
  readonly living: string | null
}

const spareBytes = 32 * 1024 * 1024
/** Also on a machine that is busy. */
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
  /** How far it is: the state lies there, and is it the present one. */
  let replaced = false
  let leads = false
  const known = (): Found => {
    if (found === null) throw new AppError('internal', 'The machine was not looked at.')
    return found
  }

  const check: Step = {
    title: `Check ${name} and the backup`,
    async *take(_, signal) {
      yield { detail: `Looking at ${name}` }
      const machine = yield* lookedAt(engine, shell, signal)
      const service = stoppable(machine, name)
      yield { detail: 'Reading the backup' }
      const unpacked = await unpackedBytes(backups.read(backup.id, signal), signal)
      roomFor(machine, unpacked + backup.bytes + spareBytes, name)
      const advertise = advertised(asked, backup.nodeAddress, machine.addresses)
      if (advertise === null) {
        throw new AppError('input.invalid', `No address of ${name} could be found.`, {
          field: 'advertiseAddr',
          hint: 'Enter the address at which the other nodes will reach it.',
        })
      }
      yield { detail: 'Looking whether its swarm still works' }
      const place = { backup, standing, advertise }
      const living = await livingSwarm(place, await engine(signal), tools, signal)
      found = { machine, service, advertise, living }
      return { state: 'done', detail: `${preciseBytes(unpacked)}; the others will reach it at ${advertise}` }
    },
  }
  const send: Step = {
    title: `Send the backup to ${name} and unpack it`,
    async *take(_, signal) {
      const { machine, advertise } = known()
      const place = await down.place(machine.rootDir, signal)
      const read = (each: AbortSignal) => backups.read(backup.id, each)
      yield* sent(place, 'archive', backup, read, { signal, limitMs: awayMs })
      yield { detail: 'Unpacking it' }
      await unpack(place, signal)
      isFit = await fit(place, { own: machine.addresses, advertise, key }, signal)
      return {
        state: 'done',
        detail: `Its checksum is right${isFit.locked ? '; the unlock key opens it' : ''}`,
      }
    },
  }
  const replace: Step = {
    title: `Put it in place, with the engine of ${name} down`,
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
    title: `Wait for the engine of ${name}`,
    async *take(_, signal) {
      const isUp = ({ state }: Standing): boolean => state === 'inactive'
      yield* untilStanding(isUp, { engine, name, key: '', signal, limitMs: startMs })
      return { state: 'done', detail: outsideDetail }
    },
  }
  const force: Step = {
    title: onlyManagerTitle(name),
    async *take(_, signal) {
      // Before, not after: from here on the machine may lead at any moment, and must not undo that should this program end.
      const kept = yield* down.keep(signal)
      if (kept.kind === 'running') {
        replaced = false
        if (kept.error !== null) throw kept.error
        return { state: 'stopped' }
      }
      yield* beginNewCluster(cluster(), signal)
      leads = true
      if (isFit?.locked === true && key !== null) yield* keptAgain(backup, key, tools)
      return { state: 'done', detail: 'It leads a swarm of its own' }
    },
  }
  const list: Step = {
    title: 'Wait until its nodes and services are listed',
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
      yield { detail: 'They are listed', log }
      return { state: 'done', detail: `${services} services, ${others.length} other nodes` }
    },
  }
  const settle: Step = {
    title: 'Leave the machine tidy',
    always: true,
    async *take(_, signal) {
      const undone = replaced || down.unsettled ? yield* settled(signal) : 'Nothing was changed'
      if (leads && isFit?.locked === true) yield* lockedAgain(shell, known().machine.rootDir, name, signal)
      const isGone = yield* down.close(signal)
      return { state: 'done', detail: isGone ? undone : `${undone}; what was sent goes by itself in a while` }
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
      done: () => `Restored the swarm of ${backup.connectionName} on ${name}, which leads it`,
      standing: () => {
        if (leads) return `${name} leads the restored swarm`
        const open = down.unsettledInWords
        if (open !== null) return open
        return replaced
          ? `${name} has the restored state, but does not lead it`
          : `${name} is as it was before`
      },
    },
  }

  function cluster(): NewCluster {
    const { advertise } = known()
    const { listen, dataPath, locked } = isFit ?? { listen: '0.0.0.0:2377', dataPath: '', locked: false }
    return { name, engine, advertise, listen, dataPath, autolock: locked || backup.autolock, outside: true }
  }

  /** The state that leads stays; any other is put back. @returns what was done, one clause */
  async function* settled(signal: AbortSignal): AsyncGenerator<Glimpse, string> {
    if (leads) return 'What was sent is deleted there'
    yield { detail: 'Putting back what was there', log: ['Putting back what was there'] }
    const { machine, service } = known()
    yield* down.takeBack({ rootDir: machine.rootDir, service, ...changes.putBack(keptAs) }, signal)
    replaced = false
    return 'What was there is back, and the engine runs'
  }
}

// A restored swarm is locked with the unlock key of its backup, whatever key it had before.

/**
 * Where the user has this swarm's key kept, it is the one that opened the backup from now on. That of a swarm to which
 * another connection leads stays: this may be a rehearsal beside it. Never throws: the swarm runs.
 */
export async function* keptAgain(
  backup: Pick<Backup, 'id' | 'swarmId'>,
  key: string,
  { backupKeys, unlockKeys, elsewhere }: Pick<ClusterTools, 'backupKeys' | 'unlockKeys' | 'elsewhere'>,
): AsyncGenerator<Glimpse> {
  if (backupKeys.of(backup) === null) return
  try {
    // First with the backup: it has proven to open that one.
    await backupKeys.keep(backup, key)
    const { swarmId } = backup
    if (unlockKeys.kept(swarmId) !== null && elsewhere(swarmId).length > 0) {
      await unlockKeys.keepBeside(swarmId, key)
    } else await unlockKeys.keep(swarmId, key)
  } catch {
    const detail = 'The unlock key could not be kept: show it and put it in a safe place'
    yield { detail, log: [detail] }
  }
}
