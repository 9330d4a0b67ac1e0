// Tests client and server over an in-memory transport: calls, flow control, cancellation and malformed frames.
import { setImmediate as tick } from 'node:timers/promises'
import { describe, expect, it, vi } from 'vitest'
import { z } from 'zod'
import { command, query, stream } from '../contract/defineMethod.ts'
import type { Caller, HandlerContext, Handlers } from '../contract/index.ts'
import { AppError } from '../errors.ts'
import { createClient } from './client.ts'
import { callMethod, findMethod } from './dispatch.ts'
import { encodeFrame, MAX_CLIENT_FRAME_LENGTH } from './frames.ts'
import { createMemoryTransportPair } from '#testing/shared/memoryTransport.ts'
import { serve } from './server.ts'

const contract = {
  shop: {
    price: query(
      z.object({ name: z.string().min(1, 'Enter a name.'), amount: z.number().default(1) }),
      z.number(),
    ),
    owner: query(z.void(), z.object({ name: z.string() })),
    staff: query(z.void(), z.array(z.object({ name: z.string() }))),
    close: command(z.void(), z.void()),
    receipts: stream('lossless', z.void(), z.number()),
    stock: stream('coalesced', z.void(), z.record(z.string(), z.number())),
    temperature: stream('latest', z.void(), z.number()),
  },
}
type ShopContract = typeof contract
type ShopHandlers = Handlers<ShopContract>['shop']

const caller: Caller = { via: 'browser', user: 'ada' }

const defaultHandlers: ShopHandlers = {
  price: ({ amount }) => Promise.resolve(amount * 3),
  owner: () => Promise.resolve({ name: 'Ada' }),
  staff: () => Promise.resolve([]),
  close: () => Promise.resolve(),
  receipts: () => numbers(3),
  stock: () => ({
    ...pushSource<Record<string, number>>(),
    merge: (_older: unknown, newer: Record<string, number>) => newer,
  }),
  temperature: () => numbers(0),
}

async function* numbers(count: number): AsyncGenerator<number> {
  for (let n = 1; n <= count; n++) {
    await tick()
    yield n
  }
}

function open(handlers: Partial<ShopHandlers> = {}) {
  const [clientSide, serverSide] = createMemoryTransportPair()
  const internalErrors: unknown[] = []
  const end = serve(contract, { shop: { ...defaultHandlers, ...handlers } }, serverSide, caller, {
    onInternalError: (method, error) => internalErrors.push([method, error]),
  })
  return {
    client: createClient(contract, clientSide).shop,
    near: clientSide,
    far: serverSide,
    end,
    faults: internalErrors,
  }
}

const failure = (promise: Promise<unknown>): Promise<AppError> =>
  promise.then(
    () => Promise.reject(new Error('It did not fail.')),
    (error: unknown) => (error instanceof AppError ? error : Promise.reject(new Error(String(error)))),
  )

/** Bypasses the type checker to simulate an invalid value at run time. */
// oxlint-disable-next-line typescript/no-unsafe-type-assertion
const invalid = (value: unknown): never => value as never

async function flushMessages(): Promise<void> {
  for (let i = 0; i < 20; i++) await tick()
}

/** A stream source that the test pushes items into. It counts how often it is read. */
function pushSource<T>() {
  const items: T[] = []
  let wake = (): void => {}
  const source = { pulls: 0, returned: false }
  const iterator: AsyncIterator<T> = {
    next: async () => {
      source.pulls += 1
      while (items.length === 0) await new Promise<void>((resolve) => (wake = resolve))
      return { done: false, value: items.shift()! }
    },
    return: () => {
      source.returned = true
      return Promise.resolve({ done: true, value: undefined })
    },
  }
  return Object.assign(source, {
    push: (item: T) => {
      items.push(item)
      wake()
    },
    [Symbol.asyncIterator]: () => iterator,
  })
}

