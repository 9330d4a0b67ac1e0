// Saves the changed constraints of many services, with one revision for each stack.
import { stringify } from 'yaml'
import type { Advice } from '../../../../shared/state/operation.ts'
import { errorMessage } from '../../../../shared/util/errorMessage.ts'
import { stableStringify } from '../../../../shared/util/json.ts'
import type { StackSource } from '../../../../shared/model/swarm/stack.ts'
import type { SpecPair } from '../../../core/actions/actionTools.ts'
import type { ActionContext, PreviewBody } from '../../../core/actions/defineAction.ts'
import { consequence, formatList } from '../../../core/actions/previewText.ts'
import { stripStackPrefix } from '../../../core/compose/export/stackFileKeys.ts'
import type { StackActionTools } from '../stackActionTools.ts'
import {
  applyChangeToFile,
  assertDeployed,
  copyDigests,
  digestSpec,
  findChangedFields,
  getNewestRevision,
  getSavedSource,
  readSavedStack,
  saveRevision,
  stackOfSpec,
  type FileChange,
  type PreparedChange,
} from './stackFileChange.ts'

type Context = ActionContext<StackActionTools>

const withFile = (source: StackSource, { path, after: text }: FileChange): StackSource => ({
  ...source,
  files: source.files.map((file) => (file.path === path ? { ...file, text } : file)),
})

/** The result's `from` has all edits, which may be in several files. */
async function editFiles(context: Context, stack: string, changes: readonly SpecPair[]) {
  const saved = await readSavedStack(context, stack)
  const newest = getNewestRevision(context.tools.stacks, saved)
  assertDeployed(newest, saved)
  let source = getSavedSource(newest, context.tools.stacks)
  const document = { ...newest.document, digests: { ...newest.document.digests }, updated: changes.length }
  let prepared: PreparedChange | null = null
  for (const [before, after] of changes) {
    const change = applyChangeToFile(source, saved.live, [before, after])
    if (change.now === change.after) continue
    source = withFile(source, change)
    document.source = withFile(document.source, change)
    const next = digestSpec(after, saved.live)
    const fields = findChangedFields(digestSpec(before, saved.live), next)
    document.digests[after.Name] = copyDigests(fields, next, document.digests[after.Name])
    prepared = { ...saved, ...change, from: { ...newest, document } }
  }
  return prepared
}

function describeManualEdit(stack: string, changes: readonly SpecPair[], reason: string): Advice {
  const services = changes.map(([, { Name, TaskTemplate }]) => {
    const constraints = TaskTemplate.Placement?.Constraints ?? []
    return [stripStackPrefix(stack, Name) ?? Name, { deploy: { placement: { constraints } } }] as const
  })
  return {
    text: `${reason} Put this in the stack’s file, or its next deploy will revert the change:`,
    yaml: stringify({ services: Object.fromEntries(services) }),
  }
}

/** Returns the edits that the user must make in files that Swarmdeck does not own or cannot change. */
async function forEachStack(
  context: Context,
  all: readonly SpecPair[],
  apply: (file: PreparedChange, services: string[]) => unknown,
): Promise<Advice[]> {
  const changed = all.filter(([before, after]) => stableStringify(before) !== stableStringify(after))
  const advice: Advice[] = []
  for (const [stack, changes] of Map.groupBy(changed, ([before]) => stackOfSpec(before))) {
    if (stack === null) continue
    try {
      const file = await editFiles(context, stack, changes)
      if (file !== null)
        await apply(
          file,
          changes.map(([{ Name }]) => Name),
        )
    } catch (error) {
      advice.push(describeManualEdit(stack, changes, errorMessage(error)))
    }
  }
  return advice
}

export async function previewConstraints(
  context: Context,
  changes: readonly SpecPair[],
  body: PreviewBody,
): Promise<PreviewBody> {
  const consequences = [...body.consequences]
  const advice = await forEachStack(context, changes, ({ stack }) =>
    consequences.push(consequence('ok', `The change will be saved as a new revision of ${stack}.`)),
  )
  return { ...body, consequences, advice }
}

export async function saveConstraints(context: Context, changes: readonly SpecPair[], verb: string) {
  const warnings: string[] = []
  const advice = await forEachStack(context, changes, async (file, services) => {
    const { digests, images, updated } = file.from.document
    const saved = await saveRevision(file, context.tools, { digests, images, updated })
    saved.onEnd('converged', `${verb} ${formatList(services)}`)
    warnings.push(...saved.warnings)
  })
  return { warnings, advice: () => advice }
}
