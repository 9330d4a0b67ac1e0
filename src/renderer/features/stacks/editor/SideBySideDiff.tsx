// A read-only side-by-side diff with unchanged lines collapsed.
import { yaml } from '@codemirror/lang-yaml'
import { EditorState } from '@codemirror/state'
import { MergeView } from '@codemirror/merge'
import { EditorView, lineNumbers } from '@codemirror/view'
import { useEffect, useRef } from 'react'
import { codeTheme } from '../../codeEditor/codeTheme.ts'
import { MAX_HIGHLIGHT_CHARS } from '../../codeEditor/CodeEditor.tsx'
import classes from './SideBySideDiff.module.css'

export interface SideBySideDiffProps {
  readonly left: string
  readonly right: string
  readonly leftLabel: string
  readonly rightLabel: string
}

export function SideBySideDiff({ left, right, leftLabel, rightLabel }: SideBySideDiffProps) {
  const parent = useRef<HTMLDivElement>(null)
  useEffect(() => {
    if (parent.current === null) return undefined
    const side = (doc: string, label: string) => ({
      doc,
      extensions: [
        lineNumbers(),
        EditorState.readOnly.of(true),
        EditorView.editable.of(false),
        EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0' }),
        codeTheme,
        doc.length > MAX_HIGHLIGHT_CHARS ? [] : yaml(),
      ],
    })
    const view = new MergeView({
      parent: parent.current,
      a: side(left, leftLabel),
      b: side(right, rightLabel),
      collapseUnchanged: { margin: 3, minSize: 6 },
      diffConfig: { scanLimit: 500, timeout: 500 },
    })
    return () => view.destroy()
  }, [left, right, leftLabel, rightLabel])
  return (
    <div className={classes.both}>
      <div className={classes.heads}>
        <span>{leftLabel}</span>
        <span>{rightLabel}</span>
      </div>
      {left === right && <p className={classes.same}>No differences.</p>}
      <div className={classes.view} ref={parent} />
    </div>
  )
}
