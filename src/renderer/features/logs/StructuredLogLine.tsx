// Renders a structured log line: its message, the selected columns, and all fields when expanded.
import { Button } from '@mantine/core'
import { CopyButton } from '#ui/CopyButton.tsx'
import { splitTexts } from './logView.ts'
import { fieldsOf, type LineFields, type LogColumn } from './parseStructuredLine.ts'
import type { DisplayLine } from './logBuffer.ts'
import { toRegExp, type Hits } from './searchHits.ts'
import classes from './StructuredLogLine.module.css'
import lines from './LogLines.module.css'

const widthOf = ({ width }: LogColumn) => ({ flexBasis: `calc(${width}ch + 16px)` })

export interface ColumnHeadersProps {
  readonly columns: readonly LogColumn[]
  readonly stamps: boolean
  readonly withDate: boolean
}

export function ColumnHeaders({ columns, stamps, withDate }: ColumnHeadersProps) {
  return (
    <div className={classes.heads} aria-hidden="true">
      {stamps && (
        <span className={classes.time} data-dates={withDate || undefined}>
          Time
        </span>
      )}
      <span className={classes.task}>Task</span>
      <span className={classes.level}>Level</span>
      <span className={classes.message}>Message</span>
      {columns.map((column) => (
        <span
          key={column.name}
          className={classes.field}
          data-number={column.isNumeric || undefined}
          style={widthOf(column)}
          title={column.name}
        >
          {column.name}
        </span>
      ))}
    </div>
  )
}

/** Returns the text for the Message column. If the error field has no column of its own, it is appended. */
export function summaryOf({ message, cause, fields }: LineFields, columns: readonly LogColumn[]): string {
  const omitCause = cause === null || columns.some(({ name }) => fields.get(name) === cause)
  return [message ?? '', ...(omitCause ? [] : [cause])].filter((part) => part !== '').join(': ')
}

export interface FieldCellsProps {
  readonly line: DisplayLine
  readonly parsed: LineFields
  readonly columns: readonly LogColumn[]
  readonly hits: Hits
  readonly isCurrent: boolean
}

export function FieldCells({ line, parsed, columns, hits, isCurrent }: FieldCellsProps) {
  const summary = summaryOf(parsed, columns)
  const matchedTexts = new Set<string>()
  for (let index = 0; index < hits.length; index += 2)
    matchedTexts.add(line.text.slice(hits[index], hits[index + 1]))
  const highlight = (text: string) =>
    splitTexts(text, matchedTexts).map((part, index) =>
      part.hit ? (
        <mark key={index} className={lines.mark} data-now={isCurrent || undefined}>
          {part.text}
        </mark>
      ) : (
        part.text
      ),
    )
  return (
    <>
      <span className={classes.message} data-cell title={summary}>
        {highlight(summary)}
      </span>
      {columns.map((column) => {
        const value = parsed.fields.get(column.name)
        return (
          <span
            key={column.name}
            className={classes.field}
            data-cell
            data-number={column.isNumeric || undefined}
            style={widthOf(column)}
            title={value}
          >
            {value === undefined ? '' : highlight(value)}
          </span>
        )
      })}
    </>
  )
}

export interface LineDetailsProps {
  readonly line: DisplayLine
  /** Shows only lines with this text. */
  readonly onFind: (text: string) => void
  /** Shows what all tasks logged shortly before and after the given line. */
  readonly onAround: (line: DisplayLine) => void
}

export function LineDetails({ line, onFind, onAround }: LineDetailsProps) {
  const parsed = fieldsOf(line)
  return (
    <div className={classes.details} data-details>
      {parsed === null ? (
        <p className={classes.whole}>{line.text}</p>
      ) : (
        <>
          {/* Repeat the message only if it is long enough to be truncated in the log row. */}
          {parsed.message !== null && parsed.message.length > 60 && (
            <p className={classes.whole}>{parsed.message}</p>
          )}
          <dl className={classes.fields}>
            {[...parsed.fields].map(([name, value]) => (
              <div key={name} className={classes.pair} data-long={value.length > 60 || undefined}>
                <dt>{name}</dt>
                <dd>
                  {value.length > 60 || value === '' ? (
                    value
                  ) : (
                    <button
                      type="button"
                      className={classes.value}
                      title={`Show only lines where ${name} is ${value}`}
                      onClick={() => onFind(findFieldText(line.text, name, value))}
                    >
                      {value}
                    </button>
                  )}
                </dd>
              </div>
            ))}
          </dl>
        </>
      )}
      <div className={classes.actions}>
        <Button size="xs" variant="subtle" onClick={() => onAround(line)}>
          Show nearby lines (30 s)
        </Button>
        <CopyButton variant="text" label="Copy line" text={line.text} />
      </div>
    </div>
  )
}

/**
 * Returns the field as it appears in the line, such as `"status":400`. Searching for the value alone would
 * match unrelated lines.
 */
function findFieldText(text: string, name: string, value: string): string {
  const key = name.slice(name.lastIndexOf('.') + 1)
  const literal = (part: string): string => toRegExp({ text: part, isRegex: false, matchCase: true }).source
  return new RegExp(`"?${literal(key)}"?\\s*[:=]\\s*"?${literal(value)}"?`).exec(text)?.[0] ?? value
}
