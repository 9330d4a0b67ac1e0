// Task data comes from a manager, and container data from the task's node. Downloads and uploads are recorded
// in the audit log.
import { z } from 'zod'
import type { Handlers } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import { normalizePath, firstSegmentOf } from '../../../shared/model/containers/containerFile.ts'
import type { Connection } from '../../../shared/model/connection.ts'
import type { DownloadItem } from '../../../shared/model/containers/download.ts'
import { list, parseRecord, text } from '../../core/docker/fieldSchemas.ts'
import { inspectContainer } from '../../core/docker/api/containers.ts'
import { startTransfer, trackDownload } from '../../core/downloads/trackTransfer.ts'
import { maskSharePasswords } from '../../core/state/maskSharePasswords.ts'
import type { WorkTracker } from '../../core/jobs/runningWork.ts'
import type { AuditLog } from '../../core/store/auditLog.ts'
import { download } from './files/download.ts'
import { listFolder } from './files/listFolder.ts'
import type { Uploads } from './files/uploads.ts'
import { listProcesses } from './processes.ts'
import {
  explainMissingContainer,
  readRawTask,
  findTaskContainer,
  type TaskContainer,
  type TaskContainerDeps,
} from './taskContainer.ts'

export interface TasksDeps extends TaskContainerDeps {
  readonly clusters: TaskContainerDeps['clusters'] & { connection(id: string): Connection }
  readonly uploads: Uploads
  readonly audit: Pick<AuditLog, 'add' | 'settle'>
  readonly work: WorkTracker
}

interface TaskRef {
  readonly connectionId: string
  readonly task: string
}

const MAX_AUDITED_NAMES = 5

const networkAttachmentsSchema = z.object({
  NetworksAttachments: list(
    z.object({
      Network: z.object({ Spec: z.object({ Name: text }).nullish() }).nullish(),
      Addresses: list(z.string()),
    }),
  ),
})

/** Returns the task's IP address on each network. `raw` is the response of GET /tasks/{id}. */
const taskAddresses = (raw: unknown): { network: string; address: string }[] =>
  parseRecord(networkAttachmentsSchema, raw, 'this task').NetworksAttachments.flatMap(
    ({ Network, Addresses }) =>
      Addresses.map((address) => ({
        network: Network?.Spec?.Name ?? '',
        address: address.split('/')[0] ?? '',
      })),
  )

export function tasksHandlers(deps: TasksDeps): Handlers['tasks'] {
  const { clusters, uploads, work } = deps
  const withContainer = async <T>(
    { connectionId, task }: TaskRef,
    signal: AbortSignal,
    run: (container: TaskContainer) => Promise<T>,
  ): Promise<T> => {
    const container = await findTaskContainer(deps, connectionId, task, signal)
    try {
      return await run(container)
    } catch (error) {
      throw await explainMissingContainer(error, container, signal)
    }
  }
  const readTask = async ({ connectionId, task }: TaskRef, signal: AbortSignal): Promise<unknown> =>
    readRawTask(await clusters.engine(connectionId, signal), task, signal)
  return {
    inspect: async ({ of, ...taskRef }, { signal }) =>
      maskSharePasswords(
        of === 'task'
          ? await readTask(taskRef, signal)
          : await withContainer(taskRef, signal, ({ engine, id, name }) =>
              inspectContainer(engine, id, signal, { about: `container of ${name}` }),
            ),
      ),
    addresses: async (taskRef, { signal }) => taskAddresses(await readTask(taskRef, signal)),
    processes: (taskRef, { signal }) =>
      withContainer(taskRef, signal, (container) => listProcesses(container, signal)),
    files: ({ path, ...taskRef }, { signal }) =>
      withContainer(taskRef, signal, async (container) => {
        const { files, missing } = await listFolder(container, normalizePath(path), signal)
        return { path: normalizePath(path), files: [...files], missing }
      }),
    download: async function* ({ path, ...taskRef }, { signal, caller }) {
      const container = await findTaskContainer(deps, taskRef.connectionId, taskRef.task, signal)
      const normalized = normalizePath(path)
      async function* items(): AsyncGenerator<DownloadItem> {
        try {
          yield* download(container, normalized, signal)
        } catch (error) {
          throw await explainMissingContainer(error, container, signal)
        }
      }
      const { connectionId } = taskRef
      const entry = {
        connectionId,
        what: 'task.download',
        target: container.name,
        text: `download ${normalized}`,
      }
      yield* trackDownload(deps, `Downloading ${normalized} from ${container.name}`, entry, caller, items())
    },
    upload: async ({ folder, files, replace, ...taskRef }, { signal, caller }) => {
      const { name, readOnly } = clusters.connection(taskRef.connectionId)
      if (readOnly)
        throw new AppError('connection.readOnly', `Cannot upload files because ${name} is read-only.`)
      return withContainer(taskRef, signal, async (container) => {
        let endTransfer = (_error: AppError | null): void => {}
        const options = { folder: normalizePath(folder), files, replace }
        const started = await uploads.start(container, options, (error) => endTransfer(error), signal)
        if (started.id !== null) {
          const names = [...new Set(files.map((file) => firstSegmentOf(file.name)))]
          const more = names.length > MAX_AUDITED_NAMES ? ` and ${names.length - MAX_AUDITED_NAMES} more` : ''
          const text = `upload ${names.slice(0, MAX_AUDITED_NAMES).join(', ')}${more} to ${options.folder}`
          const { connectionId } = taskRef
          const entry = { connectionId, what: 'task.upload', target: container.name, text }
          endTransfer = startTransfer(deps, `Uploading files to ${container.name}`, entry, caller)
          if (work.signal.aborted) await uploads.cancel(started.id)
        }
        return started
      })
    },
    uploadPiece: ({ id, base64 }) => uploads.take(id, Buffer.from(base64, 'base64')),
    uploadEnd: ({ id }) => uploads.end(id),
    uploadCancel: ({ id }) => uploads.cancel(id),
  }
}
