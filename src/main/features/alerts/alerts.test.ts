// Tests when alerts fire and resolve.
import { Readable } from 'node:stream'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import type { AlertRule } from '#shared/state/alert.ts'
import type { NodeMetrics, TaskMetrics } from '#shared/model/metrics.ts'
import { clusterHealth } from '#core/state/health/health.ts'
import { sampleNode, sampleService } from '#testing/state/samples.ts'
import { WakeDetector } from '#core/jobs/wakeDetector.ts'
import { createAlertStore } from './alertStore.ts'
import { findFailures } from './failedOperations.ts'
import type { SelfCheck } from './evaluateSelfRules.ts'
import { previewRule } from './previewRule.ts'
import { buildMessage } from './alertMessage.ts'
import {
  MINUTE_MS,
  alertStates,
  alertStore,
  alerts,
  closeAlerts,
  cluster,
  clusters,
  createAlerts,
  failedLink,
  log,
  nodes,
  openAlerts,
  setClusters,
  setNodesDown,
  store,
} from '#testing/alerts/alertsFixture.ts'

const startTime = Date.now()
beforeEach(openAlerts)
afterEach(closeAlerts)

it('fires after the waiting time, keeps firing while a problem flaps, and resolves once it stays away', () => {
  setNodesDown('w1')
  alerts.evaluate(startTime)
  expect(alertStates()).toEqual([])
  alerts.evaluate(startTime + MINUTE_MS)
  expect(alertStates()).toEqual([['w1 is down', false]])
  setNodesDown()
  alerts.evaluate(startTime + 2 * MINUTE_MS)
  setNodesDown('w1')
  alerts.evaluate(startTime + 2.5 * MINUTE_MS)
  setNodesDown()
  alerts.evaluate(startTime + 3 * MINUTE_MS)
  alerts.evaluate(startTime + 3.9 * MINUTE_MS)
  expect(alertStates()).toEqual([['w1 is down', false]])
  alerts.evaluate(startTime + 4 * MINUTE_MS)
  expect(alertStates()).toEqual([['w1 is down', true]])
})

function setPausedService(health: 'paused' | 'crashLooping'): void {
  const update = { state: 'paused', message: '', startedAt: null, completedAt: null } as const
  setClusters(
    cluster('a', 'prod', { nodes: nodes([]), services: [sampleService({ name: 'web', health, update })] }),
  )
}

it('raises one alert for a rollout that pauses and then crash loops', () => {
  setPausedService('paused')
  alerts.evaluate(startTime)
  setPausedService('crashLooping')
  alerts.evaluate(startTime + 25_000)
  alerts.evaluate(startTime + 5 * MINUTE_MS)
  expect(alertStates()).toEqual([['web is crash looping', false]])
})

it('does not resolve the alert for a paused update if the service gets worse', () => {
  setPausedService('paused')
  for (const minutes of [0, 1]) alerts.evaluate(startTime + minutes * MINUTE_MS)
  setPausedService('crashLooping')
  for (const minutes of [2, 5]) alerts.evaluate(startTime + minutes * MINUTE_MS)
  expect(alertStates()).toContainEqual(['The update of web is paused', false])
})

/** Runs the real polling on fake timers. */
function startPolling(): void {
  vi.useFakeTimers()
  const wake = new WakeDetector(() => true, log)
  // Stop the wake detector's timer, so that the alert timer is the first to run after the simulated sleep.
  wake.close()
  const stop = alerts.start({ held: true, error: null }, wake)
  onTestFinished(() => {
    stop()
    vi.useRealTimers()
  })
}

it('does not count time asleep, or the minute after it, toward the waiting time', () => {
  startPolling()
  setNodesDown('w1')
  vi.advanceTimersByTime(MINUTE_MS / 2)
  vi.setSystemTime(Date.now() + 60 * MINUTE_MS)
  vi.advanceTimersByTime(1.9 * MINUTE_MS)
  expect(alertStates()).toEqual([])
  vi.advanceTimersByTime(MINUTE_MS)
  expect(alertStates()).toEqual([['w1 is down', false]])
})

it('shows one offline notification instead of alerts, and restarts the waiting time when back online', async () => {
  startPolling()
  const showUnreachable = (isOffline: boolean): void =>
    setClusters({ ...cluster('a', 'prod', { nodes: nodes([]) }, { link: failedLink() }), isOffline })
  const stop = new AbortController()
  const news = Readable.from(alerts.watchNotifications(stop.signal)).toArray()
  showUnreachable(false)
  await vi.advanceTimersByTimeAsync(1.5 * MINUTE_MS)
  showUnreachable(true)
  await vi.advanceTimersByTimeAsync(5 * MINUTE_MS)
  showUnreachable(false)
  await vi.advanceTimersByTimeAsync(1.5 * MINUTE_MS)
  stop.abort()
  expect(await news).toMatchObject([{ connectionId: null, title: 'This computer is offline' }])
  expect(alertStates()).toEqual([])
  await vi.advanceTimersByTimeAsync(MINUTE_MS)
  expect(alertStates()).toEqual([['prod is unreachable', false]])
})

