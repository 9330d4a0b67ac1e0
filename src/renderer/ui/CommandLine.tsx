// Shows Docker commands with a copy button. Each line gets an unselectable `$` prompt, except for shell comments.
import { CopyButton } from './CopyButton.tsx'
import classes from './CommandLine.module.css'

export interface CommandLineProps {
  readonly commands: readonly string[] | string
  /** The accessible name. */
  readonly label?: string
}

export function CommandLine({ commands, label = 'Docker command' }: CommandLineProps) {
  const lines = typeof commands === 'string' ? [commands] : commands
  if (lines.length === 0) return null
  return (
    <div className={classes.line} role="group" aria-label={label}>
      <pre className={classes.text}>
        {lines.map((line, index) => (
          <code key={index} className={line.startsWith('#') ? classes.comment : classes.command}>
            {line}
            {'\n'}
          </code>
        ))}
      </pre>
      <CopyButton text={lines.join('\n')} label={lines.length > 1 ? 'Copy commands' : 'Copy command'} />
    </div>
  )
}
