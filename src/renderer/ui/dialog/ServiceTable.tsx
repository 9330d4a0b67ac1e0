import type { ReactNode } from 'react'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { StatusGlyph } from '../status/StatusGlyph.tsx'
import { SimpleTable } from '../table/SimpleTable.tsx'
import { isWarning, type TableRow } from './toServiceTable.ts'
import classes from './ServiceTable.module.css'

interface ServiceTableProps {
  readonly rows: readonly TableRow[]
  readonly label?: string
  readonly renderFix?: (service: string) => ReactNode
}

export function ServiceTable({ rows, label = 'Affected services', renderFix }: ServiceTableProps) {
  if (rows.length === 0) return null
  const hasVersions = rows.some(({ now }) => now !== undefined)
  return (
    // A scrollable region must be focusable for keyboard users.
    <div className={classes.scroller} role="region" aria-label={label} tabIndex={0}>
      <SimpleTable
        rows={rows}
        rowId={({ name }) => name}
        overflow="break"
        alignTop
        muted
        stickyHeader
        className={classes.table}
        columns={[
          {
            label: 'Service',
            width: '32%',
            render: ({ name, tone }) => (
              <span className={classes.service}>
                {tone !== null && <StatusGlyph status={tone} size={12} label="Has a warning" isStatic />}
                {name}
              </span>
            ),
          },
          hasVersions && { label: 'Now', render: ({ now }) => now },
          hasVersions && { label: 'New', render: ({ after }) => after },
          rows.some(({ bytes }) => bytes !== undefined) && {
            label: 'Data',
            width: 88,
            render: ({ bytes }) => (bytes === undefined ? '' : formatPreciseBytes(bytes)),
          },
          rows.some(({ result, results }) => result !== undefined || results.length > 0) && {
            label: 'Result',
            render: ({ name, result, results }) => (
              <>
                {result}
                {results.map((each) => (
                  <div key={`${each.text}${each.detail}`} title={isWarning(each) ? undefined : each.detail}>
                    {isWarning(each) ? <b>{each.text}</b> : each.text} {isWarning(each) && each.detail}
                  </div>
                ))}
                {renderFix?.(name)}
              </>
            ),
          },
        ]}
      />
    </div>
  )
}
