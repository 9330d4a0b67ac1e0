// Verifies that every node is ready and that containers on all nodes can reach each other over an overlay network.
import { AppError } from '../../../../shared/errors.ts'
import type { SwarmNode } from '../../../../shared/model/node.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { listNodes } from '../../../core/state/read/nodes.ts'
import { overlayOptions } from '../overlayOptions.ts'
import { verifyName } from '../plan.ts'
import type { RunScene, SceneMachine } from '../setupDocument.ts'
import { managerEngine } from './managerEngine.ts'
import { forgetNeverJoined } from './neverJoined.ts'
import { untilNodes } from './nodeObject.ts'
import { notReadyHint, overlaysEverywhere, readyMs, startAgain, startAgainMs } from './startAgain.ts'
import type { RunContext, Work } from './work.ts'
import {
  isTooLong,
  type OverlayPair,
  tryOverlay,
  verdictOf,
  works,
  type OverlayPlan,
  type TriedOverlay,
} from '../../nodes/index.ts'

/** A restarted node may miss a heartbeat, and a disconnected one has to find the managers again. */
const blinkMs = 8000

/** Limits how many existing nodes take part in the test. */
const mostMembers = 20

export const verify: Work = {
  limitMs: 360_000 + startAgainMs,
  breakable: true,
  take: async (context) => {
    const { scene } = context
    const ready = await allReady(context, await managerEngine(context))
    const startedAgain = await overlaysEverywhere(context)
    const engine = await managerEngine(context)
    const { nodes, said } = await forgetNeverJoined(context, engine, ready)
    const remark = `${startedAgain}${said}`
    const image = scene.verifyImage
    const areReady = readyText(nodes)
    if (image === null) return `${areReady}; the overlay network was not tested${remark}`
    const names = placesOf(scene, nodes)
    if (names.size < 2) {
      return nodes.length === 1
        ? `The node is ready; a single node needs no network test${remark}`
        : `${areReady}; fewer than two accept tasks, so the overlay network was not tested${remark}`
    }
    return `${areReady}; ${await soundOverlay(context, { engine, names, image })}${remark}`
  },
}

async function allReady(context: RunContext, engine: Engine): Promise<readonly SwarmNode[]> {
  context.say('Waiting for all nodes to be ready')
  const { nodeIds, machines } = context.scene
  const expected = Object.values(nodeIds)
  const notReadyIn = (nodes: readonly SwarmNode[]): string[] =>
    expected.filter((nodeId) => nodes.find(({ id }) => id === nodeId)?.state !== 'ready')
  const nameOf = (nodeId: string): string => machines.find(({ id }) => nodeIds[id] === nodeId)?.name ?? nodeId
  return untilNodes(
    engine,
    (nodes) => (notReadyIn(nodes).length === 0 ? nodes : null),
    {
      withinMs: readyMs + context.tools.electionMs,
      waiting: (nodes) => notReadyText(notReadyIn(nodes).map(nameOf)),
      hint: notReadyHint,
    },
    context.signal,
  )
}

/** Existing nodes that are not ready are listed, but do not block the setup. */
export function readyText(nodes: ReadonlyArray<Pick<SwarmNode, 'hostname' | 'state'>>): string {
  const away = nodes.filter(({ state }) => state !== 'ready').map(({ hostname }) => hostname)
  if (away.length === 0) return `All ${nodes.length} nodes are ready`
  const shown = away.slice(0, 3).join(', ')
  const more = away.length > 3 ? ` and ${away.length - 3} more` : ''
  return `${nodes.length - away.length} of ${nodes.length} nodes are ready (${shown}${more} ${away.length === 1 ? 'is' : 'are'} not)`
}

const notReadyText = (names: readonly string[]): string =>
  `${names.join(', ')} ${names.length === 1 ? 'was' : 'were'} not ready`
const notReady = (names: readonly string[]): AppError =>
  new AppError('engine.failed', `${notReadyText(names)} during the overlay network test.`, {
    hint: notReadyHint,
  })

