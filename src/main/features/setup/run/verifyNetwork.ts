// Verifies that every node is ready and that containers on all nodes can reach each other over an overlay network.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { lowerFirst } from '#shared/text/strings.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { Host } from '#core/hosts/host.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { MTU_OPTION } from '../overlayOptions.ts'
import { testResourceName } from '../plan.ts'
import type { RunSpec, MachineSpec } from '../setupDocument.ts'
import { assertRaftAddress } from './assertRaftAddress.ts'
import { selectManager } from './selectManager.ts'
import { removeNode, waitForNodes } from './nodeOperations.ts'
import {
  notReadyHint,
  repairOverlayNetworking,
  READY_TIMEOUT_MS,
  restartDocker,
  RESTART_BUDGET_MS,
} from './restartDocker.ts'
import type { RunContext, StepHandler } from './stepHandler.ts'
import {
  findMeshProblem,
  isConnected,
  isMtuProblem,
  readMeshHost,
  summarizeMesh,
  toOverlayTest,
  type OverlayPair,
  probeOverlay,
  checkOverlayResult,
  isWorking,
  type OverlayProbeOptions,
  type OverlayProbeResult,
} from '../../nodes/index.ts'

/** How long the test tolerates a node that is not ready, to allow for a missed heartbeat or a reconnect. */
const NOT_READY_GRACE_MS = 8000

/** When servers join an existing swarm, at most this many of its nodes take part in the network test. */
const MAX_TESTED_EXISTING_NODES = 20

export const verify: StepHandler = {
  timeoutMs: 360_000 + RESTART_BUDGET_MS,
  cancelable: true,
  run: async (context) => {
    const { spec } = context
    const ready = await waitForAllReady(context, await selectManager(context))
    const restartNote = await repairOverlayNetworking(context)
    const engine = await selectManager(context)
    const { nodes, note } = await removeOrphanedNodes(context, engine, ready)
    const notes = `${restartNote}${note}`
    const image = spec.verifyImage
    const readySummary = describeReadiness(nodes)
    if (image === null) return `${readySummary}; the overlay network was not tested${notes}`
    const names = selectTestNodes(spec, nodes)
    if (!(await needsTest(context, [...names.keys()]))) {
      return nodes.length === 1
        ? `The node is ready; a single node needs no network test${notes}`
        : `${readySummary}; fewer than two nodes accept tasks, so the overlay network was not tested${notes}`
    }
    return `${readySummary}; ${await verifyOverlay(context, { engine, names, image })}${notes}`
  },
}

async function waitForAllReady(context: RunContext, engine: Engine): Promise<readonly SwarmNode[]> {
  context.report('Waiting for all nodes to be ready')
  const { nodeIds, machines } = context.spec
  const expected = Object.values(nodeIds)
  const notReadyIn = (nodes: readonly SwarmNode[]): string[] =>
    expected.filter((nodeId) => nodes.find(({ id }) => id === nodeId)?.state !== 'ready')
  const nameOf = (nodeId: string): string => machines.find(({ id }) => nodeIds[id] === nodeId)?.name ?? nodeId
  return waitForNodes(
    engine,
    (nodes) => (notReadyIn(nodes).length === 0 ? nodes : null),
    {
      timeoutMs: READY_TIMEOUT_MS + context.tools.electionMs,
      describeTimeout: (nodes) => notReadyText(notReadyIn(nodes).map(nameOf)),
      hint: notReadyHint,
    },
    context.signal,
  )
}

/**
 * Summarizes how many nodes are ready, and names up to three of the others. Even after a successful setup,
 * some of the swarm's earlier nodes may be down.
 */
export function describeReadiness(nodes: ReadonlyArray<Pick<SwarmNode, 'hostname' | 'state'>>): string {
  const unready = nodes.filter(({ state }) => state !== 'ready').map(({ hostname }) => hostname)
  if (unready.length === 0)
    return nodes.length === 1
      ? 'The node is ready'
      : nodes.length === 2
        ? 'Both nodes are ready'
        : `All ${nodes.length} nodes are ready`
  const listedNames = unready.slice(0, 3).join(', ')
  const more = unready.length > 3 ? ` and ${unready.length - 3} more` : ''
  return `${nodes.length - unready.length} of ${nodes.length} nodes are ready (${listedNames}${more} ${unready.length === 1 ? 'is' : 'are'} not)`
}

const notReadyText = (names: readonly string[]): string =>
  `${names.join(', ')} ${names.length === 1 ? 'was' : 'were'} not ready`