describe('a call', () => {
  it('applies input defaults and returns the handler’s result', async () => {
    const { client } = open()
    expect(await client.price({ name: 'tea' })).toBe(3)
    expect(await client.price({ name: 'tea', amount: 4 })).toBe(12)
    expect(await client.close()).toBeUndefined()
  })

  it('passes the caller to the handler', async () => {
    const seen: Caller[] = []
    const { client } = open({ close: (_input, context) => Promise.resolve(void seen.push(context.caller)) })
    await client.close()
    expect(seen).toEqual([caller])
  })

  it('rejects invalid input with its field before the handler runs', async () => {
    const price = vi.fn()
    const { client } = open({ price })
    const error = await failure(client.price({ name: '' }))
    expect(error).toMatchObject({ code: 'input.invalid', field: 'name', message: 'Enter a name.' })
    expect(price).not.toHaveBeenCalled()
  })

  it('strips fields that are not in the contract', async () => {
    const ada = { name: 'Ada', passphrase: 'hunter2' }
    const { client, near: clientSide } = open({ owner: () => Promise.resolve(ada) })
    const frames: string[] = []
    clientSide.onMessage((frame) => frames.push(frame))
    expect(await client.owner()).toEqual({ name: 'Ada' })
    expect(frames.join('')).not.toContain('hunter2')
  })

  it('strips every item of a long list and preserves the order', async () => {
    const names = Array.from({ length: 4_500 }, (_, at) => ({ name: String(at) }))
    const { client } = open({ staff: () => Promise.resolve(names.map((each) => ({ ...each, pin: 1 }))) })
    expect(await client.staff()).toEqual(names)
  })

  it('validates an item of a frozen list only once, unless the item has extra fields to strip', async () => {
    const read = vi.fn(() => 'Ada')
    const ada = Object.defineProperty({ name: '' }, 'name', { get: read })
    const all = [ada, { name: 'Bob', pin: 1 }]
    Object.freeze(all)
    const found = findMethod(
      contract,
      { shop: { ...defaultHandlers, staff: () => Promise.resolve(all) } },
      'shop.staff',
    )
    const request = () => callMethod(found, undefined, { caller, signal: new AbortController().signal })
    await request()
    read.mockClear()
    const again = await request()
    expect(read).not.toHaveBeenCalled()
    expect(again).toEqual([{ name: 'Ada' }, { name: 'Bob' }])
  })

  it('fails with an internal error instead of sending a response that violates the contract', async () => {
    const { client, faults: internalErrors } = open({
      owner: () => Promise.resolve(invalid({ nom: 'hunter2' })),
    })
    const error = await failure(client.owner())
    expect(error.code).toBe('internal')
    expect(JSON.stringify(error.toData())).not.toContain('hunter2')
    expect(internalErrors).toHaveLength(1)
  })

  it('preserves all fields of an AppError', async () => {
    const sent = new AppError('ssh.hostKeyUnknown', 'Never met.', { details: { fingerprint: 'SHA256:x' } })
    const { client } = open({ close: () => Promise.reject(sent) })
    expect((await failure(client.close())).toData()).toEqual(sent.toData())
  })

  it('reports other errors as internal errors, and logs the original error without sending it', async () => {
    const real = new Error('password=hunter2 at /root')
    const { client, faults: internalErrors } = open({
      close: () => {
        throw real
      },
    })
    const error = await failure(client.close())
    expect(error.code).toBe('internal')
    expect(JSON.stringify(error.toData())).not.toContain('hunter2')
    expect(internalErrors).toEqual([['shop.close', real]])
  })

  it.each([
    'shop.nothing',
    'constructor.name',
    'shop.constructor',
    'shop',
    'shop.price.x',
    '__proto__.toString',
  ])('to the unknown method %s fails and leaves the transport open', async (method) => {
    const { client, near: clientSide } = open()
    const responses: string[] = []
    clientSide.onMessage((frame) => responses.push(frame))
    clientSide.send(encodeFrame({ kind: 'call', id: 1, method, input: null }))
    await flushMessages()
    expect(JSON.parse(responses[0]!)).toMatchObject({ kind: 'error', error: { code: 'rpc.unknownMethod' } })
    clientSide.send(encodeFrame({ kind: 'call', id: 5, method: 'shop.owner', input: undefined }))
    await flushMessages()
    expect(JSON.parse(responses[1]!)).toMatchObject({ kind: 'result', id: 5 })
    expect(client).toBeDefined()
  })

  it('refuses to call a stream and to listen to a query', async () => {
    const { near: clientSide } = open()
    const responses: { id: number }[] = []
    clientSide.onMessage((frame) => responses.push(JSON.parse(frame)))
    clientSide.send(encodeFrame({ kind: 'call', id: 1, method: 'shop.receipts', input: undefined }))
    clientSide.send(encodeFrame({ kind: 'listen', id: 2, method: 'shop.owner', input: undefined, credit: 1 }))
    await flushMessages()
    responses.sort((a, b) => a.id - b.id)
    expect(responses).toMatchObject([
      { id: 1, error: { code: 'rpc.unknownMethod' } },
      { id: 2, error: { code: 'rpc.unknownMethod' } },
    ])
  })
})

