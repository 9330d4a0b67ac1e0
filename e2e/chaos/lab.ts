// Controls the swarm that the chaos test runs on. State is read directly from the nodes, so that the test does
// not rely on anything that Swarmdeck reports.
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { join, posix } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { RunningLab } from '../../scripts/lab/labControl.ts'
import { run } from '../../scripts/processes.ts'
import {
  CHECK_SQLITE,
  HOST_FOLDER,
  READ_FILES,
  serviceName,
  type WorkloadName,
  workloadNames,
  workloads,
} from './workloads.ts'

export const NODES = ['node1', 'node2', 'node3'] as const
export const MANAGER = 'node1'

const SCRIPT = join(import.meta.dirname, '..', 'lab', 'lab.sh')
const COMMAND_TIMEOUT_MS = 10 * 60_000
/** The timeout for recovering from a failure. It is long because several runs may share a small machine. */
export const RECOVERY_TIMEOUT_MS = 180_000

export interface Location {
  readonly node: string
  /** A volume name or a host path. */
  readonly volume: string
}

/** The contents of a volume or host folder. */
export interface DataCopy {
  readonly node: string
  readonly folder: string
  /** The inode number and creation time of the log file. A rename preserves them, but a copy does not. */
  readonly fileId: string
  readonly writes: ReadonlySet<string>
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

  /** Starts counting the bytes that `target` receives from the sshd of `source`. The returned function ends the count. */
  async countSshBytes(source: string, target: string): Promise<() => Promise<number>> {
    const rule = `INPUT -s ${this.address(source)} -p tcp --sport 22`
    await this.shell(target, `iptables -w -I ${rule}`)
    return async () => {
      const counters = await this.shell(
        target,
        `iptables -w -nvxL INPUT | grep spt:22 && iptables -w -D ${rule}`,
      )
      return Number(counters.split(/\s+/)[1])
    }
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

  async assertSqliteIntact(workload: WorkloadName, task: Pick<Task, 'node' | 'container'>): Promise<void> {
    if (workloads[workload].sqliteMode === undefined) return
    const result = await this.inContainer(task, CHECK_SQLITE)
    if (result !== 'ok')
      throw new Error(`The SQLite database of ${workload} is corrupt or missing: ${result.slice(0, 200)}`)
  }

  /** Returns the IDs of the writes in a volume. A temporary container reads them, and checks any SQLite database. */
  async readVolume(workload: WorkloadName, { node, volume }: Location): Promise<Set<string>> {
    const { image, folder, environment } = workloads[workload]
    const variables = Object.entries(environment).map(([name, value]) => `--env=${name}=${value}`)
    const mount = `--volume=${volume}:${folder}`
    const container = await this.docker(node, 'run', '--detach', '--network=none', mount, ...variables, image)
    try {
      await this.assertSqliteIntact(workload, { node, container })
      return await retry(() => this.readTask(workload, { node, container }))
    } finally {
      await this.docker(node, 'rm', '--force', container)
    }
  }

  /** Returns the IDs of the writes in a folder on a node, without going through a container. */
  async readFolder(node: string, folder: string): Promise<Set<string>> {
    return new Set(lines(await this.shell(node, `cd '${folder}' || exit; ${READ_FILES}`)))
  }

  /**
   * Reads every volume or host folder of a file-based workload on all nodes, including unused ones and content
   * that Swarmdeck has set aside.
   */
  async readCopies(workload: WorkloadName): Promise<DataCopy[]> {
    const setAside = `${posix.dirname(HOST_FOLDER)}/.swarmdeck-before-*`
    const folders =
      workload === 'bind'
        ? `${HOST_FOLDER} ${setAside}`
        : `/var/lib/docker/volumes/${serviceName(workload)}*/_data`
    const script = `for folder in ${folders}; do (cd "$folder" 2>/dev/null || exit 0; echo "#$folder"; stat -c %i,%w log 2>/dev/null || echo none; ${READ_FILES}); done`
    const copies = await Promise.all(
      NODES.map(async (node) =>
        (await this.shell(node, script))
          .split('#')
          .slice(1)
          .map((section) => {
            const [folder = '', fileId = '', ...writes] = lines(section)
            return { node, folder, fileId, writes: new Set(writes) }
          }),
      ),
    )
    return copies.flat()
  }

  /** The workloads that are scaled to zero. Only Swarmdeck does that. */
  async findStopped(): Promise<WorkloadName[]> {
    const format = '--format={{.Spec.Name}}={{.Spec.Mode.Replicated.Replicas}}'
    const found = lines(
      await this.docker(MANAGER, 'service', 'inspect', format, ...workloadNames.map(serviceName)),
    )
    return workloadNames.filter((workload) => found.includes(`${serviceName(workload)}=0`))
  }

  inspectService(service: string, format: string): Promise<string> {
    return this.docker(MANAGER, 'service', 'inspect', `--format=${format}`, service)
  }

  async readConstraints(service: string): Promise<string[]> {
    const format = '{{with .Spec.TaskTemplate.Placement}}{{range .Constraints}}{{println .}}{{end}}{{end}}'
    return lines(await this.inspectService(service, format))
  }
}
