// Opens a dialog outside the caller's component tree, because the dialog's action may unmount the caller.
import { modals } from '@mantine/modals'
import { Fragment, type ReactNode } from 'react'

export interface DialogControl {
  readonly close: () => void
  readonly setTitle: (title: string) => void
  /** A locked dialog can be closed only with its buttons, not with Escape or a click outside it. */
  readonly setLocked: (isLocked: boolean) => void
}

let dialogCount = 0

/**
 * @param title the initial title
 * @param size the width in pixels
 */
export function openDialog(title: string, content: (control: DialogControl) => ReactNode, size = 520): void {
  dialogCount += 1
  const modalId = `dialog-${dialogCount}`
  focusMenuButton()
  let isLocked = false
  // Close the dialog when the user navigates back or forward, because it belongs to the current page.
  const onPopState = (): void => {
    if (!isLocked) modals.close(modalId)
  }
  window.addEventListener('popstate', onPopState)
  modals.open({
    modalId,
    onClose: () => window.removeEventListener('popstate', onPopState),
    title,
    size,
    withCloseButton: false,
    // Without the key, a dialog that opens over another of the same kind would get its state.
    children: (
      <Fragment key={modalId}>
        {content({
          close: () => modals.close(modalId),
          setTitle: (next) => modals.updateModal({ modalId, title: next }),
          setLocked: (locked) => {
            isLocked = locked
            modals.updateModal({ modalId, closeOnEscape: !locked, closeOnClickOutside: !locked })
          },
        })}
      </Fragment>
    ),
  })
}

/**
 * Moves focus from a menu item to the menu's button before a dialog opens. The dialog restores focus when it
 * closes, and the menu item no longer exists by then.
 */
function focusMenuButton(): void {
  const button = document.activeElement?.closest('[role="menu"]')?.getAttribute('aria-labelledby')
  if (button) document.getElementById(button)?.focus()
}
