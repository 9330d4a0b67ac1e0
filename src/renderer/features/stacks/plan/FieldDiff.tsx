// A before-and-after table for one resource in a deploy plan. Only the changed part of each value is highlighted.
import { Button } from '@mantine/core'
import { useState } from 'react'
import type { PlanField, PlanItem } from '#shared/model/swarm/stack.ts'
import { formatPlural } from '#ui/format.ts'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'
import typography from '#ui/typography.module.css'
import { diffWords, type DiffSegment } from './wordDiff.ts'
import { changedFields } from './planLabels.ts'
import classes from './Plan.module.css'

export interface FieldDiffProps {
  readonly item: PlanItem
  /** Column headings for the two sides, such as `Revision 1`. */
  readonly headings?: readonly [string, string]
}

export function FieldDiff({ item, headings = ['Now', 'After'] }: FieldDiffProps) {
  const [showUnchanged, setShowUnchanged] = useState(false)
  const modifiedFields = changedFields(item)
  const unchangedFields = item.fields.filter((field) => field.now === field.after)
  const visibleFields = showUnchanged ? [...modifiedFields, ...unchangedFields] : modifiedFields
  const hasOldValues = item.fields.some(({ now }) => now !== null)
  if (visibleFields.length === 0 && unchangedFields.length === 0) return null
  return (
    <>
      {visibleFields.length > 0 && (
        <div className={classes.fieldsScroll}>
          <SimpleTable
            rows={visibleFields.map((field) => ({ field, kind: classifyChange(field), ...diffField(field) }))}
            rowId={({ field }) => field.name}
            overflow="break"
            alignTop
            className={classes.fields}
            rowProps={({ kind }) => ({ 'data-kind': kind })}
            columns={[
              {
                label: 'Field',
                isRowHeader: true,
                mono: true,
                width: '38%',
                render: ({ field, kind }) => (
                  <>
                    <span className={classes.sign} role="img" aria-label={signLabels[kind]}>
                      {signs[kind]}
                    </span>
                    {field.name}
                    {field.drift && <span className={classes.drift}>changed manually</span>}
                  </>
                ),
              },
              ...(hasOldValues
                ? [
                    {
                      label: headings[0],
                      mono: true,
                      render: ({ now }: DiffSides) => now !== null && <Value pieces={now} side="now" />,
                    },
                  ]
                : []),
              {
                label: headings[1],
                mono: true,
                render: ({ after }) =>
                  after === null ? (
                    <span className={typography.faint}>removed</span>
                  ) : (
                    <Value pieces={after} side="after" />
                  ),
              },
            ]}
          />
        </div>
      )}
      {unchangedFields.length > 0 && (
        <div className={classes.more}>
          <Button variant="subtle" size="xs" onClick={() => setShowUnchanged(!showUnchanged)}>
            {showUnchanged
              ? 'Hide unchanged fields'
              : `Show ${formatPlural(unchangedFields.length, 'unchanged field')}`}
          </Button>
        </div>
      )}
    </>
  )
}

const signs = { added: '+', removed: '−', changed: '~', same: '' } as const
const signLabels = { added: 'Added', removed: 'Removed', changed: 'Changed', same: 'Unchanged' } as const

function classifyChange({ now, after }: PlanField): keyof typeof signs {
  if (now === after) return 'same'
  if (now === null) return 'added'
  return after === null ? 'removed' : 'changed'
}

interface DiffSides {
  readonly now: readonly DiffSegment[] | null
  readonly after: readonly DiffSegment[] | null
}

function diffField({ now, after }: PlanField): DiffSides {
  if (now === null || after === null || now === after) {
    const toSingleSegment = (text: string | null) =>
      text === null ? null : [{ text: shortDigest(text), changed: now !== after }]
    return { now: toSingleSegment(now), after: toSingleSegment(after) }
  }
  return diffWords(shortDigest(now), shortDigest(after))
}

/** Seven characters are enough to distinguish digests. */
const shortDigest = (text: string): string => text.replace(/@sha256:([0-9a-f]{7})[0-9a-f]{5,57}…?/g, '@$1')

function Value({
  pieces,
  side,
}: {
  readonly pieces: readonly DiffSegment[]
  readonly side: 'now' | 'after'
}) {
  return (
    <span className={classes.value} data-side={side}>
      {pieces.map((piece, index) =>
        piece.changed ? (
          <mark key={index}>{piece.text === '' ? 'empty' : piece.text}</mark>
        ) : (
          <span key={index}>{piece.text}</span>
        ),
      )}
    </span>
  )
}
