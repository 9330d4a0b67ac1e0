import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import { versionOf } from '#shared/swarm/secretAndConfigVersions.ts'
import { accessibilityFindings, renderCluster, type FakeHandlers } from '#testing/renderer/renderCluster.tsx'
import { operation } from '#testing/renderer/clusterFixtures.ts'
import { preview } from '#testing/renderer/previewFixture.ts'
import { ConfigContent } from './ConfigContent.tsx'
import { ObjectVersions } from './SecretOrConfigPage.tsx'
import { openCreate, openRenew, openRotate } from './openDialogs.tsx'

const secret = (name: string, ...services: string[]): SwarmObject => ({
  kind: 'secret',
  id: `id-${name}`,
  name,
  ...versionOf(name),
  labels: {},
  stack: null,
  driver: null,
  templating: null,
  bytes: null,
  users: services.map((service) => ({
    serviceId: service,
    service,
    stack: null,
    target: 'pw',
    uid: '0',
    gid: '0',
    mode: 0o444,
    paused: false,
  })),
  rollbacks: [],
  createdAt: '2026-01-01T08:00:00.000Z',
  updatedAt: '2026-01-01T08:00:00.000Z',
})
const versions = (...all: readonly SwarmObject[]) => {
  const [object = secret('db')] = all
  return <ObjectVersions connectionId="c1" row={{ object, versions: all }} />
}
const responses: FakeHandlers = {
  'actions.preview': () => preview({ title: 'Switch every service to db_v2?', confirm: 'Continue' }),
  'actions.run': () => operation(),
}

describe('the list of versions', () => {
  it('warns if services use different versions, and offers to move them all to one version', async () => {
    const view = renderCluster(versions(secret('db_v2', 'web'), secret('db', 'api')), { answers: responses })
    expect(screen.getByText('Services use 2 different versions.')).toBeVisible()
    expect(await accessibilityFindings()).toEqual([])
    await userEvent.click(screen.getByRole('button', { name: 'Switch every service to db_v2…' }))
    await userEvent.click(await screen.findByRole('button', { name: 'Continue' }))
    await waitFor(() =>
      expect(view.inputsOf('actions.run')).toEqual([
        {
          connectionId: 'c1',
          action: {
            kind: 'secret.rotate',
            changePassword: true,
            secret: 'db_v2',
            data: { from: 'version', name: 'db_v2' },
            keep: 1,
          },
        },
      ]),
    )
  })

  it('shows the progress of a running rotation instead of the warning', async () => {
    renderCluster(versions(secret('db_v2', 'web'), secret('db', 'api'))).emitOperation({
      ...operation(),
      state: 'running',
      action: {
        kind: 'secret.rotate',
        changePassword: true,
        secret: 'db',
        data: { from: 'hidden' },
        keep: 1,
      },
      target: { kind: 'secret', id: 'id-db_v2', name: 'db_v2' },
      steps: [{ title: 'Update api', state: 'running', detail: '' }],
    })
    expect(await screen.findByText('Update api')).toBeVisible()
    expect(screen.queryByText(/interrupted/)).toBeNull()
  })

  it('offers only older versions if every service uses the newest', () => {
    renderCluster(versions(secret('db_v2', 'web'), secret('db')), { answers: responses })
    expect(screen.queryByText(/different versions/)).toBeNull()
    expect(screen.getAllByRole('button').map((each) => each.getAttribute('aria-label'))).toEqual([
      'Switch every service to db…',
    ])
  })
})

describe('a new secret', () => {
  const open = async () => {
    const view = renderCluster(versions(secret('db')), { answers: responses })
    openCreate('c1', 'secret')
    const dialog = within(await screen.findByRole('dialog'))
    await userEvent.type(dialog.getByRole('textbox', { name: 'Name' }), 'fresh')
    return { drawn: view, dialog }
  }

  it('can be stored by a plugin, in which case no value is sent', async () => {
    const { drawn: view, dialog } = await open()
    await userEvent.click(dialog.getByRole('radio', { name: 'Plugin' }))
    await userEvent.type(dialog.getByRole('textbox', { name: 'Secret driver' }), 'vault:latest')
    await userEvent.click(await dialog.findByRole('button', { name: 'Continue' }))
    await waitFor(() =>
      expect(view.inputsOf('actions.run')).toMatchObject([
        {
          action: { kind: 'secret.create', name: 'fresh', data: { from: 'hidden' }, driver: 'vault:latest' },
        },
      ]),
    )
  })

  it('does not leave its value in the page’s cache', async () => {
    const { drawn: view, dialog } = await open()
    await userEvent.type(dialog.getByRole('textbox', { name: 'Value' }), 'correct-horse')
    await userEvent.click(await dialog.findByRole('button', { name: 'Continue' }))
    await waitFor(() => expect(view.inputsOf('actions.run')).toHaveLength(1))
    expect(view.dumpCache()).not.toContain('correct-horse')
  })
})

it('asks for the key if the new value is a certificate, and checks each key', async () => {
  const view = renderCluster(versions(secret('crt', 'proxy')), {
    answers: {
      ...responses,
      'actions.preview': (input) => {
        if (JSON.stringify(input).includes('right-key')) return preview({ confirm: 'Renew' })
        throw new AppError('input.invalid', 'No match.', { field: 'key', hint: 'Add its key.' })
      },
    },
  })
  openRotate('c1', secret('crt', 'proxy'), [])
  const dialog = within(await screen.findByRole('dialog'))
  expect(dialog.queryByRole('textbox', { name: 'Private key' })).toBeNull()
  await userEvent.click(dialog.getByRole('textbox', { name: 'Value' }))
  await userEvent.paste('-----BEGIN CERTIFICATE-----')
  const key = dialog.getByRole('textbox', { name: 'Private key' })
  await waitFor(() => expect(key).toHaveAccessibleDescription(/No match\. Add its key\./))
  expect(dialog.getAllByText(/No match/)).toHaveLength(1)
  expect(await accessibilityFindings()).toEqual([])
  await userEvent.type(key, 'right-key')
  await userEvent.click(await dialog.findByRole('button', { name: 'Renew' }))
  await waitFor(() => expect(view.inputsOf('actions.run')).toMatchObject([{ action: { key: 'right-key' } }]))
  expect(view.dumpCache()).not.toContain('right-key')
})

it('says why a served certificate cannot be renewed', async () => {
  const findCertificate = () => {
    throw new AppError('engine.notFound', 'No secret holds it.')
  }
  renderCluster(versions(secret('crt')), { answers: { 'secrets.findCertificate': findCertificate } })
  openRenew({ connectionId: 'c1', service: 'proxy', fingerprint: 'AB' })
  expect(await screen.findByRole('alert')).toHaveTextContent('No secret holds it.')
  await userEvent.click(screen.getByRole('button', { name: 'Close' }))
  await waitFor(() => expect(screen.queryByRole('dialog')).toBeNull())
})

it('copies all of a config that is too large to show in full', async () => {
  const user = userEvent.setup()
  renderCluster(<ConfigContent connectionId="c1" config={{ ...secret('site'), kind: 'config' }} />, {
    answers: { 'configs.read': () => ({ name: 'site', base64: btoa('x'.repeat(250_000)) }) },
  })
  await user.click(await screen.findByRole('button', { name: 'Copy content' }))
  expect(await navigator.clipboard.readText()).toHaveLength(250_000)
})
