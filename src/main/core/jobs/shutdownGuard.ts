// Wraps all handlers for a clean shutdown. During shutdown, new commands are rejected. Streams end before
// the database closes.
import { setMaxListeners } from 'node:events'
import type { Contract } from '#shared/contract/defineMethod.ts'
import type { CoalescedSource, HandlerContext, Handlers } from '#shared/contract/index.ts'
import { findMethod } from '#shared/rpc/dispatch.ts'
import { abortable } from '#shared/rpc/flowControl.ts'
import { createShutdownError } from './runningWork.ts'

export interface ShutdownSignals {
  /** Aborts when shutdown starts. Queries and streams still work, so that the UI can show the progress. */
  readonly started: AbortSignal
  /** Aborts just before the connections and the database are closed. */
  readonly finished: AbortSignal
}

/** These commands work during shutdown, because canceled operations may need a new connection to clean up. */
const ALLOWED_COMMANDS = new Set(['connections.connect', 'connections.answer', 'connections.provideSecret'])

export function guardHandlers<C extends Contract>(
  contract: C,
  handlers: Handlers<C>,
  { started, finished }: ShutdownSignals,
): Handlers<C> {
  // Remove the listener limit, because every open stream adds an abort listener.
  setMaxListeners(0, finished)
  const guard = (name: string) => {
    const { method, handler } = findMethod(contract, handlers, name)
    const cutoffSignal = method.kind === 'command' && !ALLOWED_COMMANDS.has(name) ? started : finished
    return (input: unknown, context: HandlerContext): unknown => {
      if (method.kind !== 'stream')
        return cutoffSignal.aborted ? Promise.reject(createShutdownError()) : handler(input, context)
      if (cutoffSignal.aborted) throw createShutdownError()
      const source = handler(input, { ...context, signal: AbortSignal.any([context.signal, finished]) })
      return isStream(source) ? endOnAbort(source, finished) : source
    }
  }
  const domains = Object.entries(contract).map(([domain, methods]) => [
    domain,
    Object.fromEntries(Object.keys(methods).map((verb) => [verb, guard(`${domain}.${verb}`)])),
  ])
  // The object has exactly the contract's keys, but TypeScript cannot infer that.
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  return Object.fromEntries(domains) as Handlers<C>
}

type Stream = AsyncIterable<unknown> & Partial<CoalescedSource<unknown>>

const isStream = (value: unknown): value is Stream =>
  typeof value === 'object' && value !== null && Symbol.asyncIterator in value

/** Ends the stream when the signal aborts, and ignores later errors from the source. */
const endOnAbort = (source: Stream, signal: AbortSignal): Stream => ({
  ...(source.merge && { merge: source.merge.bind(source) }),
  ...(source.split && { split: source.split.bind(source) }),
  [Symbol.asyncIterator]: () => {
    const iterator = source[Symbol.asyncIterator]()
    const done = { done: true, value: undefined } as const
    return {
      next: async () => {
        try {
          signal.throwIfAborted()
          return await abortable(iterator.next(), signal)
        } catch (error) {
          if (!signal.aborted) throw error
          iterator.return?.().catch(() => {})
          return done
        }
      },
      return: async () => (await iterator.return?.()) ?? done,
    }
  },
})
