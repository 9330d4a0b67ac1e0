// The theme provider. Uses the system's color scheme unless the user has chosen one. Mantine saves that choice.
import { MantineProvider, type MantineColorScheme } from '@mantine/core'
import type { ReactNode } from 'react'
import { SharedTooltip } from './SharedTooltip.tsx'
import { cssVariablesResolver } from './cssVariables.ts'
import { theme } from './theme.ts'

export interface SwarmdeckThemeProps {
  readonly children: ReactNode
  /** Overrides the user's color scheme. Used for tests and screenshots. */
  readonly forceScheme?: 'light' | 'dark'
  readonly defaultScheme?: MantineColorScheme
}

export function SwarmdeckTheme({ children, forceScheme, defaultScheme = 'auto' }: SwarmdeckThemeProps) {
  return (
    <MantineProvider
      theme={theme}
      cssVariablesResolver={cssVariablesResolver}
      defaultColorScheme={defaultScheme}
      {...(forceScheme === undefined ? {} : { forceColorScheme: forceScheme })}
    >
      {children}
      <SharedTooltip />
    </MantineProvider>
  )
}
