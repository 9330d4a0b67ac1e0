import { defineAction, type Asked } from '../../core/actions/define.ts'
import { patiently } from '../../core/state/leaderless.ts'
import { getNode, listNodes } from '../../core/state/read/nodes.ts'
import { listNodeTasks } from '../../core/state/read/tasks.ts'
import { availabilityPreview, type NodeScene } from './availabilityPreview.ts'
import { changeRole } from './changeRole.ts'
import { demotable } from './demotable.ts'
import { inPortions } from '../../core/jobs/inPortions.ts'
import { drainNode } from './drainNode.ts'
import { drainPreview } from './drainPreview.ts'
import { readDrainScene } from './drainScene.ts'
import { labelsPreview } from './labelsPreview.ts'
import { commandsOnNode } from './nodeInCommands.ts'
import { openPort as openPortAction } from './network/openPortAction.ts'
import { testOverlay as testOverlayAction } from './network/overlay/testOverlay.ts'
import { promotable } from './promotable.ts'
import { readNode } from './rawNode.ts'
import { reachToLeave } from './reach.ts'
import { rebalance } from './rebalance.ts'
import { rebalancePreview } from './rebalancePreview.ts'
import { readRebalanceScene } from './rebalanceScene.ts'
import { removeNode } from './removeNode.ts'
import { removePreview } from './removePreview.ts'
import { rolePreview } from './rolePreview.ts'
import { mergedLabels, setAvailability, setLabels } from './updateNode.ts'
import { refuseFloatingDatabases } from '../services/index.ts'
import { hasEnded } from '../../core/state/taskPhase.ts'

async function nodeScene(reference: string, { engine, tools, signal }: Asked): Promise<NodeScene> {
  const state = await tools.picture(signal)
  const node = await getNode(engine, reference, signal)
  const tasks = await listNodeTasks(engine, node.id, signal)
  return { node, tasks, nodes: state.nodes, services: state.services }
}

/** Waits for a leader election to finish, for example after a role change. */
const onceLed = ({ engine, signal }: Asked) => patiently(() => listNodes(engine, signal), signal)

async function checkUnattendedDrain(reference: string, { engine, tools, signal }: Asked): Promise<void> {
  if (tools.caller.ruleId === undefined) return
  const node = await patiently(() => getNode(engine, reference, signal), signal)
  if (node.availability === 'drain') return
  const tasks = await listNodeTasks(engine, node.id, signal)
  const ids = tasks.filter(({ phase }) => !hasEnded(phase)).map(({ serviceId }) => serviceId)
  await refuseFloatingDatabases(engine, ids, `Until then, a rule cannot drain ${node.hostname}.`, signal)
}

const availability = defineAction<'node.availability'>({
  preview: async (wish, asked) => {
    // Setting the availability to `drain` has the same effect as `node.drain`.
    if (wish.availability === 'drain') {
      const { node, from } = wish
      return drain.preview({ kind: 'node.drain', node, from, scaleUpFirst: false, together: [] }, asked)
    }
    const scene = await nodeScene(wish.node, asked)
    const { availability: to, from } = wish
    return {
      ...availabilityPreview({ availability: to, from }, scene),
      commands: commandsOnNode(wish, scene.node, scene.nodes.values()),
    }
  },
  run: async (wish, asked) => {
    if (wish.availability === 'drain') await checkUnattendedDrain(wish.node, asked)
    return setAvailability(asked.engine, wish, asked.signal)
  },
})

const labels = defineAction<'node.labels'>({
  preview: async (wish, asked) => {
    const [raw, scene] = await Promise.all([
      readNode(asked.engine, wish.node, asked.signal),
      nodeScene(wish.node, asked),
    ])
    const after = mergedLabels(raw, wish)
    const whole = { ...wish, labels: { ...after }, from: scene.node.labels }
    return {
      ...labelsPreview(after, scene),
      commands: commandsOnNode(whole, scene.node, scene.nodes.values()),
    }
  },
  run: (wish, { engine, signal }) => setLabels(engine, wish, signal),
})

const role = defineAction<'node.role'>({
  preview: async (wish, { engine, tools, signal }) => {
    const state = await tools.picture(signal)
    const [{ id }, all] = await Promise.all([
      getNode(engine, wish.node, signal),
      listNodes(engine, signal),
      promotable(engine, wish, tools, signal),
    ])
    const nodes = new Map(all.map((each) => [each.id, each]))
    const node = nodes.get(id) ?? (await getNode(engine, id, signal))
    const tasks = [...state.tasks.values()]
    const connected = state.info?.nodeId ?? null
    return rolePreview(wish, { node, nodes, services: state.services, tasks, connected })
  },
  run: async (wish, asked) => {
    await onceLed(asked)
    const { engine, tools, signal } = asked
    await Promise.all([promotable(engine, wish, tools, signal), demotable(engine, wish, tools, signal)])
    return changeRole(engine, wish, signal)
  },
})

const drain = defineAction<'node.drain'>({
  preview: async (wish, { engine, tools, signal }) =>
    inPortions(drainPreview(wish, await readDrainScene(engine, await tools.picture(signal), wish, signal))),
  run: async (wish, asked) => {
    await onceLed(asked)
    await checkUnattendedDrain(wish.node, asked)
    return drainNode(asked.engine, wish, asked.tools, asked.signal)
  },
})

const remove = defineAction<'node.remove'>({
  preview: async (wish, { engine, tools, signal }) => {
    const state = await tools.picture(signal)
    const connected = state.info?.nodeId ?? null
    const scene = await readDrainScene(engine, state, wish, signal)
    const reach = scene.node.id === connected ? null : await reachToLeave(tools, scene.node, signal)
    return inPortions(removePreview(wish, { ...scene, connected }, reach))
  },
  run: async (wish, asked) => {
    await onceLed(asked)
    return removeNode(asked.engine, wish, asked.tools, asked.signal)
  },
})

const spread = defineAction<'cluster.rebalance'>({
  preview: async (wish, { engine, tools, signal }) =>
    rebalancePreview(
      wish,
      await readRebalanceScene(engine, await tools.picture(signal), wish.services, signal),
    ),
  run: async (wish, asked) => {
    await onceLed(asked)
    return rebalance(asked.engine, wish, asked.tools, asked.signal)
  },
})

export const nodeActions = {
  'node.availability': availability,
  'node.labels': labels,
  'node.role': role,
  'node.drain': drain,
  'node.remove': remove,
  'cluster.rebalance': spread,
  'node.openPort': openPortAction,
  'cluster.testOverlay': testOverlayAction,
}
