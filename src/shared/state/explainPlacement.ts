// Explains why a service's tasks cannot be placed, and suggests fixes. Every node is checked against every
// placement rule. The nodes that come closest to being eligible are listed first.
import { findMissingImage, MISSING_IMAGE_REMEDY } from '../apps/missingImage.ts'
import { isImageConstraint } from '../swarm/imageConstraint.ts'
import { byName } from '../text/naturalSort.ts'
import { labelKeyOf, meetsConstraints } from '../swarm/constraintMatch.ts'
import { findPinnedNodeReference, nodeBoundSources } from '../swarm/lostNode.ts'
import type { ActionInput } from '../actions/index.ts'
import type { SwarmNode } from '../model/swarm/node.ts'
import { isUpdateInProgress, writtenLocalData, type Service } from '../model/swarm/service.ts'
import type { ServiceChange } from '../services/serviceChange.ts'
import type { Task } from '../model/swarm/task.ts'
import {
  emptyLoad,
  findPlacementFailure,
  loadsOf,
  removeFromLoad,
  placementRules,
  type Load,
  type Obstacle,
  type PlacementRule,
} from '../swarm/placement.ts'
import { formatPreciseBytes } from '../text/units.ts'
import { comparePlatforms } from '../swarm/platforms.ts'
import { constraintFor } from '../swarm/nodeIdentity.ts'
import { HOLD_CONSTRAINT } from '../model/swarm/stoppedService.ts'

export interface PlacementRow {
  readonly node: SwarmNode
  /** One cell per rule: null if the node meets the rule, and otherwise the node's actual value. */
  readonly cells: readonly (string | null)[]
  /** A short summary, such as `Needs one change`. */
  readonly verdict: string
  /** Whether one simple change would make the node eligible. */
  readonly isNear: boolean
}

/** A suggested fix that would allow a task to be placed. */
export interface PlacementRemedy {
  /** For example, `Make node7 active again`. */
  readonly title: string
  /** The consequences of the fix. */
  readonly detail: string
  readonly button: {
    readonly label: string
    /** The action to run, or the page to open. */
    readonly does:
      | ActionInput
      | {
          readonly open: 'node' | 'stack' | 'service' | 'logs' | 'files' | 'edit' | 'restore' | 'volume'
          readonly name: string
        }
  }
}

export interface PlacementTable {
  /** Set if the cause is more specific than Docker's message, or contradicts it. */
  readonly cause: string | null
  readonly rules: readonly string[]
  readonly rows: readonly PlacementRow[]
  readonly remedies: readonly PlacementRemedy[]
}

interface Candidate {
  readonly node: SwarmNode
  readonly load: Load
  readonly cells: readonly (string | null)[]
  readonly failed: readonly PlacementRule[]
}

const MAX_REMEDIES = 4

/** @param tasks the active tasks of all services, which are needed to compute each node's free capacity */
export function explainPlacement(
  service: Service,
  nodes: readonly SwarmNode[],
  tasks: Iterable<Task>,
  services: ReadonlyMap<string, Service>,
  loads: ReadonlyMap<string, Load> = loadsOf(tasks, services),
): PlacementTable {
  const all = placementRules(service)
  const candidates = nodes.map((node): Candidate => {
    const load = loads.get(node.id) ?? emptyLoad()
    const cells = all.map((rule) => rule.fails(node, load)?.has ?? null)
    return { node, load, cells, failed: all.filter((_, index) => cells[index] !== null) }
  })
  // Platform and plugin rules are shown only if at least one node fails them.
  const isShown = all.map(
    ({ obstacle }, index) =>
      (obstacle !== 'platform' && obstacle !== 'plugin') ||
      candidates.some(({ cells }) => cells[index] !== null),
  )
  const filterColumns = <T>(list: readonly T[]): readonly T[] => list.filter((_, index) => isShown[index])
  const sorted = candidates.toSorted(
    (a, b) => distance(a) - distance(b) || byName(a.node.hostname, b.node.hostname),
  )
  const specific =
    explainHold(service) ??
    explainRejoin(service, nodes) ??
    explainStuckTask(service, sorted) ??
    explainMissingImage(service, sorted, services) ??
    explainPlatform(service, sorted)
  return {
    cause: specific?.cause ?? null,
    rules: filterColumns(all).map(({ label }) => label),
    rows: sorted.map((candidate) => ({
      node: candidate.node,
      cells: filterColumns(candidate.cells),
      verdict: verdictOf(candidate),
      isNear: isNear(candidate),
    })),
    remedies: specific?.remedies ?? [
      ...suggestRemedies(service, sorted, services).slice(0, MAX_REMEDIES),
      ...suggestRollback(service),
    ],
  }
}

