// The stacks that the token of this page is for, and the pages that are open to such a token.
import { matchPath } from 'react-router'
import type { Connection } from '../../../shared/model/connection.ts'
import { beyondStacks } from '../../../shared/access/stackParts.ts'
import { useConnections } from '../../api/cluster.ts'

/** null: all. They are the same in each of its clusters. */
export const useOwnStacks = (): readonly string[] | null =>
  useConnections().list?.[0]?.connection.stacks ?? null

/** Why what concerns more than stacks is disabled; null: it is not. */
export const useStacksBlock = (): string | null => (useOwnStacks() === null ? null : beyondStacks)

const open = [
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
const closedAmongThem = /^\/c\/[^/]+\/(?:services\/new$|storage\/(?:\+|%2B))/i

/** Of the pages of a cluster. One that is not listed here is closed to tokens for some stacks. */
export const mayOpen = ({ stacks }: Pick<Connection, 'stacks'>, page: string): boolean =>
  stacks === undefined ||
  (!closedAmongThem.test(page) &&
    open.some((each) => matchPath(`/c/:id/${each}`, page.replace(/\?.*/, '')) !== null))