it('sends one desktop notification for a problem with Swarmdeck itself, and lists the alert in every cluster', async () => {
  const down = { severity: 'critical', text: 'server is unreachable', because: null, remedy: null } as const
  const checks: { host: SelfCheck } = { host: down }
  const self = () => ({ checks, isOffline: false })
  createAlerts({ self })
  startPolling()
  setNodesDown()
  const stop = new AbortController()
  const news = Readable.from(alerts.watchNotifications(stop.signal)).toArray()
  await vi.advanceTimersByTimeAsync(3 * MINUTE_MS)
  expect(alertStates()).toEqual([[down.text, false]])
  checks.host = 'ok'
  await vi.advanceTimersByTimeAsync(2 * MINUTE_MS)
  stop.abort()
  expect(await news).toMatchObject([
    { connectionId: null, title: down.text },
    { connectionId: null, title: `Resolved: ${down.text}` },
  ])
})

it('does not resolve the alert of a down node that turns out to have left the swarm', () => {
  setNodesDown('w1')
  alerts.evaluate(startTime)
  alerts.evaluate(startTime + MINUTE_MS)
  const [down] = clusters
  const state = {
    ...down!.state,
    pressures: [{ kind: 'lost', id: 'w1', hasLeft: true }] as const,
  }
  setClusters({ ...down!, state, health: clusterHealth(state) })
  for (const passed of [2, 3, 5]) alerts.evaluate(startTime + passed * MINUTE_MS)
  expect(alertStore.listRecent('a').map(({ endedAt }) => endedAt)).toEqual([null])
})

it('previews how often a rule would have fired, from past alerts and from recorded metrics', async () => {
  setNodesDown('w1')
  alerts.evaluate(startTime)
  alerts.evaluate(startTime + MINUTE_MS)
  setNodesDown()
  alerts.evaluate(startTime + 2 * MINUTE_MS)
  alerts.evaluate(startTime + 3 * MINUTE_MS)
  const { rules } = alertStore.settings()
  const node = rules.find(({ id }) => id === 'node')!
  const cpu = rules.find(({ id }) => id === 'cpu')!
  // These hourly values have two periods above 90%. The second period includes a missing sample and lasts
  // over two hours.
  const values = [10, 95, 10, null, 95, null, 95, 20]
  const past = async () => ({
    times: values.map((_, hour) => hour * 60 * MINUTE_MS),
    cpu: [{ name: '', values }],
    memory: [],
    disk: [],
  })
  const preview = (rule: AlertRule) =>
    previewRule(rule, { alertStore, cluster: clusters[0]!, readHistory: past }, Date.now())
  expect(await preview(node)).toEqual({ day: 1, week: 1, basis: 'past alerts', highest: null })
  expect(await preview({ ...node, only: ['w2'] })).toMatchObject({ day: 0, week: 0 })
  expect(await preview({ ...cpu, only: ['w1'] })).toMatchObject({
    week: 2,
    highest: { name: 'w1', percents: values },
  })
  expect(await preview({ ...cpu, only: ['w1'], minutes: 120 })).toMatchObject({ week: 1 })
})

it('counts and charts a short peak that the weekly averages hide', async () => {
  setNodesDown()
  const quarters = Array.from({ length: 7 * 96 }, (_, index) => index * 15 * MINUTE_MS)
  const minutes = Array.from({ length: 2880 }, (_, index) => 5 * 1440 * MINUTE_MS + index * MINUTE_MS)
  const isPeak = (at: number): boolean => at >= 6.5 * 1440 * MINUTE_MS && at < (6.5 * 1440 + 5) * MINUTE_MS
  const past = async (_: unknown, range: 'twoDays' | 'week') => {
    const times = range === 'week' ? quarters : minutes
    const values = times.map((at) => (range === 'twoDays' && isPeak(at) ? 96 : 40))
    return { times, cpu: [{ name: '', values }], memory: [], disk: [] }
  }
  const cpu = alertStore.settings().rules.find(({ id }) => id === 'cpu')!
  const rule = { ...cpu, only: ['w1'], minutes: 5 }
  const { day, week, highest } = await previewRule(
    rule,
    { alertStore, cluster: clusters[0]!, readHistory: past },
    Date.now(),
  )
  expect([day, week, highest?.percents.filter((percent) => percent === 96).length]).toEqual([1, 1, 1])
})

it('does not fire or resolve other alerts while the cluster is unreachable', () => {
  setNodesDown('w1')
  alerts.evaluate(startTime)
  alerts.evaluate(startTime + MINUTE_MS)
  setClusters(cluster('a', 'prod', { nodes: nodes(['w2']) }, { link: failedLink() }))
  alerts.evaluate(startTime + 2 * MINUTE_MS)
  alerts.evaluate(startTime + 5 * MINUTE_MS)
  expect(alertStates()).toEqual([
    ['prod is unreachable', false],
    ['w1 is down', false],
  ])
})

