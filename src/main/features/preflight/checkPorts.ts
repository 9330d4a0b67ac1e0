// Checks the ports that a service publishes.
import { nonDatabasePorts } from '../../../shared/databases/databasePorts.ts'
import {
  findServiceExposures,
  listExposedTargets,
  toExposedService,
} from '../../../shared/state/serviceExposure.ts'
import { getPath, textOf } from '../../../shared/util/json.ts'
import { STACK_LABEL } from '../../../shared/util/dockerLabels.ts'
import { formatList } from '../../core/actions/previewText.ts'
import { stripStackPrefix } from '../../core/compose/export/stackFileKeys.ts'
import { findNodesWithoutMesh, meshCause, meshRemedy } from '../../core/state/health/routingMesh.ts'
import { findPortConflicts, listPublishedPorts, publishedPorts } from '../services/index.ts'
import { forEachService, warning, type Check } from './check.ts'

export const checkPortConflicts: Check = (services, { state, otherPorts }) => {
  const ports = services.flatMap(({ name, after }) => publishedPorts(name, after))
  if (ports.length === 0) return []
  const ids = new Set(services.map(({ id }) => id))
  const others =
    otherPorts ?? listPublishedPorts([...state.services.values()].filter(({ id }) => !ids.has(id)))
  return findPortConflicts(ports, others)
}

/** Skips database ports, because `checkExposure` advises removing them. */
export const checkRoutingMesh = forEachService(({ name, after }, { state }) => {
  const ports = nonDatabasePorts(toExposedService(name, after))
    .filter(({ mode }) => mode === 'ingress')
    .map(({ published, target, protocol }) => `${published || target}/${protocol}`)
  const nodes = ports.length === 0 ? [] : findNodesWithoutMesh(state)
  if (nodes.length === 0) return null
  return warning(
    'plan.noMesh',
    name,
    `${ports.length === 1 ? 'Port' : 'Ports'} ${formatList(ports)} of ${name} will not respond on ${formatList(nodes)}: ${meshCause}.`,
    `${meshRemedy}.`,
  )
})

export const checkExposure: Check = (services) =>
  services.flatMap(({ name, after }) => {
    const service = toExposedService(name, after)
    const stack = textOf(getPath(after, 'Labels', STACK_LABEL))
    return findServiceExposures(service)
      .filter(({ serious }) => serious)
      .map(({ kind, title, reason, fix }) => ({
        ...warning(`plan.${kind}`, name, `${title}.`, `${reason} ${fix}`),
        unpublish:
          kind === 'dockerSocket'
            ? undefined
            : { service: stripStackPrefix(stack, name) ?? name, targets: listExposedTargets(service, kind) },
      }))
  })
