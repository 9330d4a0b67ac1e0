// The proof that it is a sound swarm: every node ready, and every container reaches every other one over an overlay network.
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

/** One that has just come back may miss a heartbeat, and one whose cable was out has to find the managers first; milliseconds. */
const blinkMs = 8000

/** Nodes of a swarm that was there before are tried as well, but not more than so many. */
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
    if (image === null) return `${areReady}; the overlay was not tried${remark}`
    const names = placesOf(scene, nodes)
    if (names.size < 2) {
      return nodes.length === 1
        ? `The node is ready; there is no other one to reach${remark}`
        : `${areReady}; fewer than two take tasks, so the overlay was not tried${remark}`
    }
    return `${areReady}; ${await soundOverlay(context, { engine, names, image })}${remark}`
  },
}

async function allReady(context: RunContext, engine: Engine): Promise<readonly SwarmNode[]> {
  context.say('Waiting until all nodes are ready')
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

/** Nodes that this set-up did not join may be away: they do not hold it up, and are named. Pure. */
export function readyText(nodes: ReadonlyArray<Pick<SwarmNode, 'hostname' | 'state'>>): string {
  const away = nodes.filter(({ state }) => state !== 'ready').map(({ hostname }) => hostname)
  if (away.length === 0) return `All ${nodes.length} nodes are ready`
  const shown = away.slice(0, 3).join(', ')
  const more = away.length > 3 ? ` and ${away.length - 3} more` : ''
  return `${nodes.length - away.length} of ${nodes.length} nodes are ready, ${shown}${more} ${away.length === 1 ? 'is' : 'are'} not`
}

const notReadyText = (names: readonly string[]): string =>
  `${names.join(', ')} ${names.length === 1 ? 'was' : 'were'} not ready`
const notReady = (names: readonly string[]): AppError =>
  new AppError('engine.failed', `${notReadyText(names)} while the overlay was tried.`, { hint: notReadyHint })

/** Where a global service has a task, by name: every active node that is ready. */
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

/** Tries it; where a node is left out, its engine is started again, and where anything does not work, all is tried once more. */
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
      context.say(`${name} missed the others when it joined; starting its engine again`)
    if (context.mayStopTasks && (await startAgain(context, machine))) started.push(name)
    else stillLonely.push(`Start Docker again on ${name}, which may have missed the others when it joined`)
  }
  const said = verdictOf(await test(tools.gossipMs), plan.names, stillLonely)
  return started.length === 0
    ? said
    : `${said}, since the engine of ${started.join(', ')} was started again: it had missed the others`
}

/** Says which nodes are away, and throws where one stays away. */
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
    return `; ${lost.join(', ')} ${lost.length === 1 ? 'has' : 'have'} to be ready again`
  }
}

/**
 * Machines that reach nobody and that nobody reaches, though others do; never the one that made the swarm. Such an engine joined
 * before it was told of any other node, and never looks for them again (libnetwork joins its gossip once, with the managers known
 * at that moment). Started again it finds them. Pure.
 */
export function lonelyOf(
  pairs: readonly OverlayPair[],
  { machines, first, nodeIds }: Pick<RunScene, 'machines' | 'first' | 'nodeIds'>,
): SceneMachine[] {
  // Where nothing works at all it is the network between them; of two nodes the later one may have missed the first.
  if (pairs.length > 2 && !pairs.some(works)) return []
  return machines.filter(({ id }) => {
    const own = pairs.filter(({ from, to }) => [from, to].includes(nodeIds[id] ?? ''))
    return id !== first && own.length > 0 && own.every((pair) => !works(pair) && !isTooLong(pair))
  })
}
