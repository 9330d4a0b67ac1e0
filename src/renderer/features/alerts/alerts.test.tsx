// Tests alert rules and notification channels.
import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import type { Alert, AlertChannel, AlertRule } from '#shared/state/alert.ts'
import { connection } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { AlertsPage } from './AlertsPage.tsx'

const alert: Alert = {
  id: 7,
  connectionId: 'c1',
  ruleId: 'node',
  key: 'node n3 nodeDown',
  ruleName: 'Node down',
  severity: 'critical',
  text: 'node3 is down',
  because: null,
  remedy: null,
  link: null,
  since: '2026-01-01T10:00:00.000Z',
  endedAt: null,
  mutedUntil: null,
}
const channel: AlertChannel = {
  id: 'ops',
  name: '#ops',
  kind: 'webhook',
  target: 'chat.example',
  quiet: null,
  page: '',
  usable: true,
}
const press = (name: string) => userEvent.click(screen.getByRole('button', { name }))

it('names the other process that evaluates the alerts', async () => {
  renderCluster(<AlertsPage />, {
    answers: {
      'alerts.rules': () => ({ rules: [], channels: [] }),
      'alerts.watch': () => [[]],
      'app.background': () => ({ by: 'desktop', here: false, alwaysOn: null }),
    },
  })
  expect(await screen.findByText('Monitored by the desktop app on this computer')).toBeVisible()
})

it('gives a channel quiet hours', async () => {
  const view = renderCluster(<AlertsPage />, {
    answers: { 'alerts.rules': () => ({ rules: [], channels: [channel] }), 'alerts.watch': () => [[]] },
  })
  await userEvent.click(await screen.findByRole('button', { name: 'Quiet hours for #ops' }))
  await userEvent.click(await screen.findByRole('switch', { name: 'Use daily quiet hours' }))
  await press('Save')
  await waitFor(() =>
    expect(view.inputsOf('alerts.setQuietHours')).toEqual([
      {
        id: 'ops',
        quiet: {
          from: '22:00',
          to: '07:00',
          timeZone: Intl.DateTimeFormat().resolvedOptions().timeZone,
          exceptCritical: true,
        },
      },
    ]),
  )
})

it('lets the user re-enter a lost webhook address, and keeps the rules of the channel', async () => {
  const rule: AlertRule = {
    id: 'node',
    name: 'Node down',
    on: true,
    when: { kind: 'away' },
    minutes: 0,
    only: [],
    channels: ['ops'],
    remindHours: 0,
  }
  const view = renderCluster(<AlertsPage />, {
    answers: {
      'alerts.rules': () => ({
        rules: [rule, { ...rule, id: 'disk', name: 'Disk filling', channels: [] }],
        channels: [{ ...channel, usable: false }],
      }),
      'alerts.watch': () => [[]],
    },
  })
  expect(await screen.findByText('Enter the address again')).toBeVisible()
  await press('Edit #ops')
  await userEvent.click(await screen.findByRole('button', { name: 'Save' }))
  expect(await screen.findByText(/Enter a URL that starts/)).toBeVisible()
  const dialog = screen.getByRole('dialog')
  await userEvent.type(within(dialog).getByLabelText('Address'), 'https://chat.example/hook')
  await userEvent.click(within(dialog).getByRole('button', { name: 'Save' }))
  await waitFor(() =>
    expect(view.inputsOf('alerts.changeChannel')).toEqual([
      {
        id: 'ops',
        to: {
          kind: 'webhook',
          name: '#ops',
          target: 'https://chat.example/hook',
          page: '',
          rules: ['node'],
        },
      },
    ]),
  )
})

