import { spotlight } from '@mantine/spotlight'

let typed = ''

export function openPalette(text: string): void {
  typed = text
  spotlight.open()
}

/** Returns the text passed to `openPalette` and clears it. */
export function takeTyped(): string {
  const taken = typed
  typed = ''
  return taken
}
