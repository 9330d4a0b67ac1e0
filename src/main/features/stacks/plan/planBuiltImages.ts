// Plans which of a stack's images must be built, and which must be copied to more nodes.
import { parseBuiltImage } from '#shared/apps/localImages.ts'
import { optionFix } from '#shared/fix.ts'
import { BUILD_NODE_CHOICE, readProjectRecord } from '#shared/compose/projectRecord.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { STACK_IMAGE_LABEL } from '#shared/util/dockerLabels.ts'
import type { Json } from '#shared/util/json.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { StackRequests } from '#core/compose/buildDeployRequests.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { buildNodeError, chooseBuildNode, hasSamePlatform } from '../../images/index.ts'
import type { PlanDeps, PlanOptions } from './createDeployPlan.ts'
import { lookUpImages } from '../model/lookUpImages.ts'
import { COPIES_LABEL, listHiddenCopies, warnAboutHiddenCopies } from '../build/hiddenCopies.ts'
import {
  describeLostTasks,
  listAllImages,
  listEligibleNodes,
  listLinkedNodes,
  locateImages,
  readNodeImages,
  withBuildConstraint,
  type LocatedImage,
  type NodeImages,
  type NamedSpec,
} from '../build/locateImages.ts'
import type { ImageBuild } from '../build/nameBuilds.ts'
import { isSameImage } from '../build/sameBuild.ts'
import type { PlannedBuild, ImageWork } from '../build/imageWork.ts'

interface BuiltImagesPlan extends ImageWork {
  /** The services with their built images' constraints. */
  readonly requests: StackRequests
  /** The cluster as it will be once the images are copied. */
  readonly state: ClusterState
  /** The nodes that listed their images. */
  readonly reachable: readonly SwarmNode[]
  readonly findings: readonly PlanFinding[]
}

/** Adds each built image to `deps.imageCache`, so that nothing looks for it in a registry. */
export async function planBuiltImages(
  requests: StackRequests,
  { builds = [], rebuild = false, source }: Pick<PlanOptions, 'builds' | 'rebuild' | 'source'>,
  deps: PlanDeps,
  signal: AbortSignal,
): Promise<BuiltImagesPlan> {
  const { engine, state, live, logins, imageCache } = deps
  const { services } = requests
  if (builds.length === 0 && services.every(({ spec }) => parseBuiltImage(imageOf(spec)) === null))
    return { requests, state, builds: [], needsCopies: false, reachable: [], findings: [] }

  const nodes = [...state.nodes.values()]
  const found = await (deps.nodeImages ?? readNodeImages(nodes, deps, signal))
  const deployed = new Map(
    live.services
      .filter(({ spec }) => parseBuiltImage(imageOf(spec)) !== null)
      .map(({ spec }) => [spec.Labels?.[STACK_IMAGE_LABEL] ?? '', imageOf(spec)]),
  )
  const located = locateImages(services, nodes, found, deployed)
  const pushed = builds.flatMap(({ image }) => (parseBuiltImage(image) === null ? image : []))
  const lookups = await lookUpImages(engine, pushed, logins, signal, imageCache)
  const isMissing = (image: string): boolean =>
    lookups.get(image)?.failure !== undefined ||
    located.some(({ requested, holders }) => requested === image && holders.length === 0)
  const buildOn = readProjectRecord(source)?.choices[BUILD_NODE_CHOICE]?.text?.trim() ?? ''
  // A mistyped name must not be stored, even if nothing needs a build now.
  const isKnown = buildOn === '' || nodes.some(({ id, hostname }) => [id, hostname].includes(buildOn))
  if (builds.length > 0 && !isKnown) throw buildNodeError(buildOn, 'is not in the swarm')
  const planned = builds
    .filter(({ image }) => rebuild || isMissing(image))
    .map((build) => {
      const users = services.filter(({ key }) => build.services.includes(key))
      const hashes = users.flatMap(({ spec }) =>
        listHiddenCopies(spec, build).flatMap(({ hash }) => hash ?? []),
      )
      const labels: PlannedBuild['labels'] =
        hashes.length === 0 ? {} : { [COPIES_LABEL]: [...new Set(hashes)].toSorted().join() }
      return { ...build, node: chooseNode(users, buildOn, state, found), pullsBases: rebuild, labels }
    })

  const existing = located.filter(({ requested }) => !planned.some(({ image }) => image === requested))
  for (const { requested, image } of [
    ...planned.map(({ image }) => ({ requested: image, image })),
    ...existing,
  ])
    imageCache.set(requested, { image, platforms: null, warning: null, login: null })
  const constrain = (spec: Json): Json =>
    withBuildConstraint(
      spec,
      existing.find(({ requested, holders }) => requested === imageOf(spec) && holders.length > 0)?.image ??
        '',
    )
  const hidden = services.flatMap((service) => {
    const build = builds.find((each) => each.services.includes(service.key))
    const spec = live.services.find(({ name }) => name === service.name)?.spec
    if (!build || !spec || isSameImage(imageOf(spec), imageCache.get(build.image)?.image ?? '')) return []
    const current = listAllImages(found).find(({ names }) => names.includes(imageOf(spec)))
    return warnAboutHiddenCopies(service, build, { spec, hashes: current?.labels[COPIES_LABEL] ?? '' })
  })
  const reused = builds.filter(
    ({ image, settings }) => (settings.pull || settings.noCache) && !rebuild && !isMissing(image),
  )
  const future = {
    ...state,
    nodes: new Map(nodes.map((node) => [node.id, withFutureLabels(node, existing)])),
  }
  return {
    requests: { ...requests, services: services.map((each) => ({ ...each, spec: constrain(each.spec) })) },
    state: future,
    reachable: nodes.filter(({ id }) => typeof found.get(id) === 'object'),
    builds: planned,
    needsCopies: existing.some(
      ({ label, holders, targets }) => targets.length > 0 || holders.some(({ labels }) => !(label in labels)),
    ),
    findings: [
      ...existing.flatMap((each) => findProblems(each, future)),
      ...hidden,
      ...reused.map(describeReuse),
    ],
  }
}

