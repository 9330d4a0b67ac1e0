// When the user changes a service, this module updates the stack's Compose file to match. Otherwise, the next
// deploy of the stack would revert the change.
import { getProjectFolder, readProjectRecord } from '#shared/compose/projectRecord.ts'
import { namesNode } from '#shared/swarm/dataPin.ts'
import { AppError } from '#shared/errors.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { stableStringify } from '#shared/util/json.ts'
import { consequence } from '#core/actions/previewText.ts'
import type { ActionContext, PreviewBody } from '#core/actions/defineAction.ts'
import { readLiveStack } from '#core/compose/export/readLiveStack.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { readService, type RawSpec } from '#core/state/read/rawService.ts'
import type {
  ActionTools,
  StackFileResult,
  SpecPair,
  StackFileRequest,
  StackFileTools,
  StaleFileWarning,
} from '#core/actions/actionTools.ts'
import {
  catchFileUnchanged,
  digestSpec,
  findChangedFields,
  prepareStackFileChange,
  readSavedStack,
  saveChangedFile,
  stackOfSpec,
  type FileChange,
  type PreparedChange,
} from './stackFileChange.ts'
import { listEditedFields } from '../revisions/folderEdits.ts'
import { describeRotationLines, describeServiceLines } from './linesToCommit.ts'
import { previewConstraints, saveConstraints } from './stackFileConstraints.ts'
import { prepareFileRollback } from './stackFileRollback.ts'
import { prepareFileRotation, saveFileRotation } from './stackFileRotation.ts'
import type { StackActionTools } from '../plan/stackActionTools.ts'
import type { StackTools } from '../plan/stackTools.ts'

const defaultStaleWarning: StaleFileWarning = (stack) => [
  `The next deploy of ${stack} will revert this change.`,
  'Its Compose file still has the old values.',
]

const shouldSave = ({ stackFile }: StackFileRequest, { caller }: ActionTools): boolean =>
  stackFile ?? (caller.via !== 'rest' && caller.ruleId === undefined)

const reportStaleFile = (tools: ActionTools, stack: string, reason: string): void =>
  tools.addAdvice?.({
    text: `Make this change in the file of ${stack} too, or its next deploy will revert it. ${reason}`.trim(),
    isFileStale: true,
  })

/** Extends the preview of a service change to show whether the stack's Compose file is updated too. */
async function preview(
  context: ActionContext<StackActionTools>,
  request: StackFileRequest,
  specs: SpecPair,
  body: PreviewBody,
  describeStaleFile?: StaleFileWarning,
): Promise<PreviewBody> {
  const stack = findAffectedStack(specs)
  if (stack === null) return body
  const file = await prepare(context, request, specs)
  const stackFile = shouldSave(request, context.tools)
  if (file === null) return body
  const folder = file instanceof AppError ? undefined : findUndoingFolder(context.tools, file, specs)
  const extended = withFileChange(body, { stackFile, folder }, stack, file, describeStaleFile)
  if (!(file instanceof AppError && (await hasNoHistory(context, stack)))) return extended
  const live = await readLiveStack(context.engine, { service: request.service }, context.signal)
  return { ...extended, advice: [...(body.advice ?? []), ...describeServiceLines(live, specs)] }
}

const hasNoHistory = async ({ tools, signal }: ActionContext<StackActionTools>, stack: string) =>
  tools.stacks.revisions.listAll((await tools.clusterState(signal)).info?.swarmId ?? '', stack).length === 0

/** Returns the project's folder if a deploy from it would undo the change. */
function findUndoingFolder({ stacks }: StackActionTools, file: PreparedChange, specs: SpecPair) {
  const { source } = file.from.document
  const [{ Name: name, TaskTemplate: task }] = specs
  const [before, after = {}] = specs.map((spec) => digestSpec(spec, file.live))
  const edited = listEditedFields(stacks.revisions.list(file.swarmId, file.stack), name, after)
  // A deploy keeps the pin of a service with data, and the volume that stands for a mounted folder.
  const [from, to] = specs.map(
    (spec) => spec.TaskTemplate.Placement?.Constraints?.filter((each) => !namesNode(each)).join() ?? '',
  )
  const sources = readProjectRecord(source)?.sources[name.slice(file.stack.length + 1)] ?? {}
  const kept = [
    ...(from === to && task.ContainerSpec?.Mounts?.length ? ['placement.constraints'] : []),
    ...Object.keys(sources).map((target) => `volumes.${target}`),
  ].filter((field) => field in after)
  const isUndone = findChangedFields(before, after).some(
    (each) => edited.includes(each) && !kept.includes(each),
  )
  return isUndone ? getProjectFolder(source) : undefined
}

/** Returns null if the files need no change, or the reason why they cannot be changed. */
async function prepare(
  context: ActionContext<StackActionTools>,
  { isRollback }: StackFileRequest,
  specs: SpecPair,
): Promise<PreparedChange | AppError | null> {
  if (isRollback !== true) return unlessUnchanged(await prepareStackFileChange(context, specs))
  const saved = await catchFileUnchanged(() => readSavedStack(context, stackOfSpec(specs[0])))
  if (saved instanceof AppError) return null
  return unlessUnchanged(
    await catchFileUnchanged(async () => prepareFileRollback(context.tools.stacks, saved, specs)),
  )
}

const unlessUnchanged = <T extends PreparedChange | AppError | null>(file: T): T | null =>
  file === null || file instanceof AppError || file.isRestore === true || file.now !== file.after
    ? file
    : null

