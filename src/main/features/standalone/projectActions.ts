// Compose projects on an engine that is in no swarm: up and down, by the Compose of that machine.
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

/** Errors: `standalone.noCompose`, `host.noShell`, `input.invalid` where the files are gone. What is done are the steps. */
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
        log:
          project.ignored === 0
            ? []
            : [`Not sent, as .dockerignore says: ${project.ignored} of the folder’s files and folders`],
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
        ...(kept.length > mostNamed ? kept.map((path) => `${path} stays as it was changed there`) : []),
        ...(gone.length > mostNamed ? gone.map((path) => `${path} was removed there`) : []),
      ]
      if (log.length > 0) yield { detail: 'Files are sent', log }
      const count = `${project.files} ${project.files === 1 ? 'file' : 'files'}`
      return {
        state: 'done',
        detail: `${count} in ${folder}, which only its owner may read${changesInWords(kept, gone)}`,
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
    done: () => `${action.project} is up, by ${found.command} ${found.version}`,
    standing: () =>
      folder === ''
        ? 'Nothing was started'
        : `What was started of ${action.project} stays; its files are in ${folder}`,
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
    done: () => `${action.project} is down${action.volumes ? ', its volumes are removed' : ''}`,
    standing: () => `Part of ${action.project} may be there still`,
  })
}

/** What Compose could not find, as a project whose files are elsewhere, is told instead of being taken for done. */
const gone = (project: string): Step => ({
  title: 'Look whether anything is left',
  async *take(tools: StepTools, signal): AsyncGenerator<Glimpse, Outcome> {
    yield { detail: 'Asking the engine' }
    const [left] = await listProjects(await tools.engine(signal), signal, project)
    if (left === undefined) return { state: 'done', detail: 'Nothing is left of it' }
    const names = left.containers.map(({ name }) => name).join(', ')
    throw new AppError('engine.conflict', `Compose left ${names} of ${project} behind.`, {
      hint: 'Look at the log; remove them with docker rm where they are not wanted.',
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
        hint: 'Read what it printed in the log, correct the cause, then try again.',
        details: { code: result.code },
      },
    )
  }
  return { state: 'done', detail: verb === 'up' ? 'It is up' : 'It is down' }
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
