// The keys that do something everywhere, for the handlers and for the list in the settings.

export const isMac: boolean = /mac/i.test(navigator.userAgent)

/** What the platform calls the key that goes with a letter. */
export const commandKey: string = isMac ? '⌘' : 'Ctrl'

export interface Shortcut {
  readonly keys: readonly string[]
  readonly does: string
}

export const shortcuts: readonly Shortcut[] = [
  { keys: [commandKey, 'K'], does: 'Find anything or do anything' },
  { keys: [commandKey, ','], does: 'Open the settings' },
  { keys: ['/'], does: 'Filter the table on the screen, or search in a log' },
  {
    keys: ['L'],
    does: 'Logs of the service or node at hand: its page, or its row once arrows have marked it',
  },
  { keys: ['T'], does: 'Terminal there' },
  { keys: ['S'], does: 'Scale the service' },
  { keys: ['R'], does: 'Restart the service' },
  { keys: ['E'], does: 'Edit the service' },
  { keys: ['X'], does: 'Select the marked row' },
  { keys: ['Space'], does: 'Figures of the marked node below the list; in other lists, select the row' },
  { keys: ['?'], does: 'This list' },
  { keys: isMac ? ['⌘', '['] : ['Alt', '←'], does: 'Go back' },
  { keys: isMac ? ['⌘', ']'] : ['Alt', '→'], does: 'Go forward' },
  { keys: ['Ctrl', '`'], does: 'Show or hide the terminals' },
  { keys: [isMac ? '⌘' : 'Alt', '1…9'], does: 'Go to a terminal' },
  { keys: ['F6'], does: 'Switch between the terminal and the page' },
  {
    keys: isMac ? ['⌘', 'C'] : ['Ctrl', 'Shift', 'C'],
    does: 'Copy from a terminal; with V, paste; with F, search in it',
  },
  { keys: [commandKey, '+'], does: 'Larger text in a terminal; with −, smaller; with 0, as at first' },
  { keys: ['Esc'], does: 'Close a dialog or menu' },
]

/** Handled by the desktop app's menu. */
export const desktopShortcuts: readonly Shortcut[] = [
  { keys: [commandKey, 'Shift', 'A'], does: 'Add a cluster' },
  { keys: [commandKey, 'N'], does: 'Open a new window' },
  { keys: [commandKey, 'Click'], does: 'Open a link or row in a new window' },
]
