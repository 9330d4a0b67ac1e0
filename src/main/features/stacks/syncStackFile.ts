// When the user changes a service, this module updates the stack's Compose file to match. Otherwise, the next
// deploy of the stack would revert the change.
import { AppError } from '../../../shared/errors.ts'
import { stableStringify } from '../../../shared/util/json.ts'
import { consequence } from '../../core/actions/previewText.ts'
import type { ActionContext, PreviewBody } from '../../core/actions/defineAction.ts'
import { labelMap, stackOf } from '../../core/docker/fieldSchemas.ts'
import { toAppError } from '../../core/docker/toAppError.ts'
import { readService, type RawSpec } from '../../core/state/read/rawService.ts'
import type {
  StackFileResult,
  SpecPair,
  StackFileRequest,
  StackFileTools,
  StaleFileWarning,
} from '../../core/actions/actionTools.ts'
import { prepareStackFileChange, saveChangedFile, type FileChange } from './stackFileChange.ts'
import type { StackActionTools } from './stackActionTools.ts'
import type { StackTools } from './stackTools.ts'

const defaultStaleWarning: StaleFileWarning = (stack) => [
  `The Compose file for ${stack} still has the old values.`,
  'The next deploy of the stack will revert this change.',
]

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
  const file = await prepareStackFileChange(context, specs)
  const isUpToDate = !(file instanceof AppError) && file.now === file.after
  return isUpToDate ? body : withFileChange(body, request, stack, file, describeStaleFile)
}

/** Returns the stack whose next deploy would revert the change, or null. */
function findAffectedStack(specs: SpecPair): string | null {
  // Ignore image digests, which are added at deploy time.
  const [before, after] = specs.map((spec) => stableStringify(spec).replace(/@sha256:[0-9a-f]+/g, ''))
  return before === after ? null : stackOf(labelMap.parse(specs[0]['Labels']))
}

/** @param file the file change, or the reason why the file cannot be changed */
export function withFileChange(
  preview: PreviewBody,
  { stackFile }: Pick<StackFileRequest, 'stackFile'>,
  stack: string,
  file: FileChange | AppError,
  describeStaleFile = defaultStaleWarning,
): PreviewBody {
  const [text, detail] = describeStaleFile(stack)
  const isPossible = !(file instanceof AppError)
  const next =
    isPossible && stackFile === true
      ? consequence(
          'ok',
          'The next deploy of the stack will keep this change.',
          `The change will be saved to ${file.path} as a new revision of ${stack}.`,
        )
      : consequence('warn', text, `${detail}${isPossible ? '' : ` ${file.message} ${file.hint}`}`.trim())
  return {
    ...preview,
    consequences: [...preview.consequences, next],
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
  if (request.stackFile !== true) return skipSave
  const before = request.before ?? (await readService(context.engine, request.service, context.signal)).Spec
  const plannedSpecs = [before, change(before)] as const
  if (findAffectedStack(plannedSpecs) === null) return skipSave
  const file = await prepareStackFileChange(context, plannedSpecs)
  return async (specs) => {
    try {
      if (file instanceof AppError) throw file
      if (file.now === file.after) return { warnings: [] }
      return { warnings: [], ...(await saveChangedFile(file, context.tools, specs)) }
    } catch (thrown) {
      const { message } = toAppError(thrown, 'The new revision')
      return { warnings: [`The stack’s file was not updated. ${message}`] }
    }
  }
}

export function stackFileTools(stacks: StackTools): StackFileTools {
  const withStacks = (context: ActionContext) => ({ ...context, tools: { ...context.tools, stacks } })
  return {
    preview: (context, ...rest) => preview(withStacks(context), ...rest),
    prepareWrite: (context, ...rest) => prepareSave(withStacks(context), ...rest),
  }
}
