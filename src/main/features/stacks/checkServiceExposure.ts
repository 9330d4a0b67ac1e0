// Warns if a deploy would expose a service dangerously, for example by publishing a database port. Also
// provides the fix that removes such ports from the Compose files.
import { isMap, isNode } from 'yaml'
import { isDatabasePort, nonDatabasePorts } from '../../../shared/databases/databasePorts.ts'
import { AppError } from '../../../shared/errors.ts'
import type { PlanFinding, ServicePorts, StackSource } from '../../../shared/model/stack.ts'
import { findServiceExposures, toExposedService } from '../../../shared/services/serviceExposure.ts'
import { YamlFile } from '../../core/compose/adaptToSwarm/yamlFile.ts'
import { dropKey, hasKey, mapIn, seqIn, textIn, textOf } from '../../core/compose/adaptToSwarm/yamlNodes.ts'
import { stripStackPrefix } from '../../core/compose/export/stackFileKeys.ts'
import { publishedPorts, type PublishedPort } from '../services/index.ts'
import type { DesiredService } from './pendingPlans.ts'

export function findExposures(services: readonly DesiredService[], stack: string): PlanFinding[] {
  return services.flatMap(({ name, spec }) => {
    const service = toExposedService(name, spec)
    const targets = service.ports.flatMap(({ target }) => (isDatabasePort(service, target) ? target : []))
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
          kind === 'databasePort' ? { service: stripStackPrefix(stack, name) ?? name, targets } : undefined,
      }))
  })
}

export function listNonDatabasePorts(services: readonly DesiredService[]): PublishedPort[] {
  return services.flatMap(({ name, spec }) => {
    const numbers = nonDatabasePorts(toExposedService(name, spec)).map(({ published }) => published)
    return publishedPorts(name, spec).filter(({ port }) => numbers.includes(parseInt(port, 10)))
  })
}

/**
 * Throws AppError `input.invalid` if no Compose file lists the ports in a form that can be
 * edited safely.
 */
export function unpublishPorts(source: StackSource, ports: ServicePorts): StackSource {
  const files = source.files.map((file) => {
    const text = source.compose.includes(file.path) && removePorts(new YamlFile(file.path, file.text), ports)
    return text ? { ...file, text } : file
  })
  if (files.every((file, index) => file === source.files[index]))
    throw new AppError('input.invalid', `The ports of ${ports.service} cannot be removed automatically.`, {
      hint: 'The ports may be defined by a variable, a range, a YAML anchor or another file. Remove the ports manually in the editor.',
    })
  return { ...source, files }
}

function removePorts(file: YamlFile, { service, targets }: ServicePorts): string | null {
  const definition = mapIn(file.root, 'services', service)
  const ports = seqIn(definition, 'ports')
  // Do not edit a value that has a YAML anchor, because other services may refer to it.
  if (definition === null || ports === null || definition.anchor || ports.anchor) return null
  const remainingPorts = ports.items.filter((item) => {
    const target = isMap(item)
      ? textIn(item, 'target')
      : /(?:^|:)(\d+)(?:\/\w+)?$/.exec(textOf(item) ?? '')?.[1]
    return !targets.includes(Number(target)) || (isNode(item) && item.anchor !== undefined)
  })
  if (remainingPorts.length === ports.items.length) return null
  ports.items = remainingPorts
  // Remove an empty `ports` list only if it cannot be overriding inherited ports. A merge key (`<<`) or a tag
  // such as `!override` is a sign that it might be.
  if (remainingPorts.length === 0 && !hasKey(definition, '<<') && ports.tag === undefined)
    dropKey(definition, 'ports')
  return file.text()
}
