import { act, fireEvent, screen, waitFor } from '@testing-library/react'
import { Navigate, Route, Routes } from 'react-router'
import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { UNCHECKED_FIRST_VISIT, type TemplateEntry } from '#shared/model/apps/template.ts'
import { connection } from '#testing/renderer/apiFixtures.ts'
import { fakeDrafts } from '#testing/renderer/fakeDrafts.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { NewAppPage } from '../apps/new/NewAppPage.tsx'
import { DeployPage } from './DeployPage.tsx'

const type = (value: string) =>
  fireEvent.change(screen.getByLabelText('Search or paste'), { target: { value } })
const noCompose = (choices: string[]) =>
  new AppError('input.invalid', 'No Compose file.', { details: { choices } })
const pressEnter = () => fireEvent.keyDown(screen.getByLabelText('Search or paste'), { key: 'Enter' })

it('limits the cards of a large catalog, but searches all of it, without sending the text anywhere', async () => {
  const templates = Array.from({ length: 500 }, (_, index): TemplateEntry => ({
    catalogue: '/acme/catalog',
    id: `app${index}`,
    name: `App ${index}`,
    sentence: '',
    category: 'Tools',
    version: '',
    memory: '',
    site: null,
    place: null,
    fields: [],
    firstVisit: UNCHECKED_FIRST_VISIT,
    creates: null,
  }))
  const view = renderCluster(<DeployPage />, {
    answers: { 'templates.list': () => ({ templates, catalogues: [] }) },
  })
  await screen.findByText('Show all 500 templates')
  expect(screen.queryByText('App 499')).toBeNull()
  for (const text of ['https://git.test/a/app499.git', 'registry.test/app499:1', 'app499']) type(text)
  expect(await screen.findByText('App 499')).toBeVisible()
  expect(JSON.stringify(view.calls)).not.toContain('app499')
})

it('can bring back the draft that a pasted image replaced', async () => {
  const drafts = fakeDrafts()
  const key = { connectionId: 'c1', form: 'service', subject: '' } as const
  drafts.set(key, { name: 'mine' })
  renderCluster(<DeployPage />, { answers: drafts.answers })
  type('registry.test:5000/acme/api:2')
  pressEnter()
  await waitFor(() => expect(drafts.get(key)).toMatchObject({ name: 'api' }))
  fireEvent.click(await screen.findByText('Undo'))
  await waitFor(() => expect(drafts.get(key)).toEqual({ name: 'mine' }))
})

it('offers only stacks to a token that is limited to stacks', () => {
  renderCluster(<DeployPage />, { snapshot: { connection: connection({ stacks: ['shop'] }) } })
  expect(screen.getByRole('button', { name: /^Image/ })).toHaveAccessibleDescription(/token/)
  type('https://git.test/acme/shop.git')
  pressEnter()
  expect(screen.getByLabelText('Repository')).toHaveValue('https://git.test/acme/shop.git')
})

it('offers a path on the host only to an admin', async () => {
  const getPopup = () => screen.getByRole('button', { name: /^Folder/ }).getAttribute('aria-haspopup')
  const { unmount } = renderCluster(<DeployPage />)
  expect(getPopup()).toBe('menu')
  unmount()
  const secrets = { persistent: true, reason: '' }
  const info = {
    version: '1',
    host: 'browser',
    platform: 'linux',
    user: 'mia',
    role: 'operator',
    since: '2026-01-01T10:00:00.000Z',
    dataDir: '',
    secrets,
  }
  renderCluster(<DeployPage />, { answers: { 'app.info': () => info } })
  await waitFor(() => expect(getPopup()).toBeNull())
})

it('takes a repository back from the app form without putting it in a URL', async () => {
  const isStack = new AppError('input.invalid', 'This is a stack.', { details: { compose: 'compose.yml' } })
  renderCluster(
    <Routes>
      <Route path="/c/c1/apps/+new" element={<NewAppPage />} />
      <Route path="*" element={<DeployPage />} />
    </Routes>,
    {
      answers: {
        'apps.look': () => Promise.reject(isStack),
        'stacks.readGit': () => Promise.reject(noCompose([])),
      },
    },
  )
  type('https://t0ken@git.test/acme/shop.git')
  pressEnter()
  const link = await screen.findByRole('link', { name: 'Deploy the project instead' }, { timeout: 5000 })
  expect(link.getAttribute('href')).not.toContain('t0ken')
  fireEvent.click(link)
  await screen.findByRole('form', { name: 'Git repository' })
  expect(screen.getByLabelText('Repository')).toHaveValue('https://t0ken@git.test/acme/shop.git')
})

it.each([
  ['/srv/shop', [], null, true],
  ['https://git.test/shop.git', [], null, true],
  ['/srv/shop', ['a.yml', 'b.yml'], null, false],
  ['https://git.test/shop.git', ['deploy/a.yml'], null, false],
  ['https://git.test/shop.git', [], ['shop'], false],
])(
  'decides whether %s with the Compose files %j is an app for the scope %j',
  async (url, files, stacks, isApp) => {
    const read = () => Promise.reject(noCompose(files))
    renderCluster(
      <Routes>
        <Route path="/c/c1/apps/+new" element={<NewAppPage />} />
        <Route path="*" element={<DeployPage />} />
      </Routes>,
      {
        snapshot: { connection: connection(stacks ? { stacks } : {}) },
        answers: { 'stacks.readFolder': read, 'stacks.readGit': read },
      },
    )
    // The token's scope loads after the first render.
    await act(() => new Promise((resolve) => setTimeout(resolve)))
    type(url)
    pressEnter()
    await screen.findByText(isApp ? 'New app' : /No Compose file/)
    if (isApp)
      await waitFor(() => expect(screen.getByRole('textbox', { name: 'Repository' })).toHaveValue(url))
  },
)

it('does not clone the repository of a link until the user asks', async () => {
  const view = renderCluster(
    <Routes>
      <Route path="/c/c1/deploy" element={<DeployPage />} />
      <Route path="*" element={<Navigate to="/c/c1/deploy?url=https://git.test/shop.git" />} />
    </Routes>,
  )
  await screen.findByText('Read repository')
  expect(view.inputsOf('stacks.readGit')).toEqual([])
})

it('refuses an oversized paste before it enters the field', () => {
  renderCluster(<DeployPage />)
  const field = screen.getByLabelText('Search or paste')
  const isInserted = fireEvent.paste(field, { clipboardData: { getData: () => 'x'.repeat(1_000_001) } })
  expect(isInserted).toBe(false)
  expect(field).toHaveValue('')
  expect(screen.getByText(/too long/)).toBeVisible()
})
