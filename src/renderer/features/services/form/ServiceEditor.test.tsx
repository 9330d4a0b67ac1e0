import { fireEvent, screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { Navigate, Route, Routes } from 'react-router'
import { expect, it } from 'vitest'
import { connection, service } from '../../../../testing/renderer/apiFixtures.ts'
import { operation } from '../../../../testing/renderer/clusterFixtures.ts'
import { fakeDrafts } from '../../../../testing/renderer/fakeDrafts.ts'
import { renderCluster } from '../../../../testing/renderer/renderCluster.tsx'
import { ServicePage } from '../ServicePage.tsx'
import { ServiceEditor } from './ServiceEditor.tsx'

it('shows the settings instead of the form on a read-only connection', async () => {
  const web = service({ name: 'shop_web' })
  renderCluster(
    <Routes>
      <Route path="/services/:service/:tab" element={<ServicePage />} />
      <Route path="*" element={<Navigate to="/services/shop_web/edit" />} />
    </Routes>,
    {
      snapshot: { connection: connection({ readOnly: true }), services: [web] },
      answers: { 'services.inspect': () => ({ Spec: { Name: 'shop_web' } }) },
    },
  )
  expect(await screen.findByRole('region', { name: 'Settings' })).toBeVisible()
  expect(screen.queryByRole('form')).toBeNull()
})

it('restores a draft on top of newer settings, and asks about a setting that both changed', async () => {
  const drafts = fakeDrafts()
  const web = service({ name: 'shop_web' })
  const key = { connectionId: 'c1', form: 'service', subject: web.id } as const
  const open = (Image: string, Replicas: number) =>
    renderCluster(
      <Routes>
        <Route path="/services/:service/edit" element={<ServiceEditor service={web} />} />
        <Route path="/c/c1/cluster" element={<Navigate to="/services/shop_web/edit" />} />
        <Route path="*" element={null} />
      </Routes>,
      {
        snapshot: { services: [web] },
        answers: {
          ...drafts.answers,
          'actions.run': () => operation(),
          'services.inspect': () => ({
            Spec: {
              Name: 'shop_web',
              Mode: { Replicated: { Replicas } },
              TaskTemplate: { ContainerSpec: { Image } },
            },
          }),
        },
      },
    )
  const before = open('web:1', 1)
  fireEvent.change(await screen.findByLabelText('Image', { selector: 'input' }), {
    target: { value: 'web:mine' },
  })
  await waitFor(() => expect(drafts.get(key)).not.toBeNull())
  before.unmount()

  const after = open('web:theirs', 5)
  expect(await screen.findByText('Your draft was restored.')).toBeVisible()
  expect(screen.getByLabelText('Image', { selector: 'input' })).toHaveValue('web:mine')
  expect(screen.getByLabelText('Replicas', { selector: 'input' })).toHaveValue('5')
  await userEvent.click(screen.getByText('Update shop_web'))
  expect(after.inputsOf('actions.run')).toEqual([])
  await userEvent.click(screen.getByText('Keep mine'))
  await userEvent.click(screen.getByText('Update shop_web'))
  expect(after.inputsOf('actions.run')).toMatchObject([
    { action: { changes: [{ field: 'image', from: 'web:theirs', to: 'web:mine' }] } },
  ])
  await waitFor(() => expect(drafts.get(key)).toBeNull())
})
