// An access token can be limited to certain stacks. This module returns those stacks and the pages that the
// token can open.
import { matchPath } from 'react-router'
import type { Connection } from '#shared/model/connection.ts'
import { allStacksRequiredMessage } from '#shared/access/stackScope.ts'
import { useConnections } from './clusterHooks.ts'
import { matchClusterPage } from './clusterPages.ts'

/**
 * Returns the stacks that the token is limited to, or null if there is no limit. The same limit applies in
 * every cluster.
 */
export const useStackScope = (): readonly string[] | null =>
  useConnections().list?.[0]?.connection.stacks ?? null

/** Returns why cluster-wide controls are disabled for a stack-scoped token. Returns null for other tokens. */
export const useStacksBlock = (): string | null =>
  useStackScope() === null ? null : allStacksRequiredMessage

export const canOpenPage = ({ stacks }: Pick<Connection, 'stacks'>, url: string): boolean =>
  stacks === undefined ||
  matchPath('/c/:connectionId', url) !== null ||
  matchClusterPage(url)?.page.allowsStackScope === true
