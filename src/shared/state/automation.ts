// Automation rules, their triggers and their run history.
import { z } from 'zod'
import { action, getAffectedResources } from '../actions/index.ts'
import type { StackResources } from '../access/stackScope.ts'
import { commandResult } from './operation.ts'

export const schedule = z.object({
  /** Display text, such as `weekdays at 08:00`. A cron expression is kept as it was entered. */
  words: z.string(),
  /** Fields: minute, hour, day of the month, month, day of the week. */
  cron: z.string(),
  /** For example, `Europe/Berlin`. */
  timeZone: z.string(),
  /**
   * An interval that cron cannot express, counted from `start`. If the unit is `days`, the rule runs every
   * `count` days, at the time given in `cron`. If the unit is `minutes`, `cron` is ignored.
   */
  interval: z
    .object({
      unit: z.enum(['days', 'minutes']),
      count: z.number().int().min(1).max(527_040),
      start: z.iso.datetime(),
    })
    .optional(),
})
export type Schedule = z.infer<typeof schedule>

/** Autoscaling: adjusts a service's replica count to the resource usage of its tasks. */
export const loadTrigger = z
  .object({
    kind: z.literal('load'),
    /** Measured relative to the task's limit, or to the node's capacity if there is no limit. */
    figure: z.enum(['cpu', 'memory']),
    /** The target usage in percent, averaged over all tasks. */
    target: z.number().int().min(5, 'Enter a number from 5 to 95.').max(95, 'Enter a number from 5 to 95.'),
    min: z.number().int().min(1, 'Enter at least 1.').max(1000),
    max: z.number().int().min(1, 'Enter at least 1.').max(1000),
  })
  .refine(({ min, max }) => min <= max, {
    path: ['max'],
    message: 'The maximum must not be lower than the minimum.',
  })
export type ByLoad = z.infer<typeof loadTrigger>

const ruleTrigger = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('schedule'),
    ...schedule.shape,
    /** If true, the rule runs once to make up for any runs that it missed while Swarmdeck was stopped. */
    catchUp: z.boolean().default(true),
    /** Removes the rule after its first successful run. */
    once: z.boolean().optional(),
  }),
  /** Fires when this alert rule opens an alert on the cluster. */
  z.object({ kind: z.literal('alert'), rule: z.string() }),
  loadTrigger,
  /** Fires when new commits on the stack's branch change the stack files. */
  z.object({ kind: z.literal('commit') }),
])

/**
 * Identifies the last alert that the rule handled. The ID alone is not enough, because the IDs of deleted
 * alerts are reused. The time alone is not enough, because the system clock can be set back.
 */
const alertCursor = z.object({ id: z.number().int(), since: z.iso.datetime() })
export type AlertCursor = z.infer<typeof alertCursor>

export const ruleProblem = z.object({
  /** `unknown` replaces any unrecognized code that another Swarmdeck release stored. */
  code: z
    .enum([
      'clusterUnreachable',
      'previousRun', // The previous run, or the rule's job, is still running.
      'jobStalled', // No task of the job can start.
      'serviceMissing', // A load rule's service was removed. Other rules fail their next run instead.
      'serviceUnsettled', // Not all tasks of a load rule's service are running.
      'stackMissing', // An auto-deploy rule's stack was removed.
      'alertRuleMissing',
      'noCapacity',
      'staleData', // A load rule has no current metrics.
      'repository', // The Git repository cannot be read.
      'backupRetry', // A scheduled backup failed and will be retried.
      'tokenRevoked',
      'tokenExpired',
      'hostForgotten', // The rule returned from a forgotten host, and was turned off.
      'internal',
      'unknown',
    ])
    .catch('unknown'),
  /** For display only. Use `code` for comparisons. */
  text: z.string(),
  since: z.iso.datetime(),
})
export type RuleProblem = z.infer<typeof ruleProblem>

