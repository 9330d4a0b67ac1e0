import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { stub } from '#testing/stub.ts'
import { trackDownload } from './trackTransfer.ts'

it.each([
  ['completes', 'done'],
  ['fails', 'failed'],
  ['is abandoned', 'stopped'],
  ['is cut off by a shutdown', 'stopped'],
])('records a download that %s as %s', async (event, outcome) => {
  const outcomes: string[] = []
  const shutdown = new AbortController()
  const deps = {
    clusters: { connection: () => ({ name: 'prod' }) },
    audit: { add: () => 1, settle: (_: number, settled: string) => outcomes.push(settled) },
    work: { signal: shutdown.signal, start: () => () => {} },
  }
  async function* source() {
    yield { kind: 'begin' }
    if (event === 'fails') throw new AppError('link.lost', 'Lost.')
    if (event.endsWith('shutdown')) shutdown.abort()
    yield { kind: 'piece' }
  }
  async function read() {
    for await (const _ of trackDownload(stub(deps), 'Download', stub({}), stub({}), stub(source())))
      if (event === 'is abandoned') break
  }
  expect(
    await read().then(
      () => false,
      () => true,
    ),
  ).toBe(/fails|shutdown/.test(event))
  expect(outcomes).toEqual([outcome])
})
