// Builds a cluster's exposure review, which lists its security findings. Also records dismissed findings.
import { z } from 'zod'
import type { HandlerContext, Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { exposureFinding, type ExposureReview } from '#shared/state/exposure.ts'
import type { Operation } from '#shared/state/operation.ts'
import { byName } from '#shared/text/naturalSort.ts'
import { firstOf } from '#shared/util/streams.ts'
import { DEFAULT_DATA_PATH_PORT } from '#shared/model/swarm/swarm.ts'
import type { Core } from '#core/core.ts'
import { storedDocument } from '#core/store/database.ts'
import {
  findNodeExposures,
  findUnencryptedOverlays,
  summarizeSwarmPorts,
  toNodeRef,
  type DetectedExposure,
} from './clusterFindings.ts'
import { NodeChecks } from './nodeChecks.ts'
import { findInServices } from './serviceFindings.ts'
import { addAuditEntry } from '#core/store/addAuditEntry.ts'

export interface ExposureDeps {
  readonly operations: () => readonly Operation[]
}

/** In a swarm with more nodes than this, the node checks run only when the user requests them. */
const MAX_AUTOMATIC_NODES = 50
const FIREWALL_ACTIONS = new Set<Operation['action']['kind']>([
  'cluster.restrictPorts',
  'cluster.unrestrictPorts',
  'cluster.allowAddress',
  'cluster.revokeAddress',
  'node.openPort',
  'swarm.addMachines',
])
/**
 * The dismissed findings by ID, each with the ports, networks or other resources that it affected. A finding
 * reappears if it affects a new resource.
 */
const dismissalsSchema = z.record(z.string(), z.array(z.string()))

const kinds = exposureFinding.shape.kind.options
const bySeverity = (a: DetectedExposure, b: DetectedExposure): number =>
  Number(b.serious) - Number(a.serious) ||
  kinds.indexOf(a.kind) - kinds.indexOf(b.kind) ||
  byName(a.title, b.title)

export function exposureHandlers(
  { clusters, nodeConnections, store, work }: Core,
  { operations }: ExposureDeps,
): Handlers['exposure'] {
  const cache = new WeakMap<object, { readonly key: string; readonly checks: NodeChecks }>()
  const dismissalsOf = (id: string) =>
    storedDocument(store.database, `dismissed findings ${id}`, dismissalsSchema)

  async function openCluster(id: string, signal: AbortSignal) {
    const engine = await clusters.engine(id, signal)
    const { feed } = clusters.get(id)
    const state = await feed.synced(signal)
    const nodes = [...state.nodes.values()].sort((a, b) => byName(a.hostname, b.hostname))
    // Discard all cached results when a node joins or a firewall action finishes. Both events change the
    // firewall rules on every node.
    const changes = operations().filter(
      (each) =>
        each.connectionId === id && each.state !== 'running' && FIREWALL_ACTIONS.has(each.action.kind),
    )
    const key = [...nodes, ...changes].map((each) => each.id).join()
    let entry = cache.get(feed)
    if (entry?.key !== key) {
      const checks = new NodeChecks(
        (nodeId, deadline) => nodeConnections.host(id, nodeId, deadline),
        state.info?.dataPathPort || DEFAULT_DATA_PATH_PORT,
        work.signal,
      )
      entry = { key, checks }
      cache.set(feed, entry)
    }
    return { engine, state, nodes, checks: entry.checks }
  }

  /** Checks only the nodes that are already connected, because opening a page must not trigger SSH logins. */
  async function startDueChecks(id: string, signal: AbortSignal): Promise<void> {
    const { nodes, checks } = await openCluster(id, signal)
    if (nodes.length > MAX_AUTOMATIC_NODES || !nodes.some((node) => checks.isDue(node.id))) return
    for (const link of await firstOf(nodeConnections.watch(id, signal)))
      if ((link.state.state === 'ready' || clusters.connection(id).demo) && checks.isDue(link.nodeId))
        void checks.check(link.nodeId)
  }

  async function collectFindings(id: string, signal: AbortSignal) {
    const { engine, state, nodes, checks } = await openCluster(id, signal)
    const serviceFindings = await findInServices(state.services.values(), engine, signal)
    const results = [...checks.results.values()]
    return {
      findings: [
        ...serviceFindings,
        ...findNodeExposures(
          nodes,
          checks.results,
          [...state.services.values()].flatMap(({ ports }) => ports),
        ),
        ...findUnencryptedOverlays(state),
      ].sort(bySeverity),
      unchecked: nodes.flatMap((node) => {
        const pending = checks.running.has(node.id)
          ? 'The check is running.'
          : 'Select “Check nodes” to connect and run the check.'
        const reason = checks.results.get(node.id)?.problem ?? (checks.isDue(node.id) ? pending : null)
        return reason === null ? [] : { ...toNodeRef(node), reason }
      }),
      checking: checks.running.size > 0,
      checkedAt:
        results.length === 0 ? null : new Date(Math.min(...results.map(({ at }) => at))).toISOString(),
      hasPortRules: results.some(({ ports }) => ports !== null && ports.allowed !== null),
      swarmPorts: summarizeSwarmPorts(nodes, checks.results),
    }
  }

  async function review(id: string, signal: AbortSignal): Promise<ExposureReview> {
    const collected = await collectFindings(id, signal)
    const saved = dismissalsOf(id).read()
    const withDismissal = ({ subjects, ...finding }: DetectedExposure) => {
      const dismissed = new Set(saved?.[finding.id])
      return { ...finding, dismissed: subjects.every((subject) => dismissed.has(subject)) }
    }
    return { ...collected, findings: collected.findings.map(withDismissal) }
  }

  async function changeDismissal(
    verb: 'dismiss' | 'restore',
    { connectionId, finding: id }: { readonly connectionId: string; readonly finding: string },
    { signal, caller }: HandlerContext,
  ): Promise<ExposureReview> {
    const finding = (await collectFindings(connectionId, signal)).findings.find((each) => each.id === id)
    if (finding === undefined)
      throw new AppError('engine.notFound', `The exposure review has no finding with the ID ${id}.`, {
        hint: 'The problem may have been fixed. Reload the exposure review.',
      })
    const document = dismissalsOf(connectionId)
    const { [id]: earlier = [], ...others } = document.read() ?? {}
    document.write(
      verb === 'restore' ? others : { ...others, [id]: [...new Set([...earlier, ...finding.subjects])] },
    )
    addAuditEntry(store.audit, caller, clusters.connection(connectionId), {
      target: finding.service?.name ?? 'cluster',
      what: `exposure.${verb}`,
      text: `${verb} the finding “${finding.title}”`,
    })
    return review(connectionId, signal)
  }

  return {
    review: async ({ connectionId }, { signal }) => {
      await startDueChecks(connectionId, signal)
      return review(connectionId, signal)
    },
    check: async ({ connectionId }, { signal }) => {
      const { nodes, checks } = await openCluster(connectionId, signal)
      await Promise.all(nodes.map(({ id }) => checks.check(id)))
      return review(connectionId, signal)
    },
    dismiss: (input, context) => changeDismissal('dismiss', input, context),
    restore: (input, context) => changeDismissal('restore', input, context),
  }
}
