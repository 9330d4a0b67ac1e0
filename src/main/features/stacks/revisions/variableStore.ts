// Stores the variables and secret fingerprints of revisions, encrypted.
import { z } from 'zod'
import { owners, type Secrets } from '#core/store/secrets.ts'
import type { StoredRevision } from './revisionTable.ts'
import type { SecretFingerprints } from '../model/secretFingerprints.ts'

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
