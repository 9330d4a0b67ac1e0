// Opens a dialog outside the caller's component tree, because the dialog's action may unmount the caller.
import { modals } from '@mantine/modals'
import type { ReactNode } from 'react'

export interface DialogControl {
  readonly close: () => void
  readonly setTitle: (title: string) => void
  /** While locked, only the dialog's own buttons close it. Escape and outside clicks do not. */
  readonly hold: (isHeld: boolean) => void
}

let opened = 0

/** @param title the initial title @param size the width in pixels */
export function openDialog(title: string, content: (control: DialogControl) => ReactNode, size = 520): void {
  opened += 1
  const modalId = `dialog-${opened}`
  leaveMenu()
  let isHeld = false
  // Close on back navigation, because the dialog belongs to the page being left.
  const leave = (): void => {
    if (!isHeld) modals.close(modalId)
  }
  window.addEventListener('popstate', leave)
  modals.open({
    modalId,
    onClose: () => window.removeEventListener('popstate', leave),
    title,
    size,
    withCloseButton: false,
    children: content({
      close: () => modals.close(modalId),
      setTitle: (next) => modals.updateModal({ modalId, title: next }),
      hold: (held) => {
        isHeld = held
        modals.updateModal({ modalId, closeOnEscape: !held, closeOnClickOutside: !held })
      },
    }),
  })
}

/** A dialog restores focus when it closes. A menu item no longer exists by then, so focus the menu's button first. */
function leaveMenu(): void {
  const button = document.activeElement?.closest('[role="menu"]')?.getAttribute('aria-labelledby')
  if (button) document.getElementById(button)?.focus()
}
