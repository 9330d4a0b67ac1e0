import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { zeroCounts } from './testReports.ts'
import { runQueue } from './testQueue.ts'

function durationsFile() {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-queue-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return join(folder, 'durations.json')
}

test('runs each job once, longest first, on a limited number of workers', async () => {
  const durations = durationsFile()
  writeFileSync(durations, JSON.stringify({ measured: 100 }))
  const started: string[] = []
  let running = 0
  const jobs = ['measured', 'short', 'failing', 'long'].map((name, estimatedSeconds) => ({
    name,
    estimatedSeconds,
    run: async () => {
      running += 1
      started.push(`${name} ${running}`)
      await setImmediate()
      running -= 1
      return { counts: { ...zeroCounts, failed: Number(name === 'failing') }, output: '' }
    },
  }))

  await runQueue({ part: async (_, work) => void (await work()) }, jobs, 2, durations)

  expect(started).toEqual(['measured 1', 'long 2', 'failing 2', 'short 2'])
  expect(Object.keys(JSON.parse(readFileSync(durations, 'utf8')))).toEqual(['measured', 'long', 'short'])
})

test.for([
  { workers: 4, expected: ['vm', 'vm a'] },
  { workers: 2, expected: ['vm'] },
])(
  'a job with three slots starts first and leaves the rest of $workers workers to other jobs',
  async ({ workers, expected }) => {
    const running = new Set<string>()
    const combinations: string[] = []
    const jobs = ['a', 'vm', 'b'].map((name) => ({
      name,
      estimatedSeconds: 1,
      slots: name === 'vm' ? 3 : 1,
      run: async () => {
        running.add(name)
        combinations.push([...running].join(' '))
        await setImmediate()
        running.delete(name)
        return { counts: zeroCounts, output: '' }
      },
    }))

    await runQueue({ part: async (_, work) => void (await work()) }, jobs, workers, durationsFile())

    expect(combinations).toHaveLength(3)
    expect(combinations.filter((each) => each.includes('vm'))).toEqual(expected)
  },
)
