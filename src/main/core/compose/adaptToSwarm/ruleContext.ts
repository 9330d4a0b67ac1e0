// The context passed to an adaptation rule: one service or top-level object of the resolved project.
import type { YAMLMap } from 'yaml'
import type { ShareProfile } from '#shared/model/data/networkShare.ts'
import type {
  AdaptChoices,
  Adaptation,
  ComposeLocation,
  ComposeProblem,
  StackFile,
  StackSource,
} from '#shared/model/swarm/stack.ts'
import type { ProjectBuild, ProjectNote, ProjectRecord } from '#shared/compose/projectRecord.ts'
import type { RelayedPort } from '#shared/network/portRelay.ts'
import type { substitute } from '../load/substituteVariables.ts'
import type { Lookup } from '../load/variables.ts'
import { dropKey, mapIn, pairOf, textIn } from '#shared/yaml/yamlNodes.ts'
import type { DeployedProject } from './deployedProject.ts'
import type { RelativeBind } from './service/inspectBind.ts'
import type { RunningProject } from '#shared/model/swarm/runningProject.ts'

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

export interface AdaptOptions {
  readonly stack: string
  /** The user's choices by adaptation ID. */
  readonly choices?: AdaptChoices
  /** The variables that rules can inspect. Pass this if `source.env` is incomplete. */
  readonly env?: StackSource['env']
  /** Saved network shares that the user can choose as storage for volumes. */
  readonly shares?: readonly ShareProfile[]
  /** True if the Engine runs on the computer that has the project's folder. */
  readonly isLocal?: boolean
  /** If true, database ports stay published. The plan still warns about them. */
  readonly keepsDatabasePorts?: boolean
  /** The running Compose project that the stack replaces. */
  readonly conversion?: RunningProject | undefined
  /** The files of the stack's last revision. */
  readonly deployed?: StackSource | undefined
  /** The files of the revisions before that, newest first. */
  readonly earlier?: readonly StackSource[]
  /** Recorded with the translation's own problems. */
  readonly problems?: readonly ComposeProblem[]
}

/** The user's choices, and the proposals that have been made. */
export interface ProposalLog {
  readonly choices: AdaptChoices
  readonly adaptations: Adaptation[]
  readonly notes: ProjectNote[]
  /** Finds a node in the user's files. A node that a rule created has no position. */
  readonly locate: (node: unknown) => ComposeLocation | null
}

/** State that all rules share. Rules add files and problems to this state. */
export interface AdaptContext
  extends ProposalLog, Required<Pick<AdaptOptions, 'shares' | 'earlier' | 'isLocal' | 'keepsDatabasePorts'>> {
  readonly source: StackSource
  /** The stack's name. */
  readonly name: string
  readonly origin: ProjectRecord['origin']
  readonly conversion: RunningProject | undefined
  /**
   * Looks up the value of a variable, so that rules can inspect it. The adapted files keep `${NAME}` as
   * written.
   */
  readonly lookup: Lookup
  readonly substitute: typeof substitute
  readonly problems: ComposeProblem[]
  /** The stack's files by path, including the files that rules have changed or created. */
  readonly files: Map<string, StackFile>
  /** The resolved document, which the rules edit. */
  readonly root: YAMLMap
  /** All of the project's Compose files. */
  readonly compose: readonly string[]
  /** By name. It includes the services that are not deployed. */
  readonly services: Map<string, RuleContext>
  /** Services that others depend on with `service_completed_successfully`. */
  readonly runOnce: Set<string>
  readonly builds: Map<string, ProjectBuild>
  readonly relayedPorts: RelayedPort[]
  /** By project path, the relative bind mounts of all services. */
  readonly binds: Map<string, readonly RelativeBind[]>
  /** By service, the targets of all of its mounts. */
  readonly targets: Map<string, readonly string[]>
  readonly listensOn: ProjectRecord['listensOn']
  readonly upstreams: ProjectRecord['upstreams']
  /** The fields of the project's record that describe its mounts. */
  readonly mountRecord: Pick<
    ProjectRecord,
    'leftOut' | 'sources' | 'folders' | 'undecidedFolders' | 'emptied' | 'ignoredModes'
  >
  /** The folders whose files are needed but were not read. */
  readonly unread: Map<string, 'all' | 'tracked'>
  /** The project's last revision. */
  readonly deployed: DeployedProject | null
  /**
   * How each relative bind mount was converted, by path. Other services that mount the same path reuse the
   * conversion.
   */
  readonly mounted: Map<string, { readonly way: string | null; readonly volume: string | null }>
}

