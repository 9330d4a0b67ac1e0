// Writes a change to a running service back to its stack's files, preserving comments, order and formatting.
import { isAlias, isMap, isScalar, isSeq, Scalar, YAMLMap, type Node } from 'yaml'
import { AppError } from '../../../shared/errors.ts'
import { at, listOf, textOf as stringOf } from '../../../shared/util/json.ts'
import { mayBeSecret } from '../../../shared/access/mayBeSecret.ts'
import type { StackRevision, StackSource } from '../../../shared/model/stack.ts'
import { pairsIn } from '../../../shared/services/serviceSettings.ts'
import { passwordVariable } from '../../../shared/storage/shareOptions.ts'
import { passwordsIn } from '../../../shared/storage/volumeOptions.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import { listed } from '../../core/actions/consequence.ts'
import type { Asked } from '../../core/actions/define.ts'
import { YamlFile } from '../../core/compose/adapt/yamlFile.ts'
import { imageOf } from '../../core/compose/convert/updateSpec.ts'
import {
  dropKey,
  hasKey,
  keyOf,
  mapIn,
  pairOf,
  plainOf,
  setKey,
  textOf,
  valueOf,
  within,
} from '../../core/compose/adapt/yamlNodes.ts'
import { exportStack } from '../../core/compose/export/exportStack.ts'
import { liveService, type LiveStack } from '../../core/compose/export/liveRecords.ts'
import { unscoped } from '../../core/compose/export/names.ts'
import { readLiveStack } from '../../core/compose/export/readLive.ts'
import { labelMap, stackOf } from '../../core/docker/fields.ts'
import type { RawSpec } from '../../core/state/read/rawService.ts'
import { canonical, digestsOf, fieldDiff, serviceFields, type Fields } from '../services/index.ts'
import { askedFor } from './compareRevisions.ts'
import { sourceThen } from './planRevision.ts'
import { addRevision, outcomeOf } from './recorded.ts'
import type { KeptRevision } from './revisionTable.ts'
import type { StackActionTools } from './tools.ts'

export interface FileChange {
  readonly path: string
  readonly now: string
  readonly after: string
}

interface SourceChange extends FileChange {
  /** The revision's variables and those that the change adds. They must stay out of previews. */
  readonly env: Readonly<Record<string, string>>
}

interface Known extends SourceChange {
  /** The revision that the files come from. */
  readonly from: KeptRevision
  readonly swarmId: string
  readonly networks: ReadonlyMap<string, string>
}

const imageLabel = 'deploy.labels.com.docker.stack.image'

/** Applies the change to the files of the last deploy, or returns an error that explains why it cannot. */
export async function changeInStackFile(
  asked: Asked<StackActionTools>,
  specs: readonly [RawSpec, RawSpec],
): Promise<Known | AppError> {
  try {
    return await knownChange(asked, specs)
  } catch (error) {
    if (error instanceof AppError && error.code === 'stack.fileUnchanged') return error
    if (error instanceof RangeError) return unchanged('The file’s YAML aliases expand to too much data.')
    throw error
  }
}

async function knownChange(
  { engine, tools, signal }: Asked<StackActionTools>,
  [before, after]: readonly [RawSpec, RawSpec],
): Promise<Known> {
  const stack = stackOf(labelMap.parse(before['Labels']))
  if (stack === null) throw unchanged(`${before.Name} is not part of a stack.`)
  const swarmId = (await tools.picture(signal)).info?.swarmId ?? ''
  const [from] = tools.stacks.revisions.list(swarmId, stack)
  if (from === undefined)
    throw unchanged(`${stack} was not deployed from this Swarmdeck, so its file is not available.`)
  const { number, outcome } = from.revision
  // A partial deploy is not a safe base for changes, but a failed update of a single service is.
  if (from.document.plan !== null && /^(?:failed|rolledBack|stopped)$/.test(outcome))
    throw unchanged(`Revision ${number} of ${stack} did not finish deploying.`)
  const source = sourceThen(from, tools.stacks)
  if (source === null)
    throw unchanged(`The variables of revision ${number} of ${stack} are no longer available.`)
  const live = await readLiveStack(engine, { stack }, signal)
  const networks = new Map(live.networks.map(({ Id, Name }) => [Id, Name]))
  return { ...changedFile(source, live, [before, after]), from, swarmId, networks }
}

