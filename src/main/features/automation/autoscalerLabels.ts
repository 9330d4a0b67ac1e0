// Reads the `swarm.autoscaler` service labels, which other Swarm autoscalers also use.
import { loadTrigger } from '#shared/state/automation.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { AutoscaledService } from './deps.ts'

const AUTOSCALER_LABEL = 'swarm.autoscaler'

/** Null if autoscaling is not enabled or the labels are invalid. */
export function parseAutoscalerLabels({
  name,
  labels,
  mode,
}: Pick<Service, 'name' | 'labels' | 'mode'>): AutoscaledService | null {
  if (labels[AUTOSCALER_LABEL] !== 'true' || mode.kind !== 'replicated') return null
  const min = Number(labels[`${AUTOSCALER_LABEL}.minimum`] ?? 1)
  const max = Number(labels[`${AUTOSCALER_LABEL}.maximum`] ?? Math.max(10, min))
  const when = loadTrigger.safeParse({ kind: 'load', figure: 'cpu', target: 60, min, max })
  return when.success ? { service: name, when: when.data } : null
}
