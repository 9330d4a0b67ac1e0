// Measures how long it takes to list the services of a three-node swarm over SSH. Compares Swarmdeck,
// dockerode's built-in SSH and the Docker CLI, with and without 50 ms of added latency.
// The three clients take turns, so that background load affects them equally.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import net from 'node:net'
import { cpus, loadavg, release, totalmem } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { z } from 'zod'
import { findLab } from './helpers/findLab.ts'
import { computeStats, formatMs, formatTable, type Stats } from './helpers/stats.ts'
import {
  createSwarmdeckMethod,
  createCliMethod,
  createDockerodeMethod,
  type Target,
  type Method,
} from './helpers/sshMethods.ts'

const ADDED_LATENCY_MS = 50
const SERVICE_COUNT = 6
/** A pause before each sample, so that the previous method's connections and processes can close. */
const SETTLE_MS = 100
/**
 * A request is slower after a pause, so Swarmdeck is also timed for this many requests with no pause between
 * them.
 */
const BACK_TO_BACK_REQUESTS = 5
const script = join(import.meta.dirname, '..', 'e2e', 'lab', 'lab.sh')

/** @param rounds how many requests each client sends to each node */
export async function bench({ rounds = 20 }: { rounds?: number }): Promise<void> {
  // Only managers can list services.
  process.env['MANAGERS'] ??= '3'
  const lab = await findLab()
  const exec = (...args: string[]): string =>
    execFileSync(script, ['exec', ...args], {
      env: { ...process.env, LAB: lab.folder },
      encoding: 'utf8',
    }).trim()
  const names = Array.from({ length: SERVICE_COUNT }, (_, index) => `bench-link-${index + 1}`)
  try {
    for (const name of names)
      exec(
        'node1',
        'docker',
        'service',
        'create',
        '--quiet',
        '--detach',
        '--no-resolve-image',
        '--name',
        name,
        'registry.lab:5000/web:1.0',
      )
    const managers = ['node1', 'node2', 'node3'].filter(
      (node) =>
        existsSync(join(lab.folder, node)) &&
        exec(node, 'docker', 'info', '--format', '{{.Swarm.ControlAvailable}}') === 'true',
    )
    const key = join(lab.folder, 'id_ed25519')
    const targets = managers.map((node) => ({
      host: `${lab.net}.${10 + Number(node.slice(4))}`,
      port: 22,
      hostKey: readFileSync(join(lab.folder, node, 'host_key.pub'), 'utf8'),
    }))
    const direct = await measure(targets, key, rounds, null)
    const proxy = await startDelayProxy(targets)
    const delayed = await measure(proxy.targets, key, rounds, proxy.echoPort).finally(proxy.stop)
    const text = formatReport({ direct, delayed, rounds, managers, exec })
    console.log(text)
    const folder = join(import.meta.dirname, 'results')
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, 'link.md'), text)
  } finally {
    try {
      exec('node1', 'docker', 'service', 'rm', ...names)
    } finally {
      lab.down()
    }
  }
}

interface Measurement {
  readonly methods: ReadonlyArray<{ readonly name: string; readonly stats: Stats }>
  /** Swarmdeck's request times with no pause between requests. */
  readonly backToBack: Stats
  /** The times of plain TCP round trips through the delay proxy. Null if no latency was added. */
  readonly roundTrip: Stats | null
}

async function measure(
  targets: readonly Target[],
  key: string,
  rounds: number,
  echoPort: number | null,
): Promise<Measurement> {
  const methods: Method[] = [
    await createSwarmdeckMethod(targets, key),
    createDockerodeMethod(targets, key),
    createCliMethod(targets, key),
  ]
  const samples = methods.map((): number[] => [])
  const backToBackSamples: number[] = []
  const trips: number[] = []
  const echo = echoPort === null ? null : await openEcho(echoPort)
  try {
    // The first round warms caches and compilers and is not counted.
    for (let round = 0; round <= rounds; round++) {
      for (const target of targets.keys()) {
        for (const turn of methods.keys()) {
          const methodIndex = (turn + round) % methods.length
          await pause(SETTLE_MS)
          const start = performance.now()
          const serviceCount = await methods[methodIndex]!.list(target)
          const elapsedMs = performance.now() - start
          if (serviceCount < SERVICE_COUNT)
            throw new Error(
              `${methods[methodIndex]!.name} found ${serviceCount} services, not ${SERVICE_COUNT}`,
            )
          if (round > 0) samples[methodIndex]!.push(elapsedMs)
        }
        for (let repeat = 0; repeat < BACK_TO_BACK_REQUESTS; repeat++) {
          const start = performance.now()
          await methods[0]!.list(target)
          if (round > 0) backToBackSamples.push(performance.now() - start)
        }
        if (echo && round > 0) trips.push(await echo.trip())
      }
    }
  } finally {
    echo?.close()
    for (const method of methods) await method.close()
  }
  return {
    methods: methods.map(({ name }, index) => ({ name, stats: computeStats(samples[index] ?? []) })),
    backToBack: computeStats(backToBackSamples),
    roundTrip: trips.length > 0 ? computeStats(trips) : null,
  }
}

