// Tests queries, live cluster state and logs on a real swarm over SSH. Compares the results with the Docker
// CLI.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { LogItem } from '#shared/model/containers/logLine.ts'
import type { Engine } from '#core/docker/engine.ts'
import { ClusterFeed } from '#core/state/clusterFeed.ts'
import { readPastEvents } from '#core/state/read/events.ts'
import { readClusterInfo } from '#core/state/read/clusterInfo.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerCli, labConnection, registry } from '#testing/lab/labConnection.ts'
import { readLogs } from '#core/logs/readLogs.ts'
import { listNetworks } from '#core/state/read/networks.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { getService } from '#core/state/read/services.ts'
import { listServiceTasks } from '#core/state/read/tasks.ts'
import { hasLab } from '#testing/lab/labMachines.ts'

const { signal } = new AbortController()
const create = (name: string, ...args: string[]): Promise<string> =>
  dockerCli('service', 'create', '--quiet', '--detach', '--name', name, ...args)

describe.skipIf(!hasLab)('a real swarm', () => {
  let link: ReturnType<typeof labConnection>
  let feed: ClusterFeed
  let engine: Engine

  beforeAll(async () => {
    link = labConnection()
    feed = new ClusterFeed(link, () => {})
    engine = await link.ready(AbortSignal.timeout(120_000))
    await removeAll()
    await create('lab-read-web', '--replicas', '2', `${registry}/web:1.0`)
    await create('lab-read-none', '--constraint', 'node.labels.disk==ssd', `${registry}/web:1.0`)
    await create('lab-read-tty', '-t', `${registry}/chatty:1.0`)
    // Run the crashing service away from node1, where the tests read events. Docker keeps only its last 256
    // events, so the crashes would push out the events that the tests expect.
    const notOnNode1 = ['--constraint', 'node.hostname!=node1']
    await create('lab-read-crash', '--restart-delay', '1s', ...notOnNode1, `${registry}/crash:1.0`)
    await create('lab-read-chatty', '--replicas', '2', '--env', 'RATE=1000', `${registry}/chatty:1.0`)
    await eventually(async () => {
      expect(await getService(engine, 'lab-read-web', signal)).toMatchObject({ running: 2 })
      expect(await getService(engine, 'lab-read-chatty', signal)).toMatchObject({ running: 2 })
      expect(await getService(engine, 'lab-read-tty', signal)).toMatchObject({ running: 1 })
    })
  })
  afterAll(async () => {
    feed.close()
    await link.close()
    await removeAll()
  })
  async function removeAll(): Promise<void> {
    const names = (await dockerCli('service', 'ls', '--quiet', '--filter', 'name=lab-read-')).split(/\s+/)
    const ids = names.filter((each) => each !== '')
    if (ids.length > 0) await dockerCli('service', 'rm', ...ids)
  }

  it('lists the same objects as the Docker CLI', async () => {
    const nodes = await listNodes(engine, signal)
    const output = await dockerCli('node', 'ls', '--format', '{{.Hostname}} {{.Status}} {{.Availability}}')
    expect(nodes.map((n) => `${n.hostname} ${n.state} ${n.availability}`).sort()).toEqual(
      output.toLowerCase().split('\n').sort(),
    )
    // Retry, because Docker may still be deleting the networks of stacks that earlier tests removed.
    await eventually(async () => {
      const networks = await listNetworks(engine, signal)
      const names = await dockerCli(
        'network',
        'ls',
        '--no-trunc',
        '--format',
        '{{.Name}} {{.Driver}} {{.Scope}}',
      )
      expect(networks.map((n) => `${n.name} ${n.driver} ${n.scope}`).sort()).toEqual(names.split('\n').sort())
    })
    expect(await readClusterInfo(engine, signal)).toMatchObject({ nodeName: 'node1', nodes: nodes.length })
    const web = await getService(engine, 'lab-read-web', signal)
    expect(web).toMatchObject({ running: 2, desired: 2, health: 'running', reason: null })
    const tasks = await listServiceTasks(engine, 'lab-read-web', signal)
    const ps = await dockerCli('service', 'ps', '--no-trunc', '--format', '{{.ID}}', 'lab-read-web')
    expect(tasks.map((each) => each.id).sort()).toEqual(ps.split('\n').sort())
  })

  it('explains why a service is degraded', async () => {
    // Retry, because a new service is reported as starting before it is reported as degraded.
    await eventually(async () =>
      expect(await getService(engine, 'lab-read-none', signal)).toMatchObject({
        health: 'degraded',
        reason: { plain: expect.stringContaining('node.labels.disk==ssd') },
      }),
    )
  })

  it('shows a change made by the docker CLI within 2 s', async () => {
    await feed.synced(signal)
    const find = () => [...feed.state.services.values()].find((each) => each.name === 'lab-read-web')
    await dockerCli('service', 'update', '--quiet', '--detach', '--label-add', 'lab=1', 'lab-read-web')
    await eventually(() => expect(find()?.labels).toHaveProperty('lab'))
    await dockerCli('service', 'scale', '--detach', 'lab-read-web=3')
    await eventually(() => {
      expect(find()?.desired).toBe(3)
      const id = find()?.id
      expect([...feed.state.tasks.values()].filter((each) => each.serviceId === id)).toHaveLength(3)
    })
    await eventually(() => expect(find()?.running).toBe(3))
    await dockerCli('network', 'create', '-d', 'overlay', 'lab-read-net')
    await eventually(() => {
      expect([...feed.state.networks.values()].map((each) => each.name)).toContain('lab-read-net')
    })
    await dockerCli('network', 'rm', 'lab-read-net')
    await eventually(() => {
      expect([...feed.state.networks.values()].map((each) => each.name)).not.toContain('lab-read-net')
    })
  })

  it('describes past events', async () => {
    const { events } = await readPastEvents(engine, signal)
    const texts = events.filter((each) => each.actorName === 'lab-read-web').map((each) => each.text)
    expect(texts).toContain('created')
    expect(texts).toContain('scaled from 2 to 3')
  })

  it('returns the requested number of past lines per task, in time order', async () => {
    let lines: ReturnType<typeof linesOf> = []
    // Wait until each task has written enough lines.
    await eventually(async () => {
      lines = (await readAll({ id: 'lab-read-chatty', tail: 200 })).flatMap(linesOf)
      const perTask = Map.groupBy(lines, (each) => each.taskId)
      expect([...perTask.values()].map((taskLines) => taskLines.length)).toEqual([200, 200])
    })
    expect(lines.map((each) => each.at)).toEqual(lines.map((each) => each.at).sort())
    expect(lines.map((each) => each.seq)).toEqual(lines.map((_, i) => i))
  })

  it('follows 1000 lines per second per task without gaps or duplicates', async () => {
    const controller = new AbortController()
    const texts = new Map<string, number[]>()
    let live = false
    const isEnough = () => texts.size === 2 && [...texts.values()].every((numbers) => numbers.length > 3000)
    const deadline = Date.now() + 120_000
    for await (const item of open({ id: 'lab-read-chatty', follow: true, tail: 50 }, controller.signal)) {
      live ||= item.kind === 'live'
      for (const { taskId, text } of linesOf(item)) {
        if (!texts.has(taskId)) texts.set(taskId, [])
        texts.get(taskId)?.push(Number(/^line (\d+)/.exec(text)?.[1]))
      }
      if (isEnough() || Date.now() > deadline) controller.abort()
    }
    expect(live).toBe(true)
    expect(texts.size).toBe(2)
    for (const numbers of texts.values()) {
      expect(numbers.length).toBeGreaterThan(3000)
      const first = numbers[0] ?? 0
      expect(numbers.every((number, i) => number === first + i)).toBe(true)
    }
  })

  it('follows the new tasks of a crashing service without duplicate lines', async () => {
    const controller = new AbortController()
    const byTask = new Map<string, number>()
    const timer = setTimeout(() => controller.abort(), 120_000)
    for await (const item of open({ id: 'lab-read-crash', follow: true, tail: 0 }, controller.signal)) {
      for (const line of linesOf(item)) {
        expect(line).toMatchObject({ stream: 'stderr', text: 'about to fail' })
        byTask.set(line.taskId, (byTask.get(line.taskId) ?? 0) + 1)
      }
      if (byTask.size >= 2) controller.abort()
    }
    clearTimeout(timer)
    // Reading stops after two tasks, but the last batch may also contain lines from a third task.
    expect(byTask.size).toBeGreaterThanOrEqual(2)
    expect([...byTask.values()].filter((count) => count !== 1)).toEqual([])
  })

  it('reads the logs of a TTY service, which Docker does not multiplex', async () => {
    const lines = (await readAll({ id: 'lab-read-tty', tail: 5 })).flatMap(linesOf)
    expect(lines).toHaveLength(5)
    expect(lines[0]?.text).toMatch(/^line \d+ from [0-9a-f]+$/)
  })

  it('ends the log of a finished task, even in follow mode', async () => {
    const tasks = await listServiceTasks(engine, 'lab-read-crash', signal)
    const done = tasks.find((each) => each.phase === 'failed')
    const target = { kind: 'task', id: done?.id ?? '' } as const
    const items: LogItem[] = []
    const query = { target, follow: true, tail: 'all', since: undefined } as const
    for await (const item of readLogs((s) => link.ready(s), query, signal)) items.push(item)
    expect(items.flatMap(linesOf).map((each) => each.text)).toEqual(['about to fail'])
  })

  it('fails to read the log of a missing service', async () => {
    await expect(readAll({ id: 'lab-read-nope', tail: 5 })).rejects.toMatchObject({ code: 'engine.notFound' })
  })

  function open(
    { id, follow = false, tail }: { id: string; follow?: boolean; tail: number },
    abortSignal: AbortSignal,
  ): AsyncGenerator<LogItem> {
    const query = { target: { kind: 'service', id }, follow, tail, since: undefined } as const
    return readLogs((s) => link.ready(s), query, abortSignal)
  }
  async function readAll(query: { id: string; tail: number }): Promise<LogItem[]> {
    const items: LogItem[] = []
    for await (const item of open(query, signal)) items.push(item)
    return items
  }
})

const linesOf = (item: LogItem) => (item.kind === 'lines' ? item.lines : [])
