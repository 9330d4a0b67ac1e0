// A fake backend for the setup wizard. It saves the user's choices, streams every change back to the UI, and
// validates its responses against the contract.
import { contract, type Client } from '#shared/contract/index.ts'
import type { AppError } from '#shared/errors.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { Setup } from '#shared/model/setup/setup.ts'
import { buildTypedClient } from '#shared/rpc/dispatch.ts'
import { liveValue } from '#api/liveValue.ts'

export type FakeHandlers = Readonly<Record<string, (input: never) => unknown>>

export interface FakeSetupBackend {
  readonly client: Client
  /** The inputs of all calls to a method, in order. */
  readonly inputsOf: (name: string) => readonly unknown[]
  readonly getSetup: () => Setup
  /** Simulates a change made by the backend. */
  readonly updateSetup: (changes: Partial<Setup>) => void
  /** Simulates the start or progress of an operation. */
  readonly emitOperation: (operation: Operation) => void
  /** Makes the `setup.watch` stream fail with the given error. */
  readonly failStream: (error: AppError) => void
}

const applyUpdate = (setup: Setup, changes: Partial<Setup>): Setup => ({
  ...setup,
  ...changes,
  updatedAt: new Date(Date.parse(setup.updatedAt) + 1000).toISOString(),
})

export function createFakeSetupBackend(initial: Setup, handlers: FakeHandlers = {}): FakeSetupBackend {
  const calls: { readonly name: string; readonly input: unknown }[] = []
  let current = initial
  let streamError: AppError | null = null
  const waiters = new Set<() => void>()
  const operations = liveValue<readonly Operation[]>([])
  const set = (changes: Partial<Setup>): Setup => {
    current = applyUpdate(current, changes)
    for (const wake of waiters) wake()
    return current
  }
  const defaults: FakeHandlers = {
    'setup.change': ({ choices }: { readonly choices: Partial<Setup['choices']> }) =>
      set({ choices: { ...current.choices, ...choices } }),
    'setup.list': () => [],
    'app.info': () => ({
      version: '0.1.0',
      host: 'browser',
      platform: 'linux',
      user: 'deploy',
      role: 'admin',
      since: '2026-01-01T10:00:00.000Z',
      dataDir: '/data',
      secrets: { persistent: false, reason: 'There is no keychain here.' },
    }),
    'connections.found': () => [],
    'connections.configuredUsers': () => ({}),
  }
  async function* watch(): AsyncIterable<Setup> {
    for (;;) {
      const emitted = current
      yield emitted
      if (emitted !== current) continue
      if (streamError !== null) throw streamError
      await new Promise<void>((resolve) => {
        const wake = () => {
          waiters.delete(wake)
          resolve()
        }
        waiters.add(wake)
      })
      if (streamError !== null) throw streamError
    }
  }
  const client = buildTypedClient(contract, {
    async call(name, method, input) {
      calls.push({ name, input })
      const handler = handlers[name] ?? defaults[name]
      const parsed: unknown = method.input.parse(input)
      // Each test handler declares its own input type.
      // oxlint-disable-next-line typescript/no-unsafe-type-assertion
      return method.output.parse(await handler?.(parsed as never))
    },
    async *listen(name) {
      if (name === 'setup.watch') {
        // oxlint-disable-next-line typescript/no-unsafe-type-assertion
        handlers[name]?.(undefined as never)
        yield* watch()
      }
      if (name === 'connections.watch') yield []
      if (name === 'actions.watch') {
        for (;;) {
          const emitted = operations.get()
          yield { reset: true, operations: [...emitted], removed: [] }
          while (operations.get() === emitted)
            await new Promise<void>((resolve) => {
              const unsubscribe = operations.subscribe(() => {
                unsubscribe()
                resolve()
              })
            })
        }
      }
      await new Promise(() => {})
    },
  })
  return {
    client,
    inputsOf: (name) => calls.filter((each) => each.name === name).map((each) => each.input),
    getSetup: () => current,
    updateSetup: (changes) => void set(changes),
    emitOperation: (operation) => operations.set([operation]),
    failStream: (error) => {
      streamError = error
      for (const wake of waiters) wake()
    },
  }
}
