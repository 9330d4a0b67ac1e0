// For random services, an outage reaches the channel within five minutes, and a routine change sends nothing.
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
} from '../../../testing/alerts/alertsFixture.ts'
import { ServiceModel, type Behavior, type ModelSpec } from '../../../testing/alerts/serviceModel.ts'
import { sampleState } from '../../../testing/state/samples.ts'
import { withServices, withTasks, type FeedSnapshot } from '../../core/state/feed/feedSnapshot.ts'

const SEEDS = Number(process.env['SWARMDECK_OUTAGE_SEEDS'] ?? 50)
const SEEDS_PER_CLUSTER = 50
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
  const forgetAt = model.spec.historyLimit === 5 ? CHANGE_AT + POLL_INTERVAL * random.between(1, 100) : null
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

test.each(
  Array.from({ length: Math.ceil(SEEDS / SEEDS_PER_CLUSTER) }, (_, index) => index * SEEDS_PER_CLUSTER),
)('reports each outage in time, and nothing else, from seed %i', { timeout: 180_000 }, async (firstSeed) => {
  const { channel, wait } = await startWithChannel()
  const scenarios = Array.from({ length: SEEDS_PER_CLUSTER }, (_, index) => createScenario(firstSeed + index))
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
  const violations = scenarios.flatMap(({ title, story: { alertWithin }, model, forgetAt }) => {
    const messages = byService.get(model.name) ?? []
    const isCorrect =
      alertWithin === undefined
        ? messages.length === 0
        : messages.some(({ after }) => after <= alertWithin) &&
          messages.every(({ after, state }) => after > 0 && state === 'firing')
    return isCorrect ? [] : `${title}: ${JSON.stringify({ model, forgetAt, messages })}`
  })
  expect(violations).toEqual([])
})
