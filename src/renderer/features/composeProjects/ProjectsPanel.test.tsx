import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { describe, expect, it } from 'vitest'
import type { ComposeProject } from '#shared/contract/standalone.ts'
import { AppError } from '#shared/errors.ts'
import { connection } from '#testing/renderer/apiFixtures.ts'
import { accessibilityFindings, renderCluster, type FakeHandlers } from '#testing/renderer/renderCluster.tsx'
import { operation } from '#testing/renderer/clusterFixtures.ts'
import { preview } from '#testing/renderer/previewFixture.ts'
import { ProjectsPanel } from './ProjectsPanel.tsx'

const shop: ComposeProject = {
  name: 'shop',
  folder: '/root/.local/share/swarmdeck/projects/shop',
  files: ['compose.yaml'],
  running: 1,
  containers: [
    {
      id: 'a',
      name: 'shop-web-1',
      service: 'web',
      image: 'nginx:1.27',
      state: 'running',
      status: 'Up 2 hours (unhealthy)',
      health: 'unhealthy',
      exitCode: null,
      ports: ['0.0.0.0:8080->80/tcp', '443/tcp'],
      createdAt: '2026-01-01T08:00:00.000Z',
    },
    {
      id: 'b',
      name: 'shop-migrate-1',
      service: 'migrate',
      image: 'shop:1',
      state: 'exited',
      status: 'Exited (3) 2 hours ago',
      health: null,
      exitCode: 3,
      ports: [],
      createdAt: '2026-01-01T08:00:00.000Z',
    },
  ],
}

function show(answers: FakeHandlers = {}, readOnly = false) {
  const saved = connection({ readOnly })
  return renderCluster(<ProjectsPanel connection={saved} />, {
    answers: {
      'standalone.compose': () => ({ command: 'docker compose', version: '2.40.3' }),
      'standalone.projects': () => [shop],
      ...answers,
    },
    snapshot: {
      connection: saved,
      synced: false,
      problem: new AppError('swarm.none', 'This server is not in a swarm.').toData(),
    },
  })
}

describe('projects', () => {
  it('show each container with its Docker status', async () => {
    show()
    const table = await screen.findByRole('table', { name: 'Containers of shop' })
    const rows = within(table).getAllByRole('row').slice(1)
    expect(rows.map((row) => row.textContent)).toEqual([
      'Up 2 hours (unhealthy)webshop-web-1nginx:1.270.0.0.0:8080->80/tcp',
      'Exited (3) 2 hours agomigrateshop-migrate-1shop:1–',
    ])
    expect(screen.getByText('1 of 2 running')).toBeVisible()
    expect(await screen.findByText('1 · docker compose 2.40.3')).toBeVisible()
    expect(await accessibilityFindings()).toEqual([])
  })

  it('cannot be started without Compose, and a hint explains what to do', async () => {
    show({
      'standalone.compose': () =>
        Promise.reject(new AppError('standalone.noCompose', 'There is no Compose on root@h.')),
    })
    expect(await screen.findByText('There is no Compose on root@h.')).toBeVisible()
    expect(screen.getByText(/Install Compose on the host/)).toBeVisible()
    expect(screen.getByRole('button', { name: 'Start a project…' })).toHaveAccessibleDescription(
      'Compose is not installed on this host',
    )
  })

  it('cannot be changed on a read-only connection', async () => {
    show({}, true)
    for (const name of ['Start a project…', 'Update shop…', 'Take shop down…'])
      expect(await screen.findByRole('button', { name })).toHaveAccessibleDescription(
        'This connection is read-only',
      )
  })

  it('show live Compose output', async () => {
    const view = show()
    await screen.findByRole('table', { name: 'Containers of shop' })
    view.emitOperation(
      operation({
        title: 'Starting shop',
        target: { kind: 'project', id: null, name: 'shop' },
        ending: 'stop',
        detail: 'Container shop-web-1 Starting',
        log: [{ at: '2026-01-01T10:00:00.000Z', text: 'Container shop-web-1 Starting' }],
      }),
    )
    expect(await screen.findByLabelText('Output')).toHaveTextContent('Container shop-web-1 Starting')
    expect(screen.getByRole('button', { name: 'Stop' })).toBeVisible()
  })

  it('can be stopped after an earlier operation was stopped', async () => {
    const target = { kind: 'project', id: null, name: 'shop' } as const
    const first = operation({ id: 'first', target, ending: 'stop' })
    const view = show({ 'actions.detach': () => first })
    await screen.findByRole('table', { name: 'Containers of shop' })
    view.emitOperation(first)
    await userEvent.click(await screen.findByRole('button', { name: 'Stop' }))
    expect(screen.getByRole('button', { name: 'Stopping' })).toBeDisabled()
    view.emitOperation({ ...first, state: 'stopped' })
    view.emitOperation({ ...first, id: 'second', startedAt: '2030-01-01T00:00:00.000Z' })
    expect(await screen.findByRole('button', { name: 'Stop' })).toBeEnabled()
  })
})

