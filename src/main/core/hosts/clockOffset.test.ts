import { expect, it } from 'vitest'
import { measureClockOffset } from './clockOffset.ts'
import type { Shell } from './host.ts'

const { signal } = new AbortController()
const gnuDate = (ms: number): string => `${(ms / 1000).toFixed(3)}000000`
const busyBoxDate = (ms: number): string => `${Math.floor(ms / 1000)}.`

it.each([
  { name: 'a correct clock with slow requests', offsetMs: 0, requestMs: 4000, date: gnuDate, expected: 0 },
  { name: 'a correct clock in whole seconds', offsetMs: 0, requestMs: 50, date: busyBoxDate, expected: 0 },
  { name: 'a clock that is ahead', offsetMs: 400, requestMs: 50, date: gnuDate, expected: 350 },
  { name: 'a clock that is behind', offsetMs: -3000, requestMs: 50, date: gnuDate, expected: -2949 },
  { name: 'nothing from invalid output', offsetMs: 0, requestMs: 50, date: () => '?', expected: null },
])('measures $name after a slow login', async ({ offsetMs, requestMs, date, expected }) => {
  let now = 1_700_000_000_500
  const run: Shell['run'] = async (_script, { input = '', onOutput }) => {
    now += 5000
    onOutput?.('ready\n', 'stdout')
    for await (const _ of input) {
      const output = date(now + requestMs + offsetMs)
      now += requestMs + 50
      for (const character of `${output}\n`) onOutput?.(character, 'stdout')
    }
    return { code: 0, stdout: '', stderr: '' }
  }
  expect(await measureClockOffset({ run }, () => now, signal)).toBe(expected)
})
