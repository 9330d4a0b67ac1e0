// Makes the image of a restored app available on the nodes. The image comes from the app's registry or from
// the backup, or it is rebuilt from the app's commit.
import { deployApp } from '#shared/actions/apps.ts'
import type { AppRecord } from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { eligibleNodes } from '#shared/swarm/constraintMatch.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import { streamOutput } from '#core/actions/streamOutput.ts'
import { pullImage } from '#core/images/pullImage.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { variablesOf, withRecord, withVersion } from '../appSpec.ts'
import type { AppTools } from '../appTools.ts'
import { toBuildFields } from '../autoDeploy/deployLatestCommit.ts'
import { planDeploy } from '../deploy/planDeploy.ts'
import { isLocalImage, localImageName, versionLabelKey } from '#shared/apps/localImages.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { chooseBuildNode, copyImage, ensureDigest, toUniqueTag } from '../../images/index.ts'

interface RestoredApp {
  readonly spec: RawSpec
  readonly record: AppRecord
  /** Loads the saved image on a node under the given tag. Null if the backup has no image. */
  readonly loadArchive: ((node: SwarmNode, tag: string) => Promise<void>) | null
}

/** Returns the spec with an image that the nodes can run. Throws AppError `git.*`, `build.failed` or `ssh.*`. */
export async function* restoreAppImage(
  { spec, record, loadArchive }: RestoredApp,
  tools: AppTools,
  steps: StepTools,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, RawSpec> {
  const app = spec.Name
  // Only an admin of all clusters can restore an app.
  tools.allowRepository(record.source.url)
  const { nodes, info } = steps.state()
  const criteria = {
    buildOn: '',
    builtOn: record.buildOn,
    connected: info?.nodeId,
    metrics: tools.nodeMetrics(),
  }
  const { node: builder } = chooseBuildNode(nodes.values(), criteria)
  const version = record.versions.find(({ image }) => image === imageOf(spec))
  // The user has set an image that Swarmdeck did not build, so there is nothing to restore.
  if (version === undefined) return spec
  if (!isLocalImage(version.image, app)) {
    yield { detail: 'Pulling the image' }
    try {
      await pullImage(
        await (await tools.nodeHost(builder.id, signal)).engine(signal),
        version.image,
        tools.logins,
        signal,
      )
      return spec
    } catch (error) {
      if (signal.aborted || !(error instanceof AppError)) throw error
      yield { detail: error.message, log: [error.message] }
    }
  }
  const tag = `${localImageName(app)}:${version.commit}`
  // Only the current version's image is restored. Drop the other versions from the history, so that the user
  // cannot roll back to a missing image.
  const withImage = (image: string): RawSpec =>
    withRecord(withVersion(spec, app, { ...version, image }), {
      ...record,
      versions: [{ ...version, image }],
    })
  if (loadArchive !== null) {
    yield { detail: `Loading the image on ${builder.hostname}` }
    try {
      const loaded = toUniqueTag(tag)
      await loadArchive(builder, loaded)
      const image = yield* ensureDigest(
        await tools.nodeHost(builder.id, signal),
        loaded,
        nodes.values(),
        tools,
        signal,
      )
      const others = eligibleNodes(nodes.values(), [
        `node.id!=${builder.id}`,
        `node.platform.arch==${builder.architecture}`,
      ])
      const copy = { image, from: [builder], nodes: others, label: versionLabelKey(app, version.commit) }
      yield* streamOutput((log) => copyImage({ ...copy, log }, tools, (each) => steps.engine(each), signal))
      return withImage(image)
    } catch (error) {
      if (!(error instanceof AppError) || !['backup.damaged', 'backup.notFound'].includes(error.code))
        throw error
      const detail = `The saved image of ${app} is damaged or missing, so its commit will be built again.`
      yield { detail, log: [error.message, detail] }
    }
  }
  yield { detail: `Fetching commit ${version.commit}` }
  const { source, type, port, target = '' } = record
  const found = await tools.repositories.inspect({ ...source, ref: version.commit }, { type, port }, signal)
  const action = deployApp.schema.parse({
    kind: 'app.deploy',
    app,
    source,
    context: tools.cacheContext(found.context),
    ...toBuildFields(found, record.dockerfile),
    commit: version.commit,
    port,
    target,
    env: variablesOf(spec),
    buildOn: builder.id,
    volumes: [],
    domain: '',
  })
  const plan = await planDeploy(await steps.engine(signal), action, tools, signal)
  // The registry may not be running yet, so the image is copied to the nodes directly.
  const build = await tools.buildVersion(
    { ...plan, currentRecord: record, registry: '', image: tag },
    null,
    tools,
    signal,
  )
  for (const step of build.steps) {
    yield* step.run(steps, signal)
    signal.throwIfAborted()
  }
  return withImage(build.built().image)
}
