// Defines the restore plan for a cluster, stack or node, with helpers that build its steps and preview.
import type { RebuildProposal } from '#shared/contract/rebuild.ts'
import { AppError } from '#shared/errors.ts'
import type { DataRisk } from '#shared/model/data/dataRisk.ts'
import type { ActionPreview, Consequence } from '#shared/state/operation.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import type { Step } from '#core/actions/steps.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import type { BackupChoice } from '../backups/index.ts'
import type { PreflightProblem } from '../preflight/index.ts'
import { placementOf, type NodeMapping, type NodeToReplace } from './nodeMapping.ts'
import type { RebuildAction } from './rebuildTools.ts'

export type RebuildOptions = Pick<RebuildAction, 'dropConstraints' | 'useCurrentImages'>

/**
 * The cluster, stack or node to restore. Call `plan` after the user has chosen a replacement for each old
 * node.
 */
export interface RebuildSource {
  readonly nodes: ReadonlyArray<NodeToReplace & { readonly data: string[] }>
  readonly missingSecrets: RebuildProposal['secrets']
  /** The results of `chooseBackup`. */
  readonly choices?: readonly BackupChoice[]
  plan(mapping: NodeMapping, options: RebuildOptions): Promise<RebuildPlan>
}

export interface RebuildPlan {
  readonly title: string
  readonly intro: string
  readonly consequences: readonly Consequence[]
  readonly risks: DataRisk[]
  /** The published ports that may be SSH ports on the new nodes. */
  readonly sshProblems?: readonly PreflightProblem[]
  readonly steps: readonly Step[]
  /** True if there is nothing to restore, because the original services and objects still exist. */
  readonly hasNoEffect?: boolean
  /** The message to show if every step succeeds. */
  readonly result: string
  /** Messages that the steps add while they run. They are shown after `result`. */
  readonly outcomes?: readonly string[]
  /** The services for which a step has failed so far. Pass this set to `isolateFailures`. */
  readonly failed: ReadonlySet<string>
  readonly offers: ActionPreview['rebuildOffers']
}

/**
 * Returns a wrapper for steps that affect only some services. If a wrapped step fails, the remaining steps
 * for those services are skipped. The other services are still restored, and the operation fails at the
 * end.
 */
export function isolateFailures(failed: Set<string>): (services: readonly string[], step: Step) => Step {
  return (services, step) => ({
    ...step,
    async *run(tools, signal) {
      if (services.length > 0 && services.every((name) => failed.has(name)))
        return { state: 'skipped', detail: `An earlier step for ${formatList(services)} failed` }
      try {
        return yield* step.run(tools, signal)
      } catch (thrown) {
        if (signal.aborted) return { state: 'stopped' }
        for (const name of services) failed.add(name)
        const error = thrown instanceof AppError ? thrown : toAppError(thrown, 'The restore')
        return { state: 'failed', detail: error.message, error }
      }
    },
  })
}

export const describeIncomplete = (failed: ReadonlySet<string>): string =>
  `The restore is incomplete${failed.size === 0 ? '' : ` for ${formatList([...failed], 12)}`}. Run it again to continue`

/** Builds a preview item that lists the names. Returns an empty array if there are no names. */
export const describeList = (
  tone: Consequence['tone'],
  label: string,
  names: readonly string[],
  detail = '',
): Consequence[] =>
  names.length === 0 ? [] : [consequence(tone, `${label}: ${formatList(names, 12)}.`, detail)]

export function describePlacement(before: RawSpec, after: RawSpec): Consequence[] {
  const [from, to] = [before, after].map((spec) => placementOf(spec).join(', ') || 'none')
  return from === to
    ? []
    : [consequence('busy', `${after.Name}’s constraints will change.`, `Before: ${from}. After: ${to}.`)]
}
