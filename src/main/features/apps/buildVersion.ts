// Makes the image of a commit: builds it on one node, and brings it to where the others can have it.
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
  /** By its digest. */
  readonly image: string
  readonly means: ImageMeans
  /** Null where nodes get it from a registry. */
  readonly shipped: Shipped | null
}

export interface BuildOfVersion {
  readonly steps: readonly Step[]
  /** Once the steps are taken. */
  readonly built: () => BuiltVersion
}

/**
 * @param login X-Registry-Auth for its registry
 * Errors: `input.invalid` where the held files are gone or a build secret is missing, `ssh.forwardRefused` where no image can reach the nodes.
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
      'The login of the swarm’s registry cannot be read from any node.',
      {
        hint: `Check that ${relayService} runs, and that Swarmdeck is connected to the nodes.`,
      },
    )
  const way = registry === '' ? await tools.nodeHost(builder.id, signal) : null
  if (way !== null && way.listen === undefined)
    throw new AppError(
      'ssh.forwardRefused',
      `Images cannot be brought to the nodes by way of ${way.address}.`,
      {
        hint: 'Connect to this swarm over SSH, or name a registry: a demo swarm and TLS endpoints have no way back to Swarmdeck.',
      },
    )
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
    title: `Push it to ${registry === swarmRegistry ? 'the swarm’s registry' : registry}`,
    async *take(_, ending) {
      const on = await (await tools.nodeHost(builder.id, ending)).engine(ending)
      image = yield* pushToRegistry(on, tag, login, ending)
      return { state: 'done', detail: `Pushed as ${image.split('@')[1] ?? image}` }
    },
  }
  const ship: Step = {
    title:
      others.length === 0 ? 'Name the image by its digest' : `Bring the image to ${others.length + 1} nodes`,
    async *take(around, ending) {
      const shipment = { image: tag, builder, nodes: others, label: versionLabels(app, commit) }
      shipped = yield* shipOverLinks(shipment, tools, (each) => around.engine(each), ending)
      ;({ image } = shipped)
      return { state: 'done', detail: shippedInWords(shipped) }
    },
  }
  return { steps: [build, registry === '' ? ship : push], built }
}

/** A build that fails for want of a variable that only the running app has. @param names of those that it was not given */
export function withUnread(error: unknown, names: readonly string[]): unknown {
  if (!(error instanceof AppError) || error.code !== 'build.failed') return error
  const said = `${error.message} ${error.hint}`
  const name = names.find((each) => /^\w{4,}$/.test(each) && new RegExp(String.raw`\b${each}\b`).test(said))
  return name === undefined
    ? error
    : AppError.fromData({
        ...error.toData(),
        hint: `The build is not given ${name}. If it needs it, add “ARG ${name}” to the Dockerfile, above that step. ${error.hint}`,
      })
}
