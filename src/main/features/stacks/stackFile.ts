// The file that a service's stack was deployed from, which changes along with the service: without that, the next deploy takes
// the change back.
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
  'The next deploy of the stack writes them back.',
]

/** The preview of a change with what becomes of the stack's file. */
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

/** The stack whose next deploy would take the change back; null where there is none, or nothing changes. */
function stackToTell(specs: SpecPair): string | null {
  // Files name no digest.
  const [before, after] = specs.map((spec) => stable(spec).replace(/@sha256:[0-9a-f]+/g, ''))
  return before === after ? null : stackOf(labelMap.parse(specs[0]['Labels']))
}

/** Pure. @param file the change, or why there can be none */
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
          'The next deploy of the stack keeps this.',
          `The change goes into ${file.path}, as a new revision of ${stack}.`,
        )
      : consequence('warn', text, `${detail}${isPossible ? '' : ` ${file.message} ${file.hint}`}`.trim())
  return {
    ...preview,
    consequences: [...preview.consequences, next],
    ...(isPossible && { stackFile: { path: file.path, now: file.now, after: file.after } }),
  }
}

/**
 * Looks at the file before the service changes, where the wish asks for that.
 * @returns writes it once the service is changed: what fails then is a warning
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
      return { warnings: [`The file of its stack was not changed. ${message}`] }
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
