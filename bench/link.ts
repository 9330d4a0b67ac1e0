// Times listing services over SSH on a three-node swarm with Swarmdeck, dockerode's built-in SSH and the
// Docker CLI, with and without 50 ms of added latency. The methods alternate, so load affects them equally.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import net from 'node:net'
import { cpus, loadavg, release, totalmem } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { z } from 'zod'
import { findLab } from './parts/findLab.ts'
import { figuresOf, milliseconds, table, type Figures } from './parts/figures.ts'
import { appWay, commandWay, dockerodeWay, type Target, type Way } from './parts/sshWays.ts'

const addedMs = 50
const services = 6
/** A pause before each sample, so that the previous method's connections and processes can close. */
const settleMs = 100
/** Consecutive requests show the latency without the cold start of a single request. */
const inARow = 5
const script = join(import.meta.dirname, '..', 'e2e', 'lab', 'lab.sh')

/** @param rounds requests per method and node (default 20) */
export async function bench({ rounds = 20 }: { rounds?: number }): Promise<void> {
  // Only managers can list services.
  process.env['MANAGERS'] ??= '3'
  const lab = await findLab()
  const exec = (...words: string[]): string =>
    execFileSync(script, ['exec', ...words], {
      env: { ...process.env, LAB: lab.folder },
      encoding: 'utf8',
    }).trim()
  const names = Array.from({ length: services }, (_, index) => `bench-link-${index + 1}`)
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
    const near = await measure(targets, key, rounds, null)
    const proxy = await startDelay(targets)
    const far = await measure(proxy.targets, key, rounds, proxy.echoPort).finally(proxy.stop)
    const text = report({ near, far, rounds, managers, exec })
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

interface Measured {
  readonly ways: ReadonlyArray<{ readonly name: string; readonly figures: Figures }>
  /** Swarmdeck with no pause between requests. */
  readonly inARow: Figures
  /** A raw TCP round trip through the delay proxy. Null without the proxy. */
  readonly roundTrip: Figures | null
}

async function measure(
  targets: readonly Target[],
  key: string,
  rounds: number,
  echoPort: number | null,
): Promise<Measured> {
  const ways: Way[] = [await appWay(targets, key), dockerodeWay(targets, key), commandWay(targets, key)]
  const samples = ways.map((): number[] => [])
  const row: number[] = []
  const trips: number[] = []
  const echo = echoPort === null ? null : await openEcho(echoPort)
  try {
    // The first round warms caches and compilers and is not counted.
    for (let round = 0; round <= rounds; round++) {
      for (const target of targets.keys()) {
        for (const turn of ways.keys()) {
          const which = (turn + round) % ways.length
          await pause(settleMs)
          const start = performance.now()
          const found = await ways[which]!.list(target)
          const took = performance.now() - start
          if (found < services)
            throw new Error(`${ways[which]!.name} found ${found} services, not ${services}`)
          if (round > 0) samples[which]!.push(took)
        }
        for (let again = 0; again < inARow; again++) {
          const start = performance.now()
          await ways[0]!.list(target)
          if (round > 0) row.push(performance.now() - start)
        }
        if (echo && round > 0) trips.push(await echo.trip())
      }
    }
  } finally {
    echo?.close()
    for (const way of ways) await way.close()
  }
  return {
    ways: ways.map(({ name }, index) => ({ name, figures: figuresOf(samples[index] ?? []) })),
    inARow: figuresOf(row),
    roundTrip: trips.length > 0 ? figuresOf(trips) : null,
  }
}

/** The lab's kernel may lack netem, so a proxy in front of each sshd adds half the delay in each direction. */
async function startDelay(
  targets: readonly Target[],
): Promise<{ targets: Target[]; echoPort: number; stop: () => void }> {
  const words = [String(addedMs / 2), ...targets.map(({ host, port }) => `${host}:${port}`), 'echo']
  const child = spawn(process.execPath, [join(import.meta.dirname, 'parts', 'delayProxy.ts'), ...words], {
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

function report(facts: {
  near: Measured
  far: Measured
  rounds: number
  managers: readonly string[]
  exec: (...words: string[]) => string
}): string {
  const { near, far, rounds, managers, exec } = facts
  const app = near.ways[0]!.figures.median
  const farApp = far.ways[0]!.figures.median
  const trip = far.roundTrip!.median
  const rows = near.ways.map(({ name, figures }, index) => {
    const away = far.ways[index]!.figures
    return [
      name,
      milliseconds(figures.median),
      milliseconds(figures.p95),
      index === 0 ? '1' : `${(figures.median / app).toFixed(0)} ×`,
      milliseconds(away.median),
      milliseconds(away.p95),
      index === 0 ? '1' : `${(away.median / farApp).toFixed(1)} ×`,
    ]
  })
  rows.splice(1, 0, [
    'Swarmdeck, back to back',
    milliseconds(near.inARow.median),
    milliseconds(near.inARow.p95),
    '',
    milliseconds(far.inARow.median),
    milliseconds(far.inARow.p95),
    '',
  ])
  rows.push(['raw round trip', '', '', '', milliseconds(trip), milliseconds(far.roundTrip!.p95), ''])
  const engine = exec('node1', 'docker', 'version', '--format', '{{.Server.Version}}')
  const sshd = execFileSync('sh', ['-c', 'ssh -V 2>&1'], { encoding: 'utf8' }).trim().split(',')[0] ?? ''
  const cli = execFileSync('docker', ['--version'], { encoding: 'utf8' }).trim()
  return `# Listing services over SSH

${table(['method', 'median', 'p95', 'ratio', `median +${addedMs} ms`, `p95 +${addedMs} ms`, 'ratio'], rows)}

- Without added latency: ${near.ways[1]!.name} takes ${(near.ways[1]!.figures.median / app).toFixed(0)} times as long as Swarmdeck (target: at least 100).
- With ${addedMs} ms of added latency: Swarmdeck takes ${((farApp / trip - 1) * 100).toFixed(1)}% longer than a raw round trip (target: at most 10%).

${near.ways[0]!.figures.count} samples per method: ${rounds} rounds, on ${managers.join(', ')} in turn (every manager of a three-node swarm), \`GET /services?status=true\`
with ${services} services. The methods alternate in one run, with a ${settleMs} ms pause before each sample. The delay is a proxy in front of each sshd, ${addedMs / 2} ms each way.

Machine: ${cpus().length} × ${cpus()[0]?.model ?? 'unknown'}, ${Math.round(totalmem() / 2 ** 30)} GiB, Linux ${release()}, Node ${process.versions.node}, Engine ${engine},
${sshd}, ${cli}; load average ${loadavg()[1]?.toFixed(1)} over the last 5 minutes. ${new Date().toISOString().slice(0, 10)}.
`
}
