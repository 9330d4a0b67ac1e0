import { commandLine, type ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { ComposeProject } from '#shared/contract/standalone.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { formatFileList } from './composeScript.ts'
import { findCompose, isComposeV1 } from './findCompose.ts'
import { findSavedCredentials } from './temporaryCredentials.ts'
import { inspectRemoteProject, type RemoteProjectState } from './inspectRemoteProject.ts'
import { listProjects } from './listProjects.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { getProjectHost } from './projectNode.ts'
import type { ProjectTools } from './projectTools.ts'

export async function projectPreview(
  action: ActionOf<'compose.up' | 'compose.down'>,
  tools: ProjectTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const host = await getProjectHost(action.kind === 'compose.down' ? action.node : undefined, tools, signal)
  const engine = await host.engine(signal)
  const [cli, [existing]] = await Promise.all([
    findCompose(engine, host, tools.socket, signal),
    listProjects(engine, signal, action.project),
  ])
  const composeNote: Consequence = {
    tone: isComposeV1(cli) ? 'warn' : 'idle',
    text: `Uses ${cli.command} ${cli.version} on ${host.address}`,
    detail: [
      isComposeV1(cli)
        ? 'Compose v1 reached end of life in 2023 and rejects newer Compose file options. Install docker-compose-plugin on the host to get v2.'
        : '',
      cli.asRoot ? 'Compose runs as root.' : '',
    ]
      .filter(Boolean)
      .join(' '),
  }
  const commands = commandLine(action).map((line) =>
    cli.command === 'docker compose' ? line : line.replace('docker compose', 'docker-compose'),
  )
  if (action.kind === 'compose.up') {
    const project = tools.project(action.held)
    const { files, bytes, compose, images } = project
    const remote = await inspectRemoteProject(cli, action.project, project, signal)
    const registries = [...findSavedCredentials(images, (server) => tools.savedCredentials(server)).keys()]
    return {
      title: existing === undefined ? `Start ${action.project}?` : `Update ${action.project}?`,
      consequences: [
        {
          tone: 'busy',
          text: `${files} ${files === 1 ? 'file' : 'files'} (${formatPreciseBytes(bytes)}) will be sent to ${host.address}`,
          detail: `The files will be stored in ~/.local/share/swarmdeck/projects/${action.project}. Only the folder’s owner can read them.`,
        },
        ...describeRemoteState(remote),
        existing === undefined
          ? {
              tone: 'ok',
              text: `Compose will start ${action.project}`,
              detail: `From ${compose.join(', ')}.`,
            }
          : {
              tone: 'warn',
              text: `${existing.running} of ${existing.containers.length} containers are running. Compose will recreate a container if its image or configuration has changed`,
              detail: 'Services that are no longer in the Compose files will be removed.',
            },
        ...(existing === undefined || isManagedBySwarmdeck(existing)
          ? []
          : [describeExternalProject(existing)]),
        ...(registries.length === 0 ? [] : [describeCredentials(registries)]),
        composeNote,
      ],
      commands: project.dockerfiles.length === 0 ? commands : commands.map((line) => `${line} --build`),
      confirm: existing === undefined ? `Start ${action.project}` : `Update ${action.project}`,
    }
  }
  if (existing === undefined)
    throw new AppError('engine.notFound', `There is no project ${action.project} on ${host.address}.`)
  return {
    title: `Take ${action.project} down?`,
    consequences: [
      {
        tone: 'bad',
        text: `${existing.containers.length} ${existing.containers.length === 1 ? 'container' : 'containers'} will be stopped and removed`,
        detail: existing.containers.map(({ name }) => name).join(', '),
      },
      action.volumes
        ? { tone: 'bad', text: 'The project’s volumes and all their data will be removed', detail: '' }
        : { tone: 'ok', text: 'The project’s volumes will be kept', detail: '' },
      composeNote,
    ],
    commands,
    confirm: `Take ${action.project} down`,
    destructive: true,
    typedName: action.volumes ? action.project : null,
  }
}

function describeRemoteState({ kept, removed, unset }: RemoteProjectState): Consequence[] {
  const [fileIsOrAre, hasOrHave] = [
    removed.length === 1 ? 'file is' : 'files are',
    unset.length === 1 ? 'has' : 'have',
  ]
  return [
    {
      tone: 'bad' as const,
      names: unset,
      text: `${unset.join(', ')} ${hasOrHave} no value`,
      detail: 'Compose will use an empty string for each unset variable, even for passwords.',
    },
    {
      tone: 'warn' as const,
      names: removed,
      text: `${removed.length} ${fileIsOrAre} removed from the host: ${formatFileList(removed)}`,
      detail:
        'These files are from an earlier upload and are no longer used. Files that were changed on the host will be kept.',
    },
    {
      tone: 'ok' as const,
      names: kept,
      text: `${formatFileList(kept)} will stay on the host`,
      detail: 'These files are from an earlier upload.',
    },
  ].flatMap(({ names, ...consequence }) => (names.length === 0 ? [] : [consequence]))
}

/** Whether any Swarmdeck installation uploaded the project's files. */
const isManagedBySwarmdeck = ({ name, folder }: ComposeProject): boolean =>
  folder === '' || folder.endsWith(`/swarmdeck/projects/${name}`)

const describeCredentials = (servers: readonly string[]): Consequence => ({
  tone: 'idle',
  text: `Compose will pull images with the saved credentials for ${servers.join(', ')}`,
  detail: 'The credentials will be stored on the host only while Compose runs.',
})

const describeExternalProject = ({ folder }: ComposeProject): Consequence => ({
  tone: 'warn',
  text: `The project was started outside Swarmdeck, from ${folder}`,
  detail:
    'The files in that folder will be kept but no longer used. Relative mounts will point to the uploaded files instead. If that folder contains data, include the data in the upload.',
})
