// For random services and nodes, an outage reaches the channel within five minutes, short outages do by the end of
// the second, and a routine change sends nothing.
// SWARMDECK_OUTAGE_SEEDS sets the number of services.
import { afterEach, beforeEach, expect, test } from 'vitest'
import { seededRandom } from '../../../demo/random.ts'
import {
  closeAlerts,
  cluster,
  nodes,
  openAlerts,
  setClusters,
  startWithChannel,
} from '#testing/alerts/alertsFixture.ts'
import { ServiceModel, type Behavior, type ModelSpec } from '#testing/alerts/serviceModel.ts'
import { sampleManager, sampleNode, sampleState } from '#testing/state/samples.ts'
import { withServices, withTasks, type FeedSnapshot } from '#core/state/feed/feedSnapshot.ts'

const SEEDS = Number(process.env['SWARMDECK_OUTAGE_SEEDS'] ?? 60)
const SEEDS_PER_CLUSTER = 60
const FIRST_SEEDS = Array.from(
  { length: Math.ceil(SEEDS / SEEDS_PER_CLUSTER) },
  (_, index) => index * SEEDS_PER_CLUSTER,
)
// Times are in seconds.
const POLL_INTERVAL = 5
const CHANGE_AT = 1200
const END_AT = 2500
const PROMISED = 300

interface Story {
  readonly spec?: Partial<ModelSpec>
  readonly before?: Partial<Behavior>
  readonly after?: Partial<Behavior>
  readonly change?: (model: ServiceModel) => void
  readonly repeatEvery?: number
  readonly isStoppedBefore?: boolean
  /** Counted from the change. Absent if the channel must get nothing. */
  readonly alertWithin?: number
  /** The first of several short outages must send nothing. */
  readonly alertAfter?: number
  /** Docker does not show how long an earlier outage was, so a restart of Swarmdeck forgets it. */
  readonly needsMemory?: boolean
}

const update = (model: ServiceModel) => model.update()
const crash = (model: ServiceModel) => model.kill(1)
const quit = (model: ServiceModel) => model.kill(0)
const start = (model: ServiceModel) => model.scale(model.spec.replicas)

