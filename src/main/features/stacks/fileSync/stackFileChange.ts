// Updates a stack's files to match a change that was made to a running service. Comments, key order and
// formatting are preserved.
import { isAlias, isMap, isScalar, isSeq, Scalar, YAMLMap, type Node } from 'yaml'
import { AppError } from '#shared/errors.ts'
import type { Json } from '#shared/util/json.ts'
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { readSpecPairs } from '#shared/services/serviceSettings.ts'
import type { OperationState } from '#shared/state/operation.ts'
import { passwordVariable } from '#shared/storage/shareOptions.ts'
import { extractPasswords } from '#shared/storage/volumeOptions.ts'
import type { SpecPair, StackFileResult } from '#core/actions/actionTools.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { YamlFile } from '#shared/yaml/yamlFile.ts'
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
  ensureMap,
} from '#shared/yaml/yamlNodes.ts'
import { exportStack } from '#core/compose/export/exportStack.ts'
import { liveService, type LiveStack } from '#core/compose/export/deployedObjectSchemas.ts'
import { stripStackPrefix } from '#core/compose/export/stackFileKeys.ts'
import { readLiveStack } from '#core/compose/export/readLiveStack.ts'
import { labelMap, stackOf } from '#core/docker/fieldSchemas.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import {
  canonicalizeSpec,
  digestsOf,
  diffFields,
  serviceFields,
  type FieldDigests,
  type Fields,
} from '../../services/index.ts'
import { loadStackRequests } from '../revisions/compareRevisions.ts'
import { describeChanges } from '../revisions/describeChanges.ts'
import { withLatestRequest } from '../plan/keepRotatedSecrets.ts'
import { isApplied } from '../revisions/appliedRevision.ts'
import { getRevisionSource } from '../plan/planRollback.ts'
import { addRevision, settleRevision } from '../deploy/recordDeploy.ts'
import type { RevisionDocument, StoredRevision } from '../revisions/revisionTable.ts'
import type { StackActionTools } from '../plan/stackActionTools.ts'
import { describeUnavailableFiles } from '#shared/model/swarm/stack.ts'
import { mountsOf, imageOf } from '#shared/services/dockerSpec.ts'
import { withFileText } from '../files/withFileText.ts'
import { listEditedFields, withEdits } from '../revisions/folderEdits.ts'

export interface FileChange {
  readonly path: string
  readonly now: string
  readonly after: string
}

interface SourceChange extends FileChange {
  /**
   * The revision's variables, plus any variables that this change adds. The values may be secret, so keep
   * them out of previews.
   */
  readonly env: Readonly<Record<string, string>>
}

export interface SavedStack {
  readonly swarmId: string
  readonly stack: string
  readonly live: LiveStack
}

export interface PreparedChange extends SourceChange, SavedStack {
  /** The revision that the files come from. A rollback may return to a revision before the newest. */
  readonly from: StoredRevision
  readonly isRestore?: boolean
}

type Stacks = StackActionTools['stacks']

export const imageLabel = 'deploy.labels.com.docker.stack.image'

/**
 * Applies a service change to a copy of the last deploy's files. If that is not possible, returns an error, or null
 * if the files already have the new values.
 */
export const prepareStackFileChange = (
  context: ActionContext<StackActionTools>,
  specs: SpecPair,
): Promise<PreparedChange | AppError | null> =>
  catchFileUnchanged(async () => {
    const { stacks } = context.tools
    const saved = await readSavedStack(context, stackOfSpec(specs[0]))
    const change = await catchFileUnchanged(async () => editNewestRevision(stacks, saved, specs))
    return change instanceof AppError && returnsToFile(stacks, saved, specs) ? null : change
  })

/** Whether the change restores the deployed values, as the undo of an unsaved change does. */
function returnsToFile(stacks: Stacks, saved: SavedStack, [before, after]: SpecPair): boolean {
  const { revision, document } = getNewestRevision(stacks, saved)
  const deployed = document.digests[after.Name]
  if (revision.outcome !== 'converged' || deployed === undefined) return false
  const next = digestSpec(after, saved.live)
  return findChangedFields(digestSpec(before, saved.live), next).every(
    (field) => next[field] === deployed[field],
  )
}

export async function catchFileUnchanged<T>(prepare: () => Promise<T>): Promise<T | AppError> {
  try {
    return await prepare()
  } catch (error) {
    if (error instanceof AppError && error.code === 'stack.fileUnchanged') return error
    if (error instanceof RangeError)
      return fileUnchangedError('The file is too large when its YAML aliases are expanded.')
    throw error
  }
}

