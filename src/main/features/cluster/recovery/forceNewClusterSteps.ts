// The steps that force a new cluster. Two cases need extra work:
// - With autolock, the node's TLS key is decrypted first, and is always encrypted again afterward.
// - If the node's certificate has expired, Docker is first restarted with swarm mode inactive.
import { AppError } from '#shared/errors.ts'
import type { Shell } from '#core/hosts/host.ts'
import { DockerRestartJob } from '#core/dockerRestart/dockerRestartJob.ts'
import { changes } from '../raftState/stateChangeScripts.ts'
import { requireDockerService, type RaftNodeInfo } from '#core/dockerRestart/inspectNode.ts'
import { adaptAddresses, hostOf } from '#core/docker/membership/savedSwarmAddresses.ts'
import { decryptNodeKey } from '../raftState/decryptNodeKey.ts'
import type { SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { pluralize } from '#core/actions/previewText.ts'
import type { StepsSummary, Step } from '#core/actions/steps.ts'
import { stopOnAbort, waitForMembership } from '../engine/restartChecks.ts'
import {
  startNewCluster,
  describeOldAddressFix,
  describeRejoinSteps,
  waitForLeadership,
  type NewClusterOptions,
} from './forceNewClusterHelpers.ts'
import { waitForKeyEncryption } from '../keys/waitForKeyEncryption.ts'
import type { SurvivingManager } from './survivingManager.ts'

/** Generous, because a manager without quorum takes about 30 s to respond after Docker starts. */
const START_TIMEOUT_MS = 3 * 60_000

/** Keeps the previous listen and advertise addresses unless a different address is requested. */
export function addressesOf(
  { membership, machine }: Pick<SurvivingManager, 'membership' | 'machine'>,
  requested: string | undefined,
): Pick<NewClusterOptions, 'advertise' | 'listen' | 'dataPath'> {
  const saved = machine?.saved ?? { listen: '', advertise: '', dataPath: '' }
  const advertise = requested ?? (saved.advertise || membership.nodeAddress)
  return { ...adaptAddresses(saved, machine?.addresses ?? [], advertise), advertise }
}

export function forceNewClusterSteps(
  {
    survivor,
    advertise: requested,
  }: { readonly survivor: SurvivingManager; readonly advertise: string | undefined },
  { connectedHost }: Pick<ActionTools, 'connectedHost'>,
): { readonly steps: readonly Step[]; readonly closing: StepsSummary; readonly leftovers: () => string[] } {
  const { membership, machine, key, outside } = survivor
  const { name } = membership
  const shell = async (signal: AbortSignal): Promise<Shell> => (await connectedHost(signal)).shell(signal)
  const engine = async (signal: AbortSignal) => (await connectedHost(signal)).engine(signal)
  const job = new DockerRestartJob(name, shell, null)
  const addresses = addressesOf(survivor, requested)
  let isPrepared = false
  let isLeader = false

  const prepare: Step = {
    title:
      key === null
        ? `Restart Docker on ${name} without rejoining the swarm (expired certificate)`
        : `Decrypt the node key on ${name}`,
    facts: { decryptsKey: key !== null },
    async *run(_, signal) {
      const { rootDir, service } = getJobTarget(machine, name)
      if (key !== null) {
        const workDir = await job.getWorkDir(rootDir, signal)
        const encryptedKey = await workDir.run(`cat ${quotedKeyPath(rootDir)}`, signal)
        await workDir.write('new.key', decryptNodeKey(encryptedKey, key), signal)
      }
      yield* job.start({ rootDir, service, ...changes.ready({ locked: key !== null, outside }) }, signal)
      const reached = yield* job.waitForPhase('trying', signal)
      if (reached.kind === 'running') {
        if (reached.error !== null) throw reached.error
        return { state: 'stopped' }
      }
      isPrepared = true
      const isUp = ({ manager, state }: SwarmMembership): boolean =>
        outside ? state === 'inactive' : manager && state !== 'locked'
      yield* waitForMembership(isUp, { engine, name, key: '', signal, timeoutMs: START_TIMEOUT_MS })
      return {
        state: 'done',
        detail: outside
          ? 'Docker is running outside the swarm; its swarm data is still on disk'
          : 'Docker is running with the decrypted node key; Swarm will encrypt the key again',
        facts: { isOutsideSwarm: outside },
      }
    },
  }
  const force: Step = {
    title: `Make ${name} the only manager`,
    facts: { newLeader: name },
    async *run(_, signal) {
      if (isPrepared) {
        // Commit first, which disables the job's automatic rollback. Swarm re-encrypts the node key once the
        // node is the leader, and a later rollback would overwrite that new key file.
        const committed = yield* job.commit(signal)
        if (committed.kind === 'running') {
          isPrepared = false
          if (committed.error !== null) throw committed.error
          return { state: 'stopped' }
        }
      }
      yield* startNewCluster({ name, engine, ...addresses, autolock: key !== null, outside }, signal)
      isLeader = true
      return {
        state: 'done',
        detail: `The node is the leader and advertises the address ${addresses.advertise}`,
      }
    },
  }
  const list: Step = {
    title: 'Wait for the node and service lists',
    async *run(_, signal) {
      const { others, services, known: raftAddress } = yield* waitForLeadership({ name, engine }, signal)
      const { advertise } = addresses
      const known = membership.nodeAddress === '' || hostOf(advertise) === membership.nodeAddress
      const instructions = describeRejoinSteps(others, { known, expired: outside, join: advertise })
      yield {
        detail: 'Nodes and services are available',
        log: [...instructions, ...describeOldAddressFix(name, raftAddress, advertise)],
      }
      return {
        state: 'done',
        detail: `${pluralize(services, 'service')}, ${pluralize(others.length, 'other node')}`,
      }
    },
  }
  const cleanUp: Step = {
    title: key === null ? 'Clean up' : 'Encrypt the node key again',
    always: true,
    async *run(_, signal) {
      const { rootDir, service } = getJobTarget(machine, name)
      if (isLeader && key !== null) yield* waitForKeyEncryption(shell, rootDir, name, signal)
      else if (!isLeader && (isPrepared || job.isPending)) {
        yield* job.rollBack({ rootDir, service, ...changes.unready }, signal)
        isPrepared = false
      }
      const wasDeleted = yield* job.close(signal)
      if (!isLeader) return { state: 'done', detail: 'The node is back in its previous state' }
      const files = wasDeleted
        ? 'Temporary files deleted'
        : 'The temporary files will be deleted automatically'
      return { state: 'done', detail: key === null ? files : 'Swarm encrypted the node key' }
    },
  }
  const steps = key === null && !outside ? [force, list] : [prepare, force, list, cleanUp]
  return {
    steps: steps.map((step) => ({
      ...step,
      run: (tools, signal) => stopOnAbort(signal, step.run(tools, signal)),
    })),
    leftovers: () => job.leftovers,
    closing: {
      done: () =>
        `${name} kept its swarm state and is now the leader of a new cluster. Docker restarts its tasks`,
      describeState: () => {
        const before = outside ? `${name} is unchanged` : `${name} is still a manager without quorum`
        return job.pendingMessage ?? (isLeader ? `${name} is the leader of a new cluster` : before)
      },
    },
  }
}

const quotedKeyPath = (rootDir: string): string =>
  `'${rootDir.replaceAll("'", `'\\''`)}/swarm/certificates/swarm-node.key'`

function getJobTarget(
  machine: RaftNodeInfo | null,
  name: string,
): { rootDir: string; service: ReturnType<typeof requireDockerService> } {
  if (machine === null) throw new AppError('host.noShell', `Swarmdeck has no shell access to ${name}.`)
  return { rootDir: machine.rootDir, service: requireDockerService(machine, name) }
}
