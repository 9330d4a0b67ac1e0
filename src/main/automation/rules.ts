// Adds, changes, removes and validates rules.
import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { mayRepeat, verbOf, withoutValues, type Action } from '../../shared/actions/index.ts'
import type { Caller } from '../../shared/contract/index.ts'
import { AppError } from '../../shared/errors.ts'
import type { AutomationDraft, AutomationRule } from '../../shared/model/automation.ts'
import { ignoringPastAlerts } from './alertTrigger.ts'
import type { KeptRule } from './automationBook.ts'
import type { AutomationDeps } from './deps.ts'
import { nextOf } from './readSchedule.ts'

export class Rules {
  readonly #deps: AutomationDeps

  constructor(deps: AutomationDeps) {
    this.#deps = deps
  }

  /** @throws AppError `engine.notFound` */
  get(id: string): KeptRule {
    const found = this.#deps.book.find(id)
    if (found === null) throw new AppError('engine.notFound', 'This rule does not exist.')
    return found
  }

  /** @throws AppError `input.invalid`; `engine.conflict` if `keepId` is taken */
  add(
    { keepId, ...draft }: AutomationDraft & { readonly keepId?: string | undefined },
    caller: Caller,
  ): AutomationRule {
    const { book } = this.#deps
    validateRule(draft)
    const id = keepId ?? randomUUID()
    if (book.find(id) !== null)
      throw new AppError('engine.conflict', `A rule with the id of “${draft.name}” already exists.`)
    const rule = ignoringPastAlerts(this.#deps, {
      ...draft,
      id,
      by: caller.user,
      fromLabels: false,
      problem: null,
    })
    book.save(rule, nextRunTime(rule))
    return rule
  }

  /** @throws AppError `engine.notFound`, `input.invalid` */
  change(id: string, to: Partial<AutomationDraft>): void {
    const { book } = this.#deps
    const { rule, nextAt } = this.get(id)
    rejectIfFromLabels(rule)
    const next = { ...rule, ...to }
    if (to.actions !== undefined || to.when !== undefined) validateRule(next)
    const hasSameTrigger = rule.on === next.on && isDeepStrictEqual(rule.when, next.when)
    if (hasSameTrigger) book.save(next, nextAt)
    else book.save(ignoringPastAlerts(this.#deps, { ...next, problem: null }), nextRunTime(next))
  }

  remove(id: string): void {
    const rule = this.#deps.book.find(id)?.rule
    if (rule !== undefined) rejectIfFromLabels(rule)
    this.#deps.book.remove(id)
  }
}

const nextRunTime = ({ on, when }: Pick<AutomationRule, 'on' | 'when'>): Date | null =>
  on && when.kind === 'schedule' ? nextOf(when, new Date()) : null

function rejectIfFromLabels({ name, fromLabels }: AutomationRule): void {
  if (!fromLabels) return
  throw new AppError('input.invalid', `“${name}” comes from labels of the service.`, {
    hint: 'Change the labels that start with swarm.autoscaler, or stop following labels.',
  })
}

function validateRule({ when, actions }: Pick<AutomationRule, 'when' | 'actions'>): void {
  for (const action of actions) rejectUnlessRepeatable(action)
  if (when.kind === 'commit' && actions.some(({ kind }) => kind !== 'stack.deployNewest'))
    throw new AppError('input.invalid', 'A rule for new commits can only deploy their stack.', {
      field: 'actions',
    })
}

/** Rules are stored unencrypted, so an action that contains a secret is rejected too. */
function rejectUnlessRepeatable(action: Action): void {
  if (mayRepeat(action) && isDeepStrictEqual(withoutValues(action), action)) return
  throw new AppError('input.invalid', `“${verbOf(action)}” cannot run automatically.`, {
    hint: 'Rules scale, restart and update services, run commands, deploy stacks from Git, back up data, drain and activate nodes, pull images and free space.',
    field: 'actions',
  })
}
