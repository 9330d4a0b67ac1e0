// Finds the start orders that a deploy cannot follow.
import { AFTER_LABEL, findCycle } from '#shared/compose/startOrder.ts'
import { isJob, RUN_ONCE_LABEL, runsToCompletion } from '#shared/model/swarm/service.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { findPortOwners } from './movePublishedPort.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import { readDependencies } from '../model/readStartOrder.ts'

const toError = (item: string, message: string, hint: string): PlanFinding => ({
  severity: 'error',
  code: 'plan.startOrder',
  message,
  hint,
  item,
  label: AFTER_LABEL,
  place: null,
})

export const findOrderProblems = (services: readonly DesiredService[]): PlanFinding[] => [
  ...services.flatMap((service) => checkLabel(service, services)),
  ...checkCycles(services),
]

function checkLabel({ name, spec }: DesiredService, services: readonly DesiredService[]): PlanFinding[] {
  const dependencies = readDependencies(spec)
  if (dependencies === null)
    return [
      toError(
        name,
        `The label ${AFTER_LABEL} of ${name} is invalid.`,
        'List services with the condition started, healthy or completed, as in “db:healthy,migrate:completed”.',
      ),
    ]
  return dependencies.flatMap(({ service, condition }) => {
    const Spec = services.find((each) => each.name === service)?.spec
    if (Spec === undefined)
      return toError(
        name,
        `${name} waits for ${service}, which is not in the stack’s files.`,
        `In ${AFTER_LABEL}, use the service’s key without the stack name, or remove the entry.`,
      )
    const dependency = normalizeService({ ID: service, Version: { Index: 0 }, Spec })
    // Docker takes a quick exit for a failed update, and its rollback would run the old version again.
    const rollsBack = !isJob(dependency) && Spec.UpdateConfig?.FailureAction === 'rollback'
    if (condition !== 'completed' || (runsToCompletion(dependency) && !rollsBack)) return []
    return toError(
      name,
      `${name} waits for ${service} to complete, but ${service} is not set up to run once.`,
      `Give ${service} the restart condition none, the update failure action continue and the service label ${RUN_ONCE_LABEL}=true.`,
    )
  })
}

function checkCycles(services: readonly DesiredService[]): PlanFinding[] {
  const after = new Map(
    services.map(({ name, spec }) => [name, readDependencies(spec)?.map(({ service }) => service) ?? []]),
  )
  const owners = findPortOwners(services)
  const withPorts = new Map([...after].map(([name, all]) => [name, [...all, ...(owners.get(name) ?? [])]]))
  const labelCycle = findCycle(after)
  const cycle = labelCycle ?? findCycle(withPorts) ?? []
  // `findPortCycles` reports a cycle that consists only of ports.
  const item = cycle.find((name, index) => after.get(name)?.includes(cycle[index + 1] ?? ''))
  if (item === undefined) return []
  const hint =
    labelCycle === null
      ? 'A service that takes over a published port waits for its current owner. Move the port in two deploys.'
      : 'Remove one of these dependencies.'
  return [toError(item, `These services wait for each other: ${cycle.join(' → ')}.`, hint)]
}
