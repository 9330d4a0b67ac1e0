// Saves the changed constraints of many services, with one revision for each stack.
import { stringify } from 'yaml'
import { addConstraint } from '#shared/compose/addConstraint.ts'
import type { Advice } from '#shared/state/operation.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { stableStringify } from '#shared/util/json.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { namesNode } from '#shared/swarm/dataPin.ts'
import type { SpecPair } from '#core/actions/actionTools.ts'
import type { ActionContext, PreviewBody } from '#core/actions/defineAction.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import { stripStackPrefix } from '#core/compose/export/stackFileKeys.ts'
import { summarizeSpec } from '../../services/index.ts'
import { loadStackRequests } from '../revisions/compareRevisions.ts'
import type { StackActionTools } from '../plan/stackActionTools.ts'
import {
  applyChangeToFile,
  assertDeployed,
  copyDigests,
  digestSpec,
  findChangedFields,
  getNewestRevision,
  getSavedSource,
  imageLabel,
  readSavedStack,
  saveRevision,
  stackOfSpec,
  type FileChange,
  type PreparedChange,
  type SavedStack,
} from './stackFileChange.ts'
import { digestServices } from './stackFileRollback.ts'
import { withFileText } from '../files/withFileText.ts'

type Context = ActionContext<StackActionTools>

function editService(source: StackSource, { stack, live }: SavedStack, specs: SpecPair): FileChange {
  try {
    return applyChangeToFile(source, live, specs)
  } catch (error) {
    // `addConstraint` cannot replace a pin, but it can edit a service that others inherit from.
    const [from = [], to = []] = specs.map(({ TaskTemplate }) => TaskTemplate.Placement?.Constraints ?? [])
    const { Name: name } = specs[0]
    const written = loadStackRequests(source, stack)?.services.find((each) => each.name === name)
    const pin = to.find(namesNode)
    if (!written || !pin || [...from, ...summarizeSpec(written.spec).constraints].some(namesNode)) throw error
    const edited = addConstraint(source, stripStackPrefix(stack, name) ?? name, pin)
    const file = edited?.files.find((each) => !source.files.includes(each))
    if (file === undefined) throw error
    return {
      path: file.path,
      now: source.files.find(({ path }) => path === file.path)?.text ?? '',
      after: file.text,
    }
  }
}

/** The result's `from` has all edits, which may be in several files. */
function editFiles(context: Context, saved: SavedStack, changes: readonly SpecPair[]) {
  const newest = getNewestRevision(context.tools.stacks, saved)
  assertDeployed(newest, saved)
  let source = getSavedSource(newest, context.tools.stacks)
  const document = { ...newest.document, digests: { ...newest.document.digests }, updated: changes.length }
  let prepared: PreparedChange | null = null
  for (const [before, after] of changes) {
    const change = editService(source, saved, [before, after])
    if (change.now === change.after) continue
    source = withFileText(source, change.path, change.after)
    document.source = withFileText(document.source, change.path, change.after)
    const next = digestSpec(after, saved.live)
    const fields = findChangedFields(digestSpec(before, saved.live), next)
    document.digests[after.Name] = copyDigests(fields, next, document.digests[after.Name])
    prepared = { ...saved, ...change, env: source.env, from: { ...newest, document } }
  }
  return prepared
}

/** Whether the last deploy came from the command line, REST or the Docker CLI. */
function isDeployedElsewhere({ tools }: Context, saved: SavedStack): boolean {
  const history = tools.stacks.revisions.list(saved.swarmId, saved.stack)
  const deploy = history.find(({ document }) => document.plan !== null)
  if (deploy?.revision.via === 'rest' && deploy.revision.git === undefined) return true
  // `docker stack deploy` leaves no revision, but it sets this label and `docker service update` does not.
  const recorded = history[0]?.document.digests ?? {}
  return Object.entries(digestServices(saved)).some(
    ([name, digests]) => name in recorded && recorded[name]?.[imageLabel] !== digests[imageLabel],
  )
}

function describeManualEdit(stack: string, changes: readonly SpecPair[], reason: string): Advice {
  const services = changes.map(([, { Name, TaskTemplate }]) => {
    const constraints = TaskTemplate.Placement?.Constraints ?? []
    return [stripStackPrefix(stack, Name) ?? Name, { deploy: { placement: { constraints } } }] as const
  })
  return {
    text: `${reason} Add these lines to the file of ${stack}, or its next deploy will remove the pin:`,
    yaml: stringify({ services: Object.fromEntries(services) }),
    isFileStale: true,
  }
}

const describeManualUnpin = (stack: string, reason: string): Advice => ({
  text: `${reason} If the file of ${stack} has this pin, remove it there too.`,
  isFileStale: true,
})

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
    const addsPin = changes.some(([, after]) => after.TaskTemplate.Placement?.Constraints?.some(namesNode))
    let reason: string | null = null
    try {
      const saved = await readSavedStack(context, stack)
      const file = editFiles(context, saved, changes)
      // If the saved file already has the constraints, a deploy of another file has removed them.
      if (addsPin && (file === null || isDeployedElsewhere(context, saved)))
        reason = 'The last deploy came from a pipeline or a command line.'
      if (file !== null)
        await apply(
          file,
          changes.map(([{ Name }]) => Name),
        )
    } catch (error) {
      reason = errorMessage(error)
    }
    if (reason === null) continue
    advice.push(addsPin ? describeManualEdit(stack, changes, reason) : describeManualUnpin(stack, reason))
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
  return { warnings, advice }
}
