// The first stage of loading: parses and interpolates Compose files of any version. `adaptStack` uses it too.
// The result has each file in two forms: `rawTrees` keeps the `${NAME}` references, and `trees` has the
// variables substituted.
import {
  followsCompose,
  readProjectRecord,
  splitsLikeCompose,
  type ProjectRecord,
  PROJECT_KEY,
  UNBUILT_IMAGE,
} from '#shared/compose/projectRecord.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { filterByProfile } from './filterByProfile.ts'
import { decodeText } from './decodeText.ts'
import { Files } from './stackFileLookup.ts'
import { interpolate } from './interpolate.ts'
import { Problems } from './problems.ts'
import { readYaml } from './readYaml.ts'
import { substitute, substituteLikeCompose } from './substituteVariables.ts'
import type { MapTree } from './yamlTree.ts'
import { readEnvFile, Variables } from './variables.ts'

export interface LoadedFiles {
  /** The files in `source.compose` that could be parsed, in order. */
  readonly rawTrees: readonly MapTree[]
  readonly trees: readonly MapTree[]
  readonly files: Files
  readonly variables: Variables
  readonly problems: Problems
  /** The errors that the translation of a project found. */
  readonly refusals: ProjectRecord['notes']
  readonly followsCompose: boolean
  readonly splitsLikeCompose: boolean
}

export function loadFiles(source: StackSource): LoadedFiles {
  const problems = new Problems()
  const record = readProjectRecord(source)
  const { files, variables } = createLoadContext(source, record, problems)
  // Once the images have names, the files must load without the variables of their builds, as in a rollback.
  const isBuilt = record !== null && source.files.every(({ text }) => !text.includes(UNBUILT_IMAGE))
  const parsedTrees: MapTree[] = []
  for (const path of source.compose) {
    const file = files.get(path)
    if (file === undefined) {
      problems.error(
        'fileMissing',
        [],
        { file: path, line: 1, column: 1, endLine: 1, endColumn: 1 },
        `The stack file ${path} was not found.`,
        'Add the file, or remove it from the list of stack files.',
      )
      continue
    }
    const text = decodeText(file, problems, true)
    const tree = text === null ? null : readYaml(text, problems)
    if (tree !== null) parsedTrees.push(isBuilt ? withoutRecord(tree) : tree)
  }
  const rawTrees =
    source.choosesProfiles === true
      ? filterByProfile(parsedTrees, source.profiles, variablesOf(source, record), problems)
      : parsedTrees
  const trees = rawTrees.map((tree) => interpolate(tree, variables, problems))
  if (source.readsDotEnv === false) warnAboutIgnoredDotEnv(source, variables, problems)
  const refusals = record?.notes.filter(({ severity }) => severity === 'error') ?? []
  return {
    rawTrees,
    trees,
    files,
    variables,
    problems,
    refusals,
    followsCompose: followsCompose(record),
    splitsLikeCompose: splitsLikeCompose(record),
  }
}

const withoutRecord = (tree: MapTree): MapTree => ({
  ...tree,
  entries: new Map([...tree.entries].filter(([key]) => key !== PROJECT_KEY)),
})

/** Warns if variables in `.env` are ignored, because Compose users expect them to be substituted. */
function warnAboutIgnoredDotEnv(source: StackSource, variables: Variables, problems: Problems): void {
  const ignored = dotEnvOf({ ...source, readsDotEnv: true })
  for (const { name, from, places } of variables.list) {
    if (from === 'given' || !ignored.has(name)) continue
    problems.warning(
      'dotEnvUnread',
      [],
      places[0] ?? null,
      `The variable ${name} is not read from .env. This deploy ignores that file, as “docker stack deploy” does.`,
      `Set ${name} in the stack’s variables.`,
    )
  }
}

/** Returns the variables in `source.env`, together with the variables from the `.env` file. */
export const variablesOf = (
  source: StackSource,
  record: Pick<ProjectRecord, 'variables'> | null = readProjectRecord(source),
): Variables => createLoadContext(source, record, new Problems()).variables

function createLoadContext(
  source: StackSource,
  record: Pick<ProjectRecord, 'variables'> | null,
  problems: Problems,
): Pick<LoadedFiles, 'files' | 'variables'> {
  const { origin } = source
  const given = origin === undefined ? source.env : { PWD: origin.folder, HOME: origin.home, ...source.env }
  const explicitVariables = { ...given, ...record?.variables }
  // The CLI resolves paths from the Compose file's folder, regardless of the shell's working directory.
  const files = new Files(source, origin?.folder ?? given['PWD'] ?? null)
  return {
    files,
    variables: new Variables(
      explicitVariables,
      readDotEnv(explicitVariables, files, problems),
      record === null ? substitute : substituteLikeCompose,
    ),
  }
}

/** Parses `.env`. Its values can refer to the variables in `source.env`. */
export const dotEnvOf = (source: StackSource): ReadonlyMap<string, string> =>
  readDotEnv(source.env, new Files(source, null), new Problems())

function readDotEnv(
  explicitVariables: StackSource['env'],
  files: Files,
  problems: Problems,
): ReadonlyMap<string, string> {
  const file = files.dotEnv
  const text = file === undefined ? null : decodeText(file, problems)
  if (file === undefined || text === null) return new Map()
  return readEnvFile(text, explicitVariables, problems)
}
