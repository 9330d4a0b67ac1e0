// Scales services by their load.
import type { AutomationRule, ByLoad } from '../../shared/model/automation.ts'
import { counted, listed } from '../actions/consequence.ts'
import type { AutomationDeps } from './deps.ts'
import { ReplicasByLoad } from './replicasByLoad.ts'
import type { Problem, Runner } from './runner.ts'

export class LoadTrigger {
  readonly #deps: AutomationDeps
  readonly #runner: Runner
  /** By rule id, with the time of the last measurement. */
  readonly #scalers = new Map<string, { readonly at: number; readonly scaler: ReplicasByLoad }>()

  constructor(deps: AutomationDeps, runner: Runner) {
    this.#deps = deps
    this.#runner = runner
  }

  /** Scales the service at most once per measurement. @returns the rule's problem */
  check(rule: AutomationRule, when: ByLoad): Problem | null {
    const { book, loadOf } = this.#deps
    const [action] = rule.actions
    if (action?.kind !== 'service.scale' || book.isRunning(rule.id)) return rule.problem
    const load = loadOf(rule.connectionId, action.service, when.figure)
    if (load === 'gone')
      return { code: 'serviceMissing', text: `There is no replicated service ${action.service}` }
    if (load === null) return rule.problem
    const { at, scaler } = this.#scalers.get(rule.id) ?? { at: 0, scaler: new ReplicasByLoad() }
    if (at === load.at) return rule.problem?.code === 'noCapacity' ? rule.problem : null
    this.#scalers.set(rule.id, { at: load.at, scaler })
    const change = scaler.next(when, load) - load.replicas
    const usage = `${when.figure === 'cpu' ? 'CPU' : 'memory'} at ${Math.round(load.percent)} %`
    const { placed, why: reasons } = change > 0 ? load.roomFor(change) : { placed: change, why: [] }
    const shortage =
      placed === change ? null : `No node has room for another task: ${listed(reasons, 3) || 'none fits'}`
    if (placed !== 0) {
      const why = shortage === null ? usage : `${usage}. ${shortage} after ${counted(placed, 'more')}`
      const scale = { ...action, replicas: load.replicas + placed, from: load.replicas }
      this.#runner.start({ ...rule, actions: [scale] }, { trigger: 'load', why }, null)
    } else if (shortage !== null && rule.problem?.code !== 'noCapacity')
      book.begin(rule, { trigger: 'load', why: usage }, null, {
        outcome: 'skipped',
        code: 'noCapacity',
        detail: shortage,
        log: [],
      })
    return shortage === null ? null : { code: 'noCapacity', text: shortage }
  }
}
