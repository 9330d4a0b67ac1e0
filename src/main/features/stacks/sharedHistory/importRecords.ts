// Copies a stack's records into the local history.
import { toShareableAddress } from '#core/git/gitAddress.ts'
import type { StackStores } from '../revisions/revisionImportExport.ts'
import { revisionDocument, type RevisionDocument, type StoredRevision } from '../revisions/revisionTable.ts'
import { recordContent, sharedValues, unpack, type SharedValues, type SwarmRecord } from './recordFormat.ts'
import { restorePrivateLines } from './restorePrivateLines.ts'

export interface StackRecords {
  readonly swarmId: string
  readonly stack: string
  /** Oldest first. */
  readonly records: readonly SwarmRecord[]
  readonly values: readonly SwarmRecord[]
  readonly isLocked: boolean
  /** On the manager's clock. */
  readonly nowMs: number
}

/** A stack has at most eight records. The limit keeps a flood of records from replacing the local history. */
const MAX_IMPORTED_RECORDS = 10
/** A saved edit holds no lock, so only its age shows that its author will not report an outcome. */
export const ABANDONED_AFTER_MS = 15 * 60_000
const unreported = { outcome: 'detached', detail: 'Its author has not reported the result' } as const

/** Returns true if the local history changed. */
export async function importRecords(
  { swarmId, stack, records, values, isLocked, nowMs }: StackRecords,
  { revisions, variables }: StackStores,
  signal: AbortSignal,
): Promise<boolean> {
  const local = revisions.listAll(swarmId, stack)
  const incoming: StoredRevision[] = []
  for (const record of records.slice(-MAX_IMPORTED_RECORDS)) {
    const { config, format: _, repeatedAtMs, restoredAtMs, revertedAtMs, ...labels } = record
    const { id } = labels
    const known = local.find(({ revision }) => revision.id === id)
    // The ID of another stack's revision would give access to that revision's variables.
    if (known === undefined && revisions.get(id) !== null) continue
    let document = known?.document
    if (document === undefined || variables.get(id, document.variables) === null) {
      const content = unpack(recordContent, record)
      const shared =
        unpack(
          sharedValues,
          values.find((each) => each.id === id),
        ) ?? content?.values
      // Store the variables first, because a rule may deploy the revision as soon as it exists.
      if (shared !== undefined) await variables.saveShared(id, shared.env)
      if (document === undefined && content !== undefined && shared !== undefined) {
        const received = toLocalDocument(content.document, shared, local)
        const earlier = [...incoming.toReversed(), ...local].flatMap((each) => each.document.source.files)
        document = received && (await restorePrivateLines(received, shared, earlier, signal))
      }
    }
    const isActive = document?.plan ? isLocked : nowMs - config.updatedAtMs < ABANDONED_AFTER_MS
    const isAbandoned = labels.outcome === 'running' && !isActive
    incoming.push({
      revision: {
        ...labels,
        ...(isAbandoned && unreported),
        who: labels.author,
        created: 0,
        updated: 0,
        removed: 0,
        ...(document === undefined && { filesUnavailable: true }),
      },
      document: document ?? NO_DOCUMENT,
      stamps: { repeatedAtMs, restoredAtMs, revertedAtMs },
    })
  }
  for (const { revision, isImported } of local)
    if (isImported && revision.outcome === 'running' && !records.some(({ id }) => id === revision.id))
      revisions.settle(revision.id, unreported.outcome, unreported.detail)
  const dropped = revisions.merge(swarmId, stack, incoming)
  for (const id of dropped ?? []) variables.forget(id)
  return dropped !== null
}

const NO_DOCUMENT: RevisionDocument = {
  source: { files: [{ path: '-', text: '', encoding: 'utf8' }], compose: ['-'], env: {}, profiles: [] },
  secretFiles: [],
  variables: [],
  plan: null,
  digests: {},
  images: {},
  created: 0,
  updated: 0,
  removed: 0,
}

function toLocalDocument(
  document: RevisionDocument,
  { envFiles, variables, withheld }: SharedValues,
  local: readonly StoredRevision[],
): RevisionDocument | undefined {
  const { git, template, variablesOf: _, ...source } = document.source
  const knownAddresses = local.flatMap(({ document: { source: each } }) =>
    [each.git?.url, each.template?.catalogue].flatMap((url) => url ?? []),
  )
  // A record gets a local folder, or the credentials in a URL, only if this stack already uses them here.
  const resolve = (url: string): string => {
    const shareable = toShareableAddress(url)
    return knownAddresses.find((each) => toShareableAddress(each) === shareable) ?? shareable
  }
  const now = new Date().toISOString()
  return revisionDocument.safeParse({
    ...document,
    variables,
    withheld,
    source: {
      ...source,
      env: {},
      files: [...source.files, ...envFiles],
      git: git && {
        ...git,
        url: resolve(git.url),
        // A time in the future would make each later commit look like a rollback, and be deployed again and again.
        readAt: git.readAt !== undefined && git.readAt > now ? now : git.readAt,
      },
      template: template && { ...template, catalogue: resolve(template.catalogue) },
    },
  }).data
}
