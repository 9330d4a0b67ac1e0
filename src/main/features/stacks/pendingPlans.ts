// Holds deploy plans while the user reviews them. Plans contain secrets, so they are kept only in memory.
import type { FieldDigests } from '../services/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { NewObjectName, StackPlan, StackSource } from '../../../shared/model/stack.ts'
import type { Json, StackRequests } from '../../core/compose/stackRequests.ts'
import type { LiveObject, LiveService } from './liveStack.ts'
import type { VolumeFill } from './volumeFiles.ts'

export interface DesiredService {
  readonly key: string
  readonly name: string
  /** Refers to secrets and configs by name. Their IDs are added during the deploy. */
  readonly spec: Json
  /** The service at planning time, or null if it did not exist. */
  readonly live: LiveService | null
  /** False if the deploy can skip this service. */
  readonly changes: boolean
  /** The image as written in the file, which determines the registry credentials to send. */
  readonly image: string
  /** If true, the stored registry credentials are not sent. See `keepsCredentials`. */
  readonly keepsLogin?: boolean
  /** Why the registry did not return the image. */
  readonly lookupError?: string
}

/** A secret or config of the stack. */
export interface DesiredObject {
  readonly kind: 'secret' | 'config'
  readonly name: string
  readonly body: Json
  readonly live: LiveObject | null
  /** `check` means that Docker must verify that the secret's value is unchanged. */
  readonly verb: 'create' | 'update' | 'check' | 'leave'
  /** The name to suggest if Docker refuses to change the content. */
  readonly newName?: NewObjectName
}

export interface PendingPlan {
  readonly plan: StackPlan
  readonly swarmId: string
  /** Stored with the revision, except for `env`, which is encrypted separately. */
  readonly source: StackSource
  /** Files that are used only by secrets. They are never stored. */
  readonly secretFiles: readonly string[]
  /** The networks to create. */
  readonly networks: StackRequests['networks']
  /** Networks that Docker listed at planning time. They may be gone, since a removed network stays listed for a few seconds. */
  readonly listedNetworks: StackRequests['networks']
  readonly objects: readonly DesiredObject[]
  readonly services: readonly DesiredService[]
  /** Files to copy into new volumes, per node. */
  readonly fills?: readonly VolumeFill[]
  readonly removed: readonly LiveService[]
  /** Services that must be removed first because another service takes over their ports. */
  readonly removedFirst: ReadonlySet<string>
  /** A digest of each field of each item, used later to detect drift. */
  readonly digests: FieldDigests
  /** Variables without a value or a default, which were replaced with an empty string. */
  readonly unsetVariables?: readonly string[]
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

  /** Errors: `stack.planGone` if the plan is unknown, has expired, or belongs to another connection or stack. */
  get(id: string, connectionId: string, stack: string): PendingPlan {
    this.#removeExpired()
    const found = this.#plans.get(id)?.plan
    if (found === undefined || found.plan.connectionId !== connectionId || found.plan.stack !== stack) {
      throw new AppError('stack.planGone', `This plan for ${stack} is no longer available.`)
    }
    return found
  }

  /** Prevents a plan from being deployed twice. */
  drop(id: string): void {
    this.#plans.delete(id)
  }

  #removeExpired(): void {
    for (const [id, { until }] of this.#plans) if (until <= this.#now()) this.#plans.delete(id)
  }
}
