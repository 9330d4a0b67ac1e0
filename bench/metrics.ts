// Compares the CPU cost of collecting metrics on a node with many containers: Swarmdeck against `docker stats`.
import { execFileSync } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { cpus, loadavg, release, totalmem } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { z } from 'zod'
import { askJson } from '../src/main/core/docker/ask.ts'
import type { Host } from '../src/main/core/hosts/host.ts'
import { openReader, type ContainerOfTask } from '../src/main/features/metrics/reader.ts'
import { findLab } from './parts/findLab.ts'
import { figuresOf, milliseconds, table } from './parts/figures.ts'

const containersThere = 60
const label = 'bench-metrics'
const node = 'node2'
/** Matches Swarmdeck's polling interval while metrics are on screen. */
const everyMs = 5_000
const script = join(import.meta.dirname, '..', 'e2e', 'lab', 'lab.sh')

/** @param rounds samples per method (default 12) */
export async function bench({ rounds = 12 }: { rounds?: number }): Promise<void> {
  const lab = await findLab(2)
  const exec = (on: string, ...words: string[]): string =>
    execFileSync(script, ['exec', on, ...words], {
      env: { ...process.env, LAB: lab.folder },
      encoding: 'utf8',
      maxBuffer: 64 * 1024 * 1024,
    }).trim()
  process.env['SWARMDECK_LAB'] = lab.folder
  process.env['SWARMDECK_LAB_NET'] = lab.net
  const { labDeps, sshTo } = await import('../src/testing/lab/labMachines.ts')
  const { openHost } = await import('../src/main/core/hosts/openHost.ts')
  const deps = await labDeps([1, 2])
  const { signal } = new AbortController()
  const traffic = { bytes: 0 }
  const host = counted(openHost(deps)(sshTo(2), { hops: [] }), traffic)
  try {
    // Plain containers started one at a time, not service tasks: startup is not being measured.
    const started = `docker run --detach --label ${label} registry.lab:5000/web:1.0 sleep 100000`
    exec(node, 'sh', '-c', `for i in $(seq ${containersThere}); do ${started}; done`)
    const containers = await running(host, signal)

    const reader = await openReader(host, signal)
    await reader.read(containers, signal)
    const ways = {
      nothing: async () => {},
      reader: async () => void (await reader.read(containers, signal)),
      'docker stats': async () => void exec(node, 'docker', 'stats', '--no-stream'),
    }
    const cost = new Map(Object.keys(ways).map((name) => [name, new Array<number>()]))
    const took = new Map(Object.keys(ways).map((name) => [name, new Array<number>()]))
    traffic.bytes = 0
    for (let round = 0; round < rounds; round++)
      for (const [name, read] of Object.entries(ways)) {
        const before = spentOn(exec(node, ...spent))
        const start = performance.now()
        await read()
        took.get(name)?.push(performance.now() - start)
        await pause(Math.max(0, everyMs - (performance.now() - start)))
        const after = spentOn(exec(node, ...spent))
        cost.get(name)?.push(sumOf(before, after))
      }
    const perReading = traffic.bytes / rounds
    reader.close()
    const text = report({ cost, took, perReading, rounds, engine: exec(node, 'docker', '--version') })
    console.log(text)
    const folder = join(import.meta.dirname, 'results')
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, 'metrics.md'), text)
  } finally {
    await host.close()
    rmSync(deps.homeDir, { recursive: true, force: true })
    try {
      exec(node, 'sh', '-c', `docker ps -q --filter label=${label} | xargs -r docker rm -f`)
    } finally {
      lab.down()
    }
  }
}

/** Wraps the host to count the bytes that its scripts output. */
const counted = (host: Host, traffic: { bytes: number }): Host => ({
  address: host.address,
  engine: (signal) => host.engine(signal),
  close: () => host.close(),
  shell: async (signal) => {
    const shell = await host.shell(signal)
    return {
      ...shell,
      bytes: async function* (text, options) {
        for await (const piece of shell.bytes(text, options)) {
          traffic.bytes += piece.length
          yield piece
        }
      },
    }
  },
})

const listed = z.array(z.object({ Id: z.string() }))

async function running(host: Host, signal: AbortSignal): Promise<ContainerOfTask[]> {
  const query = { filters: { label: [label] } }
  const answer = await askJson(
    await host.engine(signal),
    { path: '/containers/json', query, about: 'containers' },
    signal,
  )
  return listed.parse(answer).map(({ Id }) => ({ containerId: Id, id: Id, serviceId: label }))
}

/** Prints the CPU time of every thread on the node, in nanoseconds. */
const spent = [
  'sh',
  '-c',
  'cd /proc; for i in [0-9]*/task/*/schedstat; do read -r n _ <$i && echo "$i $n"; done 2>/dev/null; :',
]
const spentOn = (said: string): Map<string, number> =>
  new Map(
    said.split('\n').map((line) => {
      const [thread = '', nanos = ''] = line.split(' ')
      return [thread, Number(nanos)]
    }),
  )

/** Counts only the threads that exist in both samples, which excludes the docker command itself. */
const sumOf = (before: ReadonlyMap<string, number>, after: ReadonlyMap<string, number>): number =>
  [...after].reduce((sum, [thread, nanos]) => sum + (nanos - (before.get(thread) ?? nanos)), 0) / 1e6

function report({
  cost,
  took,
  perReading,
  rounds,
  engine,
}: {
  readonly cost: ReadonlyMap<string, readonly number[]>
  readonly took: ReadonlyMap<string, readonly number[]>
  readonly perReading: number
  readonly rounds: number
  readonly engine: string
}): string {
  const medianOf = (of: ReadonlyMap<string, readonly number[]>, name: string): number =>
    figuresOf(of.get(name) ?? []).median
  const idle = medianOf(cost, 'nothing')
  const own = medianOf(cost, 'reader') - idle
  const stats = medianOf(cost, 'docker stats') - idle
  const share = (ms: number): string => `${((100 * ms) / everyMs).toFixed(2)}%`
  const row = (label: string, name: string, ms: number, ratio: string): string[] => [
    label,
    milliseconds(ms),
    share(ms),
    milliseconds(medianOf(took, name)),
    ratio,
  ]
  return `# Collecting metrics from a node with ${containersThere} containers

${table(
  ['method', 'CPU per sample', 'of one core, every 5 s', 'response time', 'ratio'],
  [
    row('Swarmdeck', 'reader', own, '1'),
    row('docker stats --no-stream', 'docker stats', stats, `${(stats / own).toFixed(0)} ×`),
  ],
)}

- ${(perReading / 1024).toFixed(1)} KB per sample, ${(perReading / 1024 / (everyMs / 1000)).toFixed(2)} KB/s (targets with 100 containers: under 1% of a core and 10 KB/s).

${rounds} samples per method, alternating, each in a 5 s window. CPU is the median time of all threads on the node, minus that of windows without
a sample (${milliseconds(idle)}). The \`docker\` command itself is not counted.

Machine: ${cpus().length} × ${cpus()[0]?.model ?? 'unknown'}, ${Math.round(totalmem() / 1024 ** 3)} GiB, Linux ${release()}, Node ${process.versions.node}, ${engine};
load average ${loadavg()[1]?.toFixed(1)} over the last 5 minutes. ${new Date().toISOString().slice(0, 10)}.
`
}
