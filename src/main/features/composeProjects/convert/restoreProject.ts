// Reverts a conversion: removes the stack, and starts the project with Compose again.
import { commandLine, type ActionOf } from '#shared/actions/index.ts'
import { toComposeCommand, toRestartCommand } from '#shared/compose/composeCommand.ts'
import { AppError } from '#shared/errors.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { defineAction, type ActionContext } from '#core/actions/defineAction.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import { runSteps, type Step } from '#core/actions/steps.ts'
import { listContainers } from '#core/docker/api/containers.ts'
import { listRawNetworks } from '#core/docker/api/networks.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { orNull } from '#core/docker/notFound.ts'
import type { Host } from '#core/hosts/host.ts'
import { runAsRootIfPossible } from '#core/hosts/runAsRootIfPossible.ts'
import { pollAttempts } from '#core/jobs/waitUntil.ts'
import { pause } from '#shared/util/pause.ts'
import { removeStack } from '../../stacks/index.ts'
import { findCompose, type ComposeCli } from '../findCompose.ts'
import { listProjects } from '../listProjects.ts'
import { runCompose } from '../projectActions.ts'
import { getProjectNode } from '../projectNode.ts'
import type { ProjectTools } from '../projectTools.ts'
import type { InspectedProject } from './inspectProject.ts'

type RestoreAction = ActionOf<'compose.restore'>

const STOP_TIMEOUT_MS = 120_000
const STABLE_MS = 5000

export function toRestoreAction(
  project: InspectedProject,
  stack: string,
  node: string,
  variables: string[],
): RestoreAction {
  const { name, folder, files, envFiles, containers } = project
  const mounts = containers.flatMap((each) => each.mounts)
  const started = new Set(containers.flatMap(({ service, isStopped }) => (isStopped ? [] : service)))
  // A finished migration runs again, because the start order depends on it. The loop also visits added names.
  for (const service of started) {
    const label = containers.find((each) => each.service === service)?.labels['com.docker.compose.depends_on']
    for (const awaited of label?.match(/[^,:]+(?=:service_completed_successfully)/g) ?? [])
      started.add(awaited)
  }
  const services = containers.map(({ service, hasTagMoved, exactImage, mounts: own }) => ({
    name: service,
    isStopped: !started.has(service),
    ...(hasTagMoved && { image: exactImage }),
    volumes: own.flatMap(({ isAnonymous, source, target }) => (isAnonymous ? { source, target } : [])),
  }))
  return {
    kind: 'compose.restore',
    project: name,
    stack,
    node,
    folder,
    files,
    envFiles,
    variables,
    // Replicas must not share the anonymous volumes of one of them.
    services: [...Map.groupBy(services, (each) => each.name).values()].flatMap(([first, other]) =>
      first === undefined ? [] : { ...first, ...(other && { volumes: [] }) },
    ),
    paths: mounts.flatMap(({ source, isWritable }) => (isWritable && isHostPath(source) ? source : [])),
  }
}

/** Finds the account for which Compose reads the files as before. A path with `~` depends on the account. */
export async function findRestartLogin(
  host: Host,
  cli: ComposeCli,
  action: RestoreAction,
  env: Readonly<Record<string, string>>,
  signal: AbortSignal,
) {
  const fail = (reason: string) =>
    new AppError(
      'host.commandFailed',
      `Swarmdeck cannot return ${action.project} to Compose, because ${reason}.`,
      {
        hint: 'To go back, remove the stack without its volumes, and start the project as you did before.',
      },
    )
  const lost = action.variables.filter((name) => !Object.hasOwn(env, name))
  if (lost.length > 0) return fail(`its files do not set ${formatList(lost)}, and no values are saved`)
  const exports = action.variables.map((name) => shellLine(['export', `${name}=${env[name]}`]))
  const preamble = [...exports, cli.preamble].join('\n')
  const script = `${preamble}\nexport COMPOSE_PROFILES='*'\n${toComposeCommand(action, ['config'], cli.command)}`
  for (const asRoot of cli.asRoot ? [true] : [false, true]) {
    const result = await (asRoot
      ? runAsRootIfPossible(host, script, signal)
      : cli.shell.run(script, { signal }))
    // Compose prints a dollar sign twice.
    const config = result?.code === 0 ? result.stdout.replaceAll('$$', '$') : null
    if (config !== null && action.paths.every((path) => config.includes(path)))
      return { ...cli, preamble, asRoot }
  }
  return fail(`its files in ${action.folder} are unreadable or mount other folders`)
}

/** Covers every service, because an app migrates its data when it is updated. */
const findChangedImages = ({ stack, services }: RestoreAction, state: ClusterState): string[] =>
  services.flatMap(({ name, databaseImage }) => {
    const service = [...state.services.values()].find((each) => each.name === `${stack}_${name}`)
    if (service === undefined || databaseImage === undefined) return []
    const [before, now] = [parseImage(databaseImage), parseImage(service.image)]
    const isSame =
      before.digest && now.digest
        ? before.digest === now.digest
        : before.path === now.path && before.tag === now.tag
    return isSame
      ? []
      : `The image of ${service.name} has changed since the conversion. Compose will start the older image, which may be unable to read the newer data.`
  })

