// Hands the local terminal to a remote program.
import { spawnSync } from 'node:child_process'
import type { Terminal } from './terminal.ts'

/** Undoes what a full-screen program leaves behind: its screen, keys, mouse, paste mode, cursor and colors. */
export const RESET_MODES = '\u001B7\u001B[?1049l\u001B[?1;1000;1002;1003;1006;2004l\u001B[?25h\u001B[0m\n'

/** Returns a function that restores the terminal. Node.js also restores it if the process exits. */
export function enterRawMode({ stdin, stdout }: Terminal, readsKeys: boolean, onResize: () => void) {
  stdout.on('resize', onResize)
  // A terminal that has hung up fails every call.
  stdin.on('error', () => {})
  if (readsKeys) stdin.setRawMode?.(true)
  // Node's raw mode still adds a carriage return to each line feed, which misplaces the text of an editor.
  if (readsKeys && stdin === process.stdin && process.platform !== 'win32')
    spawnSync('stty', ['-opost'], { stdio: ['inherit', 'ignore', 'ignore'] })
  return (): void => {
    stdout.off('resize', onResize)
    if (readsKeys) stdin.setRawMode?.(false)
  }
}
