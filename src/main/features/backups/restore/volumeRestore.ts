// Restores a backup. The backup is loaded into a staging area and verified while the services keep running.
// It then either becomes a new volume or replaces the current data. Replaced data is moved aside, not deleted.
import { posix } from 'node:path'
import { AppError } from '#shared/errors.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import type { StepProgress, Outcome, Step } from '#core/actions/steps.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { Host } from '#core/hosts/host.ts'
import {
  createVolume,
  listVolumeContainers,
  type GetManager,
  removeVolume,
  restartServicesStep,
  RestoreLock,
  suspendRecovery,
  type StoppedService,
  checkShareEmpty,
  runVolumeScript,
  type ScriptJob,
  type ScriptResult,
  EXIT_SHARE_HAS_FILES,
  resolveHostTarget,
  setAsideFolder,
  createStamp,
  detectSquash,
  findImageWithTar,
  ROOT_USER,
  type Squash,
} from '../../storage/index.ts'
import { assertOnlyRestore, lockedDataOf } from './concurrentRestores.ts'
import { loadBackup, type ExpectedFile, type LoadResult } from './loadBackup.ts'
import { volumeExistsError, type RestorePlan } from './restorePlan.ts'
import {
  assertMovable,
  createStaging,
  inTarget,
  findInterruptedSwaps,
  newStaging,
  releaseStaging,
  removeAbandonedStaging,
  removeStaging,
  type Staging,
  runFolderScript,
  stagingMountOf,
} from './restoreStaging.ts'
import { prepareAsOwner, verifyAsOwner, type OwnerJob } from './restoreAsOwner.ts'
import { waitUntilUnused } from './waitUntilUnused.ts'
import { verifyVolume } from './verifyRestore.ts'
import type { BackupTools } from '../backupTools.ts'
import { HELPER_IMAGE } from '#core/images/helperImage.ts'
import { cleanUpScratch } from '#core/containers/scratchContainers.ts'
import { findScriptImage } from '../scriptImage.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { RestoreState } from './restoreState.ts'

/** Replacing a local volume's data takes two renames. A network share needs one rename per top-level entry. */
const SWAP_TIMEOUT_MS = { local: 60_000, share: 60 * 60_000 }
const CHECK_TIMEOUT_MS = 30_000

/** Creates the steps of one restore, and records their progress in `state` so that a failed restore can be cleaned up. */
export class VolumeRestore {
  readonly state: RestoreState
  readonly #plan: RestorePlan
  readonly #stoppedServices: readonly StoppedService[]
  readonly #tools: BackupTools
  #lock: RestoreLock | null = null
  readonly #stamp = createStamp()
  #expected: readonly ExpectedFile[] = []
  #squash: Squash | null = null
  /** Set once the restore works as the owner of the files, because the share squashes root. */
  #owner: OwnerJob | undefined

