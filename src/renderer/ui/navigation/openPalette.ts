import { spotlight } from '@mantine/spotlight'

let initialQuery = ''

export function openPalette(text: string): void {
  initialQuery = text
  spotlight.open()
}

/** Returns the text passed to `openPalette` and clears it. */
export function takeInitialQuery(): string {
  const taken = initialQuery
  initialQuery = ''
  return taken
}
