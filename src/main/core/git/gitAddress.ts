// Addresses of repositories, as git takes them.
import { unescape } from 'node:querystring'
import { AppError } from '../../../shared/errors.ts'
import { cleanTypedPath, isAbsoluteLocalPath, toPosixPath } from '../../../shared/text/localPath.ts'

/** Null for addresses that take no user name and token. */
export function gitServerOf(url: string): string | null {
  const parsed = /^https?:\/\//i.test(url.trim()) ? URL.parse(url.trim()) : null
  return parsed === null || parsed.username !== '' ? null : parsed.origin
}

/** Whether the address is a folder. It may have been saved on another system. */
export const isLocalRepository = (url: string): boolean => isAbsoluteLocalPath(cleanTypedPath(url))

/** Only what git reaches by itself: https, http, ssh, git, `user@host:path`, or a repository here by its whole path. */
export function checkedAddress(given: string, platform = process.platform): string {
  const url = cleanTypedPath(given)
  const isKnown =
    /^(https?|ssh|git):\/\/[^\s-][^\s]*$/i.test(url) ||
    /^[A-Za-z0-9_.][A-Za-z0-9_.-]*@[A-Za-z0-9][A-Za-z0-9.-]*:(?!:)[^\s]+$/.test(url) ||
    // Except on Windows, Git would take `C:\src` for a path on the SSH host C.
    (isAbsoluteLocalPath(url, platform) && !/[\0\n]/.test(url))
  if (isKnown && !url.includes('::')) return url
  throw new AppError('git.failed', `${shown(url)} is not an address that can be cloned from here.`, {
    hint: 'Use an address that begins with https://, http:// or ssh://, one like git@host:team/stack.git, or a whole path of this machine.',
    field: 'url',
  })
}

/** Without a password that may stand in the address. */
export const shown = (url: string): string => url.replace(/\/\/[^/@\s]*@/, '//…@')

export interface RepositoryAt {
  /** Of its server's pages and API, as in `https://github.com`; null for a folder of this machine. */
  readonly origin: string | null
  /** As in `shop/web`. */
  readonly path: string
  /** `USER:TOKEN` where the address holds one. */
  readonly login: string | null
}

export function repositoryAt(given: string): RepositoryAt {
  const url = isLocalRepository(given)
    ? null
    : URL.parse(given.trim().replace(/^([^/@:]+@[^/:]+):\/?/, 'ssh://$1/'))
  const path = (url?.pathname ?? toPosixPath(given, process.platform))
    .replace(/^\/+/, '')
    .replace(/(?:\/?\.git)?\/*$/, '')
  if (url === null) return { origin: null, path, login: null }
  if (!url.protocol.startsWith('http')) return { origin: `https://${url.hostname}`, path, login: null }
  const token = url.password || url.username
  return { origin: url.origin, path, login: token === '' ? null : unescape(`${url.username}:${token}`) }
}
