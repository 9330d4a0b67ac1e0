// Renders a component with the theme and a router, without animations.
import { MantineProvider } from '@mantine/core'
import { render } from '@testing-library/react'
import type { ReactNode } from 'react'
import { MemoryRouter } from 'react-router'
import { cssVariablesResolver } from '../../renderer/theme/cssVariables.ts'
import { theme } from '../../renderer/theme/theme.ts'
import { SharedTooltip } from '../../renderer/ui/SharedTooltip.tsx'

export interface RenderedPage {
  readonly show: (next: ReactNode) => void
  readonly leave: () => void
}

export function renderPage(page: ReactNode, at = '/'): RenderedPage {
  const around = (inner: ReactNode) => (
    <MantineProvider theme={theme} cssVariablesResolver={cssVariablesResolver} env="test">
      <MemoryRouter initialEntries={[at]}>{inner}</MemoryRouter>
      <SharedTooltip />
    </MantineProvider>
  )
  const view = render(around(page))
  return { show: (next) => view.rerender(around(next)), leave: view.unmount }
}
