// Single-letter page shortcuts. They are ignored in text fields and while a dialog or menu is open.
import { useHotkeys } from '@mantine/hooks'

export function usePageShortcuts(letters: readonly string[], press: (letter: string) => void): void {
  useHotkeys(
    letters.map((letter) => [
      letter,
      () => {
        if (document.querySelector('[role="dialog"], [role="menu"]') === null) press(letter)
      },
      { preventDefault: false },
    ]),
  )
}
