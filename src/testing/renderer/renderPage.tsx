// Renders a component with the theme and a router, without animations.
import { MantineProvider } from '@mantine/core'
import { render } from '@testing-library/react'
import type { ReactNode } from 'react'
import { MemoryRouter } from 'react-router'
import { cssVariablesResolver } from '../../renderer/theme/cssVariables.ts'
import { theme } from '../../renderer/theme/theme.ts'
import { SharedTooltip } from '../../renderer/theme/SharedTooltip.tsx'

export interface RenderedPage {
  readonly rerender: (next: ReactNode) => void
  readonly unmount: () => void
}

export function renderPage(page: ReactNode, initialUrl = '/'): RenderedPage {
  const wrap = (inner: ReactNode) => (
    <MantineProvider theme={theme} cssVariablesResolver={cssVariablesResolver} env="test">
      <MemoryRouter initialEntries={[initialUrl]}>{inner}</MemoryRouter>
      <SharedTooltip />
    </MantineProvider>
  )
  const view = render(wrap(page))
  return { rerender: (next) => view.rerender(wrap(next)), unmount: view.unmount }
}
