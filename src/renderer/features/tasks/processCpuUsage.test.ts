import { expect, test } from 'vitest'
import { estimateCpuUsage, appendReading, type ProcessReading } from './processCpuUsage.ts'

const reading = (at: number, cpuSeconds: number, elapsedSeconds: number | null = 1000): ProcessReading => ({
  at,
  processes: [{ pid: 7, user: 'root', cpuSeconds, elapsedSeconds, memoryBytes: null, command: 'server' }],
})

test('uses the lifetime average at first, then recent usage', () => {
  let readings = appendReading([], reading(0, 100))
  expect(estimateCpuUsage(readings).get(7)).toBe(10)
  readings = appendReading(readings, reading(3_000, 103))
  expect(estimateCpuUsage(readings).get(7)).toBeCloseTo(10.3)
  readings = appendReading(readings, reading(10_000, 110))
  expect(estimateCpuUsage(readings).get(7)).toBe(100)
  readings = appendReading(readings, reading(30_000, 110))
  expect(estimateCpuUsage(readings).get(7)).toBe(0)
})

test('returns null if `ps` does not report the elapsed time', () => {
  expect(estimateCpuUsage([reading(0, 5, null)]).get(7)).toBeNull()
})
