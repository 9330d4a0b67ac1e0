// Operations from here that failed and were not mended since: what nobody watches, such as a deploy by itself, is told by these.
import { newCommitOf } from '../../../shared/apps/appRecord.ts'
import type { AlertRule } from '../../../shared/model/alert.ts'
import type { App, AppCommits } from '../../../shared/model/app.ts'
import { partsOfEntry, type AuditEntry } from '../../../shared/model/audit.ts'
import type { Parts } from '../../../shared/access/stackParts.ts'

export interface Failure {
  /** The same for each failure of the same thing. */
  readonly about: string
  readonly what: Extract<AlertRule['when'], { kind: 'failed' }>['what']
  readonly target: string
  readonly text: string
  readonly because: string | null
  /** Of this stack the newest commit waits: its plan helps. */
  readonly stack?: string
  /** The page of backups helps. */
  readonly isBackup?: boolean
  /** What to do, if no page shows it. */
  readonly remedy?: string
  /** The automation rule that failed. */
  readonly rule?: { readonly id: string; readonly name: string }
  /** Tokens that are limited to stacks see the alert only if these objects are theirs. */
  readonly concerns?: Parts
}

/** So long a failure is told, should nobody try again; milliseconds. */
export const failureLastsMs = 24 * 3_600_000

/** Who acts where a rule does, as the audit log has it: its failures are told by the rule. */
export const ruleUser = 'a rule'

const deploys = new Set(['stack.deploy', 'stack.deployNewest', 'stack.restore', 'app.deploy', 'app.switch'])

/** @param entries the latest of each target, where that failed @param commits what is known of the apps' repositories */
export function failuresOf(
  entries: readonly AuditEntry[],
  apps: readonly App[],
  commits: readonly AppCommits[],
): Failure[] {
  const waiting = apps.flatMap((app): Failure[] => {
    const known = commits.find((each) => each.app === app.name)
    // Whoever deploys by hand sees why it fails.
    if (!app.autoDeploy || known === undefined || known.problem === null || newCommitOf(app, known) === null)
      return []
    const text = `The new commit of ${app.name} is not deployed`
    return [{ about: `deploy ${app.name}`, what: 'deploy', target: app.name, text, because: known.problem }]
  })
  const failed = entries.map((entry): Failure => {
    const { what, target, text, outcome, detail } = entry
    const isDeploy = deploys.has(what)
    const isBackup = what.startsWith('backup.')
    return {
      about: `${isDeploy ? 'deploy' : 'operation'} ${target}`,
      what: isDeploy ? 'deploy' : isBackup ? 'automation' : 'operation',
      target,
      text: isDeploy
        ? `Deploying ${target} failed${outcome === 'rolledBack' ? ' and was rolled back' : ''}`
        : `${target}: could not ${text}`,
      because: detail === '' ? null : detail,
      isBackup,
      concerns: partsOfEntry(entry),
    }
  })
  return [...new Map([...waiting, ...failed].map((each) => [each.about, each])).values()]
}
