import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { AppPlan } from '#shared/model/apps/app.ts'
import { sampleMetrics } from '#testing/shared/metricsSamples.ts'
import type { Operation } from '#shared/state/operation.ts'
import { sampleOperation } from '#testing/shared/samples.ts'
import { accessibilityFindings, renderCluster, type FakeHandlers } from '#testing/renderer/renderCluster.tsx'
import { fakeDrafts } from '#testing/renderer/fakeDrafts.ts'
import { NewAppPage } from './NewAppPage.tsx'

const plan: AppPlan = {
  type: 'nodejs',
  title: 'Nuxt',
  version: '24',
  port: 3000,
  build: 'npm run build',
  start: 'node server.js',
  takes: ['version', 'build', 'start'],
  dockerfile: 'FROM node:24\n',
  because: 'package.json',
  variables: [
    { name: 'PUBLIC_URL', value: 'http://localhost' },
    { name: 'API_KEY', value: '' },
  ],
}
const commit = { commit: 'a'.repeat(40), subject: 'Print labels', by: 'mia', at: '2026-01-01T10:00:00Z' }
const found = { ...commit, plan, context: 'held', files: 3, bytes: 2048 }
const preview = {
  title: 'Create returns?',
  intro: '',
  consequences: [{ tone: 'busy', text: 'node1 builds the image.', detail: '' }],
  commands: ['docker service create returns'],
  confirm: 'Create returns',
  destructive: false,
  typedName: null,
  note: null,
  asOf: '2026-01-01T10:00:00.000Z',
}
const accepted = ({ action }: { readonly action: Operation['action'] }) =>
  sampleOperation({ action, title: 'Deploying returns' })
const renderPage = (answers: FakeHandlers = {}) =>
  renderCluster(<NewAppPage />, {
    answers: {
      'apps.look': () => found,
      'apps.refs': () => ({ head: 'main', branches: ['main', 'next'], tags: [] }),
      'apps.plan': ({ port = 3000 }: { port?: number }) => ({
        ...plan,
        port,
        dockerfile: `EXPOSE ${port}\n`,
      }),
      'secrets.list': () => [],
      'configs.list': () => [],
      'registries.list': () => [],
      'actions.preview': () => preview,
      'actions.run': accepted,
      ...answers,
    },
  })

const field = (name: string) => screen.getByRole('textbox', { name })
const enterRepository = async () => {
  await userEvent.click(field('Repository'))
  await userEvent.paste('https://git.lab/shop/returns.git')
}

it('prefills the form from the repository, reports missing values and creates a secret with the app', async () => {
  const page = renderPage()
  await enterRepository()
  expect(await screen.findByText('Print labels', { exact: false })).toBeVisible()
  expect(field('Name')).toHaveValue('returns')
  const create = () => screen.getByRole('button', { name: 'Create returns' })
  expect(create()).toHaveAccessibleDescription('API_KEY has no value')

  await userEvent.click(screen.getByRole('button', { name: 'API_KEY is a value' }))
  await userEvent.click(await screen.findByRole('menuitem', { name: 'New secret' }))
  await userEvent.type(screen.getByLabelText('Value of API_KEY'), 's3cret')
  expect(await accessibilityFindings()).toEqual([])
  await waitFor(() => expect(create()).not.toHaveAttribute('aria-disabled'))
  await userEvent.click(create())
  await waitFor(() => expect(page.path()).toBe('/c/c1/apps/returns'))
  expect(page.inputsOf('actions.run')).toMatchObject([
    { action: { kind: 'secret.create', name: 'returns_api_key', data: { text: 's3cret' } } },
    {
      action: {
        kind: 'app.deploy',
        app: 'returns',
        context: 'held',
        port: 3000,
        env: { PUBLIC_URL: 'http://localhost', API_KEY_FILE: '/run/secrets/returns_api_key' },
        secrets: ['returns_api_key'],
      },
    },
  ])
  expect(page.dumpCache()).not.toContain('s3cret')
})

it('restores a draft, and keeps it under the app’s name until the first deploy succeeds', async () => {
  const drafts = fakeDrafts()
  const key = { connectionId: 'c1', form: 'app', subject: '' } as const
  const answers = { ...drafts.answers, 'apps.look': () => ({ ...found, plan: { ...plan, variables: [] } }) }
  const first = renderPage(answers)
  await enterRepository()
  await userEvent.type(await screen.findByRole('textbox', { name: 'Name' }), '2')
  await waitFor(() => expect(drafts.get(key)).toMatchObject({ edits: { name: 'returns2' } }))
  first.unmount()

  const page = renderPage(answers)
  expect(await screen.findByText('Your draft was restored.')).toBeVisible()
  const create = () => screen.getByRole('button', { name: 'Create returns2' })
  await waitFor(() => expect(create()).not.toHaveAttribute('aria-disabled'))
  await userEvent.click(create())
  await waitFor(() => expect(drafts.get(key)).toBeNull())
  expect(page.inputsOf('drafts.save').at(-1)).toMatchObject({
    subject: 'returns2',
    operation: sampleOperation().id,
  })
})

