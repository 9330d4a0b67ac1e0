// The results that other features report about operations, automation rules and backups.
import type { StackResources } from '#shared/access/stackScope.ts'
import type { AlertRule } from '#shared/state/alert.ts'

export interface Failure {
  /** Identifies the target, so that repeated failures of the same target share a key. */
  readonly about: string
  readonly what: Extract<AlertRule['when'], { kind: 'failed' }>['what']
  readonly target: string
  readonly text: string
  readonly because: string | null
  readonly evidence?: string | undefined
  readonly startedAt?: string
  readonly services?: string[] | undefined
  /** The stack whose newest commit is not deployed. The alert links to the stack's deploy plan. */
  readonly stack?: string
  /** Links the alert to the Backups page. */
  readonly isBackup?: boolean
  /** A suggested fix. Replaces the default for a backup, or an alert without a link. */
  readonly remedy?: string
  /** The automation rule that failed. */
  readonly rule?: { readonly id: string; readonly name: string }
  /** The affected resources. A stack-scoped token sees the alert only if it can access them. */
  readonly concerns?: StackResources
}

/**
 * Only `ok` sends "Resolved", and `unknown` keeps an alert open. A target that is no longer listed was
 * removed or has expired, so its alert ends without a message.
 */
export type WorkCheck = Failure | { readonly about: string; readonly state: 'ok' | 'unknown' }

export const isFailure = (check: WorkCheck): check is Failure => !('state' in check)
