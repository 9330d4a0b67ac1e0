// A loading skeleton, used instead of a full-page spinner. It appears after 150 ms to avoid flicker.
import { Loader } from '@mantine/core'
import { useEffect, useState } from 'react'
import classes from './LoadingRows.module.css'

export interface LoadingRowsProps {
  /** Describes what is loading, such as `Reading 8 nodes`. */
  readonly label: string
  readonly rows?: number
}

const widths = [96, 74, 110, 86, 102] as const

export function LoadingRows({ label, rows = 5 }: LoadingRowsProps) {
  const hasElapsed = useDelayElapsed(150)
  return (
    <div role="status" aria-label={label} className={classes.loading}>
      {hasElapsed && (
        <>
          <div aria-hidden="true">
            {Array.from({ length: rows }, (_, index) => (
              <div key={index} className={classes.row} style={{ opacity: 1 - (index / rows) * 0.7 }}>
                <span className={classes.dot} />
                <span className={classes.shape} style={{ width: widths[index % widths.length] }} />
                <span className={classes.thin} />
                <span className={classes.end} />
              </div>
            ))}
          </div>
          <span className={classes.label}>
            <Loader size={13} aria-hidden /> {label}
          </span>
        </>
      )}
    </div>
  )
}

function useDelayElapsed(ms: number): boolean {
  const [hasElapsed, setElapsed] = useState(false)
  useEffect(() => {
    const timer = setTimeout(() => setElapsed(true), ms)
    return () => clearTimeout(timer)
  }, [ms])
  return hasElapsed
}
