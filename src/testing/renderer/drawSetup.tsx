// Renders the setup wizard against a fake backend.
import { MantineProvider } from '@mantine/core'
import { ModalsProvider } from '@mantine/modals'
import { Notifications, notifications } from '@mantine/notifications'
import { render } from '@testing-library/react'
import { MemoryRouter, Route, Routes, useLocation } from 'react-router'
import type { Setup } from '../../shared/model/setup.ts'
import { ApiProvider } from '../../renderer/api/ApiProvider.tsx'
import { createLiveApi } from '../../renderer/api/liveApi.ts'
import { liveValue } from '../../renderer/api/liveValue.ts'
import type { WireStatus } from '../../renderer/api/wireStatus.ts'
import { cssVariablesResolver } from '../../renderer/theme/cssVariables.ts'
import { theme } from '../../renderer/theme/theme.ts'
import { ConnectionDialogs } from '../../renderer/features/connections/ConnectionDialogs.tsx'
import { SetupPage } from '../../renderer/features/setup/SetupPage.tsx'
import { standIn, type Answers, type StandIn } from './fakeSetup.ts'

export interface DrawnSetup extends StandIn {
  readonly path: () => string
}

/** @param step the wizard step in the URL */
export function drawSetup(first: Setup, at = '', answers: Answers = {}): DrawnSetup {
  notifications.clean()
  const program = standIn(first, answers)
  const idle = (): void => {}
  const api = createLiveApi(program.client, liveValue<WireStatus>({ state: 'open' }), idle)
  let path = ''
  render(
    <MantineProvider theme={theme} cssVariablesResolver={cssVariablesResolver} env="test">
      <ApiProvider api={api}>
        <Notifications />
        <MemoryRouter initialEntries={[`/setup/s1${at === '' ? '' : `/${at}`}`]}>
          <Path onPath={(next) => (path = next)} />
          <ModalsProvider>
            <ConnectionDialogs>
              <Routes>
                <Route path="/setup/:setupId/:step?" element={<SetupPage />} />
                <Route path="*" element={<p>another page</p>} />
              </Routes>
            </ConnectionDialogs>
          </ModalsProvider>
        </MemoryRouter>
      </ApiProvider>
    </MantineProvider>,
  )
  return { ...program, path: () => path }
}

function Path({ onPath }: { readonly onPath: (path: string) => void }) {
  const { pathname, search } = useLocation()
  onPath(`${pathname}${search}`)
  return null
}
