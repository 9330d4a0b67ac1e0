// A deploy keeps an autoscaled service's current replica count and ignores the count in the Compose file.
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import type { StackRequests } from '#core/compose/buildDeployRequests.ts'
import { toStartedSpec } from '#core/state/read/stoppedSpec.ts'
import type { LiveService } from './readLiveSwarm.ts'

/** Each entry is a service name or a service ID. */
export type AutoscaledServices = ReadonlySet<string>

export const isAutoscaled = (
  autoscaled: AutoscaledServices,
  { id, name }: Pick<LiveService, 'id' | 'name'>,
): boolean => autoscaled.has(name) || autoscaled.has(id)

export function withCurrentReplicas(
  requests: StackRequests,
  live: ReadonlyArray<Pick<LiveService, 'id' | 'name' | 'spec'>>,
  autoscaled: AutoscaledServices,
): { readonly requests: StackRequests; readonly findings: readonly PlanFinding[] } {
  const findings: PlanFinding[] = []
  const services = requests.services.map((service) => {
    const existing = live.find(({ name }) => name === service.name)
    const current = existing && toStartedSpec(existing.spec).Mode?.Replicated?.Replicas
    const requested = service.spec.Mode?.Replicated?.Replicas
    if (
      existing === undefined ||
      !isAutoscaled(autoscaled, existing) ||
      typeof current !== 'number' ||
      typeof requested !== 'number'
    )
      return service
    if (current !== requested)
      findings.push({
        severity: 'note',
        code: 'plan.scaledByLoad',
        message: `${service.name} is managed by an autoscaling rule, so its replica count will stay at ${current}.`,
        hint: `The file sets the replica count to ${requested}. To apply that count, disable the rule in Automation.`,
        item: service.name,
        place: null,
      })
    const mode = service.spec.Mode
    const replicated = { ...mode?.Replicated, Replicas: current }
    return { ...service, spec: { ...service.spec, Mode: { ...mode, Replicated: replicated } } }
  })
  return { requests: { ...requests, services }, findings }
}