it('keeps the changes that a colleague made to a rule while its form was open', async () => {
  const opened: AlertRule = {
    id: 'away',
    name: 'Unreachable',
    on: true,
    when: { kind: 'away' },
    minutes: 0,
    only: [],
    channels: ['ops'],
    remindHours: 0,
  }
  let stored = opened
  const channels = ['ops', 'dev', 'pager'].map((id) => ({ ...channel, id, name: `#${id}` }))
  const view = renderCluster(<AlertsPage />, {
    answers: { 'alerts.rules': () => ({ rules: [stored], channels }), 'alerts.watch': () => [[]] },
  })
  await userEvent.click(await screen.findByRole('button', { name: 'Show rules' }))
  await press('Edit Unreachable')
  const dialog = within(await screen.findByRole('dialog'))
  stored = { ...opened, on: false, minutes: 10, channels: ['pager'] }
  await userEvent.type(dialog.getByLabelText('Name'), '!')
  await userEvent.click(dialog.getByRole('checkbox', { name: '#dev' }))
  await press('Save rule')
  await waitFor(() =>
    expect(view.inputsOf('alerts.saveRule')).toEqual([
      { ...stored, name: 'Unreachable!', channels: ['dev', 'pager'] },
    ]),
  )
})

it('a rule’s switch keeps a channel that someone else has added', async () => {
  let stored: AlertRule = {
    id: 'away',
    name: 'Unreachable',
    on: true,
    when: { kind: 'away' },
    minutes: 0,
    only: [],
    channels: ['ops'],
    remindHours: 0,
  }
  const view = renderCluster(<AlertsPage />, {
    answers: {
      'alerts.rules': () => ({ rules: [stored], channels: [channel] }),
      'alerts.watch': () => [[]],
      'alerts.saveRule': () => undefined,
    },
  })
  await userEvent.click(await screen.findByRole('button', { name: /Show rules/ }))
  const toggle = await screen.findByRole('switch', { name: 'Enable Unreachable' })
  stored = { ...stored, channels: ['ops', 'pager'] }
  await userEvent.click(toggle)
  await waitFor(() => expect(view.inputsOf('alerts.saveRule')).toEqual([{ ...stored, on: false }]))
})

it('matches alerts to rules by ID, even if another rule now has the name', async () => {
  const rule: AlertRule = {
    id: 'node',
    name: 'Renamed',
    on: true,
    when: { kind: 'away' },
    minutes: 0,
    only: [],
    channels: [],
    remindHours: 0,
  }
  renderCluster(<AlertsPage />, {
    answers: {
      'alerts.rules': () => ({ rules: [rule, { ...rule, id: 'other', name: alert.ruleName }], channels: [] }),
      'alerts.watch': () => [[{ ...alert, ruleId: 'node' }]],
    },
  })
  await userEvent.click(await screen.findByRole('button', { name: 'Show rules' }))
  expect((await screen.findByText('Firing')).closest('li')).toHaveTextContent('Renamed')
})

it('folds the rules, and does not let the demo change them', async () => {
  const rule: AlertRule = {
    id: 'quorum',
    name: 'Quorum lost',
    on: true,
    when: { kind: 'finding', findings: ['quorumLost'] },
    minutes: 0,
    only: [],
    channels: [],
    remindHours: 0,
  }
  renderCluster(<AlertsPage />, {
    snapshot: { connection: connection({ demo: true }) },
    answers: {
      'alerts.rules': () => ({ rules: [rule], channels: [] }),
    },
  })
  expect(await screen.findByText('1 of 1 are on, for all clusters')).toBeVisible()
  expect(screen.queryByText('Quorum lost')).toBeNull()
  await press('Show rules')
  expect(screen.getByRole('listitem')).toHaveTextContent(/^Quorum lostFires if the quorum is lost/)
  expect(screen.getByRole('switch', { name: 'Enable Quorum lost' })).toBeDisabled()
})

it('says where a new channel will run', async () => {
  const host = { name: 'node1', differingRules: [] }
  renderCluster(<AlertsPage />, { answers: { 'alerts.rules': () => ({ rules: [], channels: [], host }) } })
  await userEvent.click(await screen.findByRole('button', { name: 'Add…' }))
  expect(await screen.findByText('Runs on node1.')).toBeVisible()
  await userEvent.click(screen.getByRole('radio', { name: 'Command' }))
  expect(screen.getByText(/Runs on this computer/)).toBeVisible()
})
