// Runs the rules of all clusters when they are due, in one program at a time.
import { isDeepStrictEqual } from 'node:util'
import { randomUUID } from 'node:crypto'
import { allNodes } from '../../shared/actions/images.ts'
import { mayRepeat, verbOf, withoutValues, type Action } from '../../shared/actions/index.ts'
import type { Caller } from '../../shared/contract/index.ts'
import { AppError, type ErrorCode } from '../../shared/errors.ts'
import type {
  AlertMark,
  AutomationDraft,
  AutomationRule,
  AutomationRun,
  AutomationState,
  ByLoad,
} from '../../shared/model/automation.ts'
import type { Operation } from '../../shared/model/operation.ts'
import { pause } from '../../shared/pause.ts'
import { counted, listed } from '../actions/consequence.ts'
import type { FollowedBranch } from '../apps/watchCommits.ts'
import type { Log } from '../deps.ts'
import type { Room } from '../services/roomFor.ts'
import type { StackNews } from '../stacks/planNewest.ts'
import { mostRuns, type AutomationBook, type Outcome, type Reason } from './automationBook.ts'
import { lastTimes, nextOf } from './readSchedule.ts'
import { ReplicasByLoad, type Seen } from './replicasByLoad.ts'

export interface AutomationParts {
  readonly book: AutomationBook
  /** Runs an action to its end. */
  readonly run: (
    connectionId: string,
    action: Action,
    caller: Caller,
    signal: AbortSignal,
  ) => Promise<Operation>
  /** What a service runs and uses, as measured last; null where that is not known, `gone` where there is no such service. */
  readonly loadOf: (connectionId: string, service: string, figure: ByLoad['figure']) => Load | 'gone' | null
  /** What labels of services ask for; null where that is not known now. */
  readonly labelled: (connectionId: string) => readonly Labelled[] | null
  /** Whether it is a job that still runs, by whoever began it: it would be stopped and begun anew. */
  readonly isUnderWay: (connectionId: string, action: Action) => boolean
  /** Why none of its tasks starts, where it is such a job; else null. */
  readonly stalled: (connectionId: string, action: Action) => string | null
  /** Whether the cluster can be told anything now. */
  readonly isLive: (connectionId: string) => boolean
  /** Alerts of one alert rule that began after this mark, oldest first. */
  readonly alertsAfter: (connectionId: string, ruleId: string, mark: AlertMark) => readonly BegunAlert[]
  readonly newestAlertId: () => number
  /** Commits that wait on the branch of a stack, newest first, and when it was last deployed from there as a whole. */
  readonly commits: (connectionId: string, stack: string, signal: AbortSignal) => Promise<StackNews>
  /** Registers a run as running work, so that shutdown waits until its outcome is recorded. */
  readonly track: (rule: AutomationRule, run: () => Promise<void>) => Promise<void>
  readonly caller: Caller
  readonly log: Log
}

/** Milliseconds. */
const lookEvery = 2_000
const readLabelsEvery = 10_000
/** A run that begins so much later was missed: a moment's delay is none. */
const graceMs = 60_000
const hourMs = 3_600_000
/** A commit that could not be deployed for a reason that may pass is tried again. */
const againMs = 30 * 60_000
const mostLog = 40
const mostShown = 50
const isStalled = 'The job is stalled.'
const waitsForCluster = 'Waiting for the cluster, which is out of reach'

export interface BegunAlert extends Readonly<AlertMark> {
  readonly text: string
  /** Null where it is about no node. */
  readonly nodeId: string | null
}

export interface Load extends Seen {
  /** How many more tasks find a node, and why no more do. */
  readonly roomFor: (more: number) => Pick<Room, 'placed' | 'why'>
}

/** A service that is to be scaled by load. */
export interface Labelled {
  readonly service: string
  readonly when: ByLoad
}

export class Automation {
  readonly #parts: AutomationParts
  readonly #closing = new AbortController()
  /** By rule, with the time of the last measurement. */
  readonly #scaling = new Map<string, { readonly at: number; readonly replicas: ReplicasByLoad }>()
  #labelsReadAt = 0

  constructor(parts: AutomationParts) {
    this.#parts = parts
  }

