// Describes the task, volume or host folder that the Files pane shows, and the queries that read it.
import { queryOptions } from '@tanstack/react-query'
import type { Client } from '#shared/contract/index.ts'
import type { FileLocation } from '#shared/model/containers/containerFile.ts'
import { keys } from '#api/queries.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'

export interface FileScope {
  readonly connectionId: string
  readonly location: FileLocation
}

export interface FileSource {
  readonly scope: FileScope
  /** For example, `web.1` or `shop_data on node2`. */
  readonly name: string
  readonly node: SwarmNode | null
  /** The URL that shows these files. It also identifies their draft, so it must outlive a task. */
  readonly pageUrl: string
  readonly uploadDisabledReason?: string | null
}

export const getNodeId = ({ location }: FileScope): string | null =>
  location.kind === 'task' ? null : location.node

export const foldersKey = ({ connectionId, location }: FileScope) =>
  [...keys.connection(connectionId), 'files', location] as const

export const folderQuery = (client: Client, scope: FileScope, path: string) =>
  queryOptions({
    queryKey: [...foldersKey(scope), path],
    queryFn: ({ signal }) => client.files.list({ ...scope, path }, { signal }),
    staleTime: 0,
    retry: false,
  })

/** The key is outside `keys.connection`, so that a reconnect does not repeat this audited read. */
export const contentQuery = (client: Client, scope: FileScope, path: string) =>
  queryOptions({
    queryKey: ['fileContent', scope, path],
    queryFn: ({ signal }) => client.files.read({ ...scope, path }, { signal }),
    gcTime: 0,
    retry: false,
  })

export const warningQuery = (client: Client, scope: FileScope, path: string) =>
  queryOptions({
    queryKey: [...keys.connection(scope.connectionId), 'fileWarning', scope.location, path],
    queryFn: ({ signal }) => client.files.warning({ ...scope, path }, { signal }),
    gcTime: 0,
    retry: false,
  })
