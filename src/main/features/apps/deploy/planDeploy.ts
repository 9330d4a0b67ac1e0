// Resolves everything a deploy needs before the build starts. `previewDeploy` uses the same plan.
import { readAppAddress } from '#shared/apps/appAddress.ts'
import { readPreviewMark } from '#shared/apps/appPreviews.ts'
import { readAppRecord, type AppRecord } from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import { findBuildArgs, findStages, defaultStage, withArgs } from '#shared/apps/parseDockerfile.ts'
import { defaultDomain, defaultReplicas, volumesFor } from '#shared/apps/newAppDefaults.ts'
import type { AppData } from '#shared/model/apps/app.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { isDesktopNode } from '#shared/swarm/capabilities.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { readService } from '#core/state/read/rawService.ts'
import { findPortConflicts, listPublishedPorts } from '../../services/index.ts'
import { variablesOf, type AppResources, type DeployApp } from '../appSpec.ts'
import { findFreePort } from './freePort.ts'
import { resolveAppResources } from './resolveAppResources.ts'
import { folderOf } from '../build/inspectSource.ts'
import { inheritedLabels } from '../previewEnvironments/inheritedSettings.ts'
import { detectAppData } from '../detectors/persistentData.ts'
import { getDefaultRegistry } from '../registry/builtInRegistry.ts'
import type { AppTools } from '../appTools.ts'
import { chooseBuildNode, type Builder, hasSamePlatform, imageName } from '../../images/index.ts'
import { listLinkedNodes, readNodeImages } from '../../stacks/index.ts'

export interface DeployPlan {
  /** The deploy action, with defaults filled in for a new app. */
  readonly action: DeployApp
  readonly existing: Service | undefined
  /** The Dockerfile stage to build. Empty means the last stage. */
  readonly target: string
  /** All of the app's variables. `buildArgs` is the subset that the Dockerfile declares with ARG. */
  readonly env: Readonly<Record<string, string>>
  readonly buildArgs: Readonly<Record<string, string>>
  /**
   * Describes the data that a new app stores on disk. Null if the app stores no data or is already deployed.
   */
  readonly data: AppData | null
  /** Null for a new app. */
  readonly currentRecord: AppRecord | null
  readonly builder: Builder
  /** The nodes, other than the build node, that can run the built image. */
  readonly otherNodes: readonly SwarmNode[]
  /** The registry to push the image to. If empty, the image is copied to the nodes over SSH instead. */
  readonly registry: string
  /** The image to build, as `NAME:TAG`. */
  readonly image: string
  readonly resources: AppResources
  /** The labels that a preview environment inherits from its parent app. Empty for a regular app. */
  readonly labels: Readonly<Record<string, string>>
  /**
   * The saved build secrets. A preview environment inherits those of its parent app. A preview of a fork does
   * not.
   */
  readonly storedSecrets: Readonly<Record<string, string>>
}

/** Names the Dockerfile stage in a startup error, because the wrong stage may have been built. */
export function withStageHint(
  error: AppError,
  { action, target }: Pick<DeployPlan, 'action' | 'target'>,
): AppError {
  const stages = action.type === 'dockerfile' ? findStages(action.dockerfile) : []
  const builtStage = target || (stages.at(-1) ?? '')
  const others = stages.filter((name) => name !== '' && name !== builtStage)
  if (builtStage === '' || others.length === 0) return error
  return AppError.fromData({
    ...error.toData(),
    message: `${error.message.replace(/\.$/, '')}. The image was built from the Dockerfile stage ${builtStage}.`,
    hint: `${error.hint} You can choose another Dockerfile stage in the Build section: ${formatList(others)}.`,
  })
}

function assertPortAvailable(
  { app, publishedPort }: DeployApp,
  existing: Service | undefined,
  services: readonly Service[],
): void {
  if (publishedPort === undefined) return
  const field = 'publishedPort'
  if (existing !== undefined)
    throw new AppError(
      'input.invalid',
      `${app} already exists, so a deploy cannot change its published ports.`,
      {
        field,
        hint: 'Change the ports in the service’s settings.',
      },
    )
  const port = { service: app, port: `${publishedPort}/tcp`, host: false }
  const [portConflict] = findPortConflicts([port], listPublishedPorts([...services]))
  if (portConflict !== undefined)
    throw new AppError('engine.conflict', portConflict.message, { field, hint: 'Choose another port.' })
}

/**
 * @throws AppError `engine.conflict` if the name is taken by a service that is not an app, or any error from
 * `chooseBuildNode` or `resolveAppResources`
 */
