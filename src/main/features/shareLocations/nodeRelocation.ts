// Tests, releases and recreates share volumes on one node. Docker unmounts a share before it removes the volume, so
// the share's files stay.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { locationOf } from '#shared/storage/shareLocation.ts'
import { volumeKind } from '#shared/storage/shareOptions.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { abortAfter, withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { runAsRootIfPossible } from '#core/hosts/runAsRootIfPossible.ts'
import { findOfficialHelperImage } from '#core/images/helperImage.ts'
import { retry, waitUntil } from '#core/jobs/waitUntil.ts'
import { checkShareMounts, SHARE_CHECK_TIMEOUT_MS } from '#core/state/health/shareMounts.ts'
import { cleanUpScratch, isScratch } from '#core/containers/scratchContainers.ts'
import {
  checkShareMount,
  containerRunner,
  createVolume,
  inspectVolume,
  isServerDown,
  listVolumeContainers,
  removeVolume,
  type GetManager,
} from '../storage/index.ts'
import { abortRequestsScript, holdMountsScript } from './deadMounts.ts'
import {
  notShareError,
  type PlannedVolume,
  type RelocateAction,
  type RelocationPlan,
} from './relocationPlan.ts'
import { assertServerUp, checkContent } from './testLocation.ts'
import { mayRunWhenStarted } from '#shared/swarm/constraintMatch.ts'

export const POLL_INTERVAL_MS = 1000
/** A task that is still mounting from a dead server needs minutes to give up. */
export const RELEASE_TIMEOUT_MS = 300_000
const MAX_REMOVAL_ATTEMPTS = 10

type Tools = Pick<ActionTools, 'nodeHost' | 'logins'>

export class NodeRelocation {
  readonly node: SwarmNode
  /** True if the old location is dead or stale. */
  isBroken = false
  readonly needsNoCopy = new Set<string>()
  readonly #action: RelocateAction
  readonly #plan: RelocationPlan
  readonly #tools: Tools
  readonly #volumes: readonly PlannedVolume[]
  /** The volumes that are mounted from an old server that is down. */
  readonly #dead: string[] = []
  #isTestPostponed = false

  constructor(node: SwarmNode, action: RelocateAction, plan: RelocationPlan, tools: Tools) {
    this.node = node
    this.#action = action
    this.#plan = plan
    this.#tools = tools
    this.#volumes = plan.volumes.filter(({ nodes }) => nodes.includes(node))
  }

