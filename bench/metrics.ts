// Compares how much CPU time Swarmdeck and `docker stats` need to collect metrics on a node with many
// containers.
import { execFileSync } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { cpus, loadavg, release, totalmem } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { z } from 'zod'
import { requestJson } from '#core/docker/readRequests.ts'
import type { Host } from '#core/hosts/host.ts'
import { openReader, type TaskContainer } from '../src/main/features/metrics/nodeMetricsReader.ts'
import { findLab } from './helpers/findLab.ts'
import { computeStats, formatMs, formatTable } from './helpers/stats.ts'

const CONTAINER_COUNT = 60
const label = 'bench-metrics'
const node = 'node2'
/** Matches Swarmdeck's polling interval while metrics are on screen. */
const POLL_INTERVAL_MS = 5_000
const script = join(import.meta.dirname, '..', 'e2e', 'lab', 'lab.sh')

/** @param rounds how many times each method collects the metrics */
export async function bench({ rounds = 12 }: { rounds?: number }): Promise<void> {
  const lab = await findLab(2)
  const exec = (target: string, ...args: string[]): string =>
    execFileSync(script, ['exec', target, ...args], {
      env: { ...process.env, LAB: lab.folder },
      encoding: 'utf8',
      maxBuffer: 64 * 1024 * 1024,
    }).trim()
  process.env['SWARMDECK_LAB'] = lab.folder
  process.env['SWARMDECK_LAB_NET'] = lab.net
  const { labDeps, sshTo } = await import('#testing/lab/labMachines.ts')
  const { openHost } = await import('#core/hosts/openHost.ts')
  const deps = await labDeps([1, 2])
  const { signal } = new AbortController()
  const traffic = { bytes: 0 }
  const host = withTrafficCounter(openHost(deps)(sshTo(2), { hops: [] }), traffic)
  try {
    // Start the containers one at a time, without a service. This is slow, but startup time is not measured.
    const runCommand = `docker run --detach --label ${label} registry.lab:5000/web:1.0 sleep 100000`
    exec(node, 'sh', '-c', `for i in $(seq ${CONTAINER_COUNT}); do ${runCommand}; done`)
    const containers = await listContainers(host, signal)

    const reader = await openReader(host, signal)
    await reader.read(containers, signal)
    const methods = {
      nothing: async () => {},
      reader: async () => void (await reader.read(containers, signal)),
      'docker stats': async () => void exec(node, 'docker', 'stats', '--no-stream'),
    }
    const cost = new Map(Object.keys(methods).map((name) => [name, new Array<number>()]))
    const durations = new Map(Object.keys(methods).map((name) => [name, new Array<number>()]))
    traffic.bytes = 0
    for (let round = 0; round < rounds; round++)
      for (const [name, read] of Object.entries(methods)) {
        const before = parseCpuTimes(exec(node, ...cpuTimesCommand))
        const start = performance.now()
        await read()
        durations.get(name)?.push(performance.now() - start)
        await pause(Math.max(0, POLL_INTERVAL_MS - (performance.now() - start)))
        const after = parseCpuTimes(exec(node, ...cpuTimesCommand))
        cost.get(name)?.push(cpuMsBetween(before, after))
      }
    const bytesPerSample = traffic.bytes / rounds
    reader.close()
    const text = formatReport({
      cost,
      durations,
      bytesPerSample,
      rounds,
      engine: exec(node, 'docker', '--version'),
    })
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

/** Wraps `host`, so that the output size of every script that runs on it is added to `traffic.bytes`. */
const withTrafficCounter = (host: Host, traffic: { bytes: number }): Host => ({
  address: host.address,
  engine: (signal) => host.engine(signal),
  close: () => host.close(),
  shell: async (signal) => {
    const shell = await host.shell(signal)
    return {
      ...shell,
      bytes: async function* (text, options) {
        for await (const chunk of shell.bytes(text, options)) {
          traffic.bytes += chunk.length
          yield chunk
        }
      },
    }
  },
})

const containerListSchema = z.array(z.object({ Id: z.string() }))

async function listContainers(host: Host, signal: AbortSignal): Promise<TaskContainer[]> {
  const query = { filters: { label: [label] } }
  const response = await requestJson(
    await host.engine(signal),
    { path: '/containers/json', query, about: 'containers' },
    signal,
  )
  return containerListSchema.parse(response).map(({ Id }) => ({ containerId: Id, id: Id, serviceId: label }))
}

/** Prints the CPU time of every thread on the node, in nanoseconds. */
const cpuTimesCommand = [
  'sh',
  '-c',
  'cd /proc; for i in [0-9]*/task/*/schedstat; do read -r n _ <$i && echo "$i $n"; done 2>/dev/null; :',
]
const parseCpuTimes = (output: string): Map<string, number> =>
  new Map(
    output.split('\n').map((line) => {
      const [thread = '', nanos = ''] = line.split(' ')
      return [thread, Number(nanos)]
    }),
  )

/**
 * Returns the CPU time that was used between two samples. Only threads that exist in both samples count, so
 * the short-lived `docker` CLI process is left out.
 */
const cpuMsBetween = (before: ReadonlyMap<string, number>, after: ReadonlyMap<string, number>): number =>
  [...after].reduce((sum, [thread, nanos]) => sum + (nanos - (before.get(thread) ?? nanos)), 0) / 1e6

function formatReport({
  cost,
  durations,
  bytesPerSample,
  rounds,
  engine,
}: {
  readonly cost: ReadonlyMap<string, readonly number[]>
  readonly durations: ReadonlyMap<string, readonly number[]>
  readonly bytesPerSample: number
  readonly rounds: number
  readonly engine: string
}): string {
  const medianOf = (samples: ReadonlyMap<string, readonly number[]>, name: string): number =>
    computeStats(samples.get(name) ?? []).median
  const idle = medianOf(cost, 'nothing')
  const readerCost = medianOf(cost, 'reader') - idle
  const stats = medianOf(cost, 'docker stats') - idle
  const formatCorePercent = (ms: number): string => `${((100 * ms) / POLL_INTERVAL_MS).toFixed(2)}%`
  const row = (label: string, name: string, ms: number, ratio: string): string[] => [
    label,
    formatMs(ms),
    formatCorePercent(ms),
    formatMs(medianOf(durations, name)),
    ratio,
  ]
  return `# Collecting metrics from a node with ${CONTAINER_COUNT} containers

${formatTable(
  ['method', 'CPU per sample', 'of one core, every 5 s', 'response time', 'ratio'],
  [
    row('Swarmdeck', 'reader', readerCost, '1'),
    row('docker stats --no-stream', 'docker stats', stats, `${(stats / readerCost).toFixed(0)} ×`),
  ],
)}

- ${(bytesPerSample / 1024).toFixed(1)} KB per sample, ${(bytesPerSample / 1024 / (POLL_INTERVAL_MS / 1000)).toFixed(2)} KB/s (targets with 100 containers: under 1% of a core and 10 KB/s).

${rounds} samples per method, alternating, each in a 5 s window. CPU is the median time of all threads on the node, minus that of windows without
a sample (${formatMs(idle)}). The \`docker\` command itself is not counted.

Machine: ${cpus().length} × ${cpus()[0]?.model ?? 'unknown'}, ${Math.round(totalmem() / 1024 ** 3)} GiB, Linux ${release()}, Node ${process.versions.node}, ${engine};
load average ${loadavg()[1]?.toFixed(1)} over the last 5 minutes. ${new Date().toISOString().slice(0, 10)}.
`
}
