// Defines the restore plan for a cluster, stack or node, with helpers that build its steps and preview.
import type { RebuildProposal } from '../../../shared/contract/rebuild.ts'
import { AppError } from '../../../shared/errors.ts'
import type { DataRisk } from '../../../shared/model/dataRisk.ts'
import type { Consequence } from '../../../shared/model/operation.ts'
import { consequence, formatList } from '../../core/actions/previewText.ts'
import type { Step } from '../../core/actions/steps.ts'
import { toAppError } from '../../core/docker/toAppError.ts'
import type { RawSpec } from '../../core/state/read/rawService.ts'
import type { BackupChoice } from '../backups/index.ts'
import { placementOf, type NodeMapping, type OldNode } from './nodeMapping.ts'

/**
 * The cluster, stack or node to restore. Call `plan` after the user has chosen a replacement for each old
 * node.
 */
export interface RebuildSource {
  readonly nodes: ReadonlyArray<OldNode & { readonly data: string[] }>
  readonly missingSecrets: RebuildProposal['secrets']
  /** The results of `chooseBackup`. */
  readonly choices?: readonly BackupChoice[]
  plan(mapping: NodeMapping): Promise<RebuildPlan>
}

export interface RebuildPlan {
  readonly title: string
  readonly intro: string
  readonly consequences: readonly Consequence[]
  readonly risks: DataRisk[]
  readonly steps: readonly Step[]
  /** True if there is nothing to restore, because the original services and objects still exist. */
  readonly hasNoEffect?: boolean
  /** The message to show if every step succeeds. */
  readonly result: string
  /** Messages that the steps add while they run. They are shown after `result`. */
  readonly outcomes?: readonly string[]
}

/**
 * Returns a wrapper for steps that affect only some services. If a wrapped step fails, the remaining steps
 * for those services are skipped. The other services are still restored, and the operation fails at the
 * end.
 */
export function isolateFailures(): (services: readonly string[], step: Step) => Step {
  const failed = new Set<string>()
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

export const formatTime = (iso: string): string => `${iso.slice(0, 16).replace('T', ' ')} UTC`
