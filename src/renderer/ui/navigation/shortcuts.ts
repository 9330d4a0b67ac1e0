// Descriptions of the keyboard shortcuts, as listed in Settings and in the Keyboard dialog.

export const isMac: boolean = /mac/i.test(navigator.userAgent)

/** The platform's main modifier key. */
export const commandKey: string = isMac ? '⌘' : 'Ctrl'

export interface Shortcut {
  readonly keys: readonly string[]
  readonly description: string
}

export const shortcuts: readonly Shortcut[] = [
  { keys: [commandKey, 'K'], description: 'Search or run a command' },
  { keys: [commandKey, ','], description: 'Open the settings' },
  { keys: ['/'], description: 'Filter the current table, or search the log' },
  {
    keys: ['L'],
    description: 'Show logs for the current or highlighted service or node',
  },
  { keys: ['T'], description: 'Open a terminal for the current or highlighted service or node' },
  { keys: ['S'], description: 'Scale the service' },
  { keys: ['R'], description: 'Restart the service' },
  { keys: ['E'], description: 'Edit the service' },
  { keys: ['Shift', 'F10'], description: 'Open the menu of the highlighted row' },
  { keys: ['X'], description: 'Select the highlighted row' },
  { keys: ['Space'], description: 'Select the highlighted row; in the node list, show the node’s metrics' },
  { keys: ['F2'], description: 'Rename the highlighted file' },
  { keys: ['Delete'], description: 'Delete the highlighted file' },
  { keys: ['Backspace'], description: 'Open the parent folder' },
  { keys: ['F1'], description: 'Open the manual for this page' },
  { keys: ['?'], description: 'Show this list' },
  { keys: isMac ? ['⌘', '['] : ['Alt', '←'], description: 'Go back' },
  { keys: isMac ? ['⌘', ']'] : ['Alt', '→'], description: 'Go forward' },
  { keys: ['Ctrl', '`'], description: 'Show or hide the terminals' },
  { keys: [isMac ? '⌘' : 'Alt', '1…9'], description: 'Go to a terminal' },
  { keys: ['F6'], description: 'Switch between the terminal and the page' },
  {
    keys: isMac ? ['⌘', 'C'] : ['Ctrl', 'Shift', 'C'],
    description: 'Copy from a terminal (use V instead of C to paste, or F to search)',
  },
  {
    keys: [commandKey, '+'],
    description: 'Enlarge terminal text (use − instead of + to shrink, or 0 to reset)',
  },
  { keys: ['Esc'], description: 'Close a dialog or menu' },
]

/** These shortcuts work only in the desktop app. */
export const desktopShortcuts: readonly Shortcut[] = [
  { keys: [commandKey, 'Shift', 'A'], description: 'Add a cluster' },
  { keys: [commandKey, 'N'], description: 'Open a new window' },
  { keys: [commandKey, 'Click'], description: 'Open a link or row in a new window' },
]