export const stackOfSpec = (spec: RawSpec): string | null => stackOf(labelMap.parse(spec.Labels))

export async function readSavedStack(
  { engine, tools, signal }: ActionContext<StackActionTools>,
  stack: string | null,
): Promise<SavedStack> {
  if (stack === null) throw fileUnchangedError('The service is not part of a stack.')
  const swarmId = (await tools.clusterState(signal)).info?.swarmId ?? ''
  const sync = (ifChanged: boolean) =>
    tools.stacks.history.sync(tools.connection.id, stack, signal, { ifChanged })
  await sync(true)
  getNewestRevision(tools.stacks, { swarmId, stack })
  const [live] = await Promise.all([readLiveStack(engine, { stack }, signal), sync(false)])
  return { swarmId, stack, live }
}

export function getNewestRevision(
  { revisions }: Stacks,
  { swarmId, stack }: Omit<SavedStack, 'live'>,
): StoredRevision {
  const [newest] = revisions.listAll(swarmId, stack)
  if (newest?.revision.filesUnavailable) throw fileUnchangedError(describeUnavailableFiles(newest.revision))
  if (newest !== undefined) return newest
  throw fileUnchangedError(`${stack} has no history in Swarmdeck, so its file is not available.`)
}

export function getSavedSource(from: StoredRevision, stacks: Stacks): StackSource {
  const source = getRevisionSource(from, stacks)
  if (source !== null) return source
  const { number, stack } = from.revision
  throw fileUnchangedError(`The variables of revision ${number} of ${stack} are no longer available.`)
}

/** If a deploy did not reach its services, the files do not match the running stack, so they must not be edited. */
export function assertDeployed(stored: StoredRevision, { live }: SavedStack): void {
  const { number, stack, outcome } = stored.revision
  if (/^(?:failed|rolledBack|stopped)$/.test(outcome) && !isApplied(stored, live))
    throw fileUnchangedError(`Revision ${number} of ${stack} did not finish deploying.`)
}

function editNewestRevision(stacks: Stacks, saved: SavedStack, specs: SpecPair): PreparedChange {
  const from = getNewestRevision(stacks, saved)
  assertDeployed(from, saved)
  return { ...saved, ...applyChangeToFile(getSavedSource(from, stacks), saved.live, specs), from }
}

export const digestSpec = (spec: Json, live: LiveStack): ServiceDigests => digestsOf(toFields(spec, live))

const toFields = (spec: Json, { networks }: LiveStack): Fields =>
  serviceFields(canonicalizeSpec(spec, new Map(networks.map(({ Id, Name }) => [Id, Name]))))

export type ServiceDigests = FieldDigests[string]

export const findChangedFields = (one: ServiceDigests = {}, other: ServiceDigests = {}): string[] =>
  Object.keys({ ...one, ...other }).filter((field) => field !== 'force_update' && one[field] !== other[field])

/** Copies only the given fields, so that earlier manual changes to other fields still count as drift. */
export const copyDigests = (
  fields: readonly string[],
  from: ServiceDigests,
  to: ServiceDigests = {},
): ServiceDigests =>
  Object.fromEntries([
    ...Object.entries(to).filter(([field]) => !fields.includes(field)),
    ...Object.entries(from).filter(([field]) => fields.includes(field)),
  ])

/**
 * If an edit adds a network share, the stack file gets a variable in place of the share's password. Returns
 * the values of these new variables. Throws AppError `stack.fileUnchanged` if a password is missing, or if its
 * variable name is already in use.
 */
function getSharePasswordVariables(
  stack: string,
  spec: RawSpec,
  { now, after }: FileChange,
): Record<string, string> {
  return Object.fromEntries(
    mountsOf(spec).flatMap((mount) => {
      const volume = mount.Source ?? ''
      const variable = passwordVariable(stripStackPrefix(stack, volume) ?? volume)
      const countReferences = (text: string): number => text.split(`\${${variable}}`).length - 1
      if (countReferences(after) === countReferences(now)) return []
      const [password] = extractPasswords({
        o: mount.VolumeOptions?.DriverConfig?.Options?.['o'] ?? '',
      })
      if (password === undefined || countReferences(after) > 1)
        throw fileUnchangedError(
          `The password for the volume ${volume} cannot be stored in the variable ${variable}.`,
        )
      return [[variable, password.slice(password.indexOf('=') + 1)]]
    }),
  )
}

/**
 * Saves the changed files as a new revision. The returned `onEnd` callback records the result of the service
 * update as the revision's outcome.
 */
