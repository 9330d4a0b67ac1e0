// Writes the storage nodes into a stack's files.
import { addConstraint, addConstraints } from '#shared/compose/addConstraint.ts'
import type { PlanFinding, StackSource, StorageChoices } from '#shared/model/swarm/stack.ts'
import type { ComposeFile } from '#core/compose/composeFile.ts'
import type { LiveSwarm } from '../model/readLiveSwarm.ts'
import { AppError } from '#shared/errors.ts'
import { loadStackRequests, toStackRequests } from '../revisions/compareRevisions.ts'
import { chooseStorageNodes, storageWarning, type StorageDeps } from './chooseStorageNodes.ts'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import { essentialLocalData, localData, writtenLocalData, type Service } from '#shared/model/swarm/service.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { isPinned, namesNode, ownConstraints } from '#shared/swarm/dataPin.ts'
import type { Json } from '#shared/util/json.ts'
import { replicaCount, summarizeSpec } from '../../services/index.ts'
import { listPins, withoutPins } from '../files/translateProject.ts'
import { listStorageConstraints, findStorageGroups, type StorageState } from '../model/storageGroups.ts'

interface PinRequest {
  readonly stack: string
  readonly source: StackSource
  readonly file: ComposeFile
  readonly live: LiveSwarm
  /** The files of the stack's last revision. */
  readonly lastSource: StackSource | undefined
  readonly choices: StorageChoices
}

const listWritten = (spec: Json) => writtenLocalData(summarizeSpec(spec))

export async function pinStack(
  { stack, file, live, lastSource, choices, ...request }: PinRequest,
  deps: StorageDeps,
) {
  const { services } = toStackRequests(file, stack)
  const running = new Map(live.services.map(({ name, spec }) => [name, spec]))
  const hasNew = services.some(({ name }) => !running.has(name))
  const removed = hasNew && lastSource ? loadServices(lastSource, stack) : []
  // A renamed service is recognized by its data.
  const findRemoved = (name: string, spec: Json) =>
    removed.find((each) => each.name === name) ??
    removed.find((each) => listWritten(each.spec).some((source) => listWritten(spec).includes(source)))
  const { storage, pins, findings } = await chooseStorageNodes(
    services.map(({ key, name, spec }) => ({
      name,
      spec,
      before: running.get(name),
      removed: running.has(name) ? undefined : findRemoved(name, spec)?.spec,
      folders: Object.keys(readProjectRecord(request.source)?.sources[key] ?? {}),
    })),
    choices,
    deps,
  )
  const byKey = services.flatMap(({ key, name }) =>
    pins.has(name) ? [[key, pins.get(name) ?? ''] as const] : [],
  )
  const pinned = byKey.length === 0 ? request.source : addConstraints(request.source, new Map(byKey))
  let source = pinned ?? request.source
  for (const { key, name } of services) {
    const pin = pins.get(name)
    if (pin === undefined) continue
    // If the files could not take all pins, find out which service is the obstacle.
    const edited = pinned ?? addConstraint(source, key, pin)
    source = edited ?? source
    if (edited !== null && deps.isScript) findings.push(describeAddedPin(name, pin))
    // A script gets the plan's warning about an unpinned service instead.
    if (edited === null && !deps.isScript)
      findings.push({
        ...storageWarning(
          name,
          `The storage node of ${name} cannot be added to the file automatically.`,
          `Add ${pin} under deploy.placement.constraints, or choose “Any node (not pinned)”.`,
        ),
        severity: 'error',
      })
  }
  return { source, storage, findings }
}

const describeAddedPin = (name: string, pin: string): PlanFinding => ({
  ...storageWarning(
    name,
    `${name} gets the constraint ${pin}, so that it stays with its data.`,
    'Add the constraint to the file, under deploy.placement.constraints.',
  ),
  severity: 'note',
  code: 'plan.pinAdded',
})

/** Adds each running service's pin to files that lack it, such as a pipeline's. */
export function keepPins(
  { stack, source, file, live }: Pick<PinRequest, 'stack' | 'source' | 'file' | 'live'>,
  state: StorageState,
): { source: StackSource; findings: PlanFinding[] } {
  const kept = toStackRequests(file, stack).services.flatMap(({ key, name, spec }) => {
    const before = live.services.find((each) => each.name === name)?.spec
    const pin = listStorageConstraints(before).find((each) => isPinned([each], state.nodes))
    if (before === undefined || pin === undefined || replicaCount(spec) !== 1) return []
    const constraints = listStorageConstraints(spec)
    const data = essentialLocalData(summarizeSpec(spec))
    const isKept =
      !isPinned(constraints, state.nodes) &&
      // If the node is unavailable, the user may mean to leave it. The preflight then asks for consent.
      [...state.nodes.values()].some(
        (node) =>
          node.state === 'ready' &&
          node.availability !== 'drain' &&
          meetsConstraints(node, [...constraints, pin]),
      ) &&
      data.some((each) => localData(summarizeSpec(before)).includes(each))
    return isKept ? { key, name, pin } : []
  })
  const pinned =
    kept.length === 0 ? null : addConstraints(source, new Map(kept.map(({ key, pin }) => [key, pin])))
  if (pinned === null) return { source, findings: [] }
  const findings = kept.map(({ name, pin }): PlanFinding => ({
    severity: 'note',
    code: 'plan.pinKept',
    message: `${name} keeps the constraint ${pin}, which the file lacks, so that it stays with its data.`,
    hint: 'Add the constraint to the file. To unpin the service, remove the constraint from the service itself.',
    item: name,
    place: null,
  }))
  return { source: pinned, findings }
}

/** Keeps a project's services with their data in a rollback to a revision from before a move. */
export function withCurrentPins(source: StackSource, stack: string, live: Iterable<Service>): StackSource {
  if (readProjectRecord(source) === null) return source
  const running = new Map([...live].map((service) => [service.name, service]))
  const earlier = listPins(source)
  const moved = (earlier.size === 0 ? [] : loadServices(source, stack)).flatMap(({ key, name, spec }) => {
    const service = running.get(name)
    const pin = ownConstraints(service?.constraints ?? []).find(namesNode)
    if (!service || !pin || !earlier.has(key) || earlier.get(key) === pin) return []
    // After a restore into a new volume, the revision's own data is still on its earlier node.
    const data = listWritten(spec)
    const hasMoved = data.length > 0 && data.every((each) => localData(service.data).includes(each))
    return hasMoved ? [[key, pin] as const] : []
  })
  if (moved.length === 0) return source
  const outdated = [...earlier].filter(([key]) => moved.some(([each]) => each === key))
  return addConstraints(withoutPins(source, outdated), new Map(moved)) ?? source
}

/** Pins a template's services to the node from its form. The plan handles any service that this misses. */
export function pinTemplate(source: StackSource, stack: string, hostname: string): StackSource {
  const services = hostname === '' ? [] : loadServices(source, stack)
  const groups = findStorageGroups(services, { nodes: new Map(), services: new Map(), tasks: new Map() })
  return services
    .filter(({ name }) => groups.some((group) => group.services.some((each) => each.name === name)))
    .reduce((files, { key }) => addConstraint(files, key, `node.hostname == ${hostname}`) ?? files, source)
}

/** Returns no services if the files are invalid. */
export function loadServices(source: StackSource, stack: string) {
  try {
    return loadStackRequests(source, stack)?.services ?? []
  } catch (error) {
    if (error instanceof AppError) return []
    throw error
  }
}