/** The values of the variables that the change writes into the file in place of a share's password. Errors: `stack.fileUnchanged`. */
function sharePasswords(stack: string, spec: RawSpec, { now, after }: FileChange): Record<string, string> {
  return Object.fromEntries(
    listOf(at(spec, 'TaskTemplate', 'ContainerSpec', 'Mounts')).flatMap((mount) => {
      const volume = stringOf(at(mount, 'Source'))
      const variable = passwordVariable(unscoped(stack, volume) ?? volume)
      const uses = (text: string): number => text.split(`\${${variable}}`).length - 1
      if (uses(after) === uses(now)) return []
      const [password] = passwordsIn({
        o: stringOf(at(mount, 'VolumeOptions', 'DriverConfig', 'Options', 'o')),
      })
      if (password === undefined || uses(after) > 1)
        throw unchanged(`The password of ${volume} cannot be stored as the variable ${variable}.`)
      return [[variable, password.slice(password.indexOf('=') + 1)]]
    }),
  )
}

/** Saves the changed files as a new revision, whose outcome will be that of the service update. */
export async function keepChangedFile(
  { from, swarmId, networks, env, path, after: text }: Known,
  { stacks, caller }: Pick<StackActionTools, 'stacks' | 'caller'>,
  [before, after]: readonly [RawSpec, RawSpec],
): Promise<Required<Pick<Accepted, 'ended'>>> {
  const { document, revision } = from
  const [was, is] = [before, after].map((spec) => digestsOf(serviceFields(canonical(spec, networks))))
  const own = new Map(Object.entries(document.digests[after.Name] ?? {}))
  // Update only the changed fields, so that earlier manual changes still count as drift.
  for (const field of new Set([...Object.keys(was ?? {}), ...Object.keys(is ?? {})])) {
    const now = is?.[field]
    if (now === was?.[field]) continue
    if (now === undefined) own.delete(field)
    else own.set(field, now)
  }
  const files = document.source.files.map((file) => (file.path === path ? { ...file, text } : file))
  const added: StackRevision = await addRevision(
    stacks,
    swarmId,
    {
      stack: revision.stack,
      who: caller.user,
      via: caller.via,
      document: {
        ...document,
        source: { ...document.source, files },
        variables: Object.keys(env),
        plan: null,
        digests: { ...document.digests, [after.Name]: Object.fromEntries(own) },
        images: { ...document.images, [after.Name]: imageOf(after) },
        created: 0,
        updated: 1,
        removed: 0,
      },
    },
    env,
  )
  await stacks.marks.keep(added.id, stacks.marks.kept(revision.id))
  return { ended: (state, detail) => stacks.revisions.settle(added.id, outcomeOf(state), detail) }
}

/** Pure. Errors: `stack.fileUnchanged`. */
export function changedFile(
  source: StackSource,
  live: LiveStack,
  [before, after]: readonly [RawSpec, RawSpec],
): SourceChange {
  const name = unscoped(live.stack, before.Name) ?? before.Name
  const known = new Map(pairsIn(before, 'env'))
  const secret = pairsIn(after, 'env').find(
    ([key, value]) => value !== known.get(key) && mayBeSecret(key, value),
  )
  if (secret !== undefined)
    throw unchanged(`${secret[0]} may be a password, so it is not written to the file.`, asVariable)
  const written = [before, after].map((Spec) => {
    const services = [liveService.parse({ ID: before.Name, Spec })]
    return new YamlFile('', exportStack({ ...live, services }).source.files[0]?.text ?? '').root
  })
  const [was, is] = written.map((root) => root ?? new YAMLMap())
  // Later Compose files override earlier ones.
  for (const { path, text } of source.compose
    .toReversed()
    .flatMap((each) => source.files.filter((file) => file.path === each && file.encoding === 'utf8'))) {
    const file = new YamlFile(path, text)
    const services = mapIn(file.root, 'services')
    if (file.root === null || services === null || !hasKey(services, name)) continue
    const service = ownValue(file, services, name)
    if (!isMap(service) || was === undefined || is === undefined) continue
    write(file, service, ofOnly(was), ofOnly(is))
    for (const section of ['networks', 'volumes', 'secrets', 'configs']) {
      for (const { key, value } of mapIn(is, section)?.items ?? []) {
        if (hasKey(mapIn(was, section), keyOf(key)) || hasKey(mapIn(file.root, section), keyOf(key))) continue
        setKey(within(file.root, section), keyOf(key), isNode(value) ? value : new Scalar(null))
      }
    }
    const change = { path, now: text, after: asWritten(text, new YamlFile(path, text).text(), file.text()) }
    const env = { ...source.env, ...sharePasswords(live.stack ?? '', after, change) }
    refuseOther({ ...source, env }, change, live, [before, after])
    return { ...change, env }
  }
  throw unchanged(`The files of ${live.stack ?? ''} have no service ${name}.`)
}

