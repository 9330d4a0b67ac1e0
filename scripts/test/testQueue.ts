// Runs test jobs from one queue. Several jobs run at once, because they mostly wait for their test swarms.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { z } from 'zod'
import { root } from '../nodeVersion.mjs'
import type { TestRun } from './testRun.ts'
import type { Outcome } from './testRunners.ts'

const DURATIONS_FILE = join(root, 'node_modules', '.cache', 'swarmdeck', 'test-durations.json')

export interface TestJob {
  readonly name: string
  /** Used to sort the queue until the job has a recorded duration. */
  readonly estimatedSeconds: number
  /** How many workers the job occupies. Default: 1. */
  readonly slots?: number
  readonly run: () => Promise<Outcome>
}

/**
 * Starts the longest jobs first, so that the run does not end with one long job and idle workers. Jobs that
 * need several workers go before those, while the workers are still free.
 */
export async function runQueue(
  run: Pick<TestRun, 'part'>,
  jobs: readonly TestJob[],
  workers: number,
  durationsFile = DURATIONS_FILE,
): Promise<void> {
  const durations = readDurations(durationsFile)
  const seconds = (job: TestJob): number => durations[job.name] ?? job.estimatedSeconds
  const runAndMeasure = async (job: TestJob): Promise<Outcome> => {
    const start = performance.now()
    const outcome = await job.run()
    if (outcome.counts.failed === 0) {
      durations[job.name] = (performance.now() - start) / 1000
      mkdirSync(dirname(durationsFile), { recursive: true })
      writeFileSync(durationsFile, JSON.stringify(durations))
    }
    return outcome
  }
  const running = new Map<Promise<void>, number>()
  const freeSlots = (): number => [...running.values()].reduce((free, slots) => free - slots, workers)
  for (const job of jobs.toSorted((a, b) => (b.slots ?? 1) - (a.slots ?? 1) || seconds(b) - seconds(a))) {
    const slots = Math.min(job.slots ?? 1, workers)
    while (freeSlots() < slots) await Promise.race(running.keys())
    const done: Promise<void> = run
      .part(job.name, () => runAndMeasure(job))
      .finally(() => running.delete(done))
    running.set(done, slots)
  }
  await Promise.all(running.keys())
}

/** Reads the value of `--labs`, and exits if it is invalid. */
export function parseLabCount(value: string): number {
  if (/^[1-8]$/.test(value)) return Number(value)
  process.stderr.write('--labs takes a number from 1 to 8.\n')
  return process.exit(2)
}

function readDurations(file: string): Record<string, number> {
  try {
    return z.record(z.string(), z.number()).parse(JSON.parse(readFileSync(file, 'utf8')))
  } catch {
    return {}
  }
}