export async function saveChangedFile(
  prepared: PreparedChange,
  tools: StackActionTools,
  [before, after]: SpecPair,
): Promise<Required<StackFileResult>> {
  // Saving the prepared text would drop a revision that was added in the meantime.
  const isOutdated =
    !prepared.isRestore && getNewestRevision(tools.stacks, prepared).revision.id !== prepared.from.revision.id
  const change = isOutdated ? editNewestRevision(tools.stacks, prepared, [before, after]) : prepared
  const { digests, images } = change.from.document
  const next = digestSpec(after, change.live)
  const fields = findChangedFields(digestSpec(before, change.live), next)
  const diff = diffFields(toFields(before, change.live), toFields(after, change.live), undefined)
  return saveRevision(change, tools, {
    digests: { ...digests, [after.Name]: copyDigests(fields, next, digests[after.Name]) },
    images: { ...images, [after.Name]: imageOf(after) },
    updated: 1,
    summary: describeChanges(change.stack, [{ kind: 'service', verb: 'update', name: after.Name, ...diff }]),
  })
}

export async function saveRevision(
  { from: { document, revision }, swarmId, live, env, path, after: text, isRestore }: PreparedChange,
  { stacks, caller, connection, replicaJournal, onOperationEnd }: StackActionTools,
  services: Pick<RevisionDocument, 'digests' | 'images' | 'updated' | 'summary'>,
): Promise<Required<StackFileResult>> {
  const { files } = withFileText(document.source, path, text)
  const history = stacks.revisions.list(swarmId, revision.stack)
  const source = isRestore ? withLatestRequest(document.source, history) : document.source
  const edits = Object.entries(isRestore ? {} : services.digests).map(
    ([name, digests]): [string, string[]] => [name, listEditedFields(history, name, digests)],
  )
  const added = await addRevision(
    stacks,
    swarmId,
    {
      stack: revision.stack,
      document: {
        ...document,
        ...services,
        summary: services.summary,
        source: withEdits({ ...source, files }, edits),
        variables: Object.keys(env),
        replaces: isRestore ? null : revision.id,
        plan: null,
        created: 0,
        removed: 0,
      },
    },
    caller,
    env,
  )
  await stacks.marks.save(added.id, stacks.marks.get(revision.id))
  const settle = (state: OperationState, detail: string): void =>
    settleRevision(stacks, connection.id, added, state, detail)
  return {
    warnings: await stacks.history.publish(connection.id, revision.stack),
    onEnd: (state, detail) => {
      // The operation still fails if it cannot remove a service's temporary constraint.
      const isDeferred =
        state === 'converged' &&
        live.services.some(({ ID }) => replicaJournal.pins?.get(ID)) &&
        onOperationEnd?.((end, reason) => settle(end, end === 'converged' ? detail : reason)) === true
      if (!isDeferred) settle(state, detail)
    },
  }
}

/** Returns the edited file without saving it. Throws AppError `stack.fileUnchanged` if it cannot be edited safely. */
export function applyChangeToFile(
  source: StackSource,
  live: LiveStack,
  [before, after]: SpecPair,
): SourceChange {
  const name = stripStackPrefix(live.stack, before.Name) ?? before.Name
  const previousEnv = new Map(readSpecPairs(before, 'env'))
  const secret = readSpecPairs(after, 'env').find(
    ([key, value]) => value !== previousEnv.get(key) && mayBeSecret(key, value),
  )
  if (secret !== undefined)
    throw fileUnchangedError(
      `${secret[0]} may be a password, so it will not be written to the file.`,
      variableHint,
    )
  const rendered = [before, after].map((Spec) => {
    const services = [liveService.parse({ ID: before.Name, Spec })]
    return new YamlFile('', exportStack({ ...live, services }).source.files[0]?.text ?? '').root
  })
  const [previous, next] = rendered.map((root) => root ?? new YAMLMap())
  // Edit the last Compose file that defines the service, because later files override earlier files.
  for (const { path, text } of source.compose
    .toReversed()
    .flatMap((each) => source.files.filter((file) => file.path === each && file.encoding === 'utf8'))) {
    const file = new YamlFile(path, text)
    const services = mapIn(file.root, 'services')
    if (file.root === null || services === null || !hasKey(services, name)) continue
    const service = inlineValue(file, services, name)
    if (!isMap(service) || previous === undefined || next === undefined) continue
    const [from, to] = [getOnlyService(previous), getOnlyService(next)]
    const image = valueOf(service, 'image')
    // In a template, the image's variable only holds an answer to the form, so a new image replaces it.
    if (source.template && isScalar(image) && !isSame(valueOf(from, 'image'), valueOf(to, 'image')))
      image.value = textOf(valueOf(to, 'image'))
    applyMapDiff(file, service, from, to)
    for (const section of ['networks', 'volumes', 'secrets', 'configs']) {
      for (const { key, value } of mapIn(next, section)?.items ?? []) {
        if (hasKey(mapIn(previous, section), keyOf(key)) || hasKey(mapIn(file.root, section), keyOf(key)))
          continue
        setKey(ensureMap(file.root, section), keyOf(key), isNode(value) ? value : new Scalar(null))
      }
    }
    const change = { path, now: text, after: printEditedFile(file, text) }
    const env = { ...source.env, ...getSharePasswordVariables(live.stack ?? '', after, change) }
    assertExactChange({ ...source, env }, change, live, [before, after])
    return { ...change, env }
  }
  throw fileUnchangedError(`The files of ${live.stack ?? ''} do not define a service named ${name}.`)
}

