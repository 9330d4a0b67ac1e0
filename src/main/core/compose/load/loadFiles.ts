// The first half of loading, of use for any compose file: texts become trees with variables filled in, whatever version
// they are of. Adapting files for one machine starts from here, too: `rawTrees` are as written, `trees` filled in.
import type { StackSource } from '../../../../shared/model/stack.ts'
import { chosenByProfile } from './chosenByProfile.ts'
import { decodeText } from './decodeText.ts'
import { Files } from './files.ts'
import { interpolate } from './interpolate.ts'
import { Problems } from './problems.ts'
import { readYaml } from './readYaml.ts'
import type { MapTree } from './tree.ts'
import { readEnvFile, Variables } from './variables.ts'

export interface LoadedFiles {
  /** Those of `source.compose` that could be read, in their order. */
  readonly rawTrees: readonly MapTree[]
  readonly trees: readonly MapTree[]
  readonly files: Files
  readonly variables: Variables
  readonly problems: Problems
}

export function loadFiles(source: StackSource): LoadedFiles {
  const problems = new Problems()
  const { files, variables } = surroundings(source, problems)
  const read: MapTree[] = []
  for (const path of source.compose) {
    const file = files.get(path)
    if (file === undefined) {
      problems.error(
        'fileMissing',
        [],
        { file: path, line: 1, column: 1, endLine: 1, endColumn: 1 },
        `The stack file ${path} is not here.`,
        'Add it, or take it off the list of files.',
      )
      continue
    }
    const text = decodeText(file, problems, true)
    const tree = text === null ? null : readYaml(text, problems)
    if (tree !== null) read.push(tree)
  }
  const rawTrees =
    source.choosesProfiles === true
      ? chosenByProfile(read, source.profiles, surroundings(source, new Problems()).variables, problems)
      : read
  const trees = rawTrees.map((tree) => interpolate(tree, variables, problems))
  if (source.readsDotEnv === false) warnOfUnread(source, variables, problems)
  return { rawTrees, trees, files, variables, problems }
}

/** Whoever comes from Compose expects `.env` to be filled in. */
function warnOfUnread(source: StackSource, variables: Variables, problems: Problems): void {
  const unread = dotEnvOf({ ...source, readsDotEnv: true })
  for (const { name, from, places } of variables.list) {
    if (from === 'given' || !unread.has(name)) continue
    problems.warning(
      'dotEnvUnread',
      [],
      places[0] ?? null,
      `${name} is not taken from .env, which docker stack deploy does not read for it either.`,
      `Give ${name} a value beside the files.`,
    )
  }
}

/** What the texts of `source` are filled in with: the variables given, and those of .env. */
export const variablesOf = (source: StackSource): Variables => surroundings(source, new Problems()).variables

function surroundings(source: StackSource, problems: Problems): Pick<LoadedFiles, 'files' | 'variables'> {
  const { origin } = source
  const given = origin === undefined ? source.env : { PWD: origin.folder, HOME: origin.home, ...source.env }
  // Whatever folder a shell stood in, the CLI begins at that of the files.
  const files = new Files(source, origin?.folder ?? given['PWD'] ?? null)
  return { files, variables: new Variables(given, envFileOf(given, files, problems)) }
}

/** What `.env` says, by name; variables that were given beside it may be filled into its values. */
export const dotEnvOf = (source: StackSource): ReadonlyMap<string, string> =>
  envFileOf(source.env, new Files(source, null), new Problems())

function envFileOf(given: StackSource['env'], files: Files, problems: Problems): ReadonlyMap<string, string> {
  const file = files.dotEnv
  const text = file === undefined ? null : decodeText(file, problems)
  if (file === undefined || text === null) return new Map()
  return readEnvFile(text, given, problems)
}