type Explanation = Pick<PlacementTable, 'cause' | 'remedies'>

export const rollbackRemedy = (service: string): PlacementRemedy => ({
  title: 'Roll back to the previous version',
  detail: 'The service’s tasks will restart with the settings and image from before the last update.',
  button: { label: 'Roll back…', does: { kind: 'service.rollback', service } },
})

/** Suggests a rollback if the last update has not finished. */
export const suggestRollback = ({
  name,
  canRollBack,
  isPreviousBroken,
  update,
}: Service): PlacementRemedy[] =>
  canRollBack && !isPreviousBroken && (update.state === 'updating' || update.state === 'paused')
    ? [rollbackRemedy(name)]
    : []

/** Finds the node whose old entry met the service's constraints. */
function findFormerMatch({ constraints, reason }: Service, nodes: readonly SwarmNode[]) {
  if (nodes.some((node) => node.state !== 'down' && meetsConstraints(node, constraints))) return undefined
  return nodes
    .flatMap((node) => (node.formerEntries ?? []).map((old) => ({ node, old })))
    .filter(
      ({ node }) =>
        reason?.dataNodes?.some((id) => id === node.id || node.formerEntries?.some((old) => old.id === id)) ??
        true,
    )
    .find(({ node, old }) =>
      meetsConstraints({ ...node, id: old.id, labels: { ...old.labels, ...node.labels } }, constraints),
    )
}

function explainHold({ constraints, stack }: Service): Explanation | null {
  if (stack === null || !constraints.includes(HOLD_CONSTRAINT)) return null
  const remedy: PlacementRemedy = {
    title: `If no deploy is running, deploy ${stack} again`,
    detail: 'The deploy finishes the copy, and starts the service.',
    button: { label: `Open ${stack}`, does: { open: 'stack', name: stack } },
  }
  return { cause: 'a deploy stopped the service to copy its files', remedies: [remedy] }
}

/** Explains constraints that only the old entry of a server meets. */
function explainRejoin(service: Service, nodes: readonly SwarmNode[]): Explanation | null {
  const match = findFormerMatch(service, nodes)
  if (match?.node.state !== 'ready') return null
  const { name, constraints, data } = service
  const { node, old } = match
  const { id, hostname, labels } = node
  if (old.hasData !== true && writtenLocalData(data).length > 0 && !service.reason?.dataNodes?.includes(id)) {
    if (old.hasData === false)
      return { cause: `${hostname} rejoined without its data`, remedies: [recoveryRemedy(old.id, hostname)] }
    const check: PlacementRemedy = {
      title: `Give Swarmdeck access to ${hostname}`,
      detail: 'If the server was reinstalled, the service would start without its data.',
      button: { label: `Open ${hostname}`, does: { open: 'node', name: id } },
    }
    return {
      cause: `${hostname} rejoined, but its data has not been checked`,
      remedies: [check, recoveryRemedy(old.id, hostname)],
    }
  }
  const unmet = constraints.filter((each) => !isImageConstraint(each) && !meetsConstraints(node, [each]))
  if (unmet.length === 0) return null
  const missing = Object.entries(old.labels).filter(([key]) => unmet.some((each) => labelKeyOf(each) === key))
  if (missing.length > 0)
    return {
      cause: `${hostname} rejoined without its labels`,
      remedies: [
        {
          title: `Label ${hostname} with ${missing.map((each) => each.join('=')).join(', ')}`,
          detail: 'Docker does not copy labels to the new entry of a server.',
          button: {
            label: 'Add label…',
            does: {
              kind: 'node.labels',
              node: id,
              labels: { ...labels, ...Object.fromEntries(missing) },
              from: labels,
            },
          },
        },
      ],
    }
  const pin = constraintFor(node, new Map(nodes.map((each) => [each.id, each])))
  const to = [...new Set(constraints.map((each) => (unmet.includes(each) ? pin : each)))]
  return {
    cause: `${hostname} rejoined with a new node ID`,
    remedies: [
      {
        title: `Pin the service to ${hostname} again`,
        detail: `Replaces the old node ID with “${pin}”.`,
        button: {
          label: 'Change constraint…',
          does: {
            kind: 'service.edit',
            service: name,
            changes: [{ field: 'constraints', from: [...constraints], to }],
          },
        },
      },
    ],
  }
}

