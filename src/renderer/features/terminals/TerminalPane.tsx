// A terminal with its status banner, used in the dock and on task pages.
import { lazy, Suspense } from 'react'
import type { Terminal } from '#shared/model/containers/terminal.ts'
import { TerminalBanner } from './TerminalBanner.tsx'
import classes from './Terminals.module.css'

const TerminalScreen = lazy(() => import('./TerminalScreen.tsx'))

export interface TerminalPaneProps {
  readonly terminal: Terminal
  readonly isSearching: boolean
  readonly onSearching: (isSearching: boolean) => void
  readonly onFocus?: () => void
}

export function TerminalPane({ terminal, isSearching, onSearching, onFocus }: TerminalPaneProps) {
  return (
    <div className={classes.pane} data-state={terminal.state.state} data-terminal>
      <Suspense>
        <TerminalScreen
          id={terminal.id}
          name={terminal.name}
          isSearching={isSearching}
          onSearching={onSearching}
          onFocus={onFocus}
        />
      </Suspense>
      <TerminalBanner terminal={terminal} />
    </div>
  )
}