describe('cancellation', () => {
  const hanging = (seen: HandlerContext[]) => (_input: void, context: HandlerContext) => {
    seen.push(context)
    return new Promise<void>(() => {})
  }

  it('rejects a call immediately and aborts the handler’s signal', async () => {
    const seen: HandlerContext[] = []
    const { client, near: clientSide } = open({ close: hanging(seen) })
    const responses: string[] = []
    clientSide.onMessage((frame) => responses.push(frame))
    const abort = new AbortController()
    const asked = client.close(undefined, { signal: abort.signal })
    await flushMessages()
    expect(seen[0]?.signal.aborted).toBe(false)
    abort.abort()
    expect((await failure(asked)).code).toBe('cancelled')
    await flushMessages()
    expect(seen[0]?.signal.aborted).toBe(true)
    expect(responses).toEqual([])
  })

  it('does not send a call that is already aborted', async () => {
    const seen: HandlerContext[] = []
    const { client } = open({ close: hanging(seen) })
    expect((await failure(client.close(undefined, { signal: AbortSignal.abort() }))).code).toBe('cancelled')
    await flushMessages()
    expect(seen).toEqual([])
  })

  it('leaving a loop closes the source and aborts its signal', async () => {
    const source = pushSource<number>()
    const seen: HandlerContext[] = []
    const { client } = open({
      receipts: (_input, context) => {
        seen.push(context)
        return source
      },
    })
    source.push(1)
    for await (const receipt of client.receipts()) {
      expect(receipt).toBe(1)
      break
    }
    await flushMessages()
    expect(source.returned).toBe(true)
    expect(seen[0]?.signal.aborted).toBe(true)
  })

  it('aborting rejects a pending next()', async () => {
    const source = pushSource<number>()
    const { client } = open({ receipts: () => source })
    const abort = new AbortController()
    const next = client.receipts(undefined, { signal: abort.signal })[Symbol.asyncIterator]().next()
    await flushMessages()
    abort.abort()
    expect((await failure(next)).code).toBe('cancelled')
    await flushMessages()
    expect(source.returned).toBe(true)
  })

  it('return() ends an iterator with a pending next()', async () => {
    const source = pushSource<number>()
    const { client } = open({ receipts: () => source })
    const iterator = client.receipts()[Symbol.asyncIterator]()
    const next = iterator.next()
    await flushMessages()
    await iterator.return?.()
    expect(await next).toEqual({ done: true, value: undefined })
    await flushMessages()
    expect(source.returned).toBe(true)
  })

  it('closing the transport aborts all handlers and fails all callers with rpc.disconnected', async () => {
    const seen: HandlerContext[] = []
    const source = pushSource<number>()
    const { client, near: clientSide } = open({ close: hanging(seen), temperature: () => source })
    const call = failure(client.close())
    const item = failure(client.temperature()[Symbol.asyncIterator]().next())
    await flushMessages()
    clientSide.close('gone')
    expect((await call).code).toBe('rpc.disconnected')
    expect((await item).code).toBe('rpc.disconnected')
    await flushMessages()
    expect(seen[0]?.signal.aborted).toBe(true)
    expect(source.returned).toBe(true)
    expect((await failure(client.owner())).code).toBe('rpc.disconnected')
    expect((await failure(client.receipts()[Symbol.asyncIterator]().next())).code).toBe('rpc.disconnected')
  })

  it('stopping the server closes the transport', async () => {
    const { client, end } = open({ close: hanging([]) })
    const call = failure(client.close())
    end()
    expect((await call).code).toBe('rpc.disconnected')
  })
})