const recoveryRemedy = (node: string, hostname: string): PlacementRemedy => ({
  title: `Recover the services and data that were on ${hostname}`,
  detail:
    'If the data is permanently lost, restore the newest backups on a node and move the services there.',
  button: { label: 'Restore everything…', does: { kind: 'cluster.rebuild', scope: { kind: 'node', node } } },
})

/** Explains a task that waits for the service's own old task, or for capacity that has since become free. */
function explainStuckTask(service: Service, candidates: readonly Candidate[]): Explanation | null {
  const { id, name, reason, update, running, desired, overdue } = service
  if (!/port already in use|insufficient resources|max replicas/.test(reason?.engine ?? '')) return null
  const free = candidates.find(({ failed }) => failed.length === 0)
  if (free !== undefined && overdue > 0)
    return {
      cause: `${free.node.hostname} can run the pending task now, but Swarm has not scheduled it again`,
      remedies: [
        {
          title: 'Restart the service',
          detail: 'A restart replaces the pending task.',
          button: { label: 'Restart…', does: { kind: 'service.restart', service: name } },
        },
      ],
    }
  // Only start-first keeps every replica running while a new task is pending.
  if (!isUpdateInProgress(update.state) || running < desired) return null
  const blocked = candidates.find(({ node, load }) => {
    if (!load.tasks.has(id)) return false
    const withoutOldTask = structuredClone(load)
    removeFromLoad(withoutOldTask, service)
    return findPlacementFailure(node, service, withoutOldTask) === null
  })
  if (blocked === undefined) return null
  const why = findPlacementFailure(blocked.node, service, blocked.load)?.why ?? 'no node has room for both'
  return {
    cause: `With start-first, the old and new tasks must run at the same time, but ${why}`,
    remedies: [
      {
        title: 'Set the update order to stop-first',
        detail: 'Each replica will be down briefly while its task is replaced.',
        button: {
          label: 'Use stop-first…',
          does: {
            kind: 'service.edit',
            service: name,
            changes: [{ field: 'update.order', to: 'stop-first' }],
          },
        },
      },
      ...suggestRollback(service),
    ],
  }
}

function explainMissingImage(
  service: Service,
  candidates: readonly Candidate[],
  services: ReadonlyMap<string, Service>,
): Explanation | null {
  const { name, stack, constraints } = service
  const cause = findMissingImage(
    constraints,
    candidates.map(({ node }) => node),
  )
  if (cause === null) return null
  const button =
    stack === null
      ? openService(name)
      : { label: `Open ${stack}`, does: { open: 'stack', name: stack } as const }
  const deploy = { title: 'Deploy again', detail: MISSING_IMAGE_REMEDY, button }
  return { cause, remedies: [deploy, ...suggestRemedies(service, candidates, services)] }
}

/** Explains an image that runs on none of the nodes that the constraints allow. */
function explainPlatform(service: Service, candidates: readonly Candidate[]): Explanation | null {
  const { name, image, needs, constraints } = service
  const allowed = candidates.filter(({ failed }) =>
    failed.every(({ obstacle }) => obstacle !== 'constraints'),
  )
  if (
    allowed.length === 0 ||
    !allowed.every(({ failed }) => failed.some(({ obstacle }) => obstacle === 'platform'))
  )
    return null
  const { built, needed } = comparePlatforms(
    needs.platforms,
    allowed.map(({ node }) => node),
  )
  return {
    cause: `The image is built for ${built.join(', ')}, but the ${constraints.length === 0 ? '' : 'eligible '}nodes are ${needed.join(', ')}`,
    remedies: [
      ...suggestRollback(service),
      {
        title: `Build the image with --platform ${needed.join(',')}`,
        detail: 'Push the new build, then update the service to it.',
        button: {
          label: 'Change image…',
          does: { kind: 'service.image', service: name, image, from: image },
        },
      },
    ],
  }
}