/**
 * The YAML library normalizes spacing when it prints a file. This restores the spacing of unchanged lines.
 * @param text the file before the edit
 */
export function printEditedFile(file: YamlFile, text: string): string {
  const [previous, next] = [text.split('\n'), new YamlFile('', text).text().split('\n')]
  const indent = (line: string): number => line.length - line.trimStart().length
  const lines = new Map<string, string>()
  for (const [index, line] of previous.entries()) {
    const rendered = next[index] ?? ''
    if (previous.length === next.length && indent(line) === indent(rendered)) lines.set(rendered, line)
  }
  return file
    .text()
    .split('\n')
    .map((line) => lines.get(line) ?? line)
    .join('\n')
}

const variableHint = 'When you next deploy the stack, enter the new value as a variable.'

const getOnlyService = (root: YAMLMap): YAMLMap => {
  const service = mapIn(root, 'services')?.items[0]?.value
  return isMap(service) ? service : new YAMLMap()
}

const isNode = (value: unknown): value is Node => isScalar(value) || isMap(value) || isSeq(value)
const isSame = (one: unknown, other: unknown): boolean =>
  JSON.stringify(plainOf(one)) === JSON.stringify(plainOf(other))

/**
 * Returns the value of a key. A value that comes from a YAML alias or merge key is first copied into the
 * mapping, so that editing it does not affect other services.
 */
export function inlineValue(file: YamlFile, map: YAMLMap, key: string): unknown {
  const pair = pairOf(map, key)
  if (pair !== undefined) {
    if (isAlias(pair.value)) pair.value = file.expand(pair.value)
    return pair.value
  }
  const expanded = hasKey(map, '<<') ? file.expand(map) : null
  const inherited = isMap(expanded) ? valueOf(expanded, key) : undefined
  if (isNode(inherited)) setKey(map, key, inherited)
  return inherited
}

/** Applies the difference between `previous` and `next` to a mapping in the file. */
function applyMapDiff(file: YamlFile, target: YAMLMap, previous: YAMLMap, next: YAMLMap): void {
  for (const key of new Set([...previous.items, ...next.items].map((pair) => keyOf(pair.key)))) {
    const [before, after] = [valueOf(previous, key), valueOf(next, key)]
    if (isSame(before, after)) continue
    const existing = inlineValue(file, target, key)
    const areMaps = (isMap(before) || before === undefined) && (isMap(after) || after === undefined)
    if (areMaps && isMap(existing)) {
      applyMapDiff(
        file,
        existing,
        isMap(before) ? before : new YAMLMap(),
        isMap(after) ? after : new YAMLMap(),
      )
      if (existing.items.length === 0) dropKey(target, key)
    } else if (areMaps && isSeq(existing)) {
      applyPairDiff(
        existing.items,
        isMap(before) ? before : new YAMLMap(),
        isMap(after) ? after : new YAMLMap(),
      )
    } else if (isSeq(existing) && isSeq(before) && isSeq(after) && !orderedListKeys.has(key)) {
      applyListDiff(existing.items, before.items, after.items, key === 'volumes' ? isSameTarget : isSame)
    } else {
      assertNoVariable(key, existing)
      if (!isNode(after)) dropKey(target, key)
      else if (isScalar(existing) && isScalar(after)) {
        // Change the YAML node in place to preserve its comment and quotes.
        existing.value = after.value
        if (existing.type?.startsWith('QUOTE') !== true) existing.type = after.type
      } else setKey(target, key, after)
    }
  }
}

/** Order matters in these lists, so they are replaced as a whole. */
const orderedListKeys: ReadonlySet<string> = new Set(['command', 'entrypoint', 'test'])

