// Helpers for access tokens. Anyone with the browser host's token has root access to every connected cluster.
import { createHash, randomBytes, timingSafeEqual } from 'node:crypto'

/** 256 random bits, safe to use in a header, a WebSocket subprotocol and a URL. */
export const generateToken = (): string => randomBytes(32).toString('base64url')

/** Characters that need no escaping in a header, a WebSocket subprotocol or a URL. */
export const tokenPattern = /^[A-Za-z0-9._~-]{1,256}$/

/** Compares in constant time, even if the lengths differ. */
export function tokensMatch(given: string, expected: string): boolean {
  return timingSafeEqual(digest(given), digest(expected))
}

const digest = (text: string): Buffer => createHash('sha256').update(text).digest()

export function parseBearerToken(header: string | undefined): string | null {
  return /^Bearer +(\S+)$/i.exec(header ?? '')?.[1] ?? null
}
