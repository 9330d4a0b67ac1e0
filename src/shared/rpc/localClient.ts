// A typed client that calls handlers in the same process. The REST API uses it. Calls go through the same
// checks as remote calls, but are not encoded as frames.
import type { Contract } from '../contract/defineMethod.ts'
import type { Caller, Client, Handlers } from '../contract/index.ts'
import {
  asAppError,
  callMethod,
  buildTypedClient,
  findMethod,
  openStream,
  type OpenStream,
} from './dispatch.ts'
import { abortable } from './flowControl.ts'
import type { ServeOptions } from './server.ts'

/**
 * Calls always reject with an AppError. Unexpected errors are also reported to `onInternalError`. A stream
 * produces an item only when the caller reads the next one.
 */
export function localClient<C extends Contract>(
  contract: C,
  handlers: Handlers<C>,
  caller: Caller,
  options: ServeOptions = {},
): Client<C> {
  const toPublicError = (error: unknown, name: string): Error => {
    const appError = asAppError(error, name)
    if (appError.code === 'internal') options.onInternalError?.(name, appError.cause ?? appError)
    return appError
  }
  return buildTypedClient(contract, {
    async call(name, _method, input, signal = new AbortController().signal) {
      try {
        return await callMethod(findMethod(contract, handlers, name), input, { signal, caller })
      } catch (error) {
        throw toPublicError(error, name)
      }
    },
    listen: (name, _method, input, outer) => ({
      [Symbol.asyncIterator]() {
        const stop = new AbortController()
        const signal = outer === undefined ? stop.signal : AbortSignal.any([outer, stop.signal])
        const found = findMethod(contract, handlers, name)
        let opened: OpenStream | null = null
        let iterator: AsyncIterator<unknown> | null = null
        return {
          async next() {
            try {
              opened ??= openStream(found, input, { signal, caller })
              iterator ??= opened.source[Symbol.asyncIterator]()
              const next = await abortable(iterator.next(), signal)
              return next.done === true ? next : { done: false, value: opened.strip(next.value) }
            } catch (error) {
              throw toPublicError(error, name)
            }
          },
          async return() {
            stop.abort()
            await iterator?.return?.()
            return { done: true, value: undefined }
          },
        }
      },
    }),
  })
}
