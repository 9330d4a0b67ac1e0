// Folds reassurances, mechanics and rare options. Sections with the same label remember whether they were open.
import { useLocalStorage } from '@mantine/hooks'
import { useState, type ReactNode } from 'react'
import classes from './Details.module.css'

interface DetailsProps {
  readonly label?: string
  /** Opens the section without saving that choice, for example because it contains an invalid field. */
  readonly forceOpen?: boolean
  readonly children: ReactNode
}

export function Details({ label = 'Details', forceOpen = false, children }: DetailsProps) {
  const [wasOpen, save] = useLocalStorage({
    key: `swarmdeck.details.${label}`,
    defaultValue: false,
    getInitialValueInEffect: false,
  })
  const [isOpen, setOpen] = useState(wasOpen)
  // Stay open after the error is fixed, because the user is still typing in the section.
  if (forceOpen && !isOpen) setOpen(true)
  return (
    <details className={classes.details} open={isOpen}>
      <summary
        onClick={(event) => {
          event.preventDefault()
          setOpen(!isOpen)
          save(!isOpen)
        }}
      >
        {label}
      </summary>
      <div className={classes.content}>{children}</div>
    </details>
  )
}
