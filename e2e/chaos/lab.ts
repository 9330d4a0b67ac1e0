// Controls the swarm that the chaos test runs on. State is read directly from the nodes, so that the test does
// not rely on anything that Swarmdeck reports.
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { RunningLab } from '../../scripts/labControl.ts'
import { run } from '../../scripts/processes.ts'
import { READ_FILES, serviceName, type WorkloadName, workloads } from './workloads.ts'

export const NODES = ['node1', 'node2', 'node3'] as const
export const MANAGER = 'node1'

const SCRIPT = join(import.meta.dirname, '..', 'lab', 'lab.sh')
const COMMAND_TIMEOUT_MS = 10 * 60_000
/** The timeout for recovering from a failure. It is long because several runs may share a small machine. */
export const RECOVERY_TIMEOUT_MS = 180_000

export interface Location {
  readonly node: string
  readonly volume: string
}

/** A running or paused container of a workload. */
export interface Task extends Location {
  readonly container: string
  /** The value of the container's `revision` label. The deploy action changes this label. */
  readonly revision: string
}

/** Calls `attempt` until it resolves. After the timeout, rejects with its last error. */
export async function retry<T>(attempt: () => Promise<T>, timeoutMs = RECOVERY_TIMEOUT_MS): Promise<T> {
  const deadline = Date.now() + timeoutMs
  while (true) {
    try {
      return await attempt()
    } catch (error) {
      if (Date.now() > deadline) throw error
      await sleep(1000)
    }
  }
}

const lines = (text: string): string[] => text.split('\n').filter((line) => line !== '')

export class Lab {
  readonly folder: string
  /** The backup destination folder. It is on a small file system, so that the test can fill it up. */
  readonly destination: string
  readonly #net: string
  readonly #env: NodeJS.ProcessEnv

  constructor({ folder, net }: RunningLab) {
    this.folder = folder
    this.destination = join(folder, 'disk')
    this.#net = net
    this.#env = { ...process.env, LAB: folder }
  }

  address(node: string): string {
    return `${this.#net}.${10 + Number(node.slice('node'.length))}`
  }

  /** Runs a lab.sh command and returns its stdout. */
  async control(...args: string[]): Promise<string> {
    const { code, output, stdout } = await run(SCRIPT, args, { env: this.#env, timeout: COMMAND_TIMEOUT_MS })
    if (code !== 0) throw new Error(`lab.sh ${args.join(' ').slice(0, 120)} failed: ${output.trim()}`)
    return stdout.trim()
  }

  shell(node: string, script: string): Promise<string> {
    return this.control('exec', node, 'sh', '-c', script)
  }

  docker(node: string, ...args: string[]): Promise<string> {
    return this.control('exec', node, 'docker', ...args)
  }

  inContainer({ node, container }: Pick<Task, 'node' | 'container'>, script: string): Promise<string> {
    return this.docker(node, 'exec', container, 'sh', '-c', script)
  }

  /** Starts a script in the task's container and returns the process, so that the caller can write to its stdin. */
  attach({ node, container }: Task, script: string): ChildProcessWithoutNullStreams {
    const command = ['exec', node, 'docker', 'exec', '-i', container, 'sh', '-c', script]
    return spawn(SCRIPT, command, { env: this.#env, detached: true })
  }

  async powerOn(node: string): Promise<void> {
    // On a busy machine, lab.sh can time out before Docker has started. In that case, keep waiting for Docker.
    await this.control('start', node).catch(() => retry(() => this.docker(node, 'info')))
  }

  async waitForNodes(): Promise<void> {
    await retry(async () => {
      const states = await this.docker(MANAGER, 'node', 'ls', '--format', '{{.Hostname}} {{.Status}}')
      if (!lines(states).every((line) => line.endsWith(' Ready')))
        throw new Error(`Nodes are down: ${states}`)
    })
  }

  /** The workload's containers on all nodes that respond. */
  async findTasks(workload: WorkloadName): Promise<Task[]> {
    const filter = `--filter=label=com.docker.swarm.service.name=${serviceName(workload)}`
    const format = '--format={{.ID}} {{.Mounts}} {{.Label "revision"}}'
    const found = await Promise.all(
      NODES.map(async (node) => {
        const listed = await this.docker(node, 'ps', '--no-trunc', filter, format).catch(() => '')
        return lines(listed).map((line) => {
          const [container = '', volume = '', revision = ''] = line.split(' ')
          return { node, container, volume, revision }
        })
      }),
    )
    return found.flat()
  }

  /** Returns the IDs of the writes that are visible in the task's container. */
  async readTask(workload: WorkloadName, task: Pick<Task, 'node' | 'container'>): Promise<Set<string>> {
    return new Set(lines(await this.inContainer(task, workloads[workload].read)))
  }

  /** Returns the IDs of the writes in a volume. A temporary container reads them. */
  async readVolume(workload: WorkloadName, { node, volume }: Location): Promise<Set<string>> {
    const { image, folder, environment } = workloads[workload]
    const variables = Object.entries(environment).map(([name, value]) => `--env=${name}=${value}`)
    const mount = `--volume=${volume}:${folder}`
    const container = await this.docker(node, 'run', '--detach', '--network=none', mount, ...variables, image)
    try {
      return await retry(() => this.readTask(workload, { node, container }))
    } finally {
      await this.docker(node, 'rm', '--force', container)
    }
  }

  /** Reads the writes from every volume of a file-based workload. Includes all nodes and unused volumes. */
  async readAllVolumes(workload: WorkloadName): Promise<Set<string>> {
    const folders = `/var/lib/docker/volumes/${serviceName(workload)}*/_data`
    const script = `for folder in ${folders}; do [ ! -d "$folder" ] || (cd "$folder"; ${READ_FILES}); done`
    const contents = await Promise.all(NODES.map((node) => this.shell(node, script)))
    return new Set(contents.flatMap(lines))
  }
}
