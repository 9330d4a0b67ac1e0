// What actions on stacks may use: plans that are held, what was deployed before, and the variables given then.
import { z } from 'zod'
import { owners, type Secrets } from '../../core/store/secrets.ts'
import type { ImageUses } from '../../core/store/imageUses.ts'
import type { LastLocation } from '../services/index.ts'
import type { GitDeps } from '../../core/git/cloneGit.ts'
import type { HeldPlans } from './heldPlans.ts'
import type { NodeWish, SeenNodes } from './lookAtNodes.ts'
import type { ScaledByLoad } from './presentReplicas.ts'
import type { KeptRevision, RevisionTable } from './revisionTable.ts'
import type { SecretMarks } from './secretMarks.ts'

export interface StackTools {
  readonly plans: HeldPlans
  readonly revisions: RevisionTable
  readonly variables: KeptVariables
  readonly marks: KeptMarks
  readonly images: Pick<ImageUses, 'of'>
  /** Services whose replicas a rule keeps within their load. */
  readonly scaledByLoad: (connectionId: string) => ScaledByLoad
  readonly lastLocation: (connectionId: string, serviceId: string) => LastLocation | null
  /** For the repositories that stacks come from. */
  readonly git: GitDeps
  /** What only the nodes know of the volumes and ports of a stack; never fails. */
  readonly nodes: (
    connectionId: string,
    stack: string,
    wish: NodeWish,
    signal: AbortSignal,
  ) => Promise<SeenNodes>
}

/** Variables that were given beside the files: they may be passwords, so they are sealed as those are. */
export interface KeptVariables {
  keep(revisionId: string, env: Readonly<Record<string, string>>): Promise<void>
  forget(revisionId: string): void
  /** Null where there were some and they are no longer known. */
  kept(revisionId: string, names: readonly string[]): Readonly<Record<string, string>> | null
}

/** What tells whether a secret changed since a revision was deployed; sealed beside its variables and forgotten with them. */
export interface KeptMarks {
  /** Besides those that it has. */
  keep(revisionId: string, marks: SecretMarks): Promise<void>
  /** Empty where none are known (any more). */
  kept(revisionId: string): SecretMarks
}

const texts = z.record(z.string(), z.string())

export const keptVariables = (secrets: Pick<Secrets, 'keep' | 'one' | 'forgetAll'>): KeptVariables => ({
  keep: async (revisionId, given) => {
    if (Object.keys(given).length > 0)
      await secrets.keep(owners.revision(revisionId), 0, JSON.stringify(given))
  },
  forget: (revisionId) => secrets.forgetAll(owners.revision(revisionId)),
  kept: (revisionId, names) => {
    if (names.length === 0) return {}
    const text = secrets.one(owners.revision(revisionId))
    return text === null ? null : texts.parse(JSON.parse(text))
  },
})

const marksHop = 1

export function keptMarks(secrets: Pick<Secrets, 'keep' | 'one'>): KeptMarks {
  const kept = (revisionId: string): SecretMarks => {
    const text = secrets.one(owners.revision(revisionId), marksHop)
    return text === null ? {} : texts.parse(JSON.parse(text))
  }
  return {
    kept,
    keep: async (revisionId, marks) => {
      if (Object.keys(marks).length === 0) return
      const all = { ...kept(revisionId), ...marks }
      await secrets.keep(owners.revision(revisionId), marksHop, JSON.stringify(all))
    },
  }
}

/** All that revisions tell. The newest comes last: a service may get another login, where a secret never gets another value. */
export const marksOf = (history: readonly KeptRevision[], marks: KeptMarks): SecretMarks =>
  Object.fromEntries(history.toReversed().flatMap(({ revision }) => Object.entries(marks.kept(revision.id))))