  /** @returns how to stop @param isOurs whether this program is the one that runs them */
  start(isOurs: () => boolean): () => void {
    const timer = setInterval(() => {
      try {
        if (isOurs()) this.look(new Date())
      } catch (error) {
        this.#parts.log('error', 'Rules could not be run', { error: String(error) })
      }
    }, lookEvery).unref()
    return () => clearInterval(timer)
  }

  /** Begins what is due. */
  look(now: Date): void {
    // What a program left in the middle is not begun again.
    this.#parts.book.endLeftovers({
      outcome: 'failed',
      detail: 'Swarmdeck ended in the middle of it',
      log: [],
    })
    if (Math.abs(now.getTime() - this.#labelsReadAt) >= readLabelsEvery) {
      this.#labelsReadAt = now.getTime()
      for (const connectionId of this.#parts.book.followingLabels()) this.#readLabels(connectionId)
    }
    for (const { rule, nextAt } of this.#parts.book.rules()) {
      if (!rule.on) continue
      const { when } = rule
      if (when.kind === 'commit') continue
      if (when.kind === 'load') {
        this.#follow(rule, when)
        continue
      }
      this.#noteStall(rule)
      if (when.kind === 'alert') {
        this.#answer(rule, when.rule)
        continue
      }
      const next = nextOf(when, this.#unlessDone(rule, now))
      // A clock that was ahead and is put right would leave it waiting.
      if (nextAt === null || (next !== null && nextAt > next)) this.#parts.book.save(rule, next)
      else if (nextAt <= now) this.#due(rule, nextAt, now, next)
    }
  }

  /** @throws AppError `engine.notFound`; `engine.conflict` while it runs; `input.invalid` where the load decides */
  runNow(id: string): void {
    const { rule, nextAt } = this.#find(id)
    // Its action holds the replicas of the day it was made.
    if (rule.when.kind === 'load')
      throw new AppError('input.invalid', `${rule.name} runs when the load asks for it.`, {
        hint: 'Scale the service by hand to change it now.',
      })
    if (this.#isUnderWay(rule)) throw new AppError('engine.conflict', `${rule.name} is still running.`)
    this.#begin(rule, { why: 'by hand' }, nextAt)
  }

  /** @throws AppError `input.invalid` for what may not run by itself */
  add(
    { keepId, ...draft }: AutomationDraft & { readonly keepId?: string | undefined },
    caller: Caller,
  ): AutomationRule {
    validateRule(draft)
    const id = keepId ?? randomUUID()
    if (this.#parts.book.find(id) !== null)
      throw new AppError('engine.conflict', `A rule with the id of “${draft.name}” already exists.`)
    const rule = this.#fromNow({
      ...draft,
      id,
      by: caller.user,
      fromLabels: false,
      problem: null,
    })
    this.#parts.book.save(rule, nextTime(rule))
    return rule
  }

  /** @throws AppError `engine.notFound` */
  change(id: string, to: Partial<AutomationDraft>): void {
    const { rule, nextAt } = this.#find(id)
    refuseFromLabels(rule)
    const next = { ...rule, ...to }
    if (to.actions !== undefined || to.when !== undefined) validateRule(next)
    const isSameTime = rule.on === next.on && isDeepStrictEqual(rule.when, next.when)
    if (isSameTime) this.#parts.book.save(next, nextAt)
    else this.#parts.book.save(this.#fromNow({ ...next, problem: null }), nextTime(next))
  }

  remove(id: string): void {
    const rule = this.#parts.book.find(id)?.rule
    if (rule !== undefined) refuseFromLabels(rule)
    this.#parts.book.remove(id)
  }

  /** Whether services with labels of an autoscaler are scaled by load. */
  followLabels(connectionId: string, on: boolean): void {
    const { book } = this.#parts
    book.followLabels(connectionId, on)
    if (on) this.#readLabels(connectionId)
    else for (const { rule } of book.rules(connectionId)) if (rule.fromLabels) book.remove(rule.id)
  }

  /** Names or ids of the services whose replicas a rule keeps within their load. */
  scaledByLoad(connectionId: string): ReadonlySet<string> {
    return new Set(
      this.#parts.book
        .rules(connectionId)
        .flatMap(({ rule: { on, when, actions } }) =>
          on && when.kind === 'load'
            ? actions.flatMap((each) => (each.kind === 'service.scale' ? each.service : []))
            : [],
        ),
    )
  }

  async *watch(
    connectionId: string,
    signal: AbortSignal,
    runsOf?: string,
  ): AsyncGenerator<{ rules: AutomationState[]; runs: AutomationRun[]; followsLabels: boolean }> {
    let shown: unknown = null
    while (!signal.aborted) {
      const { book } = this.#parts
      const rules = book
        .rules(connectionId)
        .map(({ rule, nextAt }) => ({
          ...rule,
          nextAt: rule.on && rule.when.kind === 'schedule' ? (nextAt?.toISOString() ?? null) : null,
          last: book.latest(rule.id),
        }))
        .sort((a, b) => a.name.localeCompare(b.name))
      const followsLabels = book.followingLabels().has(connectionId)
      const runs = book.runs(connectionId, runsOf === undefined ? mostShown : mostRuns, runsOf)
      const next = { rules, runs, followsLabels }
      if (!isDeepStrictEqual(next, shown)) yield next
      shown = next
      // Another program may have written them.
      await pause(1_000, signal)
    }
  }

  /** Rules whose last run failed, or whose repository has been out of reach for long, for the alerts. */
  failures(
    connectionId: string,
  ): Array<{ readonly rule: AutomationRule; readonly because: string; readonly hasRun: boolean }> {
    return this.#parts.book.rules(connectionId).flatMap(({ rule }) => {
      if (!rule.on) return []
      const run = this.#parts.book.latest(rule.id)
      const hasRun = run?.outcome === 'failed'
      const { problem } = rule
      const isLong = problem !== null && Date.now() - Date.parse(problem.since) >= hourMs
      const because = hasRun ? run.detail : isLong ? problem.text : null
      return because === null ? [] : [{ rule, because, hasRun }]
    })
  }

  /** Rules that are switched on, of one cluster or of all; `due`: the last two times, the latest first. */
  active(connectionId?: string): Array<{
    readonly name: string
    readonly actions: AutomationRule['actions']
    readonly due: readonly Date[]
    readonly failed: string | null
  }> {
    const { book } = this.#parts
    return book.rules(connectionId).flatMap(({ rule: { id, on, name, actions, when } }) => {
      if (!on) return []
      const run = book.latest(id)
      const due = when.kind === 'schedule' ? lastTimes(when, 2) : []
      return [{ name, actions, due, failed: run?.outcome === 'failed' ? run.detail : null }]
    })
  }

  /** Stacks that follow their branch. */
  followed(): Array<FollowedBranch & { readonly connectionId: string; readonly stack: string }> {
    return this.#parts.book.rules().flatMap(({ rule }) => {
      const {
        id,
        connectionId,
        on,
        when,
        actions: [action],
      } = rule
      return on &&
        when.kind === 'commit' &&
        action?.kind === 'stack.deployNewest' &&
        this.#parts.isLive(connectionId)
        ? [
            {
              id,
              connectionId,
              stack: action.stack,
              look: (signal: AbortSignal) => this.#lookForCommits(rule, signal),
            },
          ]
        : []
    })
  }

  close(): void {
    this.#closing.abort()
  }

  /** A clock that is put back by moments does not make a run due again. */
  #unlessDone(rule: AutomationRule, now: Date): Date {
    const began = new Date(this.#parts.book.latest(rule.id)?.beganAt ?? 0)
    return began > now && began.getTime() - now.getTime() < hourMs ? began : now
  }

  #due(rule: AutomationRule, dueAt: Date, now: Date, next: Date | null): void {
    const isLate = now.getTime() - dueAt.getTime() > graceMs
    if (isLate && rule.when.kind === 'schedule' && !rule.when.catchUp) {
      const detail = 'Swarmdeck was not running, or the cluster was out of reach'
      this.#note(rule, null)
      this.#parts.book.begin(rule, { why: 'schedule' }, next, { outcome: 'missed', detail, log: [] })
      return
    }
    if (this.#waitsForCluster(rule)) return
    if (this.#isUnderWay(rule) && rule.overlap === 'wait') return
    this.#begin(rule, { why: isLate ? 'schedule, late' : 'schedule' }, next)
  }

  /** What is due stays so until the cluster is back, and says so. */
  #waitsForCluster(rule: AutomationRule): boolean {
    const isLive = this.#parts.isLive(rule.connectionId)
    if (!isLive) this.#note(rule, waitsForCluster)
    else if (rule.problem?.text === waitsForCluster) this.#note(rule, null)
    return !isLive
  }

  /** A job whose node is gone waits for it, and its run goes on meanwhile. */
  #noteStall(rule: AutomationRule): void {
    const { book, isLive, stalled } = this.#parts
    if (!isLive(rule.connectionId)) return
    const [why] = book.isRunning(rule.id)
      ? rule.actions.flatMap((action) => stalled(rule.connectionId, action) ?? [])
      : []
    if (why !== undefined) this.#note(rule, `${isStalled} ${why}`)
    else if (rule.problem?.text.startsWith(isStalled) === true) this.#note(rule, null)
  }

  /** Alerts that began before are not its concern. */
  #fromNow(rule: AutomationRule): AutomationRule {
    if (rule.when.kind !== 'alert') return rule
    return { ...rule, answered: { id: this.#parts.newestAlertId(), since: new Date().toISOString() } }
  }

  #begin(rule: AutomationRule, reason: Reason, next: Date | null): void {
    const { book } = this.#parts
    if (this.#isUnderWay(rule)) {
      book.begin(rule, reason, next, { outcome: 'skipped', detail: 'The last run still went on', log: [] })
      return
    }
    const runId = book.begin(rule, reason, next)
    void this.#parts.track(rule, () => this.#runToItsEnd(runId, rule))
  }

  /** Alerts that begin together, or during a run that is waited for, are answered by one run. */
  #answer(rule: AutomationRule, alertRule: string): void {
    if (rule.answered === undefined) return this.#parts.book.save(this.#fromNow(rule), null)
    const all = this.#parts.alertsAfter(rule.connectionId, alertRule, rule.answered)
    const [first, ...others] = all
    if (first === undefined || this.#waitsForCluster(rule)) return
    if (rule.overlap === 'wait' && this.#isUnderWay(rule)) return
    const answered = all.reduce<AlertMark>(
      (mark, { id, since }) => ({
        id: Math.max(mark.id, id),
        since: since > mark.since ? since : mark.since,
      }),
      rule.answered,
    )
    const nodes = [...new Set(all.flatMap(({ nodeId }) => nodeId ?? []))]
    const actions = rule.actions.map((action) =>
      action.kind === 'image.prune' && action.nodes.includes(allNodes) && nodes.length > 0
        ? { ...action, nodes }
        : action,
    )
    const why = others.length === 0 ? first.text : `${first.text}; ${counted(others.length, 'more alert')}`
    this.#begin({ ...rule, actions, answered }, { why }, null)
  }

  /** Sets the replicas that the load asks for, once for each new measurement. */
  #follow(rule: AutomationRule, when: ByLoad): void {
    const [action] = rule.actions
    if (action?.kind !== 'service.scale' || this.#parts.book.isRunning(rule.id)) return
    const load = this.#parts.loadOf(rule.connectionId, action.service, when.figure)
    const gone = `There is no service ${action.service} with replicas`
    if (load === 'gone') return void this.#note(rule, gone)
    if (load === null) return
    if (rule.problem?.text === gone) return void this.#note(rule, null)
    const known = this.#scaling.get(rule.id) ?? { at: 0, replicas: new ReplicasByLoad() }
    if (known.at === load.at) return
    this.#scaling.set(rule.id, { ...known, at: load.at })
    const more = known.replicas.next(when, load) - load.replicas
    const used = `${when.figure === 'cpu' ? 'CPU' : 'memory'} at ${Math.round(load.percent)} %`
    const room = more > 0 ? load.roomFor(more) : { placed: more, why: [] }
    const lacking =
      room.placed === more ? null : `No node has room for another task: ${listed(room.why, 3) || 'none fits'}`
    const isNew = this.#note(rule, lacking)
    if (room.placed !== 0) {
      const replicas = load.replicas + room.placed
      const why = lacking === null ? used : `${used}. ${lacking} after ${counted(room.placed, 'more')}`
      this.#begin({ ...rule, actions: [{ ...action, replicas, from: load.replicas }] }, { why }, null)
    } else if (lacking !== null && isNew)
      this.#parts.book.begin(rule, { why: used }, null, { outcome: 'skipped', detail: lacking, log: [] })
  }

  /** Keeps what stands in the way of a rule. @returns whether it is news */
  #note({ id, problem }: AutomationRule, text: string | null): boolean {
    if (text === (problem?.text ?? null)) return false
    const since = problem?.since ?? new Date().toISOString()
    this.#parts.book.note(id, text === null ? null : { text, since })
    return problem === null
  }

  /** Makes the rules that labels ask for. A service that has a rule of its own keeps that. */
  #readLabels(connectionId: string): void {
    const { book, labelled } = this.#parts
    const asked = labelled(connectionId)
    if (asked === null) return
    const rules = book.rules(connectionId).map(({ rule }) => rule)
    const serviceOf = ({ when, actions: [action] }: AutomationRule): string | null =>
      when.kind === 'load' && action?.kind === 'service.scale' ? action.service : null
    const own = new Set(rules.filter(({ fromLabels }) => !fromLabels).map(serviceOf))
    const wanted = new Map(
      asked.filter(({ service }) => !own.has(service)).map((each) => [each.service, each]),
    )
    for (const rule of rules.filter(({ fromLabels }) => fromLabels)) {
      const service = serviceOf(rule) ?? ''
      const same = wanted.get(service)
      wanted.delete(service)
      if (same === undefined) book.remove(rule.id)
      else if (!isDeepStrictEqual(same.when, rule.when)) book.save({ ...rule, ...ruleOf(same) }, null)
    }
    for (const each of wanted.values()) {
      const rule = { id: randomUUID(), connectionId, on: true, overlap: 'skip', by: 'labels' } as const
      book.save({ ...rule, ...ruleOf(each), fromLabels: true, problem: null }, null)
    }
  }

  /** Begins to deploy a commit once, whatever comes of it. */
  async #lookForCommits({ id, connectionId, actions: [action] }: AutomationRule, signal: AbortSignal) {
    const { book, commits } = this.#parts
    if (action?.kind !== 'stack.deployNewest') return
    const news = await commits(connectionId, action.stack, signal).catch((error: unknown) => {
      signal.throwIfAborted()
      return error instanceof Error ? error.message : String(error)
    })
    // It may have been changed while the repository was asked.
    const rule = book.find(id)?.rule
    if (rule?.on !== true || this.#isUnderWay(rule)) return
    this.#note(rule, typeof news === 'string' ? news : null)
    if (typeof news === 'string') return
    const [newest] = news.commits
    if (newest === undefined) {
      const last = book.latest(id)
      if (last?.outcome === 'failed' && news.deployedAt !== null && news.deployedAt > last.beganAt) {
        const detail = 'The newest commit was deployed by hand'
        book.begin(rule, { why: 'by hand' }, null, { outcome: 'done', detail, log: [] })
      }
      return
    }
    const before = book.about(id, newest.commit)
    const waitedMs = Date.now() - Date.parse(before?.endedAt ?? '')
    if (before !== null && !(before.again === true && (before.outcome === 'skipped' || waitedMs >= againMs)))
      return
    const why = `commit ${newest.commit.slice(0, 7)} “${newest.subject}” by ${newest.by}`
    this.#begin(rule, { why, commit: newest.commit }, null)
  }

  #isUnderWay({ id, connectionId, actions }: AutomationRule): boolean {
    const { book, isUnderWay } = this.#parts
    return book.isRunning(id) || actions.some((action) => isUnderWay(connectionId, action))
  }

  async #runToItsEnd(id: number, rule: AutomationRule): Promise<void> {
    const { book, log } = this.#parts
    const ended = await this.#run(rule)
    try {
      book.end(id, ended)
      if (rule.when.kind === 'schedule' && rule.when.once && ended.outcome === 'done') book.remove(rule.id)
    } catch (error) {
      // After the shutdown deadline the database is closed, and the next start records the run.
      if (!this.#closing.signal.aborted)
        log('error', 'A run could not be written down', { error: String(error) })
    }
  }

  async #run({ id, connectionId, actions, when }: AutomationRule): Promise<Outcome> {
    const { run, caller, log } = this.#parts
    const lines: string[] = []
    const failures: string[] = []
    let code: ErrorCode | null = null
    let last = ''
    for (const action of actions) {
      try {
        const operation = await run(connectionId, action, { ...caller, ruleId: id }, this.#closing.signal)
        if (operation.state === 'rolledBack') this.#passOver(id, action, operation.action)
        lines.push(operation.title, ...operation.log.map(({ text }) => text))
        last = operation.detail
        if (operation.state !== 'converged') failures.push(operation.detail)
        if (operation.error?.code === 'engine.conflict') code = operation.error.code
      } catch (error) {
        const said = error instanceof AppError ? error.message : 'It failed unexpectedly.'
        if (!(error instanceof AppError)) log('error', 'A rule failed unexpectedly', { error: String(error) })
        code = error instanceof AppError ? error.code : 'internal'
        lines.push(said)
        failures.push(said)
      }
    }
    if (this.#closing.signal.aborted && failures.length > 0)
      return {
        outcome: 'failed',
        detail: 'Interrupted because Swarmdeck quit',
        log: lines.slice(-mostLog),
        ...(when.kind === 'commit' ? { again: true } : {}),
      }
    const [first] = failures
    const more =
      failures.length > 1 ? `; ${counted(failures.length, 'action')} of ${actions.length} failed` : ''
    // Another Swarmdeck was quicker, or somebody changed the stack at this moment.
    const isOvertaken = when.kind === 'commit' && code === 'engine.conflict'
    return {
      outcome: first === undefined ? 'done' : isOvertaken ? 'skipped' : 'failed',
      detail: first === undefined ? last : `${first}${more}`,
      log: lines.slice(-mostLog),
      ...(when.kind === 'commit' && code !== null && !needPerson.has(code) ? { again: true } : {}),
    }
  }

  /** A version that failed is not tried again by this rule. */
  #passOver(id: string, asked: Action, done: Action): void {
    const rule = this.#parts.book.find(id)
    if (asked.kind !== 'service.image' || asked.newest === undefined || done.kind !== 'service.image') return
    if (rule === null) return
    const actions = rule.rule.actions.map((action) =>
      action.kind === 'service.image' && action.service === asked.service
        ? { ...action, except: [...(action.except ?? []), done.image] }
        : action,
    )
    this.#parts.book.save({ ...rule.rule, actions }, rule.nextAt)
  }

  #find(id: string): NonNullable<ReturnType<AutomationBook['find']>> {
    const found = this.#parts.book.find(id)
    if (found === null) throw new AppError('engine.notFound', 'This rule is gone.')
    return found
  }
}

