// Translates a draft's Compose project into stack files. The draft keeps the user's files, so that it can be
// translated again with other choices.
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { Client } from '#shared/contract/index.ts'
import { stackName, type StackSource } from '#shared/model/swarm/stack.ts'
import { findSourceFile, withFiles } from '../codeEditor/sourceEdits.ts'
import type { StackDraft, Translation } from './stackDraft.ts'

const STACK_FILE_NAME = /(^|[/._-])stack\.ya?ml$/i
const BUILD_KEY = /^(?:[^#\n]*[\s{,])?["']?build["']?:(?:[\s{"]|$)/m
const DEPLOY_KEY = /^(?:[^#\n]*[\s{,])?["']?deploy["']?:(?:[\s{]|$)/m

/** False for files that were written for Swarm, which are deployed as written. */
export async function isComposeProject(client: Client, source: StackSource): Promise<boolean> {
  if (STACK_FILE_NAME.test(source.compose[0] ?? '') || readProjectRecord(source) !== null) return false
  const text = source.compose.map((path) => findSourceFile(source, path)?.text).join('\n')
  if (BUILD_KEY.test(text) || !DEPLOY_KEY.test(text)) return true
  return !(await client.stacks.check({ source })).fitsSwarm
}

/** Keeps the user's edits. Returns the draft unchanged if its Compose file cannot be parsed. */
export async function translateDraft(
  client: Client,
  connectionId: string,
  draft: StackDraft,
  signal?: AbortSignal,
  choices = draft.translation?.choices ?? {},
): Promise<StackDraft> {
  const { translation, project } = draft
  const original = getOriginalSource(draft)
  const stack = stackName.safeParse(draft.name).data ?? 'stack'
  const input = { connectionId, source: original, stack, choices, project }
  const { source, name, ...report } = await client.stacks.adapt(input, { signal })
  if (readProjectRecord(source) === null && translation === undefined) return draft
  const merged =
    translation !== undefined && hasEdits(draft)
      ? await client.stacks.adapt(
          { ...input, edited: { base: revertTo(draft, translation.result), source: draft.source } },
          { signal },
        )
      : { source }
  const changed = source.files.filter(({ path, text }) => findSourceFile(original, path)?.text !== text)
  const next: Translation = {
    ...report,
    choices,
    projectName: name,
    original: {
      compose: original.compose,
      files: original.files.filter(({ path, text }) => findSourceFile(source, path)?.text !== text),
      variablesOf: original.variablesOf,
      readsDotEnv: original.readsDotEnv,
    },
    result: { compose: source.compose, files: changed },
    inputs: '',
  }
  const translated = { ...draft, source: merged.source, translation: next }
  return { ...translated, translation: { ...next, inputs: describeInputs(translated) } }
}

/** The user's files, with the draft's variables and the edits of files that the translation does not change. */
export function getOriginalSource(draft: StackDraft): StackSource {
  if (draft.translation === undefined) return draft.source
  const { original, keptEnv } = draft.translation
  const { variablesOf, readsDotEnv } = original
  return { ...revertTo(draft, original), ...(keptEnv?.isOn && { variablesOf, readsDotEnv }) }
}

function revertTo({ source, translation }: StackDraft, version: Translation['result']): StackSource {
  const written = new Set(translation?.result.files.map(({ path }) => path))
  const files = source.files.filter(({ path }) => !written.has(path))
  return withFiles({ ...source, files, compose: version.compose }, version.files)
}

/** Whether the user has edited a file that the translation wrote. */
export function hasEdits({ source, translation }: StackDraft): boolean {
  if (translation === undefined) return false
  const { compose, files } = translation.result
  return (
    compose.join() !== source.compose.join() ||
    files.some(({ path, text }) => findSourceFile(source, path)?.text !== text)
  )
}

/** Whether the draft has an edited file that none of `known` has. */
export function hasFileEdits(draft: StackDraft, known: readonly (StackSource | undefined)[]): boolean {
  const written = new Set(draft.translation?.result.files.map(({ path }) => path))
  const isKnown = ({ path, text }: StackSource['files'][number]): boolean =>
    known.some((source) => source && findSourceFile(source, path)?.text === text)
  return draft.source.files.some((file) => !isKnown(file) && (!written.has(file.path) || hasEdits(draft)))
}

export const isTranslationStale = (draft: StackDraft): boolean =>
  draft.translation !== undefined && draft.translation.inputs !== describeInputs(draft)

function describeInputs(draft: StackDraft): string {
  const { files, env, profiles, withoutVariables } = getOriginalSource(draft)
  const paths = files.map(({ path }) => path).toSorted()
  // The translation merges the other YAML files into the stack file.
  const texts = files.flatMap(({ path, text }) =>
    path === '.env' || (/\.ya?ml$/i.test(path) && !draft.source.compose.includes(path)) ? text : [],
  )
  return JSON.stringify([
    draft.name,
    draft.translation?.choices,
    paths,
    texts,
    env,
    profiles,
    withoutVariables,
  ])
}