it('keeps manual edits when switching branches', async () => {
  const page = renderPage()
  await enterRepository()
  const port = await screen.findByRole('textbox', { name: 'Port' })
  await userEvent.clear(port)
  await userEvent.type(port, '8080')
  await userEvent.click(screen.getByRole('combobox', { name: 'Branch or tag' }))
  await userEvent.click(await screen.findByRole('option', { name: 'next' }))
  await waitFor(() => expect(page.inputsOf('apps.look')).toHaveLength(2))
  expect(page.inputsOf('apps.look').at(-1)).toMatchObject({ ref: 'next' })
  await waitFor(() => expect(screen.getByLabelText('Dockerfile')).toHaveTextContent('EXPOSE 8080'))
  expect(port).toHaveValue('8080')
})

it("asks for a private repository's credentials, then reads it", async () => {
  let isKnown = false
  const page = renderPage({
    'apps.look': () => {
      if (isKnown) return found
      throw new AppError('git.loginNeeded', 'The repository is private or does not exist.', { field: 'url' })
    },
    'apps.saveLogin': () => {
      isKnown = true
      return { server: 'https://git.lab', persistent: true }
    },
  })
  await enterRepository()
  const login = await screen.findByRole('form', { name: 'Credentials for git.lab' })
  await userEvent.type(within(login).getByLabelText('Username for git.lab'), 'mia')
  await userEvent.type(within(login).getByLabelText('Access token'), 'token')
  await userEvent.click(within(login).getByRole('button', { name: 'Save and retry' }))
  expect(await screen.findByRole('button', { name: 'Create returns' })).toBeVisible()
  expect(page.dumpCache()).not.toContain('token"')
})

it('saves the Dockerfile to a branch that has none, not to a tag', async () => {
  const page = renderPage({
    'apps.look': () => ({ ...found, plan: { ...plan, variables: [] } }),
    'apps.refs': () => ({ head: 'main', branches: ['main'], tags: ['v1'] }),
  })
  await enterRepository()
  const save = () => screen.getByRole('switch', { name: 'Save Dockerfile to the repository' })
  await waitFor(() => expect(save()).toBeVisible())
  await userEvent.click(save())
  await waitFor(() =>
    expect(page.inputsOf('actions.preview').at(-1)).toMatchObject({ action: { saveDockerfile: true } }),
  )
  await userEvent.type(screen.getByRole('combobox', { name: 'Branch or tag' }), 'v1')
  await waitFor(() => expect(save()).toHaveAccessibleDescription('v1 is not a branch'))
})

it('offers the stages of a Dockerfile, and gives an app with SQLite one replica and a volume', async () => {
  const dockerfile = 'FROM x AS production\nFROM production AS dev\n'
  const data = { because: 'SQLite', paths: ['/data'] }
  const page = renderPage({
    'apps.look': () => ({ ...found, plan: { ...plan, type: 'dockerfile', dockerfile, data, variables: [] } }),
  })
  await enterRepository()
  const stage = await screen.findByRole('combobox', { name: 'Stage' })
  expect(stage).toHaveValue('production')
  expect(field('Replicas')).toHaveValue('1')
  expect(field('Path of volume 1')).toHaveValue('/data')
  await userEvent.click(stage)
  await userEvent.click(await screen.findByRole('option', { name: 'dev (last)' }))
  await waitFor(() =>
    expect(page.inputsOf('actions.preview').at(-1)).toMatchObject({
      action: { target: '', volumes: [{ name: 'returns-data', path: '/data' }] },
    }),
  )
})

it('warns about unreachable nodes that will not run the app', async () => {
  const error = new AppError('ssh.hostKeyUnknown', 'The key of 10.0.0.2 is not known.').toData()
  const metrics = sampleMetrics({ missing: [{ nodeId: 'n2', error }] })
  renderPage({ 'metrics.watch': () => [metrics] })
  await enterRepository()
  expect(await screen.findByText(/is not connected to node2/)).toBeVisible()
  expect(screen.getByRole('button', { name: 'Connect 1 node…' })).toBeVisible()
})

it('links to the stack editor if the folder contains a Compose file', async () => {
  renderPage({
    'apps.look': () => {
      throw new AppError('input.invalid', 'Several services.', { details: { compose: 'compose.yaml' } })
    },
  })
  await enterRepository()
  expect(await screen.findByRole('link', { name: 'Deploy the project instead' })).toHaveAttribute(
    'href',
    '/c/c1/deploy?app=',
  )
})

it('moves a password from the URL to the saved credentials', async () => {
  const page = renderPage({
    'apps.saveLogin': () => ({ server: 'https://git.lab', persistent: true }),
    'apps.logins': () => [],
  })
  await userEvent.click(field('Repository'))
  await userEvent.paste('https://mia:s%2Fcret@git.lab/shop/returns.git')
  await userEvent.click(await screen.findByRole('button', { name: 'Save as credentials' }))
  expect(await screen.findByText('Print labels', { exact: false })).toBeVisible()
  expect(page.inputsOf('apps.saveLogin')).toMatchObject([{ username: 'mia', token: 's/cret' }])
  expect(page.inputsOf('apps.look')).toMatchObject([{ url: 'https://git.lab/shop/returns.git' }])
})
