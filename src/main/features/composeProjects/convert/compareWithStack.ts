// Checks that a planned stack would continue a Compose project: with its data, images, variables and ports.
import { suggestPin } from '#shared/swarm/nodeIdentity.ts'
import { isDeepStrictEqual } from 'node:util'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { isCheckDisabled } from '#shared/network/siteCheckUrls.ts'
import { readPorts } from '#shared/services/serviceSettings.ts'
import { isCacheTarget, isMarked, isSystemPath } from '#shared/storage/classifyMount.ts'
import { cleanPath, cleanSource, isHostPath } from '#shared/storage/hostPaths.ts'
import { getPath, textOf } from '#shared/util/json.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { formatList } from '#core/actions/previewText.ts'
import { unescapeTemplate } from '#core/compose/swarmTemplates.ts'
import { inspectRawVolume } from '#core/docker/api/volumes.ts'
import type { Engine } from '#core/docker/engine.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import { readListeners } from '#core/hosts/containerListeners.ts'
import type { Host } from '#core/hosts/host.ts'
import { searchVolume } from '../../preflight/index.ts'
import { findEligibleNodes } from '../../services/index.ts'
import { findLocalMounts, type DesiredService } from '../../stacks/index.ts'
import { checkLocalNetworks } from './checkLocalNetworks.ts'
import { checkTrustedProxies, type OverlaySubnets } from './checkTrustedProxies.ts'
import { compareProjectPorts } from './comparePorts.ts'
import { finding, refuseProject } from './finding.ts'
import { readImage, type InspectedContainer, type InspectedProject } from './inspectProject.ts'
import { checkRelayImage } from './relayImage.ts'

interface Context extends OverlaySubnets {
  readonly host: Host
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
  const findings = [
    ...(await checkLocalNetworks(project, context)),
    ...compareProjectPorts(project.containers, services),
    ...(await checkRelayImage(services, context.engine, context.signal)),
  ]
  for (const container of project.containers) {
    if (container.unsupportedNeeds.length > 0)
      findings.push(refuseProject(container.name, container.unsupportedNeeds))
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
      ...checkHealth(container, service),
      ...(await checkListeners(container, service, context)),
      ...checkTrustedProxies(container, service, services, context),
      ...checkTraefikNetwork(service),
    ]
    findings.push(...own.map((each) => ({ ...each, item: service.name })))
  }
  if (project.containers.every(({ state }) => state !== 'running' && state !== 'restarting'))
    findings.push(
      finding('note', 'plan.projectDiffers', `${project.name} is stopped, but the stack will start.`, ''),
    )
  // The replicas of a service have the same findings.
  return [...new Map(findings.map((each) => [each.message, each])).values()]
}