/** Returns hostnames by node ID. The test is a global service, so it runs only on active, ready nodes. */
function placesOf({ nodeIds }: RunScene, nodes: readonly SwarmNode[]): ReadonlyMap<string, string> {
  const own = new Set(Object.values(nodeIds))
  const able = nodes.filter(({ state, availability }) => state === 'ready' && availability === 'active')
  const before = able.filter(({ id }) => !own.has(id)).slice(0, mostMembers)
  return new Map(
    able
      .filter((node) => own.has(node.id) || before.includes(node))
      .map(({ id, hostname }) => [id, hostname]),
  )
}

/** If the first test fails, restarts Docker on isolated nodes and tests once more. */
async function soundOverlay(
  context: RunContext,
  plan: Pick<OverlayPlan, 'engine' | 'names' | 'image'>,
): Promise<string> {
  const { scene, tools, signal } = context
  const machineOf = new Map(Object.entries(scene.nodeIds).map(([machineId, nodeId]) => [nodeId, machineId]))
  const test = (patienceMs: number): Promise<TriedOverlay> =>
    tryOverlay(
      {
        ...plan,
        name: verifyName(scene),
        id: scene.setupId,
        options: overlayOptions(scene),
        engineAt: async (nodeId) => {
          const machineId = machineOf.get(nodeId)
          const host =
            machineId === undefined ? await tools.memberHost(nodeId, signal) : tools.host(machineId)
          return host.engine(signal)
        },
        mayBeSilent: (nodeId) => !machineOf.has(nodeId),
        patienceMs,
        say: context.say,
        stillThere: awayOf(context, plan),
      },
      signal,
    )
  const soon = await test(tools.gossipMs / 5)
  if (soon.pairs.every((pair) => works(pair) || isTooLong(pair))) return verdictOf(soon, plan.names)
  const stillLonely: string[] = []
  const started: string[] = []
  for (const machine of lonelyOf(soon.pairs, scene)) {
    const { name } = machine
    if (context.mayStopTasks)
      context.say(`Restarting Docker on ${name} because it did not discover the other nodes when it joined`)
    if (context.mayStopTasks && (await startAgain(context, machine))) started.push(name)
    else
      stillLonely.push(
        `Restart Docker on ${name}, which may not have discovered the other nodes when it joined`,
      )
  }
  const said = verdictOf(await test(tools.gossipMs), plan.names, stillLonely)
  return started.length === 0
    ? said
    : `${said}; restarted Docker on ${started.join(', ')} because it had not discovered the other nodes`
}

/** The returned function describes nodes that are not ready, and throws if one does not recover in time. */
function awayOf(
  { signal, tools }: RunContext,
  { engine, names }: Pick<OverlayPlan, 'engine' | 'names'>,
): () => Promise<string> {
  let allSeen = Date.now()
  return async () => {
    const nodes = await listNodes(engine, signal)
    const lost = [...names].flatMap(([id, name]) =>
      nodes.find((node) => node.id === id)?.state === 'ready' ? [] : [name],
    )
    if (lost.length === 0) {
      allSeen = Date.now()
      return ''
    }
    if (Date.now() - allSeen > blinkMs + tools.electionMs) throw notReady(lost)
    return `; ${lost.join(', ')} ${lost.length === 1 ? 'is' : 'are'} not ready yet`
  }
}

/**
 * Finds servers with no overlay connectivity in either direction, excluding the first manager. This happens if
 * a daemon joins before it learns of any other node: libnetwork joins the gossip cluster only once, with the
 * managers known at that time. A restart fixes it.
 */
export function lonelyOf(
  pairs: readonly OverlayPair[],
  { machines, first, nodeIds }: Pick<RunScene, 'machines' | 'first' | 'nodeIds'>,
): SceneMachine[] {
  // If every route fails, the network itself is at fault. With only two nodes, the second may still be isolated.
  if (pairs.length > 2 && !pairs.some(works)) return []
  return machines.filter(({ id }) => {
    const own = pairs.filter(({ from, to }) => [from, to].includes(nodeIds[id] ?? ''))
    return id !== first && own.length > 0 && own.every((pair) => !works(pair) && !isTooLong(pair))
  })
}
