// The stores and lookups that stack actions depend on.
import { z } from 'zod'
import { owners, type Secrets } from '../../core/store/secrets.ts'
import type { ImageUses } from '../../core/store/imageUsageStore.ts'
import type { LastLocation, ShareProfiles } from '../storage/index.ts'
import type { GitDeps } from '../../core/git/runGit.ts'
import type { PendingPlans } from './plan/pendingPlans.ts'
import type { NodeQuery, NodeInspection } from './plan/inspectNodes.ts'
import type { AutoscaledServices } from './plan/autoscaledReplicas.ts'
import type { StoredRevision, RevisionTable } from './revisions/revisionTable.ts'
import type { SecretFingerprints } from './revisions/secretFingerprints.ts'
import type { Host } from '../../core/hosts/host.ts'
import type { SharedHistory } from './sharedHistory/sharedHistory.ts'

export interface StackTools {
  readonly plans: PendingPlans
  readonly revisions: RevisionTable
  readonly history: SharedHistory
  readonly variables: VariableStore
  readonly marks: FingerprintStore
  readonly images: Pick<ImageUses, 'list'>
  /** Services that an autoscaling rule manages. */
  readonly scaledByLoad: (connectionId: string) => AutoscaledServices
  readonly lastLocation: (connectionId: string, serviceId: string) => LastLocation | null
  /** Free bytes by node ID. */
  readonly freeDisk: (connectionId: string, signal: AbortSignal) => Promise<ReadonlyMap<string, number>>
  readonly git: GitDeps
  readonly shares: Pick<ShareProfiles, 'list'>
  readonly nodeHost: (connectionId: string, nodeId: string, signal: AbortSignal) => Promise<Host>
  /** Queries the nodes for a stack's volumes and ports. Never throws. */
  readonly nodes: (
    connectionId: string,
    stack: string,
    query: NodeQuery,
    signal: AbortSignal,
  ) => Promise<NodeInspection>
}

/** Variables may contain passwords, so they are stored encrypted. */
export interface VariableStore {
  save(revisionId: string, env: Readonly<Record<string, string>>): Promise<void>
  /** Saves the values from a record in the swarm. They may be incomplete, so they never replace those of `save`. */
  saveShared(revisionId: string, env: Readonly<Record<string, string>>): Promise<void>
  forget(revisionId: string): void
  /** Whether the revision has variable values that survive a restart of Swarmdeck. */
  isSaved(revisionId: string): boolean
  /** Returns the available values, even if some are lost. */
  getKnown(revisionId: string): Readonly<Record<string, string>>
  /** Returns null if the value of any variable is lost. */
  get(revisionId: string, names: readonly string[]): Readonly<Record<string, string>> | null
}

/** Stores the fingerprints of a revision's secrets, encrypted. `VariableStore.forget` deletes them too. */
export interface FingerprintStore {
  /** Adds the fingerprints to any that the revision already has. */
  save(revisionId: string, marks: SecretFingerprints): Promise<void>
  /** Returns an empty object if none are stored. */
  get(revisionId: string): SecretFingerprints
}

const stringMap = z.record(z.string(), z.string())

const FINGERPRINTS_SLOT = 1
const SHARED_VARIABLES_SLOT = 2

export function createVariableStore(
  secrets: Pick<Secrets, 'save' | 'get' | 'forgetAll' | 'isSaved'>,
): VariableStore {
  const read = (revisionId: string, slot: number): Record<string, string> | null => {
    const text = secrets.get(owners.revision(revisionId), slot)
    return text === null ? null : stringMap.parse(JSON.parse(text))
  }
  const readShared = (revisionId: string) => read(revisionId, SHARED_VARIABLES_SLOT) ?? {}
  return {
    save: async (revisionId, env) => {
      if (Object.keys(env).length > 0) await secrets.save(owners.revision(revisionId), 0, JSON.stringify(env))
    },
    saveShared: async (revisionId, env) => {
      if (Object.keys(env).length > Object.keys(readShared(revisionId)).length)
        await secrets.save(owners.revision(revisionId), SHARED_VARIABLES_SLOT, JSON.stringify(env))
    },
    forget: (revisionId) => secrets.forgetAll(owners.revision(revisionId)),
    isSaved: (revisionId) =>
      [0, SHARED_VARIABLES_SLOT].some((slot) => secrets.isSaved(owners.revision(revisionId), slot)),
    getKnown: (revisionId) => read(revisionId, 0) ?? readShared(revisionId),
    get: (revisionId, names) => {
      if (names.length === 0) return {}
      const shared = readShared(revisionId)
      return read(revisionId, 0) ?? (names.every((name) => Object.hasOwn(shared, name)) ? shared : null)
    },
  }
}

export function createFingerprintStore(secrets: Pick<Secrets, 'save' | 'get'>): FingerprintStore {
  const get = (revisionId: string): SecretFingerprints => {
    const text = secrets.get(owners.revision(revisionId), FINGERPRINTS_SLOT)
    return text === null ? {} : stringMap.parse(JSON.parse(text))
  }
  return {
    get,
    save: async (revisionId, marks) => {
      if (Object.keys(marks).length === 0) return
      const all = { ...get(revisionId), ...marks }
      await secrets.save(owners.revision(revisionId), FINGERPRINTS_SLOT, JSON.stringify(all))
    },
  }
}

/** Merges the fingerprints of all revisions. Newer revisions take precedence. */
export const collectFingerprints = (
  history: readonly StoredRevision[],
  marks: FingerprintStore,
): SecretFingerprints =>
  Object.fromEntries(history.toReversed().flatMap(({ revision }) => Object.entries(marks.get(revision.id))))