/**
 * Starts a proxy in front of each sshd that adds half the delay in each direction. Linux's netem is not
 * used, because the lab's kernel may not support it.
 */
async function startDelayProxy(
  targets: readonly Target[],
): Promise<{ targets: Target[]; echoPort: number; stop: () => void }> {
  const args = [String(ADDED_LATENCY_MS / 2), ...targets.map(({ host, port }) => `${host}:${port}`), 'echo']
  const child = spawn(process.execPath, [join(import.meta.dirname, 'helpers', 'delayProxy.ts'), ...args], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const [line]: unknown[] = await once(createInterface(child.stdout), 'line')
  const ports = z.array(z.number()).parse(JSON.parse(String(line)))
  return {
    targets: targets.map((target, index) => ({ ...target, host: '127.0.0.1', port: ports[index]! })),
    echoPort: ports.at(-1)!,
    stop: () => void child.stdin.end(),
  }
}

async function openEcho(port: number): Promise<{ trip(): Promise<number>; close(): void }> {
  const socket = net.connect({ port, host: '127.0.0.1', noDelay: true })
  await once(socket, 'connect')
  return {
    async trip() {
      const start = performance.now()
      socket.write('.')
      await once(socket, 'data')
      return performance.now() - start
    },
    close: () => void socket.destroy(),
  }
}

function formatReport(results: {
  direct: Measurement
  delayed: Measurement
  rounds: number
  managers: readonly string[]
  exec: (...args: string[]) => string
}): string {
  const { direct, delayed, rounds, managers, exec } = results
  const app = direct.methods[0]!.stats.median
  const delayedApp = delayed.methods[0]!.stats.median
  const trip = delayed.roundTrip!.median
  const rows = direct.methods.map(({ name, stats }, index) => {
    const delayedStats = delayed.methods[index]!.stats
    return [
      name,
      formatMs(stats.median),
      formatMs(stats.p95),
      index === 0 ? '1' : `${(stats.median / app).toFixed(0)} ×`,
      formatMs(delayedStats.median),
      formatMs(delayedStats.p95),
      index === 0 ? '1' : `${(delayedStats.median / delayedApp).toFixed(1)} ×`,
    ]
  })
  rows.splice(1, 0, [
    'Swarmdeck, back to back',
    formatMs(direct.backToBack.median),
    formatMs(direct.backToBack.p95),
    '',
    formatMs(delayed.backToBack.median),
    formatMs(delayed.backToBack.p95),
    '',
  ])
  rows.push(['raw round trip', '', '', '', formatMs(trip), formatMs(delayed.roundTrip!.p95), ''])
  const engine = exec('node1', 'docker', 'version', '--format', '{{.Server.Version}}')
  const sshd = execFileSync('sh', ['-c', 'ssh -V 2>&1'], { encoding: 'utf8' }).trim().split(',')[0] ?? ''
  const cli = execFileSync('docker', ['--version'], { encoding: 'utf8' }).trim()
  return `# Listing services over SSH

${formatTable(['method', 'median', 'p95', 'ratio', `median +${ADDED_LATENCY_MS} ms`, `p95 +${ADDED_LATENCY_MS} ms`, 'ratio'], rows)}

- Without added latency: ${direct.methods[1]!.name} takes ${(direct.methods[1]!.stats.median / app).toFixed(0)} times as long as Swarmdeck.
- With ${ADDED_LATENCY_MS} ms of added latency: Swarmdeck takes ${((delayedApp / trip - 1) * 100).toFixed(1)}% longer than a raw round trip.

${direct.methods[0]!.stats.count} samples per method: ${rounds} rounds, on ${managers.join(', ')} in turn (every manager of a three-node swarm), \`GET /services?status=true\`
with ${SERVICE_COUNT} services. The methods alternate in one run, with a ${SETTLE_MS} ms pause before each sample. The delay is a proxy in front of each sshd, ${ADDED_LATENCY_MS / 2} ms each way.

Machine: ${cpus().length} × ${cpus()[0]?.model ?? 'unknown'}, ${Math.round(totalmem() / 2 ** 30)} GiB, Linux ${release()}, Node ${process.versions.node}, Engine ${engine},
${sshd}, ${cli}; load average ${loadavg()[1]?.toFixed(1)} over the last 5 minutes. ${new Date().toISOString().slice(0, 10)}.
`
}
