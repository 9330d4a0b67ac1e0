// Rules that run actions automatically. Only one Swarmdeck process runs them at a time.
import { z } from 'zod'
import { reference } from '../actions/describeAction.ts'
import {
  automationDraft,
  automationRule,
  automationRun,
  automationState,
  loadTrigger,
  loadPreview,
  ruleResources,
  schedule,
  type AutomationRun,
  type AutomationState,
} from '../model/automation.ts'
import { cronjobProposals } from '../model/cronjob.ts'
import { highestRole, type Access } from '../access/access.ts'
import { getRequiredAccess, getAffectedResources, withoutSecrets } from '../actions/index.ts'
import { onConnection } from './cluster.ts'
import { command, query, stream, type Needs } from './define.ts'
import { scopedById, scopedByField, stackIndependent } from './stackRules.ts'
import { mayOpenTaskTerminal } from './terminals.ts'
import { toStackResources } from '../access/stackScope.ts'

const byId = z.object({ id: z.string().min(1) })
const ruleAccess: Needs<typeof byId> = { needs: ({ id }, find) => find('rule', [id]) }

/** Has no defaults, so omitted fields stay unchanged. */
const ruleChange = automationDraft
  .pick({ name: true, on: true, when: true, actions: true })
  .extend({ overlap: automationDraft.shape.overlap.unwrap() })
  .partial()

/**
 * Hides command output from callers who may not open a terminal. Each run is checked separately, because the
 * rule may have targeted a different stack when that run took place.
 */
function visibleRun({ results, ...run }: AutomationRun, access: Access, connectionId: string): AutomationRun {
  if (results === undefined || !mayOpenTaskTerminal(access)) return run
  const isVisible = (service: string): boolean =>
    access.stacks?.has(connectionId, toStackResources('service', service)) ?? true
  return { ...run, results: results.filter(({ serviceName }) => isVisible(serviceName)) }
}

const visibleRule = (rule: AutomationState, access: Access): AutomationState => ({
  ...rule,
  actions: mayOpenTaskTerminal(access) ? rule.actions : rule.actions.map(withoutSecrets),
  last: rule.last && visibleRun(rule.last, access, rule.connectionId),
})

export const automationContract = {
  /** A cluster's rules, sorted by name, and their latest runs. `runsOf` limits the runs to one rule. Emits on every change. */
  watch: stream(
    'latest',
    onConnection.extend({ runsOf: z.string().optional() }),
    z.object({
      rules: z.array(automationState),
      runs: z.array(automationRun),
      /** Whether rules are created from service labels. */
      followsLabels: z.boolean(),
    }),
    {
      show: (all, access) => {
        // The empty ID is never used, because a cluster without rules has no runs.
        const connectionId = all.rules[0]?.connectionId ?? ''
        return {
          ...all,
          rules: all.rules.map((rule) => visibleRule(rule, access)),
          runs: all.runs.map((run) => visibleRun(run, access, connectionId)),
        }
      },
      stacks: {
        show: (all, own) => {
          const rules = all.rules.filter((rule) => own.has(rule.connectionId, ruleResources(rule)))
          const ids = new Set(rules.map(({ id }) => id))
          return { ...all, rules, runs: all.runs.filter(({ ruleId }) => ids.has(ruleId)) }
        },
      },
    },
  ),
  /** Errors: `engine.notFound` */
  get: query(byId, automationState, {
    needs: ({ id }, find) => ({ ...find('rule', [id]), role: 'viewer' }),
    show: visibleRule,
    stacks: scopedById('rule'),
  }),
  /** The latest runs of the caller's rules, or of the rule `ruleId`, newest first. */
  runs: query(
    onConnection.extend({ ruleId: z.string().optional() }),
    z.object({ connectionId: z.string(), runs: z.array(automationRun) }),
    {
      show: ({ connectionId, runs }, access) => ({
        connectionId,
        runs: runs.map((run) => visibleRun(run, access, connectionId)),
      }),
      // The handler filters by stack, so that other stacks' runs do not use up the limit.
      stacks: { about: () => [] },
    },
  ),
  /**
   * Suggests rules for services that have `swarm.cronjob.*` labels but no rule yet. `timeZone` is the fallback if
   * swarm-cronjob has no time zone.
   */
  cronjobProposals: query(onConnection.extend({ timeZone: z.string().max(100) }), cronjobProposals),
  /** Parses cron or text such as `weekdays at 8`, and returns the next run times. Errors: `input.invalid` */
  readSchedule: query(
    z.object({ schedule: z.string().max(200), timeZone: z.string().max(100) }),
    schedule.extend({ next: z.array(z.iso.datetime()) }),
    { clusters: 'none', stacks: stackIndependent },
  ),
  /** Simulates an autoscaling rule on the metrics of the last day or week. Errors: `engine.notFound` */
  previewLoad: query(
    onConnection.extend({ service: reference, when: loadTrigger, range: z.enum(['day', 'week']) }),
    loadPreview,
    { stacks: scopedByField('service') },
  ),
  /** Turns autoscaling on or off for services with the label `swarm.autoscaler=true`. Errors: `connection.readOnly` */
  followLabels: command(onConnection.extend({ on: z.boolean() }), z.void()),
  /**
   * If `keepId` is set, it becomes the rule's ID, and the rule is saved even if its service or alert does not exist.
   * Only admins may set `keepId`, because the new rule takes over all backups that were made under that rule ID.
   * Errors:
   * - `input.invalid` if an action cannot run automatically, or if the service or alert does not exist.
   * - `engine.conflict` if the ID is taken.
   * - `connection.readOnly`
   */
  add: command(automationDraft.extend({ keepId: z.uuid().optional() }), automationRule, {
    needs: ({ keepId, actions }) =>
      keepId === undefined ? getRequiredAccess(actions) : { role: 'admin', clusters: 'all' },
    stacks: { about: ruleResources },
  }),
  /** The caller becomes the rule's owner. The handler also checks that the caller may run the edited rule. Errors: same as `add`. */
  change: command(byId.extend({ to: ruleChange }), z.void(), {
    needs: ({ id, to }, find) => {
      const current = find('rule', [id])
      if (to.actions === undefined) return current
      const next = getRequiredAccess(to.actions)
      return { ...current, ...next, role: highestRole([current.role ?? 'operator', next.role ?? 'operator']) }
    },
    stacks: {
      about: ({ id, to }) =>
        to.when?.kind === 'alert' || getAffectedResources(to.actions ?? []) === null
          ? null
          : toStackResources('rule', id),
    },
  }),
  /** Errors: `engine.notFound` */
  remove: command(byId, z.void(), { ...ruleAccess, stacks: scopedById('rule') }),
  /** Starts a run and returns it when it has finished, or after `waitSeconds`. Errors: `engine.conflict` if the rule is running */
  run: command(byId.extend({ waitSeconds: z.number().min(0).max(3600).optional() }), automationRun, {
    ...ruleAccess,
    stacks: scopedById('rule'),
  }),
}