const onlyFailedRule = ({ failed }: Candidate): PlacementRule | null =>
  failed.length === 1 ? (failed[0] ?? null) : null

/**
 * If a missing label is the only reason why the node is ineligible, returns the label's key. A label with a
 * different value does not count as missing, because that value is probably intentional.
 */
function missingLabel(candidate: Candidate): string | null {
  const constraint = onlyFailedRule(candidate)?.constraint
  const key = constraint === undefined || constraint.includes('!=') ? null : labelKeyOf(constraint)
  return key !== null && candidate.node.labels[key] === undefined ? key : null
}

const isNear = (candidate: Candidate): boolean =>
  onlyFailedRule(candidate)?.obstacle === 'inactive' || missingLabel(candidate) !== null

const distance = (candidate: Candidate): number =>
  candidate.failed.length +
  (isNear(candidate) ? (onlyFailedRule(candidate)?.obstacle === 'inactive' ? -0.5 : -0.25) : 0)

/** The verdict for a node that fails exactly one rule. */
const verdicts: Readonly<Record<Obstacle, string>> = {
  down: 'Not ready',
  inactive: 'Not active',
  constraints: 'Constraint not met',
  platform: 'Unsupported platform',
  plugin: 'Plugin missing',
  hostPort: 'Port in use',
  full: 'At max replicas',
  resources: 'Insufficient resources',
}

function verdictOf(candidate: Candidate): string {
  const { failed } = candidate
  if (failed.length === 0) return 'Fits'
  if (isNear(candidate)) return 'Needs one change'
  const rule = onlyFailedRule(candidate)
  return rule === null ? `${failed.length} rules not met` : verdicts[rule.obstacle]
}

