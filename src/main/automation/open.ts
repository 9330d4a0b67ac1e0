// Rules: what runs by itself, on a schedule or when an alert begins.
import { isLive } from '../../shared/model/connection.ts'
import { highestRole } from '../../shared/access.ts'
import { roleOf, type Action } from '../../shared/actions/index.ts'
import type { Caller } from '../../shared/contract/index.ts'
import { AppError } from '../../shared/errors.ts'
import type { Operation } from '../../shared/model/operation.ts'
import { isJob, type Service } from '../../shared/model/service.ts'
import type { ActionTools } from '../actions/accepted.ts'
import { counted } from '../actions/consequence.ts'
import { readTasks } from '../actions/readTasks.ts'
import type { AlertBook } from '../alerts/alertBook.ts'
import { ruleUser, type Failure } from '../alerts/failures.ts'
import { oldMs, shareOf } from '../alerts/observe.ts'
import { mostOf } from '../alerts/preview.ts'
import type { ClusterState } from '../live/clusterState.ts'
import type { Core } from '../live/core.ts'
import { readLogs } from '../live/logs.ts'
import type { EngineOf } from '../live/logs/follow.ts'
import type { Metrics } from '../metrics/metrics.ts'
import type { Operations } from '../operations/operations.ts'
import { roomFor } from '../services/roomFor.ts'
import type { Lease } from '../store/lease.ts'
import { Automation, type AutomationParts } from './automation.ts'
import { automationBook } from './automationBook.ts'
import { actionsAfterMove, type DataMove } from './followMove.ts'
import { automationHandlers, recordRuleChange } from './handlers.ts'
import { labelledIn } from './labelledIn.ts'
import { previewLoad } from './previewLoad.ts'
import { partsOfRule } from '../../shared/model/automation.ts'
import { tidyJob } from './tidyJob.ts'

declare module '../actions/accepted.ts' {
  interface ActionTools {
    /** Points the cluster's backup rules at data that has moved. @returns the names of the changed rules */
    readonly followMove: (move: DataMove) => readonly string[]
  }
}

interface Parts {
  readonly operations: Operations
  readonly alerts: Pick<AlertBook, 'after' | 'newestId'>
  /** As measured last. */
  readonly metrics: Pick<Metrics, 'latest' | 'past'>
  readonly commits: AutomationParts['commits']
}

const dayMs = 24 * 3_600_000
const tidyMs = 60_000

const serviceIn = ({ services }: Pick<ClusterState, 'services'>, reference: string): Service | undefined =>
  services.get(reference) ?? [...services.values()].find(({ name }) => name === reference)

