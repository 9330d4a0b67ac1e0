// Small changes to words in sentences.

/** With a capital at its beginning. */
export const capital = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)

/** As it stands in the middle of a sentence. */
export const lowerFirst = (text: string): string => text.charAt(0).toLowerCase() + text.slice(1)

/** An image as people name it: `nginx:1.27`. */
export const withoutDigest = (image: string): string => image.replace(/@sha256:[0-9a-f]+$/, '')
