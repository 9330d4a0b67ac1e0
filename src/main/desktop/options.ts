// Parses the desktop app's command line. Unknown flags are ignored, because Chromium and Electron add their own.
import { resolve } from 'node:path'
import { z } from 'zod'

export const desktopOptions = z.object({
  /** An absolute path, or null for the default folder. */
  dataDir: z.string().nullable(),
  demo: z.boolean(),
  /** Start in the tray, without a window. */
  hidden: z.boolean(),
})
export type DesktopOptions = z.infer<typeof desktopOptions>

export function readDesktopOptions(args: readonly string[]): DesktopOptions {
  const dataIndex = args.indexOf('--data')
  const dataArg =
    dataIndex >= 0
      ? args[dataIndex + 1]
      : args.find((each) => each.startsWith('--data='))?.slice('--data='.length)
  const folder = dataArg === undefined || dataArg === '' || dataArg.startsWith('--') ? null : resolve(dataArg)
  return { dataDir: folder, demo: args.includes('--demo'), hidden: args.includes('--hidden') }
}

const USAGE = `Options of the Swarmdeck desktop app:
  --demo       open the demo swarm
  --data DIR   folder for the database and the log
  --hidden     start in the tray, without a window
  --version    show the version
  --help       show this help`

/**
 * Handles arguments such as --help, which print text instead of opening a window. Returns the text and the
 * exit code, or null if the app should start normally.
 * @param args the arguments after the name of the executable
 */
export function getCliOutput(
  args: readonly string[],
  version: string,
): { readonly text: string; readonly exitCode: number } | null {
  // Skip leading flags, because the AppImage launcher inserts --no-sandbox before the command on some systems.
  const command = args.find((arg, index) => !arg.startsWith('-') && args[index - 1] !== '--data')
  if (command === 'serve' || command === 'service') {
    const text = `This is the Swarmdeck desktop app, which has no "${command}" command.
"swarmdeck ${command}" comes with the npm package. To install it, run this in a clone of Swarmdeck:
  npm pack && npm install -g ./swarmdeck-${version}.tgz`
    return { text, exitCode: 2 }
  }
  if (args.includes('--help') || args.includes('-h')) return { text: USAGE, exitCode: 0 }
  if (args.includes('--version') || args.includes('-v')) return { text: version, exitCode: 0 }
  return null
}