const notReadyError = (names: readonly string[]): AppError =>
  new AppError('engine.failed', `${notReadyText(names)} during the overlay network test.`, {
    hint: notReadyHint,
  })

/**
 * Selects the nodes for the network test and returns their hostnames by node ID. The test runs as a global
 * service, so only nodes that are active and ready can take part.
 */
function selectTestNodes({ nodeIds }: RunSpec, nodes: readonly SwarmNode[]): ReadonlyMap<string, string> {
  const addedNodeIds = new Set(Object.values(nodeIds))
  const schedulable = nodes.filter(
    ({ state, availability }) => state === 'ready' && availability === 'active',
  )
  const existingNodes = schedulable
    .filter(({ id }) => !addedNodeIds.has(id))
    .slice(0, MAX_TESTED_EXISTING_NODES)
  return new Map(
    schedulable
      .filter((node) => addedNodeIds.has(node.id) || existingNodes.includes(node))
      .map(({ id, hostname }) => [id, hostname]),
  )
}

async function getNodeHost({ spec, tools, signal }: RunContext, nodeId: string): Promise<Host> {
  const machineId = Object.keys(spec.nodeIds).find((id) => spec.nodeIds[id] === nodeId)
  return machineId === undefined ? tools.memberHost(nodeId, signal) : tools.host(machineId)
}

/** A single node has no routes to test, but its load balancers often fail in an LXC container. */
async function needsTest(context: RunContext, [first, second]: readonly string[]): Promise<boolean> {
  if (first === undefined || second !== undefined) return first !== undefined
  return (await readMeshHost(() => getNodeHost(context, first), context.signal)).lxc !== null
}

/** A broken mesh does not fail the setup, because services can avoid it and its fix is often on another host. */
function reportMesh(context: RunContext, { mesh }: OverlayProbeResult): string {
  const problem = findMeshProblem(mesh)
  if (problem === null) return summarizeMesh(mesh)
  context.warn(`${problem.message} ${problem.hint}`.slice(0, -1))
  return lowerFirst(problem.message.slice(0, -1))
}

/** If the first test fails, restarts Docker on isolated nodes and tests once more. */
async function verifyOverlay(
  context: RunContext,
  plan: Pick<OverlayProbeOptions, 'engine' | 'names' | 'image'>,
): Promise<string> {
  const { spec, tools, signal } = context
  const test = (
    timeoutMs: number,
    options: OverlayProbeOptions['options'] = {},
  ): Promise<OverlayProbeResult> =>
    probeOverlay(
      {
        ...plan,
        name: testResourceName(spec),
        id: spec.setupId,
        options,
        getNodeHost: (nodeId) => getNodeHost(context, nodeId),
        canSkipNode: (nodeId) => !Object.values(spec.nodeIds).includes(nodeId),
        timeoutMs,
        report: context.report,
        checkNodes: createReadinessCheck(context, plan),
      },
      signal,
    )
  // The user's networks get Docker's default MTU, so a lower MTU is tried only if the default fails.
  const evaluate = async (result: OverlayProbeResult, hints: readonly string[] = []): Promise<string> => {
    const { mtu } = spec
    tools.saveOverlayTest(toOverlayTest(result, plan))
    if (plan.names.size === 1) return reportMesh(context, result)
    if (mtu === null || !isConnected(result) || result.pairs.every(isWorking))
      return `${checkOverlayResult(result, plan.names, hints)}; ${reportMesh(context, result)}`
    const summary = checkOverlayResult(await test(tools.gossipMs, { [MTU_OPTION]: String(mtu) }), plan.names)
    const warning = `Overlay networks lose large packets with Docker’s default MTU. Create each overlay network, including ingress, with the driver option ${MTU_OPTION}=${mtu}. See “Small MTU” in the manual`
    context.warn(warning)
    return `with MTU ${mtu}, ${summary}; ${reportMesh(context, result)}. ${warning}`
  }
  const firstAttempt = await test(tools.gossipMs / 5)
  if (isConnected(firstAttempt)) return evaluate(firstAttempt)
  await assertRaftAddress(plan.engine, signal)
  // A clone advertises its original's address, so the other nodes drop the original from their peers.
  const failsBetweenMembers = firstAttempt.pairs.some(
    (pair) =>
      !isWorking(pair) && !Object.values(spec.nodeIds).some((id) => [pair.from, pair.to].includes(id)),
  )
  const restartHints = failsBetweenMembers ? ['If a node had a clone, restart Docker on the original'] : []
  const restarted: string[] = []
  for (const machine of findIsolatedMachines(firstAttempt.pairs, spec)) {
    const { name } = machine
    if (context.mayStopTasks)
      context.report(
        `Restarting Docker on ${name} because it did not discover the other nodes when it joined`,
      )
    if (context.mayStopTasks && (await restartDocker(context, machine))) restarted.push(name)
    else
      restartHints.push(
        `Restart Docker on ${name}. That server may not have discovered the other nodes when it joined`,
      )
  }
  const note = await evaluate(await test(tools.gossipMs), restartHints)
  return restarted.length === 0
    ? note
    : `${note}; restarted Docker on ${restarted.join(', ')} because it had not discovered the other nodes`
}

