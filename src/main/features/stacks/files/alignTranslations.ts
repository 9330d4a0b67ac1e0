// Prepares a project's translated files for a merge, so that what the translation wrote never counts as an edit.
import { isScalar, isSeq, type YAMLMap } from 'yaml'
import { followsCompose, PROJECT_KEY, readProjectRecord } from '#shared/compose/projectRecord.ts'
import { parseComposeRoot } from '#shared/yaml/parseComposeRoot.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { getPath, recordOf, stableStringify } from '#shared/util/json.ts'
import { YamlFile } from '#shared/yaml/yamlFile.ts'
import { dropKey, hasKey, keyOf, mapIn, pairOf, textIn, textsOf, valueOf } from '#shared/yaml/yamlNodes.ts'
import { variablesOf } from '#core/compose/load/loadFiles.ts'
import { formatProject } from '#core/compose/resolve/formatProject.ts'
import { ProjectFiles } from '#core/compose/resolve/projectReader.ts'
import { resolveProject } from '#core/compose/resolve/resolveProject.ts'
import { digestComposeFiles } from './readRepository.ts'

interface Sides {
  /** The deployed files, without the names of built images and without pins. */
  readonly ours: StackSource
  /** Today's translation of the deployed commit. Null if that commit no longer exists. */
  readonly base: StackSource | null
  readonly theirs: StackSource
}

interface Aligned extends Omit<Sides, 'theirs'> {
  /** See `MergeOptions`. */
  readonly unclear: ReadonlyMap<string, readonly string[]>
}

const DECLARATIONS = ['volumes', 'configs', 'secrets', 'networks']

/**
 * If another version translated the deployed files, their differences from `base` may be that version's mistakes.
 * @param composeDigest the digest of the deployed translation before any edits
 */
export function alignTranslations({ ours: deployed, base, theirs }: Sides, composeDigest: string): Aligned {
  const [deployedRecord, record] = [readProjectRecord(deployed), readProjectRecord(theirs)]
  const unclear = new Map<string, readonly string[]>()
  if (deployedRecord === null || record === null) return { ours: deployed, base, unclear }
  const ours = editComposeFiles(
    followsCompose(deployedRecord) ? deployed : toOneFile(deployed),
    (root, path) => dropOutdatedEnvCopies(root, parse(base ?? theirs, path)),
  )
  if (base === null) return { ours, base, unclear }
  const recordRoot = mapIn(parse(theirs, theirs.compose[0] ?? ''), PROJECT_KEY)
  // Users may edit the record's `builds`. Its other fields are generated, so take them from the new translation.
  const withRecord = (source: StackSource) =>
    editComposeFiles(source, (root) => {
      const own = mapIn(root, PROJECT_KEY)
      if (own === null || recordRoot === null) return
      const described = recordRoot.items.filter(({ key }) => keyOf(key) !== 'builds')
      own.items = [...described, ...[pairOf(own, 'builds') ?? []].flat()]
    })
  const withoutVersions = (source: StackSource) =>
    editComposeFiles(source, (root, path) => dropVersionedNames(root, parse(base, path)))
  const unversioned = withoutVersions(ours)
  const isSameTranslator = deployedRecord.translator === record.translator
  if (!isSameTranslator && digestComposeFiles(withoutVersions(deployed)) === composeDigest) {
    const others = base.files.filter(({ path }) => !ours.compose.includes(path))
    const files = [...others, ...unversioned.files.filter(({ path }) => ours.compose.includes(path))]
    return { ours, base: { ...base, files }, unclear }
  }
  // The output of translator 2 and later barely differs, so treat any difference as an edit instead of a conflict.
  if (isSameTranslator || followsCompose(deployedRecord))
    return { ours: withRecord(ours), base: withRecord(base), unclear }

  const alignedBase = editComposeFiles(base, (root, path) => {
    const [mine, earlier, newest] = [unversioned, base, theirs].map((each) =>
      parseComposeRoot(textOf(each, path)),
    )
    const differs = (keys: string[]) =>
      [earlier, newest].every(
        (other) => stableStringify(getPath(mine, ...keys)) !== stableStringify(getPath(other, ...keys)),
      )
    const listKeys = (...keys: string[]) => Object.keys(recordOf(getPath(mine, ...keys)))
    const settings = listKeys('services').flatMap((name) =>
      getPath(earlier, 'services', name) === undefined || getPath(newest, 'services', name) === undefined
        ? []
        : Object.keys({
            ...recordOf(getPath(mine, 'services', name)),
            ...recordOf(getPath(earlier, 'services', name)),
          }).map((key) => ['services', name, key]),
    )
    const declared = DECLARATIONS.flatMap((kind) => listKeys(kind).map((key) => [kind, key]))
    unclear.set(
      path,
      [...settings, ...declared].filter(differs).map((keys) => keys.join('.')),
    )
    // A declaration that only the new translation has is always added, so that either side of a conflict loads.
    for (const kind of DECLARATIONS) {
      const section = mapIn(root, kind)
      if (section !== null)
        section.items = section.items.filter(({ key }) => listKeys(kind).includes(keyOf(key)))
      if (section?.items.length === 0) dropKey(root, kind)
    }
  })
  return { ours: withRecord(ours), base: withRecord(alignedBase), unclear }
}

