import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { Navigate, Route, Routes } from 'react-router'
import { expect, it } from 'vitest'
import { toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import type { AppCommits } from '#shared/model/apps/app.ts'
import { proxySettings } from '#shared/model/apps/proxy.ts'
import { proxyLabels } from '#shared/network/proxyService.ts'
import { operation, service } from '#testing/renderer/apiFixtures.ts'
import { accessibilityFindings, renderCluster, type FakeHandlers } from '#testing/renderer/renderCluster.tsx'
import { AppPage } from './AppPage.tsx'
import { AppsPage } from './AppsPage.tsx'

const at = '2026-01-01T10:00:00.000Z'
const app = (name: string, labels: Readonly<Record<string, string>> = {}) =>
  service({
    id: name,
    name,
    image: `${name}:1`,
    labels: {
      ...toAppRecordLabel({
        source: { url: `https://git.lab/${name}.git`, ref: 'main', path: '' },
        type: 'nodejs',
        port: 3000,
        versions: [{ image: `${name}:1`, commit: 'aaaaaaaaaaaa', at, subject: 'Print labels', by: 'mia' }],
      }),
      ...labels,
    },
  })
const commits = (name: string, overrides: Partial<AppCommits>): AppCommits => ({
  app: name,
  newest: 'a'.repeat(40),
  recent: [],
  readAt: at,
  problem: null,
  ...overrides,
})
const answers: FakeHandlers = {
  'apps.commits': () => [
    commits('returns', { newest: 'b'.repeat(40) }),
    commits('shop', { problem: 'git.lab does not answer.' }),
  ],
  'apps.builds': () => [],
  'metrics.watch': () => [],
}

it("shows each app's pending commits, certificate status and repository errors", async () => {
  const route = {
    'traefik.enable': 'true',
    'traefik.http.routers.shop.rule': 'Host(`shop.lab`)',
    'traefik.http.routers.shop.tls': 'true',
  }
  renderCluster(<AppsPage />, {
    answers: {
      ...answers,
      'apps.ask': () => {
        const renewsAt = new Date(Date.now() + 31.5 * 86_400_000).toISOString()
        const certificate = { issuer: 'Let’s Encrypt', staging: false, validTo: renewsAt, renewsAt }
        return { status: 'ok', text: 'Responds with 200', hint: '', record: null, certificate }
      },
    },
    snapshot: { services: [app('returns'), app('shop', route)] },
  })
  const table = within(screen.getByRole('grid', { name: 'Apps' }))
  expect(table.queryByText('Not checked yet')).toBeNull()
  expect(await table.findByText('New commit bbbbbbb')).toBeVisible()
  expect(await table.findByText('renews in 31 d')).toBeVisible()
  expect(table.getByText(/Not checked since/)).toBeVisible()
  const infrastructure = screen.getByRole('list', { name: 'App infrastructure' })
  expect(infrastructure).toHaveTextContent(/Commits could not be checked or deployed.*for shop/)
  expect(within(infrastructure).getByRole('button', { name: 'Set up Traefik…' })).toBeVisible()
  expect(await accessibilityFindings()).toEqual([])
})

it('offers to update the options of a Traefik set up by an older release', async () => {
  const settings = proxySettings.parse({ node: 'node1', email: 'ops@lab.example' })
  const args = ['--providers.swarm.refreshSeconds=5']
  const traefik = service({
    id: 'edge',
    name: 'traefik',
    image: 'traefik:v3.7.9',
    labels: proxyLabels(settings),
  })
  const page = renderCluster(<AppsPage />, {
    answers: {
      ...answers,
      'services.inspect': () => ({ Spec: { TaskTemplate: { ContainerSpec: { Args: args } } } }),
    },
    snapshot: { services: [app('shop'), traefik] },
  })
  await userEvent.click(await screen.findByRole('button', { name: 'Update options…' }))
  await waitFor(() =>
    expect(page.inputsOf('actions.preview')).toMatchObject([{ action: { kind: 'app.proxy', ...settings } }]),
  )
})

const returnsPage = (
  <Routes>
    <Route path="/apps/:app" element={<AppPage />} />
    <Route path="*" element={<Navigate to="/apps/returns" />} />
  </Routes>
)

it.each([
  ['list', <AppsPage key="list" />],
  ['page', returnsPage],
])('shows on the app %s that the commits could not be loaded', async (_, page) => {
  renderCluster(page, {
    answers: { ...answers, 'apps.commits': () => Promise.reject(new Error('The database is locked.')) },
    snapshot: { services: [app('returns')] },
  })
  expect(await screen.findByText('Commits unavailable')).toBeVisible()
})

it('does not count an app with an unreachable repository as up to date', async () => {
  const names = Array.from({ length: 12 }, (_, index) => `web${index}`)
  const all = [
    ...names.map((name) => commits(name, {})),
    commits('shop', { problem: 'No response.', readAt: null }),
  ]
  renderCluster(<AppsPage />, {
    answers: { ...answers, 'apps.commits': () => all },
    snapshot: { services: all.map((each) => app(each.app)) },
  })
  expect(await screen.findByText('Commits could not be checked or deployed')).toBeVisible()
  await userEvent.click(screen.getByRole('button', { name: /^Commits/ }))
  expect((await screen.findByText('Up to date')).closest('[role]')).toHaveTextContent('12')
})

it('shows that a previously deployed app was removed', async () => {
  const build = { id: 1, app: 'returns', commit: 'aaaaaaaaaaaa', subject: '', by: 'mia', at, seconds: 60 }
  const builds = [{ ...build, state: 'deployed' as const, detail: '', node: '', listensOn: null }]
  const record = { app: 'returns', engine: 'postgres', prefix: 'DATABASE', passwordAs: 'variable' }
  const database = service({ name: 'returns-db', labels: { 'swarmdeck.database': JSON.stringify(record) } })
  renderCluster(returnsPage, {
    answers: { ...answers, 'apps.builds': () => builds },
    snapshot: { services: [database] },
  })
  expect(await screen.findByText('returns was removed')).toBeVisible()
  expect(screen.getByRole('link', { name: 'returns-db' })).toBeVisible()
})

it('shows that auto-deploy skips the latest commit after switching to an older version', async () => {
  const newest = 'b'.repeat(40)
  const version = (image: string, commit: string) => ({ image, commit, at, subject: '', by: 'mia' })
  const record = toAppRecordLabel({
    source: { url: 'https://git.lab/returns.git', ref: 'main', path: '' },
    type: 'nodejs',
    port: 3000,
    versions: [version('returns:2', 'bbbbbbbbbbbb'), version('returns:1', 'aaaaaaaaaaaa')],
    autoDeploy: true,
    skipped: newest,
  })
  const withNewCommit = { ...answers, 'apps.commits': () => [commits('returns', { newest })] }
  renderCluster(returnsPage, {
    answers: withNewCommit,
    snapshot: { services: [app('returns', record)] },
  })
  expect(await screen.findByText('Skipping bbbbbbb')).toBeVisible()
  expect(screen.getByText(/will skip the latest commit and wait for the next one/)).toBeVisible()
})

it("shows the first build's progress before the app has a service", async () => {
  const page = renderCluster(returnsPage, { answers })
  page.emitOperation(
    operation({
      action: {
        kind: 'app.deploy',
        app: 'returns',
        source: { url: 'https://git.lab/returns.git', ref: '', path: '' },
        context: 'held',
        commit: 'a'.repeat(40),
        subject: '',
        type: 'nodejs',
        dockerfile: 'FROM node',
        keepsDockerfile: false,
        port: 3000,
        automatic: false,
      },
      title: 'Deploying returns',
      steps: [{ title: 'Build returns on node1', state: 'running', detail: '' }],
      log: [{ at, text: '[build 1/6] FROM node' }],
    }),
  )
  expect(await screen.findByRole('log', { name: 'Build log' })).toHaveTextContent('[build 1/6] FROM node')
  expect(screen.getByRole('list', { name: /Steps of/ })).toHaveTextContent('Build returns on node1')
})
