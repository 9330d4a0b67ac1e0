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
