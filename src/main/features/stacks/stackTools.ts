// The stores and lookups that stack actions depend on.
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
  /** Services that an autoscaling rule manages. */
  readonly scaledByLoad: (connectionId: string) => ScaledByLoad
  readonly lastLocation: (connectionId: string, serviceId: string) => LastLocation | null
  readonly git: GitDeps
  /** Queries the nodes for a stack's volumes and ports. Never throws. */
  readonly nodes: (
    connectionId: string,
    stack: string,
    wish: NodeWish,
    signal: AbortSignal,
  ) => Promise<SeenNodes>
}

/** Variables may contain passwords, so they are stored encrypted. */
export interface KeptVariables {
  keep(revisionId: string, env: Readonly<Record<string, string>>): Promise<void>
  forget(revisionId: string): void
  /** Returns null if the revision had variables but their values are lost. */
  kept(revisionId: string, names: readonly string[]): Readonly<Record<string, string>> | null
}

/** Fingerprints are encrypted alongside a revision's variables, and deleted with them. */
export interface KeptMarks {
  /** Merges with the revision's existing fingerprints. */
  keep(revisionId: string, marks: SecretMarks): Promise<void>
  /** Returns an empty object if none are stored. */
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

/** Newer revisions take precedence, because a service's credentials can change. A secret's value cannot. */
export const marksOf = (history: readonly KeptRevision[], marks: KeptMarks): SecretMarks =>
  Object.fromEntries(history.toReversed().flatMap(({ revision }) => Object.entries(marks.kept(revision.id))))
