// Runs the whole application through a scenario, and records what a user could have seen.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import tls from 'node:tls'
import workerThreads from 'node:worker_threads'
import { seededRandom } from '../../demo/random.ts'
import { defaultHeartbeatTiming } from '#core/docker/connection/heartbeat.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import type { Problem } from '#shared/state/problem.ts'
import { pause } from '#shared/util/pause.ts'
import { keychain, testApp, type TestApp } from '../appFixture.ts'
import { startFakeBucket, type FakeBucket } from '../backups/bucketFixture.ts'
import { FaultySwarm, PORTS } from './faultySwarm.ts'
import { createSocketError } from './memoryNetwork.ts'
import { isFinished } from './promises.ts'
import { webhookBody, type Recording } from './recording.ts'
import {
  BACKUP_AT,
  isOneOf,
  SCALE_RULES,
  SLEEPS,
  START_AT,
  type FaultKind,
  type Scenario,
} from './scenarios.ts'
import { advanceClock, clearAllTimers, installClock, jumpClock, wrapMethod } from './virtualClock.ts'

const STEP_MS = 1000
const SAMPLE_INTERVAL_MS = 30_000
/**
 * Polling takes most of the CPU time, so it has its real rate only around the start and end of a fault. Swarmdeck
 * would mistake a much longer interval for sleep.
 */
const SLOW_POLL_INTERVAL_MS = 15_000
const PING_INTERVAL_MS = defaultHeartbeatTiming.intervalMs
const WEBHOOK_URL = 'http://127.0.0.1:3/alerts'

let current: Run

/** Connects this process to the simulated world. It cannot be undone. */
export function installSimulation(): void {
  installClock()
  wrapMethod(tls, 'connect', (_method, _self, [{ port }]: [{ port: number }]) => current.swarm.connect(port))
  wrapMethod(DatabaseSync.prototype, 'exec', (method, database: DatabaseSync, args): unknown => {
    current.trackDatabase(database)
    return Reflect.apply(method, database, args)
  })
  // Polling would spend much of the run on compiling the same SQL.
  const statements = new WeakMap<DatabaseSync, Map<string, unknown>>()
  wrapMethod(DatabaseSync.prototype, 'prepare', (method, database: DatabaseSync, [sql]: [string]) => {
    const cache = statements.get(database) ?? new Map<string, unknown>()
    if (!cache.has(sql)) statements.set(database, cache.set(sql, Reflect.apply(method, database, [sql])))
    return cache.get(sql)
  })
  // The same goes for the date formats that schedules create.
  const formats = new Map<string, Intl.DateTimeFormat>()
  Intl.DateTimeFormat = new Proxy(Intl.DateTimeFormat, {
    construct: (Format, args: [string?, Intl.DateTimeFormatOptions?]) => {
      const format = formats.get(JSON.stringify(args)) ?? new Format(...args)
      formats.set(JSON.stringify(args), format)
      return format
    },
  })
  // A thread would run in real time. Without one, the metrics history stays in memory.
  Object.assign(workerThreads, { Worker: null })
  syncBuiltinESMExports()
}

export async function runScenario(
  scenario: Scenario,
  { withLog, isExact }: { readonly withLog: boolean; readonly isExact: boolean },
): Promise<Recording> {
  jumpClock(START_AT - Date.now(), { timersCount: false })
  const random = seededRandom(scenario.seed)
  Math.random = () => random.next()
  const home = mkdtempSync(join(tmpdir(), 'swarmdeck-simulation-'))
  const bucket = await startFakeBucket()
  current = new Run(scenario, home, bucket)
  const { recording } = current
  const onUncaught = (error: Error): void =>
    void recording.uncaughtErrors.push({ at: Date.now(), text: `Uncaught: ${error.stack}` })
  process.on('uncaughtException', onUncaught)
  try {
    await current.run(isExact)
    return withLog ? recording : { ...recording, log: [] }
  } finally {
    process.off('uncaughtException', onUncaught)
    bucket.close()
    rmSync(home, { recursive: true, force: true })
  }
}

