// The entry point for loading: turns source files into one normalized stack file and a list of problems.
import type { ComposePlace, ComposeProblem, StackCheck, StackSource } from '../../../shared/model/stack.ts'
import type { ComposeFile } from './composeFile.ts'
import { checkOf } from './load/checkOf.ts'
import { loadFiles, type LoadedFiles } from './load/loadFiles.ts'
import { mergeFiles } from './load/mergeFiles.ts'
import { fileObjectsOf, networksOf, volumesOf } from './load/objectsOf.ts'
import type { Path, Problems } from './load/problems.ts'
import { Reading } from './load/reading.ts'
import { serviceOf } from './load/service.ts'
import { at, entriesOf, type MapTree, type Span, type Tree } from './load/tree.ts'
import { normalVersion, versionOf } from './load/version.ts'
import { convertProblems } from './stackRequests.ts'
import { warnOfRefused } from './validate/engineRefuses.ts'
import { warnOfLostPorts } from './validate/lostPorts.ts'
import { checkReferences } from './validate/references.ts'
import { validateTree } from './validate/validateTree.ts'
import { warnOfIgnored, warnOfNoBreakSpaces } from './validate/warnings.ts'

export interface Loaded {
  /** Null if an error prevented loading. */
  readonly file: ComposeFile | null
  readonly problems: readonly ComposeProblem[]
  readonly check: StackCheck
}

/**
 * Parses, interpolates, validates and merges the files as `docker stack deploy` does. Invalid content is reported
 * as problems and never throws. If PWD is set, it is the base for relative bind mounts, as HOME is for ~.
 */
export function loadStack(source: StackSource): Loaded {
  const loaded = loadFiles(source)
  const { rawTrees, trees, problems } = loaded
  // Use the raw trees, because the CLI does not interpolate the version.
  const versions = rawTrees.map((tree) => versionOf(tree, problems))
  let fits = true
  for (const [index, tree] of trees.entries()) {
    const minor = versions[index]?.minor ?? null
    if (minor === null) {
      fits = false
      continue
    }
    if (validateTree(tree, minor, problems).foreign > 0) fits = false
    warnOfIgnored(tree, problems)
    warnOfNoBreakSpaces(tree, problems)
    if (buildsOnly(tree)) fits = false
  }
  checkSameVersion(
    versions.map((each) => normalVersion(each.written)),
    loaded,
  )
  const whole = problems.errors === 0 && trees.length === source.compose.length
  const file = whole ? fileOf(loaded, versions[0]?.written ?? '') : null
  // Single-host files get these checks after they have been adapted.
  if (file !== null && fits && problems.errors === 0) {
    const nearestTo = (path: Path): Span | null => nearestSpanTo(trees, path)
    tellConversion(file, nearestTo, problems)
    warnOfRefused(file, nearestTo, problems)
  }
  return { file, problems: problems.all, check: checkOf(loaded, file, fits) }
}

function fileOf(loaded: LoadedFiles, version: string): ComposeFile | null {
  const { trees, files, variables, problems } = loaded
  const reading = new Reading(problems)
  const context = {
    files,
    lookup: variables.lookup,
    lookupGiven: variables.lookupGiven,
    passedOn: (name: string, place: ComposePlace) => variables.used(name, null, place),
    problems,
  }
  const read = { ...files.read, variables: variables.asked }
  const laterNames = (index: number, section: string): ReadonlySet<string> =>
    new Set(trees.slice(index + 1).flatMap((tree) => entriesOf(at(tree, section)).map(({ key }) => key)))
  const [first, ...rest] = trees.map((tree, index): ComposeFile => ({
    version,
    services: entriesOf(at(tree, 'services')).map(({ key, value }) =>
      serviceOf(reading, context, key, value),
    ),
    networks: networksOf(reading, at(tree, 'networks')),
    volumes: volumesOf(reading, at(tree, 'volumes')),
    secrets: fileObjectsOf(reading, files, 'secret', at(tree, 'secrets'), laterNames(index, 'secrets')),
    configs: fileObjectsOf(reading, files, 'config', at(tree, 'configs'), laterNames(index, 'configs')),
    read,
  }))
  if (first === undefined) return null
  const file = mergeFiles([first, ...rest])
  warnOfLostPorts([first, ...rest], file, (path) => spanAt(trees, path), problems)
  checkReferences(file, (path) => spanAt(trees, path), problems)
  return file
}

function tellConversion(file: ComposeFile, nearestTo: (path: Path) => Span | null, problems: Problems): void {
  for (const { at: path, message, hint } of convertProblems(file))
    problems.error('convert', path, nearestTo(path), message, hint)
}

/** A service with `build` but no `image` indicates a single-host Compose file. */
const buildsOnly = (tree: MapTree): boolean =>
  entriesOf(at(tree, 'services')).some(
    ({ value }) => at(value, 'build') !== undefined && at(value, 'image') === undefined,
  )

function checkSameVersion(versions: readonly string[], { trees, problems }: LoadedFiles): void {
  for (const [index, version] of versions.entries()) {
    const first = versions[0]
    if (version === first) continue
    const tree = trees[index]
    problems.error(
      'versionMismatch',
      ['version'],
      at(tree, 'version')?.span ?? tree?.span ?? null,
      `This file uses version ${version}, but the first file uses ${first}.`,
      'Use the same version in all merged files.',
    )
  }
}

/** Falls back to the closest ancestor of `path` that exists in the files. */
function nearestSpanTo(trees: readonly MapTree[], path: Path): Span | null {
  const known = path.findLastIndex((_, index) => spanAt(trees, path.slice(0, index + 1)) !== null)
  return spanAt(trees, path.slice(0, known + 1))
}

/** Uses the last file that contains `path`. */
function spanAt(trees: readonly MapTree[], path: Path): Span | null {
  for (const tree of trees.toReversed()) {
    let here: Tree | undefined = tree
    for (const part of path) {
      if (here?.kind === 'map') here = here.entries.get(String(part))?.value
      else here = here?.kind === 'list' && typeof part === 'number' ? here.items[part] : undefined
    }
    if (here !== undefined) return here.span
  }
  return null
}
