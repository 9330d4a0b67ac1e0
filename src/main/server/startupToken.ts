// Loads the browser host's startup token, and decides whether it may be printed.
import { readPrivateFile } from '#core/platform/privateFile.ts'
import { generateToken, tokenPattern } from '../features/accessTokens/index.ts'
import type { HeadlessOptions } from './serveOptions.ts'

/** `tokenFile` is null if the token is not stored in a file. */
interface StartupToken {
  readonly token: string
  readonly tokenFile: string | null
}

export function loadStartupToken(
  { token, tokenFile }: Pick<HeadlessOptions, 'token' | 'tokenFile'>,
  env: NodeJS.ProcessEnv,
): StartupToken {
  if (token !== null) return { token, tokenFile: null }
  const file = { option: '--token-file', credential: 'swarmdeck.token', generate: generateToken }
  const stored = readPrivateFile(file, tokenFile, env)
  if (stored === null) return { token: generateToken(), tokenFile: null }
  if (!tokenPattern.test(stored.text))
    throw new Error(
      `${stored.path} does not contain a valid token. Use up to 256 characters: letters, digits, periods, underscores, tildes or hyphens.`,
    )
  return { token: stored.text, tokenFile: stored.path }
}

export const toSignInUrl = (address: string, token: string): string => `${address}#token=${token}`

/**
 * A token that is stored in a file is printed only to a terminal. Redirected output could end up in the
 * system journal, which other users can read.
 */
export const formatReadyMessage = (
  address: string,
  { token, tokenFile }: StartupToken,
  isTerminal: boolean,
): string =>
  tokenFile === null || isTerminal
    ? `Swarmdeck is ready at ${toSignInUrl(address, token)}`
    : `Swarmdeck is ready at ${address}, with the token in ${tokenFile}`
