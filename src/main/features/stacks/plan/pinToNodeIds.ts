// Keeps pinned services with their data while another node has the same hostname.
import { addConstraints } from '#shared/compose/addConstraint.ts'
import type { PlanFinding, StackSource } from '#shared/model/swarm/stack.ts'
import { namesNode, resolveAmbiguousPin } from '#shared/swarm/dataPin.ts'
import { hostnameKey } from '#shared/swarm/nodeIdentity.ts'
import { replicaCount } from '../../services/index.ts'
import { listPins, withoutPins } from '../files/translateProject.ts'
import type { Planning } from './planningPhases.ts'
import { toStackRequests } from '../revisions/compareRevisions.ts'
import { listStorageConstraints } from '../model/storageGroups.ts'

/**
 * The data node's ID replaces a pin that the plan added, and is added to a pin that the files have.
 * @param pinned the files with the plan's pins
 */
export function pinToNodeIds(
  pinned: { readonly source: StackSource; readonly findings: readonly PlanFinding[] },
  { request: { stack }, file, state }: Planning,
): typeof pinned {
  if (new Set([...state.nodes.values()].map(hostnameKey)).size === state.nodes.size) return pinned
  const added = listPins(pinned.source)
  const changes = toStackRequests(file, stack).services.flatMap(({ key, name, spec }) => {
    const service = [...state.services.values()].find((each) => each.name === name)
    const own = listStorageConstraints(spec).findLast(namesNode)
    const pin = own ?? added.get(key)
    const node =
      service && pin && (!own || replicaCount(spec) === 1) && resolveAmbiguousPin(service, state, pin)
    return node ? { key, name, pin, node, isAdded: !own } : []
  })
  if (changes.length === 0) return pinned
  const source = addConstraints(
    withoutPins(
      pinned.source,
      changes.flatMap(({ key, pin, isAdded }) => (isAdded ? [[key, pin] as const] : [])),
    ),
    new Map(changes.map(({ key, node }) => [key, `node.id==${node.id}`])),
  )
  if (source === null) return pinned
  const notes = changes.map(({ name, node }): PlanFinding => ({
    severity: 'note',
    code: 'plan.pinKept',
    message: `${name} gets the constraint node.id==${node.id}, because several nodes have the hostname ${node.hostname}.`,
    hint: 'Give each server its own hostname.',
    item: name,
    place: null,
  }))
  const others = pinned.findings.filter(
    (each) => !notes.some(({ code, item }) => code === each.code && item === each.item),
  )
  return { source, findings: [...others, ...notes] }
}
