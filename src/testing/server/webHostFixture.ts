// Starts the browser host for tests and sends requests to it.
import { z } from 'zod'
import type { Handlers } from '#shared/contract/index.ts'
import { startWebHost, type WebHost, type WebHostOptions } from '../../main/server/webServer.ts'

export const token = 'a-test-token-0123456789'

/** Listens on a free port. `handlers` only has to contain the methods that the test calls. */
export const startTestHost = (
  handlers: unknown,
  options: Partial<Omit<WebHostOptions, 'handlers'>> = {},
): Promise<WebHost> =>
  startWebHost({
    // The cast lets a test provide only the handlers that it needs.
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion
    handlers: handlers as Handlers,
    assets: () => null,
    token,
    listen: '127.0.0.1',
    port: 0,
    user: 'ada',
    log: () => {},
    ...options,
  })

export interface HttpResponse {
  readonly status: number
  readonly text: string
  readonly headers: Headers
  /** Null if the body is not a JSON object. */
  readonly json: Record<string, unknown> | null
}

/** Sends a request with the test token. A string body is sent as is, and anything else as JSON. */
export async function sendRequest(
  host: WebHost,
  method: string,
  path: string,
  body?: unknown,
  headers: Record<string, string> = {},
): Promise<HttpResponse> {
  const response = await fetch(new URL(path, host.address), {
    method,
    headers: { authorization: `Bearer ${token}`, ...headers },
    ...(body === undefined ? {} : { body: typeof body === 'string' ? body : JSON.stringify(body) }),
  })
  const text = await response.text()
  return { status: response.status, text, headers: response.headers, json: safeJson(text) }
}

function safeJson(text: string): Record<string, unknown> | null {
  try {
    return z.record(z.string(), z.unknown()).parse(JSON.parse(text))
  } catch {
    return null
  }
}
