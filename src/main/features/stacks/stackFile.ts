// Updates a stack's file when one of its services is changed, so that the next deploy does not revert the change.
import { AppError } from '../../../shared/errors.ts'
import { stable } from '../../../shared/util/json.ts'
import { consequence } from '../../core/actions/consequence.ts'
import type { Asked, PreviewBody } from '../../core/actions/define.ts'
import { labelMap, stackOf } from '../../core/docker/fields.ts'
import { toAppError } from '../../core/docker/toAppError.ts'
import { readService, type RawSpec } from '../../core/state/read/rawService.ts'
import type {
  Kept,
  SpecPair,
  StackFileRequest,
  StackFileTools,
  StaleFileWarning,
} from '../../core/actions/tools.ts'
import { changeInStackFile, keepChangedFile, type FileChange } from './changeInFile.ts'
import type { StackActionTools } from './tools.ts'
import type { StackTools } from './stackTools.ts'

const hasOldValues: StaleFileWarning = (stack) => [
  `The file of stack ${stack} still has the old values.`,
  'The next deploy of the stack will revert this change.',
]

/** Adds the effect on the stack's file to a preview. */
async function preview(
  asked: Asked<StackActionTools>,
  wish: StackFileRequest,
  specs: SpecPair,
  body: PreviewBody,
  stale?: StaleFileWarning,
): Promise<PreviewBody> {
  const stack = stackToTell(specs)
  if (stack === null) return body
  const file = await changeInStackFile(asked, specs)
  const isThere = !(file instanceof AppError) && file.now === file.after
  return isThere ? body : withFileChange(body, wish, stack, file, stale)
}

/** Returns the stack whose next deploy would revert the change, or null. */
function stackToTell(specs: SpecPair): string | null {
  // Ignore image digests, which are added at deploy time.
  const [before, after] = specs.map((spec) => stable(spec).replace(/@sha256:[0-9a-f]+/g, ''))
  return before === after ? null : stackOf(labelMap.parse(specs[0]['Labels']))
}

/** @param file the file change, or the reason why the file cannot be changed */
export function withFileChange(
  preview: PreviewBody,
  { stackFile }: Pick<StackFileRequest, 'stackFile'>,
  stack: string,
  file: FileChange | AppError,
  stale = hasOldValues,
): PreviewBody {
  const [text, detail] = stale(stack)
  const isPossible = !(file instanceof AppError)
  const next =
    isPossible && stackFile === true
      ? consequence(
          'ok',
          'The next deploy of the stack keeps this change.',
          `The change is saved to ${file.path} as a new revision of ${stack}.`,
        )
      : consequence('warn', text, `${detail}${isPossible ? '' : ` ${file.message} ${file.hint}`}`.trim())
  return {
    ...preview,
    consequences: [...preview.consequences, next],
    ...(isPossible && { stackFile: { path: file.path, now: file.now, after: file.after } }),
  }
}

/**
 * If requested, prepares the file change before the service is updated.
 * @returns a function that saves the file after the update, and reports failures as warnings
 */
async function keeper(
  asked: Asked<StackActionTools>,
  wish: StackFileRequest,
  change: (spec: RawSpec) => RawSpec,
): Promise<(specs: SpecPair) => Promise<Kept>> {
  const none = async (): Promise<Kept> => ({ warnings: [] })
  if (wish.stackFile !== true) return none
  const { Spec: before } = await readService(asked.engine, wish.service, asked.signal)
  const wanted = [before, change(before)] as const
  if (stackToTell(wanted) === null) return none
  const file = await changeInStackFile(asked, wanted)
  return async (specs) => {
    try {
      if (file instanceof AppError) throw file
      if (file.now === file.after) return { warnings: [] }
      return { warnings: [], ...(await keepChangedFile(file, asked.tools, specs)) }
    } catch (thrown) {
      const { message } = toAppError(thrown, 'The new revision')
      return { warnings: [`The stack’s file was not updated. ${message}`] }
    }
  }
}

export function stackFileTools(stacks: StackTools): StackFileTools {
  const withStacks = (asked: Asked) => ({ ...asked, tools: { ...asked.tools, stacks } })
  return {
    preview: (asked, ...rest) => preview(withStacks(asked), ...rest),
    keeper: (asked, ...rest) => keeper(withStacks(asked), ...rest),
  }
}
