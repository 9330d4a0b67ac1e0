// Implements `fetch` on Chromium's network stack, which uses the system's proxy settings and certificates.
// The rest of the application expects Node's `fetch`, so this adapter hides the differences.
import type { Readable } from 'node:stream'
import { net } from 'electron'

const MAX_REDIRECTS = 20

/** Chromium sets these headers itself. A request fails if the caller sets any of them. */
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

/**
 * Uses `net.request`, because `net.fetch` has two problems. It forwards the Authorization header when a
 * redirect leads to another host. It also cannot return a redirect response to the caller.
 */
export const systemFetch: typeof fetch = async (input, init) => {
  let request = new Request(input, init)
  const { redirect, signal } = request
  let body = request.body === null ? null : Buffer.from(await request.arrayBuffer())
  for (let redirects = 0; ; redirects += 1) {
    const { response, next } = await send(request, body, signal).catch((error: unknown) =>
      fail(error, signal),
    )
    if (next === null || redirect === 'manual') return response
    if (redirect === 'error') fail(new Error('unexpected redirect'), signal)
    if (redirects === MAX_REDIRECTS) fail(new Error('too many redirects'), signal)
    const headers = new Headers(request.headers)
    if (new URL(next.url).origin !== new URL(request.url).origin) headers.delete('authorization')
    if (next.method !== request.method) body = null
    request = new Request(next.url, { method: next.method, headers })
  }
}

interface Exchange {
  readonly response: Response
  /** The redirect target, or null if the response is not a redirect. */
  readonly next: { readonly url: string; readonly method: string } | null
}

async function send(
  { url, method, headers }: Request,
  body: Buffer | null,
  signal: AbortSignal,
): Promise<Exchange> {
  signal.throwIfAborted()
  // Match Node's fetch: no cache and no cookies. `net.request` accepts only HTTP and HTTPS URLs.
  const request = net.request({ url, method, redirect: 'manual', cache: 'no-store', credentials: 'omit' })
  for (const [name, value] of headers) if (!RESERVED_HEADERS.includes(name)) request.setHeader(name, value)
  const abort = (): void => request.abort()
  const release = (): void => signal.removeEventListener('abort', abort)
  signal.addEventListener('abort', abort)
  return new Promise<Exchange>((resolve, reject) => {
    request.on('error', reject)
    request.on('abort', () => reject(new Error('aborted')))
    request.on('redirect', (status, nextMethod, nextUrl) => {
      const response = new Response(null, { status, headers: { location: nextUrl } })
      resolve({ response, next: { url: nextUrl, method: nextMethod } })
      release()
      abort()
    })
    request.on('response', (message) => {
      // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- it is a Readable, which Electron's types do not say
      const content = message as unknown as Readable
      content.on('error', () => {}).on('close', release)
      const hasBody = method !== 'HEAD' && ![204, 205, 304].includes(message.statusCode)
      if (!hasBody) content.resume()
      const responseHeaders = Object.entries(message.headers).map(([name, value]): [string, string] => [
        name,
        [value].flat().join(', '),
      ])
      // The Response constructor throws for some responses, such as a status above 599. Reject the request in
      // that case, instead of causing an uncaught exception.
      try {
        const stream = hasBody ? toWebStream(content, abort, signal) : null
        resolve({
          response: new Response(stream, { status: message.statusCode, headers: responseHeaders }),
          next: null,
        })
      } catch (error) {
        reject(error)
        abort()
      }
    })
    if (body === null) request.end()
    else request.end(body)
  }).catch((error: unknown) => {
    release()
    throw error
  })
}

function toWebStream(content: Readable, cancel: () => void, signal: AbortSignal): ReadableStream<Uint8Array> {
  const chunks: AsyncIterator<Uint8Array> = content[Symbol.asyncIterator]()
  return new ReadableStream({
    async pull(controller) {
      const chunk = await chunks.next().catch((error: unknown) => fail(error, signal))
      if (chunk.done === true) controller.close()
      else controller.enqueue(chunk.value)
    },
    cancel,
  })
}

/**
 * Throws the same errors as Node's `fetch`. An aborted request throws the abort reason. Any other failure
 * throws a TypeError with an error code in its `cause`.
 */
function fail(error: unknown, signal: AbortSignal): never {
  signal.throwIfAborted()
  const name = /net::(\w+)/.exec(String(error))?.[1]
  const code = name === undefined ? undefined : (NODE_ERROR_CODES[name] ?? name)
  throw new TypeError('fetch failed', {
    cause: code === undefined ? error : Object.assign(new Error(code), { code }),
  })
}