export function openAutomation(
  { deps, store, clusters, nodeLinks, self, work }: Core,
  { operations, alerts, metrics, commits }: Parts,
) {
  const jobOf = (connectionId: string, action: Action): Service | null => {
    if (action.kind !== 'service.restart') return null
    const picture = clusters.picture(connectionId)
    const found = picture === null ? undefined : serviceIn(picture, action.service)
    return found !== undefined && isJob(found) ? found : null
  }
  /** On the nodes of the run that has just ended. @returns lines for its log */
  const tidy = async (connectionId: string, job: Service, closing: AbortSignal): Promise<string[]> => {
    const signal = AbortSignal.any([closing, AbortSignal.timeout(tidyMs)])
    try {
      const engine = await clusters.engine(connectionId, signal)
      const names = { service: () => job, nodeName: () => undefined }
      const tasks = await readTasks(engine, { service: [job.id], '_up-to-date': ['true'] }, names, signal)
      const counts = await Promise.all(
        [...new Set(tasks.flatMap(({ nodeId }) => nodeId ?? []))].map(async (nodeId) => {
          const host = await nodeLinks.hostUnlessRefused(connectionId, nodeId, signal)
          return tidyJob(await host.engine(signal), job.id, signal)
        }),
      )
      const count = counts.reduce((sum, each) => sum + each, 0)
      return count === 0 ? [] : [`Removed ${counted(count, 'container')} of earlier runs`]
    } catch (error) {
      return [
        `Containers of earlier runs were not removed: ${error instanceof Error ? error.message : String(error)}`,
      ]
    }
  }
  const book = automationBook(store.database)
  const automation = new Automation({
    book,
    run: async (connectionId, action, caller, signal) => {
      const ended = await runToItsEnd(operations, connectionId, action, caller)
      const job = jobOf(connectionId, action)
      if (job === null || signal.aborted) return ended
      const output = await outputOf(ended, (until) => clusters.engine(connectionId, until), signal)
      const at = new Date().toISOString()
      const tidied = (await tidy(connectionId, job, signal)).map((text) => ({ at, text }))
      return { ...ended, log: [...ended.log, ...tidied, ...output] }
    },
    loadOf: (connectionId, name, figure) => {
      const picture = clusters.completePicture(connectionId)
      const measured = metrics.latest(connectionId)
      const service = picture === null ? undefined : serviceIn(picture, name)
      if (!isLive(picture)) return null
      if (service?.mode.kind !== 'replicated') return 'gone'
      if (measured === null) return null
      // While tasks start or stop, their load says little.
      if (service.health !== 'running' || Date.now() - Date.parse(measured.at) > oldMs) return null
      const own = measured.tasksOf({ kind: 'service', id: service.id })
      const shares = own.flatMap((task) => shareOf(service, task, picture.nodes, figure) ?? [])
      if (shares.length === 0) return null
      const percent = shares.reduce((sum, each) => sum + each, 0) / shares.length
      const { nodes, services, tasks } = picture
      return {
        at: Date.parse(measured.at),
        percent,
        replicas: service.mode.replicas,
        roomFor: (more) => roomFor(service, more, nodes, services, tasks.values()),
      }
    },
    labelled: (connectionId) => {
      const picture = clusters.picture(connectionId)
      return isLive(picture) ? [...picture.services.values()].flatMap((each) => labelledIn(each) ?? []) : null
    },
    isUnderWay: (connectionId, action) => (jobOf(connectionId, action)?.running ?? 0) > 0,
    stalled: (connectionId, action) => {
      const job = jobOf(connectionId, action)
      return job?.running === 0 && job.overdue > 0 ? (job.reason?.plain ?? 'No task starts') : null
    },
    isLive: (connectionId) => isLive(clusters.picture(connectionId)),
    alertsAfter: (connectionId, ruleId, mark) =>
      alerts.after(connectionId, ruleId, mark).map(({ id, since, text, link }) => ({
        id,
        since,
        text,
        nodeId: link?.kind === 'node' ? link.id : null,
      })),
    newestAlertId: () => alerts.newestId(),
    commits,
    track: ({ name, connectionId }, run) =>
      work.track(
        { title: `Running the rule “${name}”`, clusterName: clusters.connection(connectionId).name },
        run,
      ),
    caller: { ...self, user: ruleUser },
    log: deps.log,
  })
  return {
    tools: (connection: ActionTools['connection'], caller: Caller): Pick<ActionTools, 'followMove'> => ({
      followMove: (move) =>
        book.rules(connection.id).flatMap(({ rule, nextAt }) => {
          const actions = actionsAfterMove(rule.actions, move)
          if (actions === rule.actions) return []
          book.save({ ...rule, actions: [...actions] }, nextAt)
          const text = `rule follows ${move.from} to ${move.to}`
          recordRuleChange({ clusters, audit: store.audit }, caller, rule, 'rule.change', text)
          return [rule.name]
        }),
    }),
    handlers: {
      automation: automationHandlers(
        { automation, clusters, audit: store.audit, find: (id) => book.find(id)?.rule },
        async ({ connectionId, service: reference, when, range }, { signal }) => {
          const state = await clusters.get(connectionId).feed.synced(signal)
          const service = serviceIn(state, reference)
          if (service?.mode.kind !== 'replicated')
            throw new AppError('engine.notFound', `There is no service ${reference} that can be scaled.`)
          const subject = { kind: 'service', id: service.id } as const
          const past = await metrics.past(connectionId, subject, range === 'day' ? 'lately' : 'week', signal)
          const seen = { state, figures: metrics.latest(connectionId) }
          const most = mostOf(seen, 'service', when.figure, service.id)
          const since = Date.now() - (range === 'day' ? 1 : 7) * dayMs
          return previewLoad(when, past, most, since)
        },
      ),
    },
    scaledByLoad: (connectionId: string) => automation.scaledByLoad(connectionId),
    background: (lease: Lease) => automation.start(() => lease.held),
    find: (id: string) => {
      const rule = book.find(id)?.rule
      return (
        rule && {
          connectionId: rule.connectionId,
          role: highestRole(rule.actions.map(roleOf)),
          parts: partsOfRule(rule),
        }
      )
    },
    failures: (connectionId: string): Failure[] =>
      automation.failures(connectionId).map(({ rule, because, hasRun }): Failure => {
        const about = `rule ${rule.id}`
        const [action] = rule.actions
        if (action?.kind !== 'stack.deployNewest')
          return {
            about,
            what: 'automation',
            target: rule.name,
            text: `The rule “${rule.name}” failed`,
            because,
            isBackup: rule.actions.some(({ kind }) => kind.startsWith('backup.')),
          }
        const { stack } = action
        const common = { about, what: 'deploy', target: stack, because } as const
        return hasRun
          ? { ...common, text: `The newest commit of ${stack} is not deployed`, stack }
          : { ...common, text: `New commits of ${stack} cannot be looked up` }
      }),
    followed: () => automation.followed(),
    active: (connectionId?: string) => automation.active(connectionId),
    countEnabled: (connectionId: string) => book.rules(connectionId).filter(({ rule }) => rule.on).length,
    close: () => automation.close(),
  }
}

/** The last lines that a job wrote in this run. */
async function outputOf(
  { target, startedAt }: Operation,
  engineOf: EngineOf,
  signal: AbortSignal,
): Promise<Operation['log']> {
  if (target.id === null) return []
  const query = {
    target: { kind: 'service', id: target.id },
    follow: false,
    tail: 20,
    since: startedAt,
  } as const
  const lines: Operation['log'] = []
  try {
    for await (const item of readLogs(engineOf, query, signal))
      if (item.kind === 'lines') lines.push(...item.lines.map(({ at, text }) => ({ at, text })))
  } catch (error) {
    const text = `Its output could not be read: ${error instanceof Error ? error.message : String(error)}`
    lines.push({ at: new Date().toISOString(), text })
  }
  return lines.slice(-20)
}

/** Needs no signal: shutdown ends every operation. */
async function runToItsEnd(
  operations: Operations,
  connectionId: string,
  action: Action,
  caller: Caller,
): Promise<Operation> {
  const begun = await operations.run(connectionId, action, caller)
  if (begun.state !== 'running') return begun
  for await (const { reset, operations: changed, removed } of operations.watch(
    new AbortController().signal,
  )) {
    const now = changed.find(({ id }) => id === begun.id)
    if (now !== undefined && now.state !== 'running') return now
    // Cleared from the list at the very moment that it ended.
    if (removed.includes(begun.id) || (reset && now === undefined))
      return { ...begun, state: 'detached', detail: 'It was cleared before its end was seen' }
  }
  throw new AppError('internal', 'The stream of operations ended unexpectedly.')
}
