// Translates a project's `depends_on` into the start order label, and sets up its migrations.
import type { YAMLMap } from 'yaml'
import {
  AFTER_LABEL,
  findCycle,
  formatStartOrder,
  parseStartOrder,
  type Dependency,
} from '#shared/compose/startOrder.ts'
import { RUN_ONCE_LABEL } from '#shared/model/swarm/service.ts'
import { joinNames } from '#shared/text/strings.ts'
import {
  ensureMap,
  keyOf,
  mapIn,
  mapping,
  plainOf,
  plainScalar,
  seqIn,
  setKey,
  textIn,
  valueOf,
} from '#shared/yaml/yamlNodes.ts'
import { dropPath, expandVariables, type RuleContext } from '../ruleContext.ts'
import { setAssignment, toAssignments } from './assignments.ts'
import { adaptHealthCheck } from './healthCheck.ts'

const CONDITIONS: Readonly<Record<string, Dependency['condition']>> = {
  service_healthy: 'healthy',
  service_completed_successfully: 'completed',
}

interface Need extends Dependency {
  readonly isRequired: boolean
  readonly at: unknown
}

/** As in Compose, `links` and `volumes_from` are dependencies too. */
export function readDependencies(context: RuleContext): Need[] {
  const { node } = context
  const entries = ['links', 'volumes_from', 'depends_on']
    .flatMap((key) => [
      ...(seqIn(node, key)?.items ?? []),
      ...(mapIn(node, key)?.items.map((pair) => pair.key) ?? []),
    ])
    .map((at) => ({
      written: keyOf(at),
      service: expandVariables(context, keyOf(at)).split(':')[0] ?? '',
      at,
    }))
    .filter(({ written }) => !written.startsWith('container:'))
  return [...new Map(entries.map((entry) => [entry.service, entry])).values()].map(
    ({ written, ...entry }) => {
      const read = (key: string) =>
        expandVariables(context, textIn(mapIn(node, 'depends_on', written), key) ?? '')
      return {
        ...entry,
        condition: CONDITIONS[read('condition')] ?? 'started',
        isRequired: !/^(false|no|n|off)$/i.test(read('required')),
      }
    },
  )
}

/**
 * @param services the services that are deployed
 * @param omitted the services that the user left out, because Swarm cannot run them
 */
export function adaptStartOrder(services: readonly RuleContext[], omitted: readonly string[]): void {
  const deployed = new Set(services.map(({ service }) => service))
  const needs = new Map(services.map((context) => [context.service ?? '', readDependencies(context)]))
  const cycle = findCycle(
    new Map([...needs].map(([name, each]) => [name, each.map(({ service }) => service)])),
  )
  for (const context of services) {
    const name = context.service ?? ''
    const all = needs.get(name) ?? []
    for (const need of all) {
      if (name === cycle?.[0] && need.service === cycle[1])
        reportNeed(
          context,
          need,
          `The services wait for each other: ${cycle.join(' → ')}.`,
          'Remove one of these dependencies.',
        )
      else if (need.isRequired && !deployed.has(need.service) && !omitted.includes(need.service))
        reportNeed(
          context,
          need,
          `${name} depends on ${need.service}, which ${context.stack.services.has(need.service) ? 'is not in an active profile' : 'is not defined'}.`,
          `Include ${need.service}, or set “required: false” on the dependency.`,
        )
    }
    const after = all.filter(({ service }) => deployed.has(service))
    if (all.length > 0)
      context.propose({
        key: 'depends_on',
        effect: after.length > 0 ? 'changed' : 'dropped',
        title:
          after.length > 0
            ? `The service is deployed after ${joinNames(after.map(({ service }) => service))}`
            : 'depends_on is dropped',
        reason: `Swarm has no start order, so Swarmdeck follows the label ${AFTER_LABEL}.`,
        switchable: false,
      })
    dropPath(context, 'depends_on')
    if (after.length > 0 && cycle === null)
      setAssignment(ensureMap(context.node, 'deploy'), 'labels', AFTER_LABEL, formatStartOrder(after))
    if (context.stack.runOnce.has(name)) adaptMigration(context)
    else
      adaptHealthCheck(
        context,
        [...needs.values()]
          .flat()
          .some(({ service, condition }) => service === name && condition === 'healthy'),
      )
  }
}

export function readAfterLabel(node: YAMLMap): Dependency[] {
  const labels = new Map(toAssignments(plainOf(valueOf(mapIn(node, 'deploy'), 'labels'))))
  return parseStartOrder(labels.get(AFTER_LABEL) ?? '') ?? []
}

function reportNeed({ stack }: RuleContext, { at }: Need, message: string, hint: string): void {
  stack.notes.push({
    severity: 'error',
    code: 'dependency',
    message,
    hint,
    place: stack.locate(at) ?? undefined,
  })
}

export function adaptMigration(context: RuleContext): void {
  context.propose({
    key: 'restart',
    idSuffix: 'runOnce',
    effect: 'changed',
    title: 'The service runs once, and again only if it changes or has failed',
    reason: 'Other services wait for it to complete.',
    switchable: false,
  })
  // Swarm stops an unhealthy task, and a migration cannot pass the health check of its app's image.
  for (const path of [
    ['restart'],
    ['healthcheck'],
    ['deploy', 'restart_policy'],
    ['deploy', 'update_config'],
  ])
    dropPath(context, ...path)
  setKey(context.node, 'healthcheck', mapping({ disable: plainScalar('true') }))
  const deploy = ensureMap(context.node, 'deploy')
  setAssignment(deploy, 'labels', RUN_ONCE_LABEL, 'true')
  setKey(deploy, 'restart_policy', mapping({ condition: plainScalar('none') }))
  // Docker takes a task that exits for a failed update, and would pause it.
  setKey(
    deploy,
    'update_config',
    mapping({ parallelism: plainScalar('0'), failure_action: plainScalar('continue') }),
  )
}
