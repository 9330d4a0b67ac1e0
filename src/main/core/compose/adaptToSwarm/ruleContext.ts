// The context passed to an adaptation rule: one service or top-level object in one file.
import type { YAMLMap } from 'yaml'
import type { ShareProfile } from '../../../../shared/model/data/networkShare.ts'
import type {
  AdaptChoices,
  Adaptation,
  ComposeProblem,
  StackFile,
  StackSource,
} from '../../../../shared/model/swarm/stack.ts'
import type { ProjectBuild, ProjectNote, ProjectRecord } from '../../../../shared/compose/projectRecord.ts'
import type { RelayedPort } from '../../../../shared/network/portRelay.ts'
import type { substitute } from '../load/substituteVariables.ts'
import type { Lookup } from '../load/variables.ts'
import type { YamlFile } from '../../../../shared/yaml/yamlFile.ts'
import { dropKey, hasKey, mapIn, pairOf, textIn } from '../../../../shared/yaml/yamlNodes.ts'
import type { DeployedProject } from './deployedProject.ts'
import type { RelativeBind } from './service/inspectBind.ts'
import type { RunningProject } from '../../../../shared/model/swarm/runningProject.ts'

/** A change that a rule proposes for one key. */
export interface Proposal {
  readonly key: string
  /**
   * The last part of the adaptation ID. Defaults to `key`. Set it if a rule makes several proposals for the
   * same key. Choices also apply to later versions of the files, so never use a list index.
   */
  readonly idSuffix?: string
  /** Replaces the whole ID. */
  readonly id?: string
  readonly effect: Adaptation['effect']
  readonly title: string | ((choice: Choice) => string)
  readonly reason: string | ((choice: Choice) => string)
  readonly hint?: string | ((choice: Choice) => string)
  /** Whether the user can disable the change. False if the file would not load without it. */
  readonly switchable?: boolean
  readonly on?: boolean
  readonly ways?: Adaptation['ways']
  readonly way?: string
  readonly text?: string
  /** The ID of the option in `ways` that leaves the file unchanged. */
  readonly noOpOption?: string
  /** The IDs of the options in `ways` that show a text field. Defaults to all options. */
  readonly textFor?: readonly string[]
  /** Whether the plan of a project reports the change. By default, it warns about the effect `refused`. */
  readonly report?: (choice: Choice) => readonly [ProjectNote['severity'], code: string] | undefined
  readonly at?: unknown
}

/** The user's choice, or the proposal's default. */
export interface Choice {
  readonly on: boolean
  readonly way: string | null
  readonly text: string | null
}

/** State that all rules share. Rules add files and problems to this state. */
export interface AdaptContext {
  readonly source: StackSource
  readonly stack: string
  readonly choices: AdaptChoices
  readonly shares: readonly ShareProfile[]
  /**
   * Looks up the value of a variable, so that rules can inspect it. The adapted files keep `${NAME}` as
   * written.
   */
  readonly lookup: Lookup
  readonly substitute: typeof substitute
  /** Set if the files are translated as a project. `isLocal` means that the Engine runs on this computer. */
  readonly asProject: { readonly origin: ProjectRecord['origin']; readonly isLocal: boolean } | undefined
  readonly notes: ProjectNote[]
  readonly adaptations: Adaptation[]
  /** Adaptation IDs used so far. */
  readonly ids: Set<string>
  readonly problems: ComposeProblem[]
  /** The stack's files by path, including the files that rules have changed or created. */
  readonly files: Map<string, StackFile>
  /** Parses and caches a file. Returns null if it is missing or not a YAML mapping. */
  readonly yaml: (path: string) => YamlFile | null
  /** The root of the first Compose file. New top-level networks, configs and volumes are added here. */
  readonly main: YAMLMap
  /** The Compose files to merge after adapting. */
  readonly compose: string[]
  /** The files that are loaded through `include`, keyed by path. */
  readonly included: Map<string, IncludedFile>
  /** Each service's definitions, one per file. Later definitions take precedence. */
  readonly services: Map<string, readonly RuleContext[]>
  /** Services that others depend on with `service_completed_successfully`. */
  readonly runOnce: Set<string>
  /** Maps a service to the services that share its network namespace. */
  readonly networkSharers: Map<string, ReadonlySet<string>>
  readonly builds: Map<string, ProjectBuild>
  readonly relayedPorts: RelayedPort[]
  /** By project path, the relative bind mounts of all services. */
  readonly binds: Map<string, readonly RelativeBind[]>
  /** By service, the targets of all of its mounts. */
  readonly targets: Map<string, readonly string[]>
  /** The fields of the project's record that describe its mounts. */
  readonly mountRecord: Pick<ProjectRecord, 'leftOut' | 'sources'>
  /** The folders whose files are needed but were not read. */
  readonly unread: Map<string, 'all' | 'tracked'>
  /** The project's last revision. */
  readonly deployed: DeployedProject | null
  /**
   * How each relative bind mount was converted, by path. Other services that mount the same path reuse the
   * conversion.
   */
  readonly mounted: Map<string, { readonly way: string | null; readonly volume: string | null }>
  /**
   * If true, database ports stay published. Set this if the user cannot review the adaptations, as with
   * templates. The deploy plan still warns about the ports.
   */
  readonly keepsDatabasePorts: boolean
  /** The Compose project that the stack replaces. */
  readonly project: RunningProject | undefined
  isChanged: boolean
}

export interface IncludedFile {
  /** The base folder for the file's relative paths. */
  readonly folder: string
  /** Env files that apply to this file only. */
  readonly envFiles: readonly string[]
  readonly variables: ReadonlyMap<string, string>
}

