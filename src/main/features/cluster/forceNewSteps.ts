// The steps that force a new cluster. With autolock, the node key is decrypted while Docker is stopped and is
// always encrypted again. If the node certificate has expired, Docker is first restarted outside the swarm.
import { AppError } from '../../../shared/errors.ts'
import type { Shell } from '../../core/hosts/host.ts'
import { EngineDown } from './raftState/engineDown.ts'
import { changes } from './raftState/stateChanges.ts'
import { stoppable, type RaftMachine } from './raftState/look.ts'
import { fitting, hostOf } from '../../core/state/savedAddresses.ts'
import { unlockedKey } from './raftState/unlockedKey.ts'
import type { Standing } from '../../core/docker/membership.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import type { Closing, Step } from '../../core/actions/steps.ts'
import { orStopped, untilStanding } from './engineBack.ts'
import { onlyManagerTitle, outsideDetail } from './forcingWords.ts'
import {
  beginNewCluster,
  oldAddressInWords,
  othersInWords,
  untilLeading,
  type NewCluster,
} from './newCluster.ts'
import { lockedAgain } from './openedKey.ts'
import type { Survivor } from './survivor.ts'

/** Without quorum, Docker takes about 30 s to respond at all. */
const startMs = 3 * 60_000

/** Keeps the previous listen and advertise addresses unless another one is requested. */
export function addressesOf(
  { standing, machine }: Pick<Survivor, 'standing' | 'machine'>,
  asked: string | undefined,
): Pick<NewCluster, 'advertise' | 'listen' | 'dataPath'> {
  const saved = machine?.saved ?? { listen: '', advertise: '', dataPath: '' }
  const advertise = asked ?? (saved.advertise || standing.nodeAddress)
  return { ...fitting(saved, machine?.addresses ?? [], advertise), advertise }
}

export function forceNewSteps(
  { survivor, advertise: asked }: { readonly survivor: Survivor; readonly advertise: string | undefined },
  { connectedHost }: Pick<ActionTools, 'connectedHost'>,
): { readonly steps: readonly Step[]; readonly closing: Closing; readonly leftovers: () => string[] } {
  const { standing, machine, key, outside } = survivor
  const { name } = standing
  const shell = async (signal: AbortSignal): Promise<Shell> => (await connectedHost(signal)).shell(signal)
  const down = new EngineDown(name, shell)
  const addresses = addressesOf(survivor, asked)
  let isReady = false
  let leads = false

  const ready: Step = {
    title:
      key === null
        ? `Restart Docker on ${name} outside the swarm (expired certificate)`
        : `Decrypt the node key on ${name}`,
    async *take(tools, signal) {
      const { rootDir, service } = stopping(machine, name)
      if (key !== null) {
        const place = await down.place(rootDir, signal)
        const locked = await place.run(`cat ${keyIn(rootDir)}`, signal)
        await place.write('new.key', unlockedKey(locked, key), signal)
      }
      yield* down.begin({ rootDir, service, ...changes.ready({ locked: key !== null, outside }) }, signal)
      const reached = yield* down.follow('trying', signal)
      if (reached.kind === 'running') {
        if (reached.error !== null) throw reached.error
        return { state: 'stopped' }
      }
      isReady = true
      const engine = (each: AbortSignal) => tools.engine(each)
      const isUp = ({ manager, state }: Standing): boolean =>
        outside ? state === 'inactive' : manager && state !== 'locked'
      yield* untilStanding(isUp, { engine, name, key: '', signal, limitMs: startMs })
      return {
        state: 'done',
        detail: outside
          ? outsideDetail
          : 'Docker is running with the decrypted key; Swarm will encrypt it again',
      }
    },
  }
  const force: Step = {
    title: onlyManagerTitle(name),
    async *take(tools, signal) {
      const engine = (each: AbortSignal) => tools.engine(each)
      if (isReady) {
        // Commit first. Once the node is the leader, Swarm encrypts the key, and a rollback must not restore the old one.
        const kept = yield* down.keep(signal)
        if (kept.kind === 'running') {
          isReady = false
          if (kept.error !== null) throw kept.error
          return { state: 'stopped' }
        }
      }
      yield* beginNewCluster({ name, engine, ...addresses, autolock: key !== null, outside }, signal)
      leads = true
      return { state: 'done', detail: `The node is the leader and advertises ${addresses.advertise}` }
    },
  }
  const list: Step = {
    title: 'Wait for the node and service lists',
    async *take(tools, signal) {
      const engine = (each: AbortSignal) => tools.engine(each)
      const { others, services, known: told } = yield* untilLeading({ name, engine }, signal)
      const { advertise } = addresses
      const known = standing.nodeAddress === '' || hostOf(advertise) === standing.nodeAddress
      const words = othersInWords(others, { known, expired: outside, join: advertise })
      yield {
        detail: 'Nodes and services are available',
        log: [...words, ...oldAddressInWords(name, told, advertise)],
      }
      return { state: 'done', detail: `${services} services, ${others.length} other nodes` }
    },
  }
  const settle: Step = {
    title: key === null ? 'Clean up' : 'Encrypt the node key again',
    always: true,
    async *take(_, signal) {
      const { rootDir, service } = stopping(machine, name)
      if (leads && key !== null) yield* lockedAgain(shell, rootDir, name, signal)
      else if (!leads && (isReady || down.unsettled)) {
        yield* down.takeBack({ rootDir, service, ...changes.unready }, signal)
        isReady = false
      }
      yield* down.close(signal)
      if (!leads) return { state: 'done', detail: 'The node is back in its previous state' }
      return { state: 'done', detail: key === null ? 'Temporary files deleted' : 'Encrypted by Swarm' }
    },
  }
  const steps = key === null && !outside ? [force, list] : [ready, force, list, settle]
  return {
    steps: steps.map((step) => ({
      ...step,
      take: (tools, signal) => orStopped(signal, step.take(tools, signal)),
    })),
    leftovers: () => down.leftovers,
    closing: {
      done: () => `${name} is the leader of a new cluster with its existing swarm state`,
      standing: () => {
        const before = outside ? `${name} is unchanged` : `${name} is still a manager without quorum`
        return down.unsettledInWords ?? (leads ? `${name} is the leader of a new cluster` : before)
      },
    },
  }
}

const keyIn = (rootDir: string): string =>
  `'${rootDir.replaceAll("'", `'\\''`)}/swarm/certificates/swarm-node.key'`

function stopping(
  machine: RaftMachine | null,
  name: string,
): { rootDir: string; service: ReturnType<typeof stoppable> } {
  if (machine === null) throw new AppError('host.noShell', `Swarmdeck has no shell access to ${name}.`)
  return { rootDir: machine.rootDir, service: stoppable(machine, name) }
}
