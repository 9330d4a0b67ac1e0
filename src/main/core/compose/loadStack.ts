// The entry point for loading: turns source files into one normalized stack file and a list of problems.
import type { ComposeLocation, ComposeProblem, StackCheck, StackSource } from '#shared/model/swarm/stack.ts'
import { PROJECT_KEY, readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { ComposeFile } from './composeFile.ts'
import { buildStackCheck } from './load/stackCheck.ts'
import { loadFiles, type LoadedFiles } from './load/loadFiles.ts'
import { mergeFiles } from './load/mergeFiles.ts'
import { fileObjectsOf, networksOf, volumesOf } from './load/topLevelObjects.ts'
import type { Path, Problems } from './load/problems.ts'
import { ValueReader } from './load/valueReader.ts'
import { serviceOf } from './load/serviceFields.ts'
import { at, entriesOf, type MapTree, type Span, type Tree } from './load/yamlTree.ts'
import { normalizeVersion, versionOf } from './load/version.ts'
import { convertProblems } from './buildDeployRequests.ts'
import { applyRoutes } from './projectRoutes.ts'
import { readBuilds, type ResolvedBuild } from './resolveBuilds.ts'
import { escapeTemplate, mapTemplates } from './swarmTemplates.ts'
import { warnAboutDaemonRejections } from './validate/daemonChecks.ts'
import { warnAboutDroppedPorts } from './validate/droppedPorts.ts'
import { checkReferences } from './validate/references.ts'
import { validateTree } from './validate/validateTree.ts'
import { warnAboutIgnoredKeys, warnAboutNoBreakSpaces } from './validate/warnings.ts'

export interface LoadResult {
  /** Null if an error prevented loading. */
  readonly file: ComposeFile | null
  readonly problems: readonly ComposeProblem[]
  readonly check: StackCheck
  /** A project's builds by service. They can hold secret values. */
  readonly builds: ReadonlyMap<string, ResolvedBuild>
}

/**
 * Parses, interpolates, validates and merges the files as `docker stack deploy` does. Errors in the files are
 * returned in `problems` instead of being thrown.
 *
 * Relative bind mounts are resolved from the folder that the stack was imported from, or else from the
 * variable PWD. `~` is replaced with the variable HOME.
 */
export function loadStack(source: StackSource): LoadResult {
  const loaded = loadFiles(source)
  const { rawTrees, trees, problems } = loaded
  // Read the version before variables are substituted, because the Docker CLI does not interpolate it.
  const versions = rawTrees.map((tree) => versionOf(tree, problems))
  let isSwarmCompatible = true
  for (const [index, tree] of trees.entries()) {
    const minor = versions[index]?.minor ?? null
    if (minor === null) {
      isSwarmCompatible = false
      continue
    }
    if (validateTree(tree, minor, problems).composeOnlyCount > 0) isSwarmCompatible = false
    warnAboutIgnoredKeys(tree, problems, loaded.followsCompose)
    warnAboutNoBreakSpaces(tree, problems)
    if (hasBuildWithoutImage(tree)) isSwarmCompatible = false
  }
  checkSameVersion(
    versions.map((each) => normalizeVersion(each.written)),
    loaded,
  )
  // This also marks the variables that builds pass through as used.
  const builds = readBuilds(loaded)
  const isValid = problems.errors === 0
  const isReadable = trees.length === source.compose.length && versions.every(({ minor }) => minor !== null)
  for (const { code, place, message, hint } of loaded.refusals)
    problems.error(code, [PROJECT_KEY], place ?? null, message, hint)
  // Continue after errors, so that all mistakes are reported at once.
  problems.startStage()
  const merged = isReadable ? buildComposeFile(loaded, versions[0]?.written ?? '') : null
  const routes = readProjectRecord(source)?.routes ?? {}
  // A Compose file that was written for a single host must first be adapted for Swarm.
  if (merged !== null && isSwarmCompatible) {
    problems.startStage()
    const nearestTo = (path: Path): Span | null => nearestSpanTo(trees, path)
    reportConversionProblems(merged, nearestTo, problems)
    warnAboutDaemonRejections(applyRoutes(merged, routes), nearestTo, problems)
  }
  const file = isValid && merged !== null ? applyRoutes(merged, routes) : null
  return { file, builds, problems: problems.all, check: buildStackCheck(loaded, file, isSwarmCompatible) }
}

function buildComposeFile(loaded: LoadedFiles, version: string): ComposeFile | null {
  const { trees, files, variables, problems, followsCompose, splitsLikeCompose } = loaded
  const reader = new ValueReader(problems)
  const context = {
    files,
    lookup: variables.lookup,
    lookupWithoutDotEnv: variables.lookupWithoutDotEnv,
    onPassThrough: (name: string, place: ComposeLocation) => variables.recordUse(name, null, place),
    problems,
    followsCompose,
    splitsLikeCompose,
  }
  const read = { ...files.read, variables: variables.referenced }
  const laterNames = (index: number, section: string): ReadonlySet<string> =>
    new Set(trees.slice(index + 1).flatMap((tree) => entriesOf(at(tree, section)).map(({ key }) => key)))
  const [first, ...rest] = trees.map((tree, index): ComposeFile => ({
    version,
    services: entriesOf(at(tree, 'services')).map(({ key, value }) => serviceOf(reader, context, key, value)),
    networks: networksOf(reader, at(tree, 'networks')),
    volumes: volumesOf(reader, at(tree, 'volumes')),
    secrets: fileObjectsOf(reader, files, 'secret', at(tree, 'secrets'), laterNames(index, 'secrets')),
    configs: fileObjectsOf(reader, files, 'config', at(tree, 'configs'), laterNames(index, 'configs')),
    read,
  }))
  if (first === undefined) return null
  const file = mergeFiles([first, ...rest])
  warnAboutDroppedPorts([first, ...rest], file, (path) => spanAt(trees, path), problems)
  checkReferences(file, (path) => spanAt(trees, path), problems)
  return followsCompose ? mapTemplates(file, escapeTemplate) : file
}

function reportConversionProblems(
  file: ComposeFile,
  nearestTo: (path: Path) => Span | null,
  problems: Problems,
): void {
  for (const { at: path, message, hint } of convertProblems(file))
    problems.error('convert', path, nearestTo(path), message, hint)
}

/** A service with `build` but no `image` indicates a single-host Compose file. */
const hasBuildWithoutImage = (tree: MapTree): boolean =>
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

/**
 * Returns the source position of `path`. If no file contains that key, uses the closest parent key that
 * exists.
 */
function nearestSpanTo(trees: readonly MapTree[], path: Path): Span | null {
  const deepestIndex = path.findLastIndex((_, index) => spanAt(trees, path.slice(0, index + 1)) !== null)
  return spanAt(trees, path.slice(0, deepestIndex + 1))
}

/** Returns the position of `path` in the last file that contains it. */
function spanAt(trees: readonly MapTree[], path: Path): Span | null {
  for (const tree of trees.toReversed()) {
    let current: Tree | undefined = tree
    for (const part of path) {
      if (current?.kind === 'map') current = current.entries.get(String(part))?.value
      else current = current?.kind === 'list' && typeof part === 'number' ? current.items[part] : undefined
    }
    if (current !== undefined) return current.span
  }
  return null
}
