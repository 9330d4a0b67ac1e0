// Shows Docker commands with a copy button. Each line gets an unselectable `$` prompt, except for shell comments.
import { CopyButton } from './CopyButton.tsx'
import classes from './CommandLine.module.css'

export interface CommandLineProps {
  readonly commands: readonly string[] | string
  /** The accessible name. */
  readonly label?: string
  /**
   * If true and there are three or more lines, only the first command is shown. The copy button still copies
   * all lines.
   */
  readonly folded?: boolean
}

export function CommandLine({ commands, label = 'Docker command', folded = false }: CommandLineProps) {
  const lines = typeof commands === 'string' ? [commands] : commands
  if (lines.length === 0) return null
  const first = lines.find((line) => !line.startsWith('#')) ?? ''
  const shown = folded && lines.length > 2 ? [first, `# and ${lines.length - 1} more lines`] : lines
  return (
    <div className={classes.line} role="group" aria-label={label}>
      <pre className={classes.text}>
        {shown.map((line, index) => (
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
