// Applies the user's changes to the addresses of a project's services.
import { compare, hash } from 'bcryptjs'
import { listAddresses, noAddress, type AppAddress } from '#shared/apps/appAddress.ts'
import { readRoute, type DomainChanges } from '#shared/compose/projectDomains.ts'
import { readProjectRecord, type ProjectRoutes } from '#shared/compose/projectRecord.ts'
import { AppError } from '#shared/errors.ts'
import { optionFix } from '#shared/fix.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { scopedName } from '#core/compose/convert/conversionContext.ts'

/** `login` is `user:hash`, or empty for a public address. */
export type ProjectAddress = ProjectRoutes[string] & AppAddress & { readonly login: string }
/** By the service's name in the file. */
export type ProjectAddresses = ReadonlyMap<string, ProjectAddress>

const NO_ADDRESS = { ...noAddress, login: '', port: 0, isPortFixed: false, network: '', labels: {} }

/** The labels are the only record of a route's path, login, headers and redirect. */
export const toAddresses = (stack: string, routes: ProjectRoutes): ProjectAddresses =>
  new Map(
    Object.entries(routes).map(([key, route]) => [
      key,
      { ...NO_ADDRESS, ...readRoute(scopedName(stack, key), route.labels), ...route },
    ]),
  )

export const toRoutes = (addresses: ProjectAddresses): ProjectRoutes =>
  Object.fromEntries(
    [...addresses].map(([key, { domains, port, isPortFixed, network, labels }]) => [
      key,
      { domains, port, isPortFixed, network, labels },
    ]),
  )

/** What a visitor can notice. The port is left out, because it follows the project's files. */
export const describeAccess = (address: Pick<ProjectAddress, keyof AppAddress | 'login'> | null = null) =>
  address &&
  JSON.stringify([
    listAddresses(address),
    address.login,
    address.redirect,
    Object.entries(address.headers).map(String).toSorted(),
  ])

/** Assigning a domain and path to one service removes them from the others. */
export async function changeAddresses(
  stored: ProjectAddresses,
  changes: DomainChanges,
): Promise<ProjectAddresses> {
  const changed = new Map<string, ProjectAddress>()
  for (const [key, change] of Object.entries(changes))
    changed.set(key, await applyChange(key, stored.get(key) ?? NO_ADDRESS, change))
  const taken = [...changed].flatMap(([key, address]) =>
    changes[key]?.domains ? listAddresses(address) : [],
  )
  const all = [...new Map([...stored, ...changed])].map(([key, address]) => {
    const isTaken = listAddresses(address).map((each) => !changes[key]?.domains && taken.includes(each))
    const domains = address.domains.filter((_, index) => !isTaken[index])
    return [key, { ...address, domains, redirect: address.redirect && domains.length > 1 }] as const
  })
  return new Map(all.filter(([, { domains }]) => domains.length > 0))
}

async function applyChange(
  key: string,
  current: ProjectAddress,
  { password, port, ...change }: DomainChanges[string],
): Promise<ProjectAddress> {
  const { path = current.path, user = current.user, headers = current.headers } = change
  const domains = [...new Set(change.domains ?? current.domains)]
  const refuse = (field: string, message: string) =>
    new AppError('input.invalid', message, {
      field: `domains.${key}.${field}`,
      ...(field === 'password' && { fixes: [optionFix('addressPassword')] }),
    })
  if (domains.length === 0 && change.domains === undefined) throw refuse('domains', `${key} has no domain.`)
  if (domains.length === 0) return NO_ADDRESS
  if (change.redirect && domains.length === 1)
    throw refuse('domains', `${key} needs a second domain to redirect from.`)
  if (password && user === '') throw refuse('user', `Enter a user name for the password of ${key}.`)
  let login = user === current.user ? current.login : ''
  // Each hash has its own salt, so a repeated password would otherwise be a change.
  if (password && !(login !== '' && (await compare(password, login.slice(user.length + 1)))))
    login = `${user}:${await hash(password, 10)}`
  if (user !== '' && login === '') throw refuse('password', `Enter a password for ${user}.`)
  const redirect = change.redirect ?? current.redirect
  return {
    ...current,
    domains,
    path,
    user,
    headers,
    redirect,
    login,
    ...(port && { port, isPortFixed: true }),
  }
}

/** Whether an undo has to restore the addresses, because a rollback keeps them. */
export function haveOtherAddresses(stack: string, before: StackSource, after: StackSource): boolean {
  const describe = (source: StackSource) =>
    new Set(
      [...toAddresses(stack, readProjectRecord(source)?.routes ?? {})].map(
        ([key, address]) => `${key} ${describeAccess(address)} ${address.isPortFixed && address.port}`,
      ),
    )
  return readProjectRecord(before) !== null && describe(before).symmetricDifference(describe(after)).size > 0
}
