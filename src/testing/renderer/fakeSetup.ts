// A fake backend for one setup. It applies choices, streams every change, and validates responses against the contract.
import { contract, type Client } from '../../shared/contract/index.ts'
import type { AppError } from '../../shared/errors.ts'
import type { Operation } from '../../shared/model/operation.ts'
import type { Setup } from '../../shared/model/setup.ts'
import { clientOver } from '../../shared/rpc/dispatch.ts'
import { liveValue } from '../../renderer/api/liveValue.ts'

export type Answers = Readonly<Record<string, (input: never) => unknown>>

export interface StandIn {
  readonly client: Client
  /** The inputs of all calls to a method, in order. */
  readonly inputsOf: (name: string) => readonly unknown[]
  readonly kept: () => Setup
  /** Simulates a change made by the backend. */
  readonly becomes: (part: Partial<Setup>) => void
  /** Simulates the start or progress of an operation. */
  readonly runs: (operation: Operation) => void
  /** Fails the setup stream. */
  readonly breaks: (error: AppError) => void
}

const later = (setup: Setup, part: Partial<Setup>): Setup => ({
  ...setup,
  ...part,
  updatedAt: new Date(Date.parse(setup.updatedAt) + 1000).toISOString(),
})

export function standIn(first: Setup, answers: Answers = {}): StandIn {
  const calls: { readonly name: string; readonly input: unknown }[] = []
  let now = first
  let broken: AppError | null = null
  const wakes = new Set<() => void>()
  const operations = liveValue<readonly Operation[]>([])
  const set = (part: Partial<Setup>): Setup => {
    now = later(now, part)
    for (const wake of wakes) wake()
    return now
  }
  const usual: Answers = {
    'setup.change': ({ choices }: { readonly choices: Partial<Setup['choices']> }) =>
      set({ choices: { ...now.choices, ...choices } }),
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
      const told = now
      yield told
      if (told !== now) continue
      if (broken !== null) throw broken
      await new Promise<void>((resolve) => {
        const wake = () => {
          wakes.delete(wake)
          resolve()
        }
        wakes.add(wake)
      })
      if (broken !== null) throw broken
    }
  }
  const client = clientOver(contract, {
    async call(name, method, input) {
      calls.push({ name, input })
      const answer = answers[name] ?? usual[name]
      const parsed: unknown = method.input.parse(input)
      // Each test handler declares its own input type.
      // oxlint-disable-next-line typescript/no-unsafe-type-assertion
      return method.output.parse(await answer?.(parsed as never))
    },
    async *listen(name) {
      if (name === 'setup.watch') {
        // oxlint-disable-next-line typescript/no-unsafe-type-assertion
        answers[name]?.(undefined as never)
        yield* watch()
      }
      if (name === 'connections.watch') yield []
      if (name === 'actions.watch') {
        for (;;) {
          const told = operations.get()
          yield { reset: true, operations: [...told], removed: [] }
          while (operations.get() === told)
            await new Promise<void>((resolve) => {
              const leave = operations.subscribe(() => {
                leave()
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
    kept: () => now,
    becomes: (part) => void set(part),
    runs: (operation) => operations.set([operation]),
    breaks: (error) => {
      broken = error
      for (const wake of wakes) wake()
    },
  }
}
