// Where the data is. On one machine a volume was always there; in a swarm a task that moves finds an empty one, unless it
// stays on its node or the volume lies on a share.
import { isMap } from 'yaml'
import { filledIn, partsOf, type Scene } from '../scene.ts'
import { mapIn, seqIn, textIn, textOf, textsOf, valueOf } from '../yamlNodes.ts'
import { mountParts } from './mount.ts'
import { addConstraint } from './placement.ts'

const id = 'deploy.placement.data'

interface User {
  readonly scene: Scene
  /** Local to each node. */
  readonly volumes: readonly string[]
}

/** Services that see the same files, one through another. */
interface Group {
  readonly users: readonly User[]
  /** Where one of them was put: the others follow. */
  place: string | null
}

/** Keeps services on one node with their local volumes, those that share one on the same. */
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
  // Each group on the next one. What fills a manager's disk stops the cluster: workers, if there are any.
  const workers = nodes.filter((name) => !stack.managers.includes(name))
  const usual = workers.length > 0 ? workers : nodes
  const { on, way, text } = scene.tell({
    key: 'deploy',
    as: id,
    effect: 'asked',
    title: (choice) => {
      const place = choice.way ?? choice.text?.trim()
      return place ? `It runs on ${place} only, where its data is` : 'It needs one node for its data'
    },
    reason:
      others.length === 0
        ? `Each node has ${what} of its own: a task that moves would start with an empty one.`
        : `It shares ${what} with ${others.join(', ')}. On different nodes they would not see the same files.`,
    hint: 'Put the volume on a share instead if the service must be able to move.',
    ...(nodes.length === 0
      ? { text: group.place ?? '', on: group.place !== null || textGiven(scene) }
      : {
          ways: nodes.map((name) => ({ id: name, label: `On ${name}` })),
          way: group.place ?? usual[index % usual.length] ?? '',
          // Several copies may each want a volume of their own, as a cache.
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

/** Without nodes to choose from, its name has to be typed first. */
const textGiven = ({ stack, path }: Scene): boolean =>
  (stack.choices[`${path}.${id}`]?.text ?? '').trim() !== ''

/** A service that says where it runs, or that it runs everywhere, was thought about. */
function isPlaced({ node }: Scene): boolean {
  const deploy = mapIn(node, 'deploy')
  return (
    textIn(deploy, 'mode')?.startsWith('global') === true ||
    constraintsOf({ node }).some((each) => /node\.(hostname|id|labels)/.test(each))
  )
}

const constraintsOf = ({ node }: Pick<Scene, 'node'>): readonly string[] =>
  textsOf(valueOf(mapIn(mapIn(node, 'deploy'), 'placement'), 'constraints'))

/** Volumes of the service that adapting has made local to each node. */
function localVolumes(scene: Scene): readonly string[] {
  const names = partsOf(scene).flatMap(({ node }) =>
    (seqIn(node, 'volumes')?.items ?? []).map((item) =>
      isMap(item) ? (textIn(item, 'source') ?? textIn(item, 'src')) : mountParts(textOf(item) ?? '')[0],
    ),
  )
  const { localVolumes: local } = scene.stack
  return [...new Set(names)].flatMap((name) => (typeof name === 'string' && local.has(name) ? [name] : []))
}
