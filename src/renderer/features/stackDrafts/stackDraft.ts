// The draft of a stack's files. An existing stack has a draft only while its files have changes.
import type { ConvertedCommand } from '#shared/compose/convertCommand.ts'
import type { Adaptation, AdaptChoices, ComposeProblem, StackSource } from '#shared/model/swarm/stack.ts'
import { stableStringify } from '#shared/util/json.ts'
import type { Draft, DraftKey } from '#api/draftStore.ts'
import { replaceDraft } from '../drafts/replaceDraft.tsx'
import type { DomainValues } from './domainValues.ts'
import type { RunningProject } from '#shared/model/swarm/runningProject.ts'

/** How a draft's files were translated from a Compose project. */
export interface Translation {
  /** The files and settings that the translation changes, as the user wrote them. */
  readonly original: Pick<StackSource, 'files' | 'compose' | 'variablesOf' | 'readsDotEnv'>
  /** The files that the translation wrote, without later edits. */
  readonly result: Pick<StackSource, 'files' | 'compose'>
  readonly choices: AdaptChoices
  readonly adaptations: readonly Adaptation[]
  readonly problems: readonly ComposeProblem[]
  readonly keptEnv?: { readonly isOn: boolean; readonly missing: readonly string[] } | undefined
  readonly projectName: string | null
  /** The choices, variables and paths that `result` is based on. */
  readonly inputs: string
}

export interface StackDraft {
  /** The stack name that the user entered, which may not be valid yet. */
  readonly name: string
  readonly source: StackSource
  /** Missing if the files are deployed as written. */
  readonly translation?: Translation | undefined
  /**
   * The `version` of the deployed files that the draft is based on. If it is missing, the editor sets it to the
   * current version.
   */
  readonly base?: string | undefined
  /** Becomes `base` again if the draft's deploy ends while it waits for another deploy. */
  readonly baseBeforeDeploy?: string | undefined
  /** True if the files are still as they came from their source, so replacing them loses nothing. */
  readonly isUnedited?: boolean | undefined
  /** Keeps an unedited draft when the editor closes, because it has choices or variables that no revision has. */
  readonly hasChoices?: boolean | undefined
  /** The domains of a project that has no revision yet. */
  readonly domains?: DomainValues | undefined
  /** The parts of a pasted Docker command that the files lack. */
  readonly skippedFlags?: ConvertedCommand['skipped'] | undefined
  /** The Compose project that the stack replaces. */
  readonly project?: RunningProject | undefined
  /** The paths of the project's files that could not be read. */
  readonly unread?: readonly string[] | undefined
}

/** Pass null as `stack` for a stack that has not been deployed yet. */
export const stackDraftKey = (connectionId: string, stack: string | null): DraftKey<StackDraft> => ({
  connectionId,
  form: 'stack',
  subject: stack ?? '',
})

/** Offers to undo the replacement if it discards edits. `show` then opens the editor. */
export async function startDraft(
  draft: Draft<StackDraft>,
  next: StackDraft,
  show: () => void,
  operation?: string,
): Promise<void> {
  await draft.load()
  if (draft.get().value?.isUnedited === true) draft.replace(next, operation)
  else replaceDraft(draft, next, show, operation)
}

export function isSameSource({ files, ...rest }: StackSource, other: StackSource): boolean {
  const { files: otherFiles, ...otherRest } = other
  return (
    files.length === otherFiles.length &&
    files.every(
      ({ path, text }, index) => path === otherFiles[index]?.path && text === otherFiles[index].text,
    ) &&
    stableStringify(rest) === stableStringify(otherRest)
  )
}
