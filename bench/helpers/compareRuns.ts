import { computeStats, formatMs } from './stats.ts'
export type Run = () => Promise<unknown>

/** Times two commands, alternating which runs first. Returns both median times and their ratio, as text. */
export async function compareRuns(
  rounds: number,
  runs: readonly [Run, Run],
  cleanUp?: Run,
): Promise<string[]> {
  const samples: [number[], number[]] = [[], []]
  for (let round = 0; round < rounds; round += 1)
    for (const index of round % 2 === 0 ? ([0, 1] as const) : ([1, 0] as const)) {
      const start = performance.now()
      await runs[index]()
      samples[index].push(performance.now() - start)
      await cleanUp?.()
    }
  const [ours, baseline] = [computeStats(samples[0]).median, computeStats(samples[1]).median]
  return [formatMs(ours), formatMs(baseline), (ours / baseline).toFixed(2)]
}
