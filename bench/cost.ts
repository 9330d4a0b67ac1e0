// Measures the traffic and the manager's CPU time that Swarmdeck causes on a real Engine, beside the Docker CLI.
// BENCH_SERVICES selects one size. Such a run does not overwrite results/cost.md.
import { execFile } from 'node:child_process'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import {
  createTempFolders,
  plainEnvironment,
  saveConnection,
  startBrowserHost,
} from '../e2e/fixtures/browserHost.ts'
import { ensureBuilt } from '../scripts/ensureBuilt.ts'
import { connectedApp } from './helpers/connectedApp.ts'
import { fillSwarm } from './helpers/fillSwarm.ts'
import { findLab, type BenchLab } from './helpers/findLab.ts'
import { createLabDocker } from './helpers/labDocker.ts'
import { describeMachine } from './helpers/largeSwarm.ts'
import { formatTable } from './helpers/stats.ts'

const execute = promisify(execFile)
const CLI = join(import.meta.dirname, '../out/main/cli.js')
const MINUTE_MS = 60_000
/** Long enough to include the periodic service list. */
const SAMPLE_MINUTES = Number(process.env['BENCH_MINUTES'] ?? 5)
/** The lab's sshd denies socket forwarding on this port. */
const RESTRICTED_PORT = 2222

async function onManager({ folder }: BenchLab, script: string): Promise<string> {
  const lab = join(import.meta.dirname, '../e2e/lab/lab.sh')
  return (
    await execute(lab, ['exec', 'node1', 'sh', '-c', script], { env: { ...process.env, LAB: folder } })
  ).stdout.trim()
}

/** Returns megabytes, CPU seconds and the number of unfiltered service lists so far. */
async function readCounters(lab: BenchLab): Promise<number[]> {
  const [device] =
    Object.entries(networkInterfaces()).find(([, all]) =>
      all?.some(({ address }) => address === `${lab.net}.1`),
    ) ?? []
  const bytesOf = (side: string) =>
    Number(readFileSync(`/sys/class/net/${device}/statistics/${side}_bytes`, 'utf8'))
  const output = await onManager(
    lab,
    `for pid in $(pgrep -x 'dockerd|containerd|docker|sshd.*'); do cat /proc/$pid/stat; done | awk '{ sum += $14 + $15 + $16 + $17 } END { print sum / 100 }'
    grep -acE 'GET.*/services(\\?(status=[a-z0-9]+)?)?("| |$)' /var/log/docker.log || true`,
  )
  return [(bytesOf('rx') + bytesOf('tx')) / 1e6, ...output.split('\n').map(Number)]
}

export async function bench(): Promise<void> {
  await ensureBuilt()
  const lab = await findLab()
  const size = process.env['BENCH_SERVICES']
  try {
    await onManager(
      lab,
      `grep -q debug /etc/docker/daemon.json || sed -i '1s/{/{ "debug": true,/' /etc/docker/daemon.json; kill -HUP $(cat /var/run/docker.pid)`,
    )
    const sections: string[] = []
    for (const count of size === undefined ? [20, 600] : [Number(size)]) {
      const app = await connectedApp(lab)
      await app.app.handlers.cluster.health({ connectionId: app.connectionId }, app.context)
      const signal = AbortSignal.timeout(MINUTE_MS)
      const host = await app.app.nodeHost(
        app.connectionId,
        await onManager(lab, 'docker info -f {{.Swarm.NodeID}}'),
        signal,
      )
      const { docker } = await host.engine(signal)
      await fillSwarm(docker, count)
      const sizes = [await docker.listServices(), await docker.listTasks(), await docker.listConfigs()].map(
        (all) => (JSON.stringify(all).length / 1e6).toFixed(2),
      )
      await app.close()
      sections.push(
        `## ${count} services\n\nThe lists of services, tasks and configs have ${sizes.join(', ')} MB.\n\n${await measureSwarm(lab)}\n`,
      )
    }
    const text = `# Cost on a real manager

${sections.join('\n')}
\`npm run bench -- cost\`: three nodes with Engine ${await onManager(lab, 'docker version -f {{.Server.Version}}')}, over SSH, with no page open. Rates are averages of ${SAMPLE_MINUTES} minutes. Traffic covers all nodes in both directions. CPU time covers dockerd with debug logging, containerd and sshd. Most services have stopped tasks only. Each running task would add about 2 kB to a plan or deploy, and its metrics to the rates.

${describeMachine()}
`
    console.log(text)
    if (size === undefined) writeFileSync(join(import.meta.dirname, 'results/cost.md'), text)
  } finally {
    lab.down()
  }
}

