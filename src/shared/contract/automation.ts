// Rules that run actions automatically. Only one Swarmdeck process runs them at a time.
import { z } from 'zod'
import { reference } from '../model/reference.ts'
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
} from '../state/automation.ts'
import { cronjobProposals } from '../state/cronjob.ts'
import { highestRole, type Access } from '../access/access.ts'
import { action, getRequiredAccess, getAffectedResources, withoutSecrets } from '../actions/index.ts'
import { onConnection } from './cluster.ts'
import { command, query, stream, type Needs } from './defineMethod.ts'
import { scopedById, scopedByField, stackIndependent } from './stackAccessRules.ts'
import { mayOpenTaskTerminal } from './terminals.ts'
import { toStackResources } from '../access/stackScope.ts'

const movedNode = z.object({ id: z.string(), hostname: z.string() })
const byId = z.object({ id: z.string().min(1) })
const ruleAccess: Needs<typeof byId> = { needs: ({ id }, find) => find('rule', [id]) }

/** The schema's defaults are removed, so that an omitted field keeps its current value. */
const ruleChange = automationDraft
  .pick({ name: true, on: true, when: true, actions: true })
  .extend({ overlap: automationDraft.shape.overlap.unwrap() })
  .partial()

/**
 * Includes command output only from services in which the caller may open a terminal. Checking access to the
 * rule would not be enough, because the rule may have targeted a different stack when it ran.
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
  /**
   * Emits a cluster's rules, sorted by name, and their latest runs on every change. If `runsOf` is set, only
   * the runs of that rule are included.
   */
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
        // `visibleRun` needs the connection ID, so take it from any rule. If there are no rules, there are no
        // runs either, and the empty string is never used.
        const connectionId = all.rules[0]?.connectionId ?? ''
        return {
          ...all,
          rules: all.rules.map((rule) => visibleRule(rule, access)),
          runs: all.runs.map((run) => visibleRun(run, access, connectionId)),
        }
      },
      stacks: {
        show: (all, scope) => {
          const rules = all.rules.filter((rule) => scope.has(rule.connectionId, ruleResources(rule)))
          const ids = new Set(rules.map(({ id }) => id))
          return { ...all, rules, runs: all.runs.filter(({ ruleId }) => ids.has(ruleId)) }
        },
      },
    },
  ),
  /** Throws AppError `engine.notFound` if the rule does not exist. */
  get: query(byId, automationState, {
    needs: ({ id }, find) => ({ ...find('rule', [id]), role: 'viewer' }),
    show: visibleRule,
    stacks: scopedById('rule'),
  }),
  /**
   * Returns the latest runs of the rules that the caller can see, newest first. Set `ruleId` to select one
   * rule.
   */
  runs: query(
    onConnection.extend({ ruleId: z.string().optional() }),
    z.object({ connectionId: z.string(), runs: z.array(automationRun) }),
    {
      show: ({ connectionId, runs }, access) => ({
        connectionId,
        runs: runs.map((run) => visibleRun(run, access, connectionId)),
      }),
      // The handler filters by stack itself, before it truncates the list. A filter here would run after
      // truncation, when runs of other stacks may have crowded out the caller's.
      stacks: { about: () => [] },
    },
  ),
  /**
   * Suggests rules for services that have `swarm.cronjob.*` labels but no rule yet. `timeZone` is the fallback if
   * swarm-cronjob has no time zone.
   */
  cronjobProposals: query(onConnection.extend({ timeZone: z.string().max(100) }), cronjobProposals),
  /**
   * Parses a cron expression or text such as `weekdays at 8`, and returns the next run times. Throws AppError
   * `input.invalid` if the schedule cannot be parsed.
   */
  readSchedule: query(
    z.object({ schedule: z.string().max(200), timeZone: z.string().max(100) }),
    schedule.extend({ next: z.array(z.iso.datetime()) }),
    { clusters: 'none', stacks: stackIndependent },
  ),
  /**
   * Simulates an autoscaling rule on the metrics of the last day or week. Throws AppError
   * `engine.notFound` if the service does not exist.
   */
  previewLoad: query(
    onConnection.extend({ service: reference, when: loadTrigger, range: z.enum(['day', 'week']) }),
    loadPreview,
    { stacks: scopedByField('service') },
  ),
  /**
   * Turns autoscaling on or off for services with the label `swarm.autoscaler=true`. Can throw
   * `connection.readOnly`.
   */
  followLabels: command(onConnection.extend({ on: z.boolean() }), z.void()),
  /** Returns why a rule could not run on the always-on host, or null. Always null outside the desktop window. */
  localReason: query(
    onConnection.extend({ when: automationDraft.shape.when.nullable(), actions: z.array(action).max(200) }),
    z.string().nullable(),
    { role: 'admin', clusters: 'all' },
  ),
  /** Called on the always-on host. Points its backup rules at a volume that the desktop app has moved. */
  followMove: command(
    onConnection.extend({
      from: z.string().min(1),
      to: z.string().min(1),
      fromNode: movedNode.optional(),
      nodes: z.array(movedNode.extend({ reference: z.string() })),
      isOldInUse: z.boolean(),
    }),
    z.void(),
    { role: 'admin', clusters: 'all' },
  ),
  /**
   * Creates a rule. In the desktop window, it goes to the always-on host unless it needs this computer or `runOn`
   * is `local`.
   *
   * `keepId` sets the rule's ID and skips the check that its service or alert exists. This requires an admin,
   * because the rule takes ownership of all backups made under that ID.
   *
   * Error codes:
   * - `input.invalid`: an action cannot run automatically, or the service or alert does not exist.
   * - `engine.conflict`: the ID is taken.
   * - `connection.readOnly`
   */
  add: command(
    automationDraft.extend({ keepId: z.uuid().optional(), runOn: z.enum(['host', 'local']).optional() }),
    automationRule,
    {
      needs: ({ keepId, actions }) =>
        keepId === undefined ? getRequiredAccess(actions) : { role: 'admin', clusters: 'all' },
      stacks: { about: ruleResources },
    },
  ),
  /**
   * Edits a rule and makes the caller its owner. The handler also checks that the caller may run the edited
   * rule. Throws the same errors as `add`.
   */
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
  /** Throws AppError `engine.notFound` if the rule does not exist. */
  remove: command(byId, z.void(), { ...ruleAccess, stacks: scopedById('rule') }),
  /**
   * Runs a rule now. Returns the run when it finishes or after `waitSeconds`, whichever comes first. Throws AppError
   * `engine.conflict` if the rule is already running.
   */
  run: command(byId.extend({ waitSeconds: z.number().min(0).max(3600).optional() }), automationRun, {
    ...ruleAccess,
    stacks: scopedById('rule'),
  }),
}
