// Warns if a deploy would expose a service dangerously, for example by publishing a database port.
import { nonDatabasePorts } from '../../../shared/databases/databasePorts.ts'
import type { PlanFinding } from '../../../shared/model/stack.ts'
import {
  findServiceExposures,
  listExposedTargets,
  toExposedService,
} from '../../../shared/services/serviceExposure.ts'
import { stripStackPrefix } from '../../core/compose/export/stackFileKeys.ts'
import { publishedPorts, type PublishedPort } from '../services/index.ts'
import type { DesiredService } from './pendingPlans.ts'

export function findExposures(services: readonly DesiredService[], stack: string): PlanFinding[] {
  return services.flatMap(({ name, spec }) => {
    const service = toExposedService(name, spec)
    return findServiceExposures(service)
      .filter(({ serious }) => serious)
      .map(({ kind, title, reason, fix }): PlanFinding => ({
        severity: 'warning',
        code: `plan.${kind}`,
        message: `${title}.`,
        hint: `${reason} ${fix}`,
        item: name,
        place: null,
        unpublish:
          kind === 'dockerSocket'
            ? undefined
            : { service: stripStackPrefix(stack, name) ?? name, targets: listExposedTargets(service, kind) },
      }))
  })
}

export function listNonDatabasePorts(services: readonly DesiredService[]): PublishedPort[] {
  return services.flatMap(({ name, spec }) => {
    const numbers = nonDatabasePorts(toExposedService(name, spec)).map(({ published }) => published)
    return publishedPorts(name, spec).filter(({ port }) => numbers.includes(parseInt(port, 10)))
  })
}
