import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { Navigate, Route, Routes } from 'react-router'
import { expect, it } from 'vitest'
import { previewSettingsLabel, readPreviewSettings } from '#shared/apps/appPreviews.ts'
import { toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import { service } from '#testing/renderer/apiFixtures.ts'
import { preview } from '#testing/renderer/previewFixture.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { AppPage } from '../AppPage.tsx'

const record = toAppRecordLabel({
  source: { url: 'https://git.lab/shop.git', ref: 'main', path: '' },
  type: 'nodejs',
  port: 3000,
  versions: [{ image: 'shop:a', commit: 'a'.repeat(12), at: '2026-01-01T10:00:00.000Z' }],
})

/** Changes MODE and the pull requests, after a colleague has changed the settings. */
async function edit(MODE: string) {
  const opened = { ...readPreviewSettings({}), env: { MODE: 'test', OLD: 'yes' } }
  const current = { ...opened, branches: ['feature/*'], env: { MODE, NEW: 'yes' } }
  const labels = { ...record, ...previewSettingsLabel(opened) }
  const view = renderCluster(
    <Routes>
      <Route path="/apps/:app" element={<AppPage />} />
      <Route path="*" element={<Navigate to="/apps/shop" />} />
    </Routes>,
    {
      snapshot: { services: [service({ id: 'shop', name: 'shop', image: 'shop:a', labels })] },
      answers: {
        'services.inspect': () => ({ Spec: { Labels: { ...record, ...previewSettingsLabel(current) } } }),
        'actions.preview': () => preview({ title: '', confirm: 'Change preview settings' }),
      },
    },
  )
  await userEvent.click(await screen.findByRole('button', { name: 'Preview settings' }))
  await userEvent.click(await screen.findByRole('checkbox', { name: /open pull requests/ }))
  await userEvent.type(screen.getByDisplayValue('test'), 's')
  return view
}
const findConfirm = () => screen.getByRole('button', { name: 'Change preview settings' })

it('does not overwrite a variable that a colleague has changed', async () => {
  await edit('theirs')
  expect(await screen.findByText(/MODE changed in the meantime/)).toBeInTheDocument()
  expect(findConfirm()).toBeDisabled()
})

it('keeps the preview settings that a colleague changed while the form was open', async () => {
  const view = await edit('test')
  await waitFor(() => expect(findConfirm()).toBeEnabled())
  await userEvent.click(findConfirm())
  await waitFor(() =>
    expect(view.inputsOf('actions.run')).toEqual([
      {
        connectionId: 'c1',
        action: expect.objectContaining({
          pullRequests: true,
          branches: ['feature/*'],
          env: { MODE: 'tests', NEW: 'yes' },
        }),
      },
    ]),
  )
})
