// `fetch` over Chromium's network stack, which knows the system's proxy and certificates. The rest of the application is written
// against Node's `fetch`, so this adapter hides the differences.
import { net } from 'electron'

/** Chromium sets these headers itself, and fails a request that has them. */
const RESERVED_HEADERS = ['host', 'content-length', 'connection', 'transfer-encoding']

const NODE_ERROR_CODES: Readonly<Record<string, string>> = {
  ERR_CONNECTION_REFUSED: 'ECONNREFUSED',
  ERR_CONNECTION_RESET: 'ECONNRESET',
  ERR_CONNECTION_TIMED_OUT: 'ETIMEDOUT',
  ERR_TIMED_OUT: 'ETIMEDOUT',
  ERR_NAME_NOT_RESOLVED: 'ENOTFOUND',
  ERR_ADDRESS_UNREACHABLE: 'EHOSTUNREACH',
  ERR_INTERNET_DISCONNECTED: 'ENETUNREACH',
}

export const systemFetch: typeof fetch = async (input, init) => {
  // Node's fetch neither caches responses nor keeps cookies.
  const request = new Request(input, { ...init, cache: 'no-store', credentials: 'omit' })
  // Chromium would also read file: and app: URLs.
  if (!/^https?:/.test(request.url)) throw asNodeError(new Error('Only HTTP and HTTPS are supported'))
  for (const name of RESERVED_HEADERS) request.headers.delete(name)
  const rethrow = (error: unknown): never => {
    request.signal.throwIfAborted()
    throw asNodeError(error)
  }
  const response = await net.fetch(request).catch(rethrow)
  const reader = response.body?.getReader()
  if (reader === undefined) return response
  const body = new ReadableStream<Uint8Array>({
    async pull(controller) {
      const { done, value } = await reader.read().catch(rethrow)
      // An aborted response can end without an error, which would look like a complete one.
      request.signal.throwIfAborted()
      if (done) controller.close()
      else controller.enqueue(value)
    },
    cancel: (reason) => reader.cancel(reason),
  })
  return new Response(body, response)
}

/** Node reports a network failure as a TypeError whose cause has a code. */
function asNodeError(error: unknown): TypeError {
  const name = /net::(\w+)/.exec(String(error))?.[1]
  if (name === undefined) return new TypeError('fetch failed', { cause: error })
  const code = NODE_ERROR_CODES[name] ?? name
  return new TypeError('fetch failed', { cause: Object.assign(new Error(code), { code }) })
}
