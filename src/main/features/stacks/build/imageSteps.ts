// The steps that build a plan's images and copy them to the nodes. They change no service.
import { randomUUID } from 'node:crypto'
import { parseBuiltImage } from '../../../../shared/apps/localImages.ts'
import { AppError } from '../../../../shared/errors.ts'
import { runWithTimeout } from '../../../../shared/util/withTimeout.ts'
import type { StepTools } from '../../../core/actions/acceptedAction.ts'
import type { ActionTools } from '../../../core/actions/actionTools.ts'
import { formatList } from '../../../core/actions/previewText.ts'
import type { Step } from '../../../core/actions/steps.ts'
import { streamOutput } from '../../../core/actions/streamOutput.ts'
import { imageOf } from '../../../core/compose/convert/updateSpec.ts'
import { tagImage } from '../../../core/docker/api/images.ts'
import type { Host } from '../../../core/hosts/host.ts'
import { repositoryOf } from '../../../core/images/repoDigests.ts'
import { formatTimeout } from '../../../core/jobs/timeouts.ts'
import {
  buildDockerfile,
  checkRegistry,
  copyImage,
  isDesktopVm,
  pushToRegistry,
  pushToSwarmdeck,
  readDockerfile,
  setImageLabel,
} from '../../images/index.ts'
import type { DesiredService, PendingPlan } from '../plan/pendingPlans.ts'
import { hashBuild, withContexts } from './buildContexts.ts'
import {
  describeLostTasks,
  listBuiltImages,
  listEligibleNodes,
  locateImages,
  readNodeImages,
  type LocatedImage,
} from './locateImages.ts'
import { withPrefix } from './nameBuilds.ts'
import type { PlannedBuild } from './planBuiltImages.ts'

const BUILD_TIMEOUT_MS = 60 * 60_000

/** Nothing is copied unless every build succeeds. */
export function createImageSteps({ images, services }: PendingPlan, tools: ActionTools): Step[] {
  const builds = (images?.builds ?? []).map((build, _, all) => createBuildStep(build, all.length > 1, tools))
  if (services.every(({ spec }) => parseBuiltImage(imageOf(spec)) === null)) return builds
  return [...builds, { ...createCopyStep(services, tools), needs: builds.flatMap(({ id }) => id ?? []) }]
}

function createBuildStep(build: PlannedBuild, isOneOfSeveral: boolean, tools: ActionTools): Step {
  const { image, node } = build
  const services = formatList(build.services)
  const prefix = isOneOfSeveral ? `${build.services[0]}: ` : ''
  const timeoutError = (): never => {
    throw new AppError('timeout', `It took longer than ${formatTimeout(BUILD_TIMEOUT_MS)}.`)
  }
  return {
    id: image,
    title: `Build ${services} on ${node.hostname}`,
    needs: [],
    abortsAllOnError: true,
    async *run(_, stop) {
      try {
        const host = await tools.nodeHost(node.id, stop)
        const isPushed = parseBuiltImage(image) === null
        const login = isPushed ? await tools.logins(image) : null
        await checkRegistry(await host.engine(stop), image, login, stop)
        yield* streamOutput((log) =>
          runWithTimeout(
            stop,
            BUILD_TIMEOUT_MS,
            (signal) => buildImage(build, host, tools, (line) => log(prefix + line), signal),
            timeoutError,
          ),
        )
        if (isPushed) yield* pushToRegistry(await host.engine(stop), image, login, stop)
        return { state: 'done', detail: isPushed ? 'Built and pushed' : 'Built' }
      } catch (error) {
        if (stop.aborted) return { state: 'stopped' }
        throw withPrefix(error, `The build of ${services} failed.`)
      }
    },
  }
}

