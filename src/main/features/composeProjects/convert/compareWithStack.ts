// Checks that a planned stack would continue a Compose project: with its data, images, variables and ports.
import type { SwarmNode } from '../../../../shared/model/swarm/node.ts'
import type { PlanFinding } from '../../../../shared/model/swarm/stack.ts'
import { isCacheTarget, isMarked, isSystemPath } from '../../../../shared/storage/classifyMount.ts'
import { cleanPath, cleanSource, isHostPath } from '../../../../shared/storage/hostPaths.ts'
import { getPath, listOf, recordOf, textOf, type Json } from '../../../../shared/util/json.ts'
import { formatList } from '../../../core/actions/previewText.ts'
import { imageOf } from '../../../core/compose/convert/updateSpec.ts'
import { inspectRawVolume } from '../../../core/docker/api/volumes.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { parseImage } from '../../../core/docker/imageReference.ts'
import { hasWrittenFiles } from '../../preflight/index.ts'
import { findEligibleNodes } from '../../services/index.ts'
import { findLocalMounts, type DesiredService } from '../../stacks/index.ts'
import { listNodeContainers } from '../../storage/index.ts'
import { comparePorts } from './comparePorts.ts'
import { finding } from './finding.ts'
import { readImage, type InspectedContainer, type InspectedProject } from './inspectProject.ts'
import { listRawNetworks } from '../../../core/docker/api/networks.ts'

interface Context {
  /** The engine of the project's node. */
  readonly engine: Engine
  readonly node: SwarmNode
  readonly nodes: readonly SwarmNode[]
  readonly signal: AbortSignal
}
type Service = Pick<DesiredService, 'key' | 'name' | 'spec' | 'lookup'>

export async function compareWithStack(
  project: InspectedProject,
  services: readonly Service[],
  context: Context,
) {
  const findings = await findSharedNetworks(project, context)
  for (const container of project.containers) {
    const service = services.find(({ key }) => key === container.service)
    if (service === undefined) {
      const message = `${container.name} will be removed, and the files have no service ${container.service}.`
      findings.push(
        finding('warning', 'plan.projectDiffers', message, 'To keep it running, add the service.'),
      )
      continue
    }
    const own = [
      ...(await compareMounts(container, service, context)),
      ...(await compareImage(container, service, context)),
      ...compareSettings(container, service),
      ...comparePorts(container, service),
    ]
    findings.push(...own.map((each) => ({ ...each, item: service.name })))
  }
  // The replicas of a service have the same findings.
  return [...new Map(findings.map((each) => [each.message, each])).values()]
}

const listIn = (spec: Json, key: string) => listOf(getPath(spec, 'TaskTemplate', 'ContainerSpec', key))

async function compareMounts(container: InspectedContainer, { key, name, spec }: Service, context: Context) {
  const { node, nodes } = context
  const findings: PlanFinding[] = []
  const refuse = (message: string, hint: string) =>
    findings.push(finding('error', 'plan.projectData', message, hint))
  const planned = new Map(
    listIn(spec, 'Mounts')
      .map(recordOf)
      .map(({ Source, Target }) => [cleanPath(textOf(Target)), cleanSource(textOf(Source))]),
  )
  for (const mount of container.mounts) {
    const { source, target, isWritable, isAnonymous } = mount
    if (!isWritable || planned.get(cleanPath(target)) === cleanSource(source)) continue
    if (isMarked(recordOf(spec['Labels']), 'disposable', target)) continue
    const discard = `If the data does not matter, add swarmdeck.data.disposable=${target} under deploy.labels.`
    const lost = `${name} would start without its data in ${target}`
    if (isHostPath(source)) {
      if (!isSystemPath(source))
        refuse(`${lost}, which is the folder ${source}.`, `Mount ${source} there. ${discard}`)
    } else if (!isAnonymous || (await hasData(container, mount, context)))
      refuse(
        `${lost}, which is ${isAnonymous ? 'an anonymous volume' : `the volume ${source}`}.`,
        `Mount “${key}-data:${target}”, and add “${key}-data: { external: true, name: ${source} }” to the top-level volumes. ${discard}`,
      )
  }
  const local = findLocalMounts(spec, undefined).map(({ source }) => source)
  const usesLocalData = container.mounts.some(({ source }) => local.includes(source))
  if (usesLocalData && findEligibleNodes(name, spec, nodes).some(({ id }) => id !== node.id))
    refuse(
      `${name} could start on another node, but its data is on ${node.hostname}.`,
      `Add node.hostname == ${node.hostname} under deploy.placement.constraints.`,
    )
  return findings
}

