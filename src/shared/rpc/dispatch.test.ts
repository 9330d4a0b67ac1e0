// Tests how calls and streams enforce a method's access rules.
import { describe, expect, it, vi } from 'vitest'
import { z } from 'zod'
import { stub } from '#testing/stub.ts'
import { command, query, stream, type Rules } from '../contract/defineMethod.ts'
import type { Caller } from '../contract/index.ts'
import { AppError } from '../errors.ts'
import { firstOf } from '../util/streams.ts'
import { callMethod, openStream } from './dispatch.ts'

const input = z.object({ connectionId: z.string().optional() })
const denied = new AppError('access.denied', 'Denied.')
const service = [{ kind: 'service', id: 'web' }] as const
const oneCluster = { clusters: new Set(['a']) }
const noStack = { stacks: { check: () => Promise.reject(denied) } }

async function* emitAll() {
  yield 'all'
}

async function send(kind: 'query' | 'command' | 'stream', rules: Rules, token: object, value = {}) {
  const access = { role: 'operator', clusters: null, stacks: null, checkSource: () => {}, ...token }
  const context = { signal: new AbortController().signal, caller: stub<Caller>({ access }) }
  const handler = vi.fn<() => unknown>(() => (kind === 'stream' ? emitAll() : 'all'))
  const method =
    kind === 'stream'
      ? stream('lossless', input, z.string(), rules)
      : { query, command }[kind](input, z.string(), rules)
  const found = { name: 'test.method', method, handler }
  try {
    if (kind !== 'stream') return await callMethod(found, value, context)
    const { source, strip } = openStream(found, value, context)
    return strip(await firstOf(source))
  } catch (error) {
    expect(handler).not.toHaveBeenCalled()
    return error instanceof AppError ? error.code : error
  }
}

describe.each(['query', 'command', 'stream'] as const)('a %s', (kind) => {
  it.each<[string, Rules, object, object?]>([
    ['the role is too low', { role: 'admin' }, {}],
    ['the input needs a higher role', { needs: () => ({ role: 'admin' }) }, {}],
    ['the input lowers the method’s role', { role: 'admin', needs: () => ({ role: 'viewer' }) }, {}],
    ['it names no cluster', {}, oneCluster],
    ['it affects all clusters', { clusters: 'all' }, oneCluster, { connectionId: 'a' }],
    ['its input affects all clusters', { clusters: 'none', needs: () => ({ clusters: 'all' }) }, oneCluster],
    ['it has no rule for stacks', {}, noStack],
    ['it affects all stacks', { stacks: { about: () => null } }, { stacks: { check: async () => {} } }],
    ['it affects another stack', { stacks: { about: () => service } }, noStack],
    [
      'a source is not allowed',
      { sources: [{ kind: 'repository', id: '/repo' }] },
      {
        checkSource: () => {
          throw denied
        },
      },
    ],
  ])('is denied if %s', async (_, rules, token, value) => {
    expect(await send(kind, rules, token, value)).toBe('access.denied')
  })

  it('reaches only the token’s clusters', async () => {
    expect(await send(kind, {}, oneCluster, { connectionId: 'a' })).toBe('all')
    expect(await send(kind, {}, oneCluster, { connectionId: 'b' })).toBe('connection.notFound')
    expect(await send(kind, { needs: () => ({ clusters: ['a', 'b'] }) }, oneCluster)).toBe(
      'connection.notFound',
    )
  })

  it('passes its response through both filters', async () => {
    const rules = {
      show: (text: string) => `${text} by role`,
      stacks: { show: (text: string) => `${text} by stack` },
    }
    expect(await send(kind, rules, noStack)).toBe('all by role by stack')
  })
})

it.each([
  ['query', false, 'see'],
  ['query', true, 'change'],
  ['command', false, 'change'],
] as const)('checks a %s with toChange=%s as a request to %s', async (kind, toChange, mode) => {
  const check = vi.fn<() => Promise<void>>(async () => {})
  await send(
    kind,
    { stacks: { about: () => service, toChange } },
    { stacks: { check } },
    { connectionId: 'a' },
  )
  expect(check).toHaveBeenCalledWith('a', service, mode, expect.anything())
})

it('denies a command to a viewer by default', async () => {
  expect(await send('command', {}, { role: 'viewer' })).toBe('access.denied')
})
