import { screen } from '@testing-library/react'
import { Navigate, Route, Routes } from 'react-router'
import { expect, it } from 'vitest'
import { connection, service } from '../../../../testing/renderer/apiFixtures.ts'
import { renderCluster } from '../../../../testing/renderer/renderCluster.tsx'
import { EditServicePage } from './EditServicePage.tsx'

it('shows an explanation and a link to the service instead of the form on a read-only connection', async () => {
  const web = service({ name: 'shop_web' })
  renderCluster(
    <Routes>
      <Route path="/services/:service/edit" element={<EditServicePage />} />
      <Route path="*" element={<Navigate to="/services/shop_web/edit" />} />
    </Routes>,
    {
      snapshot: { connection: connection({ readOnly: true }), services: [web] },
      answers: { 'services.inspect': () => ({ Spec: { Name: 'shop_web' } }) },
    },
  )
  expect(await screen.findByText('This connection is read-only.')).toBeVisible()
  expect(screen.getByRole('link', { name: 'Open shop_web' })).toHaveAttribute(
    'href',
    '/c/c1/services/shop_web',
  )
  expect(screen.queryByRole('form')).toBeNull()
})
