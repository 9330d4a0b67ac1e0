// Formats one item of a list setting, such as a port or a mount.
// The text appears in section summaries, and as the previous value of an edited field.
import { isRecord, textOf } from '#shared/util/json.ts'

/** For example, `8080:80/tcp`, `db-data:/data`, `db-password` or `LOG=info`. */
export function formatListItem(item: unknown): string {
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
