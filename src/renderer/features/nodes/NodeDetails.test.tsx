import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { describe, expect, it } from 'vitest'
import { AppError, type AppErrorExtras, type ErrorCode } from '#shared/errors.ts'
import { defaultPruneOptions } from '#shared/storage/prunePlan.ts'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import { connection, health, node } from '#testing/renderer/apiFixtures.ts'
import {
  accessibilityFindings,
  renderCluster,
  type RenderClusterOptions,
} from '#testing/renderer/renderCluster.tsx'
import { NodeDetails } from './NodeDetails.tsx'
import { machine, nodeConnectionInfo } from '#testing/renderer/nodeFixtures.ts'
import { NodeDiskPanel } from './NodeDiskPanel.tsx'
import { NodesPage } from './NodesPage.tsx'
import { ManageNodesMenu } from './ManageNodesMenu.tsx'

const failed = (
  code: ErrorCode,
  message: string,
  extras: AppErrorExtras = {},
): NodeConnectionInfo['state'] => ({
  state: 'failed',
  testedAt: new Date().toISOString(),
  error: new AppError(code, message, extras).toData(),
})
const hostKey = {
  host: '10.20.0.14',
  port: 22,
  fingerprint: `SHA256:${'a'.repeat(43)}`,
  key: 'ssh-ed25519 AAAA',
  keyType: 'ssh-ed25519',
}
const node4 = node({ id: 'n4', hostname: 'node4', address: '10.20.0.14' })
const renderTab = (link: Partial<NodeConnectionInfo> | null, context: RenderClusterOptions = {}) => {
  const links = link === null ? new Map() : new Map([['n4', nodeConnectionInfo(link)]])
  return renderCluster(<NodeDetails connectionId="c1" node={node4} links={{ links, error: null }} />, {
    ...context,
    answers: {
      'nodes.machine': () => machine(),
      'nodes.testLink': () => [nodeConnectionInfo()],
      ...context.answers,
    },
  })
}
const press = (name: string | RegExp) => userEvent.click(screen.getByRole('button', { name }))

describe('a working connection', () => {
  it('shows the connection method, latency, root access and system information', async () => {
    renderTab({ way: 'throughManager', address: 'root@10.20.0.14 through root@10.20.0.11' })
    expect(screen.getByText('Ready')).toBeVisible()
    expect(screen.getByText(/as a jump host/)).toBeVisible()
    expect(screen.getByText('root@10.20.0.14 through root@10.20.0.11')).toBeVisible()
    expect(screen.getByText('3.2 ms, Engine 28.5.2')).toBeVisible()
    expect(screen.getByText('Yes, logged in as root')).toBeVisible()
    expect(await screen.findByText('overlay2, in /var/lib/docker')).toBeVisible()
    expect(await accessibilityFindings()).toEqual([])
  })
  it('lists the plugins by type', () => {
    const plugins = [
      { type: 'Volume', name: 'vieux/sshfs:latest' },
      { type: 'Log', name: 'json-file' },
      { type: 'Volume', name: 'local' },
    ]
    const links = new Map([['n4', nodeConnectionInfo({})]])
    renderCluster(
      <NodeDetails connectionId="c1" node={{ ...node4, plugins }} links={{ links, error: null }} />,
      {
        answers: { 'nodes.machine': () => machine() },
      },
    )
    const shown = within(screen.getByRole('region', { name: 'Plugins' }))
    expect(shown.getAllByRole('definition').map((each) => each.textContent)).toEqual([
      'local, vieux/sshfs:latest',
      'json-file',
    ])
  })
  it('shows disk usage and offers to free space', async () => {
    const categories = [
      { kind: 'volumes', bytes: 22 * 2 ** 30, largest: { name: 'billing_db', bytes: 14 * 2 ** 30 } },
      { kind: 'images', bytes: 2 ** 30, largest: null },
    ]
    renderCluster(<NodeDiskPanel connectionId="c1" node={node4} link={nodeConnectionInfo()} />, {
      answers: {
        'nodes.disk': () => ({
          parts: categories,
          notes: ['Container logs: ops does not have root access.'],
        }),
      },
    })
    const disk = within(screen.getByRole('region', { name: 'Disk usage' }))
    expect(await disk.findByText('billing_db 14 GiB')).toBeVisible()
    expect(disk.getByText('22 GiB')).toBeVisible()
    expect(disk.getByText('Container logs: ops does not have root access.')).toBeVisible()
    expect(disk.getByRole('button', { name: 'Free space…' })).toBeEnabled()
  })
  it('can be retested in read-only mode, because a test changes nothing', async () => {
    const view = renderTab({}, { snapshot: { connection: connection({ readOnly: true }) } })
    await press('Test connection')
    expect(view.inputsOf('nodes.testLink')).toEqual([{ connectionId: 'c1', node: 'n4', ask: true }])
  })
  it('explains which information could not be read', async () => {
    renderTab(
      {},
      {
        answers: {
          'nodes.machine': () =>
            machine({ certificate: null, notes: ['The certificate: ops does not have root access.'] }),
        },
      },
    )
    expect(await screen.findByText('The certificate: ops does not have root access.')).toBeVisible()
    expect(screen.getByText('Unknown')).toBeVisible()
  })
  it('shows an error with a retry button if the system information cannot be read', async () => {
    let reads = 0
    renderTab(
      {},
      {
        answers: {
          'nodes.machine': () => {
            reads += 1
            if (reads === 1) throw new AppError('link.lost', 'The connection was lost.')
            return machine()
          },
        },
      },
    )
    expect(await screen.findByText('Could not read system information from node4.')).toBeVisible()
    await press('Retry')
    expect(await screen.findByText('6.1.0')).toBeVisible()
  })
})

