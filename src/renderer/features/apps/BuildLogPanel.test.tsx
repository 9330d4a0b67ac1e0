import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { appsOf, toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import type { AppBuild } from '#shared/model/apps/app.ts'
import { service } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { preview } from '#testing/renderer/previewFixture.ts'
import { BuildLogPanel } from './BuildLogPanel.tsx'
import { VersionsPanel } from './VersionsPanel.tsx'

const at = '2026-01-01T10:00:00.000Z'
const version = { image: 'shop:1', commit: 'aaaaaaaaaaaa', at, subject: 'Print labels', by: 'mia' }
const source = { url: 'https://git.lab/shop.git', ref: 'main', path: '' }
const labels = toAppRecordLabel({
  source,
  type: 'nodejs',
  port: 3000,
  versions: [version],
  unbuilt: ['VITE_API'],
})
const shop = service({ id: 'shop', name: 'shop', image: 'shop:1', labels })
const [app] = appsOf([shop], [])
const build = (part: Partial<AppBuild>): AppBuild => ({
  id: 1,
  app: 'shop',
  commit: 'aaaaaaaaaaaa',
  subject: '',
  by: 'mia',
  state: 'deployed',
  detail: '',
  at,
  seconds: 60,
  node: 'node1',
  listensOn: null,
  ...part,
})

it('offers to use the detected port and to rebuild a version whose image was removed', async () => {
  if (app === undefined) throw new Error('expected the service to be an app')
  const user = userEvent.setup()
  const page = renderCluster(
    <>
      <VersionsPanel app={app} service={shop} state={{ status: 'ok', word: 'Running' }} isRouted={false} />
      <BuildLogPanel name="shop" app={app} />
    </>,
    {
      answers: {
        'apps.builds': () => [build({ id: 2, listensOn: 8080 }), build({ commit: 'cccccccccccc' })],
        'apps.buildLog': () => [{ at: 0, text: 'FROM node' }],
        'apps.look': () => new Promise(() => {}),
        'actions.preview': () => preview({ title: 'Change settings of shop?' }),
      },
    },
  )
  const gone = within(await screen.findByRole('list', { name: 'Versions' }))
  await user.click(await gone.findByRole('button', { name: 'Build again…' }))
  expect(page.inputsOf('apps.look')).toMatchObject([{ url: source.url, ref: 'cccccccccccc' }])
  expect(
    screen.getByText('VITE_API changed since this build. Build again to apply the change.'),
  ).toBeVisible()
  await user.click(await screen.findByRole('button', { name: 'Use port 8080…' }))
  await waitFor(() =>
    expect(page.inputsOf('actions.preview')).toMatchObject([
      { action: { kind: 'app.settings', app: 'shop', port: 8080 } },
    ]),
  )
})

it('does not report a lack of builds while loading them, or if that fails', async () => {
  renderCluster(<BuildLogPanel name="shop" app={null} />, {
    answers: { 'apps.builds': () => Promise.reject(new Error('Timed out')) },
  })
  expect(screen.queryByText(/No builds yet/)).toBeNull()
  expect(await screen.findByText('The builds could not be loaded.')).toBeVisible()
  expect(screen.queryByText(/No builds yet/)).toBeNull()
})