  async test(signal: AbortSignal): Promise<void> {
    const helper = await this.#openHelper(signal)
    if (helper === null) return
    const { host, run } = helper
    const { state, stops } = this.#plan
    const shares = await checkShareMounts(host, withTimeout(signal, SHARE_CHECK_TIMEOUT_MS)).catch(() => [])
    const hasTasks = [...state.tasks.values()].some(
      ({ nodeId, serviceId, phase }) =>
        nodeId === this.node.id &&
        ['starting', 'running', 'stopping'].includes(phase) &&
        stops.some(({ service }) => service.id === serviceId),
    )
    for (const volume of this.#volumes) {
      const broken = shares.find(({ problem, volumes }) => problem !== null && volumes.includes(volume.name))
      this.isBroken ||= broken !== undefined
      if (this.#isNeeded(volume)) await assertServerUp(run, volume)
      for (const old of hasTasks || broken ? volume.previous.values() : []) {
        if (!(await isServerDown(run, old))) continue
        this.isBroken = true
        if (volumeKind('local', old) !== 'nfs') continue
        // NFS 4 recognizes the server at its new address, and then waits for the old connection.
        this.#isTestPostponed = true
        if (broken && !broken.isStale) this.#dead.push(volume.name)
      }
    }
    if (!this.#isTestPostponed) await this.#testMounts(signal)
  }

  async prepareStop(signal: AbortSignal): Promise<void> {
    if (this.#dead.length > 0)
      await runAsRootIfPossible(
        await this.#tools.nodeHost(this.node.id, signal),
        holdMountsScript(this.#dead),
        signal,
      )
  }

  /** Waits until no container runs with the volumes. */
  async release(timeoutMs: number, manager: GetManager, signal: AbortSignal): Promise<void> {
    const host = await this.#tools.nodeHost(this.node.id, signal)
    const deadline = withTimeout(signal, timeoutMs)
    const isReleased = async (name: string): Promise<boolean> => {
      if (this.#dead.length > 0) await runAsRootIfPossible(host, abortRequestsScript(this.#dead), deadline)
      const engine = await host.engine(deadline)
      const containers = await listVolumeContainers(
        engine,
        name,
        withTimeout(deadline, SHARE_CHECK_TIMEOUT_MS),
        manager,
      ).catch(() => null)
      if (containers?.some(isScratch)) await cleanUpScratch(engine, deadline)
      return containers?.every(({ running }) => !running) === true
    }
    for (const { name } of this.#volumes)
      await waitUntil({
        read: () => isReleased(name),
        isDone: Boolean,
        intervalMs: POLL_INTERVAL_MS,
        signal: deadline,
      }).catch((error: unknown) => {
        throw deadline.aborted ? this.#stillMountedError(name, `Reboot ${this.node.hostname}.`) : error
      })
    if (this.#isTestPostponed) await this.#testMounts(signal)
  }

  /**
   * Ignores a cancellation between removing a volume and creating it. If an external volume were missing, Docker
   * would create an empty local volume for the next task.
   */
  async recreate(manager: GetManager, signal: AbortSignal): Promise<void> {
    const { id, hostname } = this.node
    const engine = await (await this.#tools.nodeHost(id, signal)).engine(signal)
    for (const { name, options, labels } of this.#volumes) {
      const deadline = abortAfter(RELEASE_TIMEOUT_MS)
      try {
        const old = await inspectVolume(engine, name, AbortSignal.any([signal, deadline]))
        if (old !== null && locationOf(old.Options, old.Driver) === null) throw notShareError(name, this.node)
        // Swarm may be removing the same stopped containers.
        await retry(() => removeVolume(engine, name, true, deadline, manager), {
          intervalMs: POLL_INTERVAL_MS,
          maxAttempts: MAX_REMOVAL_ATTEMPTS,
          isRetryable: (error) =>
            error instanceof AppError && ['engine.conflict', 'volume.inUse'].includes(error.code),
        })
        await createVolume(
          engine,
          { name, driver: 'local', options, labels: old?.Labels ?? labels },
          deadline,
        )
      } catch (error) {
        // After a failed start on a stale mount, Docker counts a user of the volume that does not exist.
        if (!deadline.aborted && !errorMessage(error).includes('has active mounts')) throw error
        throw this.#stillMountedError(
          name,
          `Run “sudo systemctl restart docker” on ${hostname}, which restarts its containers.`,
        )
      }
    }
  }

  #stillMountedError(name: string, remedy: string): AppError {
    return new AppError(
      'volume.inUse',
      `Docker on ${this.node.hostname} does not release the old mount of ${name}.`,
      {
        hint: `${remedy} Then run this action again. Do not unmount the share yourself.`,
      },
    )
  }

  /** The server may not export the share to a node that only has a leftover volume. */
  #isNeeded({ name, nodes }: PlannedVolume): boolean {
    const users = [...this.#plan.users, ...this.#plan.jobs].filter(({ volumes }) => volumes.includes(name))
    const isUsedOn = (node: SwarmNode): boolean =>
      node.availability !== 'drain' && users.some(({ service }) => mayRunWhenStarted(service, node))
    return isUsedOn(this.node) || !nodes.some(isUsedOn)
  }

  /** Null on the demo swarm, which mounts nothing. */
  async #openHelper(signal: AbortSignal) {
    const host = await this.#tools.nodeHost(this.node.id, signal)
    if (host.simulated !== undefined) return null
    const image = this.#action.image ?? (await findOfficialHelperImage(await host.engine(signal), signal))
    const target = { image, logins: this.#tools.logins, createFolder: false }
    return { host, target, run: containerRunner(host, target, signal) }
  }

  async #testMounts(signal: AbortSignal): Promise<void> {
    const helper = await this.#openHelper(signal)
    if (helper === null) return
    for (const volume of this.#volumes.filter((each) => this.#isNeeded(each))) {
      await checkShareMount(helper.host, { ...helper.target, options: volume.options }, signal)
      const { needsNoCopy } = await checkContent(helper.run, volume, this.#action.allowEmpty === true)
      if (needsNoCopy) this.needsNoCopy.add(volume.name)
    }
  }
}
