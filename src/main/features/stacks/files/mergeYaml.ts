// Merges two versions of a YAML file by key. The result is assembled from their source text, so comments and
// formatting survive.
import { stringify } from 'yaml'
import { stableStringify } from '#shared/util/json.ts'
import { isReordered, mergeComments, mergeOrder, pick, type ResolveConflict } from './mergeEntries.ts'
import {
  formatCollection,
  formatEntry,
  isCommand,
  readYamlEntry,
  type Collection,
  type Entry,
} from './yamlEntries.ts'

type Versions<T> = readonly [base: T, ours: T, theirs: T]

interface Merge {
  readonly resolve: ResolveConflict
  readonly forced: readonly string[]
  /** The paths of the conflicts so far. */
  readonly conflicts: Set<string>
}

/**
 * These mappings only group independent settings. A side that removes such a mapping has removed its entries,
 * which does not conflict with an entry that the other side adds.
 */
const GROUP_PATTERN =
  /^(?:volumes|networks|secrets|configs)$|^services\..+\.(?:environment|labels|sysctls|networks|deploy|placement|resources|limits|reservations)$/

/**
 * Returns null if a version does not parse, or if the result would not have all changes of both sides. That
 * happens if one side renames an anchor that the other side starts to use, for example.
 * @param forced paths that conflict although the text does not show it
 */
export function mergeYaml(
  texts: Versions<string>,
  resolve: ResolveConflict,
  forced: readonly string[] = [],
): string | null {
  try {
    const [base, ours, theirs] = texts.map((text) => (text.trim() === '' ? undefined : readYamlEntry(text)))
    if (base === null || !ours || !theirs) return null
    const merge = { resolve, forced, conflicts: new Set<string>() }
    const root = mergeEntry([base, ours, theirs], '', merge)
    const text = root === undefined ? '' : sourceOf(root)
    const result = readYamlEntry(text)
    return result !== null && isMerged([base, ours, theirs, result], '', merge) ? text : null
  } catch (error) {
    if (error instanceof RangeError) return null
    throw error
  }
}

const sourceOf = ({ lead, head, body, trail }: Entry): string => lead + head + body + trail
const valueOf = (entry?: Entry) => entry && stableStringify(entry.key === '<<' ? entry.body : entry.value)
const textOf = (entry?: Entry) => entry && (entry.isInherited ? '' : sourceOf(entry))
const joinPath = (path: string, key: string): string => (path === '' ? key : `${path}.${key}`)
const indexByKey = (collection?: Collection) => new Map(collection?.entries.map((each) => [each.key, each]))

function mergeEntry(versions: Versions<Entry | undefined>, path: string, merge: Merge): Entry | undefined {
  const [base, ours, theirs] = versions
  if (merge.forced.includes(path)) return resolveConflict(versions, path, merge)
  if (!merge.forced.some((each) => path === '' || each.startsWith(`${path}.`))) {
    // If the same text has different values, an anchor has changed. The anchor is merged where it is defined.
    const isUnchanged = (side?: Entry) => textOf(side) === textOf(base) && valueOf(side) === valueOf(base)
    if (textOf(ours) === textOf(theirs) || isUnchanged(ours)) return theirs
    if (isUnchanged(theirs)) return ours
  }
  const merged = mergeCollections(versions, path, merge)
  if (merged !== null) return merged && withComments(merged, versions)
  const [before, mine, other] = versions.map(valueOf)
  if (mine !== before && other !== before && mine !== other) return resolveConflict(versions, path, merge)
  const chosen = mine === before || mine === other ? theirs : ours
  return chosen && withComments(chosen, versions)
}

function resolveConflict(versions: Versions<Entry | undefined>, path: string, merge: Merge) {
  const [, ours, theirs] = versions
  const format = (entry?: Entry): string | null => {
    if (entry === undefined) return null
    const { value } = entry
    return typeof value === 'string'
      ? value
      : stringify(value, { schema: 'failsafe', customTags: ['null'], lineWidth: 0 }).trimEnd()
  }
  merge.conflicts.add(path)
  const chosen = merge.resolve(path, format(ours), format(theirs)) === 'ours' ? ours : theirs
  return chosen && withComments(chosen, versions)
}

function withComments(entry: Entry, versions: Versions<Entry | undefined>): Entry {
  const [base, ours, theirs] = versions
  if (!ours || !theirs || versions.some((each) => each?.style.isFlow === true || each?.isInherited === true))
    return entry
  const leadOf = (each?: Entry): string =>
    each
      ? formatEntry(
          { ...each, head: '', body: '', trail: '', style: { ...each.style, isMap: true } },
          { ...entry.style, isMap: true },
        )
      : ''
  const lead = mergeComments(leadOf(base), leadOf(ours), leadOf(theirs))
  const trails = [base?.trail ?? '\n', ours.trail, theirs.trail] as const
  if (entry.key === '') return { ...entry, lead, trail: mergeComments(...trails) }
  // A block value has no trailing text, and its comment is part of the head.
  if (trails.includes('')) return { ...entry, lead }
  return { ...entry, lead, trail: pick(...trails, ours.trail.trimEnd() + theirs.trail) }
}