function createScenario(seed: number) {
  const random = seededRandom(seed)
  const pick = <const T>(first: T, ...others: T[]): T => others[random.between(0, others.length)] ?? first
  const startPeriod = pick(null, 0, 60, 240, 600)
  const delay = pick(0, 5, 5, 30, 60, 600)
  const spec: ModelSpec = {
    isGlobal: pick(true, false),
    replicas: pick(1, 1, 2, 3),
    restart: pick('any', 'any', 'on-failure', 'none'),
    delay,
    maxAttempts: pick(0, 0, 1, 3),
    startPeriod,
    stopGrace: pick(10, 120),
    isStartFirst: pick(true, false),
    // With a long delay, only a port tells a server from a timer.
    hasPort: startPeriod === null || delay > 30 || pick(true, false),
    isCron: false,
    historyLimit: pick(1, 2, 5, 5),
  }
  const healthy: Behavior = {
    pull: random.between(1, 100),
    start: random.between(1, (startPeriod ?? 0) + 30),
    run: Infinity,
    stop: random.between(1, spec.stopGrace),
    exitCode: 0,
  }
  const broken = pick<Partial<Behavior>>(
    { start: Infinity },
    { start: Infinity, pull: 1 },
    { pull: Infinity },
    { isRejected: true },
    // With a history of one task, Docker shows no exits.
    ...(spec.historyLimit > 1 ? [{ start: 1, pull: 1, run: random.between(1, 20), exitCode: 1 }] : []),
  )
  const afterUpdate = PROMISED + (broken.start === Infinity ? (startPeriod ?? 0) : 0)
  const script = { hasPort: false, startPeriod: null, maxAttempts: 0, historyLimit: pick(2, 5) }
  const run = { pull: 1, start: 1, run: random.between(35, 90) }
  const cron = {
    spec: { ...script, restart: 'none', isCron: true },
    before: run,
    change: update,
    repeatEvery: 100,
  } as const
  const timer = {
    spec: { ...script, startPeriod, restart: 'any', delay: pick(5, 60, 600) },
    before: run,
  } as const
  const started = { spec: { isGlobal: false }, isStoppedBefore: true, change: start }
  const restarting = { restart: 'any', delay: 5, maxAttempts: 0, historyLimit: pick(2, 5) } as const
  // Three exits never fit into the ten minutes of a crash loop.
  const slow = { pull: 1, start: random.between(45, 160), stop: 1 }
  const cycle = random.between(310, 600)
  const repeated = { spec: { ...restarting, startPeriod: pick(null, 300) }, before: slow, repeatEvery: cycle }
  const stories: Array<[string, Story]> = [
    ['a crash', { change: crash, after: broken, alertWithin: PROMISED }],
    ['an exit with 0', { change: quit, after: broken, alertWithin: PROMISED }],
    [
      'a broken update',
      {
        spec: { isStartFirst: false },
        change: update,
        after: broken,
        alertWithin: afterUpdate + healthy.stop,
      },
    ],
    ['a broken start', { ...started, after: broken, alertWithin: afterUpdate }],
    ['a failing cron job', { ...cron, after: { exitCode: 1 }, alertWithin: PROMISED }],
    [
      'repeated crashes',
      { ...repeated, change: crash, needsMemory: true, alertAfter: cycle, alertWithin: cycle + 75 },
    ],
    [
      'a health check that starts to fail',
      {
        spec: { ...restarting, startPeriod: pick(60, 240, 600) },
        before: { start: 1 },
        change: crash,
        after: { start: Infinity, pull: 1 },
        needsMemory: true,
        // By default, Docker first takes up to 90 seconds to stop the task. Other alerts can delay the message by 20.
        alertWithin: PROMISED - 90 + 20,
      },
    ],
    ['repeated updates', { ...repeated, spec: { ...repeated.spec, isStartFirst: false }, change: update }],
    [
      'repeated stops and starts',
      {
        ...repeated,
        spec: { ...repeated.spec, isGlobal: false },
        change: (model) => [0, model.spec.replicas].forEach((replicas) => model.scale(replicas)),
      },
    ],
    ['crashes that are far apart', { ...repeated, change: crash, repeatEvery: 1100 }],
    ['a first start with the image’s health check', { spec: { startPeriod: null }, before: { start: 420 } }],
    [
      'an update with many retries',
      {
        spec: { startPeriod: 0, retries: 15, isStartFirst: false },
        before: { pull: 1, stop: 1, start: 420 },
        change: update,
      },
    ],
    ['a slow first deploy', { before: { pull: 500 } }],
    ['an update', { change: update }],
    ['a start', started],
    [
      'a quick recovery',
      { spec: { restart: 'any', delay: 5 }, change: crash, after: { pull: 1, start: 30 } },
    ],
    ['a cron job', cron],
    ['a timer or worker', timer],
    [
      'a migration',
      {
        spec: { ...script, startPeriod, restart: pick('none', 'on-failure') },
        before: startPeriod === null ? run : { pull: 1, run: 0 },
        after: { pull: 400 },
        change: update,
      },
    ],
  ]
  const [title, story] = stories[seed % stories.length] ?? expect.unreachable()
  const model = new ServiceModel(`seed${seed}`, { ...spec, ...story.spec }, { ...healthy, ...story.before })
  // A restart of Swarmdeck loses all that Docker does not show.
  const forgetAt =
    model.spec.historyLimit === 5 && !story.needsMemory
      ? CHANGE_AT + POLL_INTERVAL * random.between(1, 100)
      : null
  return { title, story, model, forgetAt }
}

function play({ story, model }: ReturnType<typeof createScenario>, now: number): void {
  model.tick()
  if (story.isStoppedBefore && now === CHANGE_AT - 400) model.scale(0)
  if (now < CHANGE_AT || (now - CHANGE_AT) % (story.repeatEvery ?? Infinity) !== 0) return
  model.behavior = { ...model.behavior, ...story.after }
  story.change?.(model)
}

beforeEach(openAlerts)
afterEach(closeAlerts)

