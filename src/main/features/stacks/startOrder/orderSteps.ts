// Works out what each service's step in a deploy waits for: its dependencies, and the owners of its new ports.
import { findCycle } from '#shared/compose/startOrder.ts'
import { mountsOf } from '#shared/services/dockerSpec.ts'
import type { Gate, Step } from '#core/actions/steps.ts'
import { findReplacedServers } from '../../preflight/index.ts'
import { findPortOwners, groupInPortOrder } from './movePublishedPort.ts'
import type { ServiceChanges, DesiredService } from '../model/desiredObjects.ts'
import { findMigrations, readStartOrder, runsOnce, toGates } from '../model/readStartOrder.ts'

export function orderSteps({ services, folderUpdates = [], ...pending }: ServiceChanges) {
  const order = readStartOrder(services.map(({ spec }) => spec))
  const changed = services.filter(({ changes }) => changes)
  const replacedServers = findReplacedServers(pending.removed, changed)
  const {
    removedFirst = [],
    pruned = [],
    prunedLast = [],
  } = Object.groupBy(
    pending.removed.filter((each) => !replacedServers.includes(each)),
    ({ name }) =>
      pending.removedFirst.has(name)
        ? 'removedFirst'
        : pending.removedLast?.has(name)
          ? 'prunedLast'
          : 'pruned',
  )
  const dependencies = services.filter(
    ({ name, changes, migration }) =>
      migration !== 'skipped' &&
      (changes || migration === 'running' ? services : changed).some((each) =>
        order.get(each.name)?.has(name),
      ),
  )
  const awaited = new Set(dependencies.map(({ name }) => name))
  const gates = new Map(services.map(({ name }) => [name, toGates(order, name, awaited)]))
  const portOwners = findPortOwners([
    ...changed,
    ...removedFirst.map((live) => ({ ...live, live, spec: {} })),
  ])
  const getWaits = (name: string): string[] => [
    ...(portOwners.get(name) ?? []),
    ...(gates.get(name) ?? []).map(({ id }) => id),
  ]
  const addGate = (name: string, gate: Gate): void => {
    const own = gates.get(name) ?? []
    if (own.some(({ id }) => id === gate.id)) return
    gates.set(name, [...own, gate])
    if (findCycle(new Map([...gates.keys()].map((each) => [each, getWaits(each)]))) !== null)
      gates.set(name, own)
  }
  // Once a service has restarted with a folder's new files, a failed migration cannot revert them.
  const migrations = [...findMigrations(services.map(({ spec }) => spec))].filter((name) =>
    changed.some((each) => each.name === name),
  )
  const updated = new Set(folderUpdates.flatMap(({ volume, isFilled }) => (isFilled ? [] : volume)))
  for (const { name, spec } of changed)
    if (!runsOnce(spec) && mountsOf(spec).some(({ Source }) => updated.has(Source ?? '')))
      for (const id of migrations) addGate(name, { id, label: `${id} to complete` })
  // An owner keeps its port until the successor may start, so that a failed gate does not leave the port unused.
  for (const [successor, owners] of portOwners)
    for (const owner of owners) for (const gate of gates.get(successor) ?? []) addGate(owner, gate)
  const countGates = ({ name }: DesiredService): number => gates.get(name)?.length ?? 0
  return {
    portOwners,
    awaited,
    migrations,
    replacedServers,
    removedFirst,
    pruned,
    prunedLast,
    /** In the order in which the steps are listed. */
    changed: groupInPortOrder(changed)
      .flat()
      .toSorted((a, b) => countGates(a) - countGates(b)),
    unchanged: dependencies.flatMap(({ changes, live }) => (changes ? [] : (live ?? []))),
    /** Makes a service's step wait for its turn. */
    inOrder: (name: string, step: Step): Step => ({
      ...step,
      id: name,
      needs: [...(portOwners.get(name) ?? [])],
      gates: gates.get(name) ?? [],
    }),
    afterDependencies: (step: Step): Step => ({
      ...step,
      gates: [...awaited].map((id) => ({ id, label: id })),
    }),
  }
}
