import { commandLine, withoutSecrets, type ActionOf } from '#shared/actions/index.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { applyIgnoreFile } from './buildContext.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import { getNodeName } from './buildImage.ts'
import { readDockerfile } from './dockerfile.ts'
import type { ImageTools } from './imageTools.ts'

export async function buildPreview(
  _engine: Engine,
  _getState: () => Promise<ClusterState>,
  action: ActionOf<'image.build'>,
  tools: ImageTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const fullContext = tools.context(action.context)
  await readDockerfile(fullContext, action.dockerfile)
  const context = await applyIgnoreFile(fullContext, action.dockerfile)
  const nodeName =
    action.node === null ? 'the connected Docker host' : await getNodeName(action.node, tools, signal)
  const { registry } = parseImage(action.image)
  const hasCredentials = action.push && (await tools.logins(action.image)) !== null
  const ignored = context.ignored === 0 ? '' : `; .dockerignore excludes ${context.ignored}`
  return {
    title: `Build ${action.image}?`,
    consequences: [
      {
        tone: 'busy',
        text: `${context.files} ${context.files === 1 ? 'file' : 'files'} (${formatPreciseBytes(context.bytes)}) will be sent to ${nodeName}`,
        detail: `The build will use ${action.dockerfile}${ignored}.`,
      },
      action.push
        ? {
            tone: hasCredentials ? 'ok' : 'idle',
            text: `The image will be pushed to ${registry}`,
            detail: hasCredentials
              ? 'Your credentials for this registry will be used.'
              : 'No credentials were found for this registry.',
          }
        : {
            tone: 'warn',
            text: `The image will exist only on ${nodeName}`,
            detail: 'Other nodes will not be able to pull the image.',
          },
    ],
    commands: commandLine(withoutSecrets(action)),
    confirm: action.push ? 'Build and push' : 'Build image',
    note: 'Any existing image with the same name will be replaced.',
  }
}
