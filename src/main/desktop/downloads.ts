// Shows the save dialog for downloads and reports the result to the page.
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { app, session, shell } from 'electron'
import { AppError } from '#shared/errors.ts'
import type { Windows } from './windows.ts'

/** @returns a function that shows a saved download in the file manager */
export function handleDownloads(windows: Windows): (id: string) => void {
  /** Paths by download ID. The page only gets the ID, so it cannot show arbitrary files in the file manager. */
  const savedPaths = new Map<string, string>()
  session.defaultSession.on('will-download', (_event, item, contents) => {
    item.setSaveDialogOptions({
      title: `Save ${item.getFilename()}`,
      defaultPath: join(app.getPath('downloads'), item.getFilename()),
    })
    item.once('done', (_done, state) => {
      if (state === 'cancelled') return
      const id = randomUUID()
      if (state === 'completed') savedPaths.set(id, item.getSavePath())
      const fileName = basename(item.getSavePath()) || item.getFilename()
      const event = {
        kind: 'download',
        id,
        fileName,
        outcome: state === 'completed' ? 'saved' : 'failed',
      } as const
      const source = windows.all.find(({ native }) => native.webContents === contents)
      if (source === undefined) windows.sendQuietly(event)
      else source.send(event)
    })
  })
  return (id) => {
    const path = savedPaths.get(id)
    if (path === undefined || !existsSync(path)) {
      throw new AppError('desktop.failed', 'The file was moved or deleted.', { hint: 'Download it again.' })
    }
    shell.showItemInFolder(path)
  }
}