/**
 * Restores the original spacing of unchanged lines.
 * @param reformatted the file as the YAML library prints it without any change
 */
function asWritten(text: string, same: string, after: string): string {
  const [was, is] = [text.split('\n'), same.split('\n')]
  const indent = (line: string): number => line.length - line.trimStart().length
  const lines = new Map<string, string>()
  for (const [index, line] of was.entries()) {
    const written = is[index] ?? ''
    if (was.length === is.length && indent(line) === indent(written)) lines.set(written, line)
  }
  return after
    .split('\n')
    .map((line) => lines.get(line) ?? line)
    .join('\n')
}

const asVariable = 'Set the new value as a variable in the next deploy.'

const ofOnly = (root: YAMLMap): YAMLMap => {
  const service = mapIn(root, 'services')?.items[0]?.value
  return isMap(service) ? service : new YAMLMap()
}

const isNode = (value: unknown): value is Node => isScalar(value) || isMap(value) || isSeq(value)
const isSame = (one: unknown, other: unknown): boolean =>
  JSON.stringify(plainOf(one)) === JSON.stringify(plainOf(other))

/** Returns the value of a key. A value from an alias or merge key is first copied into the mapping. */
function ownValue(file: YamlFile, map: YAMLMap, key: string): unknown {
  const own = pairOf(map, key)
  if (own !== undefined) {
    if (isAlias(own.value)) own.value = file.spelledOut(own.value)
    return own.value
  }
  const whole = hasKey(map, '<<') ? file.spelledOut(map) : null
  const inherited = isMap(whole) ? valueOf(whole, key) : undefined
  if (isNode(inherited)) setKey(map, key, inherited)
  return inherited
}

/** Applies the difference between `previous` and `next` to a mapping in the file. */
function write(file: YamlFile, own: YAMLMap, was: YAMLMap, is: YAMLMap): void {
  for (const key of new Set([...was.items, ...is.items].map((pair) => keyOf(pair.key)))) {
    const [before, after] = [valueOf(was, key), valueOf(is, key)]
    if (isSame(before, after)) continue
    const there = ownValue(file, own, key)
    const isOfMaps = (isMap(before) || before === undefined) && (isMap(after) || after === undefined)
    if (isOfMaps && isMap(there)) {
      write(file, there, isMap(before) ? before : new YAMLMap(), isMap(after) ? after : new YAMLMap())
      if (there.items.length === 0) dropKey(own, key)
    } else if (isOfMaps && isSeq(there)) {
      writePairs(there.items, isMap(before) ? before : new YAMLMap(), isMap(after) ? after : new YAMLMap())
    } else if (isSeq(there) && isSeq(before) && isSeq(after) && !ordered.has(key)) {
      writeItems(there.items, before.items, after.items, key === 'volumes' ? isSameTarget : isSame)
    } else {
      refuseVariable(key, there)
      if (!isNode(after)) dropKey(own, key)
      else if (isScalar(there) && isScalar(after)) {
        // Change the node in place to preserve its comment and quotes.
        there.value = after.value
        if (there.type?.startsWith('QUOTE') !== true) there.type = after.type
      } else setKey(own, key, after)
    }
  }
}

/** Order matters in these lists, so they are replaced as a whole. */
const ordered: ReadonlySet<string> = new Set(['command', 'entrypoint', 'test'])

