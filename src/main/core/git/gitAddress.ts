// Parses and validates Git repository URLs.
import { unescape } from 'node:querystring'
import { AppError } from '#shared/errors.ts'
import { cleanTypedPath, isAbsoluteLocalPath, toPosixPath } from '#shared/text/localPath.ts'

/** The origin of an HTTP(S) URL. Null for other protocols and for URLs that already contain credentials. */
export function gitServerOf(url: string): string | null {
  const parsed = /^https?:\/\//i.test(url.trim()) ? URL.parse(url.trim()) : null
  return parsed === null || parsed.username !== '' ? null : parsed.origin
}

/** Whether the address is an absolute local path, in either POSIX or Windows syntax. */
export const isLocalRepository = (url: string): boolean => isAbsoluteLocalPath(cleanTypedPath(url))

/** Compares the text only. `..` is not resolved, because it leads elsewhere after a symbolic link. */
export function isSameLocalRepository(a: string, b: string): boolean {
  const normalize = (url: string) => toPosixPath(cleanTypedPath(url), process.platform).replace(/\/$/, '')
  return normalize(a) === normalize(b)
}

export const localRepositoryError = (url: string): AppError =>
  new AppError(
    'access.denied',
    `An admin must deploy from ${url} first, because it is a folder on the computer that runs Swarmdeck.`,
    {
      hint: 'Deploy from this folder once as an admin of all clusters, or use the URL of a Git server.',
      field: 'url',
      details: { role: 'admin' },
    },
  )

/**
 * Accepts only Git's built-in transports: https, http, ssh, git, `user@host:path`, or an absolute local path.
 */
export function validateGitAddress(input: string, platform = process.platform): string {
  const url = cleanTypedPath(input)
  const isSupported =
    /^(https?|ssh|git):\/\/[^\s-][^\s]*$/i.test(url) ||
    /^[A-Za-z0-9_.][A-Za-z0-9_.-]*@[A-Za-z0-9][A-Za-z0-9.-]*:(?!:)[^\s]+$/.test(url) ||
    // Accept `C:\src` only on Windows. Elsewhere, Git would treat C as an SSH host.
    (isAbsoluteLocalPath(url, platform) && !/[\0\n]/.test(url))
  if (isSupported && !url.includes('::')) return url
  if (url.startsWith(FOREIGN_FOLDER_PREFIX))
    throw new AppError(
      'git.failed',
      `${url.slice(FOREIGN_FOLDER_PREFIX.length)} is a folder on the computer that deployed this stack.`,
      {
        hint: 'Push the repository to a Git server, and change the stack’s source to that address.',
        field: 'url',
      },
    )
  throw new AppError('git.failed', `${redactUrl(url)} is not an address that Swarmdeck can clone.`, {
    hint: 'Use a URL that starts with https://, http:// or ssh://, an address like git@host:team/stack.git, or an absolute path on this computer.',
    field: 'url',
  })
}

const FOREIGN_FOLDER_PREFIX = 'folder::'

/**
 * Returns an address that grants no access in another installation. A URL loses its credentials, and a local path
 * gets a prefix that `validateGitAddress` refuses.
 */
export const toShareableAddress = (url: string): string =>
  isLocalRepository(url)
    ? FOREIGN_FOLDER_PREFIX + url
    : cleanTypedPath(url)
        .replace(/^(https?:\/\/)[^/]*@/i, '$1')
        .replace(/^(\w+:\/\/[^/:]*):[^/]*@/, '$1@')

/** Hides any credentials in the URL. */
export const redactUrl = (url: string): string => url.replace(/\/\/[^/@\s]*@/, '//…@')

export interface ParsedRepositoryUrl {
  /** The server's web and API origin, such as `https://github.com`. Null for a local folder. */
  readonly origin: string | null
  /** For example, `shop/web`. */
  readonly path: string
  /** `USER:TOKEN`, if the URL contains credentials. */
  readonly login: string | null
}

export function parseRepositoryUrl(input: string): ParsedRepositoryUrl {
  const url = isLocalRepository(input)
    ? null
    : URL.parse(input.trim().replace(/^([^/@:]+@[^/:]+):\/?/, 'ssh://$1/'))
  const path = (url?.pathname ?? toPosixPath(input, process.platform))
    .replace(/^\/+/, '')
    .replace(/(?:\/?\.git)?\/*$/, '')
  if (url === null) return { origin: null, path, login: null }
  if (!url.protocol.startsWith('http')) return { origin: `https://${url.hostname}`, path, login: null }
  const token = url.password || url.username
  return { origin: url.origin, path, login: token === '' ? null : unescape(`${url.username}:${token}`) }
}
