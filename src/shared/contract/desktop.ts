// Methods that are available only in the desktop app. Each method applies to the window that calls it.
import { z } from 'zod'
import { command, query, stream, type Contract } from './defineMethod.ts'

const desktopEvent = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('menu'),
    command: z.enum(['settings', 'addCluster', 'setUpSwarm', 'palette', 'manual', 'back', 'forward']),
  }),
  /**
   * The user clicked a cluster's notification or tray entry. `connectionId` always refers to a connection
   * that is saved on this computer.
   */
  z.object({ kind: z.literal('showCluster'), connectionId: z.string() }),
  /** A download has finished or failed. No event is sent if the user cancels the download. */
  z.object({
    kind: z.literal('download'),
    id: z.string(),
    fileName: z.string(),
    outcome: z.enum(['saved', 'failed']),
  }),
  /** The operating system refused a notification. Sent once per app launch. `reason` can be empty. */
  z.object({
    kind: z.literal('notificationRefused'),
    title: z.string(),
    body: z.string(),
    reason: z.string(),
    hint: z.string(),
  }),
])
export type DesktopEvent = z.infer<typeof desktopEvent>

const desktopSettings = z.object({
  startAtLogin: z.boolean(),
  /** False if the desktop has no system tray. */
  hasTray: z.boolean(),
  /** False if the build has no release page. */
  canCheckForUpdates: z.boolean(),
})
export type DesktopSettings = z.infer<typeof desktopSettings>

export const nativeThemeSource = z.enum(['system', 'light', 'dark'])

export const desktopContract = {
  desktop: {
    /** Events that occur before the page subscribes are queued. */
    events: stream('lossless', z.void(), desktopEvent),
    settings: query(z.void(), desktopSettings),
    /** Fails if the operating system does not apply the setting. */
    setStartAtLogin: command(z.object({ enabled: z.boolean() }), desktopSettings),
    /** Applies the color scheme to the menu bar, title bars and native dialogs of all windows. */
    setTheme: command(z.object({ theme: nativeThemeSource }), z.void()),
    /** Opens the native chooser. Returns an absolute path, or null if the user cancels. */
    choosePath: command(
      z.object({
        kind: z.enum(['file', 'folder']),
        title: z.string().min(1).max(200),
        /** The field's current value. `~` stands for the home folder. */
        defaultPath: z.string().max(4096).optional(),
      }),
      z.string().nullable(),
    ),
    /** Shows a saved download in the file manager. */
    showDownload: command(z.object({ id: z.string() }), z.void()),
    /** Checks for a new Swarmdeck release and shows the result in a native dialog. */
    checkForUpdates: command(z.void(), z.void()),
    openLog: command(z.void(), z.void()),
    copyDiagnostics: command(z.void(), z.void()),
  },
} satisfies Contract

export type DesktopContract = typeof desktopContract
