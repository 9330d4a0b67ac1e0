// Switches an app to a previously built version.
import type { ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { consequence } from '#core/actions/previewText.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import type { Engine } from '#core/docker/engine.ts'
import { inspectImage } from '#core/docker/api/images.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import { updateServiceSpec } from '../../services/index.ts'
import { describeUpdateOrder, withVersion } from '../appSpec.ts'
import { hasCanary, findBuiltVersion, canaryConflictError } from '../canary/canary.ts'
import { describeSkippedCommit, findCommitToSkip, withSkipped } from '../autoDeploy/skippedCommit.ts'
import type { AppTools } from '../appTools.ts'
import { isLocalImage } from '#shared/apps/localImages.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'

/** This timeout is short to keep rollbacks fast. A node that times out is assumed to have the image. */
const IMAGE_CHECK_TIMEOUT_MS = 4000

/** Throws AppError `input.invalid` for an unknown version, or `image.unresolved` if no node has its image. */
export async function switchAppVersion(
  engine: Engine,
  action: ActionOf<'app.switch'>,
  tools: AppTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const { app, image } = action
  const { spec, id, version } = await findBuiltVersion(engine, app, image, signal)
  const state = await tools.clusterState(signal)
  if (hasCanary(state, app)) throw canaryConflictError(app)
  // Find the nodes that can run this version. The placement constraints allow only nodes that are labeled as
  // having its image, and may also pin the app to the node that holds its data.
  const constraints = withVersion(spec, app, version).TaskTemplate.Placement?.Constraints ?? []
  const allowedNodes = [...state.nodes.values()].filter(
    (node) => node.state === 'ready' && meetsConstraints(node, constraints),
  )
  if (isLocalImage(image, app) && !(await isImageOnAnyNode(allowedNodes, image, tools, signal)))
    throw new AppError(
      'image.unresolved',
      `The image for ${version.commit.slice(0, 7)} is no longer on any node that can run ${app}.`,
      {
        hint: 'Build this version again.',
        details: { commit: version.commit },
      },
    )
  const previousImage = imageOf(spec)
  const change = {
    apply: (service: { readonly Spec: typeof spec }) =>
      withSkipped(withVersion(service.Spec, app, version), findCommitToSkip(tools, app, version.commit)),
    registryAuth: (await tools.logins(image)) ?? undefined,
  }
  const { warnings } = await updateServiceSpec(engine, id, change, signal)
  return {
    target: { kind: 'service', id, name: app },
    follow: { kind: 'serviceConverges', serviceId: id, rollback: false },
    warnings,
    undo: { kind: 'app.switch', app, image: previousImage },
    action,
    version: () => image,
  }
}

/** Describes what `switchAppVersion` will do. Throws any error that can be detected in advance. */
export async function previewSwitch(
  { app, image }: ActionOf<'app.switch'>,
  engine: Engine,
  tools: AppTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const { record, version, spec } = await findBuiltVersion(engine, app, image, signal)
  if (hasCanary(await tools.clusterState(signal), app)) throw canaryConflictError(app)
  return {
    title: `Switch ${app} to another version?`,
    consequences: [
      consequence(
        'busy',
        `${app} will switch to commit ${version.commit.slice(0, 7)} within seconds.`,
        `The image is already built. ${describeUpdateOrder(spec)}`,
      ),
      ...describeSkippedCommit(record.autoDeploy, findCommitToSkip(tools, app, version.commit)),
    ],
    confirm: `Switch ${app}`,
    note: 'Can be undone by switching back.',
  }
}

async function isImageOnAnyNode(
  nodes: readonly SwarmNode[],
  image: string,
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<boolean> {
  const deadline = withTimeout(signal, IMAGE_CHECK_TIMEOUT_MS)
  const found = await Promise.all(
    nodes.map(async ({ id }) => {
      try {
        await inspectImage(await (await tools.nodeHost(id, deadline)).engine(deadline), image, deadline, {
          noTimeout: true,
        })
        return true
      } catch (error) {
        signal.throwIfAborted()
        return !isNotFound(error)
      }
    }),
  )
  return found.includes(true)
}
