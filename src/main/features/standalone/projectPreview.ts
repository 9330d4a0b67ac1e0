// What bringing a Compose project up or down does, before it is done.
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
    text: `By ${found.command} ${found.version} of ${host.address}`,
    detail: [
      isFirstCompose(found)
        ? 'That is Compose v1, which ended in 2023: it refuses newer keys. Install docker-compose-plugin there for v2.'
        : '',
      found.asRoot ? 'As root.' : '',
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
          text: `${files} ${files === 1 ? 'file' : 'files'} (${preciseBytes(bytes)}) go to ${host.address}`,
          detail: `Into ~/.local/share/swarmdeck/projects/${action.project} there, which only its owner may read.`,
        },
        ...meeting(met),
        known === undefined
          ? { tone: 'ok', text: `Compose starts ${action.project}`, detail: `From ${compose.join(', ')}.` }
          : {
              tone: 'warn',
              text: `${known.running} of ${known.containers.length} containers run; those that differ are made anew`,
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
        ? { tone: 'bad', text: 'Its volumes are removed with all that is in them', detail: '' }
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
      detail: 'Compose fills in nothing there, also for a password.',
    },
    {
      tone: 'warn' as const,
      names: go,
      text: `${go.length} ${file} removed there: ${filesInWords(go)}`,
      detail: 'Sent before, and neither sent nor named now. What was changed there stays.',
    },
    {
      tone: 'ok' as const,
      names: stay,
      text: `${filesInWords(stay)} ${stay.length === 1 ? 'stays' : 'stay'} there`,
      detail: 'Sent before, and not now.',
    },
  ].flatMap(({ names, ...consequence }) => (names.length === 0 ? [] : [consequence]))
}

/** Whether its files were sent by a program like this one. */
const isFromHere = ({ name, folder }: ComposeProject): boolean =>
  folder === '' || folder.endsWith(`/swarmdeck/projects/${name}`)

const lending = (servers: readonly string[]): Consequence => ({
  tone: 'idle',
  text: `Compose pulls with the login kept here for ${servers.join(', ')}`,
  detail: 'Stored there only while Compose runs, then deleted.',
})

const elsewhere = ({ folder }: ComposeProject): Consequence => ({
  tone: 'warn',
  text: `It was started by someone else, from ${folder}`,
  detail:
    'The files there stay, and are no longer what runs. What was mounted from beside them is mounted from the files that are sent now: send the whole folder where it holds data.',
})
