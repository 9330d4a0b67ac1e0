// Shows a command's output and exit code for each task in which the command ran.
import { useLayoutEffect, useRef } from 'react'
import type { CommandResult } from '#shared/state/operation.ts'
import { CopyButton } from '#ui/CopyButton.tsx'
import classes from './CommandOutput.module.css'

/** The view scrolls to new output automatically if it is within this distance of the bottom. */
const AUTO_SCROLL_THRESHOLD_PX = 24

export function CommandOutput({ results = [] }: { readonly results?: readonly CommandResult[] | undefined }) {
  if (results.length === 0) return null
  return (
    <div className={classes.results}>
      {results.map((result, index) => (
        <TaskOutput key={index} result={result} />
      ))}
    </div>
  )
}

function TaskOutput({ result }: { readonly result: CommandResult }) {
  const { task, node, exitCode, output, truncated } = result
  const view = useRef<HTMLPreElement>(null)
  const shouldAutoScroll = useRef(true)
  useLayoutEffect(() => {
    if (output !== '' && view.current !== null && shouldAutoScroll.current)
      view.current.scrollTop = view.current.scrollHeight
  }, [output])
  return (
    <div>
      <div className={classes.head}>
        <b>
          {task} on {node}
        </b>
        <span>
          {[
            exitCode !== null && `Exit code ${exitCode}`,
            output === '' && 'No output',
            truncated && 'Only the end of the output is shown',
          ]
            .filter(Boolean)
            .join(' · ')}
        </span>
        {output !== '' && <CopyButton text={output} label={`Copy the output of ${task}`} />}
      </div>
      {output !== '' && (
        <pre
          ref={view}
          className={classes.output}
          role="log"
          aria-label={`Output of ${task}`}
          // oxlint-disable-next-line jsx-a11y/no-noninteractive-tabindex
          tabIndex={0}
          onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
            shouldAutoScroll.current = scrollHeight - scrollTop - clientHeight < AUTO_SCROLL_THRESHOLD_PX
          }}
        >
          {output}
        </pre>
      )}
    </div>
  )
}
