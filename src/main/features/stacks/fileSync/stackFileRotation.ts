// Points a stack's saved files at the new version of a rotated secret or config, or at a share's new location.
import { isMap, stringify, type YAMLMap } from 'yaml'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { parseComposeRoot } from '#shared/yaml/parseComposeRoot.ts'
import { getPath } from '#shared/util/json.ts'
import type { StackFileRelocation, StackFileRotation } from '#core/actions/actionTools.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { YamlFile } from '#shared/yaml/yamlFile.ts'
import { hasKey, valueOf } from '#shared/yaml/yamlNodes.ts'
import { engineName } from '#core/compose/convert/conversionContext.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { loadStackRequests } from '../revisions/compareRevisions.ts'
import type { StackActionTools } from '../plan/stackActionTools.ts'
import {
  assertDeployed,
  assertNoVariable,
  copyDigests,
  digestSpec,
  fileUnchangedError,
  findChangedFields,
  getNewestRevision,
  getSavedSource,
  inlineValue,
  printEditedFile,
  readSavedStack,
  saveRevision,
  type FileChange,
  type PreparedChange,
} from './stackFileChange.ts'
import { digestServices, isRunning, prepareRestore } from './stackFileRollback.ts'
import { withNameSupport } from '../plan/versionConfigsAndSecrets.ts'
import { listShareEdits } from './stackFileShares.ts'
import { maskOptionValue } from '#shared/storage/volumeOptions.ts'
import { withFileText } from '../files/withFileText.ts'
import { buildExternalDeclaration } from '../files/declareExternalSecret.ts'

interface PreparedRotation extends PreparedChange {
  /** The fields that the edit changes, by service name. */
  readonly fields: ReadonlyMap<string, readonly string[]>
  /** Only the changed declarations, because the user may lack access to the rest of the stack. */
  readonly excerpt: FileChange
}

/**
 * Returns null if the files name no old version. Throws AppError `stack.fileUnchanged` if the edit is not safe.
 */
export async function prepareFileRotation(
  context: ActionContext<StackActionTools>,
  change: StackFileRotation | StackFileRelocation,
  stack: string,
): Promise<PreparedRotation | null> {
  const saved = await readSavedStack(context, stack)
  const from = getNewestRevision(context.tools.stacks, saved)
  const source = getSavedSource(from, context.tools.stacks)
  const { kind } = change
  const { file: loaded } = loadStack(source)
  const edits = [change, ...(('keys' in change && change.keys) || [])].flatMap((each) => {
    const section = `${each.kind}s` as const
    const found =
      each.kind === 'volume'
        ? listShareEdits(loaded?.volumes ?? {}, stack, each)
        : Object.entries(loaded?.[section] ?? {}).flatMap(([key, object]) =>
            each.from.includes(engineName(stack, key, object))
              ? { key, apply: (declaration: YAMLMap) => declareExternal(declaration, key, each.to) }
              : [],
          )
    return found.map((edit) => ({ ...edit, section }))
  })
  if (edits.length === 0) return null
  const declares = (text: string): boolean =>
    edits.every(({ section, key }) => getPath(parseComposeRoot(text), section, key) !== undefined)
  const { path = '', text = '' } =
    (kind === 'volume' ? source : withNameSupport(source)).files.findLast(
      (each) => source.compose.includes(each.path) && declares(each.text),
    ) ?? {}
  const file = new YamlFile(path, text)
  const unsupported = fileUnchangedError(
    `Swarmdeck cannot change this ${kind} in the stack file automatically.`,
  )
  for (const { section, key, apply } of edits) {
    const declarations = file.root && inlineValue(file, file.root, section)
    if (!isMap(declarations)) throw unsupported
    const old = inlineValue(file, declarations, key)
    if (!isMap(old) || old.anchor !== undefined) throw unsupported
    apply(old, file)
  }
  const after = printEditedFile(file, text)
  const edited = withFileText(source, path, after)
  const digestFiles = (files: StackSource) => {
    const requests = loadStackRequests(files, stack)
    if (requests === null) throw unsupported
    return new Map(requests.services.map(({ name, spec }) => [name, digestSpec(spec, saved.live)]))
  }
  const [before, next] = [digestFiles(source), digestFiles(edited)]
  const fields = new Map(
    [...next].map(([name, digests]) => [name, findChangedFields(before.get(name), digests)]),
  )
  // The services may already have switched, which must not make a detached deploy look unfinished.
  const running = digestServices(saved)
  const hasOtherChanges = Object.entries(from.document.digests).some(([name, digests]) =>
    findChangedFields(digests, running[name]).some((field) => !fields.get(name)?.includes(field)),
  )
  if (hasOtherChanges) assertDeployed(from, saved)
  const excerptOf = (yaml: string): string => {
    const excerpt: Record<string, Record<string, unknown>> = {}
    for (const { section, key } of edits)
      (excerpt[section] ??= {})[key] = getPath(parseComposeRoot(yaml), section, key)
    return stringify(excerpt, (key, value) => (key === 'o' ? maskOptionValue(String(value)) : value))
  }
  return {
    ...saved,
    from,
    env: source.env,
    path,
    now: text,
    after,
    fields,
    excerpt: { path, now: excerptOf(text), after: excerptOf(after) },
  }
}

function declareExternal(old: YAMLMap, key: string, to: string): void {
  assertNoVariable(`the name of ${key}`, valueOf(old, hasKey(old, 'name') ? 'name' : 'external'))
  old.items = buildExternalDeclaration(to).items
}

/** Call this after the services have switched. Returns the name of the changed file, or null if none changed. */
export async function saveFileRotation(
  context: ActionContext<StackActionTools>,
  rotation: StackFileRotation | StackFileRelocation,
  stack: string,
): Promise<string | null> {
  const { tools } = context
  const change = await prepareFileRotation(context, rotation, stack)
  if (change === null) return null
  const { from: newest, fields } = change
  const running = digestServices(change)
  const digests = Object.fromEntries(
    Object.entries(newest.document.digests).map(([name, deployed]) => [
      name,
      copyDigests(fields.get(name) ?? [], running[name] ?? {}, deployed),
    ]),
  )
  // Undoing a rotation brings back the original declaration, with its file.
  const [, earlier] = tools.stacks.revisions.list(change.swarmId, stack)
  const edited = { ...newest, document: { ...newest.document, digests } }
  const isUndo = earlier !== undefined && newest.document.plan === null && isRunning(earlier, edited, digests)
  const { onEnd } = await saveRevision(
    isUndo ? prepareRestore(tools.stacks, change, newest, earlier) : change,
    tools,
    {
      digests,
      images: newest.document.images,
      updated: [...fields.values()].filter((each) => each.length > 0).length,
    },
  )
  onEnd(
    'converged',
    rotation.kind === 'volume'
      ? 'Changed the location of a share'
      : `Switched to the ${rotation.kind} ${rotation.to}`,
  )
  return change.path
}
