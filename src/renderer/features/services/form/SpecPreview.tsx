// Shows the service spec as JSON with the user's edits applied, and highlights the changed lines.
import { getPath, isRecord, stableStringify, type Json } from '#shared/util/json.ts'
import { CopyButton } from '#ui/CopyButton.tsx'
import classes from './ServiceForm.module.css'

export interface SpecPreviewProps {
  readonly before: Json
  readonly after: Json
}

export function SpecPreview({ before, after }: SpecPreviewProps) {
  return (
    <>
      <div className={classes.copy}>
        <CopyButton text={JSON.stringify(after, null, 2)} label="Copy JSON" variant="text" />
      </div>
      <pre
        className={`${classes.json ?? ''} ${classes.mono ?? ''}`}
        tabIndex={0}
        role="region"
        aria-label="Spec after the update"
      >
        {toJsonLines(after, before).map(({ text, isNew }, index) => (
          <span key={index} data-changed={isNew || undefined}>
            {text}
            {'\n'}
          </span>
        ))}
      </pre>
    </>
  )
}

interface Line {
  readonly text: string
  readonly isNew: boolean
}

/** Formats like `JSON.stringify` with an indent of 2, and flags the lines that differ from `before`. */
export function toJsonLines(
  value: unknown,
  before: unknown,
  indent = '',
  prefix = '',
  suffix = '',
): readonly Line[] {
  const isList = Array.isArray(value)
  const items: ReadonlyArray<readonly [start: string, item: unknown, before: unknown]> = isList
    ? value.map((item: unknown) => ['', item, findEqualItem(item, before)])
    : isRecord(value)
      ? Object.entries(value).map(([key, item]) => [`${JSON.stringify(key)}: `, item, getPath(before, key)])
      : []
  if (items.length === 0) {
    const text = `${indent}${prefix}${JSON.stringify(value) ?? 'null'}${suffix}`
    return [{ text, isNew: before === undefined || stableStringify(value) !== stableStringify(before) }]
  }
  const [open, close] = isList ? ['[', ']'] : ['{', '}']
  const isNew = before === undefined
  return [
    { text: `${indent}${prefix}${open}`, isNew },
    ...items.flatMap(([key, item, previous], index) =>
      toJsonLines(item, previous, `${indent}  `, key, index === items.length - 1 ? '' : ','),
    ),
    { text: `${indent}${close}${suffix}`, isNew },
  ]
}

/** Looks for `item` at any position in the `before` array, so that a reordered item is not highlighted as changed. */
const findEqualItem = (item: unknown, before: unknown): unknown =>
  Array.isArray(before) ? before.find((each) => stableStringify(each) === stableStringify(item)) : undefined