async function hasData(
  { id, imageCreatedAt, mounts }: InspectedContainer,
  { source, target }: InspectedContainer['mounts'][number],
  { engine, signal }: Context,
): Promise<boolean> {
  if (isCacheTarget(target)) return false
  // Compose passes an anonymous volume on to the next container, so the container's age says nothing.
  const volumeCreatedAt = textOf(getPath(await inspectRawVolume(engine, source, signal), 'CreatedAt'))
  const since = Math.min(Date.parse(volumeCreatedAt), Date.parse(imageCreatedAt)) / 1000 || 0
  const targets = mounts.map((each) => each.target)
  return (await hasWrittenFiles(engine, { id, since, targets }, target, signal)) !== false
}

async function compareImage(container: InspectedContainer, service: Service, { engine, signal }: Context) {
  const image = imageOf(service.spec)
  const local = await readImage(engine, image, signal)
  const canPull = service.lookup?.failure === undefined && parseImage(image).digest === container.imageId
  if (local === null ? canPull : local.Id === container.imageId) return []
  const message = `${service.name} would run a different image than ${container.name} does.`
  const hint =
    container.hasTagMoved && service.lookup?.failure !== undefined
      ? `${container.image} has been replaced on the node. Run “docker compose up -d” first, then convert the project again.`
      : `Set its image to ${container.exactImage}. You can update it after the conversion.`
  return [finding('error', 'plan.projectImage', message, hint)]
}

/** Names variables, but never their values. */
function compareSettings({ env, ownEnv }: InspectedContainer, { name, spec }: Service): PlanFinding[] {
  const planned = listIn(spec, 'Env').map(textOf)
  const variables = [
    ...planned.filter((each) => !env.includes(each)),
    ...ownEnv.filter((each) => !planned.includes(each)),
  ].flatMap((each) => /^[^=]+(?==)/.exec(each)?.[0] ?? [])
  const warn = (names: readonly string[], message: string, hint: string) =>
    names.length === 0
      ? []
      : [finding('warning', 'plan.projectDiffers', `${message} ${formatList([...new Set(names)])}.`, hint)]
  return [
    ...warn(
      variables,
      `${name} will get different values for`,
      'Check the variables and env files. The project may have been started with other values.',
    ),
  ]
}

/** A task cannot join a bridge network, and Compose cannot remove one that is in use. */
async function findSharedNetworks({ name }: InspectedProject, { engine, signal }: Context) {
  const [containers, bridges] = await Promise.all([
    listNodeContainers(engine, signal),
    listRawNetworks(engine, signal, { filters: { driver: ['bridge'], type: ['custom'] } }),
  ])
  return bridges.flatMap((bridge) => {
    const network = textOf(getPath(bridge, 'Name'))
    const users = containers.filter(({ networks }) => networks.includes(network))
    const others = users.filter(({ project }) => project !== name).map((each) => each.name)
    if (others.length === 0 || others.length === users.length) return []
    return finding(
      'error',
      'plan.projectNetwork',
      `${name} shares the bridge network ${network} with ${formatList(others)}, which a stack could not reach.`,
      `Create an attachable overlay network under Networks. Use it instead of ${network} in both projects, as an external network, and run “docker compose up -d” for each. Then convert ${name} again.`,
    )
  })
}
