// Builds a commit's image on one node, then pushes it to a registry or copies it to the other nodes.
import { AppError } from '../../../shared/errors.ts'
import { relayService, swarmRegistry } from '../../../shared/apps/swarmRegistry.ts'
import type { Step } from '../../core/actions/steps.ts'
import { buildFrom } from '../images/index.ts'
import { whileSpeaking } from '../../core/actions/whileSpeaking.ts'
import { versionLabels } from './appSpec.ts'
import { refuseForgotten, secretsFor } from './buildSecrets.ts'
import { imageMeans, type ImageMeans } from './imageMeans.ts'
import { sentFor } from './lookAtSource.ts'
import type { DeployPlan } from './planDeploy.ts'
import { checkRegistry, pushToRegistry, shippedInWords, shipOverLinks, type Shipped } from './shipImage.ts'
import type { AppTools } from './tools.ts'

export interface BuiltVersion {
  /** Referenced by digest. */
  readonly image: string
  readonly means: ImageMeans
  /** Null if the nodes pull the image from a registry. */
  readonly shipped: Shipped | null
}

export interface BuildOfVersion {
  readonly steps: readonly Step[]
  /** Call only after the steps have run. */
  readonly built: () => BuiltVersion
}

/**
 * Throws `input.invalid` if the cached build context has expired or a build secret is missing, and
 * `ssh.forwardRefused` if the image cannot be copied to the nodes.
 * @param registryAuth the X-Registry-Auth header for the image's registry
 */
export async function buildVersion(
  {
    action,
    known,
    registry,
    builder: { node: builder },
    others,
    image: tag,
    target,
    env,
    buildArgs,
    keptSecrets,
  }: DeployPlan,
  login: string | null,
  tools: AppTools,
  signal: AbortSignal,
): Promise<BuildOfVersion> {
  const { app, dockerfile } = action
  const commit = action.commit.slice(0, 12)
  const context = await sentFor(tools.context(action.context), dockerfile)
  const { secrets, missing } = secretsFor({
    dockerfile,
    given: action.buildSecrets,
    kept: keptSecrets,
  })
  refuseForgotten(missing, known?.buildSecrets ?? [])
  const unread = Object.keys(env).filter((name) => !(name in buildArgs))
  let image = ''
  let means: ImageMeans = { hasShell: false, hasCheck: false }
  let shipped: Shipped | null = null
  const built = (): BuiltVersion => ({ image, means, shipped })
  const title = `Build ${app} on ${builder.hostname}`
  const done = { state: 'done', detail: `Built commit ${commit}` } as const

  if (registry === swarmRegistry && login === null)
    throw new AppError(
      'registry.unreachable',
      'Could not read the swarm registry’s credentials from any node.',
      {
        hint: `Check that ${relayService} is running and that Swarmdeck is connected to the nodes.`,
      },
    )
  const way = registry === '' ? await tools.nodeHost(builder.id, signal) : null
  if (way !== null && way.listen === undefined)
    throw new AppError('ssh.forwardRefused', `Cannot copy images to the nodes through ${way.address}.`, {
      hint: 'Connect to this swarm over SSH, or use a registry. Nodes in a demo swarm or behind a TLS endpoint cannot connect back to Swarmdeck.',
    })
  const build: Step = {
    title,
    async *take(_, ending) {
      const on = await (await tools.nodeHost(builder.id, ending)).engine(ending)
      if (registry !== '') await checkRegistry(on, tag, login, ending)
      yield* whileSpeaking((say) => {
        const own = { context, dockerfile: 'Dockerfile', target, args: buildArgs, image: tag, secrets }
        const what = { ...own, node: builder.hostname }
        return buildFrom(on, dockerfile, what, tools.logins, say, ending).catch((error: unknown) => {
          throw withUnread(error, unread)
        })
      })
      means = await imageMeans(on, tag, ending)
      return done
    },
  }
  const push: Step = {
    title: `Push the image to ${registry === swarmRegistry ? 'the swarm’s registry' : registry}`,
    async *take(_, ending) {
      const on = await (await tools.nodeHost(builder.id, ending)).engine(ending)
      image = yield* pushToRegistry(on, tag, login, ending)
      return { state: 'done', detail: `Pushed as ${image.split('@')[1] ?? image}` }
    },
  }
  const ship: Step = {
    title: others.length === 0 ? 'Pin the image by digest' : `Copy the image to ${others.length + 1} nodes`,
    async *take(around, ending) {
      const shipment = { image: tag, builder, nodes: others, label: versionLabels(app, commit) }
      shipped = yield* shipOverLinks(shipment, tools, (each) => around.engine(each), ending)
      ;({ image } = shipped)
      return { state: 'done', detail: shippedInWords(shipped) }
    },
  }
  return { steps: [build, registry === '' ? ship : push], built }
}

/**
 * Adds a hint if a build error mentions a variable that is only set at runtime.
 * @param names the variables that were not passed to the build
 */
export function withUnread(error: unknown, names: readonly string[]): unknown {
  if (!(error instanceof AppError) || error.code !== 'build.failed') return error
  const said = `${error.message} ${error.hint}`
  const name = names.find((each) => /^\w{4,}$/.test(each) && new RegExp(String.raw`\b${each}\b`).test(said))
  return name === undefined
    ? error
    : AppError.fromData({
        ...error.toData(),
        hint: `${name} is not passed to the build. If the build needs it, add “ARG ${name}” to the Dockerfile above the failing step. ${error.hint}`,
      })
}
