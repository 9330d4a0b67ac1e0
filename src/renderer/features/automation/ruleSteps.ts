// Groups a rule's actions into steps for the rule editor. Consecutive actions form one step if they differ
// only in their service or node.
import { allNodes } from '#shared/actions/images.ts'
import type { Action } from '#shared/actions/index.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { FieldErrors } from '#ui/form/validation.ts'
import { validateAction } from '../actions/validateAction.ts'

export interface RuleStep {
  readonly key: number
  /**
   * Holds the step's settings, so that they are not lost when the user deselects every service or node and
   * `actions` becomes empty.
   */
  readonly template: Action
  /** One action for each selected service or node. The actions may be invalid while the user is editing. */
  readonly actions: readonly Action[]
}

let lastKey = 0

/** Fields that are specific to one service or node. They are ignored when comparing the settings of actions. */
const TARGET_FIELDS = new Set(['service', 'node', 'from', 'together', 'except', 'lastImage'])

/** Returns the service or node that an action targets, or null if it has no single target. */
export const targetOfAction = (action: Action): string | null =>
  'service' in action
    ? action.service
    : action.kind === 'node.drain' || action.kind === 'node.availability'
      ? action.node
      : null

/**
 * Returns true if a step can target several services or nodes. A step that sets a specific image can
 * target only one service.
 */
export const allowsManyTargets = (action: Action): boolean =>
  targetOfAction(action) !== null && (action.kind !== 'service.image' || action.newest !== undefined)

const settingsOf = (action: Action): string =>
  JSON.stringify(
    Object.entries(action)
      .filter(([key, value]) => value !== undefined && key !== 'image' && !TARGET_FIELDS.has(key))
      .toSorted(([a], [b]) => a.localeCompare(b)),
  )

export function toSteps(actions: readonly Action[]): RuleStep[] {
  const steps: Array<RuleStep & { actions: Action[] }> = []
  for (const action of actions) {
    const lastStep = steps.at(-1)
    const belongsToLastStep =
      lastStep !== undefined &&
      allowsManyTargets(action) &&
      settingsOf(lastStep.template) === settingsOf(action) &&
      !lastStep.actions.some((each) => targetOfAction(each) === targetOfAction(action))
    if (belongsToLastStep) lastStep.actions.push(action)
    else steps.push({ key: ++lastKey, template: action, actions: [action] })
  }
  return steps
}

export function withTargets(
  step: RuleStep,
  targets: readonly string[],
  services: ReadonlyArray<Pick<Service, 'name' | 'image'>>,
): RuleStep {
  const { template } = step
  const create = (target: string): Action => {
    if (template.kind === 'service.image') {
      const { from: _, except: __, lastImage: ___, ...settings } = template
      const current = services.find(({ name }) => name === target)?.image.replace(/@.*$/, '')
      const image = template.newest === undefined ? template.image : (current ?? template.image)
      return { ...settings, service: target, image }
    }
    if ('service' in template) return { ...template, service: target }
    return 'node' in template ? { ...template, node: target } : template
  }
  const actions = targets.map((target) => {
    const action = step.actions.find((each) => targetOfAction(each) === target) ?? create(target)
    // List the step's other nodes in `together`, so that tasks do not move to a node that is also being
    // drained.
    return action.kind === 'node.drain'
      ? { ...action, together: targets.filter((each) => each !== target) }
      : action
  })
  return { ...step, actions }
}

/** Changes the settings of every action in the step. */
export const withSettings = (step: RuleStep, change: Readonly<Record<string, unknown>>): RuleStep => ({
  ...step,
  template: { ...step.template, ...change },
  actions: step.actions.map((action) => ({ ...action, ...change })),
})

/**
 * Updates a step with the actions that were edited in a dialog. If the dialog returns a single action, its
 * settings apply to all of the step's targets.
 */
export function applyEditedActions(step: RuleStep, edited: readonly Action[]): RuleStep[] {
  const [first] = edited
  const actions =
    first === undefined || !('service' in first) || edited.length === step.actions.length
      ? edited
      : step.actions.map((action) => ({ ...first, service: targetOfAction(action) ?? first.service }))
  return toSteps(actions).map((each, index) => (index === 0 ? { ...each, key: step.key } : each))
}

/** Returns the step's errors by field. An error in the selection of services or nodes has the key `target`. */
export function validateStep({ template, actions }: RuleStep): FieldErrors {
  if (actions.length === 0) return { target: `Choose a ${'service' in template ? 'service' : 'node'}.` }
  if ('nodes' in template && template.nodes?.length === 0) return { nodes: 'Choose a node.' }
  if (template.kind === 'cluster.rebalance' && template.services.length === 0)
    return { services: 'Choose a service.' }
  if (template.kind === 'image.prune' && removesNothing(template)) return { kinds: 'Choose what to remove.' }
  const [invalid] = actions
    .map((action) => validateAction(action))
    .filter((result) => result.errors !== undefined)
  return invalid?.errors ?? {}
}

const removesNothing = (prune: Extract<Action, { kind: 'image.prune' }>): boolean =>
  prune.images === 'none' &&
  ![prune.buildCache, prune.containers, prune.stopped, prune.networks, prune.volumes].includes(true)

/** Selecting "All nodes" deselects individual nodes, and selecting a node deselects "All nodes". */
export const normalizeNodes = (selected: readonly string[]): string[] =>
  selected.at(-1) === allNodes ? [allNodes] : selected.filter((node) => node !== allNodes)
