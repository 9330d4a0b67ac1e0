// Runs autoscaling rules, which change a service's replica count based on its CPU or memory usage.
import type { AutomationRule, ByLoad } from '#shared/state/automation.ts'
import { pluralize, formatList } from '#core/actions/previewText.ts'
import type { AutomationDeps, RuleBlocker } from './deps.ts'
import { Autoscaler } from './autoscaler.ts'
import type { Runner } from './ruleRunner.ts'

/** How long metrics may be missing before a problem is reported. Short gaps are normal after startup or scaling. */
const GRACE_PERIOD_MS = 3 * 60_000

interface ScalingState {
  /** Combines the service, metric and target. The scaling history is reset when the key changes. */
  readonly key: string
  readonly scaler: Autoscaler
  measuredAt: number
  blockedSince: number | null
}

export class AutoscalingTrigger {
  readonly #deps: AutomationDeps
  readonly #runner: Runner
  /** Keyed by rule ID. */
  readonly #states = new Map<string, ScalingState>()

  constructor(deps: AutomationDeps, runner: Runner) {
    this.#deps = deps
    this.#runner = runner
  }

  /**
   * Scales the service at most once per measurement.
   * @returns the problem that prevents scaling, or null
   */
  check(rule: AutomationRule, when: ByLoad, now: Date): RuleBlocker | null {
    const { ruleStore: store, loadOf } = this.#deps
    const [action] = rule.actions
    if (action?.kind !== 'service.scale' || store.isRunning(rule.id)) return rule.problem
    const load = loadOf(rule.connectionId, action.service, when.figure)
    if (load === null) return null
    const state = this.#stateOf(rule.id, `${action.service} ${when.figure} ${when.target}`)
    if ('code' in load) {
      state.blockedSince ??= now.getTime()
      const isBrief = now.getTime() - state.blockedSince < GRACE_PERIOD_MS
      return isBrief && load.code !== 'serviceMissing' ? rule.problem : load
    }
    state.blockedSince = null
    if (state.measuredAt === load.at) return rule.problem?.code === 'noCapacity' ? rule.problem : null
    state.measuredAt = load.at
    const change = state.scaler.next(when, load) - load.replicas
    const usage = `${when.figure === 'cpu' ? 'CPU' : 'memory'} at ${Math.round(load.percent)}%`
    const { placed, reasons } = change > 0 ? load.checkCapacity(change) : { placed: change, reasons: [] }
    const shortage =
      placed === change
        ? null
        : `No node has room for another task: ${formatList(reasons, 3) || 'no node meets the service’s requirements'}`
    if (placed !== 0) {
      const why =
        shortage === null
          ? usage
          : `${usage}. Adding only ${placed} of ${pluralize(change, 'task')}. ${shortage}`
      const scale = { ...action, replicas: load.replicas + placed, from: load.replicas }
      this.#runner.start({ ...rule, actions: [scale] }, { trigger: 'load', why }, null)
    } else if (shortage !== null && rule.problem?.code !== 'noCapacity')
      store.startRun(rule, { trigger: 'load', why: usage }, null, {
        outcome: 'skipped',
        code: 'noCapacity',
        detail: shortage,
        log: [],
      })
    return shortage === null ? null : { code: 'noCapacity', text: shortage }
  }

  #stateOf(ruleId: string, key: string): ScalingState {
    const existing = this.#states.get(ruleId)
    if (existing?.key === key) return existing
    const state = { key, scaler: new Autoscaler(), measuredAt: 0, blockedSince: null }
    this.#states.set(ruleId, state)
    return state
  }
}
