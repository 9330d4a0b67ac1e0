// Rules: what runs by itself, on a schedule or when an alert begins.
import { isLive } from '../../shared/model/connection.ts'
import { highestRole } from '../../shared/access.ts'
import { roleOf } from '../../shared/actions/index.ts'
import type { Caller } from '../../shared/contract/index.ts'
import { AppError } from '../../shared/errors.ts'
import type { ActionTools } from '../actions/accepted.ts'
import type { AlertBook } from '../alerts/alertBook.ts'
import { ruleUser, type Failure } from '../alerts/failures.ts'
import { oldMs, shareOf } from '../alerts/observe.ts'
import { mostOf } from '../alerts/preview.ts'
import type { Core } from '../live/core.ts'
import type { Metrics } from '../metrics/metrics.ts'
import type { Operations } from '../operations/operations.ts'
import { roomFor } from '../services/roomFor.ts'
import type { Lease } from '../store/lease.ts'
import { Automation } from './automation.ts'
import { automationBook } from './automationBook.ts'
import type { AutomationDeps } from './deps.ts'
import { findService } from './findService.ts'
import { actionsAfterMove, type DataMove } from './followMove.ts'
import { automationHandlers, recordRuleChange } from './handlers.ts'
import { jobRuns } from './jobRuns.ts'
import { labelledIn } from './labelledIn.ts'
import { previewLoad } from './previewLoad.ts'
import { partsOfRule } from '../../shared/model/automation.ts'
import { runOperation } from './runOperation.ts'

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
  readonly commits: AutomationDeps['commits']
}

const dayMs = 24 * 3_600_000

export function openAutomation(
  { deps, store, clusters, nodeLinks, self, work }: Core,
  { operations, alerts, metrics, commits }: Parts,
) {
  const jobs = jobRuns({ clusters, nodeLinks })
  const book = automationBook(store.database)
  const automation = new Automation({
    book,
    run: async (connectionId, action, caller, signal) => {
      const operation = await runOperation(operations, connectionId, action, caller, signal)
      return jobs.finish(connectionId, action, operation, signal)
    },
    loadOf: (connectionId, name, figure) => {
      const picture = clusters.completePicture(connectionId)
      const measured = metrics.latest(connectionId)
      const service = picture === null ? undefined : findService(picture, name)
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
    isUnderWay: jobs.isRunning,
    stalled: jobs.stallReason,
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
          const service = findService(state, reference)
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
