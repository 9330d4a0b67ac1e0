// Times the short commands of a deployed project, as whole processes.
import { readFileSync } from 'node:fs'
import type { Deployment } from './deployTools.ts'
import { computeStats, formatTable } from './stats.ts'

/** The unit of the times in /proc/PID/stat. */
const TICKS_PER_SECOND = 100

export interface CommandTools {
  readonly ours: Deployment
  readonly baseline: Deployment | undefined
  readonly compose: Deployment
  readonly sharedCompose: Deployment
}

function readChildCpuSeconds(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]?.split(' ') ?? []
  return (Number(fields[13]) + Number(fields[14])) / TICKS_PER_SECOND
}

/** The tools take turns. Returns a table of median seconds, with Swarmdeck's ratio to each other tool. */
export async function timeCommands({ ours, baseline, compose, sharedCompose }: CommandTools, runs: number) {
  const columns = [
    { title: 'Swarmdeck', tool: ours },
    { title: 'Compose, default SSH', tool: compose, isCompose: true },
    { title: 'Compose, shared connection', tool: sharedCompose, isCompose: true },
    ...(baseline ? [{ title: 'Baseline', tool: baseline }] : []),
  ]
  const rows: string[][] = []
  for (const line of ['ps', 'logs --tail 20', 'exec -T web true', 'up', `status ${ours.name}`, 'history']) {
    const samples = columns.map(() => ({ seconds: new Array<number>(), cpu: new Array<number>() }))
    // The first run fills the code cache.
    for (let run = 0; run <= runs; run += 1)
      for (const [index, { tool, isCompose }] of columns.entries()) {
        if (isCompose && /^(status|history)/.test(line)) continue
        const [startedAt, cpuBefore] = [performance.now(), readChildCpuSeconds()]
        await (line === 'up' ? tool.deploy() : tool.run(line))
        if (run === 0) continue
        samples[index]?.seconds.push((performance.now() - startedAt) / 1000)
        samples[index]?.cpu.push(readChildCpuSeconds() - cpuBefore)
      }
    const toCells = (figure: 'seconds' | 'cpu'): string[] => {
      const [own = 0, ...others] = samples.map((each) => computeStats(each[figure]).median)
      const format = (other: number) => `${other.toFixed(2)} s (${(own / other).toFixed(2)} ×)`
      return [`${own.toFixed(2)} s`, ...others.map((other) => (Number.isNaN(other) ? '' : format(other)))]
    }
    const name = `\`${line.replace(` ${ours.name}`, '')}\``
    rows.push([line === 'up' ? `${name} without changes` : name, ...toCells('seconds')])
    if (line === 'ps') rows.push([`CPU time of ${name}`, ...toCells('cpu')])
  }
  return formatTable(['Command', ...columns.map(({ title }) => title)], rows)
}
