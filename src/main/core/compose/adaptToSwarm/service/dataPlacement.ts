// A task that moves to another node starts with empty local volumes. These rules therefore pin the service to
// one node with a placement constraint. Volumes on a network share need no constraint.
import { isMap } from 'yaml'
import { expandVariables, definitionsOf, type RuleContext } from '../ruleContext.ts'
import { mapIn, seqIn, textIn, textOf, textsOf, valueOf } from '../../../../../shared/yaml/yamlNodes.ts'
import { splitMount } from './parseMount.ts'
import { addConstraint } from './placement.ts'

const ID_SUFFIX = 'deploy.placement.data'

interface VolumeUser {
  readonly context: RuleContext
  /** The service's volumes, except for volumes on a network share. */
  readonly volumes: readonly string[]
}

/** Services that share volumes, directly or transitively. */
interface Group {
  readonly users: readonly VolumeUser[]
  /** The first node chosen for a service in this group. The other services default to the same node. */
  hostname: string | null
}

/** Pins services with local volumes to a node. Services that share a volume get the same node. */
export function pinToData(contexts: readonly RuleContext[]): void {
  const volumeUsers = contexts
    .filter((context) => definitionsOf(context).at(-1) === context)
    .map((context) => ({ context, volumes: localVolumes(context) }))
    .filter(({ volumes }) => volumes.length > 0)
  for (const [index, group] of groupsOf(volumeUsers).entries())
    for (const user of group.users)
      if (!definitionsOf(user.context).some(hasPlacement)) proposeNodeConstraint(user, group, index)
}

function groupsOf(volumeUsers: readonly VolumeUser[]): readonly Group[] {
  const groups: VolumeUser[][] = []
  for (const user of volumeUsers) {
    const overlapping = groups.filter((group) =>
      group.some(({ volumes }) => volumes.some((volume) => user.volumes.includes(volume))),
    )
    const [first, ...others] = overlapping
    if (first === undefined) groups.push([user])
    else first.push(...others.flatMap((other) => other.splice(0)), user)
  }
  return groups
    .filter((group) => group.length > 0)
    .map((users) => {
      const hosts = users.flatMap(({ context }) =>
        definitionsOf(context)
          .flatMap(constraintsOf)
          .flatMap((each) => /^node\.hostname\s*==\s*(\S+)$/.exec(each)?.[1] ?? []),
      )
      const chosenHostnames = users.flatMap(
        ({ context: { stack, path } }) => stack.choices[`${path}.${ID_SUFFIX}`]?.way ?? [],
      )
      return { users, hostname: hosts[0] ?? chosenHostnames[0] ?? null }
    })
}

function proposeNodeConstraint({ context, volumes }: VolumeUser, group: Group, index: number): void {
  const { node, stack } = context
  const sharingUsers = group.users.filter(
    (other) => other.context !== context && other.volumes.some((volume) => volumes.includes(volume)),
  )
  const others = sharingUsers.map((other) => other.context.service ?? '')
  const shared = volumes.filter((volume) => sharingUsers.some((other) => other.volumes.includes(volume)))
  const volumesToMention = shared.length > 0 ? shared : volumes
  const volumesLabel =
    volumesToMention.length === 1
      ? `the volume ${volumesToMention[0] ?? ''}`
      : `the volumes ${volumesToMention.join(', ')}`
  const nodes = nodesFor(group, stack)
  // Spread the groups of services across the nodes round-robin. Prefer workers, because a full disk on a
  // manager can stop the cluster.
  const workers = nodes.filter((name) => !stack.managers.includes(name))
  const preferred = workers.length > 0 ? workers : nodes
  const { on, way, text } = context.propose({
    key: 'deploy',
    idSuffix: ID_SUFFIX,
    effect: 'asked',
    title: (choice) => {
      const hostname = choice.way ?? choice.text?.trim()
      return hostname
        ? `The service will run only on ${hostname}, where its data is stored`
        : 'The service must always run on the node that stores its data'
    },
    reason:
      others.length === 0
        ? `Each node stores ${volumesLabel} separately. A task that moves to another node would start without its data.`
        : `The service shares ${volumesLabel} with ${others.join(', ')}. If these services ran on different nodes, they would not see the same files.`,
    hint: 'If the service must be able to move between nodes, put the volume on a network share instead.',
    ...(nodes.length === 0
      ? { text: group.hostname ?? '', on: group.hostname !== null || hasEnteredNode(context) }
      : {
          ways: nodes.map((name) => ({ id: name, label: `On ${name}` })),
          way: group.hostname ?? preferred[index % preferred.length] ?? '',
          // By default, pin the service only if it has a single replica or shares a volume with another
          // service. A service with several replicas may be meant to have a separate volume on each node,
          // such as a cache.
          on: others.length > 0 || hasSingleReplica(context),
        }),
    at: valueOf(node, 'volumes'),
  })
  const hostname = way ?? text?.trim()
  if (!on || !hostname) return
  group.hostname ??= hostname
  addConstraint(node, `node.hostname == ${hostname}`)
}

/** Nodes that every service of the group may run on. */
function nodesFor({ users }: Group, { nodes, managers }: RuleContext['stack']): readonly string[] {
  const constraints = users.flatMap(({ context }) => definitionsOf(context).flatMap(constraintsOf))
  const needsManager = constraints.some((each) => /^node\.role\s*(==\s*manager|!=\s*worker)$/.test(each))
  return needsManager ? nodes.filter((name) => managers.includes(name)) : nodes
}

function hasSingleReplica(context: RuleContext): boolean {
  const replicas = definitionsOf(context).flatMap(
    ({ node }) => textIn(mapIn(node, 'deploy'), 'replicas') ?? [],
  )
  return Number(expandVariables(context, replicas.at(-1) ?? '1')) <= 1
}

/** Whether the user has typed a node name. Typing is required if there are no known nodes to choose from. */
const hasEnteredNode = ({ stack, path }: RuleContext): boolean =>
  (stack.choices[`${path}.${ID_SUFFIX}`]?.text ?? '').trim() !== ''

/** A node constraint or global mode means that the author has already decided on placement. */
function hasPlacement({ node }: RuleContext): boolean {
  const deploy = mapIn(node, 'deploy')
  return (
    textIn(deploy, 'mode')?.startsWith('global') === true ||
    constraintsOf({ node }).some((each) => /node\.(hostname|id|labels)/.test(each))
  )
}

const constraintsOf = ({ node }: Pick<RuleContext, 'node'>): readonly string[] =>
  textsOf(valueOf(mapIn(mapIn(node, 'deploy'), 'placement'), 'constraints'))

function localVolumes(context: RuleContext): readonly string[] {
  const names = definitionsOf(context).flatMap(({ node }) =>
    (seqIn(node, 'volumes')?.items ?? []).map((item) =>
      isMap(item) ? (textIn(item, 'source') ?? textIn(item, 'src')) : splitMount(textOf(item) ?? '')[0],
    ),
  )
  const { localVolumes: local } = context.stack
  return [...new Set(names)].flatMap((name) => (typeof name === 'string' && local.has(name) ? [name] : []))
}
