// Labels by which services ask to be scaled by their load, as other autoscalers for Swarm know them.
import { byLoad } from '../../../shared/model/automation.ts'
import type { Service } from '../../../shared/model/service.ts'
import type { Labelled } from './deps.ts'

const label = 'swarm.autoscaler'

/** Null where it does not ask, or not in a way that makes sense. */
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
