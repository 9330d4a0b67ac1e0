// Docker's replica counts and its tasks come from separate requests, so a task can start and exit between them.
import { expect, it, onTestFinished, vi } from 'vitest'
import { fakeSwarm } from '#testing/engine/fakeSwarm.ts'
import { connected } from '#testing/state/samples.ts'
import { noHistory } from '../read/services.ts'
import { ClusterPoller } from './clusterPoller.ts'
import { readCluster } from './readCluster.ts'
import { TaskPollScheduler } from './taskPollScheduler.ts'

const INTERVALS = { servicesMs: 0, nodesMs: Infinity, restMs: Infinity }
const POLLS = 8
const timings = [0, 1, 2, 3, 4, 5].flatMap((start) =>
  [1, 2].map((length) => [start, start + length] as const),
)

it.for(timings)(
  'sees a task’s exit if it starts after %i reads and fails after %i',
  async ([start, exit], { signal }) => {
    vi.useFakeTimers({ toFake: ['Date'] })
    onTestFinished(() => void vi.useRealTimers())
    const swarm = await fakeSwarm({})
    onTestFinished(() => swarm.close())
    const time = new Date().toISOString()
    const common = { Version: { Index: 1 }, CreatedAt: time, UpdatedAt: time }
    let reads = 0
    swarm.intercept = ({ path }) => {
      if (path !== '/services' && path !== '/tasks') return undefined
      const State = reads < start ? 'starting' : reads < exit ? 'running' : 'failed'
      reads += 1
      const Spec = { Name: 'web', Mode: { Replicated: { Replicas: 1 } }, TaskTemplate: {} }
      const ServiceStatus = { DesiredTasks: 1, RunningTasks: State === 'running' ? 1 : 0 }
      const task = {
        ID: 't',
        ServiceID: 'web',
        Slot: 1,
        NodeID: [...swarm.nodes.keys()][0],
        Spec: {},
        DesiredState: State === 'failed' ? 'shutdown' : 'running',
        Status: { State, Timestamp: time },
      }
      return { body: [{ ...common, ...(path === '/tasks' ? task : { ID: 'web', Spec, ServiceStatus }) }] }
    }
    // In a large swarm, a stable service waits many minutes for its turn.
    const scheduler = new TaskPollScheduler()
    const next = scheduler.next.bind(scheduler)
    scheduler.next = (services, tasksOf, now) => next(services, tasksOf, now, false)

    const deps = { link: connected, exitsOf: () => new Map(), preview: () => {}, needsAll: () => true }
    const first = await readCluster(swarm.engine, deps, signal)
    let { snapshot } = first
    const poller = new ClusterPoller(swarm.engine, { ...noHistory, scheduler }, first.marks, Date.now())
    for (let poll = 0; poll < POLLS; poll += 1) {
      vi.advanceTimersByTime(8000)
      await poller.poll(
        () => snapshot,
        (each) => (snapshot = each),
        INTERVALS,
        signal,
      )
    }

    expect(snapshot.state.tasks.get('t')?.state).toBe('failed')
    expect(snapshot.state.services.get('web')?.running).toBe(0)
    expect(scheduler.isDirty('web')).toBe(false)
  },
)
