// Shows the progress of a download or upload in a notification that persists across pages.
import { Button } from '@mantine/core'
import { notifications } from '@mantine/notifications'
import { useLiveValue } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { liveValue, type LiveValue } from '#api/liveValue.ts'
import { formatBytes } from '../format.ts'
import classes from './TransferProgress.module.css'

interface Progress {
  readonly done: number
  /** Null if unknown. */
  readonly total: number | null
}

export type OnProgress = (progress: Progress) => void

let transferCount = 0
/** Transfers that finish within this time show no progress notification. */
const NOTIFY_AFTER_MS = 400

/**
 * Runs `work` and shows its progress. Errors are shown in a notification instead of being thrown.
 * @param title for example, `Downloading access.log`
 * @returns the result of `work`, or null if it failed or was canceled
 */
export async function showTransferProgress<T>(
  title: string,
  work: (signal: AbortSignal, onProgress: OnProgress) => Promise<T>,
): Promise<T | null> {
  transferCount += 1
  const id = `transfer-${transferCount}`
  const stop = new AbortController()
  const progress = liveValue<Progress>({ done: 0, total: null })
  const timer = setTimeout(
    () =>
      notifications.show({
        id,
        title,
        message: <TransferProgress progress={progress} title={title} onCancel={() => stop.abort()} />,
        autoClose: false,
        withCloseButton: false,
      }),
    NOTIFY_AFTER_MS,
  )
  try {
    return await work(stop.signal, progress.set)
  } catch (error) {
    const { code, message, hint } = errorData(error)
    // Keep the error visible until it is dismissed, because the user may not be watching.
    if (code !== 'cancelled')
      notifications.show({
        color: 'red',
        title: `${title} failed`,
        message: `${message} ${code === 'link.lost' ? 'Try again when the node is reachable.' : hint}`,
        autoClose: false,
      })
    return null
  } finally {
    clearTimeout(timer)
    notifications.hide(id)
  }
}

interface TransferProgressProps {
  readonly title: string
  readonly progress: LiveValue<Progress>
  readonly onCancel: () => void
}

function TransferProgress({ title, progress, onCancel }: TransferProgressProps) {
  const { done, total } = useLiveValue(progress)
  return (
    <span className={classes.transfer}>
      <progress aria-label={title} {...(total !== null && { max: Math.max(1, total), value: done })} />
      <span>
        {formatBytes(done)}
        {total !== null && ` of ${formatBytes(total)}`}
      </span>
      <Button size="xs" variant="default" onClick={onCancel}>
        Cancel
      </Button>
    </span>
  )
}
