// Tests the warnings about missing notifications and an unreachable always-on host. They appear in the
// dialog for moving clusters and on the Automation page.
import { screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it, vi } from 'vitest'
import type { AlwaysOnMove } from '../../../shared/state/alwaysOn.ts'
import { renderCluster } from '../../../testing/renderer/renderCluster.tsx'
import { RuleHostStatus } from '../automation/RuleHostStatus.tsx'
import { MoveClustersDialog } from './MoveClustersDialog.tsx'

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

it.each([true, false])('says whether the host is reachable: %s', async (reachable) => {
  const alwaysOn = { name: 'server', here: false, reachable }
  renderCluster(<RuleHostStatus missed={0}>{null}</RuleHostStatus>, {
    answers: { 'app.background': () => ({ by: 'desktop', here: true, alwaysOn }) },
  })
  await screen.findByText('server')
  expect(screen.queryAllByText(/unreachable/)).toHaveLength(reachable ? 0 : 1)
})
