// The steps that build a plan's images and copy them to the nodes. They change no service.
import { isPinnedImage, parseBuiltImage } from '#shared/apps/localImages.ts'
import { AppError } from '#shared/errors.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Step } from '#core/actions/steps.ts'
import { streamOutput } from '#core/actions/streamOutput.ts'
import { tagImage } from '#core/docker/api/images.ts'
import { repositoryOf } from '#core/images/repoDigests.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import {
  buildDockerfile,
  buildOnNode,
  copyImage,
  detectShell,
  readDockerfile,
  type BuildFunction,
} from '../../images/index.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import {
  describeLostTasks,
  listEligibleNodes,
  locateImages,
  readNodeImages,
  type LocatedImage,
  type NamedSpec,
} from './locateImages.ts'
import { withPrefix } from './nameBuilds.ts'
import { withPlannedInput } from './plannedInputs.ts'
import type { ImageWork, PlannedBuild } from './imageWork.ts'

/** Nothing is copied unless every build succeeds. See `createCopyStep` for `isProbed`. */
export function createImageSteps(
  { images, services }: { readonly images?: ImageWork; readonly services: readonly DesiredService[] },
  tools: ActionTools,
  isProbed?: (service: NamedSpec) => boolean,
): Step[] {
  const builds = (images?.builds ?? []).map((build, _, all) => createBuildStep(build, all.length > 1, tools))
  if (services.every(({ spec }) => parseBuiltImage(imageOf(spec)) === null)) return builds
  const needs = builds.flatMap(({ id }) => id ?? [])
  return [...builds, { ...createCopyStep(services, tools, isProbed), needs, facts: { isBuild: true } }]
}

function createBuildStep(planned: PlannedBuild, isOneOfSeveral: boolean, tools: ActionTools): Step {
  const { image, settings, node, pullsBases, labels } = planned
  const services = formatList(planned.services)
  const prefix = isOneOfSeveral ? `${planned.services[0]}: ` : ''
  let sentBytes: number | undefined
  const build: BuildFunction = (engine, tag, log, signal) =>
    withPlannedInput(planned, signal, async (input, secrets) => {
      const { target, args, hidden, pull = false, noCache } = settings
      const options = {
        ...input,
        target,
        args,
        hidden,
        labels,
        noCache,
        image: tag,
        secrets,
        cacheKey: `${repositoryOf(image)}:${planned.services[0]}`,
        advise: (text: string) => tools.addAdvice?.({ text, isImmediate: true }),
        onSent: (bytes: number) => void (sentBytes = (sentBytes ?? 0) + bytes),
        node: node.hostname,
        pull: pull || pullsBases,
      }
      const text = await readDockerfile(input.context, input.dockerfile)
      await buildDockerfile(engine, text, options, tools.buildLogins, (line) => log(prefix + line), signal)
    })
  return {
    id: image,
    title: `Build ${services} on ${node.hostname}`,
    facts: { isBuild: true, build: { services: [...planned.services], node: node.hostname } },
    needs: [],
    abortsAllOnError: true,
    async *run(steps, stop) {
      try {
        const isPushed = parseBuiltImage(image) === null
        const login = isPushed ? await tools.logins(image) : null
        const nodes = steps.state().nodes.values()
        yield* buildOnNode({ nodeId: node.id, nodes, image, login, build }, tools, stop)
        const { simulated } = await tools.nodeHost(node.id, stop)
        const detail = simulated ? 'Simulated' : isPushed ? 'Built and pushed' : 'Built'
        return { state: 'done', detail, facts: { sentBytes } }
      } catch (error) {
        if (stop.aborted) return { state: 'stopped' }
        throw withPrefix(error, `The build of ${services} failed.`)
      }
    },
  }
}

/** @param isProbed true if the next plan needs to know whether the service's image has a shell */
export const createCopyStep = (
  services: ReadonlyArray<Pick<DesiredService, 'name' | 'spec' | 'image'>>,
  tools: ActionTools,
  isProbed: (service: NamedSpec) => boolean = () => false,
): Step => ({
  title: 'Copy the images to the nodes',
  async *run(steps, stop) {
    try {
      const nodes = await listNodes(await steps.engine(stop), stop)
      const [copiedTo, skipped] = [new Set<string>(), new Set<string>()]
      for (const located of locateImages(services, nodes, await readNodeImages(nodes, tools, stop))) {
        if (located.services.some(isProbed)) startProbe(located, tools, stop).catch(() => {})
        const tag = services.find((each) => located.services.includes(each))?.image ?? ''
        const { received, missing } = yield* streamOutput((log) =>
          distribute(located, tag, { tools, steps, log }, stop),
        )
        const lost = missing.length > 0 && describeLostTasks(located, await tools.clusterState(stop), missing)
        if (lost) throw new AppError('image.unresolved', lost.message, { hint: lost.hint })
        for (const each of missing) skipped.add(each)
        for (const { hostname } of received) copiedTo.add(hostname)
      }
      const detail = skipped.size === 0 ? '' : `Skipped ${formatList([...skipped])}`
      return { state: 'done', detail, facts: { copiedTo: [...copiedTo] } }
    } catch (error) {
      if (stop.aborted) return { state: 'stopped' }
      throw error
    }
  },
})

async function startProbe({ image, holders }: LocatedImage, tools: ActionTools, signal: AbortSignal) {
  const host = holders[0] && (await tools.nodeHost(holders[0].id, signal))
  if (host && !host.simulated) await detectShell(await host.engine(signal), image, signal)
}

/** Throws if the nodes that did not get the image leave a service without a node. */
async function distribute(
  { image, label, services, holders, untagged, targets, skipped }: LocatedImage,
  tag: string,
  {
    tools,
    steps,
    log,
  }: { readonly tools: ActionTools; readonly steps: StepTools; readonly log: (line: string) => void },
  signal: AbortSignal,
) {
  const { nodeIds, missing } = await copyImage(
    { image, from: holders, nodes: targets, label, log },
    tools,
    (each) => steps.engine(each),
    signal,
  )
  const received = targets.filter(({ id }) => nodeIds.has(id))
  // With the tag, a later plan recognizes the build even if its build node is gone.
  for (const { id } of isPinnedImage(tag) ? [] : [...received, ...untagged])
    await tagImage(await (await tools.nodeHost(id, signal)).engine(signal), image, signal, {
      repo: tag,
      about: `image ${image}`,
    })
  const ready = [...holders, ...received]
  const stranded = services.find(
    (service) =>
      listEligibleNodes([service], ready).length === 0 && listEligibleNodes([service], targets).length > 0,
  )
  if (stranded === undefined) return { received, missing: [...missing, ...skipped] }
  throw new AppError(
    'image.unresolved',
    `The image of ${stranded.name} could not be copied to ${formatList(missing)}.`,
    {
      hint: 'No other node can run the service. Fix the cause, and deploy again.',
    },
  )
}
