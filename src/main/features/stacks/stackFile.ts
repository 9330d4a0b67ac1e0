// The file that a service's stack was deployed from, which changes along with the service: without that, the next deploy takes
// the change back.
import { AppError } from '../../../shared/errors.ts'
import { stable } from '../../../shared/util/json.ts'
import { consequence } from '../../core/actions/consequence.ts'
import type { Asked, PreviewBody } from '../../core/actions/define.ts'
import { labelMap, stackOf } from '../../core/docker/fields.ts'
import { toAppError } from '../../core/docker/toAppError.ts'
import { readService, type RawSpec } from '../../core/state/read/rawService.ts'
import type { Kept } from '../../core/actions/tools.ts'
import { changeInStackFile, keepChangedFile, type FileChange } from './changeInFile.ts'

/** A service's spec as it is, and as it is to be. */
type Specs = readonly [RawSpec, RawSpec]

interface Wish {
  readonly service: string
  readonly stackFile?: boolean | undefined
}

/** What to warn with where the file stays as it is: a text and its detail. */
type Stale = (stack: string) => readonly [string, string]
const hasOldValues: Stale = (stack) => [
  `The file of stack ${stack} still has the old values.`,
  'The next deploy of the stack writes them back.',
]

/** The preview of a change with what becomes of the stack's file. */
async function preview(
  asked: Asked,
  wish: Wish,
  specs: Specs,
  body: PreviewBody,
  stale?: Stale,
): Promise<PreviewBody> {
  const stack = stackToTell(specs)
  if (stack === null) return body
  const file = await changeInStackFile(asked, specs)
  const isThere = !(file instanceof AppError) && file.now === file.after
  return isThere ? body : withFileChange(body, wish, stack, file, stale)
}

/** The stack whose next deploy would take the change back; null where there is none, or nothing changes. */
function stackToTell(specs: Specs): string | null {
  // Files name no digest.
  const [before, after] = specs.map((spec) => stable(spec).replace(/@sha256:[0-9a-f]+/g, ''))
  return before === after ? null : stackOf(labelMap.parse(specs[0]['Labels']))
}

/** Pure. @param file the change, or why there can be none */
export function withFileChange(
  preview: PreviewBody,
  { stackFile }: Pick<Wish, 'stackFile'>,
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
  asked: Asked,
  wish: Wish,
  change: (spec: RawSpec) => RawSpec,
): Promise<(specs: Specs) => Promise<Kept>> {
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

/** What actions on services use of it. */
export const stackFile = { preview, keeper }