/** Returns the stack whose next deploy would revert the change, or null. */
function findAffectedStack(specs: SpecPair): string | null {
  // Ignore image digests, which are added at deploy time.
  const [before, after] = specs.map((spec) => stableStringify(spec).replace(/@sha256:[0-9a-f]+/g, ''))
  return before === after ? null : stackOfSpec(specs[0])
}

/**
 * @param request `folder` is set if a deploy from that folder undoes the change
 * @param file the file change, or the reason why the file cannot be changed
 */
export function withFileChange(
  preview: PreviewBody,
  { stackFile, folder }: Pick<StackFileRequest, 'stackFile'> & { readonly folder?: string | undefined },
  stack: string,
  file: FileChange | AppError,
  describeStaleFile = defaultStaleWarning,
): PreviewBody {
  const [text, detail] = describeStaleFile(stack)
  const isPossible = !(file instanceof AppError)
  const next =
    folder !== undefined
      ? [
          consequence(
            'warn',
            'The next deploy from the folder undoes this change.',
            `To keep it, make it in ${folder} too.`,
          ),
        ]
      : isPossible && stackFile === true
        ? [
            consequence(
              'ok',
              'The next deploy of the stack will keep this change.',
              `The change will be saved to ${file.path} as a new revision of ${stack}.`,
            ),
          ]
        : [
            consequence('warn', text),
            consequence('idle', detail, isPossible ? '' : `${file.message} ${file.hint}`),
          ]
  return {
    ...preview,
    consequences: [...preview.consequences, ...next],
    ...(isPossible && { stackFile: { path: file.path, now: file.now, after: file.after } }),
  }
}

/**
 * Call this before updating the service. It prepares the file change if the user chose to update the file.
 * @returns a callback that saves the file once the service is updated, and returns a warning if saving fails
 */
async function prepareSave(
  context: ActionContext<StackActionTools>,
  request: StackFileRequest,
  change: (spec: RawSpec) => RawSpec,
): Promise<(specs: SpecPair) => Promise<StackFileResult>> {
  const skipSave = async (): Promise<StackFileResult> => ({ warnings: [] })
  if (!shouldSave(request, context.tools)) return skipSave
  const before = request.before ?? (await readService(context.engine, request.service, context.signal)).Spec
  const plannedSpecs = [before, change(before)] as const
  const stack = findAffectedStack(plannedSpecs)
  if (stack === null) return skipSave
  const file = await prepare(context, request, plannedSpecs)
  if (file === null) return skipSave
  return async (specs) => {
    try {
      if (file instanceof AppError) throw file
      const { onEnd, warnings } = await saveChangedFile(file, context.tools, specs)
      return {
        warnings,
        onEnd: (state, detail) => {
          onEnd(state, detail)
          if (state !== 'rolledBack') return
          revertFile(context.tools, file, specs)
            .catch((error) =>
              onEnd(state, `${detail}. The stack file still has this change. ${errorMessage(error)}`),
            )
            // The database is closed if Swarmdeck is quitting.
            .catch(() => {})
        },
      }
    } catch (thrown) {
      const { message } = toAppError(thrown, 'The new revision')
      reportStaleFile(context.tools, stack, message)
      return { warnings: [`The stack’s file was not updated. ${message}`] }
    }
  }
}

/** Takes a saved change back out of the files, after Docker or a site check rolled the service back. */
async function revertFile(
  tools: StackActionTools,
  { swarmId, stack, live }: PreparedChange,
  [before, after]: SpecPair,
) {
  const specs = [after, before] as const
  const file = unlessUnchanged(prepareFileRollback(tools.stacks, { swarmId, stack, live }, specs))
  if (file === null) return
  const { onEnd } = await saveChangedFile(file, tools, specs)
  onEnd('converged', `${before.Name} was rolled back automatically`)
}

async function reportRemoval({ tools, signal }: ActionContext<StackActionTools>, spec: RawSpec) {
  const stack = stackOfSpec(spec)
  if (stack === null) return
  const swarmId = (await tools.clusterState(signal)).info?.swarmId ?? ''
  const [newest] = tools.stacks.revisions.list(swarmId, stack)
  if (newest !== undefined && spec.Name in newest.document.digests) reportStaleFile(tools, stack, '')
}

export function stackFileTools(stacks: StackTools): StackFileTools {
  const withStacks = (context: ActionContext) => ({ ...context, tools: { ...context.tools, stacks } })
  return {
    preview: (context, ...rest) => preview(withStacks(context), ...rest),
    prepareWrite: (context, ...rest) => prepareSave(withStacks(context), ...rest),
    reportRemoval: (context, spec) => reportRemoval(withStacks(context), spec),
    previewConstraints: (context, ...rest) => previewConstraints(withStacks(context), ...rest),
    saveConstraints: (context, ...rest) => saveConstraints(withStacks(context), ...rest),
    previewRotation: async (context, rotation, stack, body, describeStaleFile) => {
      const file = await catchFileUnchanged(() => prepareFileRotation(withStacks(context), rotation, stack))
      if (file === null) return body
      const needsLines = rotation.kind !== 'volume' && (await hasNoHistory(withStacks(context), stack))
      return withFileChange(
        needsLines ? { ...body, advice: describeRotationLines(stack, rotation) } : body,
        // A deploy keeps a rotated secret.
        {
          ...rotation,
          folder:
            file instanceof AppError || rotation.kind === 'secret'
              ? undefined
              : getProjectFolder(file.from.document.source),
        },
        stack,
        file instanceof AppError ? file : file.excerpt,
        describeStaleFile,
      )
    },
    saveRotation: async (context, rotation, stack) => {
      const saved = await catchFileUnchanged(() => saveFileRotation(withStacks(context), rotation, stack))
      if (saved instanceof AppError) reportStaleFile(context.tools, stack, saved.message)
      return saved
    },
  }
}
