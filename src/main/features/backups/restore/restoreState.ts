import { AppError } from '#shared/errors.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { formatList } from '#core/actions/previewText.ts'
import {
  type StoppedService,
  SHARE_BEFORE_PREFIX,
  describeFileFailure,
  type ScriptResult,
  EXIT_KEPT_PATH_SET_ASIDE,
} from '../../storage/index.ts'
import { explainLoadError } from './loadBackup.ts'
import type { RestorePlan } from './restorePlan.ts'
import { type Staging, stagingFolderOf } from './restoreStaging.ts'

/** How far a restore has progressed, and the messages that tell the user where the data is. */
export class RestoreState {
  readonly #plan: RestorePlan
  readonly #stoppedServices: readonly StoppedService[]
  /** Set while a staging volume may exist. */
  staging: Staging | null = null
  /** Name of the volume or folder that the replaced data is moved to. */
  previousDataName: string | null
  /** False if a host path was missing or empty, so that nothing is moved aside. */
  hasPreviousData = true
  /** True while the new volume contains only part of the backup. */
  isPartial = false
  phase: 'unchanged' | 'swapping' | 'restored' = 'unchanged'
  /** True while the share may contain a mix of old and restored files. Services must stay stopped. */
  mayBeMixed = false
  /** The folders into which earlier, interrupted restores moved the original files. */
  interrupted: readonly string[] = []

  constructor(plan: RestorePlan, stoppedServices: readonly StoppedService[], stamp: string) {
    this.#plan = plan
    this.#stoppedServices = stoppedServices
    const prefix = plan.share === null ? `${plan.volume}-before-` : SHARE_BEFORE_PREFIX
    this.previousDataName = plan.isInPlace ? prefix + stamp : null
  }

  /** Tells the user where the previous data and the restored data are at this point of the restore. */
  describe(): string {
    return this.mayBeMixed ? this.#describeMixedShare() : this.#describeData() + this.#describeInterrupted()
  }

  #describeInterrupted(): string {
    return this.interrupted.length === 0
      ? ''
      : `. Files from before an interrupted restore are in ${formatList(this.interrupted)}`
  }

  #describeData(): string {
    const { volume, node, share, hostPath } = this.#plan
    const before =
      share === null || hostPath !== undefined
        ? this.previousDataName
        : `the share’s folder ${this.previousDataName ?? ''}`
    if (this.phase === 'unchanged') return 'The current data was not changed'
    if (before === null || !this.hasPreviousData)
      return `${volume} on ${node.hostname} contains the restored data`
    return this.phase === 'restored'
      ? `${volume} contains the restored data. The previous data is in ${before}`
      : `The previous data is either in ${volume} on ${node.hostname} or in ${before}`
  }

  #describeMixedShare(): string {
    const { share, volume, hostPath } = this.#plan
    const stoppedServices = this.#stoppedServices
    const files = `${share?.address ?? volume} may contain a mix of original and restored files. Nothing was deleted. The remaining original files are in the folder ${this.previousDataName ?? ''}. The remaining backup files are in ${this.staging === null ? '' : stagingFolderOf(this.staging)}${this.#describeInterrupted()}`
    // The swap never moves a top-level path that the backup omits.
    const omitted = (hostPath?.keep ?? []).flatMap(({ path, ifMissing }) =>
      ifMissing !== true && path.includes('/') ? path : [],
    )
    const repair = `${omitted.length === 0 ? '' : `The backup omits ${formatList(omitted)}, so the only copy may be among the original files. `}If files are missing, restore in place again or move the files manually`
    if (stoppedServices.length === 0) return `${files}. ${repair}`
    const names = formatList(stoppedServices.map(({ name }) => name))
    const counts = stoppedServices.map(({ name, replicas }) => `${name}=${replicas}`)
    return `${files}. ${names} ${stoppedServices.length === 1 ? 'is' : 'are'} still stopped. ${repair}. Then run: ${shellLine(['docker', 'service', 'scale', ...counts])}`
  }

  leftovers(): string[] {
    const { volume, node } = this.#plan
    if (this.mayBeMixed) return [this.#describeMixedShare()]
    return this.isPartial
      ? [
          `${volume} was only partly restored. To remove the volume, run this command on ${node.hostname}: docker volume rm ${volume}`,
        ]
      : []
  }

  assertSucceeded(result: ScriptResult): void {
    if (result.status === 0) return
    const { backup, volume, share, isInPlace } = this.#plan
    if (result.status === EXIT_KEPT_PATH_SET_ASIDE)
      throw new AppError(
        'operation.failed',
        `${volume} was restored, but a path that the backup omits could not be put back.`,
        {
          hint: `Move it back from ${[this.previousDataName, ...this.interrupted].join(' or ')}.`,
        },
      )
    const error = new AppError(
      'host.commandFailed',
      `The backup could not be written to ${volume}: ${describeFileFailure(result)}.`,
      isInPlace && !this.mayBeMixed && this.#plan.hostPath === undefined
        ? { hint: 'Restore into a new volume and move the services to it.' }
        : {},
    )
    throw explainLoadError(error, backup, share !== null)
  }
}
