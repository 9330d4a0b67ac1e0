// What a rule of adapting sees and may do: one service (or top-level thing) of one file, and the way to say what it changes.
import type { YAMLMap } from 'yaml'
import type { ShareProfile } from '../../../../shared/model/share.ts'
import type {
  AdaptChoices,
  Adaptation,
  ComposeProblem,
  StackFile,
  StackSource,
} from '../../../../shared/model/stack.ts'
import { substitute } from '../load/template.ts'
import type { Lookup } from '../load/variables.ts'
import type { YamlFile } from './yamlFile.ts'
import { pairOf } from './yamlNodes.ts'

/** What a rule has to say about one key. */
export interface Notice {
  readonly key: string
  /** Told apart from others of the same key, as in `ports.0`; the key itself where left out. */
  readonly as?: string
  readonly effect: Adaptation['effect']
  /** May depend on what was chosen. */
  readonly title: string | ((choice: Choice) => string)
  readonly reason: string | ((choice: Choice) => string)
  readonly hint?: string | ((choice: Choice) => string)
  /** False where the file would not load with the key as it is. */
  readonly switchable?: boolean
  readonly on?: boolean
  readonly ways?: Adaptation['ways']
  readonly way?: string
  readonly text?: string
  /** The way that leaves all as it is: nothing is applied with it. */
  readonly idleWay?: string
  /** The only ways that need the text; all where left out. */
  readonly textFor?: readonly string[]
  readonly build?: (choice: Choice) => Adaptation['build']
  readonly at?: unknown
}

/** What the user decided, or what is proposed where they did not. */
export interface Choice {
  readonly on: boolean
  readonly way: string | null
  readonly text: string | null
}

/** The whole of what is adapted. Rules add files and problems to it. */
export interface StackScene {
  readonly source: StackSource
  readonly stack: string
  readonly choices: AdaptChoices
  /** Those that were saved. */
  readonly shares: readonly ShareProfile[]
  /** The variables that the files are filled in with. The files themselves keep theirs. */
  readonly lookup: Lookup
  readonly adaptations: Adaptation[]
  /** Of the adaptations so far. */
  readonly ids: Set<string>
  readonly problems: ComposeProblem[]
  /** By path; changed and new ones in their new text. */
  readonly files: Map<string, StackFile>
  /** Reads a file once; null where it is not there or holds no mapping. */
  readonly yaml: (path: string) => YamlFile | null
  /** The first document, in which new top-level networks, configs and volumes go. */
  readonly main: YAMLMap
  /** Compose files to merge, as they will be. */
  readonly compose: string[]
  /** By path, the files that others include. */
  readonly included: Map<string, Included>
  /** By name, what each of the merged files says of a service: later ones win. */
  readonly services: Map<string, readonly Scene[]>
  /** Services that others wait for until they have ended well: they run once. */
  readonly runOnce: Set<string>
  /** By service, those that share its network. */
  readonly sharers: Map<string, ReadonlySet<string>>
  /** By service, the folder that its image is built from, as the files here are called. */
  readonly contexts: Map<string, string>
  /** What became of a folder or file beside the Compose file: whoever mounts it too gets the same. */
  readonly mounted: Map<string, { readonly way: string | null; readonly volume: string | null }>
  /** Names of nodes that a service may be placed on, the best first; empty where they are not known. */
  readonly nodes: readonly string[]
  /** Those of them that are managers. */
  readonly managers: readonly string[]
  /** Volumes that adapting has made local to each node. */
  readonly localVolumes: Set<string>
  /** Whether anything was changed so far. */
  isChanged: boolean
}

/** What `include` gives a file beside its name. */
export interface Included {
  /** Where its relative paths begin. */
  readonly folder: string
  /** Files with variables that only it knows, and these variables. */
  readonly envFiles: readonly string[]
  readonly variables: ReadonlyMap<string, string>
}

export interface Scene {
  readonly stack: StackScene
  readonly file: YamlFile
  /** As in `services.web` or `volumes.data`; empty for the file as such. */
  readonly path: string
  readonly service: string | null
  /** With aliases and merge keys spelled out, save that of the file as such. */
  readonly node: YAMLMap
  /** Says it; where the answer is `on`, the rule does it. */
  tell(notice: Notice): Choice
  /** Says that it was changed where nothing is told of that, as by the rule of another service. */
  readonly touch: () => void
  readonly isChanged: () => boolean
}

/** All that the merged files say of the service that this is a part of: later ones win. */
export const partsOf = ({ stack, service }: Scene): readonly Scene[] =>
  stack.services.get(service ?? '') ?? []

/** What a text stands for once its variables are filled in: rules judge by that, while the file keeps its variables. */
export const filledIn = ({ stack }: Pick<Scene, 'stack'>, text: string): string =>
  substitute(text, stack.lookup).text

/** The same for a path of the machine, where PWD is the folder of the files. */
export const filledPath = ({ stack }: Pick<Scene, 'stack'>, text: string): string =>
  substitute(text, (name) => (name === 'PWD' ? '.' : stack.lookup(name))).text

export function sceneOf(
  stack: StackScene,
  file: YamlFile,
  at: {
    readonly path: string
    readonly service: string | null
    readonly node: YAMLMap
    readonly key?: unknown
  },
): Scene {
  let isChanged = false
  const touch = (): void => {
    isChanged = true
    stack.isChanged = true
  }
  return {
    stack,
    file,
    ...at,
    touch,
    isChanged: () => isChanged,
    tell: (notice) => {
      const key = notice.as ?? notice.key
      const id = freeId(stack, `${at.path === '' ? '' : `${at.path}.`}${key}`, file)
      const given = stack.choices[id] ?? {}
      const switchable = notice.switchable ?? true
      const ways = notice.ways ?? []
      const way = ways.some(({ id }) => id === given.way)
        ? (given.way ?? null)
        : (notice.way ?? ways[0]?.id ?? null)
      const isIdle = way !== null && way === notice.idleWay
      const choice: Choice = {
        on: !isIdle && (switchable ? (given.on ?? notice.on ?? true) : true),
        way,
        text: given.text ?? notice.text ?? null,
      }
      const inWords = (words: Notice['title'] | undefined): string =>
        typeof words === 'function' ? words(choice) : (words ?? '')
      stack.ids.add(id)
      stack.adaptations.push({
        id,
        service: at.service,
        key: notice.key,
        effect: notice.effect,
        title: inWords(notice.title),
        reason: inWords(notice.reason),
        hint: inWords(notice.hint),
        ...choice,
        text: notice.textFor === undefined || notice.textFor.includes(choice.way ?? '') ? choice.text : null,
        switchable,
        ways,
        ...(notice.build === undefined ? {} : { build: notice.build(choice) }),
        place: firstPlace(file, [notice.at, pairOf(at.node, notice.key)?.key, at.node, at.key]),
      })
      if (choice.on) touch()
      return choice
    },
  }
}

/** Where what was made here stands nowhere, what it was made of does. */
function firstPlace(file: YamlFile, nodes: readonly unknown[]): Adaptation['place'] {
  for (const node of nodes) {
    const place = file.place(node)
    if (place !== null) return place
  }
  return null
}

/** The same thing may stand in several files. */
function freeId({ ids }: StackScene, id: string, file: YamlFile): string {
  const isTaken = (each: string): boolean => ids.has(each)
  if (!isTaken(id)) return id
  let other = `${id}@${file.path}`
  for (let count = 2; isTaken(other); count++) other = `${id}@${file.path}:${count}`
  return other
}
