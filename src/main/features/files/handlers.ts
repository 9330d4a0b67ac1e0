// Every change, and every read of a file's content, is recorded in the audit log.
import type { HandlerContext, Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { firstSegmentOf } from '#shared/model/containers/containerFile.ts'
import type { Core } from '#core/core.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { startTransfer, trackDownload, type TransferDeps } from '#core/downloads/trackTransfer.ts'
import type { FileChange } from './changeAccess.ts'
import { findDatabaseWarning } from './databaseWarning.ts'
import { download } from './download.ts'
import type { FileLocations, LocationRef, OpenLocation } from './fileLocations.ts'
import { createFolder } from './newOwner.ts'
import { listFolder } from './listFolder.ts'
import { noShellError, runFileScript, type FileContainer } from './runFileScript.ts'
import { readText, saveText } from './textFile.ts'
import type { Uploads } from './uploads.ts'
import { cleanPath } from '#shared/storage/hostPaths.ts'

interface FilesDeps extends TransferDeps {
  readonly clusters: Core['clusters']
  readonly locations: FileLocations
  readonly uploads: Uploads
}

const MAX_AUDITED_NAMES = 5
const VERBS = {
  viewFile: 'view',
  editFile: 'edit',
  createFolder: 'create folder',
  renameFile: 'rename',
  deleteFile: 'delete',
}

const toEntry = ({ connectionId }: LocationRef, { audit }: OpenLocation, what: string, text: string) => ({
  connectionId,
  what: `${audit.kind}.${what}`,
  target: audit.target,
  text: text + audit.suffix,
})

export function filesHandlers(deps: FilesDeps): Handlers['files'] {
  const { clusters, locations, uploads, work } = deps

  async function withLocation<T>(
    ref: LocationRef,
    use: 'read' | FileChange,
    context: HandlerContext,
    run: (opened: OpenLocation) => Promise<T>,
  ): Promise<T> {
    const opened = await locations.open(ref, use, context)
    try {
      return await run(opened)
    } catch (error) {
      throw await opened.explain(error)
    } finally {
      await opened.release()
    }
  }

  async function runAudited<T>(
    what: keyof typeof VERBS,
    input: LocationRef & { readonly path: string; readonly name?: string },
    context: HandlerContext,
    run: (container: FileContainer, path: string) => Promise<T>,
  ): Promise<T> {
    const path = cleanPath(input.path)
    if (path === '/')
      throw new AppError('input.invalid', `You cannot ${VERBS[what]} the root folder.`, {
        hint: 'Choose a file or folder in it.',
      })
    const paths = input.name === undefined ? [path] : [path, cleanPath(`${path}/../${input.name}`)]
    const change = { paths, followsLink: what === 'editFile' }
    return withLocation(input, what === 'viewFile' ? 'read' : change, context, async (opened) => {
      const text = `${VERBS[what]} ${path}${input.name === undefined ? '' : ` to ${input.name}`}`
      const title = `${what === 'viewFile' ? 'Reading' : 'Changing'} ${path} in ${opened.container.name}`
      const end = startTransfer(deps, title, toEntry(input, opened, what, text), context.caller)
      try {
        const result = await run(opened.container, path)
        end(null)
        return result
      } catch (error) {
        end(toAppError(error, title))
        throw error
      }
    })
  }

  return {
    list: (input, context) =>
      withLocation(input, 'read', context, async ({ container }) => {
        const path = cleanPath(input.path)
        const { files, missing, hasShell } = await listFolder(container, path, context.signal)
        const readOnlyReason = hasShell ? null : noShellError(container).message
        return {
          path,
          files: [...files],
          missing,
          readOnlyReason,
          isSingleFile: container.isSingleFile ?? false,
        }
      }),
    warning: async ({ connectionId, location, path }, { signal }) =>
      findDatabaseWarning(
        await clusters.get(connectionId).feed.synced(signal),
        await clusters.engine(connectionId, signal),
        { location, path: cleanPath(path) },
        signal,
      ),
    read: (input, context) =>
      runAudited('viewFile', input, context, (container, path) => readText(container, path, context.signal)),
    save: (input, context) =>
      runAudited('editFile', input, context, (container, path) =>
        saveText(container, path, input, context.signal),
      ),
    createFolder: ({ folder, name, ...ref }, context) =>
      runAudited('createFolder', { ...ref, path: `${folder}/${name}` }, context, async (container, path) => {
        await createFolder(container, path, context.signal)
      }),
    rename: (input, context) =>
      runAudited('renameFile', input, context, async (container, path) => {
        await runFileScript(container, { script: 'rename', path, args: [input.name] }, context.signal)
      }),
    remove: (input, context) =>
      runAudited('deleteFile', input, context, async (container, path) => {
        await runFileScript(container, { script: 'remove', path }, context.signal)
      }),
    download: async function* (input, context) {
      const path = cleanPath(input.path)
      const opened = await locations.open(input, 'read', context)
      try {
        const title = `Downloading ${path} from ${opened.container.name}`
        const entry = toEntry(input, opened, 'download', `download ${path}`)
        yield* trackDownload(
          deps,
          title,
          entry,
          context.caller,
          download(opened.container, path, context.signal),
        )
      } catch (error) {
        throw await opened.explain(error)
      } finally {
        await opened.release()
      }
    },
    upload: async ({ folder, files, replace, ...ref }, context) => {
      const paths = files.map(({ name }) => cleanPath(`${folder}/${name}`))
      const opened = await locations.open(ref, { paths, followsLink: true }, context)
      const { container, release } = opened
      let endTransfer = (_error: AppError | null): void => {}
      const options = { folder: cleanPath(folder), files, replace }
      const onEnd = async (error: AppError | null) => {
        await release()
        endTransfer(error)
      }
      const started = await uploads
        .start(container, options, onEnd, context.signal)
        .catch(async (error: unknown) => {
          await release()
          throw await opened.explain(error)
        })
      if (started.id === null) {
        await release()
        return started
      }
      const names = [...new Set(files.map((file) => firstSegmentOf(file.name)))]
      const more = names.length > MAX_AUDITED_NAMES ? ` and ${names.length - MAX_AUDITED_NAMES} more` : ''
      const text = `upload ${names.slice(0, MAX_AUDITED_NAMES).join(', ')}${more} to ${options.folder}`
      const entry = toEntry(ref, opened, 'upload', text)
      endTransfer = startTransfer(deps, `Uploading files to ${container.name}`, entry, context.caller)
      if (work.signal.aborted) await uploads.cancel(started.id)
      return started
    },
    uploadPiece: ({ id, base64 }) => uploads.take(id, Buffer.from(base64, 'base64')),
    uploadEnd: ({ id }) => uploads.end(id),
    uploadCancel: ({ id }) => uploads.cancel(id),
  }
}
