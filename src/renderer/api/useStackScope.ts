// An access token can be limited to certain stacks. This module returns those stacks and the pages that the
// token can open.
import { matchPath } from 'react-router'
import type { Connection } from '../../shared/model/connection.ts'
import { allStacksRequiredMessage } from '../../shared/access/stackScope.ts'
import { useConnections } from './clusterHooks.ts'

/**
 * Returns the stacks that the token is limited to, or null if there is no limit. The same limit applies in
 * every cluster.
 */
export const useStackScope = (): readonly string[] | null =>
  useConnections().list?.[0]?.connection.stacks ?? null

/** Returns why cluster-wide controls are disabled for a stack-scoped token. Returns null for other tokens. */
export const useStacksBlock = (): string | null =>
  useStackScope() === null ? null : allStacksRequiredMessage

const allowedRoutes = [
  '',
  'overview',
  'services/*',
  'logs',
  'stacks/*',
  'storage/*',
  'secrets/*',
  'networks/*',
  'activity',
  'alerts',
  'automation',
]
const deniedSubroutes = /^\/c\/[^/]+\/(?:services\/new$|storage\/(?:\+|%2B))/i

export const canOpenPage = ({ stacks }: Pick<Connection, 'stacks'>, page: string): boolean =>
  stacks === undefined ||
  (!deniedSubroutes.test(page) &&
    allowedRoutes.some((each) => matchPath(`/c/:id/${each}`, page.replace(/\?.*/, '')) !== null))
