// Finds the variables that a project was started with, if they came from a shell or `.env` has changed since.
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { parseComposeRoot } from '#shared/yaml/parseComposeRoot.ts'
import { getPath } from '#shared/util/json.ts'
import { toAssignments } from '#core/compose/adaptToSwarm/service/assignments.ts'
import { variablesOf } from '#core/compose/load/loadFiles.ts'
import type { InspectedProject } from './inspectProject.ts'

/** No variable can contain this character. */
const PLACEHOLDER = '\0'

/** Returns each value that explains why the containers' variables or labels differ from the files. */
export function recoverVariables(
  source: StackSource,
  { name, folder, containers }: InspectedProject,
): StackSource['env'] {
  const { lookup, substitute } = variablesOf(source, {
    variables: { COMPOSE_PROJECT_NAME: name, PWD: folder },
  })
  const roots = source.compose.map((path) =>
    parseComposeRoot(source.files.find((file) => file.path === path)?.text ?? ''),
  )
  const settings = containers.flatMap(({ service, env, labels }) =>
    Object.entries({ environment: env, labels }).flatMap(([section, values]) => {
      const running = new Map(toAssignments(values))
      const written = new Map(
        roots.flatMap((root) => toAssignments(getPath(root, 'services', service, section))),
      )
      return [...written].flatMap(([key, text]) => {
        const [template, actual] = [text ?? `\${${key}}`, running.get(key)]
        if (typeof actual !== 'string') return []
        return substitute(template, lookup).uses.map((use) => ({ variable: use.name, template, actual }))
      })
    }),
  )
  const recovered = new Map<string, string>()
  for (const [variable, uses] of Map.groupBy(settings, (each) => each.variable)) {
    const expand = (template: string, value: string | undefined) =>
      substitute(template, (each) => (each === variable ? value : (recovered.get(each) ?? lookup(each)))).text
    if (uses.some(({ template, actual }) => expand(template, lookup(variable)) === actual)) continue
    const candidates = uses.flatMap(({ template, actual }) => {
      const [before = '', after = ''] = expand(template, PLACEHOLDER).split(PLACEHOLDER)
      const value = actual.slice(before.length, actual.length - after.length)
      return expand(template, value) === actual ? [value] : []
    })
    const [value, other] = new Set(candidates)
    if (value !== undefined && other === undefined) recovered.set(variable, value)
  }
  return Object.fromEntries(recovered)
}
