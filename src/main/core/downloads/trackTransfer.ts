// Records file transfers in the audit log and in the list of work in progress.
import type { Caller } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Connection } from '#shared/model/connection.ts'
import type { DownloadItem } from '#shared/model/containers/download.ts'
import { createShutdownError, type WorkTracker } from '../jobs/runningWork.ts'
import { startAuditEntry, type AuditSubject } from '../state/sessionRegistry.ts'
import type { AuditLog } from '../store/auditLog.ts'

export interface TransferDeps {
  readonly clusters: { connection(id: string): Connection }
  readonly audit: Pick<AuditLog, 'add' | 'settle'>
  readonly work: WorkTracker
}

/** @returns a function to call when the transfer ends, which records the outcome */
export function startTransfer(deps: TransferDeps, title: string, entry: AuditSubject, caller: Caller) {
  const completeAuditEntry = startAuditEntry(deps, entry, caller)
  const finish = deps.work.start({ title, clusterName: deps.clusters.connection(entry.connectionId).name })
  return (error: AppError | null): void => {
    completeAuditEntry(error)
    finish()
  }
}

/** Records a download from its first item on. */
export async function* trackDownload(
  deps: TransferDeps,
  title: string,
  entry: AuditSubject,
  caller: Caller,
  items: AsyncIterable<DownloadItem>,
): AsyncGenerator<DownloadItem> {
  const { signal } = deps.work
  let endTransfer = (_error: AppError | null): void => {}
  let outcome: AppError | null = new AppError('cancelled', 'Cancelled')
  // End the transfer when Swarmdeck quits, so that a stalled client cannot delay the shutdown.
  const endAtShutdown = (): void => {
    endTransfer(createShutdownError())
    endTransfer = () => {}
  }
  signal.addEventListener('abort', endAtShutdown)
  try {
    for await (const item of items) {
      signal.throwIfAborted()
      if (item.kind === 'begin') endTransfer = startTransfer(deps, title, entry, caller)
      yield item
    }
    outcome = null
  } catch (error) {
    if (error instanceof AppError) outcome = error
    throw error
  } finally {
    signal.removeEventListener('abort', endAtShutdown)
    endTransfer(outcome)
  }
}
