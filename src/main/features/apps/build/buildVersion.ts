// Builds a commit's image on one node, then pushes it to a registry or copies it to the other nodes.
import { AppError } from '#shared/errors.ts'
import { relayService, swarmRegistry } from '#shared/apps/swarmRegistry.ts'
import { eligibleNodes } from '#shared/swarm/constraintMatch.ts'
import { isImageConstraint } from '#shared/swarm/imageConstraint.ts'
import type { Step } from '#core/actions/steps.ts'
import { tagImage } from '#core/docker/api/images.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import {
  buildDockerfile,
  buildOnNode,
  checkSwarmRegistry,
  copyImage,
  describeDistribution,
  toUniqueTag,
  type BuildFunction,
  type DistributionResult,
  detectImageCapabilities,
  type ImageCapabilities,
} from '../../images/index.ts'
import { streamOutput } from '#core/actions/streamOutput.ts'
import { assertSecretsSaved, resolveBuildSecrets } from './buildSecrets.ts'
import { prepareBuildContext } from './inspectSource.ts'
import type { DeployPlan } from '../deploy/planDeploy.ts'
import type { AppTools } from '../appTools.ts'
import { versionLabelKey } from '#shared/apps/localImages.ts'

export interface BuiltVersion {
  /** The image reference, pinned by digest or by a unique tag. */
  readonly image: string
  readonly capabilities: ImageCapabilities
  /** The result of copying the image to the nodes. Null if the nodes pull the image from a registry. */
  readonly shipped: DistributionResult | null
}

export interface VersionBuild {
  readonly steps: readonly Step[]
  /** Call only after the steps have run. */
  readonly built: () => BuiltVersion
}

/**
 * @param registryAuth the X-Registry-Auth header for the image's registry
 * @throws AppError `input.invalid` if the cached build context has expired or a build secret is missing
 * @throws AppError `ssh.forwardRefused` if the image cannot be copied to the nodes
 */
export async function buildVersion(
  {
    action,
    existing,
    currentRecord,
    registry,
    builder: { node: builder },
    otherNodes,
    image: tag,
    target,
    env,
    buildArgs,
    storedSecrets,
  }: DeployPlan,
  registryAuth: string | null,
  tools: AppTools,
  signal: AbortSignal,
): Promise<VersionBuild> {
  const { app, dockerfile } = action
  const commit = action.commit.slice(0, 12)
  const context = await prepareBuildContext(tools.context(action.context), dockerfile)
  const { secrets, missing } = resolveBuildSecrets({
    dockerfile,
    entered: action.buildSecrets,
    stored: storedSecrets,
  })
  assertSecretsSaved(missing, currentRecord?.buildSecrets ?? [])
  const runtimeOnlyVariables = Object.keys(env).filter((name) => !(name in buildArgs))
  let image = ''
  let capabilities: ImageCapabilities = { hasShell: false, hasCheck: false }
  let distributionResult: DistributionResult | null = null
  const built = (): BuiltVersion => ({ image, capabilities, shipped: distributionResult })

  if (registry === swarmRegistry && registryAuth === null)
    throw new AppError(
      'registry.unreachable',
      'Could not read the swarm registry’s credentials from any node.',
      {
        hint: `Check that ${relayService} is running and that Swarmdeck is connected to the nodes.`,
      },
    )
  if (registry === swarmRegistry) {
    const constraints = (existing?.constraints ?? []).filter((each) => !isImageConstraint(each))
    await checkSwarmRegistry([builder, ...eligibleNodes(otherNodes, constraints)], tools, signal)
  }
  const builderHost = registry === '' ? await tools.nodeHost(builder.id, signal) : null
  if (builderHost !== null && builderHost.listen === undefined)
    throw new AppError(
      'ssh.forwardRefused',
      `Cannot copy images to the nodes through ${builderHost.address}.`,
      {
        hint: 'Connect to this swarm over SSH, or use a registry. Nodes in a demo swarm or behind a TLS endpoint cannot connect back to Swarmdeck.',
      },
    )
  const build: BuildFunction = async (engine, uniqueTag, log, each) => {
    // A build of this commit by an earlier release has no other tag.
    await tagImage(engine, tag, each, { repo: toUniqueTag(tag), about: `image ${tag}` }).catch(
      (error: unknown) => {
        if (!isNotFound(error)) throw error
      },
    )
    const inputs = { context, dockerfile: 'Dockerfile', target, args: buildArgs, secrets }
    const options = { ...inputs, image: uniqueTag, node: builder.hostname, cacheKey: `app:${app}` }
    await buildDockerfile(engine, dockerfile, options, tools.logins, log, each).catch((error: unknown) => {
      throw withMissingArgHint(error, runtimeOnlyVariables)
    })
    capabilities = await detectImageCapabilities(engine, uniqueTag, each)
  }
  const buildStep: Step = {
    title: `Build ${app} on ${builder.hostname}`,
    async *run(_, stop) {
      image = yield* buildOnNode(
        { nodeId: builder.id, nodes: [builder, ...otherNodes], image: tag, login: registryAuth, build },
        tools,
        stop,
      )
      return { state: 'done', detail: `Built ${registry === '' ? '' : 'and pushed '}commit ${commit}` }
    },
  }
  const copyStep: Step = {
    title: otherNodes.length === 0 ? 'Pin the image' : `Copy the image to ${otherNodes.length + 1} nodes`,
    async *run(steps, stop) {
      const copy = { image, from: [builder], nodes: otherNodes, label: versionLabelKey(app, commit) }
      distributionResult = yield* streamOutput((log) =>
        copyImage({ ...copy, log }, tools, (each) => steps.engine(each), stop),
      )
      return { state: 'done', detail: describeDistribution(distributionResult) }
    },
  }
  return { steps: registry === '' ? [buildStep, copyStep] : [buildStep], built }
}

/**
 * Adds a hint if a build error mentions a variable that is only set at runtime.
 * @param names the variables that were not passed to the build
 */
export function withMissingArgHint(error: unknown, names: readonly string[]): unknown {
  if (!(error instanceof AppError) || error.code !== 'build.failed') return error
  const errorText = `${error.message} ${error.hint}`
  const name = names.find(
    (each) => /^\w{4,}$/.test(each) && new RegExp(String.raw`\b${each}\b`).test(errorText),
  )
  return name === undefined
    ? error
    : AppError.fromData({
        ...error.toData(),
        hint: `${name} is not passed to the build. If the build needs it, add “ARG ${name}” to the Dockerfile above the failing step. ${error.hint}`,
      })
}
