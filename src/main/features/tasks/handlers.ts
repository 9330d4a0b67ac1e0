// Task data comes from a manager, and container data from the task's node. Downloads and uploads are recorded
// in the audit log.
import type { Caller, Handlers } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import { tidyPath, topOf } from '../../../shared/model/containerFile.ts'
import type { Connection } from '../../../shared/model/connection.ts'
import { askJson } from '../../core/docker/ask.ts'
import { noteBegun, type Noted } from '../../core/state/openThings.ts'
import { withoutSharePasswords } from '../../core/state/withoutSharePasswords.ts'
import { shuttingDown, type WorkTracker } from '../../core/jobs/runningWork.ts'
import type { AuditLog } from '../../core/store/auditLog.ts'
import { download } from './files/download.ts'
import { listFolder } from './files/listFolder.ts'
import type { Uploads } from './files/uploads.ts'
import { listProcesses } from './processes.ts'
import { taskAddresses } from './taskAddresses.ts'
import {
  containerGone,
  rawTask,
  taskContainer,
  type TaskContainer,
  type TaskPlaces,
} from './taskContainer.ts'

export interface TasksParts extends TaskPlaces {
  readonly clusters: TaskPlaces['clusters'] & { connection(id: string): Connection }
  readonly uploads: Uploads
  readonly audit: Pick<AuditLog, 'add' | 'settle'>
  readonly work: WorkTracker
}

interface OfTask {
  readonly connectionId: string
  readonly task: string
}

const mostNamed = 5

export function tasksHandlers(parts: TasksParts): Handlers['tasks'] {
  const { clusters, uploads, work } = parts
  /** Writes the audit entry and registers the transfer as running work. @returns a function that records the outcome */
  const startTransfer = (title: string, noted: Noted, caller: Caller) => {
    const settle = noteBegun(parts, noted, caller)
    const finish = work.start({ title, clusterName: clusters.connection(noted.connectionId).name })
    return (error: AppError | null): void => {
      settle(error)
      finish()
    }
  }
  const there = async <T>(
    { connectionId, task }: OfTask,
    signal: AbortSignal,
    ask: (container: TaskContainer) => Promise<T>,
  ): Promise<T> => {
    const container = await taskContainer(parts, connectionId, task, signal)
    try {
      return await ask(container)
    } catch (error) {
      throw await containerGone(error, container, signal)
    }
  }
  const read = async ({ connectionId, task }: OfTask, signal: AbortSignal): Promise<unknown> =>
    rawTask(await clusters.engine(connectionId, signal), task, signal)
  return {
    inspect: async ({ of, ...asked }, { signal }) =>
      withoutSharePasswords(
        of === 'task'
          ? await read(asked, signal)
          : await there(asked, signal, ({ engine, id, name }) =>
              askJson(engine, { path: `/containers/${id}/json`, about: `container of ${name}` }, signal),
            ),
      ),
    addresses: async (asked, { signal }) => taskAddresses(await read(asked, signal)),
    processes: (asked, { signal }) => there(asked, signal, (container) => listProcesses(container, signal)),
    files: ({ path, ...asked }, { signal }) =>
      there(asked, signal, async (container) => {
        const { files, missing } = await listFolder(container, tidyPath(path), signal)
        return { path: tidyPath(path), files: [...files], missing }
      }),
    download: async function* ({ path, ...asked }, { signal, caller }) {
      const container = await taskContainer(parts, asked.connectionId, asked.task, signal)
      let end = (_error: AppError | null): void => {}
      let ended: AppError | null = new AppError('cancelled', 'Cancelled')
      // A reader that has stopped reading must not hold up shutdown.
      const endAtShutdown = (): void => {
        end(shuttingDown())
        end = () => {}
      }
      work.signal.addEventListener('abort', endAtShutdown)
      try {
        for await (const item of download(container, tidyPath(path), signal)) {
          work.signal.throwIfAborted()
          if (item.kind === 'begin')
            end = startTransfer(
              `Downloading ${tidyPath(path)} from ${container.name}`,
              {
                connectionId: asked.connectionId,
                what: 'task.download',
                target: container.name,
                text: `download ${tidyPath(path)}`,
              },
              caller,
            )
          yield item
        }
        ended = null
      } catch (error) {
        const said = await containerGone(error, container, signal)
        if (said instanceof AppError) ended = said
        throw said
      } finally {
        work.signal.removeEventListener('abort', endAtShutdown)
        end(ended)
      }
    },
    upload: async ({ folder, files, replace, ...asked }, { signal, caller }) => {
      const { name, readOnly } = clusters.connection(asked.connectionId)
      if (readOnly)
        throw new AppError('connection.readOnly', `Cannot upload files because ${name} is read-only.`)
      return there(asked, signal, async (container) => {
        let end = (_error: AppError | null): void => {}
        const wish = { folder: tidyPath(folder), files, replace }
        const begun = await uploads.begin(container, wish, (error) => end(error), signal)
        if (begun.id !== null) {
          const names = [...new Set(files.map((file) => topOf(file.name)))]
          const more = names.length > mostNamed ? ` and ${names.length - mostNamed} more` : ''
          const text = `upload ${names.slice(0, mostNamed).join(', ')}${more} to ${wish.folder}`
          const { connectionId } = asked
          const noted = { connectionId, what: 'task.upload', target: container.name, text }
          end = startTransfer(`Uploading files to ${container.name}`, noted, caller)
          if (work.signal.aborted) await uploads.cancel(begun.id)
        }
        return begun
      })
    },
    uploadPiece: ({ id, base64 }) => uploads.take(id, Buffer.from(base64, 'base64')),
    uploadEnd: ({ id }) => uploads.end(id),
    uploadCancel: ({ id }) => uploads.cancel(id),
  }
}