export const automationRule = z.object({
  id: z.string(),
  connectionId: z.string(),
  /** For example, `Scale web to 8`. */
  name: z.string().trim().min(1, 'Enter a name.').max(200),
  on: z.boolean(),
  when: ruleTrigger,
  /** The actions run in order. A failed action does not stop the later ones. */
  actions: z.array(action).min(1).max(200),
  /** What to do if a run is due while the previous one is still in progress. */
  overlap: z.enum(['skip', 'wait']).default('skip'),
  /** Who created the rule. */
  by: z.string(),
  /** The user who last edited, enabled or disabled the rule. If set, this user is the rule's owner. */
  changedBy: z.string().optional(),
  /**
   * The ID of the owner's access token. Null if the owner did not use a named token. Rules saved by earlier
   * releases do not have this field.
   */
  tokenId: z.string().nullable().optional(),
  /** True if the rule is defined by service labels and must be changed there. */
  fromLabels: z.boolean().default(false),
  /** Why the rule cannot do its work, such as an unreachable repository. */
  problem: ruleProblem.nullable().default(null),
  /** The last alert that the rule handled. Set only for rules with an alert trigger. */
  answered: alertCursor.optional(),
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

/** The resources that a rule affects. Null for an alert trigger, because alerts can come from any stack. */
export const ruleResources = (rule: Pick<AutomationRule, 'when' | 'actions'>): StackResources =>
  rule.when.kind === 'alert' ? null : getAffectedResources(rule.actions)

export const automationRun = z.object({
  id: z.number().int(),
  ruleId: z.string(),
  ruleName: z.string(),
  /**
   * What started the run. `catchUp` makes up for a missed scheduled run. `unknown` means that the stored
   * trigger is missing or unrecognized, because another Swarmdeck release stored the run.
   */
  trigger: z.enum(['schedule', 'catchUp', 'manual', 'alert', 'load', 'commit', 'unknown']).catch('unknown'),
  /** The trigger as display text, such as the text of the alert. */
  why: z.string(),
  /** The commit that the run tried to deploy. */
  commit: z.string().optional(),
  beganAt: z.iso.datetime(),
  endedAt: z.iso.datetime().nullable(),
  /** `skipped`: `code` gives the reason. `missed`: Swarmdeck was not running at the due time. */
  outcome: z.enum(['running', 'done', 'failed', 'skipped', 'missed']),
  /** Why the run failed or was skipped. Runs stored by earlier releases have no code. */
  code: z
    .enum([
      'actionFailed',
      'timeout',
      'interrupted',
      'cancelled',
      'conflict',
      'overlap',
      'noCapacity',
      'stackStopped',
      'postponed',
    ])
    .optional()
    .catch(undefined),
  /** The exit code of the first command or job that failed. */
  exitCode: z.number().int().optional(),
  /** A one-clause summary of the outcome. */
  detail: z.string(),
  /** The last lines of the run's log. */
  log: z.array(z.string()),
  /** The evidence of the run's failed operations. */
  evidence: z.string().optional(),
  /** The output of the run's commands. Omitted for viewers. */
  results: z.array(commandResult).optional(),
  /** True if the failure may be temporary, so the commit will be retried. */
  again: z.boolean().optional(),
  /** The scheduled backup that this run attempts. It stays due until a run has completed it. */
  dueBackup: z
    .object({
      /** When its first attempt started. */
      since: z.iso.datetime(),
      retries: z.number().int(),
      /** When the rule's backups started to fail. */
      failingSince: z.iso.datetime().optional(),
      /** The error of the actions that a retry does not repeat. */
      otherError: z.string().optional(),
    })
    .optional(),
  /** For a failed backup rule, the first error of its backups and of its other actions. Missing after a crash. */
  errors: z
    .object({
      backup: z
        .object({ destination: z.string(), message: z.string(), isStoppedByUser: z.boolean().optional() })
        .optional(),
      other: z.string().optional(),
    })
    .optional(),
  /** True if the run's backup failed, but all of its data has been backed up since. */
  isBackedUp: z.boolean().optional(),
})
export type AutomationRun = z.infer<typeof automationRun>

/** A rule with its current status. */
export const automationState = automationRule.extend({
  /** Null if the rule is disabled or has no schedule. */
  nextAt: z.iso.datetime().nullable(),
  last: automationRun.nullable(),
  /**
   * True if the last finished run failed, and no later backup has made up for it. Unlike `last`, this does not
   * change when the next run starts.
   */
  isFailing: z.boolean().optional(),
  /** The always-on host's name, if the rule runs there. Set only in the desktop window. */
  host: z.string().optional(),
})
export type AutomationState = z.infer<typeof automationState>

/**
 * The result of simulating an autoscaling rule on past metrics. `needed` and `replicas` have one value for
 * each entry in `times`.
 */
export const loadPreview = z.object({
  times: z.array(z.number()),
  /** The number of tasks needed to meet the target. Null if there are no metrics for that time. */
  needed: z.array(z.number().nullable()),
  replicas: z.array(z.number().int()),
})
export type LoadPreview = z.infer<typeof loadPreview>
