// Rules that run actions by themselves, by one program at a time.
import { z } from 'zod'
import { reference } from '../actions/describe.ts'
import {
  automationDraft,
  automationRule,
  automationRun,
  automationState,
  byLoad,
  loadPreview,
  partsOfRule,
  schedule,
} from '../model/automation.ts'
import { highestRole } from '../access.ts'
import { needOf, partsOf } from '../actions/index.ts'
import { onConnection } from './cluster.ts'
import { command, query, stream, type Needs } from './define.ts'
import { byIdOf, named, ofNoStack } from './forStacks.ts'
import { allParts, parts } from '../stackParts.ts'

const byId = z.object({ id: z.string().min(1) })
const ofRule: Needs<typeof byId> = { needs: ({ id }, find) => find('rule', [id]) }

/** Without defaults: what is left out stays as it is. */
const ruleChange = automationDraft
  .pick({ name: true, on: true, when: true, actions: true })
  .extend({ overlap: automationDraft.shape.overlap.unwrap() })
  .partial()

export const automationContract = {
  /** The rules of a cluster by name, and the latest runs: of all, or of the rule `runsOf`. Again with each change. */
  watch: stream(
    'latest',
    onConnection.extend({ runsOf: z.string().optional() }),
    z.object({
      rules: z.array(automationState),
      runs: z.array(automationRun),
      /** Whether labels of services make rules. */
      followsLabels: z.boolean(),
    }),
    {
      stacks: {
        show: (all, own) => {
          const rules = all.rules.filter((rule) => own.has(rule.connectionId, partsOfRule(rule)))
          const ids = new Set(rules.map(({ id }) => id))
          return { ...all, rules, runs: all.runs.filter(({ ruleId }) => ids.has(ruleId)) }
        },
      },
    },
  ),
  /** What was typed, as in `weekdays at 8`, or cron, and its next times. Errors: `input.invalid` */
  readSchedule: query(
    z.object({ schedule: z.string().max(200), timeZone: z.string().max(100) }),
    schedule.extend({ next: z.array(z.iso.datetime()) }),
    { clusters: 'none', stacks: ofNoStack },
  ),
  /** What this rule would have done over the last day or week. Errors: `engine.notFound` */
  previewLoad: query(
    onConnection.extend({ service: reference, when: byLoad, range: z.enum(['day', 'week']) }),
    loadPreview,
    { stacks: named('service') },
  ),
  /** Whether services with the label `swarm.autoscaler=true` are scaled by load. Errors: `connection.readOnly` */
  followLabels: command(onConnection.extend({ on: z.boolean() }), z.void()),
  /**
   * `keepId` is the id of a rule that moves here from another Swarmdeck. It needs an admin, because it claims that rule's backups.
   * Errors: `input.invalid` if an action cannot run automatically, `engine.conflict` if the id is taken, `connection.readOnly`
   */
  add: command(automationDraft.extend({ keepId: z.uuid().optional() }), automationRule, {
    needs: ({ keepId, actions }) =>
      keepId === undefined ? needOf(actions) : { role: 'admin', clusters: 'all' },
    stacks: { about: partsOfRule },
  }),
  /** The rule keeps its id. Errors: those of `add` */
  change: command(byId.extend({ to: ruleChange }), z.void(), {
    needs: ({ id, to }, find) => {
      const current = find('rule', [id])
      if (to.actions === undefined) return current
      const next = needOf(to.actions)
      return { ...current, ...next, role: highestRole([current.role ?? 'operator', next.role ?? 'operator']) }
    },
    stacks: {
      about: ({ id, to }) =>
        to.when?.kind === 'alert' ? null : allParts([parts('rule', id), partsOf(to.actions ?? [])]),
    },
  }),
  remove: command(byId, z.void(), { ...ofRule, stacks: byIdOf('rule') }),
  /** Begins at once. Errors: `engine.conflict` while it runs */
  run: command(byId, z.void(), { ...ofRule, stacks: byIdOf('rule') }),
}