/** Applies the difference between `previous` and `next` to a list of `KEY=value` strings. */
function applyPairDiff(items: unknown[], previous: YAMLMap, next: YAMLMap): void {
  for (const key of new Set([...previous.items, ...next.items].map((pair) => keyOf(pair.key)))) {
    const [before, after] = [valueOf(previous, key), valueOf(next, key)]
    if (isSame(before, after)) continue
    const index = items.findIndex((item) => textOf(item)?.split('=')[0] === key)
    const existing = items[index]
    assertNoVariable(key, existing)
    if (after === undefined) {
      if (index !== -1) items.splice(index, 1)
      continue
    }
    const text = `${key}=${textOf(after) ?? ''}`
    if (isScalar(existing)) existing.value = text
    else items.push(new Scalar(text))
  }
}

/** Compares mounts by their path in the container, so that the short and long mount syntaxes can match. */
function isSameTarget(one: unknown, other: unknown): boolean {
  const [first, second] = [one, other].map((mount) =>
    isMap(mount) ? textOf(valueOf(mount, 'target')) : textOf(mount)?.split(':').slice(0, 2).at(-1),
  )
  return isSame(one, other) || (typeof first === 'string' && first === second)
}

/** Unchanged items keep their position, comments and formatting. */
function applyListDiff(
  items: unknown[],
  previous: readonly unknown[],
  next: readonly unknown[],
  matches: typeof isSame,
): void {
  const added = next.filter((item) => ![...previous, ...items].some((each) => isSame(each, item)))
  for (const removed of previous.filter((item) => !next.some((each) => isSame(each, item)))) {
    const index = items.findIndex((item) => matches(item, removed))
    if (index !== -1) items.splice(index, 1, ...added.splice(0, 1))
  }
  items.push(...added)
}

/**
 * Throws if the value refers to a variable. The reference must not be overwritten, because the variable may
 * hold a password or be used elsewhere in the file.
 */
export function assertNoVariable(key: string, node: unknown): void {
  const [, name = ''] = /(?<!\$)(?:\$\$)*\$\{?([A-Za-z_]\w*)/.exec(JSON.stringify(plainOf(node)) ?? '') ?? []
  if (name !== '')
    throw fileUnchangedError(`In the file, ${key} comes from the variable ${name}.`, variableHint)
}

/** Checks that the edited files produce the requested change and no other. */
function assertExactChange(
  source: StackSource,
  { path, after: text }: FileChange,
  live: LiveStack,
  specs: SpecPair,
): void {
  const names = new Map(live.networks.map(({ Id, Name }) => [Id, Name]))
  const fieldsOf = (spec: Readonly<Record<string, unknown>>): Fields => {
    const fields = new Map(serviceFields(canonicalizeSpec(spec, names)))
    // Ignore the image digest and the image label, which are both added at deploy time.
    const image = fields.get('image')
    if (image) fields.set('image', { ...image, compare: image.compare.replace(/@[^"]*/, '') })
    fields.delete(imageLabel)
    return fields
  }
  const [now, updated] = [source, withFileText(source, path, text)].map((each) => {
    try {
      const requests = loadStackRequests(each, live.stack ?? '')
      return new Map(requests?.services.map(({ name, spec }) => [name, fieldsOf(spec)]))
    } catch (error) {
      throw error instanceof AppError
        ? fileUnchangedError(`The changed file would be invalid: ${error.message}`)
        : error
    }
  })
  const [before, after] = specs.map(fieldsOf)
  const { Name: name } = specs[0]
  const requestedFields = diffFields(before ?? new Map(), after ?? new Map(), undefined).fields.map(
    (each) => each.name,
  )
  const missing = requestedFields.filter(
    (each) => updated?.get(name)?.get(each)?.compare !== after?.get(each)?.compare,
  )
  const unintendedFields = [...(now ?? [])].flatMap(([service, fields]) =>
    diffFields(fields, updated?.get(service) ?? new Map(), undefined)
      .fields.filter((each) => service !== name || !requestedFields.includes(each.name))
      .map((each) => each.name),
  )
  if (missing.length > 0)
    throw fileUnchangedError(
      `Swarmdeck cannot update ${formatList(missing)} in the stack file automatically.`,
    )
  if (unintendedFields.length > 0)
    throw fileUnchangedError(`The change would also alter ${formatList(unintendedFields)}.`)
}

export const fileUnchangedError = (reason: string, hint?: string): AppError =>
  new AppError('stack.fileUnchanged', reason, hint === undefined ? {} : { hint })
