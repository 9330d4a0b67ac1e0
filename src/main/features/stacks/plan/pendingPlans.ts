// Holds deploy plans while the user reviews them. Plans contain secrets, so they are kept only in memory.
import type { FieldDigests } from '../../services/index.ts'
import { AppError } from '#shared/errors.ts'
import type { StackPlan, StackRevision, StackSource } from '#shared/model/swarm/stack.ts'
import type { NewHostFolder } from '#core/actions/newHostFolder.ts'
import type { StackRequests } from '#core/compose/buildDeployRequests.ts'
import type { SecretFingerprints } from '../model/secretFingerprints.ts'
import type { FolderUpdate } from '../folders/updateFolder.ts'
import type { VolumeFill } from '../folders/planVolumeFiles.ts'
import type { ProjectService } from '#core/actions/proposal.ts'
import type { Replacement } from './replacement.ts'
import type { ProxySetup } from '../domains/proxySetupStep.ts'
import type { ImageWork } from '../build/imageWork.ts'
import { type ServiceChanges, type DesiredObject } from '../model/desiredObjects.ts'

export interface PendingPlan extends ServiceChanges {
  readonly plan: StackPlan
  readonly swarmId: string
  readonly replacement?: Replacement | undefined
  /** The stack's files, which are saved with the revision. The variables in `env` are encrypted separately. */
  readonly source: StackSource
  /** The paths of files that are used only as secret content. The content of these files is never stored. */
  readonly secretFiles: readonly string[]
  /** Set for a pipeline's deploy. See `toFileKey`. */
  readonly fileFingerprints?: SecretFingerprints
  /** The networks to create. */
  readonly networks: StackRequests['networks']
  /**
   * The stack's networks that already existed at planning time. The deploy checks them again, because Docker
   * keeps listing a removed network for a few seconds.
   */
  readonly listedNetworks: StackRequests['networks']
  readonly objects: readonly DesiredObject[]
  /** The declared name of each config and secret, by the version that Swarmdeck chose for it. */
  readonly renamedObjects?: ReadonlyMap<string, string> | undefined
  readonly images?: ImageWork
  readonly proxySetup?: ProxySetup | undefined
  /** The domains whose route this deploy adds or moves to another port. */
  readonly newDomains?: readonly string[]
  readonly repeatedDomains?: readonly string[]
  readonly folders?: readonly NewHostFolder[]
  /** Files to copy into new volumes, per node. */
  readonly fills?: readonly VolumeFill[]
  readonly folderUpdates?: readonly FolderUpdate[]
  readonly projectServices?: readonly ProjectService[]
  readonly skipsFiles?: boolean | undefined
  /** A hash of each field of each service. The hashes are used later to detect manual changes. */
  readonly digests: FieldDigests
  /** Variables that have neither a value nor a default. An empty string was substituted for each. */
  readonly unsetVariables?: readonly string[]
  /** The stack's newest revision at planning time. */
  readonly newestRevision?: StackRevision | undefined
  readonly rollbackTarget?: StackRevision | undefined
  /** Repeats the request that created this plan. `isPrepared` means that its builds and pulls have run. */
  readonly planAgain?: (signal: AbortSignal, isPrepared?: boolean) => Promise<PendingPlan>
  /** See `unreviewed` in the contract of `stacks.plan`. */
  readonly isUnreviewed?: boolean | undefined
}

const PLAN_TTL_MS = 60 * 60_000
const MAX_PLANS = 50

export class PendingPlans {
  readonly #plans = new Map<string, { readonly plan: PendingPlan; readonly until: number }>()
  readonly #now: () => number

  constructor(now: () => number = Date.now) {
    this.#now = now
  }

  add(plan: PendingPlan): void {
    this.#removeExpired()
    this.#plans.set(plan.plan.id, { plan, until: this.#now() + PLAN_TTL_MS })
    for (const id of [...this.#plans.keys()].slice(0, Math.max(0, this.#plans.size - MAX_PLANS))) {
      this.#plans.delete(id)
    }
  }

  /** Throws AppError `stack.planGone` if the plan is unknown, has expired, or belongs to another connection or stack. */
  get(id: string, connectionId: string, stack: string): PendingPlan {
    this.#removeExpired()
    const pendingPlan = this.#plans.get(id)?.plan
    if (
      pendingPlan === undefined ||
      pendingPlan.plan.connectionId !== connectionId ||
      pendingPlan.plan.stack !== stack
    ) {
      throw new AppError('stack.planGone', `This plan for ${stack} is no longer available.`)
    }
    return pendingPlan
  }

  /** Discards a plan. A deploy calls this when it starts, so that the same plan cannot be deployed twice. */
  drop(id: string): void {
    this.#plans.delete(id)
  }

  #removeExpired(): void {
    for (const [id, { until }] of this.#plans) if (until <= this.#now()) this.#plans.delete(id)
  }
}
