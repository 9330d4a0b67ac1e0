import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it, vi } from 'vitest'
import { AppError, type AppErrorExtras, type ErrorCode } from '#shared/errors.ts'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import { node } from '#testing/renderer/apiFixtures.ts'
import { accessibilityFindings, renderCluster, type FakeHandlers } from '#testing/renderer/renderCluster.tsx'
import { nodeConnectionInfo } from '#testing/renderer/nodeFixtures.ts'
import { ConnectNodesDialog } from './ConnectNodesDialog.tsx'

const link = (number: number, code: ErrorCode | null, extras: AppErrorExtras = {}): NodeConnectionInfo =>
  nodeConnectionInfo({
    nodeId: `n${number}`,
    hostname: `node${number}`,
    ...(code === null
      ? {}
      : {
          state: {
            state: 'failed',
            testedAt: '2026-01-01T10:00:00.000Z',
            error: new AppError(code, `node${number}: ${code}.`, extras).toData(),
          },
        }),
  })
const keyOf = (number: number) => ({
  host: `10.20.0.1${number}`,
  port: 22,
  fingerprint: `SHA256:${String(number).repeat(43)}`,
  key: `ssh-ed25519 AAAA${number}`,
  keyType: 'ssh-ed25519',
})
const nodes = [1, 2, 3, 4].map((number) =>
  node({ id: `n${number}`, hostname: `node${number}`, address: `10.20.0.1${number}` }),
)
const renderDialog = (links: readonly NodeConnectionInfo[], answers: FakeHandlers = {}) =>
  renderCluster(<ConnectNodesDialog connectionId="c1" onClose={() => {}} />, {
    snapshot: { nodes },
    answers: {
      'nodes.watchLinks': () => [links],
      'nodes.testLink': () => [],
      'nodes.setLogin': () => nodeConnectionInfo(),
      'connections.trustHostKey': () => {},
      ...answers,
    },
  })
const row = (name: string) => {
  const found = within(screen.getByRole('list', { name: 'Nodes' }))
    .getByText(name)
    .closest('li')
  if (found === null) throw new Error(`no row ${name}`)
  return within(found)
}
const connect = () => userEvent.click(screen.getByRole('button', { name: /^Connect/ }))

it('connects a node once its host key is trusted, and the others with shared credentials', async () => {
  const refused = new AppError('ssh.authFailed', 'root was refused.')
  const view = renderDialog(
    [
      link(1, null),
      link(2, 'ssh.hostKeyUnknown', { details: keyOf(2) }),
      link(3, 'ssh.authFailed'),
      link(4, 'ssh.authFailed'),
    ],
    {
      'nodes.setLogin': vi.fn(({ node: id }: { node: string }) => {
        if (id === 'n4') throw refused
        return nodeConnectionInfo()
      }),
    },
  )
  expect(await screen.findByText(/^3 of 4 nodes not connected/)).toBeVisible()
  expect(row('node2').getByText('Host key not confirmed')).toBeVisible()
  expect(row('node3').getByText('Login refused')).toBeVisible()
  expect(await accessibilityFindings()).toEqual([])
  // This click must send no request, because node2's host key is not verified and the other nodes have no
  // user name.
  await connect()
  expect(await screen.findByText('Enter a user name.')).toBeVisible()
  expect(view.inputsOf('nodes.setLogin')).toEqual([])

  const shared = within(screen.getByRole('group', { name: 'Login for node3 and node4' }))
  await userEvent.click(shared.getByLabelText('Login'))
  await userEvent.paste('ops')
  await userEvent.click(shared.getByLabelText('Password'))
  await userEvent.paste('secret')
  await userEvent.click(screen.getByRole('button', { name: 'Trust this key' }))
  await waitFor(() => expect(view.inputsOf('nodes.testLink')).toHaveLength(1))
  await connect()
  await waitFor(() => expect(view.inputsOf('nodes.setLogin')).toHaveLength(2))
  expect(view.inputsOf('nodes.setLogin')[0]).toMatchObject({
    node: 'n3',
    login: { host: '10.20.0.13', port: 22, user: 'ops', auth: { kind: 'password', password: 'secret' } },
  })
  expect(view.inputsOf('connections.trustHostKey')).toMatchObject([{ host: '10.20.0.12', remember: 'app' }])
  expect(view.inputsOf('nodes.testLink')).toEqual([{ connectionId: 'c1', node: 'n2', ask: true }])
  expect(await row('node4').findByText(/root was refused\./)).toBeVisible()
})

it('accepts separate credentials and a custom address for one node', async () => {
  const view = renderDialog([link(1, null), link(2, 'ssh.unreachable')])
  expect(await screen.findByText(/^1 of 2 nodes not connected/)).toBeVisible()
  await userEvent.click(row('node2').getByRole('combobox', { name: 'Login for node2' }))
  await userEvent.click(await screen.findByRole('option', { name: 'Separate login' }))
  const host = row('node2').getByLabelText('Host')
  expect(host).toHaveValue('10.20.0.12')
  await userEvent.clear(host)
  await userEvent.type(host, 'nat.example')
  await userEvent.type(row('node2').getByLabelText('Login', { exact: true }), 'ops')
  await connect()
  await waitFor(() =>
    expect(view.inputsOf('nodes.setLogin')).toMatchObject([
      { node: 'n2', login: { host: 'nat.example', user: 'ops' } },
    ]),
  )
})

it('tests untested nodes automatically and reports when all are connected', async () => {
  const view = renderDialog([link(1, null), { ...link(2, null), state: { state: 'untested' } }])
  await waitFor(() =>
    expect(view.inputsOf('nodes.testLink')).toEqual([{ connectionId: 'c1', node: 'n2', ask: true }]),
  )
  view.unmount()
  renderDialog([link(1, null), link(2, null)])
  expect(await screen.findByText('2 of 2 nodes connected.')).toBeVisible()
  expect(screen.queryByRole('button', { name: /^Connect/ })).toBeNull()
})

it('shows a one-time code prompt in the node’s row', async () => {
  const question = { askId: 'q', host: '10.20.0.12', title: '', prompts: [{ text: 'Code:', echo: false }] }
  const view = renderDialog([link(1, null), { ...link(2, null), state: { state: 'asking', ...question } }], {
    'nodes.answerLink': () => {},
  })
  await userEvent.type(await screen.findByLabelText('Code:'), '123456{Enter}')
  expect(view.inputsOf('nodes.answerLink')).toEqual([
    { connectionId: 'c1', node: 'n2', askId: 'q', answers: ['123456'] },
  ])
  expect(await accessibilityFindings()).toEqual([])
})