describe('a failed connection', () => {
  it('shows the error, the attempts and a hint, and does not query the node', async () => {
    const attempts = [
      {
        way: 'direct',
        address: 'root@10.20.0.14',
        code: 'ssh.unreachable',
        message: 'It is not responding.',
      },
      {
        way: 'throughManager',
        address: 'root@10.20.0.14 through m',
        code: 'timeout',
        message: 'No link within 9 s.',
      },
    ]
    const view = renderTab({
      state: failed('ssh.unreachable', '10.20.0.14:22 is not responding.', { details: { tried: attempts } }),
    })
    const notice = within(screen.getByRole('alert'))
    expect(notice.getByText('node4 cannot be reached.')).toBeVisible()
    expect(notice.getByText(/Check the address, the port/)).toBeVisible()
    expect(
      within(screen.getByRole('list', { name: 'Connection attempts' })).getAllByRole('listitem'),
    ).toHaveLength(2)
    expect(screen.getByText('Connect to the node to see its system information.')).toBeVisible()
    await press('Test again')
    expect(view.inputsOf('nodes.testLink')).toHaveLength(1)
    expect(view.inputsOf('nodes.machine')).toEqual([])
    expect(await accessibilityFindings()).toEqual([])
  })
  it('keeps the previous data and marks it as outdated', async () => {
    const view = renderTab({})
    expect(await screen.findByText('6.1.0')).toBeVisible()
    const links = new Map([
      ['n4', nodeConnectionInfo({ state: failed('ssh.unreachable', 'It is not responding.') })],
    ])
    view.rerender(<NodeDetails connectionId="c1" node={node4} links={{ links, error: null }} />)
    expect(screen.getByText('6.1.0')).toBeVisible()
    expect(screen.getByText(/before the connection failed/)).toBeVisible()
  })
  it('lets the user verify and trust an unknown host key', async () => {
    const view = renderTab(
      { state: failed('ssh.hostKeyUnknown', 'Not known.', { details: hostKey }) },
      { answers: { 'connections.trustHostKey': () => null } },
    )
    await press('Verify host key…')
    expect(await screen.findByRole('dialog', { name: 'Verify the host key of node4' })).toBeVisible()
    await userEvent.click(screen.getByLabelText('Paste the output'))
    await userEvent.paste(hostKey.fingerprint)
    await press('Trust this key')
    await waitFor(() =>
      expect(view.inputsOf('connections.trustHostKey')).toMatchObject([
        { host: '10.20.0.14', remember: 'app' },
      ]),
    )
  })
  it('offers no way to trust a changed host key', () => {
    renderTab({ state: failed('ssh.hostKeyChanged', 'It changed.', { details: hostKey }) })
    expect(screen.queryByRole('button', { name: /trust|Verify/i })).toBeNull()
  })
  it('shows no alert if no connection method is available for the node', () => {
    renderTab({ way: null, address: '', state: failed('nodeLink.none', 'Not known.') })
    expect(screen.getByText('No connection to node4.')).toBeVisible()
    expect(screen.getByText('None')).toBeVisible()
    expect(screen.queryByRole('alert')).toBeNull()
  })
})