class Run {
  readonly swarm: FaultySwarm
  readonly recording: Recording
  readonly #active = new Set<FaultKind>()
  readonly #home: string
  readonly #bucket: FakeBucket
  #app: TestApp | 'quitting' | null = null
  #database: DatabaseSync | null = null
  #connectionId = ''

  constructor(scenario: Scenario, home: string, bucket: FakeBucket) {
    this.#home = home
    this.#bucket = bucket
    this.swarm = new FaultySwarm(scenario.seed, this.#active)
    const { copies } = this.swarm
    this.recording = { scenario, copies, samples: [], messages: [], backups: [], uncaughtErrors: [], log: [] }
  }

  async run(isExact: boolean): Promise<void> {
    this.#app = await this.#start()
    await this.#stepUntil(this.#configure(this.#app))
    const changes = this.recording.scenario.faults.flatMap(({ from, to }) => [from, to])
    for (;;) {
      const now = Date.now()
      const isChange = changes.includes(now)
      if (isChange) this.#applyFaults()
      const isAsleep = SLEEPS.some((kind) => this.#active.has(kind))
      if (this.#active.has('quit') || this.#active.has('restart')) void this.#quit()
      else if (this.#app === null && !isAsleep)
        this.#app = await this.#start().catch((error: unknown) => {
          if (this.#active.has('diskFull')) return null
          throw error
        })
      const isAbsent = isAsleep || this.#app === null
      if (isChange || isAbsent || now % SAMPLE_INTERVAL_MS === 0) {
        await this.#sample(isAsleep)
        if (isFinished(this.recording)) break
      }
      if (isAbsent) {
        for (const connection of this.swarm.connections) connection.drop()
        const timersCount = !this.#active.has('sleepFrozenTimers')
        jumpClock(Math.min(...changes.filter((at) => at > now)) - now, { timersCount })
        this.swarm.advance(0)
      } else await this.#step(isExact || this.#needsRealPolling(changes) ? 0 : SLOW_POLL_INTERVAL_MS)
    }
    await this.#stepUntil(this.#quit())
  }

  trackDatabase(database: DatabaseSync): void {
    if (database === this.#database || !database.isOpen || database.location() === null) return
    this.#database = database
    this.#applyDiskState()
  }

  #applyDiskState(): void {
    if (this.#database?.isOpen) this.#database.exec(`PRAGMA query_only = ${this.#active.has('diskFull')}`)
  }

  #applyFaults(): void {
    const { faults } = this.recording.scenario
    const now = Date.now()
    for (const { kind } of faults) {
      const isActive = faults.some((each) => each.kind === kind && each.from <= now && now < each.to)
      if (isActive === this.#active.has(kind)) continue
      if (isActive) this.#active.add(kind)
      else this.#active.delete(kind)
      this.swarm.applyFault(kind, isActive)
      if (!isActive && isOneOf(['sleep', 'sleepFrozenTimers'], kind))
        for (const connection of this.swarm.connections) connection.reset()
    }
    this.#applyDiskState()
  }

  #needsRealPolling(changes: readonly number[]): boolean {
    // Swarmdeck counts polls to measure how long a service has been paused or stopped.
    const durationMs = this.swarm.filesState === 'running' ? 15_000 : 300_000
    return changes.some((at) => Date.now() > at - SLOW_POLL_INTERVAL_MS && Date.now() < at + durationMs)
  }

  async #step(minIntervalMs = SLOW_POLL_INTERVAL_MS): Promise<void> {
    Object.assign(defaultHeartbeatTiming, { intervalMs: Math.max(PING_INTERVAL_MS, minIntervalMs) })
    this.swarm.advance(STEP_MS)
    await advanceClock(STEP_MS, minIntervalMs)
  }

  async #stepUntil(work: Promise<void>): Promise<void> {
    while ((await Promise.race([work, Promise.resolve('pending')])) === 'pending') await this.#step()
  }

  #start(): Promise<TestApp> {
    return testApp({
      homeDir: this.#home,
      worksInBackground: true,
      secrets: keychain,
      fetch: (input, init) => this.#fetch(new Request(input, init)),
      log: (level, message, fields = {}) =>
        this.recording.log.push({ at: Date.now(), text: `${level}: ${message} ${JSON.stringify(fields)}` }),
    })
  }

