// The setup log. It scrolls to new output automatically unless the user has scrolled up.
import { useEffect, useRef } from 'react'
import type { Operation } from '#shared/state/operation.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { withoutShownError } from '../../operations/repeatedErrors.ts'
import classes from '../Setup.module.css'

export function RunLog({ operation: { log, error } }: { readonly operation: Operation }) {
  const output = useRef<HTMLPreElement>(null)
  const isAtEnd = useRef(true)
  useEffect(() => {
    const element = output.current
    if (element !== null && log.length > 0 && isAtEnd.current) element.scrollTop = element.scrollHeight
  }, [log])
  const lines = log.flatMap(({ text }) => withoutShownError(text, error?.message ?? '') || [])
  return (
    <Panel title="Output" flush>
      <pre
        ref={output}
        className={classes.log}
        tabIndex={0}
        aria-label="Setup output"
        onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
          isAtEnd.current = scrollHeight - scrollTop - clientHeight < 24
        }}
      >
        {log.length === 0 ? 'No output yet.' : lines.join('\n')}
      </pre>
    </Panel>
  )
}
