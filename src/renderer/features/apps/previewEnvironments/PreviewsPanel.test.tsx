import { screen, waitFor } from '@testing-library/react'
import { Navigate, Route, Routes } from 'react-router'
import { expect, it } from 'vitest'
import { toPreviewMarkLabel } from '#shared/apps/appPreviews.ts'
import { toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import type { AppBuild } from '#shared/model/apps/app.ts'
import { service } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { AppPage } from '../AppPage.tsx'

const at = '2026-01-01T10:00:00.000Z'
const record = toAppRecordLabel({
  source: { url: 'https://git.lab/shop.git', ref: 'main', path: '' },
  type: 'nodejs',
  port: 3000,
  versions: [{ image: 'shop:a', commit: 'a', at }],
})
const app = (name: string, labels = {}) =>
  service({ id: name, name, image: 'shop:a', labels: { ...record, ...labels } })
const preview = (branch: string) =>
  app(branch, toPreviewMarkLabel({ of: 'shop', branch, pullRequest: null, isFork: false }))
const details = { id: 1, subject: '', by: '', detail: '', at, seconds: 1, node: '', listensOn: null }
const build = (name: string, commit: string, state: AppBuild['state']) => ({
  ...details,
  app: name,
  commit,
  state,
})

it('marks a preview only while its newest commit has failed', async () => {
  const builds = [
    build('broken', 'b', 'failed'),
    build('fixed', 'a', 'deployed'),
    build('fixed', 'b', 'failed'),
  ]
  renderCluster(
    <Routes>
      <Route path="/apps/:app" element={<AppPage />} />
      <Route path="*" element={<Navigate to="/apps/shop" />} />
    </Routes>,
    {
      snapshot: { services: [app('shop'), preview('broken'), preview('fixed')] },
      answers: { 'apps.builds': () => builds },
    },
  )
  const findRow = async (name: string) => (await screen.findByRole('link', { name })).closest('li')
  await waitFor(async () => expect(await findRow('broken')).toHaveTextContent('Deploy failed'))
  expect(await findRow('fixed')).toHaveTextContent('Running')
})
