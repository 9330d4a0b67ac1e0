// A unified diff with unchanged lines collapsed, for layouts too narrow for a side-by-side diff.
import { yaml } from '@codemirror/lang-yaml'
import { unifiedMergeView } from '@codemirror/merge'
import { EditorState } from '@codemirror/state'
import { EditorView } from '@codemirror/view'
import { useEffect, useRef } from 'react'
import { codeTheme } from './codeTheme.ts'

export interface UnifiedDiffProps {
  readonly label: string
  readonly now: string
  readonly after: string
}

export function UnifiedDiff({ label, now, after }: UnifiedDiffProps) {
  const parent = useRef<HTMLDivElement>(null)
  useEffect(() => {
    if (parent.current === null) return undefined
    const view = new EditorView({
      parent: parent.current,
      doc: after,
      extensions: [
        EditorState.readOnly.of(true),
        EditorView.editable.of(false),
        EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0' }),
        codeTheme,
        yaml(),
        unifiedMergeView({
          original: now,
          mergeControls: false,
          collapseUnchanged: { margin: 2, minSize: 3 },
          diffConfig: { scanLimit: 500, timeout: 500 },
        }),
      ],
    })
    return () => view.destroy()
  }, [label, now, after])
  return <div ref={parent} />
}
