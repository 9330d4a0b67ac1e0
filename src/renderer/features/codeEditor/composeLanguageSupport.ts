// Provides autocomplete and hover help for Compose files. Uses the same key definitions as the Compose validator.
import type { Completion, CompletionContext, CompletionResult } from '@codemirror/autocomplete'
import type { EditorState } from '@codemirror/state'
import { hoverTooltip } from '@codemirror/view'
import { keyAt, keysUnder } from '#shared/compose/composeKeys.ts'
import { getClusterCompletions, emptyClusterNames, type ClusterNames } from './clusterCompletions.ts'
import { findKeyAt, getYamlPosition, type YamlPosition } from './yamlPath.ts'

/**
 * The names that autocomplete offers. `live` lists objects in the cluster. The other fields come from the stack
 * files.
 */
export interface CompletionNames {
  readonly services: readonly string[]
  readonly networks: readonly string[]
  readonly volumes: readonly string[]
  readonly secrets: readonly string[]
  readonly configs: readonly string[]
  readonly variables: readonly string[]
  readonly profiles: readonly string[]
  readonly live: ClusterNames
}

export const noNames: CompletionNames = {
  services: [],
  networks: [],
  volumes: [],
  secrets: [],
  configs: [],
  variables: [],
  profiles: [],
  live: emptyClusterNames,
}

const getPosition = (state: EditorState, pos: number): YamlPosition => {
  const line = state.doc.lineAt(pos)
  return getYamlPosition((lineIndex) => state.doc.line(lineIndex + 1).text, line.number - 1, pos - line.from)
}

/** `names` is a getter, so that completions always use the current names. */
export const composeCompletion =
  (names: () => CompletionNames) =>
  (context: CompletionContext): CompletionResult | null => {
    const variable = context.matchBefore(/\$\{[A-Za-z0-9_]*$/)
    if (variable !== null) {
      const options = names().variables.map((name) => ({ label: name, type: 'variable', detail: 'variable' }))
      return options.length === 0 ? null : { from: variable.from + 2, options, validFor: /^\w*$/ }
    }
    const position = getPosition(context.state, context.pos)
    const line = context.state.doc.lineAt(context.pos)
    if (!context.explicit && position.typed === '' && position.at === 'key') return null
    const options = getCompletions(position, names())
    if (options.length === 0) return null
    const quote = /^["']/.test(position.typed) ? 1 : 0
    return { from: line.from + position.from + quote, options, validFor: /^[\w./:=! -]*$/ }
  }

export function getCompletions(position: YamlPosition, names: CompletionNames): readonly Completion[] {
  if (position.at === 'value' && position.key !== null) {
    const path = [...position.path, position.key]
    return [
      ...completeNames(path, names),
      ...getClusterCompletions(path, names.live, names),
      ...valuesOf(path),
    ]
  }
  const inList = position.path.at(-1) === '[]'
  const references = completeNames(position.path, names)
  const asKeys =
    !inList && takesNamesAsKeys(position.path) ? references.map(withColon) : inList ? references : []
  const values = inList ? valuesOf(position.path) : []
  const keys = keysUnder(position.path).map((key) => ({
    label: key.name,
    type: 'property',
    detail: key.type,
    apply: key.shape.kind === 'scalar' || key.shape.kind === 'either' ? `${key.name}: ` : `${key.name}:`,
    info: key.ignored === '' ? key.doc : `${key.doc} ${key.ignored}`,
  }))
  return [...asKeys, ...getClusterCompletions(position.path, names.live, names), ...values, ...keys]
}

const withColon = (option: Completion): Completion => ({ ...option, apply: `${option.label}:` })

const valuesOf = (path: readonly string[]): readonly Completion[] =>
  (keyAt(path)?.values ?? []).map((label) => ({ label, type: 'enum' }))

const takesNamesAsKeys = (path: readonly string[]): boolean =>
  path.length === 3 && path[0] === 'services' && (path[2] === 'networks' || path[2] === 'depends_on')

function completeNames(path: readonly string[], names: CompletionNames): readonly Completion[] {
  const [top, , key, fourth, fifth] = path
  const from = (labels: readonly string[], detail: string) =>
    labels.map((label) => ({ label, type: 'variable', detail, boost: 1 }))
  if (top === 'services' && key !== undefined) {
    const isSource = fourth === '[]' && (fifth === 'source' || path.length === 4)
    if (key === 'networks' && (path.length === 3 || path.length === 4)) return from(names.networks, 'network')
    if (key === 'depends_on' && (path.length === 3 || path.length === 4))
      return from(names.services, 'service')
    if (key === 'secrets' && isSource) return from(names.secrets, 'secret')
    if (key === 'configs' && isSource) return from(names.configs, 'config')
    if (key === 'volumes' && fifth === 'source') return from(names.volumes, 'volume')
    if (key === 'volumes' && path.length === 4)
      return from(names.volumes, 'volume').map((each) => ({ ...each, apply: `${each.label}:/` }))
    if (key === 'profiles' && path.length === 4) return from(names.profiles, 'profile')
  }
  return []
}

/** Shows the documentation of the key under the pointer. */
export const composeHover = hoverTooltip((view, pos) => {
  const line = view.state.doc.lineAt(pos)
  const found = findKeyAt(
    (lineIndex) => view.state.doc.line(lineIndex + 1).text,
    line.number - 1,
    pos - line.from,
  )
  if (found === null) return null
  const entry = keyAt([...found.path, found.key])
  if (entry === null) return null
  return {
    pos: line.from + found.from,
    end: line.from + found.to,
    above: true,
    create: () => {
      const dom = document.createElement('div')
      dom.className = 'sd-hover'
      const name = document.createElement('b')
      name.textContent = found.key
      dom.append(name, ` ${entry.type}${entry.since === '' ? '' : `, since ${entry.since}`}`)
      for (const sentence of [entry.doc, entry.ignored]) {
        const text = document.createElement('p')
        text.textContent = sentence
        if (sentence !== '') dom.append(text)
      }
      return { dom }
    },
  }
})