  async #quit(): Promise<void> {
    const app = this.#app
    if (app === null || app === 'quitting') return
    this.#app = 'quitting'
    await app.close()
    await pause(1, app.context.signal)
    clearAllTimers()
    for (const connection of this.swarm.connections) connection.drop()
    this.swarm.connections.clear()
    this.swarm.orphanHelpers()
    this.#app = null
  }

  async #configure({ handlers, context }: TestApp): Promise<void> {
    const { meanwhile, seed } = this.recording.scenario
    const client = localClient(contract, handlers, context.caller)
    const ca = join(this.#home, 'ca.pem')
    writeFileSync(ca, tls.rootCertificates[0] ?? '')
    const endpoint = { kind: 'tls', host: '127.0.0.1', port: PORTS.manager, ca } as const
    const { id: connectionId } = await client.connections.add({
      name: 'Production',
      readOnly: false,
      endpoint,
    })
    this.#connectionId = connectionId
    await client.connections.connect({ id: connectionId })
    await pause(5000, context.signal)
    await client.nodes.setLink({
      connectionId,
      node: 'worker',
      endpoint: { ...endpoint, port: PORTS.worker },
    })
    await client.alerts.addChannel({ kind: 'webhook', name: 'Phone', target: WEBHOOK_URL })
    await client.backups.saveDestination({
      name: 'offsite',
      place: this.#bucket.place,
      secretKey: 'secret',
      isNew: true,
    })
    const addRule = (name: string, at: number, action: ActionInput) => {
      const cron = `${new Date(at).getUTCMinutes()} ${new Date(at).getUTCHours()} * * *`
      const when = { kind: 'schedule', words: cron, cron, timeZone: 'UTC' } as const
      return client.automation.add({ connectionId, name, on: true, when, actions: [action] })
    }
    for (const { at, replicas } of seed % 2 === 0 ? SCALE_RULES : SCALE_RULES.toReversed())
      await addRule(`Scale to ${replicas}`, at, { kind: 'service.scale', service: 'batch', replicas })
    const { id } = await addRule('Nightly backup', BACKUP_AT, {
      kind: 'backup.create',
      sources: [],
      destination: 'offsite',
      meanwhile,
    })
    await client.automation.run({ id })
  }

  async #fetch(request: Request): Promise<Response> {
    request.signal.throwIfAborted()
    const isWebhook = request.url === WEBHOOK_URL
    if (this.#active.has('networkGap') || this.#active.has(isWebhook ? 'channelDown' : 'destinationDown'))
      throw new TypeError('fetch failed', { cause: createSocketError('EHOSTUNREACH') })
    if (isWebhook) {
      this.recording.messages.push({ ...webhookBody.parse(await request.json()), at: Date.now() })
      return new Response()
    }
    if (request.method === 'PUT' && /\/uploads\/.*\.json$/.test(request.url))
      this.recording.backups.push(Date.now())
    return this.#bucket.respond(request)
  }

  async #sample(isAsleep: boolean): Promise<void> {
    const app = isAsleep || this.#app === 'quitting' ? null : this.#app
    const { samples } = this.recording
    const { batchReplicas, filesState, filesRanAt } = this.swarm
    const problems = app === null ? (samples.at(-1)?.problems ?? []) : await this.#readProblems(app)
    samples.push({
      at: Date.now(),
      isAwake: app !== null,
      faults: [...this.#active],
      problems,
      batchReplicas,
      filesState,
      filesRanAt,
    })
  }

  async #readProblems({ handlers, context }: TestApp): Promise<Problem[]> {
    for await (const rows of handlers.problems.watch({ connectionId: this.#connectionId }, context))
      return rows.flatMap(({ problems }) => problems)
    throw new Error('The problem list ended without a result.')
  }
}
