// Previews a label change: which services become eligible for the node, and which have to leave it.
import type { Consequence } from '#shared/state/operation.ts'
import { labelChanges } from '#shared/swarm/labelChanges.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { labelKeyOf, meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import type { NodeContext } from './drain/availabilityPreview.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import { liveTasks } from '../services/index.ts'

/** @param after the node's complete set of labels after the change */
export function labelsPreview(
  after: Readonly<Record<string, string>>,
  { node, tasks, services }: Pick<NodeContext, 'node' | 'tasks' | 'services'>,
): PreviewBody {
  const { added, changed, removed } = labelChanges(node.labels, after)
  const changedKeys = new Set([...added, ...changed, ...removed])
  const effects = describeEffects({ ...node, labels: { ...after } })
  return {
    title: `Change the labels of ${node.hostname}?`,
    intro: changedKeys.size > 1 ? `${changedKeys.size} labels will change.` : '',
    consequences: [
      ...added.map((key) => consequence('ok', `Adds ${key}=${after[key] ?? ''}.`)),
      ...changed.map((key) =>
        consequence('busy', `Changes ${key}=${node.labels[key] ?? ''} to ${key}=${after[key] ?? ''}.`),
      ),
      ...removed.map((key) => consequence('hold', `Removes ${key}=${node.labels[key] ?? ''}.`)),
      ...(changedKeys.size === 0 ? [consequence('idle', 'Nothing will change.')] : effects),
    ],
    confirm: `Change labels of ${node.hostname}`,
    destructive: effects.some(({ tone }) => tone === 'bad'),
    note: changedKeys.size === 0 ? null : 'Can be undone by restoring the previous labels.',
  }

  function describeEffects(next: SwarmNode): Consequence[] {
    const dependents = [...services.values()].filter(({ constraints }) =>
      constraints.some((each) => changedKeys.has(labelKeyOf(each) ?? '')),
    )
    if (dependents.length === 0) return [consequence('ok', 'No service depends on these labels.')]
    return dependents.map((service) => describeEffect(service, next))
  }

  function describeEffect(service: Service, next: SwarmNode): Consequence {
    const matchedBefore = meetsConstraints(node, service.constraints)
    const matchesAfter = meetsConstraints(next, service.constraints)
    const constraintList = formatList(service.constraints)
    const taskCount = liveTasks(tasks).filter(({ serviceId }) => serviceId === service.id).length
    if (matchedBefore && !matchesAfter && taskCount > 0) {
      return consequence(
        'bad',
        `${service.name} will lose ${pluralize(taskCount, 'task')} on this node.`,
        `${node.hostname} will no longer satisfy the placement constraints: ${constraintList}.`,
      )
    }
    if (matchedBefore && !matchesAfter)
      return consequence(
        'warn',
        `${service.name} will no longer be able to run on this node.`,
        `The service requires ${constraintList}.`,
      )
    if (!matchedBefore && matchesAfter) {
      return service.mode.kind === 'global'
        ? consequence(
            'busy',
            `${service.name} will start a task on this node.`,
            `${node.hostname} will satisfy the placement constraints: ${constraintList}.`,
          )
        : consequence(
            'ok',
            `${service.name} will be able to run on this node.`,
            `${node.hostname} will satisfy the placement constraints: ${constraintList}. Existing tasks will not move.`,
          )
    }
    return consequence(
      'idle',
      `${service.name} requires ${constraintList}.`,
      matchesAfter
        ? 'The service will still be able to run on this node.'
        : 'The service will still be unable to run on this node.',
    )
  }
}