const describeReuse = ({ services, settings }: ImageBuild): PlanFinding => ({
  severity: 'note',
  code: 'plan.buildReused',
  message: `“${settings.pull ? 'pull' : 'no_cache'}” applies only to a new build, and the files of ${formatList(services)} are already built.`,
  hint: '',
  fixes: [optionFix('rebuild')],
  item: null,
  place: null,
})

/** Prefers a node that can run the services, so that the image has their platform. */
function chooseNode(
  services: readonly NamedSpec[],
  buildOn: string,
  { nodes, info }: ClusterState,
  found: NodeImages,
): SwarmNode {
  // Without metrics, the choice is the same each time, so a build finds the cache of the last one.
  const linked = listLinkedNodes(found)
  const criteria = { buildOn, builtOn: '', connected: info?.nodeId, metrics: [], linked }
  if (buildOn !== '') {
    const { node } = chooseBuildNode(nodes.values(), criteria)
    const [images, hosts] = [found.get(node.id), listEligibleNodes(services, [...nodes.values()])]
    if (typeof images === 'string') throw buildNodeError(node.hostname, `cannot be used (${images})`)
    if (hosts.length === 0 || hosts.some((each) => hasSamePlatform(each, node))) return node
    const names = formatList(services.map(({ name }) => name))
    throw buildNodeError(node.hostname, `runs ${node.os}/${node.architecture}, unlike the nodes of ${names}`)
  }
  const reachable = [...nodes.values()].filter(({ id }) => typeof found.get(id) === 'object')
  if (reachable[0] === undefined)
    throw new AppError('engine.conflict', 'Swarmdeck cannot reach a node that could build the images.', {
      hint: 'Check the connections to the nodes.',
    })
  const eligible = listEligibleNodes(services, reachable)
  return eligible.length > 0 ? chooseBuildNode(eligible, criteria).node : reachable[0]
}

function withFutureLabels(node: SwarmNode, images: readonly LocatedImage[]): SwarmNode {
  const added = images.filter(({ holders, targets }) => holders.includes(node) || targets.includes(node))
  return {
    ...node,
    labels: { ...node.labels, ...Object.fromEntries(added.map(({ label }) => [label, '1'])) },
  }
}

function findProblems(located: LocatedImage, state: ClusterState): PlanFinding[] {
  const { services, holders, skipped } = located
  const names = formatList(services.map(({ name }) => name))
  const subject = { item: services[0]?.name ?? null, place: null }
  if (holders.length === 0)
    return [
      {
        ...subject,
        severity: 'error',
        code: 'plan.buildMissing',
        message: `No node that Swarmdeck can reach has this build of ${names}.`,
        hint: 'Deploy the project from its folder or repository, at the version that you need. That builds the image again.',
      },
    ]
  if (skipped.length === 0) return []
  const lost = describeLostTasks(located, state, skipped)
  if (lost !== null) return [{ ...subject, ...lost, severity: 'error', code: 'plan.buildNotCopied' }]
  return [
    {
      ...subject,
      severity: 'warning',
      code: 'plan.buildNotCopied',
      message: `${names} will not run on ${formatList(skipped)}.`,
      hint: 'A node gets the image only if it has the same platform, and Swarmdeck can connect to it over SSH.',
    },
  ]
}
