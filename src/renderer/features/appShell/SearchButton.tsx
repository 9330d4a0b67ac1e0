// Looks like a search box, but opens the command palette.
import { Kbd } from '@mantine/core'
import { spotlight } from '@mantine/spotlight'
import { IconSearch } from '@tabler/icons-react'
import { commandKey } from '#ui/navigation/shortcuts.ts'
import classes from './Header.module.css'

export function SearchButton({ label }: { readonly label: string }) {
  return (
    <button
      type="button"
      className={classes.search}
      onClick={() => spotlight.open()}
      aria-keyshortcuts="Control+K"
    >
      <IconSearch size={15} stroke={1.6} aria-hidden />
      <span>{label}</span>
      <Kbd>{commandKey} K</Kbd>
    </button>
  )
}
