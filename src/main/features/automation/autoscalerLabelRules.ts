// Keeps autoscaling rules in sync with the autoscaler labels on services.
import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import type { AutomationRule } from '#shared/state/automation.ts'
import type { AutomationDeps, AutoscaledService } from './deps.ts'

/** The name or id of the service that an autoscaling rule scales. */
export const scaledService = ({ when, actions: [action] }: AutomationRule): string | null =>
  when.kind === 'load' && action?.kind === 'service.scale' ? action.service : null

/**
 * Creates, updates and removes autoscaling rules to match the service labels. If a user has created an
 * autoscaling rule for a service, that service's labels are ignored.
 */
export function syncLabelRules(
  { ruleStore: store, listAutoscaled }: AutomationDeps,
  connectionId: string,
): void {
  const requested = listAutoscaled(connectionId)
  if (requested === null) return
  const rules = store.rules(connectionId).map(({ rule }) => rule)
  const hasUserRule = new Set(rules.filter(({ fromLabels }) => !fromLabels).map(scaledService))
  const missing = new Map(
    requested.filter(({ service }) => !hasUserRule.has(service)).map((each) => [each.service, each]),
  )
  for (const rule of rules.filter(({ fromLabels }) => fromLabels)) {
    const service = scaledService(rule) ?? ''
    const labels = missing.get(service)
    missing.delete(service)
    if (labels === undefined) store.remove(rule.id)
    else if (!isDeepStrictEqual(labels.when, rule.when)) store.save({ ...rule, ...ruleFields(labels) }, null)
  }
  for (const labels of missing.values()) {
    const rule = { id: randomUUID(), connectionId, on: true, overlap: 'skip', by: 'labels' } as const
    store.save({ ...rule, ...ruleFields(labels), fromLabels: true, problem: null }, null)
  }
}

export function setFollowLabels(deps: AutomationDeps, connectionId: string, on: boolean): void {
  const { ruleStore: store } = deps
  store.followLabels(connectionId, on)
  if (on) syncLabelRules(deps, connectionId)
  else for (const { rule } of store.rules(connectionId)) if (rule.fromLabels) store.remove(rule.id)
}

const ruleFields = ({
  service,
  when,
}: AutoscaledService): Pick<AutomationRule, 'name' | 'when' | 'actions'> => ({
  name: `Scale ${service} between ${when.min} and ${when.max}`,
  when,
  actions: [{ kind: 'service.scale', service, replicas: when.min }],
})
