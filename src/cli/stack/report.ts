import type { AppErrorData } from '#shared/errors.ts'
import type { ClusterHealth } from '#shared/state/cluster.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { StackPlan, StackRevision, Adaptation } from '#shared/model/swarm/stack.ts'

export interface FailedTask {
  readonly service: string
  readonly task: string
  readonly error: string | null
  readonly healthCheck?: string | undefined
  readonly exitCode: number | null
  readonly log: readonly string[]
}

/** The output of `--json`. It is filled in as the command runs, so results from before an error are included. */
export interface Report {
  revisions?: StackRevision[]
  /** The target of a rollback. */
  revision?: StackRevision
  /** The decisions of `up`. */
  choices?: Adaptation[]
  changes?: boolean
  plan?: Pick<StackPlan, 'items' | 'builds' | 'findings' | 'dataRisks' | 'outageRisks'>
  deploy?: Pick<Operation, 'detail' | 'steps' | 'downServices'> & {
    readonly state: Operation['state'] | 'timedOut'
    /** The ID of the deploy's revision. */
    readonly revision?: string | undefined
  }
  /** After a failed deploy. It has a plan and a result only if the rollback was attempted. */
  rollback?: Report & { readonly command: string }
  failedTasks?: FailedTask[]
  health?: Pick<ClusterHealth, 'overall' | 'reasons' | 'ongoing'>
  services?: (Pick<Service, 'name' | 'image' | 'health' | 'running' | 'desired' | 'nextRunAt'> & {
    /** The images of the running tasks. During an update, they can differ from `image`. */
    runningImages: string[]
    /** From `ps`. */
    nodes?: string[]
    addresses?: string[]
  })[]
  error?: AppErrorData
}
