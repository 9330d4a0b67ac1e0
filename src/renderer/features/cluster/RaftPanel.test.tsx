import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { connection } from '#testing/renderer/apiFixtures.ts'
import { accessibilityFindings, renderCluster, type FakeHandlers } from '#testing/renderer/renderCluster.tsx'
import { details, operation, settings } from '#testing/renderer/clusterFixtures.ts'
import { preview } from '#testing/renderer/previewFixture.ts'
import { RaftPanel } from './RaftPanel.tsx'

const answers: FakeHandlers = {
  'actions.preview': () => preview({ title: 'Change settings of the swarm?', confirm: 'Change settings' }),
  'actions.run': () => operation({ action: { kind: 'swarm.rotateCa' } }),
}
const renderPanel = (extra: FakeHandlers = {}, overrides = {}) =>
  renderCluster(<RaftPanel connectionId="c1" details={details(overrides)} />, {
    answers: { ...answers, ...extra },
  })

async function edit(extra: FakeHandlers = {}, overrides = {}) {
  const view = renderPanel(extra, overrides)
  await userEvent.click(screen.getByRole('button', { name: 'Edit the settings…' }))
  const dialog = within(await screen.findByRole('dialog'))
  const type = async (name: RegExp, text: string) => {
    const field = dialog.getByRole('textbox', { name })
    await userEvent.clear(field)
    await userEvent.click(field)
    await userEvent.paste(text)
  }
  const confirm = () => dialog.getByRole('button', { name: 'Change settings' })
  return { drawn: view, dialog, type, confirm }
}

it('shows the settings with units and marks those that only swarm init can set', async () => {
  renderPanel(
    {},
    { settings: settings({ taskHistory: -1 }), defaultAddressPool: ['10.20.0.0/16'], dataPathPort: 0 },
  )
  const facts = screen.getAllByRole('definition').map((each) => each.textContent)
  expect(facts).toEqual([
    '10,000 entries',
    '0',
    '1 tick',
    '10 ticks',
    'all',
    '5 s',
    '10.20.0.0/16, /24 each set at swarm init',
    '4789/udp set at swarm init',
  ])
  expect(await accessibilityFindings()).toEqual([])
})

describe('editing the settings', () => {
  it('requires a change and sends the original values with it', async () => {
    const { drawn: view, type, confirm } = await edit()
    expect(confirm()).toBeDisabled()
    expect(await accessibilityFindings()).toEqual([])
    await type(/Stopped tasks to keep/, '2')
    await waitFor(() => expect(confirm()).toBeEnabled())
    await userEvent.click(confirm())
    await waitFor(() =>
      expect(view.inputsOf('actions.run')).toEqual([
        {
          connectionId: 'c1',
          action: { kind: 'swarm.settings', settings: settings({ taskHistory: 2 }), from: settings() },
        },
      ]),
    )
  })

  it('shows field errors for values that Docker would reject', async () => {
    const { drawn: view, dialog, type, confirm } = await edit()
    await type(/Node certificate lifetime/, '0.01')
    expect(await dialog.findByText('Enter at least one hour.')).toBeVisible()
    await type(/Snapshot interval/, '0')
    expect(await dialog.findByText('Enter at least 1.')).toBeVisible()
    expect(confirm()).toBeDisabled()
    expect(view.inputsOf('actions.preview')).toEqual([])
  })

  it('edits external CAs as a list', async () => {
    const { drawn: view, dialog, type, confirm } = await edit()
    await userEvent.click(dialog.getByRole('button', { name: 'Add an external CA' }))
    await type(/Address of CA 1/, 'http://ca.example.com')
    expect(await dialog.findByText('The URL of an external CA must start with https://.')).toBeVisible()
    await type(/Address of CA 1/, 'https://ca.example.com/sign')
    expect(await accessibilityFindings()).toEqual([])
    await waitFor(() => expect(confirm()).toBeEnabled())
    await userEvent.click(confirm())
    await waitFor(() =>
      expect(view.inputsOf('actions.run')).toMatchObject([
        { action: { settings: { externalCas: [{ url: 'https://ca.example.com/sign', caCert: '' }] } } },
      ]),
    )
  })

  it('does not revert a concurrent change if the settings reload while the form is invalid', async () => {
    const {
      drawn: view,
      dialog,
      type,
      confirm,
    } = await edit({
      'actions.run': () => Promise.reject(new AppError('engine.conflict', 'The settings have changed.')),
      'swarm.details': () => details({ settings: settings({ heartbeatSeconds: 9 }) }),
    })
    const save = async () => {
      await type(/Stopped tasks to keep/, '2')
      await waitFor(() => expect(confirm()).toBeEnabled())
      await userEvent.click(confirm())
    }
    await save()
    await dialog.findByText('The settings have changed.')
    await userEvent.clear(dialog.getByRole('textbox', { name: /Stopped tasks to keep/ }))
    await userEvent.click(dialog.getByRole('button', { name: 'Check again' }))
    await save()
    await waitFor(() => expect(view.inputsOf('actions.run')).toHaveLength(2))
    expect(view.inputsOf('actions.run')[1]).toMatchObject({
      action: { settings: settings({ taskHistory: 2 }), from: settings() },
    })
  })

  it('reapplies the edits to the latest settings after a conflict', async () => {
    let conflictsLeft = 1
    const latest = settings({ heartbeatSeconds: 9 })
    const {
      drawn: view,
      dialog,
      type,
      confirm,
    } = await edit({
      'actions.run': () =>
        conflictsLeft-- > 0
          ? Promise.reject(new AppError('engine.conflict', 'The heartbeat is 9 s by now.'))
          : operation(),
      'swarm.details': () => details({ settings: latest }),
    })
    await type(/Stopped tasks to keep/, '2')
    await waitFor(() => expect(confirm()).toBeEnabled())
    await userEvent.click(confirm())
    expect(await dialog.findByText('The heartbeat is 9 s by now.')).toBeVisible()
    await userEvent.click(dialog.getByRole('button', { name: 'Check again' }))
    await waitFor(() =>
      expect(dialog.getByRole('textbox', { name: /Dispatcher heartbeat/ })).toHaveValue('9 s'),
    )
    await waitFor(() => expect(confirm()).toBeEnabled())
    await userEvent.click(confirm())
    await waitFor(() => expect(view.inputsOf('actions.run')).toHaveLength(2))
    expect(view.inputsOf('actions.run')[1]).toEqual({
      connectionId: 'c1',
      action: { kind: 'swarm.settings', settings: { ...latest, taskHistory: 2 }, from: latest },
    })
  })
})

it('disables editing with a reason on a read-only connection', async () => {
  renderCluster(<RaftPanel connectionId="c1" details={details()} />, {
    snapshot: { connection: connection({ readOnly: true }) },
  })
  const button = screen.getByRole('button', { name: 'Edit the settings…' })
  expect(button).toHaveAccessibleDescription('This connection is read-only')
  await userEvent.click(button)
  expect(screen.queryByRole('dialog')).toBeNull()
})
