// Tests the warnings about missing notifications and an unreachable always-on host. They appear in the
// dialog for moving clusters and on the Automation page.
import { screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { AlwaysOnMove } from '#shared/state/alwaysOn.ts'
import { backupRule, destinationState } from '#testing/renderer/backupFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { sampleOperation } from '#testing/shared/samples.ts'
import { AlwaysOnPanel } from './AlwaysOnPanel.tsx'
import { MoveClustersDialog } from './MoveClustersDialog.tsx'
import { BackupReminder } from './HostOfferBar.tsx'

const plan: AlwaysOnMove = {
  connectionId: 'c1',
  name: 'prod',
  isThere: true,
  rules: ['Nightly'],
  staying: [],
  stacks: [],
  gitLogins: [],
  registryLogins: [],
  destinations: [],
  channels: [],
  localChannels: [{ name: 'Pager script', why: 'it runs a command on this computer' }],
  alertRules: [],
  keptAlertRules: [],
  notifies: false,
  heartbeat: 'moves',
  passwords: false,
  logins: [],
  destinationLogins: [],
  obstacle: null,
}
const control = { close: vi.fn(), setTitle: vi.fn(), setLocked: vi.fn() }

it.each([true, false])('warns before a move unless somebody is notified: %s', async (notifies) => {
  renderCluster(<MoveClustersDialog host="server" control={control} />, {
    answers: { 'alwaysOn.plan': () => [{ ...plan, notifies }] },
  })
  await screen.findByText(/Pager script/)
  expect(screen.queryAllByRole('alert')).toHaveLength(notifies ? 0 : 1)
})

it('keeps the heartbeat on this computer if the user chooses to', async () => {
  const view = renderCluster(<MoveClustersDialog host="server" control={control} />, {
    answers: { 'alwaysOn.plan': () => [plan] },
  })
  await userEvent.click(await screen.findByRole('checkbox', { name: /Move the heartbeat/ }))
  await userEvent.click(screen.getByRole('button', { name: 'Move 1 cluster' }))
  await vi.waitFor(() =>
    expect(view.inputsOf('actions.run')).toMatchObject([
      { action: { kind: 'alwaysOn.move', heartbeat: false } },
    ]),
  )
})

it('repeats in the result that a backup stayed, and moves it after its destination has changed', async () => {
  const staying = [{ name: 'Nightly', why: '', backup: { ruleId: 'r1', destination: 'disk' } }]
  const place = {
    kind: 's3',
    url: 'https://s3.test',
    region: '',
    bucket: 'vault',
    folder: '',
    accessKey: 'a',
  } as const
  const view = renderCluster(<MoveClustersDialog host="server" control={control} />, {
    answers: {
      'alwaysOn.plan': () => [{ ...plan, staying }],
      'actions.watch': () => [{ reset: true, operations: [], removed: [] }],
      'automation.watch': () => [{ rules: [backupRule()], runs: [], followsLabels: false }],
      'actions.run': () => sampleOperation(),
      'automation.change': () => {},
      'backups.destinations': () => [
        destinationState({ encrypted: true }),
        destinationState({ name: 'plain', place }),
        destinationState({ name: 'vault', place, encrypted: true }),
      ],
    },
  })
  await screen.findByText('Your backup still depends on this computer')
  await userEvent.click(screen.getByText('Move 1 cluster'))
  await screen.findByText('Done')
  await userEvent.click(screen.getByText('Change destination…'))
  await userEvent.click(await screen.findByText('Change destination'))
  await screen.findByText('Done')
  expect(view.inputsOf('automation.change')).toMatchObject([{ to: { actions: [{ destination: 'vault' }] } }])
  expect(view.inputsOf('actions.run')).toHaveLength(2)
})

it('reminds of a backup on this computer until the host backs up the same data', async () => {
  const hostRule = Promise.withResolvers<void>()
  renderCluster(<BackupReminder connectionId="c1" host="server" onDismiss={() => {}} />, {
    answers: {
      async *'automation.watch'() {
        yield { rules: [backupRule()], runs: [], followsLabels: false }
        await hostRule.promise
        yield {
          rules: [backupRule(), backupRule({ id: 'r2', host: 'server' })],
          runs: [],
          followsLabels: false,
        }
      },
    },
  })
  const reminder = await screen.findByText(/Your backup stops/)
  hostRule.resolve()
  await vi.waitFor(() => expect(reminder).not.toBeInTheDocument())
})

it('retries a rejected login at the user’s request', async () => {
  const endpoint = { kind: 'local', socket: '/none' } as const
  const error = new AppError('ssh.authFailed', 'Refused.').toData()
  const host = { name: 'server', address: 'ops@server', endpoint, running: null, isOutdated: false, error }
  const view = renderCluster(<AlwaysOnPanel />, {
    answers: { 'alwaysOn.get': () => host, 'alwaysOn.attach': () => host },
  })
  await userEvent.click(await screen.findByText('Retry'))
  await vi.waitFor(() => expect(view.inputsOf('alwaysOn.get')).toHaveLength(2))
  expect(view.inputsOf('alwaysOn.attach')).toEqual([{ endpoint }])
})
