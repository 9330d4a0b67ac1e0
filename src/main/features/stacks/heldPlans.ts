// Plans between being shown and being deployed: everything that will be sent, secrets too, in memory only.
import type { FieldDigests } from '../services/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { NewObjectName, StackPlan, StackSource } from '../../../shared/model/stack.ts'
import type { Json, StackRequests } from '../../core/compose/stackRequests.ts'
import type { LiveObject, LiveService } from './liveStack.ts'
import type { VolumeFill } from './volumeFiles.ts'

/** One service as it will be sent. */
export interface WantedService {
  readonly key: string
  readonly name: string
  /** Whole; its secrets and configs by name, their ids are filled in when they are known. */
  readonly spec: Json
  /** As the plan saw it; null where it is not there. */
  readonly live: LiveService | null
  /** Whether anything differs. */
  readonly changes: boolean
  /** As the file names it: whose registry login goes along. */
  readonly image: string
  /** The registry login that is known here does not go along: see `keepsLogin`. */
  readonly keepsLogin?: boolean
  /** Why the registry did not return the image. */
  readonly lookupError?: string
}

/** A secret or config of the stack. */
export interface WantedObject {
  readonly kind: 'secret' | 'config'
  readonly name: string
  readonly body: Json
  readonly live: LiveObject | null
  /** `check`: nothing differs as far as can be seen; the engine is asked whether a secret's value is still that one. */
  readonly verb: 'create' | 'update' | 'check' | 'leave'
  /** What to call it where the engine refuses to change its content. */
  readonly newName?: NewObjectName
}

export interface HeldPlan {
  readonly plan: StackPlan
  readonly swarmId: string
  /** As it will be written down, but for `env`, which is sealed. */
  readonly source: StackSource
  /** Files that only secrets read: never stored. */
  readonly secretFiles: readonly string[]
  /** To be created. */
  readonly networks: StackRequests['networks']
  /** Listed when the plan was made: the engine lists one for some seconds after the swarm removed it. */
  readonly listedNetworks: StackRequests['networks']
  readonly objects: readonly WantedObject[]
  readonly services: readonly WantedService[]
  /** Files for volumes that are not there yet, by node. */
  readonly fills?: readonly VolumeFill[]
  readonly removed: readonly LiveService[]
  /** Services that go before the others, since their ports are taken over. */
  readonly removedFirst: ReadonlySet<string>
  /** What each field will be: by item, by field, a digest; to tell later what was changed by hand. */
  readonly digests: FieldDigests
  /** Variables without a value or a default, which were replaced with an empty string. */
  readonly unsetVariables?: readonly string[]
}

const lifeMs = 60 * 60_000
const most = 50

export class HeldPlans {
  readonly #held = new Map<string, { readonly plan: HeldPlan; readonly until: number }>()
  readonly #now: () => number

  constructor(now: () => number = Date.now) {
    this.#now = now
  }

  hold(plan: HeldPlan): void {
    this.#drop()
    this.#held.set(plan.plan.id, { plan, until: this.#now() + lifeMs })
    for (const id of [...this.#held.keys()].slice(0, Math.max(0, this.#held.size - most))) {
      this.#held.delete(id)
    }
  }

  /** Errors: `stack.planGone` where it is older than an hour, of another connection or stack, or was never made. */
  get(id: string, connectionId: string, stack: string): HeldPlan {
    this.#drop()
    const found = this.#held.get(id)?.plan
    if (found === undefined || found.plan.connectionId !== connectionId || found.plan.stack !== stack) {
      throw new AppError('stack.planGone', `This plan for ${stack} is no longer held.`)
    }
    return found
  }

  /** A plan that was deployed is not deployed twice. */
  drop(id: string): void {
    this.#held.delete(id)
  }

  #drop(): void {
    for (const [id, { until }] of this.#held) if (until <= this.#now()) this.#held.delete(id)
  }
}
