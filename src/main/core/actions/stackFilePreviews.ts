import type { PreviewBody } from './defineAction.ts'
import { formatList } from './previewText.ts'

/** @param previews copies of `body`, each extended with the change to one stack file */
export function joinStackFilePreviews(body: PreviewBody, previews: readonly PreviewBody[]): PreviewBody {
  const consequences = [body, ...previews].flatMap((each) => each.consequences)
  const allAdvice = [body, ...previews].flatMap((each) => each.advice ?? [])
  const advice = [...new Map(allAdvice.map((each) => [JSON.stringify(each), each])).values()]
  const files = previews.flatMap((each) => each.stackFile ?? [])
  const joined = (key: 'now' | 'after'): string => files.map((file) => file[key]).join('\n')
  const path = formatList([...new Set(files.map((file) => file.path))])
  return {
    ...body,
    consequences: [...new Map(consequences.map((each) => [JSON.stringify(each), each])).values()],
    ...(advice.length > 0 && { advice }),
    ...(files.length > 0 && { stackFile: { path, now: joined('now'), after: joined('after') } }),
  }
}
