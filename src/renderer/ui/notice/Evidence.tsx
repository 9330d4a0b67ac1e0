import classes from './Evidence.module.css'

/** The output that explains a failure, such as a task's last log lines. It starts scrolled to its end. */
export function Evidence({ text }: { readonly text: string | null | undefined }) {
  if (!text) return null
  return (
    // oxlint-disable-next-line jsx-a11y/no-noninteractive-tabindex
    <pre className={classes.evidence} role="log" aria-label="Last output" tabIndex={0}>
      {text}
    </pre>
  )
}
