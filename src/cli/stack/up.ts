// Translates the Compose project in the current folder, builds its changed images, and deploys it.
import { loadStack } from '../../main/core/compose/loadStack.ts'
import { parseBuiltImage } from '../../shared/apps/localImages.ts'
import { readProjectRecord, REGISTRY_CHOICE } from '../../shared/compose/projectRecord.ts'
import { AppError } from '../../shared/errors.ts'
import type {
  Adaptation,
  ComposeProblem,
  StackPlan,
  StackRevision,
  StackSource,
} from '../../shared/model/swarm/stack.ts'
import { YamlFile } from '../../shared/yaml/yamlFile.ts'
import { deploy } from './deploy.ts'
import type { Options } from './options.ts'
import { planFiles, showPlan } from './plan.ts'
import { readProject, type Project } from './readProject.ts'
import { assertValid } from './readStackFiles.ts'
import type { Report } from './report.ts'
import { withSession, type Session } from './session.ts'
import type { Terminal } from './terminal.ts'

/** Returns the exit code. */
export async function up(options: Options, terminal: Terminal, report: Report): Promise<number> {
  const at = new Date().toISOString()
  const project = await readProject(options, terminal)
  return withSession({ ...options, stack: project.stack }, terminal, async (session) => {
    const { client, connectionId, startDeadline } = session
    const [newest] = await client.stacks.revisions(
      { connectionId, stack: project.stack },
      { signal: startDeadline() },
    )
    const isNew = await checkOrigin(session, newest)
    const source = await translate(session, project, isNew, report)
    const createPlan = async (rebuild = false): Promise<StackPlan> => {
      const plan = await planFiles(session, source, rebuild)
      // The lines of the translated files are not those of the project.
      return { ...plan, findings: plan.findings.map((each) => ({ ...each, place: null })) }
    }
    let plan: StackPlan | null = await createPlan(options.rebuild)
    if (options.dryRun || plan.blocked) {
      showPlan(session, plan, report)
      return 0
    }
    if (plan.builds !== undefined) {
      await build(session, plan)
      plan = null
    }
    const nextPlan = async (): Promise<StackPlan> => {
      const next = plan ?? (await createPlan())
      plan = null
      return next
    }
    return deploy(session, nextPlan, report, { requested: { at, revision: newest?.id } })
  })
}

/** Returns true for a new stack. Throws if the name belongs to a stack or a Compose project that `up` would damage. */
async function checkOrigin(
  { client, connectionId, options, startDeadline }: Session,
  newest: StackRevision | undefined,
): Promise<boolean> {
  const { stack } = options
  const call = { signal: startDeadline() }
  if (
    !(await client.stacks.list({ connectionId }, call)).some(
      ({ name, services }) => name === stack && services > 0,
    )
  ) {
    const running = (await client.standalone.nodeProjects({ connectionId }, call)).find(
      (each) => each.name === stack && each.running > 0,
    )
    if (running === undefined) return true
    throw new AppError('engine.conflict', `${stack} is running with Compose on ${running.hostname}.`, {
      hint: 'To keep its data, open Swarmdeck and convert the project to a stack. To deploy beside it, pass another name with -p.',
    })
  }
  if (options.adopt) return false
  // Without a readable history, only a built image shows where the stack came from.
  const isOwn =
    newest === undefined || newest.filesUnavailable
      ? (await client.stacks.get({ connectionId, stack }, call)).members.some(
          ({ image }) => parseBuiltImage(image) !== null,
        )
      : readProjectRecord(
          (await client.stacks.revision({ connectionId, stack, revision: newest.id }, call)).source,
        )?.origin === 'folder'
  if (isOwn) return false
  throw new AppError('engine.conflict', `The stack ${stack} was not deployed from a project’s folder.`, {
    hint: 'To replace its files with this project, pass --adopt, and check the plan with --dry-run first. Otherwise, pass another name with -p.',
  })
}

