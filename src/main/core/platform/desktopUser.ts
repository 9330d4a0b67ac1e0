// The desktop app uses the owner's token of the always-on host, so it sends its user's name for the audit log.
import type { IncomingHttpHeaders } from 'node:http'
import { hostname } from 'node:os'

const HEADER = 'swarmdeck-user'

export const toDesktopUserHeaders = (user: string): Record<string, string> => ({
  [HEADER]: Buffer.from(`${user}@${hostname()}`).toString('base64'),
})

/** Returns `user@computer`, or null if the header is missing or has another form. */
export function readDesktopUser(headers: IncomingHttpHeaders): string | null {
  const name = Buffer.from(String(headers[HEADER] ?? ''), 'base64').toString()
  return /^\P{C}{1,64}@\P{C}{1,128}$/u.test(name) ? name : null
}
