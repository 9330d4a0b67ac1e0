// Services whose replicas a rule keeps within their load: a deploy leaves as many as run now, whatever the file says. Pure.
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
        message: `${service.name} keeps its ${now} replicas: a rule scales it by load.`,
        hint: `The file asks for ${asked}. Switch the rule off in Automation to deploy that.`,
        item: service.name,
        place: null,
      })
    const mode = recordOf(service.spec['Mode'])
    const replicated = { ...recordOf(mode['Replicated']), Replicas: now }
    return { ...service, spec: { ...service.spec, Mode: { ...mode, Replicated: replicated } } }
  })
  return { requests: { ...requests, services }, findings }
}
