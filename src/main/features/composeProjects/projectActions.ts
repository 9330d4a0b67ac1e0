// Starts and stops Compose projects, using the host's own Compose.
import { AppError } from '#shared/errors.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import { createTarStream } from '#core/docker/tar.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { Host, ShellResult } from '#core/hosts/host.ts'
import {
  describeFileChanges,
  downScript,
  parseRemovedPaths,
  parseKeptPaths,
  MAX_LISTED_FILES,
  unpackScript,
  upScript,
} from './composeScript.ts'
import { findCompose, type ComposeCli } from './findCompose.ts'
import { findSavedCredentials, buildTemporaryConfig } from './temporaryCredentials.ts'
import { listProjects } from './listProjects.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { runSteps, type StepProgress, type Outcome, type Step } from '#core/actions/steps.ts'
import { createLineSplitter, streamOutput } from '#core/actions/streamOutput.ts'
import type { ProjectTools } from './projectTools.ts'
import { getProjectHost } from './projectNode.ts'
import type { ComposeProject } from '#shared/contract/standalone.ts'

/**
 * Uploads the files that an earlier request collected, and runs `compose up`. The files are held for a
 * limited time. Throws AppError `input.invalid` if they have expired.
 */
export async function projectUp(
  engine: Engine,
  action: ActionOf<'compose.up'>,
  tools: ProjectTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const project = tools.project(action.held)
  const host = await tools.connectedHost(signal)
  const cli = await findCompose(engine, host, tools.socket, signal)
  let folder = ''
  const uploadStep: Step = {
    title: `Send the files to ${host.address}`,
    async *run(_, stopSignal) {
      const chunks: Uint8Array[] = []
      for await (const chunk of createTarStream(project.entries)) chunks.push(chunk)
      const bytes = chunks.reduce((sum, chunk) => sum + chunk.length, 0)
      yield {
        detail: `Sending ${formatPreciseBytes(project.bytes)}`,
        log: project.ignored === 0 ? [] : [`Files and folders excluded by .dockerignore: ${project.ignored}`],
      }
      const script = unpackScript(action.project, bytes, project.compose)
      let output: string
      try {
        const input = streamChunks(chunks)
        output = await cli.shell.runOrThrow(script, { signal: stopSignal, asRoot: cli.asRoot, input })
      } catch (error) {
        if (stopSignal.aborted) return { state: 'stopped' }
        throw error
      }
      folder = output.trim().split('\n').at(-1) ?? ''
      const [kept, removed] = [parseKeptPaths(output), parseRemovedPaths(output)]
      const log = [
        ...(kept.length > MAX_LISTED_FILES
          ? kept.map((path) => `${path} was kept because it was changed on the host`)
          : []),
        ...(removed.length > MAX_LISTED_FILES
          ? removed.map((path) => `${path} was removed from the host`)
          : []),
      ]
      if (log.length > 0) yield { detail: 'Files sent', log }
      const count = `${project.files} ${project.files === 1 ? 'file' : 'files'}`
      return {
        state: 'done',
        detail: `${count} in ${folder} (readable only by the folder’s owner)${describeFileChanges(kept, removed)}`,
      }
    },
  }
  const up: Step = {
    title: `${cli.command} up`,
    run: (stepTools, stopSignal) => {
      const prepare: PrepareScript = async (report) => {
        const credentials = findSavedCredentials(project.images, (server) => tools.savedCredentials(server))
        const config =
          credentials.size === 0
            ? null
            : await buildTemporaryConfig(
                await stepTools.engine(stopSignal),
                cli,
                credentials,
                report,
                stopSignal,
              )
        return {
          script: upScript(cli, action.project, project, config !== null),
          ...(config === null ? {} : { input: config }),
        }
      }
      return runCompose(cli, prepare, 'up', stopSignal)
    },
  }
  return toAcceptedAction(action, [uploadStep, up], {
    done: () => `${action.project} is up (${cli.command} ${cli.version})`,
    describeState: () =>
      folder === ''
        ? 'Nothing was started'
        : `Containers that have already started keep running. The files of ${action.project} are in ${folder}`,
  })
}

