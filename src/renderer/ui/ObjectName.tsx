import classes from './ObjectName.module.css'

export interface ObjectNameProps {
  readonly name: string
  readonly stack?: string | null
  readonly quiet?: boolean
}

/** A service or task name with its stack prefix dimmed. Suitable for links and headings. */
export function ObjectName({ name, stack = null, quiet = false }: ObjectNameProps) {
  const prefix = stack === null ? '' : `${stack}_`
  const isPrefixed = prefix !== '' && name.startsWith(prefix)
  return (
    <span className={classes.name} data-quiet={quiet || undefined}>
      {isPrefixed && <span className={classes.prefix}>{prefix}</span>}
      {isPrefixed ? name.slice(prefix.length) : name}
    </span>
  )
}