interface Location {
  /** The key path of `node`, such as `services.web` or `volumes.data`. Empty for the root. */
  readonly path: string
  readonly service: string | null
  readonly node: YAMLMap
  readonly key?: unknown
}

export interface RuleContext extends Location {
  readonly stack: AdaptContext
  /** Records the proposal. The rule should apply it if the returned choice is `on`. */
  propose(proposal: Proposal): Choice
}

/** Returns the interpolated text for rules to inspect. The file itself keeps its variables. */
export const expandVariables = ({ stack }: Pick<RuleContext, 'stack'>, text: string): string =>
  stack.substitute(text, stack.lookup).text

/** Like `expandVariables`, but resolves PWD to the project folder. */
export const expandPath = ({ stack }: Pick<RuleContext, 'stack'>, text: string): string =>
  stack.substitute(text, (name) => (name === 'PWD' ? '.' : stack.lookup(name))).text

/** The service's interpolated image, or an empty string. */
export const imageOf = (context: RuleContext): string =>
  expandVariables(context, textIn(context.node, 'image') ?? '')

/** Removes the key at this path below the context's node. */
export function dropPath({ node }: RuleContext, ...path: readonly string[]): void {
  const parent = mapIn(node, ...path.slice(0, -1))
  if (parent !== null) dropKey(parent, path.at(-1) ?? '')
}

export const createRuleContext = (stack: AdaptContext, location: Location): RuleContext => ({
  stack,
  ...location,
  propose: (proposal) => propose(stack, location, proposal),
})

export function propose(stack: ProposalLog, location: Location, proposal: Proposal): Choice {
  const id = proposal.id ?? [location.path, proposal.idSuffix ?? proposal.key].filter(Boolean).join('.')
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
  const adaptation: Adaptation = {
    id,
    service: location.service,
    key: proposal.key,
    effect: proposal.effect,
    title: resolveText(proposal.title),
    reason: resolveText(proposal.reason),
    hint: resolveText(proposal.hint),
    ...choice,
    text: proposal.textFor === undefined || proposal.textFor.includes(choice.way ?? '') ? choice.text : null,
    switchable,
    ways,
    place:
      [proposal.at, pairOf(location.node, proposal.key)?.key, location.node, location.key]
        .map(stack.locate)
        .find(Boolean) ?? null,
  }
  stack.adaptations.push(adaptation)
  const isLoss = proposal.effect === 'refused' && choice.on
  const report = proposal.report?.(choice) ?? (isLoss ? (['warning', 'unsupported'] as const) : undefined)
  if (report !== undefined) stack.notes.push(toNote(adaptation, ...report))
  return choice
}

/** Version 0.3 stored the choice for a key in a later file as `ID@file`. */
export const findChoice = (choices: AdaptChoices, id: string): AdaptChoices[string] | undefined =>
  choices[id] ?? Object.entries(choices).findLast(([key]) => key.startsWith(`${id}@`))?.[1]

function toNote(adaptation: Adaptation, severity: ProjectNote['severity'], code: string): ProjectNote {
  const { service, title, reason, hint, place } = adaptation
  const message = `${service === null || title.startsWith(`${service} `) ? '' : `${service}: `}${title}.`
  const services = adaptation.key === 'ports' && service !== null && { services: [service] }
  const note = { severity, code, message, hint: `${reason} ${hint}`.trim(), ...services }
  return severity === 'error' && place !== null ? { ...note, place } : note
}
