import { expect, test, vi } from 'vitest'
import { raceAgainst } from './raceAgainst.ts'

const never = new Promise<never>(() => {})

test('rejects both pending and future calls once the failure promise rejects', async () => {
  const error = new Error('failed')
  const race = raceAgainst(Promise.reject(error))
  await expect(race(never)).rejects.toBe(error)
  await expect(race(never)).rejects.toBe(error)
})

test('does not add a handler to the failure promise for each call, which would leak memory', async () => {
  const failure = new Promise<never>(() => {})
  const subscribe = vi.spyOn(failure, 'then')
  const race = raceAgainst(failure)
  for (const value of [1, 2, 3]) expect(await race(Promise.resolve(value))).toBe(value)
  expect(subscribe).toHaveBeenCalledTimes(1)
})
