// Connects the automation rules to clusters, operations, alerts and tokens.
import { isLive } from '#shared/model/connection.ts'
import { highestRole } from '#shared/access/access.ts'
import { getRequiredRole } from '#shared/actions/index.ts'
import type { Caller, Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { ruleResources, type AutomationRule } from '#shared/state/automation.ts'
import type { ActionTools, DataMove } from '#core/actions/actionTools.ts'
import { getCapacity, hasDeployRecovered, RULE_USER, type AlertStore } from '../alerts/index.ts'
import type { Core } from '#core/core.ts'
import type { Metrics } from '../metrics/index.ts'
import type { Operations } from '../operations/index.ts'
import { tokenStates } from '../accessTokens/index.ts'
import { hasStackServices } from '../stacks/index.ts'
import type { Lease } from '#core/store/crossProcessLease.ts'
import { findStoppedStacks } from '#shared/model/swarm/stoppedService.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { Automation } from './automation.ts'
import { createRuleStore } from './ruleStore.ts'
import { proposeCronjobRules } from './cronjobLabels.ts'
import type { AutomationDeps } from './deps.ts'
import { findService } from './findService.ts'
import { actionsAfterMove } from './retargetBackupRules.ts'
import { automationHandlers, recordRuleChange } from './handlers.ts'
import { imageRuleTools } from './imageRuleState.ts'
import { jobRuns } from './jobRuns.ts'
import { parseAutoscalerLabels } from './autoscalerLabels.ts'
import { measureLoad } from './measureLoad.ts'
import { previewLoad } from './previewAutoscaling.ts'
import { assignLegacyOwners, disableOrphanedRules, rulesByToken } from './ruleOwners.ts'
import { runOperation } from './runOperation.ts'

export { openDemoRules } from './demoRules.ts'
export { actionsAfterMove }
export { changesBehavior } from './rules.ts'
export { ruleTransfer, type RuleTransfer } from './ruleTransfer.ts'

interface AutomationFeatureDeps {
  readonly operations: Operations
  readonly alerts: Pick<AlertStore, 'listAfter' | 'newestId' | 'settings'>
  readonly metrics: Pick<Metrics, 'latest' | 'charts'>
  readonly commits: AutomationDeps['commits']
  readonly backups: AutomationDeps['backups']
  /** False on an always-on host until it has checked that it was not forgotten. */
  readonly mayRunRules: (connectionId: string) => boolean
  /** The last known rules of the always-on host. */
  readonly rulesOnHost: (connectionId: string) => readonly AutomationRule[]
}

/** Timeout for removing a job's old containers after a run, in case a node is unreachable. */
const JOB_FINISH_TIMEOUT_MS = 2 * 60_000

export function createAutomationFeature(
  { deps, store, clusters, nodeConnections, self, work, wake }: Core,
  { operations, alerts, metrics, commits, backups, mayRunRules, rulesOnHost }: AutomationFeatureDeps,
) {
  const jobs = jobRuns({ clusters, nodeConnections })
  const ruleStore = createRuleStore(store.database)
  const automationDeps: AutomationDeps = {
    ruleStore,
    run: async (connectionId, action, caller, signal) => {
      const operation = await runOperation(operations, connectionId, action, caller, signal)
      return jobs.finish(connectionId, action, operation, withTimeout(signal, JOB_FINISH_TIMEOUT_MS))
    },
    loadOf: (...args) => measureLoad({ clusters, metrics }, ...args),
    listAutoscaled: (connectionId) => {
      const state = clusters.snapshot(connectionId)
      return isLive(state)
        ? [...state.services.values()].flatMap((each) => parseAutoscalerLabels(each) ?? [])
        : null
    },
    isJobRunning: jobs.isRunning,
    getStallReason: jobs.stallReason,
    isStackStopped: (connectionId, stack) =>
      findStoppedStacks(clusters.snapshot(connectionId)?.services.values() ?? []).has(stack),
    hasStack: (connectionId, stack) => {
      const state = clusters.snapshot(connectionId)
      return state?.synced === true ? hasStackServices(state, stack) : null
    },
    hasDeployRecovered: (...args) => hasDeployRecovered(store.audit, ...args),
    isConnected: (connectionId) => isLive(clusters.snapshot(connectionId)) && mayRunRules(connectionId),
    isSettling: () => wake.isSettling(),
    backups,
    alertsAfter: (connectionId, ruleId, mark) =>
      alerts.listAfter(connectionId, ruleId, mark).map(({ id, since, text, link }) => ({
        id,
        since,
        text,
        nodeId: link?.kind === 'node' ? link.id : null,
      })),
    alertRules: () => alerts.settings().rules,
    imageOf: (connectionId, name) => {
      const state = clusters.snapshot(connectionId)
      return isLive(state) ? findService(state, name)?.image : undefined
    },
    newestAlertId: () => alerts.newestId(),
    commits,
    track: ({ name, connectionId }, run) =>
      work.track(
        { title: `Running the rule “${name}”`, clusterName: clusters.connection(connectionId).name },
        run,
      ),
    tokens: () => tokenStates(store.database),
    audit: (caller, rule, text) =>
      recordRuleChange({ clusters, audit: store.audit }, caller, rule, 'rule.change', text),
    caller: { ...self, user: RULE_USER },
    log: deps.log,
  }
  assignLegacyOwners(automationDeps)
  const automation = new Automation(automationDeps)
  const followMove = (connectionId: string, move: DataMove, caller: Caller): string[] =>
    ruleStore.rules(connectionId).flatMap(({ rule, nextAt }) => {
      const actions = actionsAfterMove(rule.actions, move)
      if (actions === rule.actions) return []
      ruleStore.save({ ...rule, actions: [...actions] }, nextAt)
      automationDeps.audit(caller, rule, `rule updated because ${move.from} moved to ${move.to}`)
      return [rule.name]
    })
  return {
    tools: (
      connection: ActionTools['connection'],
      caller: Caller,
    ): Pick<ActionTools, 'followMove' | 'imageRule'> => ({
      ...imageRuleTools(ruleStore, caller),
      followMove: (move) => followMove(connection.id, move, caller),
    }),
    handlers: {
      automation: {
        ...automationHandlers({ automation, ruleStore, clusters, audit: store.audit }),
        followMove: async ({ connectionId, fromNode, ...move }, { caller }) =>
          void followMove(connectionId, { ...move, ...(fromNode && { fromNode }) }, caller),
        cronjobProposals: async ({ connectionId, timeZone }, { signal }) =>
          proposeCronjobRules(
            await clusters.engine(connectionId, signal),
            await clusters.get(connectionId).feed.synced(signal),
            [...ruleStore.rules(connectionId).map(({ rule }) => rule), ...rulesOnHost(connectionId)],
            timeZone,
            signal,
          ),
        previewLoad: async ({ connectionId, service: reference, when, range }, { signal }) => {
          const state = await clusters.get(connectionId).feed.synced(signal)
          const service = findService(state, reference)
          if (service?.mode.kind !== 'replicated')
            throw new AppError(
              'engine.notFound',
              `The service ${reference} does not exist or cannot be scaled.`,
            )
          const subject = { kind: 'service', id: service.id } as const
          const history = await metrics.charts(
            connectionId,
            subject,
            range === 'day' ? 'twoDays' : 'week',
            signal,
          )
          const snapshot = { state, metrics: metrics.latest(connectionId) }
          const capacity = getCapacity(snapshot, 'service', when.figure, service.id)
          const since = Date.now() - (range === 'day' ? 1 : 7) * DAY_MS
          return previewLoad(when, history, capacity, since)
        },
      } satisfies Handlers['automation'],
    },
    tokenRules: {
      byToken: () => rulesByToken(ruleStore),
      disableOrphaned: (caller: Caller) => disableOrphanedRules(automationDeps, caller),
    },
    scaledByLoad: (connectionId: string) => automation.scaledByLoad(connectionId, rulesOnHost(connectionId)),
    background: (lease: Lease) => automation.start(() => lease.held),
    find: (id: string) => {
      const rule = ruleStore.find(id)?.rule
      return (
        rule && {
          connectionId: rule.connectionId,
          role: highestRole(rule.actions.map(getRequiredRole)),
          parts: ruleResources(rule),
        }
      )
    },
    failures: (connectionId: string) => automation.failures(connectionId),
    followed: () => automation.followed(),
    active: (connectionId?: string) => automation.active(connectionId),
    allRules: (connectionId: string) => ruleStore.rules(connectionId).map(({ rule }) => rule),
    /** Writes no audit entry. */
    removeSampleRule: (id: string) => automation.rules.remove(id),
    countEnabled: (connectionId: string) =>
      ruleStore.rules(connectionId).filter(({ rule }) => rule.on).length,
    /** Called at shutdown before operations are canceled, so that running rules are recorded as interrupted. */
    stop: () => automation.close(),
  }
}
