// Translates a project for Swarm with the command's choices, and reports its problems.
import { variablesOf } from '#core/compose/load/loadFiles.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { ProjectFiles } from '#core/compose/resolve/projectReader.ts'
import { resolveProject } from '#core/compose/resolve/resolveProject.ts'
import {
  BUILD_NODE_CHOICE,
  OVERRIDE_CHOICE,
  PROJECT_KEY,
  REGISTRY_CHOICE,
} from '#shared/compose/projectRecord.ts'
import { AppError } from '#shared/errors.ts'
import { optionFix } from '#shared/fix.ts'
import type { Adaptation, ComposeProblem, StackSource } from '#shared/model/swarm/stack.ts'
import type { Project } from './readProject.ts'
import { assertValid } from './readStackFiles.ts'
import type { Report } from './report.ts'
import type { Session } from './session.ts'

export async function translate(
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
  const { registry, buildOn } = options
  const choices = {
    ...project.choices,
    ...(registry !== undefined && { [REGISTRY_CHOICE]: { text: registry === 'none' ? '' : registry } }),
    ...(buildOn !== undefined && { [BUILD_NODE_CHOICE]: { text: buildOn === 'auto' ? '' : buildOn } }),
    ...options.before,
    ...Object.fromEntries(chosen),
  }
  const { source, adaptations, problems, keptEnv } = await client.stacks.adapt(
    { connectionId, stack: project.stack, source: project.source, choices, isShellEnv: true },
    { signal: session.startDeadline() },
  )
  if (keptEnv?.isOn && !options.keepEnv)
    throw new AppError(
      'stack.blocked',
      `${project.stack} was last deployed with --keep-env. Nothing was changed.`,
      {
        hint: 'To keep the deployed variables, pass --keep-env.\nTo replace them with those of this folder and shell, pass --keep-env=false.',
      },
    )
  report.choices = adaptations.filter(
    ({ ways, effect }) => ways.length > 1 && ['asked', 'refused'].includes(effect),
  )
  const unknown = chosen.find(
    ([id, { way }]) => !adaptations.some((each) => each.id === id && each.way === way),
  )
  const { problems: loaded } = options.keepEnv ? await client.stacks.check({ source }) : loadStack(source)
  const hasErrors = loaded.some(({ severity }) => severity === 'error')
  if (unknown || hasErrors || (!options.quiet && !options.isBrief))
    terminal.err(...report.choices.map(formatChoice))
  else if (isNew && !options.quiet && report.choices.length > 0)
    terminal.err(
      ...report.choices.map((each) => formatChoice({ ...each, ways: [] })),
      '  To see the other options, pass --dry-run.',
    )
  if (unknown)
    throw new AppError(
      'input.invalid',
      `The project has no choice ${unknown[0]} with the option “${unknown[1].way}”.`,
      {
        hint: 'Nothing was changed.',
      },
    )
  const lacksValue = loaded.some(
    ({ code, path }) =>
      code === 'compose.variableMissing' || (code === 'compose.fileMissing' && path.endsWith('.env_file')),
  )
  const fixes =
    keptEnv && (lacksValue || keptEnv.missing.length > 0)
      ? [optionFix(keptEnv.isOn ? 'variable' : 'keepEnv')]
      : []
  assertValid(problems, terminal, fixes)
  if (hasErrors) assertValid(locateInProject(loaded, project.source, adaptations), terminal, fixes)
  return source
}

const formatChoice = ({ id, service, title, ways, way }: Adaptation): string =>
  [
    service === null || title.startsWith(`${service} `) ? title : `${service}: ${title}`,
    ...ways.flatMap((each) => (each.id === way ? [] : `  --choose ${id}=${each.id}  # ${each.label}`)),
  ].join('\n')

/** Moves each problem from its line in the stack file to the last of the project's files that sets the key. */
function locateInProject(
  problems: readonly ComposeProblem[],
  source: StackSource,
  adaptations: readonly Adaptation[],
): ComposeProblem[] {
  const isLeftOut = adaptations.some(({ id, way }) => id === OVERRIDE_CHOICE && way === 'out')
  const { root, locate } = resolveProject(
    ProjectFiles.of(source),
    source.compose.slice(0, isLeftOut ? 1 : undefined),
    variablesOf(source, { variables: {} }).lookup,
  )
  return problems.map((problem) => {
    // The translation's own errors already have such a position.
    if (['', PROJECT_KEY].includes(problem.path) || problem.place?.file !== source.compose[0]) return problem
    const keys = problem.path.split(/[.[\]]+/).filter((key) => key !== '')
    const places = keys.map((_, index) => locate(root.getIn(keys.slice(0, index + 1), true)))
    return { ...problem, place: places.findLast((place) => place !== null) ?? null }
  })
}