describe('custom connection settings', () => {
  it('default to the cluster’s SSH user and the node’s address, and are submitted for testing', async () => {
    const endpoint = {
      kind: 'ssh',
      host: 'm',
      port: 22,
      user: 'deploy',
      auth: { kind: 'agent' },
      jump: [],
      socket: '/var/run/docker.sock',
    } as const
    const view = renderTab(
      {},
      {
        snapshot: { connection: connection({ endpoint: { ...endpoint, jump: [] } }) },
        answers: { 'nodes.setLink': () => nodeConnectionInfo({ way: 'own' }) },
      },
    )
    await waitFor(() => expect(view.calls.length).toBeGreaterThan(0))
    await press('Set custom route…')
    const dialog = within(await screen.findByRole('dialog', { name: 'Custom route to node4' }))
    expect(dialog.getByLabelText('Host')).toHaveValue('10.20.0.14')
    expect(dialog.getByLabelText('Login')).toHaveValue('deploy')
    await userEvent.click(dialog.getByRole('button', { name: 'Test and save' }))
    await waitFor(() =>
      expect(view.inputsOf('nodes.setLink')).toMatchObject([
        {
          connectionId: 'c1',
          node: 'n4',
          endpoint: { kind: 'ssh', host: '10.20.0.14', user: 'deploy', auth: { kind: 'agent' } },
        },
      ]),
    )
    await waitFor(() => expect(screen.queryByRole('dialog')).toBeNull())
  })
  it('are rejected without closing the dialog if they connect to a different node', async () => {
    const view = renderTab(
      {},
      {
        answers: {
          'nodes.setLink': () => {
            throw new AppError('nodeLink.otherMachine', 'It leads to node9, which is another node.')
          },
        },
      },
    )
    await press('Set custom route…')
    await userEvent.type(await screen.findByLabelText('Login'), 'ops')
    await press('Test and save')
    expect(await screen.findByText('It leads to node9, which is another node.')).toBeVisible()
    expect(view.inputsOf('nodes.setLink')).toHaveLength(1)
  })
  it('are not submitted while a field is invalid', async () => {
    const view = renderTab({})
    await press('Set custom route…')
    await press('Test and save')
    expect(await screen.findByText('Enter a user name.')).toBeVisible()
    expect(view.inputsOf('nodes.setLink')).toEqual([])
  })
  it('can be removed', async () => {
    const own = { kind: 'local', socket: '/run/docker.sock' } as const
    const view = renderTab(
      { way: 'own', own },
      { answers: { 'nodes.clearLink': () => nodeConnectionInfo() } },
    )
    await press('Remove custom route…')
    await userEvent.click(await screen.findByRole('button', { name: 'Remove route' }))
    expect(view.inputsOf('nodes.clearLink')).toEqual([{ connectionId: 'c1', node: 'n4' }])
  })
})

it('shows a loading state, then an empty state for an unknown node', () => {
  const view = renderCluster(
    <NodeDetails connectionId="c1" node={node4} links={{ links: null, error: null }} />,
  )
  expect(screen.getByRole('status', { name: 'Loading connections' })).toBeVisible()
  view.rerender(<NodeDetails connectionId="c1" node={node4} links={{ links: new Map(), error: null }} />)
  expect(screen.getByText('No connection details for node4 yet')).toBeVisible()
})

it('the table shows each connection’s status and links to the details', async () => {
  renderCluster(<NodesPage />, {
    answers: {
      'nodes.watchLinks': () => [
        [
          nodeConnectionInfo(),
          nodeConnectionInfo({ nodeId: 'n2', hostname: 'node2', state: failed('ssh.unreachable', 'x') }),
        ],
      ],
    },
  })
  const link = await screen.findByRole('link', { name: 'Failed' })
  expect(link).toHaveAttribute('href', '/c/c1/nodes/n2?tab=details')
  expect(
    within(screen.getByRole('row', { name: /node4/ })).getByRole('link', { name: 'Ready' }),
  ).toBeVisible()
})

it('the table warns about a nearly full disk and offers a fix', async () => {
  const link = { kind: 'node', id: 'n2', name: 'node2' } as const
  const action = { kind: 'image.prune' as const, nodes: ['n2'], ...defaultPruneOptions, typedName: '' }
  renderCluster(<NodesPage />, {
    snapshot: {
      health: health({
        reasons: [
          {
            severity: 'degraded',
            kind: 'diskFull',
            text: 'node2 has 6 GiB of disk left, full in about 2 h',
            because: '92 % is used: images 31 GiB',
            evidence: null,
            remedy: null,
            action: { label: 'Free space on node2', action },
            link,
          },
        ],
      }),
    },
  })
  expect(await screen.findByText(/^6 GiB of disk left, full in about 2 h\./)).toBeVisible()
  expect(screen.getByRole('button', { name: 'Free space on node2…' })).toBeVisible()
})

it('tests all connections at once and reports errors', async () => {
  const view = renderCluster(<ManageNodesMenu onConnect={() => {}} />, {
    answers: {
      'nodes.testLink': () => {
        throw new AppError('connection.notConnected', 'This connection was disconnected by hand.')
      },
    },
  })
  await press('Manage')
  await userEvent.click(await screen.findByRole('menuitem', { name: 'Test connections' }))
  expect(view.inputsOf('nodes.testLink')).toEqual([{ connectionId: 'c1' }])
  expect(await screen.findByText('This connection was disconnected by hand.')).toBeVisible()
})