/** For lists of `KEY=value` strings. */
function writePairs(items: unknown[], was: YAMLMap, is: YAMLMap): void {
  for (const key of new Set([...was.items, ...is.items].map((pair) => keyOf(pair.key)))) {
    const [before, after] = [valueOf(was, key), valueOf(is, key)]
    if (isSame(before, after)) continue
    const index = items.findIndex((item) => textOf(item)?.split('=')[0] === key)
    const there = items[index]
    refuseVariable(key, there)
    if (after === undefined) {
      if (index !== -1) items.splice(index, 1)
      continue
    }
    const text = `${key}=${textOf(after) ?? ''}`
    if (isScalar(there)) there.value = text
    else items.push(new Scalar(text))
  }
}

/** A mount can be written in many ways, but no two have the same path in the container. */
function isSameTarget(one: unknown, other: unknown): boolean {
  const [first, second] = [one, other].map((mount) =>
    isMap(mount) ? textOf(valueOf(mount, 'target')) : textOf(mount)?.split(':').slice(0, 2).at(-1),
  )
  return isSame(one, other) || (typeof first === 'string' && first === second)
}

/** Unchanged items keep their position, comments and formatting. */
function writeItems(
  items: unknown[],
  was: readonly unknown[],
  is: readonly unknown[],
  isIt: typeof isSame,
): void {
  const added = is.filter((item) => !was.some((each) => isSame(each, item)))
  for (const gone of was.filter((item) => !is.some((each) => isSame(each, item)))) {
    const index = items.findIndex((item) => isIt(item, gone))
    if (index !== -1) items.splice(index, 1, ...added.splice(0, 1))
  }
  items.push(...added)
}

/** Never overwrite a variable reference: the variable may be a password, or be used in several places. */
function refuseVariable(key: string, node: unknown): void {
  const [, name = ''] = /(?<!\$)(?:\$\$)*\$\{?([A-Za-z_]\w*)/.exec(JSON.stringify(plainOf(node)) ?? '') ?? []
  if (name !== '') throw unchanged(`In the file, ${key} comes from the variable ${name}.`, asVariable)
}

/** Checks that the edited files produce the requested change and no other. */
function refuseOther(
  source: StackSource,
  { path, after: text }: FileChange,
  live: LiveStack,
  specs: readonly [RawSpec, RawSpec],
): void {
  const names = new Map(live.networks.map(({ Id, Name }) => [Id, Name]))
  const fieldsOf = (spec: Readonly<Record<string, unknown>>): Fields => {
    const fields = new Map(serviceFields(canonical(spec, names)))
    // Deploying adds the digest, and keeps the image as it was written in a label.
    const image = fields.get('image')
    if (image) fields.set('image', { ...image, compare: image.compare.replace(/@[^"]*/, '') })
    fields.delete(imageLabel)
    return fields
  }
  const changed = {
    ...source,
    files: source.files.map((file) => (file.path === path ? { ...file, text } : file)),
  }
  const [now, then] = [source, changed].map((each) => {
    try {
      const asked = askedFor(each, live.stack ?? '')
      return new Map(asked?.services.map(({ name, spec }) => [name, fieldsOf(spec)]))
    } catch (error) {
      throw error instanceof AppError
        ? unchanged(`The changed file would be invalid: ${error.message}`)
        : error
    }
  })
  const [before, after] = specs.map(fieldsOf)
  const { Name: name } = specs[0]
  const wanted = fieldDiff(before ?? new Map(), after ?? new Map(), undefined).fields.map((each) => each.name)
  const missing = wanted.filter((each) => then?.get(name)?.get(each)?.compare !== after?.get(each)?.compare)
  const others = [...(now ?? [])].flatMap(([service, fields]) =>
    fieldDiff(fields, then?.get(service) ?? new Map(), undefined)
      .fields.filter((each) => service !== name || !wanted.includes(each.name))
      .map((each) => each.name),
  )
  if (missing.length > 0) throw unchanged(`${listed(missing)} cannot be changed in the file automatically.`)
  if (others.length > 0) throw unchanged(`The change would also alter ${listed(others)}.`)
}

const unchanged = (why: string, hint?: string): AppError =>
  new AppError('stack.fileUnchanged', why, hint === undefined ? {} : { hint })
