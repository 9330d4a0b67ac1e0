import { commandLine, type ActionOf } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { ComposeProject } from '../../../shared/contract/standalone.ts'
import type { ActionPreview, Consequence } from '../../../shared/model/operation.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { filesInWords } from './composeScript.ts'
import { findCompose, isFirstCompose } from './findCompose.ts'
import { keptFor } from './lentLogins.ts'
import { lookThere, type Met } from './lookThere.ts'
import { listProjects } from './projects.ts'
import { preciseBytes } from '../../../shared/text/units.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import type { ProjectTools } from './tools.ts'

export async function projectPreview(
  engine: Engine,
  _picture: () => Promise<ClusterState>,
  action: ActionOf<'compose.up' | 'compose.down'>,
  tools: ProjectTools,
  signal: AbortSignal,
): Promise<Omit<ActionPreview, 'asOf'>> {
  const host = await tools.connectedHost(signal)
  const [found, [known]] = await Promise.all([
    findCompose(engine, host, tools.socket, signal),
    listProjects(engine, signal, action.project),
  ])
  const by: Consequence = {
    tone: isFirstCompose(found) ? 'warn' : 'idle',
    text: `Uses ${found.command} ${found.version} on ${host.address}`,
    detail: [
      isFirstCompose(found)
        ? 'Compose v1 reached end of life in 2023 and rejects newer keys. Install docker-compose-plugin on the host to get v2.'
        : '',
      found.asRoot ? 'It runs as root.' : '',
    ]
      .filter(Boolean)
      .join(' '),
  }
  const commands = commandLine(action).map((line) =>
    found.command === 'docker compose' ? line : line.replace('docker compose', 'docker-compose'),
  )
  if (action.kind === 'compose.up') {
    const project = tools.project(action.held)
    const { files, bytes, compose, images } = project
    const met = await lookThere(found, action.project, project, signal)
    const lent = [...keptFor(images, (server) => tools.keptLogin(server)).keys()]
    return {
      title: known === undefined ? `Start ${action.project}?` : `Update ${action.project}?`,
      intro: '',
      consequences: [
        {
          tone: 'busy',
          text: `${files} ${files === 1 ? 'file' : 'files'} (${preciseBytes(bytes)}) will be sent to ${host.address}`,
          detail: `They are stored in ~/.local/share/swarmdeck/projects/${action.project}, which only its owner can read.`,
        },
        ...meeting(met),
        known === undefined
          ? { tone: 'ok', text: `Compose starts ${action.project}`, detail: `From ${compose.join(', ')}.` }
          : {
              tone: 'warn',
              text: `${known.running} of ${known.containers.length} containers running; changed containers are recreated`,
              detail: 'Services that are no longer in the files are removed.',
            },
        ...(known === undefined || isFromHere(known) ? [] : [elsewhere(known)]),
        ...(lent.length === 0 ? [] : [lending(lent)]),
        by,
      ],
      commands: project.dockerfiles.length === 0 ? commands : commands.map((line) => `${line} --build`),
      confirm: known === undefined ? `Start ${action.project}` : `Update ${action.project}`,
      destructive: false,
      typedName: null,
      note: null,
    }
  }
  if (known === undefined)
    throw new AppError('engine.notFound', `There is no project ${action.project} on ${host.address}.`)
  return {
    title: `Take ${action.project} down?`,
    intro: '',
    consequences: [
      {
        tone: 'bad',
        text: `${known.containers.length} ${known.containers.length === 1 ? 'container stops and is' : 'containers stop and are'} removed`,
        detail: known.containers.map(({ name }) => name).join(', '),
      },
      action.volumes
        ? { tone: 'bad', text: 'Its volumes and all their data are removed', detail: '' }
        : { tone: 'ok', text: 'Its volumes stay', detail: '' },
      by,
    ],
    commands,
    confirm: `Take ${action.project} down`,
    destructive: true,
    typedName: action.volumes ? action.project : null,
    note: null,
  }
}

function meeting({ stay, go, unset }: Met): Consequence[] {
  const [file, value] = [go.length === 1 ? 'file is' : 'files are', unset.length === 1 ? 'has' : 'have']
  return [
    {
      tone: 'bad' as const,
      names: unset,
      text: `${unset.join(', ')} ${value} no value`,
      detail: 'Compose substitutes an empty string, even for a password.',
    },
    {
      tone: 'warn' as const,
      names: go,
      text: `${go.length} ${file} removed from the host: ${filesInWords(go)}`,
      detail:
        'They are from an earlier upload and are no longer used. Files that were changed on the host are kept.',
    },
    {
      tone: 'ok' as const,
      names: stay,
      text: `${filesInWords(stay)} ${stay.length === 1 ? 'stays' : 'stay'} on the host`,
      detail: 'Kept from an earlier upload.',
    },
  ].flatMap(({ names, ...consequence }) => (names.length === 0 ? [] : [consequence]))
}

/** Whether any Swarmdeck installation uploaded the project's files. */
const isFromHere = ({ name, folder }: ComposeProject): boolean =>
  folder === '' || folder.endsWith(`/swarmdeck/projects/${name}`)

const lending = (servers: readonly string[]): Consequence => ({
  tone: 'idle',
  text: `Compose pulls with the saved credentials for ${servers.join(', ')}`,
  detail: 'They are stored on the host only while Compose runs.',
})

const elsewhere = ({ folder }: ComposeProject): Consequence => ({
  tone: 'warn',
  text: `It was started outside Swarmdeck, from ${folder}`,
  detail:
    'Those files are kept but no longer used. Relative mounts will point to the uploaded files instead, so send the whole folder if it contains data.',
})
