// Copies the built image of an app or stack to nodes that lost it or joined the swarm later. This applies only to
// images without a registry. The image comes from another node or from the registry embedded in Swarmdeck. If several
// Swarmdeck processes share a data folder, only the one that runs background jobs copies images.
import { appsOf } from '#shared/apps/appStateLabels.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { mayRunWhenStarted } from '#shared/swarm/constraintMatch.ts'
import { ownConstraints } from '#shared/swarm/dataPin.ts'
import { isImageConstraint } from '#shared/swarm/imageConstraint.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Log } from '#core/deps.ts'
import type { Engine } from '#core/docker/engine.ts'
import { isLocalImage, isPinnedImage, versionLabelKey, parseBuiltImage } from '#shared/apps/localImages.ts'
import { copyImage } from '../../images/index.ts'
import { readNodeImages } from '../../stacks/index.ts'

const COPY_TIMEOUT_MS = 30 * 60_000

export interface SyncImagesDeps {
  readonly tools: Pick<ActionTools, 'clusterState' | 'nodeHost' | 'imageRegistry' | 'unreachableNodes'>
  readonly readOnly: boolean
  /** Returns the Docker API client of a manager node. */
  readonly engine: (signal: AbortSignal) => Promise<Engine>
}

interface RequiredImage {
  readonly app: string
  readonly image: string
  readonly label: string
  /** Set for a stack's image, which goes only to the nodes that can run one of these services. */
  readonly users?: readonly Service[]
}

export async function syncImages(
  { readOnly, tools, engine }: SyncImagesDeps,
  log: Log,
  signal: AbortSignal,
): Promise<void> {
  if (readOnly) return
  const { services, nodes } = await tools.clusterState(signal)
  const requiredImages: RequiredImage[] = appsOf(services.values(), nodes.values()).flatMap(
    ({ name, current, versions, next }) =>
      [versions.find(({ image }) => image === current), next?.version].flatMap((version) =>
        version !== undefined && isLocalImage(version.image, name) && isPinnedImage(version.image)
          ? [{ app: name, image: version.image, label: versionLabelKey(name, version.commit) }]
          : [],
      ),
  )
  for (const [image, users] of Map.groupBy(services.values(), (each) => each.image)) {
    const built = parseBuiltImage(image)
    if (built?.isPinned) requiredImages.push({ app: users[0]?.name ?? '', image, label: built.label, users })
  }
  if (requiredImages.length === 0) return
  const unreachableNodeIds = tools.unreachableNodes()
  const reachable = [...nodes.values()].filter(({ id }) => !unreachableNodeIds.has(id))
  const found = await readNodeImages(reachable, tools, signal)
  const listed = reachable.flatMap((node) => {
    const list = found.get(node.id)
    return typeof list === 'object' ? { node, names: list.images.flatMap((each) => each.names) } : []
  })
  for (const { app, image, label, users } of requiredImages) {
    const nodesWithImage = listed.flatMap(({ node, names }) => (names.includes(image) ? node : []))
    // Copy only to nodes with the same OS and architecture, because the image runs on one platform.
    const [from] = nodesWithImage
    const isCompatible = (node: SwarmNode): boolean =>
      from === undefined
        ? node.labels[label] !== undefined
        : node.os === from.os && node.architecture === from.architecture
    const nodesWithoutImage = listed
      .map(({ node }) => node)
      .filter(
        (node) =>
          !nodesWithImage.includes(node) &&
          node.availability === 'active' &&
          isCompatible(node) &&
          (users?.some((service) => mayRun(service, node)) ?? true),
      )
    if (nodesWithoutImage.length === 0) continue
    const deadline = withTimeout(signal, COPY_TIMEOUT_MS)
    const { missing } = await copyImage(
      { image, from: nodesWithImage, nodes: nodesWithoutImage, label },
      tools,
      engine,
      deadline,
    )
    const names = formatList(nodesWithoutImage.map(({ hostname }) => hostname))
    log(missing.length === 0 ? 'info' : 'warn', 'Nodes were missing an app image', {
      app,
      nodes: names,
      missing: formatList(missing),
    })
  }
}

const mayRun = ({ constraints }: Service, node: SwarmNode): boolean =>
  mayRunWhenStarted(
    { constraints: ownConstraints(constraints).filter((each) => !isImageConstraint(each)) },
    node,
  )
