// Loads the files that the editor starts with: the last deployed files, or an export of the running services.
import { queryOptions } from '@tanstack/react-query'
import type { Client } from '#shared/contract/index.ts'
import type { StackRevision, StackSource } from '#shared/model/swarm/stack.ts'
import { keys } from '#api/queries.ts'

export interface StartingSource {
  readonly source: StackSource
  /** The revision that the files come from. Null if they were generated from the running services. */
  readonly revision: StackRevision | null
  /** The newest revision, if the files were generated because only its author has them. */
  readonly unavailable?: StackRevision | undefined
  /** Changes when the stack's files change: the revision's ID, or a hash of the generated files. */
  readonly version: string
  /** Notes about service settings that could not be expressed in the generated files. */
  readonly notes: readonly string[]
}

export const revisionsQuery = (client: Client, connectionId: string, stack: string) =>
  queryOptions({
    queryKey: ['c', connectionId, 'revisions', stack],
    queryFn: ({ signal }) => client.stacks.revisions({ connectionId, stack }, { signal }),
    staleTime: 0,
    retry: false,
  })

export const revisionQuery = (client: Client, connectionId: string, stack: string, revision: string) =>
  queryOptions({
    queryKey: [...keys.stack(connectionId, stack), 'revision', revision],
    queryFn: ({ signal }) => client.stacks.revision({ connectionId, stack, revision }, { signal }),
    staleTime: Infinity,
    retry: false,
  })

/** @param triggers the files are read again if one of these values changes */
export const startingSourceQuery = (
  client: Client,
  connectionId: string,
  stack: string,
  triggers: readonly unknown[] = [],
) =>
  queryOptions({
    queryKey: [...keys.stack(connectionId, stack), 'startingSource', ...triggers],
    queryFn: ({ signal }) => loadStartingSource(client, connectionId, stack, signal),
    staleTime: 0,
    gcTime: 0,
    refetchOnWindowFocus: false,
    retry: false,
  })

export async function loadStartingSource(
  client: Client,
  connectionId: string,
  stack: string,
  signal: AbortSignal,
): Promise<StartingSource> {
  const [newest] = await client.stacks.revisions({ connectionId, stack }, { signal })
  if (newest !== undefined && !newest.filesUnavailable) {
    const { source, revision } = await client.stacks.revision(
      { connectionId, stack, revision: newest.id },
      { signal },
    )
    return { source, revision, version: revision.id, notes: [] }
  }
  const { source, notes } = await client.stacks.export({ connectionId, stack }, { signal })
  return { source, revision: null, unavailable: newest, version: hashFiles(source), notes }
}

function hashFiles({ files }: StackSource): string {
  let hash = 5381
  for (const { text } of files)
    for (let index = 0; index < text.length; index += 1) hash = (hash * 33 + text.charCodeAt(index)) | 0
  return String(hash)
}
