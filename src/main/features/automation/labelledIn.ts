// Reads the `swarm.autoscaler` service labels, which other Swarm autoscalers also use.
import { byLoad } from '../../../shared/model/automation.ts'
import type { Service } from '../../../shared/model/service.ts'
import type { Labelled } from './deps.ts'

const label = 'swarm.autoscaler'

/** Null if autoscaling is not enabled or the labels are invalid. */
export function labelledIn({
  name,
  labels,
  mode,
}: Pick<Service, 'name' | 'labels' | 'mode'>): Labelled | null {
  if (labels[label] !== 'true' || mode.kind !== 'replicated') return null
  const min = Number(labels[`${label}.minimum`] ?? 1)
  const max = Number(labels[`${label}.maximum`] ?? Math.max(10, min))
  const when = byLoad.safeParse({ kind: 'load', figure: 'cpu', target: 60, min, max })
  return when.success ? { service: name, when: when.data } : null
}