/** Version 0.3 translated each of a project's files separately. */
function toOneFile(source: StackSource): StackSource {
  const files = ProjectFiles.of(source)
  const first = files.parse(source.compose[0] ?? '')
  if (first === undefined) return source
  const text = formatProject(first, resolveProject(files, source.compose, variablesOf(source).lookup).root)
  const others = source.files.filter(({ path }) => !source.compose.includes(path))
  return {
    ...source,
    compose: [first.path],
    files: [{ path: first.path, text, encoding: 'utf8' }, ...others],
  }
}

/** Version 0.3 replaced an env file that has quotes with a copy, such as `app.swarm.env`. No commit updates that copy. */
function dropOutdatedEnvCopies(root: YAMLMap, translated: YAMLMap | null): void {
  const toStem = (path: string) => path.replace(/(\.swarm\d*)?\.env$/, '')
  for (const { key } of mapIn(root, 'services')?.items ?? []) {
    const own = valueOf(mapIn(root, 'services', keyOf(key)), 'env_file')
    const paths = textsOf(valueOf(mapIn(translated, 'services', keyOf(key)), 'env_file'))
    for (const item of isSeq(own) ? own.items : [own]) {
      if (!isScalar(item) || !/\.swarm\d*\.env$/.test(String(item.value))) continue
      item.value = paths.find((path) => toStem(path) === toStem(String(item.value))) ?? item.value
    }
  }
}

/** A deploy gives a config or secret a versioned name when its file changes. */
function dropVersionedNames(root: YAMLMap, base: YAMLMap | null): void {
  for (const kind of ['configs', 'secrets'])
    for (const { key } of mapIn(root, kind)?.items ?? []) {
      const [own, original] = [root, base].map((each) => mapIn(each, kind, keyOf(key)))
      if (
        own &&
        hasKey(own, 'file') &&
        /v\d+$/.test(textIn(own, 'name') ?? '') &&
        !hasKey(original ?? null, 'name')
      )
        dropKey(own, 'name')
    }
}

const textOf = ({ files }: StackSource, path: string): string =>
  files.find((file) => file.path === path)?.text ?? ''
const parse = (source: StackSource, path: string): YAMLMap | null =>
  new YamlFile(path, textOf(source, path)).root

function editComposeFiles(source: StackSource, edit: (root: YAMLMap, path: string) => void): StackSource {
  const files = source.files.map((file) => {
    const yaml = source.compose.includes(file.path) ? new YamlFile(file.path, file.text) : null
    if (!yaml?.root) return file
    edit(yaml.root, file.path)
    return { ...file, text: yaml.text() }
  })
  return { ...source, files }
}