export interface RuleContext {
  readonly stack: AdaptContext
  readonly file: YamlFile
  /** The key path of `node`, such as `services.web` or `volumes.data`. Empty for the root of the file. */
  readonly path: string
  readonly service: string | null
  /** The YAML mapping to adapt. Aliases and merge keys are already expanded, except in the file's root mapping. */
  readonly node: YAMLMap
  /** Records the proposal. The rule should apply it if the returned choice is `on`. */
  propose(proposal: Proposal): Choice
  /** Call this after editing `node` without `propose`, for example from a rule for another service. */
  readonly markChanged: () => void
  readonly isChanged: () => boolean
}

/** The definitions of this service in all merged files. Later definitions take precedence. */
export const definitionsOf = ({ stack, service }: RuleContext): readonly RuleContext[] =>
  stack.services.get(service ?? '') ?? []

/** Returns the interpolated text for rules to inspect. The file itself keeps its variables. */
export const expandVariables = ({ stack }: Pick<RuleContext, 'stack'>, text: string): string =>
  stack.substitute(text, stack.lookup).text

/** Like `expandVariables`, but resolves PWD to the project folder. */
export const expandPath = ({ stack }: Pick<RuleContext, 'stack'>, text: string): string =>
  stack.substitute(text, (name) => (name === 'PWD' ? '.' : stack.lookup(name))).text

/** The service's interpolated image, or an empty string. */
export const imageOf = (context: RuleContext): string =>
  expandVariables(
    context,
    definitionsOf(context)
      .flatMap(({ node }) => textIn(node, 'image') ?? [])
      .at(-1) ?? '',
  )

/** Removes the key at this path from the service's definitions in all files. */
export function dropEverywhere(context: RuleContext, ...path: readonly string[]): void {
  for (const { node, markChanged } of definitionsOf(context)) {
    const [parent, key] = [mapIn(node, ...path.slice(0, -1)), path.at(-1) ?? '']
    if (parent === null || !hasKey(parent, key)) continue
    dropKey(parent, key)
    markChanged()
  }
}

export function createRuleContext(
  stack: AdaptContext,
  file: YamlFile,
  location: {
    readonly path: string
    readonly service: string | null
    readonly node: YAMLMap
    readonly key?: unknown
  },
): RuleContext {
  let isChanged = false
  const markChanged = (): void => {
    isChanged = true
    stack.isChanged = true
  }
  return {
    stack,
    file,
    ...location,
    markChanged,
    isChanged: () => isChanged,
    propose: (proposal) => {
      const key = proposal.idSuffix ?? proposal.key
      const id =
        proposal.id ?? uniqueId(stack, `${location.path === '' ? '' : `${location.path}.`}${key}`, file)
      const userChoice = findChoice(stack.choices, id) ?? {}
      const switchable = proposal.switchable ?? true
      const ways = proposal.ways ?? []
      const way = ways.some(({ id }) => id === userChoice.way)
        ? (userChoice.way ?? null)
        : (proposal.way ?? ways[0]?.id ?? null)
      const isNoOp = way !== null && way === proposal.noOpOption
      const choice: Choice = {
        on: !isNoOp && (switchable ? (userChoice.on ?? proposal.on ?? true) : true),
        way,
        text: userChoice.text ?? proposal.text ?? null,
      }
      const resolveText = (template: Proposal['title'] | undefined): string =>
        typeof template === 'function' ? template(choice) : (template ?? '')
      stack.ids.add(id)
      const adaptation: Adaptation = {
        id,
        service: location.service,
        key: proposal.key,
        effect: proposal.effect,
        title: resolveText(proposal.title),
        reason: resolveText(proposal.reason),
        hint: resolveText(proposal.hint),
        ...choice,
        text:
          proposal.textFor === undefined || proposal.textFor.includes(choice.way ?? '') ? choice.text : null,
        switchable,
        ways,
        place: findPosition(file, [
          proposal.at,
          pairOf(location.node, proposal.key)?.key,
          location.node,
          location.key,
        ]),
      }
      stack.adaptations.push(adaptation)
      const isLoss = proposal.effect === 'refused' && choice.on
      const report = proposal.report?.(choice) ?? (isLoss ? (['warning', 'unsupported'] as const) : undefined)
      if (report !== undefined) stack.notes.push(toNote(adaptation, ...report))
      if (choice.on) markChanged()
      return choice
    },
  }
}

/** A choice for the same key in a later file, `ID@file`, still applies once only one file has that key. */
export const findChoice = (choices: AdaptChoices, id: string): AdaptChoices[string] | undefined =>
  choices[id] ?? Object.entries(choices).findLast(([key]) => key.startsWith(`${id}@`))?.[1]

function toNote(adaptation: Adaptation, severity: ProjectNote['severity'], code: string): ProjectNote {
  const { service, title, reason, hint, place } = adaptation
  const message = `${service === null || title.startsWith(`${service} `) ? '' : `${service}: `}${title}.`
  const note = { severity, code, message, hint: `${reason} ${hint}`.trim() }
  return severity === 'error' && place !== null ? { ...note, place } : note
}

/** Returns the first source position found in `nodes`. YAML nodes that a rule created have no position. */
function findPosition(file: YamlFile, nodes: readonly unknown[]): Adaptation['place'] {
  for (const node of nodes) {
    const place = file.locate(node)
    if (place !== null) return place
  }
  return null
}

/** Makes an adaptation ID unique, because the same key can appear in several files. */
function uniqueId({ ids }: AdaptContext, id: string, file: YamlFile): string {
  const isTaken = (each: string): boolean => ids.has(each)
  if (!isTaken(id)) return id
  let other = `${id}@${file.path}`
  for (let count = 2; isTaken(other); count++) other = `${id}@${file.path}:${count}`
  return other
}
