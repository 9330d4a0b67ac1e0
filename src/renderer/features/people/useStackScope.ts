// The stacks that the current token is limited to, and the pages that such a token can open.
import { matchPath } from 'react-router'
import type { Connection } from '../../../shared/model/connection.ts'
import { allStacksRequiredMessage } from '../../../shared/access/stackScope.ts'
import { useConnections } from '../../api/cluster.ts'

/** Null means all stacks. A token has the same stacks in each of its clusters. */
export const useStackScope = (): readonly string[] | null =>
  useConnections().list?.[0]?.connection.stacks ?? null

/** Why cluster-wide controls are disabled for this token, or null if they are not. */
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

/** Stack-scoped tokens can open only the cluster pages in `allowedRoutes`. */
export const canOpenPage = ({ stacks }: Pick<Connection, 'stacks'>, page: string): boolean =>
  stacks === undefined ||
  (!deniedSubroutes.test(page) &&
    allowedRoutes.some((each) => matchPath(`/c/:id/${each}`, page.replace(/\?.*/, '')) !== null))
