import { Kbd } from '@mantine/core'
import { Fragment } from 'react'
import { useDesktop } from '#api/desktop.ts'
import { desktopShortcuts, shortcuts } from '#ui/navigation/shortcuts.ts'
import classes from './ShortcutList.module.css'

export function ShortcutList() {
  const all = useDesktop() === null ? shortcuts : [...shortcuts, ...desktopShortcuts]
  return (
    <dl className={classes.keys}>
      {all.map(({ keys, description }) => (
        <Fragment key={keys.join('+')}>
          <dt>
            {keys.map((key) => (
              <Kbd key={key}>{key}</Kbd>
            ))}
          </dt>
          <dd>{description}</dd>
        </Fragment>
      ))}
    </dl>
  )
}
