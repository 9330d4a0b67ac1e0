// Compares the state after partial reads with a full read, for random changes to a demo swarm.
import Dockerode from 'dockerode'
import { expect, it, onTestFinished } from 'vitest'
import { startDemoEngine } from '../../../../demo/engine.ts'
import { seededRandom } from '../../../../demo/random.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { connected } from '#testing/state/samples.ts'
import { readService } from '../read/rawService.ts'
import { noHistory } from '../read/services.ts'
import { ClusterPoller } from './clusterPoller.ts'
import type { FeedSnapshot } from './feedSnapshot.ts'
import { readCluster } from './readCluster.ts'
import { TaskPollScheduler } from './taskPollScheduler.ts'

const { signal } = new AbortController()
const NEVER = { servicesMs: Infinity, nodesMs: Infinity, restMs: Infinity }
const summarize = ({ state }: FeedSnapshot) => ({
  services: Object.fromEntries(state.services),
  tasks: [...state.tasks.values()].map(({ id, phase }) => `${id} ${phase}`).sort(),
})

async function start() {
  const demo = await startDemoEngine({ nodes: 3, services: 0, speed: 200, randomEvents: false })
  onTestFinished(() => demo.close())
  const docker = new Dockerode({ socketPath: demo.socketPath })
  const engine = { docker, apiVersion: '1.51', engineVersion: '28.5' }
  const deps = { link: connected, exitsOf: () => new Map(), preview: () => {}, needsAll: () => true }
  const read = (onlyStack?: string) => readCluster(engine, { ...deps, onlyStack }, signal)
  let { snapshot } = await read()
  const poller = new ClusterPoller(
    engine,
    { ...noHistory, scheduler: new TaskPollScheduler() },
    new Map(),
    Date.now(),
  )
  const poll = (servicesMs = Infinity) =>
    poller.poll(
      () => snapshot,
      (next) => (snapshot = next),
      { ...NEVER, servicesMs },
      signal,
    )
  return {
    read,
    poller,
    poll,
    getService: (id: string) => snapshot.state.services.get(id),
    create: async (Name: string, Mode: object = { Replicated: { Replicas: 1 } }) => {
      const Labels = { 'com.docker.stack.namespace': Name }
      await docker.createService({
        Name,
        Labels,
        Mode,
        TaskTemplate: { ContainerSpec: { Image: 'nginx:1.27' } },
      })
      return (await readService(engine, Name, signal)).ID
    },
    update: (id: string, ForceUpdate: number, Replicas = 1) =>
      eventually(async () => {
        const { Spec, Version } = await readService(engine, id, signal)
        const Mode = 'Global' in (Spec.Mode ?? {}) ? Spec.Mode : { Replicated: { Replicas } }
        await docker.getService(id).update({
          ...Spec,
          Mode,
          TaskTemplate: { ...Spec.TaskTemplate, ForceUpdate },
          version: Version.Index,
        })
      }, 5000),
    remove: (id: string) => docker.getService(id).remove(),
    settle: () =>
      eventually(async () => {
        for (const { health } of (await read()).snapshot.state.services.values())
          expect(['running', 'stopped']).toContain(health)
      }, 10_000),
    expectComplete: () =>
      eventually(async () => {
        await poll()
        expect(summarize(snapshot)).toEqual(summarize((await read()).snapshot))
      }, 10_000),
  }
}

it.each([1, 2, 3])(
  'partial reads give the state of a full read, also after lost events (seed %i)',
  async (seed) => {
    const swarm = await start()
    const random = seededRandom(seed)
    const below = (limit: number) => random.between(0, limit - 1)
    const ids: string[] = []
    for (let round = 0; round < 6; round += 1) {
      const losesEvents = round % 2 === 1
      const changed = new Set<string>()
      for (let step = 1; step <= 6; step += 1) {
        const index = below(ids.length + 2)
        let id = ids[index]
        if (id === undefined)
          ids.push(
            (id = await swarm.create(`s${round}-${step}`, below(3) === 0 ? { Global: {} } : undefined)),
          )
        else if (below(3) === 0) await swarm.remove(ids.splice(index, 1).join())
        else await swarm.update(id, round * 10 + step, below(3))
        if (losesEvents && below(2) === 0) continue
        changed.add(id)
        swarm.poller.requestService(id)
        if (below(2) === 0) await swarm.poll()
      }
      await swarm.settle()
      // Docker sends another event when an update completes.
      for (const id of changed) swarm.poller.requestService(id)
      if (losesEvents) await swarm.poll(0)
      await swarm.expectComplete()
    }
  },
  60_000,
)

it('drops a service whose removal was missed, although the list is the same as before', async () => {
  const swarm = await start()
  await swarm.poll(0)
  const id = await swarm.create('brief', { Replicated: { Replicas: 0 } })
  swarm.poller.requestService(id)
  await swarm.poll()
  await swarm.poll()
  await swarm.remove(id)
  await swarm.poll(0)
  await swarm.expectComplete()
})

it('does not combine an old spec with the tasks of a newer one', async () => {
  const swarm = await start()
  const id = await swarm.create('web')
  await swarm.settle()
  await swarm.poll(0)
  await swarm.poll()
  await swarm.update(id, 0, 0)
  const polling = swarm.poll()
  swarm.poller.requestService(id)
  await polling
  expect(swarm.getService(id)?.desired).toBe(0)
})

it('loads the stopped tasks of only one stack for a command', async () => {
  const swarm = await start()
  const ids = [await swarm.create('own'), await swarm.create('other')]
  await swarm.settle()
  for (const id of ids) await swarm.update(id, 1)
  await eventually(async () => {
    const { tasksOf } = (await swarm.read('own')).snapshot
    expect(ids.map((id) => tasksOf.get(id)?.map(({ state }) => state))).toEqual([
      ['running', 'shutdown'],
      ['running'],
    ])
  }, 10_000)
})
