import { screen, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import type { MonitoredSite } from '#shared/model/apps/site.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { accessibilityFindings } from '#testing/renderer/renderCluster.tsx'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { SitesPage } from './SitesPage.tsx'

const site = (host: string, overrides: Partial<MonitoredSite> = {}): MonitoredSite => ({
  url: `https://${host}`,
  serviceId: host,
  service: 'shop_web',
  stack: 'shop',
  proxyId: null,
  state: 'up',
  text: 'Responds with 200',
  hint: '',
  record: null,
  certificate: null,
  checkedAt: null,
  ...overrides,
})
const lastDays = (...seconds: number[]) => [
  ...Array.from({ length: 90 - seconds.length }, () => 0),
  ...seconds,
]
const uptime = {
  site: 'a.test',
  percent: 99.93,
  firstDay: new Date(Date.now() - 89 * DAY_MS).toISOString().slice(0, 10),
  upSeconds: lastDays(43_200, 43_200, 0),
  downSeconds: lastDays(0, 60, 0),
}

it('draws the watched part of each day, and gives a site without a record no percentage', async () => {
  renderCluster(<SitesPage />, {
    answers: { 'sites.list': () => [site('a.test'), site('b.test')], 'sites.uptime': () => [uptime] },
  })
  const bars = await screen.findByRole('img', { name: 'Last 90 days: watched for 1 d, down for 1 min' })
  const heights = [...bars.querySelectorAll('path')].map((path) =>
    [...(path.getAttribute('d') ?? '').matchAll(/v-?(\d+)/g)].slice(-4).map(([, height]) => Number(height)),
  )
  expect(heights).toEqual([
    [16, 16, 16, 16],
    [0, 8, 8, 0],
    [0, 0, 5, 0],
  ])
  expect(screen.getByRole('row', { name: /a\.test/ })).toHaveTextContent('99.93%')
  expect(screen.getByRole('row', { name: /b\.test.*not watched/ })).not.toHaveTextContent('%')
})

it('opens the outages with the keyboard, and can hide the gaps', async () => {
  const period = (state: 'down' | 'unwatched', minute: number, causes: string[], isPartial = false) => ({
    state,
    since: `2027-01-02T10:${minute}:00.000Z`,
    until: `2027-01-02T10:${minute + 5}:00.000Z`,
    causes,
    isPartial,
  })
  renderCluster(<SitesPage />, {
    answers: {
      'sites.list': () => [site('a.test')],
      'sites.outages': () => [period('unwatched', 25, []), period('down', 20, ['Certificate lost'], true)],
    },
  })
  ;(await screen.findByRole('row', { name: /a\.test/ })).focus()
  await userEvent.keyboard('{Enter}')
  const outages = within(await screen.findByRole('grid', { name: 'Outages' }))
  expect(outages.getByRole('row', { name: /At least 5 min.*Certificate lost/ })).toBeVisible()
  expect(outages.getByText('Not watched')).toBeVisible()
  expect(await accessibilityFindings()).toEqual([])
  await userEvent.click(screen.getByRole('switch', { name: 'Show gaps' }))
  expect(outages.queryByText('Not watched')).toBeNull()
})

it('keeps the sites, and draws no bars, if the record cannot be read', async () => {
  renderCluster(<SitesPage />, {
    answers: {
      'sites.list': () => [site('a.test')],
      'sites.uptime': () => Promise.reject(new Error('The database is locked.')),
    },
  })
  expect(await screen.findByText('The uptime could not be loaded.')).toBeVisible()
  expect(screen.getByRole('link', { name: 'a.test' })).toBeVisible()
  expect(screen.queryByRole('img', { name: /Last 90 days/ })).toBeNull()
})

it('explains sites and offers to set up Traefik if the swarm has no sites', async () => {
  renderCluster(<SitesPage />)
  expect(await screen.findByText('No sites yet')).toBeVisible()
  expect(screen.getByRole('button', { name: 'Set up Traefik…' })).toBeVisible()
})