test.each(FIRST_SEEDS)(
  'reports each outage in time, and nothing else, from seed %i',
  { timeout: 180_000 },
  async (firstSeed) => {
    const { channel, wait } = await startWithChannel()
    const scenarios = Array.from({ length: SEEDS_PER_CLUSTER }, (_, index) =>
      createScenario(firstSeed + index),
    )
    let snapshot: FeedSnapshot = {
      state: sampleState({ nodes: nodes([]) }),
      tasksOf: new Map(),
      exitsOf: new Map(),
    }
    const sent = []
    for (let now = 1; now <= END_AT; now++) {
      for (const scenario of scenarios) play(scenario, now)
      if (now % POLL_INTERVAL !== 0) continue
      await wait(POLL_INTERVAL / 60)
      for (const { state, alerts } of channel.messages.splice(0))
        for (const { link, text, because } of alerts)
          sent.push({ name: link?.name, after: now - CHANGE_AT, state, text, because })
      const polled = scenarios.map(({ model }) => model.read())
      const remembered = new Set(
        scenarios.flatMap(({ model, forgetAt }) => (forgetAt === now ? [] : model.name)),
      )
      snapshot = withServices(snapshot, [], remembered, Date.now())
      snapshot = withServices(
        snapshot,
        polled.map(({ service }) => service),
        null,
        Date.now(),
      )
      snapshot = withTasks(
        snapshot,
        new Map(polled.map(({ service, tasks }) => [service.id, tasks])),
        Date.now(),
      ).snapshot
      setClusters(cluster('a', 'prod', {}, snapshot.state))
    }
    const byService = Map.groupBy(sent, ({ name }) => name)
    const violations = scenarios.flatMap(
      ({ title, story: { alertWithin, alertAfter = 0 }, model, forgetAt }) => {
        const messages = byService.get(model.name) ?? []
        const isCorrect =
          alertWithin === undefined
            ? messages.length === 0
            : messages.some(({ after }) => after <= alertWithin) &&
              messages.every(({ after, state }) => after > alertAfter && state === 'firing') &&
              (alertAfter === 0 || messages.length === 1)
        return isCorrect ? [] : `${title}: ${JSON.stringify({ model, forgetAt, messages })}`
      },
    )
    expect(violations).toEqual([])
  },
)

/** Each outage is too short for an alert of its own. */
function createNodeScenario(seed: number) {
  const random = seededRandom(seed)
  const kind = (['flapping', 'flapping', 'drained', 'restarted', 'rare'] as const)[seed % 5]
  const down = random.between(45, 55)
  const cycle = down + (kind === 'rare' ? random.between(920, 1000) : random.between(20, 600))
  return { id: `node${seed}`, kind, down, cycle }
}

// A lost node shortens the delays of services, so the nodes have a cluster of their own.
test.each(FIRST_SEEDS)('reports a node’s second unplanned outage, from seed %i', async (firstSeed) => {
  const { channel, wait } = await startWithChannel()
  const scenarios = Array.from({ length: 20 }, (_, index) => createNodeScenario(firstSeed + index))
  const operations = () =>
    scenarios.map(({ id, kind }) => ({
      state: kind === 'restarted' ? ('running' as const) : ('converged' as const),
      target: { kind: 'node' as const, id, name: id },
    }))
  const sent = []
  for (let now = 0; now <= END_AT; now += POLL_INTERVAL) {
    const workers = scenarios.map(({ id, kind, down, cycle }) =>
      sampleNode({
        id,
        ...(now % cycle < down && { state: 'down', availability: kind === 'drained' ? 'drain' : 'active' }),
      }),
    )
    setClusters({ ...cluster('a', 'prod', { nodes: [sampleManager('m1'), ...workers] }), operations })
    await wait(POLL_INTERVAL / 60)
    for (const { state, alerts } of channel.messages.splice(0))
      for (const { link } of alerts) sent.push({ id: link?.id, now, state })
  }
  const byNode = Map.groupBy(sent, ({ id }) => id)
  const violations = scenarios.filter(({ id, kind, down, cycle }) => {
    const [first, ...others] = byNode.get(id) ?? []
    if (kind !== 'flapping') return first !== undefined
    // A message waits up to 30 seconds for others. An alert that stays open can get one reminder.
    const isInTime = first !== undefined && first.now > cycle && first.now <= cycle + down + 30
    return !isInTime || others.length > 1 || others.some(({ state }) => state !== 'firing')
  })
  expect(violations.map((each) => JSON.stringify([each, byNode.get(each.id)]))).toEqual([])
})