/** Splits the versions in the same way. Returns null unless each is a collection, empty or missing. */
function splitAll(versions: ReadonlyArray<Entry | undefined>): Array<Collection | undefined> | null {
  for (const byValue of [false, true]) {
    const parts = versions.map((each) =>
      each === undefined || each.value === null ? undefined : each.split(byValue),
    )
    if (!parts.includes(null) && parts.some(Boolean)) return parts.map((each) => each ?? undefined)
  }
  return null
}

/** Returns null if the versions cannot be merged by key, and undefined if no entry remains. */
function mergeCollections(
  versions: Versions<Entry | undefined>,
  path: string,
  merge: Merge,
): Entry | undefined | null {
  const collections = splitAll(versions)
  if (collections === null) return null
  const isGroup =
    GROUP_PATTERN.test(path) || (!isCommand(path) && collections.every((each) => each?.isMap !== true))
  if (!isGroup && !(collections[1] && collections[2])) return null
  // The result is written in the style that can hold the entries of both sides.
  const rank = (each: Collection): number => (each.isMap ? 2 : 0) + (each.isFlow ? 0 : 1)
  const [host] = [2, 1]
    .flatMap((index) => {
      const [entry, collection] = [versions[index], collections[index]]
      return entry && collection && !entry.isAlias ? [{ entry, collection }] : []
    })
    .toSorted((a, b) => rank(b.collection) - rank(a.collection))
  const [base = new Map<string, Entry>(), ours = base, theirs = base] = collections.map(indexByKey)
  if (host === undefined || (!host.collection.isMap && isListConflict([base, ours, theirs]))) return null

  const keys = mergeOrder([...base.keys()], [...ours.keys()], [...theirs.keys()])
  const merged = new Map(
    keys.map((key) => [
      key,
      mergeEntry([base.get(key), ours.get(key), theirs.get(key)], joinPath(path, key), merge),
    ]),
  )
  // An inherited entry needs no text of its own, unless its merge key is gone.
  const isImplied = (entry: Entry): boolean =>
    entry.isInherited &&
    [ours, theirs].some(
      (side) => side.get(entry.key) === entry && valueOf(side.get('<<')) === valueOf(merged.get('<<')),
    )
  const entries = [...merged.values()].flatMap((entry) =>
    entry === undefined || isImplied(entry) ? [] : [entry],
  )
  if (entries.length === 0) return isGroup ? undefined : null
  const body = formatCollection(entries, host.collection)
  const isSameLayout = collections.every(
    (each, index) =>
      each?.isFlow === host.collection.isFlow &&
      versions[index]?.style.column === host.entry.style.column &&
      !versions[index]?.isAlias,
  )
  const head = isSameLayout ? pick(versions[0]?.head, versions[1]?.head, versions[2]?.head) : undefined
  return { ...host.entry, head: head ?? host.entry.head, body, isInherited: false }
}

/** Whether the sides sorted a list differently, or replaced the same item with different items. */
function isListConflict([base, ours, theirs]: Versions<ReadonlyMap<string, Entry>>): boolean {
  const keys = (side: typeof base): string[] => [...side.keys()]
  if (isReordered(keys(base), keys(ours)) && isReordered(keys(base), keys(theirs)))
    return isReordered(keys(ours), keys(theirs))
  const adds = (side: typeof base, other: typeof base): boolean =>
    keys(side).some((key) => !base.has(key) && !other.has(key))
  const isVariable = ({ key, body }: Entry): boolean => body.includes(`${key}=`)
  return (
    [...base.values()].some((each) => !ours.has(each.key) && !theirs.has(each.key) && !isVariable(each)) &&
    adds(ours, theirs) &&
    adds(theirs, ours)
  )
}

/** Checks the parsed result: it must have the changes of both sides and no others, apart from the conflicts. */
function isMerged(versions: ReadonlyArray<Entry | undefined>, path: string, merge: Merge): boolean {
  const [, ours, theirs, result] = versions
  const [before, mine, other, merged] = versions.map(valueOf)
  if (merge.conflicts.has(path) || pick(before, mine, other, '') === merged) return true
  // The value of an alias is checked at its anchor.
  const isReference = (entry?: Entry): boolean => entry !== undefined && (entry.isAlias || entry.isInherited)
  if (isReference(result) && [ours, theirs].every((side) => isReference(side) || valueOf(side) === before))
    return true
  const collections = splitAll(versions)?.map(indexByKey)
  if (collections === undefined) return false
  return [...new Set(collections.flatMap((each) => [...each.keys()]))].every((key) =>
    isMerged(
      collections.map((each) => each.get(key)),
      joinPath(path, key),
      merge,
    ),
  )
}
