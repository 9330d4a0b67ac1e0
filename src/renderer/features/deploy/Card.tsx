import { Kbd } from '@mantine/core'
import type { ComponentProps, ReactNode } from 'react'
import classes from './Deploy.module.css'

interface CardContentProps {
  readonly icon: ReactNode
  readonly name: string
  readonly description: string
  /** Dimmed text after the name. */
  readonly note?: string | undefined
  /** True if Enter in the page's field opens this card. */
  readonly isDefault?: boolean | undefined
}

export function CardContent({ icon, name, description, note, isDefault }: CardContentProps) {
  return (
    <>
      {icon}
      <span className={classes.text}>
        <b>
          {name} <small>{note}</small>
        </b>
        <span title={description}>{description}</span>
      </span>
      {isDefault === true && <Kbd data-default>Enter</Kbd>}
    </>
  )
}

export function CardButton(props: CardContentProps & ComponentProps<'button'>) {
  const { icon, name, description, isDefault, ...button } = props
  return (
    <button type="button" {...button} className={classes.card}>
      <CardContent
        icon={<span className={classes.tile}>{icon}</span>}
        {...{ name, description, isDefault }}
      />
    </button>
  )
}
