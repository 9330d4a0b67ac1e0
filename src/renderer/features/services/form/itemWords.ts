// One line of a list in the form, in few words: where the list is folded, and where it says what it was.
import { isRecord, textOf } from '../../../../shared/util/json.ts'

/** As in `8080:80/tcp`, `/data`, `db-password` or `LOG=info`. */
export function itemWords(item: unknown): string {
  if (!isRecord(item)) return String(item)
  if ('protocol' in item) {
    const { published, target, protocol } = item
    return `${published === '' ? 'any' : String(published)}:${String(target)}/${String(protocol)}`
  }
  if ('type' in item) {
    const source = textOf(item['source'])
    return `${source === '' ? textOf(item['type']) : source}:${textOf(item['target'])}`
  }
  return 'key' in item ? `${textOf(item['key'])}=${textOf(item['value'])}` : textOf(item['name'])
}