  constructor(plan: RestorePlan, stoppedServices: readonly StoppedService[], tools: BackupTools) {
    this.#plan = plan
    this.#stoppedServices = stoppedServices
    this.#tools = tools
    this.state = new RestoreState(plan, stoppedServices, this.#stamp)
  }

  async checkShareEmpty(signal: AbortSignal): Promise<ScriptResult> {
    const host = await this.#tools.nodeHost(this.#plan.node.id, signal)
    const image = (await this.#findImage(await host.engine(signal), signal)) ?? HELPER_IMAGE
    const job = this.#createScriptJob(host, { image })
    if (this.#plan.hostPath === undefined) return checkShareEmpty(inTarget(job, undefined, signal))
    const { kind, path } = await resolveHostTarget(job, this.#plan.hostPath.path, signal)
    // A folder that root cannot read may still be empty.
    if (kind === 'folder') return checkShareEmpty(inTarget(job, path, signal))
    return { status: kind === 'empty' || kind === 'missing' ? 0 : EXIT_SHARE_HAS_FILES, output: '' }
  }

  loadStep(): Step {
    const { backup, node, volume, isInPlace } = this.#plan
    return {
      title: `Load the backup of ${backup.name} ${isInPlace ? 'next to' : 'into'} ${volume} on ${node.hostname}`,
      run: (steps, signal) =>
        this.#unlessStopped(
          this.#load((each) => steps.engine(each), signal),
          signal,
        ),
    }
  }

  replaceStep(): Step {
    return {
      title: `Replace the data of ${this.#plan.volume}`,
      run: (steps, signal) =>
        this.#unlessStopped(
          this.#replace((each) => steps.engine(each), signal),
          signal,
        ),
    }
  }

  startServicesStep(): Step {
    const step = restartServicesStep(this.#stoppedServices, this.#tools.replicaJournal)
    return { ...step, run: (tools, signal) => this.#startUnlessMixed(step.run(tools, signal)) }
  }

  async *#startUnlessMixed(
    start: AsyncGenerator<StepProgress, Outcome>,
  ): AsyncGenerator<StepProgress, Outcome> {
    if (!this.state.mayBeMixed) return yield* start
    for (const { id } of this.#stoppedServices) this.#tools.replicaJournal.pins?.releaseLater(id)
    return {
      state: 'skipped',
      detail: 'The services were left stopped because the data may be incomplete',
    }
  }

  cleanUpStep(): Step {
    return { title: 'Remove temporary data', always: true, run: (_, signal) => this.#cleanUp(signal) }
  }

  async *#unlessStopped(
    work: AsyncGenerator<StepProgress, Outcome>,
    signal: AbortSignal,
  ): AsyncGenerator<StepProgress, Outcome> {
    try {
      return yield* work
    } catch (error) {
      if (signal.aborted && this.state.phase !== 'swapping') return { state: 'stopped' }
      throw error
    }
  }

  async *#load(manager: GetManager, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
    const { backup, node, volume, hostPath, server, database, isInPlace } = this.#plan
    const { storedBackups } = this.#tools
    const host = await this.#tools.nodeHost(node.id, signal)
    const staging = await this.#prepare(host, signal)
    // For a share or host path, files go directly to the hidden staging folder. A database dump is first loaded
    // into the staging volume, because the running database is still using its folder.
    const inFolder = staging?.isShare === true ? stagingMountOf(staging) : null
    const isUpload = inFolder !== null && server === null
    const target = {
      ...(isUpload ? inFolder : { volume: staging?.staging ?? volume, folder: null }),
      database: database?.mount ? database : null,
    }
    let loaded: LoadResult
    try {
      if (staging !== null && isUpload) await this.#becomeOwner(host, staging, signal)
      loaded = yield* loadBackup(host, this.#plan, { ...target, owner: this.#owner }, this.#tools, signal)
    } catch (error) {
      if (!signal.aborted) await storedBackups.recordLoad(backup, { error })
      throw error
    }
    const { summary, expected } = loaded
    const kept = (hostPath?.keep ?? []).filter(({ ifMissing }) => ifMissing !== true)
    this.#expected = expected.filter((file) => !kept.some(({ path }) => isInFolder(file.path, path)))
    if (staging !== null && inFolder !== null && !isUpload) {
      yield { detail: `Copying the database to ${volume}` }
      await this.#becomeOwner(host, staging, signal)
      const job = this.#createScriptJob(host, staging)
      // Root also writes as the anonymous user, and can read the staging volume.
      const user = this.#squash !== null && job.user === this.#squash.anonymous ? ROOT_USER : job.user
      this.state.assertSucceeded(await runFolderScript({ ...job, user }, 'upload', staging, signal))
    }
    if (isInPlace && staging?.isShare === true)
      this.state.interrupted = await findInterruptedSwaps(
        this.#createScriptJob(host, staging),
        staging,
        signal,
      )
    const location =
      inFolder === null
        ? { volume: target.volume, folder: '' }
        : { ...inFolder, folder: posix.join(inFolder.folder, 'volume') }
    await this.#verify(host, location, expected, signal)
    await storedBackups.recordLoad(backup, { holds: summary })
    if (staging !== null && this.#owner !== undefined)
      await assertMovable(this.#owner, { ...staging, keep: hostPath?.keep }, signal)
    if (!isInPlace) {
      if (staging !== null) {
        if (!staging.isShare) await this.#createNewVolume(host, signal)
        if (hostPath !== undefined && this.state.hasPreviousData)
          await waitUntilUnused(host, hostPath.path, manager, signal)
        await this.#swap(host, staging)
      }
      this.state.isPartial = false
      this.state.phase = 'restored'
    }
    return { state: 'done', detail: summary }
  }

  async #becomeOwner(host: Host, staging: Staging, signal: AbortSignal): Promise<void> {
    if (this.#squash === null) return
    const job = { ...this.#createScriptJob(host, staging), squash: this.#squash }
    const { backup, node } = this.#plan
    this.#owner = await prepareAsOwner(job, staging, { backup, node, tools: this.#tools }, signal)
  }

  async #verify(
    host: Host,
    location: { readonly volume: string; readonly folder: string },
    expected: readonly ExpectedFile[],
    signal: AbortSignal,
  ): Promise<void> {
    if (this.#owner !== undefined) return verifyAsOwner({ ...this.#owner, host }, location, expected, signal)
    await verifyVolume(
      await host.engine(signal),
      { ...location, expected, logins: this.#tools.logins },
      signal,
    )
  }

  /**
   * Creates the staging volume. Returns null if the target is a new local volume and the node cannot run the
   * volume swap script. The backup is then loaded directly into the new volume.
   */
  async #prepare(host: Host, signal: AbortSignal): Promise<Staging | null> {
    const { volume, share, hostPath, isInPlace } = this.#plan
    const usesFolder = share !== null || hostPath !== undefined
    const { logins } = this.#tools
    const engine = await host.engine(signal)
    await cleanUpScratch(engine, signal)
    await removeAbandonedStaging(host, logins, signal).catch(() => {
      // Ignore the error: failing to clean up after an earlier restore must not block this restore.
    })
    const needsStaging = isInPlace || usesFolder
    const image = (await this.#findImage(engine, signal)) ?? (needsStaging ? HELPER_IMAGE : null)
    if (image !== null) {
      const job = this.#createScriptJob(host, { image })
      if (isInPlace) {
        this.#lock = new RestoreLock(job, lockedDataOf(this.#plan), (ownLock, each) =>
          assertOnlyRestore(this.#plan, this.#tools, each, ownLock),
        )
        await this.#lock.hold(signal)
      }
      let target = hostPath && (await resolveHostTarget(job, hostPath.path, signal))
      if (share !== null) this.#squash = await detectSquash(inTarget(job, target?.path, signal))
      const isSquashed = this.#squash !== null
      if (target !== undefined) {
        // The owner of a folder often cannot write to its parent.
        if (isSquashed && ['folder', 'empty'].includes(target.kind))
          target = { ...target, workFolder: target.path }
        // A shared folder may be in use elsewhere, so only a restore in place replaces its content.
        this.state.previousDataName = isInPlace || share === null ? setAsideFolder(target, this.#stamp) : null
        this.state.hasPreviousData = target.kind === 'folder' || target.kind === 'file'
      }
      const staging = newStaging({
        target: volume,
        before: this.state.previousDataName,
        isShare: usesFolder,
        ...(target && { host: { path: target.path, workFolder: target.workFolder } }),
        ...(isSquashed ? { isSquashed, image: await findImageWithTar(job, signal) } : { image }),
      })
      this.state.staging = staging
      await createStaging(host, staging, signal)
      if (isSquashed) return staging
      try {
        this.state.assertSucceeded(
          await (!usesFolder
            ? runVolumeScript(job, 'probe', staging, signal)
            : runFolderScript(job, 'prepare', staging, signal)),
        )
        return staging
      } catch (error) {
        if (needsStaging || signal.aborted) throw error
      }
    }
    await this.#createNewVolume(host, signal)
    return null
  }

  #findImage(engine: Engine, signal: AbortSignal): Promise<string | null> {
    const { backup, server, users } = this.#plan
    const others = [backup.image ?? [], users.map(({ image }) => image)].flat()
    return findScriptImage(
      engine,
      server?.image ?? users[0]?.image,
      { others, logins: this.#tools.logins },
      signal,
    )
  }

  async #createVolume(host: Host, name: string, signal: AbortSignal): Promise<boolean> {
    const labels = this.#plan.backup.volume?.labels ?? {}
    return createVolume(await host.engine(signal), { name, driver: 'local', options: {}, labels }, signal)
  }

  async #createNewVolume(host: Host, signal: AbortSignal): Promise<void> {
    const { node, volume } = this.#plan
    if (!(await this.#createVolume(host, volume, signal))) throw volumeExistsError(node, volume)
    this.state.isPartial = true
  }

  async *#replace(manager: GetManager, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
    const { node, volume, mounted } = this.#plan
    const [staging, before] = [this.state.staging, this.state.previousDataName]
    if (staging === null || before === null) throw new AppError('internal', 'The backup was not loaded.')
    yield { detail: `Waiting until ${volume} is no longer in use` }
    for (const each of mounted)
      await waitUntilUnused(await this.#tools.nodeHost(each.nodeId, signal), each.volume, manager, signal)
    const host = await this.#tools.nodeHost(node.id, signal)
    await this.#lock?.hold(signal)
    signal.throwIfAborted()
    if (!staging.isShare && !(await this.#createVolume(host, before, abortAfter(SWAP_TIMEOUT_MS.local))))
      throw new AppError('engine.conflict', `Another restore of ${volume} started at the same time.`)
    // Set `mayBeMixed` and `phase` before reporting progress, because each report also saves the state for
    // crash recovery.
    this.state.mayBeMixed = staging.isShare
    this.state.phase = 'swapping'
    yield { detail: `Replacing the data of ${volume}` }
    await this.#swap(host, staging)
    this.state.phase = 'restored'
    return { state: 'done', detail: this.state.hasPreviousData ? `The previous data is in ${before}` : '' }
  }

  /**
   * Moves the staged data into the target volume. This cannot be canceled, because the data would be left
   * partly replaced.
   */
  async #swap(host: Host, staging: Staging): Promise<void> {
    const signal = abortAfter(SWAP_TIMEOUT_MS[staging.isShare ? 'share' : 'local'])
    this.state.assertSucceeded(
      await (staging.isShare
        ? this.#swapShare(host, staging, signal)
        : runVolumeScript(this.#createScriptJob(host, staging), 'swap', staging, signal)),
    )
    await this.#verify(
      host,
      { volume: staging.host?.path ?? staging.target, folder: '' },
      this.#expected,
      signal,
    )
  }

  async #swapShare(host: Host, staging: Staging, signal: AbortSignal): Promise<ScriptResult> {
    const resumeRecovery = suspendRecovery(this.#stoppedServices, this.#tools.replicaJournal)
    let result: ScriptResult | undefined
    try {
      const job = this.#createScriptJob(host, staging)
      const names = { ...staging, keep: this.#plan.hostPath?.keep }
      result = await runFolderScript(job, staging.before === null ? 'fill' : 'swap', names, signal)
      // Exit status 1 means that the script rolled back its changes.
      if (result.status === 1) this.state.phase = 'unchanged'
      if (result.status !== 0 || this.state.interrupted.length === 0) return result
      return await runFolderScript(job, 'closeInterrupted', names, signal)
    } finally {
      if (result?.status === 0 || result?.status === 1 || (await this.#isShareIntact(host, staging))) {
        this.state.mayBeMixed = false
        resumeRecovery()
      }
    }
  }

  /** Checks that the share does not hold a mix of old and restored files. Returns false if unsure. */
  async #isShareIntact(host: Host, staging: Staging): Promise<boolean> {
    const signal = abortAfter(CHECK_TIMEOUT_MS)
    try {
      const containers = await listVolumeContainers(await host.engine(signal), staging.staging, signal)
      if (containers.some(({ running }) => running)) return false
      return (
        (await runFolderScript(this.#createScriptJob(host, staging), 'check', staging, signal)).status === 0
      )
    } catch {
      return false
    }
  }

  async *#cleanUp(signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
    const { node, volume } = this.#plan
    const staging = this.state.staging
    try {
      if (staging === null && !this.state.isPartial) return { state: 'skipped', detail: '' }
      if (this.state.mayBeMixed)
        return {
          state: 'skipped',
          detail: 'Temporary data was kept because the data may be incomplete',
        }
      yield { detail: 'Removing temporary data' }
      const host = await this.#tools.nodeHost(node.id, signal)
      const options = { logins: this.#tools.logins, needsRepair: this.state.phase === 'swapping' }
      const removed = staging === null ? null : await removeStaging(host, staging, options, signal)
      if (removed?.isUntouched === true) this.state.phase = 'unchanged'
      if (this.state.phase === 'restored' && this.state.interrupted.length > 0)
        await removeAbandonedStaging(host, options.logins, signal, this.state.interrupted).catch(() => {
          // Ignore the error: it may be about other data, and the staging volumes of this data are empty.
        })
      if (this.state.isPartial) await removeVolume(await host.engine(signal), volume, false, signal)
      this.state.isPartial = false
      return { state: 'done', detail: '' }
    } catch (error) {
      const reason = errorMessage(error)
      const [
        leftover = `The next restore on ${node.hostname} will try again to remove ${staging?.staging ?? ''}`,
      ] = this.state.leftovers()
      return { state: 'failed', detail: `${reason} ${leftover}` }
    } finally {
      if (staging !== null) releaseStaging(staging)
      await this.#lock?.release()
    }
  }

  #createScriptJob(host: Host, { image }: Pick<Staging, 'image'>): ScriptJob {
    return { host, image, logins: this.#tools.logins, volume: this.#plan.volume, user: this.#owner?.user }
  }
}
