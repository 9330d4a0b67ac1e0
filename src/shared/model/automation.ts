// Rules: an action that runs again and again by itself, when it runs, and what came of it.
import { z } from 'zod'
import { action, partsOf } from '../actions/index.ts'
import type { Parts } from '../access/stackParts.ts'
import { commandResult } from './operation.ts'

/** When something is due, by the clock of a place. */
export const schedule = z.object({
  /** As in `weekdays at 08:00`; a cron expression stays as it was typed. */
  words: z.string(),
  /** The same for the clock: minute, hour, day of the month, month, day of the week. */
  cron: z.string(),
  /** As in `Europe/Berlin`. */
  timeZone: z.string(),
  /** For intervals that cron cannot express. `days`: only every nth day of `cron` counts. `minutes`: replaces `cron`. Both count from `start`. */
  interval: z
    .object({
      unit: z.enum(['days', 'minutes']),
      count: z.number().int().min(1).max(527_040),
      start: z.iso.datetime(),
    })
    .optional(),
})
export type Schedule = z.infer<typeof schedule>

/** Replicas of one service that follow what its tasks use. */
export const byLoad = z
  .object({
    kind: z.literal('load'),
    /** Of what one task may use: its limit, else all of its node. */
    figure: z.enum(['cpu', 'memory']),
    /** Percent, the mean of all tasks. */
    target: z.number().int().min(5, 'Enter 5 to 95.').max(95, 'Enter 5 to 95.'),
    min: z.number().int().min(1, 'Enter at least 1.').max(1000),
    max: z.number().int().min(1, 'Enter at least 1.').max(1000),
  })
  .refine(({ min, max }) => min <= max, {
    path: ['max'],
    message: 'The maximum must not be lower than the minimum.',
  })
export type ByLoad = z.infer<typeof byLoad>

const when = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('schedule'),
    ...schedule.shape,
    /** Whether a run that was due while nothing watched is made up for, once. */
    catchUp: z.boolean().default(true),
    /** The rule goes once it has succeeded. */
    once: z.boolean().optional(),
  }),
  /** An alert of this rule begins on the cluster. */
  z.object({ kind: z.literal('alert'), rule: z.string() }),
  byLoad,
  /** The branch that a stack was deployed from has new commits, which change files of the stack. */
  z.object({ kind: z.literal('commit') }),
])

/** How far alerts were answered. Either alone would not do: clocks are put back, and ids of deleted alerts are used again. */
const alertMark = z.object({ id: z.number().int(), since: z.iso.datetime() })
export type AlertMark = z.infer<typeof alertMark>

export const ruleProblem = z.object({
  /** `unknown`: stored by an earlier or a later release. */
  code: z
    .enum([
      'clusterUnreachable',
      'previousRun',
      'jobStalled',
      'serviceMissing',
      'serviceUnsettled',
      'alertRuleMissing',
      'noCapacity',
      'staleData',
      'repository',
      'tokenRevoked',
      'tokenExpired',
      'internal',
      'unknown',
    ])
    .catch('unknown'),
  /** For people. Code must not compare it. */
  text: z.string(),
  since: z.iso.datetime(),
})
export type RuleProblem = z.infer<typeof ruleProblem>

export const automationRule = z.object({
  id: z.string(),
  connectionId: z.string(),
  /** As in `Scale web to 8`. */
  name: z.string().trim().min(1, 'Enter a name.').max(200),
  on: z.boolean(),
  when,
  /** One after the other, whatever becomes of those before. */
  actions: z.array(action).min(1).max(200),
  /** What becomes of a run that is due while the last one goes on. */
  overlap: z.enum(['skip', 'wait']).default('skip'),
  /** Who created the rule. */
  by: z.string(),
  /** Who last edited, enabled or disabled the rule, and so owns it instead of its creator. */
  changedBy: z.string().optional(),
  /** The owner's token. Null if the owner used no named token; missing in rules stored by earlier releases. */
  tokenId: z.string().nullable().optional(),
  /** Labels of a service ask for it: it is changed there. */
  fromLabels: z.boolean().default(false),
  /** Why the rule cannot do its work, such as an unreachable repository. */
  problem: ruleProblem.nullable().default(null),
  /** Of a rule that waits for an alert. */
  answered: alertMark.optional(),
})
export type AutomationRule = z.infer<typeof automationRule>

export const automationDraft = automationRule.omit({
  id: true,
  by: true,
  changedBy: true,
  tokenId: true,
  fromLabels: true,
  problem: true,
  answered: true,
})
export type AutomationDraft = z.infer<typeof automationDraft>

/** What it is about. One that waits for alerts hears of all stacks. */
export const partsOfRule = (rule: Pick<AutomationRule, 'when' | 'actions'>): Parts =>
  rule.when.kind === 'alert' ? null : partsOf(rule.actions)

export const automationRun = z.object({
  id: z.number().int(),
  ruleId: z.string(),
  ruleName: z.string(),
  /** What started the run. `catchUp`: the schedule, late. `unknown`: stored by an earlier or a later release. */
  trigger: z.enum(['schedule', 'catchUp', 'manual', 'alert', 'load', 'commit', 'unknown']).catch('unknown'),
  /** The trigger for people, such as `by hand` or the text of the alert. */
  why: z.string(),
  /** The one that it was to deploy. */
  commit: z.string().optional(),
  beganAt: z.iso.datetime(),
  endedAt: z.iso.datetime().nullable(),
  /** `skipped`: the last one still went on. `missed`: nothing watched when it was due. */
  outcome: z.enum(['running', 'done', 'failed', 'skipped', 'missed']),
  /** Why the run failed or was skipped. Runs stored by earlier releases have no code. */
  code: z
    .enum(['actionFailed', 'timeout', 'interrupted', 'cancelled', 'conflict', 'overlap', 'noCapacity'])
    .optional()
    .catch(undefined),
  /** Of the first command or job that failed. */
  exitCode: z.number().int().optional(),
  /** How it ended, one clause. */
  detail: z.string(),
  /** The last lines of what it did. */
  log: z.array(z.string()),
  /** The output of its commands. Viewers do not get it. */
  results: z.array(commandResult).optional(),
  /** What kept it from its commit may pass: it is tried again. */
  again: z.boolean().optional(),
})
export type AutomationRun = z.infer<typeof automationRun>

/** A rule as it stands. */
export const automationState = automationRule.extend({
  /** Null where it is off, or waits for an alert. */
  nextAt: z.iso.datetime().nullable(),
  last: automationRun.nullable(),
  /** The last finished run failed. Unlike `last`, this holds while the next run is in progress. */
  isFailing: z.boolean().optional(),
})
export type AutomationState = z.infer<typeof automationState>

/** What a rule by load would have done in the past; both in replicas, for each of the times. */
export const loadPreview = z.object({
  times: z.array(z.number()),
  /** How many tasks the load would have filled to the target; null where nothing was recorded. */
  needed: z.array(z.number().nullable()),
  replicas: z.array(z.number().int()),
})
export type LoadPreview = z.infer<typeof loadPreview>