/** Refusals that stay the same until somebody changes the files or deploys them by hand. */
const needPerson = new Set<ErrorCode>(['compose.invalid', 'stack.blocked', 'stack.revisionNotFound'])

const ruleOf = ({ service, when }: Labelled): Pick<AutomationRule, 'name' | 'when' | 'actions'> => ({
  name: `Scale ${service} between ${when.min} and ${when.max}`,
  when,
  actions: [{ kind: 'service.scale', service, replicas: when.min }],
})

function refuseFromLabels({ name, fromLabels }: AutomationRule): void {
  if (!fromLabels) return
  throw new AppError('input.invalid', `“${name}” comes from labels of the service.`, {
    hint: 'Change the labels that begin with swarm.autoscaler, or stop following labels.',
  })
}

const nextTime = ({ on, when }: Pick<AutomationRule, 'on' | 'when'>): Date | null =>
  on && when.kind === 'schedule' ? nextOf(when, new Date()) : null

function validateRule({ when, actions }: Pick<AutomationRule, 'when' | 'actions'>): void {
  for (const action of actions) refuseUnlessRepeatable(action)
  if (when.kind === 'commit' && actions.some(({ kind }) => kind !== 'stack.deployNewest'))
    throw new AppError('input.invalid', 'New commits only deploy the stack that they belong to.', {
      field: 'actions',
    })
}

/** Secrets are not kept in a rule. */
function refuseUnlessRepeatable(action: Action): void {
  if (mayRepeat(action) && isDeepStrictEqual(withoutValues(action), action)) return
  throw new AppError('input.invalid', `“${verbOf(action)}” cannot run by itself.`, {
    hint: 'Rules scale, restart and update services, deploy stacks from Git, back up data, drain and activate nodes, pull images and free space.',
    field: 'actions',
  })
}