async function prepare(action: RestoreAction, { tools, signal }: ActionContext<ProjectTools>) {
  const state = await tools.clusterState(signal)
  getProjectNode(state, action.node)
  // Compose may run as root, so it must not get the values of a later deploy, which an operator can choose.
  const conversion = tools.stacks.revisions
    .listAll(state.info?.swarmId ?? '', action.stack)
    .findLast(({ document }) => document.plan !== null && document.plan.id === action.planId)
  const env = conversion === undefined ? {} : tools.stacks.variables.getKnown(conversion.revision.id)
  const host = await tools.nodeHost(action.node, signal)
  const compose = await findCompose(await host.engine(signal), host, tools.socket, signal)
  const cli = await findRestartLogin(host, compose, action, env, signal)
  if (cli instanceof AppError) throw cli
  return { host, cli, warnings: findChangedImages(action, state) }
}

export const restoreProject = defineAction<'compose.restore', ProjectTools>({
  // Viewers may call a preview, so it must not run Compose: its success would reveal the contents of `.env`.
  preview: async (action, { tools, signal }) => ({
    title: `Return ${action.project} to Compose?`,
    intro: `The stack will be removed, without its volumes. Compose will start ${action.project} from ${action.folder}, with the data on ${getProjectNode(await tools.clusterState(signal), action.node).hostname}. Later edits, and data that has moved elsewhere, will not carry over.`,
    consequences: findChangedImages(action, await tools.clusterState(signal)).map((text) =>
      consequence('warn', text, 'Back up the data first.'),
    ),
    commands: commandLine(action),
    confirm: 'Return to Compose',
  }),
  run: async (action, context) => {
    const { project, stack } = action
    const { host, cli, warnings } = await prepare(action, context)
    const up = toRestartCommand(action, cli.command)
    const steps: Step[] = [
      removeStackStep(stack, host, context.tools),
      {
        title: `${cli.command} up`,
        run: (_, signal) =>
          runCompose(cli, async () => ({ script: `${cli.preamble}\n{ ${up}; } 2>&1` }), 'up', signal),
      },
      checkContainersStep(action, host),
    ]
    const summary = {
      done: () => `${project} runs with Compose again`,
      describeState: () => `${project} may be offline. Its volumes and files were kept`,
    }
    return {
      target: { kind: 'stack', id: null, name: stack },
      follow: { kind: 'steps', run: (tools, signal) => runSteps(steps, summary, tools, signal) },
      warnings,
      undo: null,
      action,
    }
  },
})

const removeStackStep = (stack: string, host: Host, tools: ProjectTools): Step => ({
  title: `Remove the stack ${stack}`,
  async *run(steps, signal) {
    const action: ActionOf<'stack.remove'> = { kind: 'stack.remove', stack, volumes: [] }
    const removal = await orNull(removeStack(await steps.engine(signal), action, tools, signal))
    try {
      if (removal?.follow.kind === 'steps')
        for await (const { detail, log } of removal.follow.run(steps, signal)) yield { detail, log }
    } finally {
      removal?.onEnd?.('converged', '')
    }
    // Only the node knows whether a database still runs on the data.
    const options = { filters: { label: [`${STACK_LABEL}=${stack}`] } }
    for await (const attempt of pollAttempts({ intervalMs: 500, signal })) {
      const engine = await host.engine(signal)
      const left = await Promise.all([
        listContainers(engine, signal, options),
        listRawNetworks(engine, signal, options),
      ])
      if (left.flat().length === 0) return { state: 'done', detail: '' }
      if (attempt.elapsedMs() > STOP_TIMEOUT_MS)
        throw new AppError('timeout', `The node still has containers or networks of ${stack}.`, {
          hint: 'Try again when they are gone.',
        })
    }
    return { state: 'stopped' }
  },
})

const checkContainersStep = ({ project, services }: RestoreAction, host: Host): Step => ({
  title: 'Check the containers',
  async *run(_, signal) {
    yield { detail: 'Checking that they keep running' }
    await pause(STABLE_MS, signal)
    if (signal.aborted) return { state: 'stopped' }
    const [found] = await listProjects(await host.engine(signal), signal, project)
    const failed = found?.containers.filter(
      ({ service, state, exitCode }) =>
        state !== 'running' &&
        exitCode !== 0 &&
        !services.some(({ name, isStopped }) => name === service && isStopped),
    )
    if (failed?.length === 0) return { state: 'done', detail: '' }
    throw new AppError(
      'host.commandFailed',
      `${formatList(failed?.map(({ name }) => name) ?? [project])} did not stay running.`,
      {
        hint: `On the node, run: docker compose -p ${project} logs`,
      },
    )
  },
})