async function translate(
  session: Session,
  project: Project,
  isNew: boolean,
  report: Report,
): Promise<StackSource> {
  const { client, connectionId, options, terminal } = session
  const chosen = options.choices.map((text) => {
    const [, id = text, way = '', value] = /^([^=]+)=([^:]+)(?::(.*))?$/s.exec(text) ?? []
    return [id, { way, ...(value !== undefined && { text: value }) }] as const
  })
  const { registry } = options
  const choices = {
    ...project.choices,
    ...(registry !== undefined && { [REGISTRY_CHOICE]: { text: registry === 'none' ? '' : registry } }),
    ...Object.fromEntries(chosen),
  }
  const { source, adaptations, problems } = await client.stacks.adapt(
    { connectionId, stack: project.stack, source: project.source, choices },
    { signal: session.startDeadline() },
  )
  report.choices = adaptations.filter(
    ({ ways, effect }) => ways.length > 1 && ['asked', 'refused'].includes(effect),
  )
  const unknown = chosen.find(
    ([id, { way }]) => !adaptations.some((each) => each.id === id && each.way === way),
  )
  const { file, problems: loaded } = loadStack(source)
  const hasErrors = loaded.some(({ severity }) => severity === 'error')
  if (unknown || hasErrors || (!options.quiet && (isNew || options.dryRun)))
    terminal.err(...report.choices.map(formatChoice))
  if (unknown)
    throw new AppError(
      'input.invalid',
      `The project has no choice ${unknown[0]} with the option “${unknown[1].way}”.`,
      {
        hint: 'Nothing was changed.',
      },
    )
  assertValid(problems, terminal)
  assertValid(
    loaded.map((each) => locateInProject(each, project.source, source)),
    terminal,
  )
  // The variables are saved in the stack's history, so pass on only those that the files use.
  const dotEnv = source.files.find(({ path }) => path === '.env')?.text ?? ''
  const inDotEnv = new Set([...dotEnv.matchAll(/\$\{?(\w+)/g)].map(([, name]) => name))
  const used = Object.entries(source.env).filter(
    ([name]) => file?.read.variables.has(name) || inDotEnv.has(name),
  )
  return { ...source, env: Object.fromEntries(used) }
}

const formatChoice = ({ id, service, title, ways, way }: Adaptation): string =>
  [
    service === null || title.startsWith(`${service} `) ? title : `${service}: ${title}`,
    ...ways.flatMap((each) => (each.id === way ? [] : `  --choose ${id}=${each.id}  # ${each.label}`)),
  ].join('\n')

/** Moves a problem from its line in the translated files to the same key in the project's file. */
function locateInProject(
  problem: ComposeProblem,
  project: StackSource,
  translated: StackSource,
): ComposeProblem {
  const [original, changed] = [project, translated].map(({ files }) =>
    files.find(({ path }) => path === problem.place?.file),
  )
  if (problem.path === '' || original === undefined || original.text === changed?.text) return problem
  const yaml = new YamlFile(original.path, original.text)
  const keys = problem.path.split(/[.[\]]+/).filter((key) => key !== '')
  const places = keys.map((_, index) => yaml.locate(yaml.document.getIn(keys.slice(0, index + 1), true)))
  return { ...problem, place: places.findLast((place) => place !== null) ?? null }
}

/** `--timeout` does not apply, because a build has its own limit. */
async function build(
  { client, connectionId, options, terminal }: Session,
  { id, stack }: StackPlan,
): Promise<void> {
  let operation = await client.actions.run({ connectionId, action: { kind: 'stack.build', stack, plan: id } })
  const stop = (): void => void client.actions.detach({ operationId: operation.id }).catch(() => {})
  if (terminal.interrupt.aborted) stop()
  terminal.interrupt.addEventListener('abort', stop, { once: true })
  // The first line only says that the operation has started.
  let last = operation.log.at(0)
  for await (const { operations } of client.actions.watch(undefined)) {
    operation = operations.find((each) => each.id === operation.id) ?? operation
    // The log holds only the newest lines.
    const printed = operation.log.findLastIndex(({ at, text }) => at === last?.at && text === last.text)
    if (!options.quiet) terminal.err(...operation.log.slice(printed + 1).map(({ text }) => text))
    last = operation.log.at(-1)
    if (operation.state !== 'running') break
  }
  terminal.interrupt.removeEventListener('abort', stop)
  if (operation.state === 'converged') return
  throw operation.error
    ? AppError.fromData(operation.error)
    : new AppError('cancelled', 'The build was stopped.')
}
