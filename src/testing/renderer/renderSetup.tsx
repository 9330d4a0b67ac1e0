// Renders the setup wizard against a fake backend.
import { MantineProvider } from '@mantine/core'
import { ModalsProvider } from '@mantine/modals'
import { Notifications, notifications } from '@mantine/notifications'
import { render } from '@testing-library/react'
import { MemoryRouter, Route, Routes, useLocation } from 'react-router'
import type { Setup } from '#shared/model/setup/setup.ts'
import { createTestApi } from './testApi.ts'
import { ApiProvider } from '#api/ApiProvider.tsx'
import { cssVariablesResolver } from '../../renderer/theme/cssVariables.ts'
import { theme } from '../../renderer/theme/theme.ts'
import { ConnectionDialogs } from '../../renderer/features/connections/ConnectionDialogs.tsx'
import { SetupPage } from '../../renderer/features/setup/SetupPage.tsx'
import { createFakeSetupBackend, type FakeHandlers, type FakeSetupBackend } from './fakeSetup.ts'

export interface RenderedSetup extends FakeSetupBackend {
  readonly path: () => string
}

/** @param step the wizard step in the URL */
export function renderSetup(initial: Setup, step = '', handlers: FakeHandlers = {}): RenderedSetup {
  notifications.clean()
  const backend = createFakeSetupBackend(initial, handlers)
  const api = createTestApi(backend.client)
  let path = ''
  render(
    <MantineProvider theme={theme} cssVariablesResolver={cssVariablesResolver} env="test">
      <ApiProvider api={api}>
        <Notifications />
        <MemoryRouter initialEntries={[`/setup/s1${step === '' ? '' : `/${step}`}`]}>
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
  return { ...backend, path: () => path }
}

function Path({ onPath }: { readonly onPath: (path: string) => void }) {
  const { pathname, search } = useLocation()
  onPath(`${pathname}${search}`)
  return null
}
