// Compares container metrics with `docker stats` on the same node, over SSH and through a jump host.
import { readFileSync, rmSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { HandlerContext } from '#shared/contract/index.ts'
import type { ClusterMetrics, TaskMetrics } from '#shared/model/metrics.ts'
import type { App } from '../../../src/main/app.ts'
import { testApp } from '#testing/appFixture.ts'
import { addressOfNode, hasLab, labDeps, labScript, sshTo, tryOn } from '#testing/lab/labMachines.ts'
import type { TransportDeps } from '#core/dockerEndpoints/transportDeps.ts'
import { dockerOn } from '#testing/lab/labApp.ts'

const stop = new AbortController()
const context: HandlerContext = { signal: stop.signal, caller: { via: 'desktop', user: 'ana' } }
const nodes = [1, 2, 3]
const MIB = 1024 ** 2

/** The CPU percentage and the memory in bytes of a service's task, from the output of `docker stats`. */
function parseStats(output: string, name: string): { readonly cpu: number; readonly memory: number } {
  const line = output.split('\n').find((each) => each.startsWith(`${name}.`)) ?? ''
  const [, cpu = '', amount = '', unit = ''] = / ([\d.]+)% ([\d.]+)(\w+)/.exec(line) ?? []
  return { cpu: Number(cpu), memory: Number(amount) * (unit === 'MiB' ? MIB : 1024) }
}

const mean = (numbers: readonly number[]): number =>
  numbers.reduce((sum, number) => sum + number, 0) / numbers.length

/** `docker stats` omits steal time from the elapsed time, so it overstates CPU usage on a busy hypervisor. */
function readCpuTicks() {
  const ticks = readFileSync('/proc/stat', 'utf8').split(/\s+/, 9).slice(1).map(Number)
  return { total: ticks.reduce((sum, each) => sum + each), steal: ticks[7] ?? 0 }
}

describe.skipIf(!hasLab)('metrics on the lab', () => {
  let deps: TransportDeps
  let app: App
  let connectionId = ''
  let burn = ''
  let hold = ''

  beforeAll(async () => {
    const create = (name: string, script: string, ...flags: string[]): string => {
      tryOn(1, 'docker', 'service', 'rm', name)
      const args = ['service', 'create', '--detach', '--quiet', '--mode', 'global', '--name', name, ...flags]
      const image = 'registry.lab:5000/web:1.0'
      return labScript('exec', 'node1', 'docker', ...args, image, 'sh', '-c', script).trim()
    }
    burn = create('burn', 'while :; do :; done', '--limit-cpu', '0.1')
    hold = create('hold', 'head -c 60000000 /dev/zero >/dev/shm/held; exec sleep 100000')
    // This service repeatedly exceeds its memory limit, so the kernel kills its largest process.
    create(
      'hungry',
      'while :; do head -c 60000000 /dev/zero | tail -c 50000000 >/dev/null; sleep 2; done',
      '--limit-memory',
      '20M',
    )
    deps = await labDeps()
    app = await testApp(deps)
    const draft = { name: 'lab', readOnly: true, endpoint: sshTo(1) }
    connectionId = (await app.handlers.connections.add(draft, context)).id
    await app.handlers.connections.connect({ id: connectionId }, context)
    await app.handlers.cluster.statistics({ connectionId }, context)
    const third = (await app.handlers.nodes.list({ connectionId }, context)).find(
      ({ hostname }) => hostname === 'node3',
    )
    const jump = [{ host: addressOfNode(1), port: 22, user: 'root', auth: sshTo(1).auth }]
    await app.handlers.nodes.setLink(
      { connectionId, node: third?.id ?? '', endpoint: sshTo(3, { jump }) },
      context,
    )
  })
  afterAll(async () => {
    await app.close()
    for (const name of ['burn', 'hold', 'hungry']) tryOn(1, 'docker', 'service', 'rm', name)
    rmSync(deps.homeDir, { recursive: true, force: true })
  })

  async function collectUntil(
    done: (metrics: ClusterMetrics, all: readonly ClusterMetrics[]) => boolean,
  ): Promise<ClusterMetrics[]> {
    const seen: ClusterMetrics[] = []
    for await (const _ of app.handlers.metrics.watch({ connectionId, tasksOf: null }, context)) {
      const of = (id: string) =>
        app.handlers.metrics.now({ connectionId, tasksOf: { kind: 'service', id } }, context)
      const [burning, holding] = [await of(burn), await of(hold)]
      const metrics = { ...burning, tasks: [...burning.tasks, ...holding.tasks] }
      seen.push(metrics)
      if (done(metrics, seen)) break
    }
    return seen
  }

  it('report out-of-memory kills and CPU throttling', async () => {
    const throttled = ({ tasks }: ClusterMetrics): boolean =>
      tasks.some(({ serviceId, throttledPercent }) => serviceId === burn && (throttledPercent ?? 0) > 25)
    await collectUntil(throttled)
    for await (const _ of app.handlers.metrics.watch({ connectionId, tasksOf: null }, context)) {
      const { reasons } = await app.handlers.cluster.health({ connectionId }, context)
      if (reasons.some(({ text }) => /hungry.*memory/.test(text))) break
    }
  })

  it('are within 5% of docker stats on every node, even behind a jump host', async () => {
    const all = await app.handlers.nodes.list({ connectionId }, context)
    const isComplete = ({ tasks }: ClusterMetrics): boolean =>
      tasks.filter(({ serviceId, cpuPercent }) => serviceId === burn && cpuPercent !== null).length === 3 &&
      tasks.filter(({ serviceId, memoryUsed }) => serviceId === hold && (memoryUsed ?? 0) > 50 * MIB)
        .length === 3
    await collectUntil(isComplete)
    const stats = new Map(nodes.map((node) => [node, new Array<{ cpu: number; memory: number }>()]))
    const findOutliers = (seen: readonly ClusterMetrics[]) =>
      nodes.flatMap((node) => {
        const nodeId = all.find(({ hostname }) => hostname === `node${node}`)?.id
        const of = (serviceId: string, pick: (task: TaskMetrics) => number | null): number =>
          mean(
            seen.flatMap(({ tasks }) =>
              tasks
                .filter((task) => task.serviceId === serviceId && task.nodeId === nodeId)
                .flatMap((task) => pick(task) ?? []),
            ),
          )
        const reference = stats.get(node) ?? []
        const cpu = of(burn, (task) => task.cpuPercent) / mean(reference.map((each) => each.cpu))
        const memory = of(hold, (task) => task.memoryUsed) / mean(reference.map((each) => each.memory))
        return Math.abs(cpu - 1) < 0.05 && Math.abs(memory - 1) < 0.05 ? [] : { node, cpu, memory }
      })
    const seen = await collectUntil((_, samples) => {
      // Run `docker stats` between Swarmdeck's samples, so that both measure the same load.
      for (const node of nodes) {
        const start = readCpuTicks()
        const output = dockerOn(node, 'stats', '--no-stream', '--format={{.Name}} {{.CPUPerc}} {{.MemUsage}}')
        const end = readCpuTicks()
        const stolen = (end.steal - start.steal) / (end.total - start.total)
        const cpu = parseStats(output, 'burn').cpu * (1 - stolen)
        stats.get(node)?.push({ cpu, memory: parseStats(output, 'hold').memory })
      }
      // `docker stats` measures only one second, so a busy host needs more samples for a stable mean.
      return samples.length === 16 || (samples.length >= 4 && findOutliers(samples).length === 0)
    })
    expect(seen.at(-1)?.missing).toEqual([])
    expect(findOutliers(seen)).toEqual([])
  }, 240_000)
})