describe('starting a project', () => {
  it('uploads the entered file, shows a preview and starts the project', async () => {
    const view = show({
      'standalone.hold': () => ({ id: 'held-1', files: 1, bytes: 20 }),
      'standalone.unset': () => [],
      'actions.preview': () => preview({ title: 'Start new?', confirm: 'Start new' }),
      'actions.run': () => operation({ target: { kind: 'project', id: null, name: 'new' } }),
    })
    await userEvent.click(await screen.findByRole('button', { name: 'Start a project…' }))
    const next = await screen.findByRole('button', { name: 'Preview' })
    expect(next).toBeDisabled()
    await userEvent.type(screen.getByLabelText('Project name'), 'a b')
    expect(screen.getByText(/Use only letters, digits/)).toBeVisible()
    await userEvent.clear(screen.getByLabelText('Project name'))
    await userEvent.type(screen.getByLabelText('Project name'), 'new')
    await userEvent.click(screen.getByLabelText('compose.yaml'))
    await userEvent.paste('services: {}')
    await userEvent.click(next)
    await userEvent.click(await screen.findByRole('button', { name: 'Start new' }))
    await waitFor(() =>
      expect(view.inputsOf('actions.run')).toEqual([
        { connectionId: 'c1', action: { kind: 'compose.up', project: 'new', held: 'held-1' } },
      ]),
    )
    expect(view.inputsOf('standalone.hold')).toEqual([
      {
        source: {
          files: [{ path: 'compose.yaml', text: 'services: {}', encoding: 'utf8' }],
          compose: ['compose.yaml'],
          env: {},
          profiles: [],
        },
      },
    ])
  })

  it('asks for the variables that have no value, and sends them with the files', async () => {
    const view = show({
      'standalone.hold': () => ({ id: 'held-1', files: 1, bytes: 20 }),
      'standalone.unset': () => ['REDIS_PASSWORD'],
      'actions.preview': () => preview({ title: 'Update shop?', confirm: 'Update shop' }),
    })
    await userEvent.click(await screen.findByRole('button', { name: 'Update shop…' }))
    await userEvent.click(await screen.findByLabelText('compose.yaml'))
    await userEvent.paste('services: {}')
    await userEvent.click(screen.getByRole('button', { name: 'Preview' }))
    const field = await screen.findByLabelText('REDIS_PASSWORD')
    expect(field).toHaveAttribute('type', 'password')
    expect(await accessibilityFindings()).toEqual([])
    await userEvent.type(field, 'hunter22')
    await userEvent.click(screen.getByRole('button', { name: 'Preview' }))
    expect(await screen.findByRole('button', { name: 'Update shop' })).toBeVisible()
    expect(view.inputsOf('standalone.unset')).toEqual([
      { connectionId: 'c1', project: 'shop', held: 'held-1' },
    ])
    expect(view.inputsOf('standalone.hold').at(-1)).toMatchObject({
      source: { env: { REDIS_PASSWORD: 'hunter22' } },
    })
  })

  it('shows a folder error and keeps the input', async () => {
    show({
      'stacks.readFolder': () => Promise.reject(new AppError('input.invalid', 'There is no /nowhere here.')),
    })
    await userEvent.click(await screen.findByRole('button', { name: 'Start a project…' }))
    await userEvent.type(await screen.findByLabelText('Project name'), 'new')
    await userEvent.click(screen.getByRole('radio', { name: 'Folder' }))
    await userEvent.type(screen.getByRole('textbox', { name: 'Folder' }), '/nowhere')
    await userEvent.click(screen.getByRole('button', { name: 'Preview' }))
    expect(await screen.findByText('There is no /nowhere here.')).toBeVisible()
    expect(screen.getByRole('textbox', { name: 'Folder' })).toHaveValue('/nowhere')
  })
})