async function compareMounts(container: InspectedContainer, { key, name, spec }: Service, context: Context) {
  const { node, nodes } = context
  const findings: PlanFinding[] = []
  const refuse = (message: string, hint: string) =>
    findings.push(finding('error', 'plan.projectData', message, hint))
  const planned = new Map(
    spec.TaskTemplate?.ContainerSpec?.Mounts?.map(({ Source, Target }) => [
      cleanPath(Target ?? ''),
      cleanSource(Source ?? ''),
    ]),
  )
  for (const mount of container.mounts) {
    const { source, target, isWritable, isAnonymous } = mount
    if (!isWritable || planned.get(cleanPath(target)) === cleanSource(source)) continue
    if (isMarked(spec.Labels ?? {}, 'disposable', target)) continue
    const discard = `If the data does not matter, add swarmdeck.data.disposable=${target} under deploy.labels.`
    const volume = `${key}${target.replaceAll(/\W+/g, '-')}`
    const lost = `${name} would start without its data in ${target}`
    if (isHostPath(source)) {
      if (!isSystemPath(source))
        refuse(`${lost}, which is the folder ${source}.`, `Mount ${source} there. ${discard}`)
    } else if (!isAnonymous || (await hasData(container, mount, context)))
      refuse(
        `${lost}, which is ${isAnonymous ? 'an anonymous volume' : `the volume ${source}`}.`,
        `Mount “${volume}:${target}”, and add “${volume}: { external: true, name: ${source} }” to the top-level volumes. ${discard}`,
      )
  }
  const local = findLocalMounts(spec, undefined).map(({ source }) => source)
  const usesLocalData = container.mounts.some(({ source }) => local.includes(source))
  if (usesLocalData && findEligibleNodes(name, spec, nodes).some(({ id }) => id !== node.id))
    refuse(
      `${name} could start on another node, but its data is on ${node.hostname}.`,
      `Add ${suggestPin(node, nodes)} under deploy.placement.constraints.`,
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
  return (await searchVolume(engine, { id, since, targets }, target, signal)) !== null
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

/** Names the settings, but never their values. */
function compareSettings(
  { name: container, env, ownEnv, command, entrypoint }: InspectedContainer,
  { name, spec }: Service,
) {
  const { Env, Command, Args } = spec.TaskTemplate?.ContainerSpec ?? {}
  const planned = (Env ?? []).map(unescapeTemplate)
  const variables = [
    ...planned.filter((each) => !env.includes(each)),
    ...ownEnv.filter((each) => !planned.includes(each)),
  ]
  const differs = (words: readonly string[], running: readonly string[]) =>
    words.length > 0 && !isDeepStrictEqual(words, running)
  const names = new Set([
    ...variables.flatMap((each) => /^[^=]+(?==)/.exec(each)?.[0] ?? []),
    ...(differs(Command ?? [], entrypoint.length > 0 ? entrypoint : ['']) ? ['its entrypoint'] : []),
    ...(differs(Args ?? [], command) ? ['its command'] : []),
  ])
  if (names.size === 0) return []
  const message = `${name} would get other values for ${formatList([...names])} than it runs with now.`
  const hint = `Use the values that “docker inspect ${container}” shows. You can change them after the conversion.`
  return [finding('error', 'plan.projectDiffers', message, hint)]
}

/** Compose tolerates an unhealthy or crashing container. In a stack, it would fail the deploy. */
function checkHealth({ name, state, health, lastExitCode }: InspectedContainer, { spec }: Service) {
  const refuse = (message: string, hint: string) => [finding('error', 'plan.projectHealth', message, hint)]
  if (spec.Mode?.Replicated?.Replicas === 0) return []
  if (state === 'restarting' && lastExitCode !== 0)
    return refuse(
      `${name} keeps exiting with code ${lastExitCode}.`,
      `Fix it, or run “docker stop ${name}”. Then convert the project again.`,
    )
  const [test] = spec.TaskTemplate?.ContainerSpec?.Healthcheck?.Test ?? []
  if (health === null || health === 'healthy' || test === 'NONE') return []
  return refuse(
    `${name} ${health === 'starting' ? 'has not passed its health check yet' : 'is unhealthy'}, and Swarm stops unhealthy tasks.`,
    'Wait until it is healthy, or set “healthcheck: { disable: true }”.',
  )
}

/** A task's hostname resolves to its overlay address, but a published port leads to another of its interfaces. */
async function checkListeners(
  { id, name }: InspectedContainer,
  { spec }: Service,
  { host, signal }: Context,
) {
  const targets = readPorts(spec).flatMap(({ protocol, target }) => (protocol === 'tcp' ? target : []))
  if (targets.length === 0 || isCheckDisabled({ name, labels: spec.Labels ?? {} })) return []
  const ports = ((await readListeners(host, id, signal)) ?? []).flatMap(
    ({ port, address, hasSeveralAddresses }) =>
      targets.includes(port) && address !== undefined && !hasSeveralAddresses ? String(port) : [],
  )
  if (ports.length === 0) return []
  const message = `${name} listens on port ${formatList(ports)} only at its container’s address, so a stack’s published port would not reach it.`
  const hint =
    'In the Compose file, make it listen on 0.0.0.0 (for Next.js, set HOSTNAME=0.0.0.0). Run “docker compose up -d”, then convert the project again.'
  return [finding('error', 'plan.projectListener', message, hint)]
}

function checkTraefikNetwork({ name, spec }: Service) {
  const label = 'traefik.docker.network'
  const selected = spec.TaskTemplate?.ContainerSpec?.Labels?.[label] ?? ''
  const networks = (spec.TaskTemplate?.Networks ?? []).map((each) => each.Target ?? '')
  if (selected === '' || networks.includes(selected)) return []
  const message = `The label ${label} of ${name} names ${selected}, but the service is on ${formatList(networks)}.`
  const hint =
    'Set the label to the network that the service shares with Traefik. Otherwise, Traefik picks any of them.'
  return [finding(networks.length > 1 ? 'warning' : 'note', 'plan.routeNetwork', message, hint)]
}