it('reports task usage relative to its limit, and ignores the metrics of a down node', () => {
  const seen = (state: 'ready' | 'down') => {
    const at = new Date(startTime).toISOString()
    const rates = { diskRead: null, diskWrite: null, networkIn: null, networkOut: null }
    const w1: NodeMetrics = {
      nodeId: 'w1',
      at,
      cpuPercent: 96,
      perCore: [],
      cores: 1,
      load: null,
      memoryUsed: 10,
      memoryTotal: 100,
      swapUsed: null,
      swapTotal: null,
      diskUsed: null,
      diskTotal: null,
      networkIn: null,
      networkOut: null,
      pressure: null,
      uptimeSeconds: null,
    }
    const task: TaskMetrics = {
      taskId: 't1',
      serviceId: 'web',
      nodeId: 'w1',
      cpuPercent: 96,
      throttledPercent: null,
      memoryUsed: 95,
      memoryLimit: 100,
      oomKills: null,
      ...rates,
    }
    const overrides = {
      nodes: [sampleNode({ id: 'w1', state })],
      services: [sampleService({ name: 'web', cpuLimit: 2e9 })],
    }
    const metrics = {
      at,
      paceMs: 5_000,
      nodes: [w1],
      services: [],
      tasks: [task],
      tasksOf: () => [task],
      missing: [],
    }
    setClusters({ ...cluster('a', 'prod', overrides), metrics })
    alerts.evaluate(startTime)
    return alertStates().map(([text]) => text)
  }
  const loads = ['cpu', 'serviceCpu', 'serviceMemory']
  alertStore.updateSettings(({ rules, channels }) => ({
    rules: rules.map((rule) => ({ ...rule, on: loads.includes(rule.id), minutes: 0 })),
    channels,
  }))
  expect(seen('down')).toEqual(['web uses 95% of the memory available to it'])
  expect(seen('ready')).toEqual(['w1 uses 96% of its CPU', 'web uses 95% of the memory available to it'])
})

it('keeps the newest evidence of a failure, and sends it to no channel', () => {
  const failure = {
    about: 'deploy shop',
    what: 'deploy',
    target: 'shop',
    text: 'Failed',
    because: null,
  } as const
  for (const evidence of ['old output', 'new output', undefined]) {
    setClusters({ ...cluster('a', 'prod', { nodes: nodes([]) }), failures: () => [{ ...failure, evidence }] })
    alerts.evaluate(startTime)
  }
  const firing = [...createAlertStore(store.database).listFiring('a').values()]
  expect(firing).toMatchObject([{ alert: { evidence: 'new output' } }])
  const message = buildMessage('firing', firing, { cluster: { id: 'a', name: 'prod' }, page: '' })
  expect(JSON.stringify(message)).not.toContain('output')
})

it('alerts on a failed deploy until a later one succeeds', () => {
  const entry = { connectionId: 'a', connectionName: 'prod', who: 'ana', via: 'browser' } as const
  const deploy = (outcome: 'failed' | 'converged' | 'running', target = 'shop') =>
    store.audit.add({
      ...entry,
      what: 'app.deploy',
      target,
      text: 'deploy it',
      command: null,
      outcome,
      detail: 'the build failed',
    })
  const failures = () =>
    findFailures('a', {
      audit: store.audit,
      state: cluster('a', 'prod', {}).state,
      commits: [],
      operations: [],
    })
  const check = (after: number) => {
    setClusters({ ...cluster('a', 'prod', { nodes: nodes([]) }), failures })
    alerts.evaluate(startTime + after * MINUTE_MS)
    return alertStates()
  }
  deploy('failed')
  deploy('failed')
  deploy('converged', 'blog')
  expect(check(0)).toEqual([['Deploying shop failed', false]])
  // A deploy in progress does not resolve the alert.
  deploy('running')
  expect(check(5)).toEqual([['Deploying shop failed', false]])
  deploy('converged')
  check(6)
  expect(check(7)).toEqual([['Deploying shop failed', true]])
})

it('adds the default rules of a later release only once', () => {
  const { rules } = alertStore.settings()
  const known = rules.slice(0, 13).map((rule) => ({ ...rule, channels: ['ops'] }))
  const channels = [{ id: 'ops', name: '', kind: 'command', target: 'true' }]
  store.database
    .prepare('UPDATE alert_settings SET document = ?')
    .run(JSON.stringify({ rules: known, channels, offered: known.map(({ id }) => id) }))
  const offered = alertStore.settings().rules
  expect(offered.map(({ id }) => id)).toEqual(rules.map(({ id }) => id))
  expect(offered.every((rule) => rule.channels.includes('ops'))).toBe(true)
  alertStore.updateSettings((before) => ({ ...before, rules: before.rules.slice(0, 13) }))
  expect(alertStore.settings().rules).toHaveLength(13)
})
