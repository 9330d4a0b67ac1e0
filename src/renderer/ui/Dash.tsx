// A dimmed dash for an empty value, with a label for screen readers.
import classes from './Dash.module.css'

export interface DashProps {
  /** For example, `no ports`. */
  readonly label: string
}

export function Dash({ label }: DashProps) {
  return (
    <span className={classes.dash} role="img" aria-label={label}>
      –
    </span>
  )
}

/** A dash for a value that could not be read. A tooltip shows the reason on hover and focus. */
export function UnknownValue({ reason }: { readonly reason: string }) {
  return (
    // Use a button, so that keyboard users can focus the dash and see its tooltip. A focusable span would not
    // do, because table rows manage the tab order of only links, buttons and inputs.
    <button type="button" className={classes.unknown} data-tip={reason} aria-label={`Unknown: ${reason}`}>
      –
    </button>
  )
}