describe('a lossless stream', () => {
  it('delivers every item in order, then ends', async () => {
    const { client } = open({ receipts: () => numbers(200) })
    const received: number[] = []
    for await (const receipt of client.receipts()) received.push(receipt)
    expect(received).toEqual(Array.from({ length: 200 }, (_, i) => i + 1))
  })

  it('reads no more items from the source than the reader has granted credit for', async () => {
    let pulled = 0
    async function* endless(): AsyncGenerator<number> {
      for (;;) yield ++pulled
    }
    const { client } = open({ receipts: () => endless() })
    const iterator = client.receipts()[Symbol.asyncIterator]()
    await iterator.next()
    await flushMessages()
    expect(pulled).toBe(33)
    await iterator.next()
    await flushMessages()
    expect(pulled).toBe(34)
    await iterator.return?.()
  })

  it('delivers earlier items before reporting a failure', async () => {
    async function* broken(): AsyncGenerator<number> {
      yield 1
      await tick()
      throw new AppError('link.lost', 'The connection was lost.')
    }
    const { client } = open({ receipts: () => broken() })
    const iterator = client.receipts()[Symbol.asyncIterator]()
    await flushMessages()
    expect(await iterator.next()).toEqual({ done: false, value: 1 })
    expect((await failure(iterator.next())).code).toBe('link.lost')
    expect(await iterator.next()).toEqual({ done: true, value: undefined })
  })

  it('opens lazily, once per loop', async () => {
    const receipts = vi.fn(() => numbers(2))
    const { client } = open({ receipts })
    const stream = client.receipts()
    await flushMessages()
    expect(receipts).not.toHaveBeenCalled()
    for (let i = 0; i < 2; i++) for await (const _ of stream) continue
    expect(receipts).toHaveBeenCalledTimes(2)
  })

  it('allows iterators to start in any order', async () => {
    const { client } = open({ receipts: () => numbers(1) })
    const first = client.receipts()[Symbol.asyncIterator]()
    const second = client.receipts()[Symbol.asyncIterator]()
    expect((await second.next()).value).toBe(1)
    expect((await first.next()).value).toBe(1)
  })
})

