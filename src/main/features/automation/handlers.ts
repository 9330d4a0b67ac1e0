// API handlers for automation rules. They write their own audit log entries, and check the permissions that
// depend on a stored rule's actions.
import { isDeepStrictEqual } from 'node:util'
import { assertAccess } from '#shared/access/access.ts'
import { getRequiredAccess, type Action } from '#shared/actions/index.ts'
import type { Caller, HandlerContext, Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { ruleResources, type AutomationRule } from '#shared/state/automation.ts'
import { isLive } from '#shared/model/connection.ts'
import { allStacksRequiredMessage } from '#shared/access/stackScope.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Clusters } from '#core/state/clusters.ts'
import { inspectService } from '#core/state/read/services.ts'
import type { AuditLog } from '#core/store/auditLog.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import type { Automation } from './automation.ts'
import type { RuleStore } from './ruleStore.ts'
import { findService } from './findService.ts'
import { nextTimes, readSchedule } from './scheduleRunTimes.ts'
import { changesBehavior } from './rules.ts'
import { addAuditEntry } from '#core/store/addAuditEntry.ts'

const MAX_LISTED_RUNS = 500
const SERVICE_LOOKUP_TIMEOUT_MS = 5_000

interface AutomationHandlerDeps {
  readonly automation: Automation
  readonly clusters: Pick<Clusters, 'connection' | 'snapshot' | 'engine'>
  readonly audit: Pick<AuditLog, 'add'>
  readonly ruleStore: RuleStore
}

/**
 * Records in the audit log who changed a rule. Actions that the rule runs are logged separately, with the
 * user name `a rule`.
 */
export function recordRuleChange(
  { clusters, audit }: Pick<AutomationHandlerDeps, 'clusters' | 'audit'>,
  caller: Caller,
  { connectionId, name: target }: Pick<AutomationRule, 'connectionId' | 'name'>,
  what: string,
  text: string,
): void {
  addAuditEntry(audit, caller, clusters.connection(connectionId), { what, target, text })
}

export function automationHandlers(
  deps: AutomationHandlerDeps,
): Omit<Handlers['automation'], 'previewLoad' | 'cronjobProposals' | 'followMove'> {
  const { automation, ruleStore: store, clusters } = deps
  const { rules } = automation
  return {
    watch: ({ connectionId, runsOf }, { signal }) => automation.watch(connectionId, signal, runsOf),
    get: async ({ id }) => automation.stateOf(rules.get(id)),
    runs: async ({ connectionId, ruleId }, { caller: { access } }) => {
      // Throws for an unknown cluster, instead of returning an empty list of runs.
      clusters.connection(connectionId)
      const ids = store
        .rules(connectionId)
        .filter(({ rule }) => ruleId === undefined || rule.id === ruleId)
        .filter(({ rule }) => access?.stacks?.has(connectionId, ruleResources(rule)) ?? true)
        .map(({ rule }) => rule.id)
      return { connectionId, runs: store.runsOf(ids, MAX_LISTED_RUNS) }
    },
    readSchedule: async ({ schedule: text, timeZone }) => {
      const schedule = readSchedule(text, timeZone)
      return { ...schedule, next: nextTimes(schedule, new Date(), 3).map((time) => time.toISOString()) }
    },
    followLabels: async ({ connectionId, on }, { caller }) => {
      if (on) assertWritable(clusters.connection(connectionId))
      const wasOn = store.followingLabels().has(connectionId)
      automation.followLabels(connectionId, on)
      const text = `autoscaling by labels switched ${on ? 'on' : 'off'}`
      if (on !== wasOn)
        recordRuleChange(deps, caller, { connectionId, name: 'Autoscaler labels' }, 'rule.followLabels', text)
    },
    localReason: async () => null,
    add: async (input, { caller, signal }) => {
      const { runOn: _, ...draft } = input
      assertWritable(clusters.connection(draft.connectionId))
      if (draft.keepId === undefined) await rejectMissingServices(clusters, draft, [], signal)
      const rule = rules.add(draft, caller)
      recordRuleChange(deps, caller, rule, 'rule.add', 'rule created')
      return rule
    },
    change: async ({ id, to }, context) => {
      const { rule } = rules.get(id)
      const next = { ...rule, ...to }
      if (changesBehavior(to)) {
        assertWritable(clusters.connection(rule.connectionId))
        await authorize(next, context)
        await rejectMissingServices(clusters, next, rule.actions, context.signal)
        // Reject the request if someone edited the rule's actions while access was being checked. The check did not
        // cover the new actions.
        if (!isDeepStrictEqual(rules.get(id).rule.actions, rule.actions)) throw concurrentChangeError(rule)
      }
      rules.change(id, to, context.caller)
      const isToggle = to.on !== undefined && Object.keys(to).length === 1
      const text = isToggle ? `rule switched ${to.on === true ? 'on' : 'off'}` : 'rule changed'
      recordRuleChange(deps, context.caller, next, 'rule.change', text)
    },
    remove: async ({ id }, { caller }) => {
      const { rule } = rules.get(id)
      rules.remove(id)
      recordRuleChange(deps, caller, rule, 'rule.remove', 'rule removed')
    },
    run: async ({ id, waitSeconds = 0 }, context) => {
      const { rule } = rules.get(id)
      await authorize(rule, context)
      if (!isDeepStrictEqual(rules.get(id).rule.actions, rule.actions)) throw concurrentChangeError(rule)
      const run = automation.runNow(id)
      recordRuleChange(deps, context.caller, rule, 'rule.run', 'rule run manually')
      return automation.waitFor(run, waitSeconds * 1000, context.signal)
    },
  }
}

/**
 * A caller may edit, enable or run a rule only if they would be allowed to create it. The generic API access
 * check cannot verify this, because the request contains only the rule's ID.
 */
async function authorize(
  rule: AutomationRule,
  { caller: { access }, signal }: HandlerContext,
): Promise<void> {
  if (access === undefined) return
  // Sources are checked when the actions are saved, so an operator may run a rule with an admin's repository.
  assertAccess({ clusters: [rule.connectionId], ...getRequiredAccess(rule.actions), sources: [] }, access)
  if (access.stacks === null) return
  const affected = ruleResources(rule)
  if (affected === null) throw new AppError('access.denied', `${allStacksRequiredMessage}.`)
  await access.stacks.check(rule.connectionId, affected, 'change', signal)
}

const concurrentChangeError = ({ name }: AutomationRule): AppError =>
  new AppError('engine.conflict', `“${name}” was changed by another request while you were saving.`, {
    hint: 'Try again.',
  })

/** Verifies that newly referenced services exist. Skips the check if the cluster is unreachable. */
async function rejectMissingServices(
  clusters: AutomationHandlerDeps['clusters'],
  { connectionId, actions }: Pick<AutomationRule, 'connectionId' | 'actions'>,
  previous: readonly Action[],
  signal: AbortSignal,
): Promise<void> {
  const state = clusters.snapshot(connectionId)
  if (!isLive(state)) return
  const serviceOf = (action: Action): string | undefined => ('service' in action ? action.service : undefined)
  const previousServices = new Set(previous.map(serviceOf))
  const deadline = withTimeout(signal, SERVICE_LOOKUP_TIMEOUT_MS)
  for (const [index, service] of actions.map(serviceOf).entries()) {
    if (service === undefined || previousServices.has(service) || findService(state, service) !== undefined)
      continue
    try {
      // Query Docker directly, because a newly created service may not be in the cached cluster state yet.
      await inspectService(await clusters.engine(connectionId, deadline), service, deadline)
    } catch (error) {
      signal.throwIfAborted()
      if (!isNotFound(error)) return
      throw new AppError('input.invalid', `There is no service named ${service}.`, {
        field: `actions.${index}.service`,
        hint: 'Check the name, or deploy the service before you add its rule.',
      })
    }
  }
}

function assertWritable({ name, readOnly }: ReturnType<Clusters['connection']>): void {
  if (readOnly) throw new AppError('connection.readOnly', `${name} is read-only, so it cannot be changed.`)
}