async function measureSwarm(lab: BenchLab): Promise<string> {
  const folders = createTempFolders()
  const cli = createLabDocker(lab)
  const manager = `${lab.net}.11`
  const key = join(folders.home, '.ssh/id_ed25519')
  copyFileSync(join(lab.folder, 'id_ed25519'), key)
  const knownHosts = [1, 2, 3].map((node) => {
    const address = `${lab.net}.${10 + node}`
    return `${address},[${address}]:${RESTRICTED_PORT} ${readFileSync(join(lab.folder, `node${node}/host_key.pub`), 'utf8')}`
  })
  writeFileSync(join(folders.home, '.ssh/known_hosts'), knownHosts.join(''))
  const file = join(folders.home, 'stack.yml')
  const writeStack = (VERSION: string) => {
    const service = { image: 'registry.lab:5000/web:1.0', stop_grace_period: '1s', environment: { VERSION } }
    writeFileSync(file, JSON.stringify({ version: '3.8', services: { a: service, b: service, c: service } }))
  }
  const target = ['-H', `ssh://root@${manager}`]
  const docker = (...args: string[]) => execute('docker', [...target, ...args], { env: cli.env })
  const swarmdeck = (command: string) =>
    execute(process.execPath, [CLI, command, ...target, '-c', file, 'cost'], {
      env: plainEnvironment(folders.home),
    })

  const rows: string[][] = []
  const measure = async <T>(name: string, work: () => Promise<T>, minutes = 1): Promise<T> => {
    const before = await readCounters(lab)
    const result = await work()
    const row = (await readCounters(lab)).map((value, index) =>
      ((value - (before[index] ?? 0)) / minutes).toFixed(index === 2 ? 1 : 2),
    )
    rows.push([name, ...row])
    console.log(name, ...row)
    return result
  }
  const sample = (name: string) =>
    measure(`${name}, per minute`, () => pause(SAMPLE_MINUTES * MINUTE_MS), SAMPLE_MINUTES)
  const connect = async (port: number) => {
    const data = join(folders.data, String(port))
    saveConnection(data, {
      name: 'lab',
      endpoint: { kind: 'ssh', host: manager, port, user: 'root', auth: { kind: 'key', path: key } },
    })
    const host = await startBrowserHost({ ...folders, data })
    const get = async (path: string) => {
      const response = await fetch(`${host.origin}/api/swarm/${path}`, {
        headers: { authorization: `Bearer ${host.token}` },
      })
      if (!response.ok) throw new Error(await response.text())
      return response.text()
    }
    await get('health')
    await pause(MINUTE_MS)
    return { ...host, get }
  }

  try {
    writeStack('1')
    await measure('`docker service ls`', () => docker('service', 'ls'))
    await measure('`docker stack deploy` of three services, without waiting', () =>
      docker('stack', 'deploy', '-c', file, 'cost'),
    )
    await swarmdeck('deploy')
    writeStack('2')
    await measure('`swarmdeck plan` of three services', () => swarmdeck('plan'))
    await measure('`swarmdeck deploy` of three services', () => swarmdeck('deploy'))

    const host = await measure('The first minute after connecting', () => connect(22))
    await docker('service', 'create', '-d', '--name', 'crash', 'registry.lab:5000/crash:1.0')
    await sample('One crash loop')
    if (!(await host.get('services/crash')).includes('crashLooping'))
      throw new Error('The crash loop was missed.')
    await docker('service', 'rm', 'crash')
    await host.stop()

    const restricted = await connect(RESTRICTED_PORT)
    await sample('Idle without socket forwarding')
    await restricted.stop()
    await docker('stack', 'rm', 'cost')
    return formatTable(['', 'MB', 'Manager CPU seconds', 'Service lists'], rows)
  } finally {
    cli.close()
    folders.remove()
  }
}