describe('a slow reader', () => {
  it('gets pending items merged into one if the delivery mode is coalesced', async () => {
    const source = Object.assign(pushSource<Record<string, number>>(), {
      merge: (older: Record<string, number>, newer: Record<string, number>) => ({ ...older, ...newer }),
    })
    const { client } = open({ stock: () => source })
    const iterator = client.stock()[Symbol.asyncIterator]()
    source.push({ tea: 1 })
    expect((await iterator.next()).value).toEqual({ tea: 1 })
    const later: Record<string, number>[] = [{ tea: 2 }, { milk: 5 }, { tea: 3 }, { salt: 1 }]
    for (const item of later) {
      source.push(item)
      await flushMessages()
    }
    const seen = [(await iterator.next()).value, (await iterator.next()).value]
    expect(seen).toEqual([{ tea: 2 }, { milk: 5, tea: 3, salt: 1 }])
    await iterator.return?.()
  })

  it('skips to the newest item if the delivery mode is latest', async () => {
    const source = pushSource<number>()
    const { client } = open({ temperature: () => source })
    const iterator = client.temperature()[Symbol.asyncIterator]()
    source.push(1)
    expect((await iterator.next()).value).toBe(1)
    for (const degrees of [2, 3, 4, 5]) {
      source.push(degrees)
      await flushMessages()
    }
    expect([(await iterator.next()).value, (await iterator.next()).value]).toEqual([2, 5])
    await iterator.return?.()
  })

  it('still gets the pending item when the source ends or fails', async () => {
    async function* ends(): AsyncGenerator<number> {
      for (const n of [1, 2, 3]) yield n
      await tick()
      throw new AppError('link.lost', 'The connection was lost.')
    }
    const { client } = open({ temperature: () => ends() })
    const iterator = client.temperature()[Symbol.asyncIterator]()
    const first = await iterator.next()
    await flushMessages()
    expect(first.done).toBe(false)
    const rest: unknown[] = []
    const error = await failure(
      (async () => {
        for (;;) rest.push((await iterator.next()).value)
      })(),
    )
    expect(rest.at(-1)).toBe(3)
    expect(error.code).toBe('link.lost')
  })

  it('releases the source if it stops while an item is pending', async () => {
    const source = pushSource<number>()
    const { client } = open({ temperature: () => source })
    const iterator = client.temperature()[Symbol.asyncIterator]()
    source.push(1)
    await iterator.next()
    for (const n of [2, 3]) {
      source.push(n)
      await flushMessages()
    }
    await iterator.return?.()
    await flushMessages()
    expect(source.returned).toBe(true)
  })

  it('never gets an item that violates the contract', async () => {
    const source = pushSource<number>()
    source.push(invalid('warm'))
    const { client, faults: internalErrors } = open({ temperature: () => source })
    expect((await failure(client.temperature()[Symbol.asyncIterator]().next())).code).toBe('internal')
    expect(internalErrors).toHaveLength(1)
  })
})

describe('a bad frame', () => {
  it.each([
    ['not JSON', 'hello'],
    ['not a frame', '{}'],
    ['an array', '[1]'],
    ['another version', '{"v":2,"kind":"call","id":1,"method":"shop.owner"}'],
    ['an unknown kind', '{"v":1,"kind":"dispose","id":1}'],
    ['a fractional id', '{"v":1,"kind":"cancel","id":1.5}'],
    ['excessive credit', '{"v":1,"kind":"credit","id":1,"credit":1e9}'],
    ['an oversized frame', `"${'x'.repeat(MAX_CLIENT_FRAME_LENGTH)}"`],
  ])('(%s) closes only its own transport', async (_label, frame) => {
    const { near: clientSide, client } = open()
    const reasons: string[] = []
    clientSide.onClose((reason) => reasons.push(reason))
    clientSide.send(frame)
    await flushMessages()
    expect(reasons).toEqual(['a malformed frame'])
    expect((await failure(client.owner())).code).toBe('rpc.disconnected')
    expect(await open().client.owner()).toEqual({ name: 'Ada' })
  })

  it('from the server also closes the transport', async () => {
    const { far: serverSide, client } = open({ close: () => new Promise(() => {}) })
    const call = failure(client.close())
    serverSide.send('nonsense')
    expect((await call).code).toBe('rpc.disconnected')
  })

  it('that reuses the ID of an open call closes the transport', async () => {
    const { near: clientSide, client } = open({ close: () => new Promise(() => {}) })
    const reasons: string[] = []
    clientSide.onClose((reason) => reasons.push(reason))
    const frame = encodeFrame({ kind: 'call', id: 3, method: 'shop.close', input: undefined })
    clientSide.send(frame)
    // A lower ID is harmless.
    expect(await client.owner()).toEqual({ name: 'Ada' })
    clientSide.send(frame)
    await flushMessages()
    expect(reasons).toEqual(['a duplicate request ID'])
  })

  it('for an ID that is no longer open is ignored', async () => {
    const { near: clientSide, client } = open()
    clientSide.send(encodeFrame({ kind: 'cancel', id: 77 }))
    clientSide.send(encodeFrame({ kind: 'credit', id: 77, credit: 1 }))
    expect(await client.owner()).toEqual({ name: 'Ada' })
  })
})