/**
 * Creates a check that the network test calls repeatedly. The check returns a progress note that names any
 * nodes that are not ready. It throws if the nodes stay that way for too long.
 */
function createReadinessCheck(
  { signal, tools }: RunContext,
  { engine, names }: Pick<OverlayProbeOptions, 'engine' | 'names'>,
): () => Promise<string> {
  let lastAllReadyAt = Date.now()
  return async () => {
    const nodes = await listNodes(engine, signal)
    const notReadyNames = [...names].flatMap(([id, name]) =>
      nodes.find((node) => node.id === id)?.state === 'ready' ? [] : [name],
    )
    if (notReadyNames.length === 0) {
      lastAllReadyAt = Date.now()
      return ''
    }
    if (Date.now() - lastAllReadyAt > NOT_READY_GRACE_MS + tools.electionMs)
      throw notReadyError(notReadyNames)
    return `; ${notReadyNames.join(', ')} ${notReadyNames.length === 1 ? 'is' : 'are'} not ready yet`
  }
}

/**
 * Finds servers that can neither send nor receive overlay traffic. The first manager is never included.
 *
 * Docker's networking library (libnetwork) retries only the peers that it knew when it joined. If it knew no
 * peers, the server can stay isolated until Docker is restarted.
 */
export function findIsolatedMachines(
  pairs: readonly OverlayPair[],
  { machines, first, nodeIds }: Pick<RunSpec, 'machines' | 'first' | 'nodeIds'>,
): MachineSpec[] {
  // If every pair of nodes fails, the underlying network is broken and a restart would not help. A two-node
  // swarm is an exception, because one isolated node is enough to break all of its traffic.
  if (pairs.length > 2 && !pairs.some(isWorking)) return []
  return machines.filter(({ id }) => {
    const nodePairs = pairs.filter(({ from, to }) => [from, to].includes(nodeIds[id] ?? ''))
    return (
      id !== first &&
      nodePairs.length > 0 &&
      nodePairs.every((pair) => !isWorking(pair) && !isMtuProblem(pair))
    )
  })
}

/**
 * If a join is interrupted before the node certificate is issued, the swarm keeps an unnamed node that
 * never becomes ready.
 */
function findOrphanedNodes(
  nodes: readonly SwarmNode[],
  addedNodeIds: ReadonlySet<string>,
): readonly SwarmNode[] {
  return nodes.filter(
    ({ id, hostname, engineVersion, state }) =>
      hostname === '' && engineVersion === '' && state !== 'ready' && !addedNodeIds.has(id),
  )
}

/**
 * Removes orphaned nodes (see `findOrphanedNodes`) from a new swarm. In an existing swarm, they are only
 * reported, because a node that looks orphaned could be a server that someone else is adding right now.
 * @returns the remaining nodes, and a note about the orphaned nodes (empty if there are none)
 */
async function removeOrphanedNodes(
  context: RunContext,
  engine: Engine,
  nodes: readonly SwarmNode[],
): Promise<{ readonly nodes: readonly SwarmNode[]; readonly note: string }> {
  const { kind, nodeIds } = context.spec
  const orphaned = findOrphanedNodes(nodes, new Set(Object.values(nodeIds)))
  const validNodes = nodes.filter((node) => !orphaned.includes(node))
  if (orphaned.length === 0) return { nodes: validNodes, note: '' }
  const count = orphaned.length === 1 ? '1 unnamed node' : `${orphaned.length} unnamed nodes`
  if (kind === 'join')
    return { nodes: validNodes, note: `. The swarm lists ${count} left over from an interrupted join` }
  context.report(`Removing ${count} left over from an interrupted join`)
  for (const { id } of orphaned) await removeNode(engine, id, context.signal)
  return { nodes: validNodes, note: `. Removed ${count} left over from an interrupted join` }
}
