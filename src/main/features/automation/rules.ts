// Adds, changes, removes and validates rules.
import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { mayRepeat, storesSecretsInRule, verbOf, maskForAudit, type Action } from '#shared/actions/index.ts'
import type { Caller } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { AutomationDraft, AutomationRule } from '#shared/state/automation.ts'
import { withLegacyName } from '../alerts/index.ts'
import { skipPastAlerts } from './alertTrigger.ts'
import type { StoredRule } from './ruleStore.ts'
import type { AutomationDeps } from './deps.ts'
import { withImageState } from './imageRuleState.ts'
import { invalidSchedule } from './parseSchedule.ts'
import { getNextTime } from './scheduleRunTimes.ts'

export class Rules {
  readonly #deps: AutomationDeps

  constructor(deps: AutomationDeps) {
    this.#deps = deps
  }

  /** @throws AppError `engine.notFound` */
  get(id: string): StoredRule {
    const found = this.#deps.ruleStore.find(id)
    if (found === null) throw new AppError('engine.notFound', 'This rule does not exist.')
    return found
  }

  /**
   * @throws AppError `input.invalid` if the rule is invalid, or `engine.conflict` if the ID `keepId` is taken
   */
  add(
    { keepId, ...draft }: AutomationDraft & { readonly keepId?: string | undefined },
    caller: Caller,
  ): AutomationRule {
    const { ruleStore: store } = this.#deps
    validateRule(draft)
    const when = keepId === undefined ? this.#resolveAlert(draft.when) : draft.when
    const id = keepId ?? randomUUID()
    if (store.find(id) !== null)
      throw new AppError('engine.conflict', `A rule with the same ID as “${draft.name}” already exists.`)
    const rule = skipPastAlerts(this.#deps, {
      ...draft,
      ...(keepId === undefined && { actions: withHostFolders(this.#withImageState(draft, []), []) }),
      when,
      id,
      by: caller.user,
      tokenId: caller.access?.id ?? null,
      fromLabels: false,
      problem: null,
    })
    store.save(rule, nextRunTime(rule))
    return rule
  }

  /**
   * Updates a rule and makes the caller its owner. Throws AppError `engine.notFound` or `input.invalid`.
   */
  change(id: string, to: Partial<AutomationDraft>, caller: Caller): void {
    const { ruleStore: store } = this.#deps
    const { rule, nextAt } = this.get(id)
    rejectIfFromLabels(rule)
    const when =
      to.when === undefined || isDeepStrictEqual(to.when, rule.when) ? rule.when : this.#resolveAlert(to.when)
    const next = { ...rule, ...to, when, changedBy: caller.user, tokenId: caller.access?.id ?? null }
    if (to.actions !== undefined)
      next.actions = withHostFolders(this.#withImageState(next, rule.actions), rule.actions)
    if (changesBehavior(to)) validateRule(next)
    const hasSameTrigger = rule.on && next.on && isDeepStrictEqual(rule.when, next.when)
    // The reason why Swarmdeck turned a rule off stays until the rule is turned on again.
    if (hasSameTrigger || (!rule.on && !next.on)) store.save(next, nextAt)
    else store.save(skipPastAlerts(this.#deps, { ...next, problem: null }), nextRunTime(next))
  }

  /** Throws AppError `engine.notFound` if the rule does not exist, or `input.invalid` if service labels manage it. */
  remove(id: string): void {
    rejectIfFromLabels(this.get(id).rule)
    this.#deps.ruleStore.remove(id)
  }

  /** A trigger can refer to an alert by ID or by name. Returns the trigger with the name replaced by the ID. */
  #resolveAlert(when: AutomationRule['when']): AutomationRule['when'] {
    if (when.kind !== 'alert') return when
    const all = this.#deps.alertRules()
    if (all.some(({ id }) => id === when.rule)) return when
    const hasName = ({ name }: { name: string }) => name.toLowerCase() === when.rule.trim().toLowerCase()
    // Also accept the names that built-in alerts had in earlier releases, because scripts may still use them.
    const [match, other] = (all.some(hasName) ? all : all.map(withLegacyName)).filter(hasName)
    if (match !== undefined && other === undefined) return { ...when, rule: match.id }
    const ids = all.map(({ id }) => id)
    const message =
      match === undefined
        ? `There is no alert rule named “${when.rule}”.`
        : `Several alert rules are named “${when.rule}”.`
    throw new AppError('input.invalid', message, {
      field: 'when.rule',
      hint: `Use one of these ids: ${ids.join(', ')}. GET /api/alerts/rules lists them with their names.`,
      details: { ids },
    })
  }

  #withImageState({ connectionId, actions }: AutomationDraft, saved: readonly Action[]): Action[] {
    return withImageState(actions, saved, (service) => this.#deps.imageOf?.(connectionId, service))
  }
}

/**
 * Whether a change affects what the rule does. Only such changes are validated, so that an invalid rule can
 * still be renamed or disabled.
 */
export const changesBehavior = ({ on, when, actions, overlap }: Partial<AutomationDraft>): boolean =>
  on === true || when !== undefined || actions !== undefined || overlap !== undefined

const nextRunTime = ({ on, when }: Pick<AutomationRule, 'on' | 'when'>): Date | null =>
  on && when.kind === 'schedule' ? getNextTime(when, new Date()) : null

function rejectIfFromLabels({ name, fromLabels }: AutomationRule): void {
  if (!fromLabels) return
  throw new AppError('input.invalid', `“${name}” is managed by the service’s labels.`, {
    hint: 'Change the labels that start with swarm.autoscaler, or select “Ignore autoscaler labels” in the Automation page’s menu.',
  })
}

function validateRule({ when, actions }: Pick<AutomationRule, 'when' | 'actions'>): void {
  for (const action of actions) rejectUnlessRepeatable(action)
  if (when.kind === 'commit' && actions.some(({ kind }) => kind !== 'stack.deployNewest'))
    throw new AppError(
      'input.invalid',
      'A rule for new commits supports only one type of action: deploying a stack from Git.',
      {
        field: 'actions',
      },
    )
  if (when.kind === 'load' && (actions.length > 1 || actions[0]?.kind !== 'service.scale'))
    throw new AppError(
      'input.invalid',
      'An autoscaling rule must have exactly one action: scaling a service.',
      {
        field: 'actions',
      },
    )
  // `getNextTime` also throws for an invalid expression or time zone.
  if (when.kind === 'schedule' && getNextTime(when, new Date()) === null)
    throw invalidSchedule('This schedule would never run, because no date matches it.')
}

/**
 * Throws if the action cannot be used in a rule. For example, an action that contains a secret is rejected,
 * because rules are stored unencrypted. Actions that run a shell command are exempt from the secret check.
 */
function rejectUnlessRepeatable(action: Action): void {
  if (mayRepeat(action) && (storesSecretsInRule(action) || isDeepStrictEqual(maskForAudit(action), action)))
    return
  throw new AppError('input.invalid', `“${verbOf(action)}” cannot run automatically.`, {
    hint: 'Rules can scale, restart and update services, run commands, deploy stacks from Git, back up data, drain and activate nodes, pull images and free up disk space.',
    field: 'actions',
  })
}

/**
 * A new backup of a stack or of all data includes host folders by default. In a rule from an earlier release, the
 * field is absent, which means that they are skipped. An edit of such a rule does not add them.
 */
function withHostFolders(
  actions: AutomationRule['actions'],
  before: AutomationRule['actions'],
): AutomationRule['actions'] {
  const isUndecided = (action: AutomationRule['actions'][number]): boolean =>
    action.kind === 'backup.create' && action.sources.length === 0 && action.hostFolders === undefined
  if (before.some(isUndecided)) return actions
  const hostFolders = !before.some((each) => each.kind === 'backup.create' && each.hostFolders === false)
  return actions.map((action) =>
    action.kind === 'backup.create' && isUndecided(action) ? { ...action, hostFolders } : action,
  )
}
