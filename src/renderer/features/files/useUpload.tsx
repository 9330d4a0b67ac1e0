import { AppError } from '#shared/errors.ts'
import { firstSegmentOf, joinPath, MAX_UPLOAD_FILES } from '#shared/model/containers/containerFile.ts'
import { useApi } from '#api/ApiProvider.tsx'
import { ConfirmForm, type ConfirmFormProps } from '#ui/dialog/ConfirmForm.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { showTransferProgress } from '#ui/download/showTransferProgress.tsx'
import { formatCount, formatList, formatPlural } from '#ui/format.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { foldersKey, type FileSource } from './fileSource.ts'
import { sendFiles, type UploadFile } from './fileTransfer.ts'

/**
 * Returns a function that uploads files to `folder`. The user must confirm if the upload would replace files or
 * change a running database's folder.
 */
export function useUpload(source: FileSource, folder: string): (files: readonly UploadFile[]) => void {
  const { scope } = source
  const { client, queryClient } = useApi()

  async function start(files: readonly UploadFile[]): Promise<void> {
    const [first, second] = new Set(files.map(({ name }) => firstSegmentOf(name)))
    if (first === undefined) return
    if (files.length > MAX_UPLOAD_FILES)
      throw new AppError(
        'input.invalid',
        `A single upload is limited to ${formatCount(MAX_UPLOAD_FILES)} files.`,
        {
          hint: 'Upload the files as an archive, then extract it in a terminal.',
        },
      )
    const subject = second === undefined ? first : formatPlural(files.length, 'file')
    // All files in one folder get the same warning, but each subfolder may belong to a database.
    const subfolders = files.flatMap(({ name }) => (name.includes('/') ? firstSegmentOf(name) : []))
    let warning: string | null = null
    for (const name of new Set([first, ...subfolders]))
      warning ??= await client.files.warning({ ...scope, path: joinPath(folder, name) })
    if (warning === null) return send(subject, files, false)
    askFirst(`Upload ${subject}?`, () => send(subject, files, false), {
      consequences: [{ tone: 'warn', text: warning, detail: '' }],
      confirm: 'Upload anyway',
    })
  }

  async function send(subject: string, files: readonly UploadFile[], replace: boolean): Promise<void> {
    const existing = await showTransferProgress(`Uploading ${subject}`, (signal, onProgress) =>
      sendFiles(client, { ...scope, folder, replace }, files, signal, onProgress),
    )
    void queryClient.invalidateQueries({ queryKey: foldersKey(scope) })
    if (existing === null || existing.length === 0) return
    const names = existing.length > 4 ? `${existing.length} items` : formatList(existing)
    const isFolder = files.some(({ name }) => name.includes('/') && existing.includes(firstSegmentOf(name)))
    const outcome = isFolder
      ? 'Files with the same names will be replaced. Other files will be kept.'
      : 'Ownership and permissions will be preserved.'
    askFirst(`Replace ${isFolder ? 'files in ' : ''}${names}?`, () => send(subject, files, true), {
      intro: `${existing.length === 1 ? 'This item already exists' : 'These items already exist'} in ${folder} in ${source.name}. ${outcome}`,
      confirm: existing.length === 1 && !isFolder ? 'Replace file' : 'Replace files',
    })
  }

  return (files) => void start(files).catch(notifyError)
}

function askFirst(
  title: string,
  run: () => Promise<void>,
  texts: Pick<ConfirmFormProps, 'intro' | 'consequences' | 'confirm'>,
): void {
  openDialog(title, (control) => (
    <ConfirmForm
      {...texts}
      destructive
      onClose={control.close}
      onConfirm={() => {
        control.close()
        void run()
      }}
    />
  ))
}