function suggestRemedies(
  service: Service,
  candidates: readonly Candidate[],
  services: ReadonlyMap<string, Service>,
): PlacementRemedy[] {
  const first = (obstacle: PlacementRule['obstacle']): Candidate | undefined =>
    candidates.find((each) => onlyFailedRule(each)?.obstacle === obstacle)
  const { name, mode, running, needs } = service
  const edit = (...changes: readonly ServiceChange[]): ActionInput => ({
    kind: 'service.edit',
    service: name,
    changes: [...changes],
  })
  const remedies: PlacementRemedy[] = []

  const volumes = writtenLocalData(service.data)
  const hasData = mode.kind === 'replicated' && volumes.length > 0
  const startsEmpty = hasData
    ? ` On another node, the service will start without the data in ${volumes.join(', ')}.`
    : ''
  const oldIds = new Set(candidates.flatMap(({ node }) => node.formerEntries ?? []).map(({ id }) => id))
  const allowed = candidates.filter(
    ({ node }) => !oldIds.has(node.id) && meetsConstraints(node, service.constraints),
  )
  const pinnedNode =
    findPinnedNodeReference(service) ??
    service.reason?.dataNodes?.find((id) => !candidates.some(({ node }) => node.id === id))
  const isNodeLost =
    allowed.length === 0 ? pinnedNode !== undefined : allowed.every(({ node }) => node.state === 'down')
  if (mode.kind === 'replicated' && nodeBoundSources(service.data).length > 0 && isNodeLost) {
    const lostNode = allowed[0]?.node.id ?? pinnedNode
    if (allowed.length <= 1 && lostNode !== undefined)
      remedies.push(
        recoveryRemedy(
          lostNode,
          allowed[0]?.node.hostname ?? findPinnedNodeReference(service) ?? 'the removed node',
        ),
      )
    if (hasData)
      remedies.push({
        title: 'Restore the service’s data on another node',
        detail: `The data in ${volumes.join(', ')} stays on the original node. Restore a backup on another node to move the service there.`,
        button: { label: 'Restore on another node…', does: { open: 'restore', name } },
      })
  }

  const inactive = first('inactive')?.node
  if (inactive !== undefined) {
    remedies.push({
      title: `Make ${inactive.hostname} active again`,
      detail:
        'Once active, the node can run the task immediately, and will also accept tasks from other services.',
      button: {
        label: 'Activate…',
        does: {
          kind: 'node.availability',
          node: inactive.id,
          availability: 'active',
          from: inactive.availability,
        },
      },
    })
  }
  const dataNodes = service.reason?.dataNodes ?? []
  const unlabeled = candidates.find(
    (each) => missingLabel(each) !== null && (dataNodes.length === 0 || dataNodes.includes(each.node.id)),
  )
  const key = unlabeled === undefined ? null : missingLabel(unlabeled)
  if (unlabeled !== undefined && key !== null) {
    const requested = onlyFailedRule(unlabeled)?.constraint?.split('==')[1]?.trim() ?? ''
    const { node } = unlabeled
    remedies.push({
      title: `Label ${node.hostname} with ${key}=${requested}`,
      detail: `Add the label only if it accurately describes this node. Other services may use the same label in their placement constraints.${dataNodes.length === 0 ? startsEmpty : ''}`,
      button: {
        label: 'Add label…',
        does: {
          kind: 'node.labels',
          node: node.id,
          labels: { ...node.labels, [key]: requested },
          from: node.labels,
        },
      },
    })
  }
  const down = allowed.find((each) => onlyFailedRule(each)?.obstacle === 'down')?.node
  if (down !== undefined) {
    remedies.push({
      title: `Start ${down.hostname} again`,
      detail: 'The node meets all other requirements, and will run the task as soon as it is ready.',
      button: { label: `Open ${down.hostname}`, does: { open: 'node', name: down.id } },
    })
  }
  const full = first('full')
  if (full !== undefined) {
    const more = needs.maxPerNode + 1
    remedies.push({
      title: `Allow ${more} replicas per node`,
      detail: `${full.node.hostname} could then run another replica. If that node fails, ${more} replicas will go down at once.`,
      button: {
        label: `Allow ${more} per node…`,
        does: edit({ field: 'maxPerNode', from: needs.maxPerNode, to: more }),
      },
    })
  }
  // A port that another replica of this service uses cannot be freed.
  const nodeWithPortConflict = candidates.find(
    (each) => onlyFailedRule(each)?.obstacle === 'hostPort' && !each.load.tasks.has(service.id),
  )
  if (nodeWithPortConflict !== undefined) {
    const label =
      onlyFailedRule(nodeWithPortConflict)
        ?.label.replace(/ free$/, '')
        .toLowerCase() ?? 'the port'
    const holders = findServicesUsingPort(service, nodeWithPortConflict.load, services)
    remedies.push({
      title: `Free up ${label} on ${nodeWithPortConflict.node.hostname}`,
      detail: `This port is already published on the node by ${holders.length === 0 ? 'another service' : holders.join(', ')}.`,
      button: openService(holders[0] ?? name),
    })
  }
  const nodeWithShortage = first('resources')
  const shortage = nodeWithShortage === undefined ? undefined : shortageOf(service, nodeWithShortage)
  if (nodeWithShortage !== undefined && shortage !== undefined) {
    const { field, free, step, format } = shortage
    const holders = shortage.heldBy(services)
    const left = Math.floor(Math.max(0, free) / step) * step
    remedies.push({
      title:
        field === null ? `Free up resources on ${nodeWithShortage.node.hostname}` : 'Lower the reservation',
      detail: `${onlyFailedRule(nodeWithShortage)?.fails(nodeWithShortage.node, nodeWithShortage.load)?.why ?? ''}. ${describeReservations(holders, format)}Reserved resources count even if they are not in use.`,
      button:
        field === null
          ? openService(holders[0]?.name ?? name)
          : {
              label: left === 0 ? 'Remove reservation…' : `Reserve ${format(left)}…`,
              does: edit({ field, from: shortage.requested, to: left === 0 ? null : left }),
            },
    })
  }
  if (mode.kind === 'replicated' && running > 0 && running < mode.replicas) {
    remedies.push({
      title: `Run ${running} ${running === 1 ? 'replica' : 'replicas'}`,
      detail: 'Keeps only the replicas that are already running. They are not restarted.',
      button: {
        label: `Scale to ${running}…`,
        does: { kind: 'service.scale', service: name, replicas: running, from: mode.replicas },
      },
    })
  }
  const unmet = candidates.find(
    (each) => onlyFailedRule(each)?.constraint !== undefined && missingLabel(each) === null,
  )
  const constraint = unmet === undefined ? undefined : onlyFailedRule(unmet)?.constraint
  if (unmet !== undefined && constraint !== undefined) {
    const rest = candidates.filter((each) => onlyFailedRule(each)?.constraint === constraint).length
    remedies.push({
      title: 'Remove the constraint',
      detail: `Removing “${constraint}” lets ${rest === 1 ? unmet.node.hostname : `${rest} nodes`} run the task.${startsEmpty}`,
      button: {
        label: 'Remove constraint…',
        does: edit({
          field: 'constraints',
          from: [...service.constraints],
          to: service.constraints.filter((each) => each !== constraint),
        }),
      },
    })
  }
  return remedies
}

