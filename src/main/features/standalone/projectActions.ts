// Starts and stops Compose projects on a standalone Docker host, using the host's own Compose.
import { AppError } from '../../../shared/errors.ts'
import type { ActionOf } from '../../../shared/actions/index.ts'
import { tarOf } from '../../core/docker/tar.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { ShellResult } from '../../core/hosts/host.ts'
import {
  changesInWords,
  downScript,
  goneIn,
  keptIn,
  mostNamed,
  unpackScript,
  upScript,
} from './composeScript.ts'
import { findCompose, type FoundCompose } from './findCompose.ts'
import { keptFor, lend } from './lentLogins.ts'
import { listProjects } from './projects.ts'
import { preciseBytes } from '../../../shared/text/units.ts'
import type { Accepted, StepTools } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { takeSteps, type Glimpse, type Outcome, type Step } from '../../core/actions/steps.ts'
import { linesOf, whileSpeaking } from '../../core/actions/whileSpeaking.ts'
import type { ProjectTools } from './tools.ts'

/** All work happens in the steps. Errors: `standalone.noCompose`, `host.noShell`, `input.invalid` if the files expired. */
export async function projectUp(
  engine: Engine,
  action: ActionOf<'compose.up'>,
  tools: ProjectTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const project = tools.project(action.held)
  const host = await tools.connectedHost(signal)
  const found = await findCompose(engine, host, tools.socket, signal)
  let folder = ''
  const send: Step = {
    title: `Send the files to ${host.address}`,
    async *take(_, ending) {
      const pieces: Uint8Array[] = []
      for await (const piece of tarOf(project.entries)) pieces.push(piece)
      const bytes = pieces.reduce((sum, piece) => sum + piece.length, 0)
      yield {
        detail: `Sending ${preciseBytes(project.bytes)}`,
        log: project.ignored === 0 ? [] : [`Files and folders excluded by .dockerignore: ${project.ignored}`],
      }
      const script = unpackScript(action.project, bytes, project.compose)
      let said: string
      try {
        const input = pieceByPiece(pieces)
        said = await found.shell.must(script, { signal: ending, asRoot: found.asRoot, input })
      } catch (error) {
        if (ending.aborted) return { state: 'stopped' }
        throw error
      }
      folder = said.trim().split('\n').at(-1) ?? ''
      const [kept, gone] = [keptIn(said), goneIn(said)]
      const log = [
        ...(kept.length > mostNamed
          ? kept.map((path) => `${path} was kept because it was changed on the host`)
          : []),
        ...(gone.length > mostNamed ? gone.map((path) => `${path} was removed from the host`) : []),
      ]
      if (log.length > 0) yield { detail: 'Files sent', log }
      const count = `${project.files} ${project.files === 1 ? 'file' : 'files'}`
      return {
        state: 'done',
        detail: `${count} in ${folder}, which only its owner can read${changesInWords(kept, gone)}`,
      }
    },
  }
  const up: Step = {
    title: `${found.command} up`,
    take: (around, ending) => {
      const prepare: Prepare = async (say) => {
        const logins = keptFor(project.images, (server) => tools.keptLogin(server))
        const config =
          logins.size === 0 ? null : await lend(await around.engine(ending), found, logins, say, ending)
        return {
          script: upScript(found, action.project, project, config !== null),
          ...(config === null ? {} : { input: config }),
        }
      }
      return composed(found, prepare, 'up', ending)
    },
  }
  return accepted(action, [send, up], {
    done: () => `${action.project} is up (${found.command} ${found.version})`,
    standing: () =>
      folder === ''
        ? 'Nothing was started'
        : `Containers of ${action.project} that already started keep running; its files are in ${folder}`,
  })
}

export async function projectDown(
  engine: Engine,
  action: ActionOf<'compose.down'>,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const [[known], host] = await Promise.all([
    listProjects(engine, signal, action.project),
    tools.connectedHost(signal),
  ])
  if (known === undefined)
    throw new AppError('engine.notFound', `There is no project ${action.project} on ${host.address}.`)
  const found = await findCompose(engine, host, tools.socket, signal)
  const down: Step = {
    title: `${found.command} down`,
    take: (_, ending) =>
      composed(found, async () => ({ script: downScript(found, known, action.volumes) }), 'down', ending),
  }
  return accepted(action, [down, gone(action.project)], {
    done: () => `${action.project} is down${action.volumes ? ' and its volumes were removed' : ''}`,
    standing: () => `Parts of ${action.project} may still exist`,
  })
}

/** Compose can succeed without finding all containers, for example if the project's files are elsewhere. */
const gone = (project: string): Step => ({
  title: 'Check for leftover containers',
  async *take(tools: StepTools, signal): AsyncGenerator<Glimpse, Outcome> {
    yield { detail: 'Listing containers' }
    const [left] = await listProjects(await tools.engine(signal), signal, project)
    if (left === undefined) return { state: 'done', detail: 'No containers are left' }
    const names = left.containers.map(({ name }) => name).join(', ')
    throw new AppError('engine.conflict', `Compose left ${names} of ${project} behind.`, {
      hint: 'Check the log. If you do not need these containers, remove them with docker rm.',
    })
  },
})

type Prepare = (say: (line: string) => void) => Promise<{ readonly script: string; readonly input?: string }>

async function* composed(
  found: FoundCompose,
  prepare: Prepare,
  verb: 'up' | 'down',
  signal: AbortSignal,
): AsyncGenerator<Glimpse, Outcome> {
  let result: ShellResult
  let last = ''
  try {
    result = yield* whileSpeaking(async (say) => {
      const lines = linesOf((line) => {
        if (line.trim() !== '') last = line.trim()
        say(line)
      })
      const { script, ...given } = await prepare(say)
      const answer = await found.shell.run(script, {
        ...given,
        signal,
        asRoot: found.asRoot,
        onOutput: (text) => lines.write(text),
      })
      lines.end()
      return answer
    })
  } catch (error) {
    if (signal.aborted) return { state: 'stopped' }
    throw error
  }
  if (result.code !== 0) {
    const because = last.replace(/\.$/, '')
    throw new AppError(
      'host.commandFailed',
      `${found.command} ${verb} failed${because === '' ? '' : `: ${because}`}.`,
      {
        hint: 'Check its output in the log, fix the cause, then try again.',
        details: { code: result.code },
      },
    )
  }
  return { state: 'done', detail: verb === 'up' ? 'The project is up' : 'The project is down' }
}

const accepted = (
  action: ActionOf<'compose.up' | 'compose.down'>,
  steps: readonly Step[],
  closing: { done(): string; standing(): string },
): Accepted => ({
  target: { kind: 'project', id: null, name: action.project },
  follow: { kind: 'steps', run: (around, ending) => takeSteps(steps, closing, around, ending) },
  warnings: [],
  undo: null,
  action,
})

async function* pieceByPiece(pieces: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* pieces
}