export async function projectDown(
  action: ActionOf<'compose.down'>,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const host = await getProjectHost(action.node, tools, signal)
  const engine = await host.engine(signal)
  const [existing] = await listProjects(engine, signal, action.project)
  if (existing === undefined)
    throw new AppError('engine.notFound', `There is no project ${action.project} on ${host.address}.`)
  const cli = await findCompose(engine, host, tools.socket, signal)
  return toAcceptedAction(action, createDownSteps(host, cli, existing, action.volumes), {
    done: () => `${action.project} is down${action.volumes ? ' and its volumes were removed' : ''}`,
    describeState: () => `Some containers, networks or volumes of ${action.project} may still exist`,
  })
}

export const createDownSteps = (
  host: Host,
  cli: ComposeCli,
  project: Pick<ComposeProject, 'name' | 'folder' | 'files'>,
  volumes: boolean,
): Step[] => [
  {
    title: `${cli.command} down`,
    run: (_, signal) =>
      runCompose(cli, async () => ({ script: downScript(cli, project, volumes) }), 'down', signal),
  },
  checkLeftoversStep(host, project.name),
]

/**
 * `compose down` can report success although it missed containers, for example if the project was started
 * from different Compose files.
 */
const checkLeftoversStep = (host: Host, project: string): Step => ({
  title: 'Check for leftover containers',
  async *run(_, signal): AsyncGenerator<StepProgress, Outcome> {
    yield { detail: 'Listing containers' }
    const [remaining] = await listProjects(await host.engine(signal), signal, project)
    if (remaining === undefined) return { state: 'done', detail: 'No containers are left' }
    const names = remaining.containers.map(({ name }) => name).join(', ')
    throw new AppError(
      'engine.conflict',
      `Compose did not remove these containers of ${project}: ${names}.`,
      {
        hint: 'Check the log. If you do not need these containers, remove them with docker rm.',
      },
    )
  },
})

type PrepareScript = (
  report: (line: string) => void,
) => Promise<{ readonly script: string; readonly input?: string }>

export async function* runCompose(
  cli: ComposeCli,
  prepare: PrepareScript,
  verb: 'up' | 'down',
  signal: AbortSignal,
): AsyncGenerator<StepProgress, Outcome> {
  let result: ShellResult
  let lastLine = ''
  try {
    result = yield* streamOutput(async (report) => {
      const lines = createLineSplitter((line) => {
        if (line.trim() !== '') lastLine = line.trim()
        report(line)
      })
      const { script, ...options } = await prepare(report)
      const outcome = await cli.shell.run(script, {
        ...options,
        signal,
        asRoot: cli.asRoot,
        onOutput: (text) => lines.write(text),
      })
      lines.end()
      return outcome
    })
  } catch (error) {
    if (signal.aborted) return { state: 'stopped' }
    throw error
  }
  if (result.code !== 0) {
    const reason = lastLine.replace(/\.$/, '')
    throw new AppError(
      'host.commandFailed',
      `${cli.command} ${verb} failed${reason === '' ? '' : `: ${reason}`}.`,
      {
        hint: 'Check the Compose output in the log, fix the cause, then try again.',
        details: { code: result.code },
      },
    )
  }
  return { state: 'done', detail: verb === 'up' ? 'The project is up' : 'The project is down' }
}

const toAcceptedAction = (
  action: ActionOf<'compose.up' | 'compose.down'>,
  steps: readonly Step[],
  summaries: { done(): string; describeState(): string },
): AcceptedAction => ({
  target: { kind: 'project', id: null, name: action.project },
  follow: {
    kind: 'steps',
    run: (stepTools, stopSignal) => runSteps(steps, summaries, stepTools, stopSignal),
  },
  warnings: [],
  undo: null,
  action,
})

async function* streamChunks(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* chunks
}
