// Recreates node labels, networks, configs and secrets, as well as the volumes that have driver options.
// Objects that already exist are never overwritten.
import type { ClusterDefinition, SavedObject } from '#shared/state/clusterDefinition.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { volumeKind } from '#shared/storage/shareOptions.ts'
import { labelKeyOf, meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { getPath, listOf, recordOf, textOf, withPath, type Json } from '#shared/util/json.ts'
import { overlap } from '#shared/network/addresses.ts'
import type { Step } from '#core/actions/steps.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { changeNode, isUpdateLabel } from '../nodes/index.ts'
import { createNetwork, type LiveSwarm } from '../stacks/index.ts'
import { createVolume } from '../storage/index.ts'
import { createRawObject } from '#core/docker/api/objects.ts'
import { placementOf, type NodeMapping } from './nodeMapping.ts'
import { describeList } from './rebuildPlan.ts'
import type { RebuildTools } from './rebuildTools.ts'
import type { SecretValues } from './secretValues.ts'
import { imageLabelPrefix } from '#shared/swarm/imageConstraint.ts'

interface ObjectsInput {
  readonly definition: ClusterDefinition
  /** The services that do not exist yet. */
  readonly pending: readonly RawSpec[]
  readonly live: LiveSwarm
  readonly state: ClusterState
  readonly mapping: NodeMapping
  readonly secrets: SecretValues
}

const namesOf = (objects: ReadonlyArray<{ readonly name: string }>): string[] =>
  objects.map(({ name }) => name)

export function planObjects(input: ObjectsInput, tools: RebuildTools) {
  const { definition, live, state, mapping, secrets } = input
  const findMissing = (kind: 'networks' | 'configs' | 'secrets'): SavedObject[] =>
    definition[kind].filter((saved) => !live[kind].some(({ name }) => name === saved.name))
  const usedSubnets = live.networks.flatMap(({ subnets }) => subnets)
  const hasConflict = ({ spec }: SavedObject): boolean =>
    listOf(getPath(spec, 'IPAM', 'Config')).some((each) =>
      usedSubnets.some((used) => overlap(used, textOf(getPath(each, 'Subnet')))),
    )
  // First create the networks that keep their original subnets, before Docker can assign those subnets to
  // other networks.
  const networks = findMissing('networks')
    .filter(({ name, spec }) => spec['Ingress'] !== true && name !== 'host' && name !== 'bridge')
    .sort((a, b) => Number(hasConflict(a)) - Number(hasConflict(b)))
  const configs = findMissing('configs')
  const { known: restorableSecrets = [], unknown: skippedSecrets = [] } = Object.groupBy(
    findMissing('secrets'),
    ({ name, spec }) =>
      secrets.values.has(name) || spec['Driver'] || namesOf(secrets.missing).includes(name)
        ? 'known'
        : 'unknown',
  )
  const reusedNames = (['configs', 'secrets'] as const).flatMap((kind) =>
    namesOf(
      live[kind].filter(({ id, name }) =>
        definition[kind].some((saved) => saved.name === name && saved.id !== id),
      ),
    ),
  )
  const { labels, skipped, conflicts } = planLabels(input)
  const step: Step = {
    title: 'Restore node labels, networks, configs and secrets',
    async *run(steps, signal) {
      const engine = await steps.engine(signal)
      const create = (kind: 'secret' | 'config', name: string, body: Json) =>
        createRawObject(engine, kind, body, signal, { about: `${kind} ${name}` })
      await tools.adoptCredentials(definition)
      for (const [id, added] of labels)
        await changeNode(
          engine,
          id,
          ({ Spec }) => ({ ...Spec, Labels: { ...added, ...Spec.Labels } }),
          signal,
        )
      for (const network of networks) {
        const { name, spec, stack } = network
        yield { detail: `Creating network ${name}` }
        const { 'com.docker.network.driver.overlay.vxlanid_list': _, ...Options } = recordOf(spec['Options'])
        const body = { ...(hasConflict(network) ? withPath(spec, ['IPAM', 'Config'], []) : spec), Options }
        await createNetwork(engine, { name, body }, stack ?? '', signal)
      }
      yield { detail: 'Creating configs and secrets' }
      for (const { name, spec } of configs) await create('config', name, spec)
      for (const { name, spec } of restorableSecrets) {
        const Data = secrets.values.get(name)
        const id = textOf(getPath(await create('secret', name, { ...spec, Data }), 'ID'))
        if (Data !== undefined && secrets.credentialSecrets.has(name))
          await tools.rebuildJournal().saveLogin(id, Data)
      }
      return { state: 'done', detail: '' }
    },
  }
  const nodes = new Map<string, SwarmNode>(
    [...state.nodes].map(([id, node]) => [id, { ...node, labels: { ...labels.get(id), ...node.labels } }]),
  )
  // Recreate the volumes that have driver options. A service may mount such a volume by name, without
  // repeating the options. If the volume were missing, Docker would create an empty local volume with that
  // name.
  const volumes = definition.volumes
    .filter(({ driver, options }) => volumeKind(driver, options) !== 'local')
    .flatMap((volume) =>
      mapping.filter(({ from }) => from.id === volume.nodeId).map(({ to }) => ({ volume, node: to })),
    )
    .map(({ volume, node }) => ({
      name: volume.name,
      node,
      step: {
        title: `Create volume ${volume.name} on ${node.hostname}`,
        async *run(_, signal) {
          yield { detail: '' }
          await createVolume(await (await tools.nodeHost(node.id, signal)).engine(signal), volume, signal)
          return { state: 'done', detail: '' }
        },
      } satisfies Step,
    }))
  const labelNames = [...labels].flatMap(([id, added]) =>
    Object.keys(added).map((key) => `${key} on ${nodes.get(id)?.hostname ?? id}`),
  )
  const notes = [
    ...describeList('ok', 'Node labels', labelNames),
    ...describeList(
      'warn',
      'Conflicting node labels will be dropped',
      conflicts,
      'A node can have only one value for each label.',
    ),
    ...describeList(
      'warn',
      'Node labels that will not be added',
      skipped,
      'Adding these labels could move existing services to other nodes.',
    ),
    ...describeList('ok', 'Networks', namesOf(networks)),
    ...describeList('ok', 'Configs', namesOf(configs)),
    ...describeList('ok', 'Secrets', namesOf(restorableSecrets)),
    ...describeList(
      'ok',
      'Credentials',
      [...definition.registries, ...definition.gitServers].map(({ server }) => server),
      'Existing credentials will not be overwritten.',
    ),
    ...describeList(
      'warn',
      'Networks that will get a new subnet',
      namesOf(networks.filter(hasConflict)),
      'The original subnets are already in use in this cluster.',
    ),
    ...describeList(
      'warn',
      'Existing secrets and configs will keep their values',
      reusedNames,
      'If you are asked for the value of one of these secrets, enter its current value.',
    ),
    ...describeList(
      'warn',
      'Secrets that will be skipped (unused, with no saved value)',
      namesOf(skippedSecrets),
    ),
  ]
  const count = labels.size + networks.length + configs.length + restorableSecrets.length
  return { step, volumes, nodes, notes, count }
}

/**
 * Returns the labels to add, by node ID. Restoring a single stack adds only the labels that its placement
 * rules use.
 */
function planLabels({ definition, pending, state, mapping }: ObjectsInput) {
  const specs: readonly ServiceSpec[] = definition.services.map(({ spec }) => spec)
  const placements = JSON.stringify(specs.map((spec) => spec.TaskTemplate?.Placement))
  // Skip the labels that appear in the constraints of existing services. Adding such a label to a node could
  // move a service away from its data.
  const constraintLabelKeys = new Set(
    [...state.services.values()].flatMap(({ constraints }) => constraints.map(labelKeyOf)),
  )
  const requested = pending
    .flatMap(placementOf)
    .filter((each) => labelKeyOf(each) !== null && each.includes('=='))
  const isRequested = (node: SwarmNode, key: string, value: string): boolean =>
    requested.some(
      (each) => labelKeyOf(each) === key && meetsConstraints({ ...node, labels: { [key]: value } }, [each]),
    )
  const candidates = mapping.flatMap(({ from, to }) =>
    Object.entries(from.labels)
      .filter(([key]) => !key.startsWith(imageLabelPrefix) && !isUpdateLabel(key))
      .filter(([key]) => definition.stack === null || placements.includes(`node.labels.${key}`))
      .map(([key, value]) => ({ from, to, key, value, isRequested: isRequested(to, key, value) })),
  )
  const labels = new Map<string, Record<string, string>>()
  const skipped: string[] = []
  const conflicts: string[] = []
  // If several old nodes have different values for a label, prefer a value that a constraint asks for.
  for (const { from, to, key, value } of candidates.sort(
    (a, b) => Number(b.isRequested) - Number(a.isRequested),
  )) {
    const current = { ...labels.get(to.id), ...to.labels }
    if (Object.hasOwn(current, key)) {
      if (current[key] !== value)
        conflicts.push(
          `${key}=${value} from ${from.hostname} (${to.hostname} will have ${key}=${current[key]})`,
        )
    } else if (constraintLabelKeys.has(key)) skipped.push(`${key} on ${to.hostname}`)
    else labels.set(to.id, { ...labels.get(to.id), [key]: value })
  }
  return { labels, skipped, conflicts }
}
