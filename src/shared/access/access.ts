// What a token of the browser host may do: its role, and the clusters and stacks that it is for. Each call says what it needs in
// its definition (`contract/define.ts`), and is checked in one place, for pages and scripts alike (`rpc/dispatch.ts`).
import { z } from 'zod'
import { AppError } from '../errors.ts'
import type { OwnStacks } from './stackParts.ts'

/** The later one may do all that the earlier may. */
export const role = z.enum(['viewer', 'operator', 'admin'])
export type Role = z.infer<typeof role>

export interface Need {
  /** Left out: viewers may read, operators may change. */
  readonly role?: Role
  /** The ids of clusters; `all`: what all clusters share, or the program itself. Left out: the one of `connectionId`, else `all`. */
  readonly clusters?: 'all' | 'none' | readonly string[]
}

/** Things that calls name by their own id alone. */
export type Thing = 'operation' | 'terminal' | 'forward' | 'rule' | 'alert' | 'revision'
/** What it takes to use all of these things; those that are not there need nothing. */
export type Find = (thing: Thing, ids: readonly (string | number)[]) => Need

export interface Access {
  /** Of the token. */
  readonly id: string
  readonly role: Role
  /** null: all, also those that are added later. */
  readonly clusters: ReadonlySet<string> | null
  /** null: all, and what belongs to no stack. */
  readonly stacks: OwnStacks | null
  readonly find: Find
}

export const mayAct = (has: Role, needed: Role): boolean =>
  role.options.indexOf(has) >= role.options.indexOf(needed)

export const highestRole = (roles: readonly Role[]): Role =>
  role.options.findLast((each) => roles.includes(each)) ?? 'viewer'

export const maySee = ({ clusters }: Pick<Access, 'clusters'>, connectionId: string | null): boolean =>
  clusters === null || (connectionId !== null && clusters.has(connectionId))

/** As a disabled control says it, too. */
export const roleNeeded = (needed: Role): string =>
  needed === 'admin' ? 'This needs the role Admin' : 'This needs the role Operator or Admin'

/** @throws AppError `access.denied`; `connection.notFound` for a cluster that the token does not show */
export function admit({ role: needed = 'viewer', clusters = 'all' }: Need, access: Access): void {
  if (!mayAct(access.role, needed))
    throw new AppError('access.denied', `${roleNeeded(needed)}.`, { details: { role: needed } })
  if (access.clusters === null || clusters === 'none') return
  if (clusters === 'all')
    throw new AppError('access.denied', 'This concerns all clusters, and your token is for some of them.')
  if (!clusters.every((id) => maySee(access, id)))
    throw new AppError('connection.notFound', 'There is no such connection.')
}