const openService = (name: string): PlacementRemedy['button'] => ({
  label: `Open ${name}`,
  does: { open: 'service', name },
})

interface Reservation {
  readonly name: string
  readonly amount: number
}

interface Shortage {
  /** The reservation setting. Null for generic resources, which cannot be edited. */
  readonly field: 'reservations.memoryBytes' | 'reservations.nanoCpus' | null
  readonly requested: number
  readonly free: number
  /** When a lower reservation is suggested, it is rounded down to a multiple of this amount. */
  readonly step: number
  readonly format: (amount: number) => string
  /** The services that reserve this resource on the node, largest first. */
  readonly heldBy: (services: ReadonlyMap<string, Service>) => readonly Reservation[]
}

/** Finds the first resource that the node is short of. */
function shortageOf({ needs }: Service, { node, load }: Candidate): Shortage | undefined {
  const shortage = (
    field: Shortage['field'],
    total: number,
    reserved: number,
    step: number,
    format: Shortage['format'],
    getAmount: (needs: Service['needs']) => number,
  ): Shortage => ({
    field,
    requested: getAmount(needs),
    free: total - reserved,
    step,
    format,
    heldBy: (services) =>
      [...load.tasks]
        .flatMap(([id, count]) => {
          const other = services.get(id)
          const amount = other === undefined ? 0 : getAmount(other.needs) * count
          return other === undefined || amount === 0 ? [] : [{ name: other.name, amount }]
        })
        .toSorted((a, b) => b.amount - a.amount),
  })
  return [
    shortage(
      'reservations.memoryBytes',
      node.memoryBytes,
      load.memoryBytes,
      2 ** 20,
      formatPreciseBytes,
      (each) => each.memoryBytes,
    ),
    shortage(
      'reservations.nanoCpus',
      node.nanoCpus,
      load.nanoCpus,
      1e7,
      (amount) => `${amount / 1e9} CPUs`,
      (each) => each.nanoCpus,
    ),
    ...Object.keys(needs.generic).map((kind) =>
      shortage(
        null,
        node.generic[kind] ?? 0,
        load.generic.get(kind) ?? 0,
        1,
        (amount) => `${amount} ${kind}`,
        (each) => each.generic[kind] ?? 0,
      ),
    ),
  ].find(({ requested, free }) => requested > free)
}

/** For example, `On this node, db reserves 3 GiB and cache 512 MiB. ` */
function describeReservations(reserved: readonly Reservation[], format: Shortage['format']): string {
  const descriptions = reserved
    .slice(0, 3)
    .map(({ name, amount }, index) => `${name}${index === 0 ? ' reserves' : ''} ${format(amount)}`)
  const more = reserved.length - descriptions.length
  const items =
    more > 0
      ? [...descriptions, `${more} more ${more === 1 ? 'service reserves' : 'services reserve'} the rest`]
      : descriptions
  const last = items.pop()
  if (last === undefined) return ''
  return `On this node, ${items.length === 0 ? last : `${items.join(', ')} and ${last}`}. `
}

/** The services that already use one of the requested host ports on the node. */
function findServicesUsingPort(
  service: Service,
  load: Load,
  services: ReadonlyMap<string, Service>,
): readonly string[] {
  const requested = new Set(
    service.ports.filter(({ mode }) => mode === 'host').map(({ published }) => published),
  )
  return [...load.tasks.keys()].flatMap((id) => {
    const other = services.get(id)
    const holds =
      other?.ports.some(({ mode, published }) => mode === 'host' && requested.has(published)) === true
    return holds && other !== undefined ? [other.name] : []
  })
}
