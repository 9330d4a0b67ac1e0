export const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)

export const lowerFirst = (text: string): string => text.charAt(0).toLowerCase() + text.slice(1)

export const withoutDigest = (image: string): string => image.replace(/@sha256:[0-9a-f]+$/, '')

export const toSentence = (text: string): string => (/[.!?]$/.test(text) ? text : `${text}.`)

export function safeDecode(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    // The text is not URL-encoded, so treat its percent signs literally.
    return text
  }
}

/** Joins names as in `a, b and c`. A list longer than `max` is shortened to `a, b, c and 2 more`. */
export function joinNames(names: readonly string[], max = Infinity): string {
  const shown = names.length <= max ? names : [...names.slice(0, max - 1), `${names.length - max + 1} more`]
  if (shown.length <= 1) return shown.join('')
  return `${shown.slice(0, -1).join(', ')} and ${shown.at(-1) ?? ''}`
}