export async function planDeploy(
  engine: Engine,
  input: DeployApp,
  tools: AppTools,
  signal: AbortSignal,
): Promise<DeployPlan> {
  const { app } = input
  const state = await tools.clusterState(signal)
  const services = [...state.services.values()]
  const existing = services.find(({ name }) => name === app)
  const currentRecord = existing === undefined ? null : readAppRecord(existing.labels)
  if (existing !== undefined && currentRecord === null)
    throw new AppError('engine.conflict', `A service named ${app} already exists and is not an app.`, {
      field: 'app',
      hint: 'Choose another name.',
    })
  const existingPreviewInfo = readPreviewMark(existing?.labels ?? {})
  if (input.preview !== undefined && existing !== undefined && existingPreviewInfo?.of !== input.preview.of)
    throw new AppError(
      'engine.conflict',
      `${app} already exists and is not a preview of ${input.preview.of}.`,
      {
        field: 'app',
      },
    )
  const previewInfo = input.preview ?? existingPreviewInfo
  const labels =
    input.preview === undefined
      ? {}
      : inheritedLabels(app, input.preview, getParentLabels(input.preview.of, services))
  assertPortAvailable(input, existing, services)
  const env =
    input.env ??
    (existing === undefined ? {} : variablesOf((await readService(engine, existing.id, signal)).Spec))
  const dockerfile = withArgs(input.dockerfile, input.type, Object.keys(env))
  const args = findBuildArgs(dockerfile)
  const folder = existing === undefined ? folderOf(tools.context(input.context)) : null
  const data = folder === null ? null : await detectAppData(folder, input)
  const defaultVolumes = volumesFor(app, data?.paths ?? [])
  const { volumes = defaultVolumes, replicas = defaultReplicas([...state.nodes.values()], volumes, data) } =
    input
  const fallbackDomain = input.publishedPort === undefined ? defaultDomain(app, services) : ''
  const domain = input.address === undefined ? (input.domain ?? fallbackDomain) : ''
  // Docker Desktop does not forward a port that Docker assigns (moby/moby#47835).
  const needsPort =
    existing === undefined &&
    domain === '' &&
    !input.address?.domains.length &&
    [...state.nodes.values()].some(isDesktopNode)
  const action = {
    ...input,
    dockerfile,
    ...(needsPort && { publishedPort: input.publishedPort ?? findFreePort(services) }),
    ...(existing === undefined ? { volumes, replicas, domain } : {}),
  }
  let builder = chooseBuilder(action, currentRecord, state, tools)
  // Without a selected node, an earlier build or metrics, only a request shows which workers are reachable.
  if (builder.reason === '') {
    const linked = listLinkedNodes(await readNodeImages([...state.nodes.values()], tools, signal))
    builder = chooseBuilder(action, currentRecord, state, tools, linked)
  }
  const { node } = builder
  const others = [...state.nodes.values()].filter(
    (each) => each !== node && each.state === 'ready' && each.availability === 'active',
  )
  const registry = (action.registry ?? currentRecord?.registry ?? '') || getDefaultRegistry(services, node)
  return {
    action,
    existing,
    target:
      input.target ??
      currentRecord?.target ??
      (existing === undefined ? defaultStage(findStages(dockerfile)) : ''),
    env,
    buildArgs: Object.fromEntries(Object.entries(env).filter(([name]) => args.includes(name))),
    data,
    labels,
    storedSecrets: {
      ...(previewInfo?.isFork === false && tools.buildSecrets.get(previewInfo.of)),
      ...tools.buildSecrets.get(app),
    },
    currentRecord,
    builder,
    otherNodes: others.filter((each) => hasSamePlatform(each, node)),
    registry,
    image: `${imageName(app, registry)}:${action.commit.slice(0, 12)}`,
    resources: await resolveAppResources(
      engine,
      state,
      { ...action, renewsRoute: existing !== undefined && readAppAddress(app, existing.labels) !== null },
      tools,
      node.hostname,
      signal,
    ),
  }
}

function getParentLabels(parent: string, services: readonly Service[]): Service['labels'] {
  const service = services.find(({ name }) => name === parent)
  if (service === undefined) throw new AppError('engine.notFound', `There is no app named ${parent}.`)
  return service.labels
}

const chooseBuilder = (
  { buildOn }: { readonly buildOn?: string | undefined },
  record: AppRecord | null,
  state: ClusterState,
  tools: Pick<AppTools, 'nodeMetrics'>,
  linked: readonly string[] = [],
) =>
  chooseBuildNode(state.nodes.values(), {
    buildOn: buildOn ?? record?.buildOn ?? '',
    builtOn: record?.builtOn ?? '',
    connected: state.info?.nodeId,
    metrics: tools.nodeMetrics(),
    linked,
  })
