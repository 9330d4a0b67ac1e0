// A deploy keeps the current replica count of an autoscaled service, regardless of the file.
import type { PlanFinding } from '../../../shared/model/stack.ts'
import { at, recordOf } from '../../../shared/util/json.ts'
import type { StackRequests } from '../../core/compose/stackRequests.ts'
import type { LiveService } from './liveStack.ts'

/** Names or ids of services. */
export type ScaledByLoad = ReadonlySet<string>

export const isScaled = (scaled: ScaledByLoad, { id, name }: Pick<LiveService, 'id' | 'name'>): boolean =>
  scaled.has(name) || scaled.has(id)

export function withPresentReplicas(
  requests: StackRequests,
  live: ReadonlyArray<Pick<LiveService, 'id' | 'name' | 'spec'>>,
  scaled: ScaledByLoad,
): { readonly requests: StackRequests; readonly findings: readonly PlanFinding[] } {
  const findings: PlanFinding[] = []
  const services = requests.services.map((service) => {
    const there = live.find(({ name }) => name === service.name)
    const now = at(there?.spec, 'Mode', 'Replicated', 'Replicas')
    const asked = at(service.spec, 'Mode', 'Replicated', 'Replicas')
    if (
      there === undefined ||
      !isScaled(scaled, there) ||
      typeof now !== 'number' ||
      typeof asked !== 'number'
    )
      return service
    if (now !== asked)
      findings.push({
        severity: 'note',
        code: 'plan.scaledByLoad',
        message: `${service.name} keeps its ${now} replicas because an autoscaling rule manages it.`,
        hint: `The file specifies ${asked}. To apply that, disable the rule in Automation.`,
        item: service.name,
        place: null,
      })
    const mode = recordOf(service.spec['Mode'])
    const replicated = { ...recordOf(mode['Replicated']), Replicas: now }
    return { ...service, spec: { ...service.spec, Mode: { ...mode, Replicated: replicated } } }
  })
  return { requests: { ...requests, services }, findings }
}
