// A task that moves to another node finds its local volumes empty. These rules pin such services to one node
// unless the volume is on a network share.
import { isMap } from 'yaml'
import { filledIn, partsOf, type Scene } from '../scene.ts'
import { mapIn, seqIn, textIn, textOf, textsOf, valueOf } from '../yamlNodes.ts'
import { mountParts } from './mount.ts'
import { addConstraint } from './placement.ts'

const id = 'deploy.placement.data'

interface User {
  readonly scene: Scene
  /** Node-local volumes only. */
  readonly volumes: readonly string[]
}

/** Services that share volumes, directly or transitively. */
interface Group {
  readonly users: readonly User[]
  /** Once one service is pinned, the others default to the same node. */
  place: string | null
}

/** Pins services with local volumes to a node. Services that share a volume get the same node. */
export function pinToData(scenes: readonly Scene[]): void {
  const uses = scenes
    .filter((scene) => partsOf(scene).at(-1) === scene)
    .map((scene) => ({ scene, volumes: localVolumes(scene) }))
    .filter(({ volumes }) => volumes.length > 0)
  for (const [index, group] of groupsOf(uses).entries())
    for (const user of group.users) if (!partsOf(user.scene).some(isPlaced)) pin(user, group, index)
}

function groupsOf(uses: readonly User[]): readonly Group[] {
  const groups: User[][] = []
  for (const user of uses) {
    const joined = groups.filter((group) =>
      group.some(({ volumes }) => volumes.some((volume) => user.volumes.includes(volume))),
    )
    const [first, ...others] = joined
    if (first === undefined) groups.push([user])
    else first.push(...others.flatMap((other) => other.splice(0)), user)
  }
  return groups
    .filter((group) => group.length > 0)
    .map((users) => {
      const hosts = users.flatMap(({ scene }) =>
        partsOf(scene)
          .flatMap(constraintsOf)
          .flatMap((each) => /^node\.hostname\s*==\s*(\S+)$/.exec(each)?.[1] ?? []),
      )
      const chosen = users.flatMap(({ scene: { stack, path } }) => stack.choices[`${path}.${id}`]?.way ?? [])
      return { users, place: hosts[0] ?? chosen[0] ?? null }
    })
}

function pin({ scene, volumes }: User, group: Group, index: number): void {
  const { node, stack } = scene
  const sharing = group.users.filter(
    (other) => other.scene !== scene && other.volumes.some((volume) => volumes.includes(volume)),
  )
  const others = sharing.map((other) => other.scene.service ?? '')
  const shared = volumes.filter((volume) => sharing.some((other) => other.volumes.includes(volume)))
  const told = shared.length > 0 ? shared : volumes
  const what = told.length === 1 ? `the volume ${told[0] ?? ''}` : `the volumes ${told.join(', ')}`
  const nodes = nodesFor(group, stack)
  // Assign groups round-robin. Prefer workers, because a full disk on a manager can stop the cluster.
  const workers = nodes.filter((name) => !stack.managers.includes(name))
  const usual = workers.length > 0 ? workers : nodes
  const { on, way, text } = scene.tell({
    key: 'deploy',
    as: id,
    effect: 'asked',
    title: (choice) => {
      const place = choice.way ?? choice.text?.trim()
      return place
        ? `The service is pinned to ${place}, which stores its data`
        : 'The service needs a fixed node for its data'
    },
    reason:
      others.length === 0
        ? `Each node stores ${what} separately. A task that moves to another node would start without its data.`
        : `The service shares ${what} with ${others.join(', ')}. On different nodes they would not see the same files.`,
    hint: 'Put the volume on a share instead if the service must be able to move.',
    ...(nodes.length === 0
      ? { text: group.place ?? '', on: group.place !== null || textGiven(scene) }
      : {
          ways: nodes.map((name) => ({ id: name, label: `On ${name}` })),
          way: group.place ?? usual[index % usual.length] ?? '',
          // Multiple replicas may be meant to have separate volumes, for example as caches.
          on: others.length > 0 || isSingle(scene),
        }),
    at: valueOf(node, 'volumes'),
  })
  const place = way ?? text?.trim()
  if (!on || !place) return
  group.place ??= place
  addConstraint(node, `node.hostname == ${place}`)
}

/** Nodes that every service of the group may run on. */
function nodesFor({ users }: Group, { nodes, managers }: Scene['stack']): readonly string[] {
  const constraints = users.flatMap(({ scene }) => partsOf(scene).flatMap(constraintsOf))
  const needsManager = constraints.some((each) => /^node\.role\s*(==\s*manager|!=\s*worker)$/.test(each))
  return needsManager ? nodes.filter((name) => managers.includes(name)) : nodes
}

function isSingle(scene: Scene): boolean {
  const replicas = partsOf(scene).flatMap(({ node }) => textIn(mapIn(node, 'deploy'), 'replicas') ?? [])
  return Number(filledIn(scene, replicas.at(-1) ?? '1')) <= 1
}

/** If no nodes are known, the user has to enter a node name. */
const textGiven = ({ stack, path }: Scene): boolean =>
  (stack.choices[`${path}.${id}`]?.text ?? '').trim() !== ''

/** A node constraint or global mode means that the author has already decided on placement. */
function isPlaced({ node }: Scene): boolean {
  const deploy = mapIn(node, 'deploy')
  return (
    textIn(deploy, 'mode')?.startsWith('global') === true ||
    constraintsOf({ node }).some((each) => /node\.(hostname|id|labels)/.test(each))
  )
}

const constraintsOf = ({ node }: Pick<Scene, 'node'>): readonly string[] =>
  textsOf(valueOf(mapIn(mapIn(node, 'deploy'), 'placement'), 'constraints'))

function localVolumes(scene: Scene): readonly string[] {
  const names = partsOf(scene).flatMap(({ node }) =>
    (seqIn(node, 'volumes')?.items ?? []).map((item) =>
      isMap(item) ? (textIn(item, 'source') ?? textIn(item, 'src')) : mountParts(textOf(item) ?? '')[0],
    ),
  )
  const { localVolumes: local } = scene.stack
  return [...new Set(names)].flatMap((name) => (typeof name === 'string' && local.has(name) ? [name] : []))
}
