// Shows a raw Docker object as scrollable JSON with a copy button.
import type { AppErrorData } from '#shared/errors.ts'
import { CopyButton } from './CopyButton.tsx'
import { LoadingRows } from './page/LoadingRows.tsx'
import { LoadError } from './page/Page.tsx'
import classes from './RawJsonView.module.css'

export interface RawObjectProps {
  readonly label: string
  /** Undefined while loading. */
  readonly value: unknown
  readonly error: AppErrorData | null
  readonly onRetry: () => void
}

export function RawJsonView({ label, value, error, onRetry }: RawObjectProps) {
  if (error !== null) {
    return <LoadError error={error} errorTitle={`${label} could not be read.`} onRetry={onRetry} />
  }
  if (value === undefined) return <LoadingRows label={`Reading ${label}`} rows={8} />
  const text = JSON.stringify(value, null, 2)
  return (
    <div className={classes.raw}>
      <div className={classes.copy}>
        <CopyButton text={text} label="Copy JSON" variant="text" />
      </div>
      <pre className={classes.text} tabIndex={0} aria-label={label} role="region">
        {text}
      </pre>
    </div>
  )
}
