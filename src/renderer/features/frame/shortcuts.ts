// Global keyboard shortcuts, for the key handlers and the list in Settings.

export const isMac: boolean = /mac/i.test(navigator.userAgent)

/** The platform's main modifier key. */
export const commandKey: string = isMac ? '⌘' : 'Ctrl'

export interface Shortcut {
  readonly keys: readonly string[]
  readonly does: string
}

export const shortcuts: readonly Shortcut[] = [
  { keys: [commandKey, 'K'], does: 'Search or run a command' },
  { keys: [commandKey, ','], does: 'Open the settings' },
  { keys: ['/'], does: 'Filter the table on the screen, or search in a log' },
  {
    keys: ['L'],
    does: 'Show logs for the open or highlighted service or node',
  },
  { keys: ['T'], does: 'Open a terminal for that service or node' },
  { keys: ['S'], does: 'Scale the service' },
  { keys: ['R'], does: 'Restart the service' },
  { keys: ['E'], does: 'Edit the service' },
  { keys: ['X'], does: 'Select the highlighted row' },
  { keys: ['Space'], does: 'Show metrics for the highlighted node; in other lists, select the row' },
  { keys: ['?'], does: 'Show this list' },
  { keys: isMac ? ['⌘', '['] : ['Alt', '←'], does: 'Go back' },
  { keys: isMac ? ['⌘', ']'] : ['Alt', '→'], does: 'Go forward' },
  { keys: ['Ctrl', '`'], does: 'Show or hide the terminals' },
  { keys: [isMac ? '⌘' : 'Alt', '1…9'], does: 'Go to a terminal' },
  { keys: ['F6'], does: 'Switch between the terminal and the page' },
  {
    keys: isMac ? ['⌘', 'C'] : ['Ctrl', 'Shift', 'C'],
    does: 'Copy from a terminal (V pastes, F searches)',
  },
  { keys: [commandKey, '+'], does: 'Enlarge terminal text (− shrinks it, 0 resets it)' },
  { keys: ['Esc'], does: 'Close a dialog or menu' },
]

/** Handled by the desktop app's menu. */
export const desktopShortcuts: readonly Shortcut[] = [
  { keys: [commandKey, 'Shift', 'A'], does: 'Add a cluster' },
  { keys: [commandKey, 'N'], does: 'Open a new window' },
  { keys: [commandKey, 'Click'], does: 'Open a link or row in a new window' },
]