/** Tags the image last, because a plan treats any image with that tag as a finished build. */
async function buildImage(
  { image, hash, settings, origin, node, pullsBases, labels }: PlannedBuild,
  host: Host,
  tools: ActionTools,
  log: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const engine = await host.engine(signal)
  // This tag also keeps the image in the containerd store after a rebuild has taken its name.
  const uniqueTag = `${image}-${randomUUID().slice(0, 8)}`
  await withContexts(origin, signal, async (read, readSecrets) => {
    const input = await read(settings)
    const { target, args, hidden } = settings
    const options = {
      ...input,
      target,
      args,
      hidden,
      labels,
      image: uniqueTag,
      secrets: await readSecrets(settings),
      node: node.hostname,
      pull: pullsBases,
    }
    const text = await readDockerfile(input.context, input.dockerfile)
    await buildDockerfile(engine, text, options, tools.buildLogins, log, signal)
    if ((await hashBuild(settings, await read(settings), signal)).hash !== hash)
      throw new AppError('build.failed', 'Its files changed after the plan was made.', {
        hint: 'Try again. If a program keeps writing to the build context, add those files to .dockerignore.',
      })
  })
  await ensureDigest(host, uniqueTag, tools, log, signal)
  await tagImage(engine, uniqueTag, signal, { repo: image, about: `image ${image}` })
}

/**
 * The classic image store has a digest only after a push. With only a tag, Docker would first try to pull the image
 * from the tunnel's port, which any user of the node can open. The virtual machine of a desktop has no such users.
 */
export async function ensureDigest(
  host: Host,
  tag: string,
  tools: ActionTools,
  log: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const built = (await listBuiltImages(await host.engine(signal), signal)).find(({ names }) =>
    names.includes(tag),
  )
  if (built?.names.every((name) => !name.startsWith(`${repositoryOf(tag)}@`)) !== true) return
  if (await isDesktopVm(host, tools, signal)) return
  await pushToSwarmdeck(host, tag, new Set(), { registry: await tools.imageRegistry(), log }, signal)
}

export const createCopyStep = (
  services: ReadonlyArray<Pick<DesiredService, 'name' | 'spec' | 'image'>>,
  tools: ActionTools,
): Step => ({
  title: 'Copy the images to the nodes',
  async *run(steps, stop) {
    try {
      const nodes = [...(await tools.clusterState(stop)).nodes.values()]
      const skipped = new Set<string>()
      for (const located of locateImages(services, nodes, await readNodeImages(nodes, tools, stop))) {
        const tag = services.find((each) => located.services.includes(each))?.image ?? ''
        const missing = yield* streamOutput((log) => distribute(located, tag, { tools, steps, log }, stop))
        // This also refreshes the cached state, from which the next plan reads the new labels.
        const lost = describeLostTasks(located, await tools.clusterState(stop), missing)
        if (lost !== null) throw new AppError('image.unresolved', lost.message, { hint: lost.hint })
        for (const each of missing) skipped.add(each)
      }
      return { state: 'done', detail: skipped.size === 0 ? '' : `Skipped ${formatList([...skipped])}` }
    } catch (error) {
      if (stop.aborted) return { state: 'stopped' }
      throw error
    }
  },
})

/** Returns the nodes that did not get the image. Throws if that leaves a service without a node. */
async function distribute(
  { image, label, services, holders, untagged, targets, skipped }: LocatedImage,
  tag: string,
  {
    tools,
    steps,
    log,
  }: { readonly tools: ActionTools; readonly steps: StepTools; readonly log: (line: string) => void },
  signal: AbortSignal,
): Promise<readonly string[]> {
  const manager = (each: AbortSignal) => steps.engine(each)
  for (const node of holders)
    if (!(label in node.labels)) await setImageLabel(manager, node, label, true, signal)
  const { nodeIds, missing } = await copyImage(
    { image, from: holders, nodes: targets, label, log },
    tools,
    manager,
    signal,
  )
  // With the tag, a later plan recognizes the build even if its build node is gone.
  for (const id of tag.includes('@') ? [] : [...nodeIds, ...untagged.map((node) => node.id)])
    await tagImage(await (await tools.nodeHost(id, signal)).engine(signal), image, signal, {
      repo: tag,
      about: `image ${image}`,
    })
  const ready = [...holders, ...targets.filter(({ id }) => nodeIds.has(id))]
  const stranded = services.find(
    (service) =>
      listEligibleNodes([service], ready).length === 0 && listEligibleNodes([service], targets).length > 0,
  )
  if (stranded === undefined) return [...missing, ...skipped]
  throw new AppError(
    'image.unresolved',
    `The image of ${stranded.name} could not be copied to ${formatList(missing)}.`,
    {
      hint: 'No other node can run the service. Fix the cause, and deploy again.',
    },
  )
}
