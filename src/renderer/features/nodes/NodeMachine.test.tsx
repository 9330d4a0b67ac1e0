// The tab about a node's machine: each state of the link, its remedies, another way, and what the machine says.
import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { describe, expect, it } from 'vitest'
import { AppError, type AppErrorExtras, type ErrorCode } from '../../../shared/errors.ts'
import { usualSpaceWish } from '../../../shared/storage/freeSpace.ts'
import type { NodeLink } from '../../../shared/model/nodeLink.ts'
import { connection, health, node } from '../../../testing/renderer/apiFixtures.ts'
import {
  accessibilityFindings,
  drawCluster,
  type ClusterScene,
} from '../../../testing/renderer/testCluster.tsx'
import { NodeMachine } from './NodeMachine.tsx'
import { machine, nodeLink } from '../../../testing/renderer/nodeFixtures.ts'
import { NodesPage } from './NodesPage.tsx'
import { TestLinks } from './TestLinks.tsx'

const failed = (code: ErrorCode, message: string, extras: AppErrorExtras = {}): NodeLink['state'] => ({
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
const draw = (link: Partial<NodeLink> | null, scene: ClusterScene = {}) => {
  const links = link === null ? new Map() : new Map([['n4', nodeLink(link)]])
  return drawCluster(<NodeMachine connectionId="c1" node={node4} links={{ links, error: null }} />, {
    ...scene,
    answers: { 'nodes.machine': () => machine(), 'nodes.testLink': () => [nodeLink()], ...scene.answers },
  })
}
const press = (name: string | RegExp) => userEvent.click(screen.getByRole('button', { name }))

describe('a link that is ready', () => {
  it('says how it goes, how fast and with which rights, and what the machine says over it', async () => {
    draw({ way: 'throughManager', address: 'root@10.20.0.14 through root@10.20.0.11' })
    expect(screen.getByText('Ready')).toBeVisible()
    expect(screen.getByText(/as a jump host/)).toBeVisible()
    expect(screen.getByText('root@10.20.0.14 through root@10.20.0.11')).toBeVisible()
    expect(screen.getByText('3.2 ms, Engine 28.5.2')).toBeVisible()
    expect(screen.getByText('Yes, the login is root')).toBeVisible()
    expect(await screen.findByText('overlay2, in /var/lib/docker')).toBeVisible()
    expect(await accessibilityFindings()).toEqual([])
  })
  it('stands beside the plugins, a line a kind', () => {
    const plugins = [
      { type: 'Volume', name: 'vieux/sshfs:latest' },
      { type: 'Log', name: 'json-file' },
      { type: 'Volume', name: 'local' },
    ]
    const links = new Map([['n4', nodeLink({})]])
    drawCluster(
      <NodeMachine connectionId="c1" node={{ ...node4, plugins }} links={{ links, error: null }} />,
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
  it('tells what fills the disk, and the way to free space', async () => {
    const parts = [
      { kind: 'volumes', bytes: 22 * 2 ** 30, largest: { name: 'billing_db', bytes: 14 * 2 ** 30 } },
      { kind: 'images', bytes: 2 ** 30, largest: null },
    ]
    draw(
      {},
      { answers: { 'nodes.disk': () => ({ parts, notes: ['Container logs: ops may not become root.'] }) } },
    )
    const disk = within(screen.getByRole('region', { name: 'Disk' }))
    expect(await disk.findByText('billing_db 14 GiB')).toBeVisible()
    expect(disk.getByText('22 GiB')).toBeVisible()
    expect(disk.getByText('Container logs: ops may not become root.')).toBeVisible()
    expect(disk.getByRole('button', { name: 'Free space…' })).toBeEnabled()
  })
  it('is tested again, on a read-only connection too: a test changes nothing', async () => {
    const drawn = draw({}, { picture: { connection: connection({ readOnly: true }) } })
    await press('Test link')
    expect(drawn.inputsOf('nodes.testLink')).toEqual([{ connectionId: 'c1', node: 'n4', ask: true }])
  })
  it('says what could not be read, and why', async () => {
    draw(
      {},
      {
        answers: {
          'nodes.machine': () =>
            machine({ certificate: null, notes: ['The certificate: ops may not become root.'] }),
        },
      },
    )
    expect(await screen.findByText('The certificate: ops may not become root.')).toBeVisible()
    expect(screen.getByText('Not known')).toBeVisible()
  })
  it('whose machine cannot be read says so and tries again', async () => {
    let reads = 0
    draw(
      {},
      {
        answers: {
          'nodes.machine': () => {
            reads += 1
            if (reads === 1) throw new AppError('link.lost', 'The link broke.')
            return machine()
          },
        },
      },
    )
    expect(await screen.findByText('What node4 says of itself could not be read.')).toBeVisible()
    await press('Retry')
    expect(await screen.findByText('6.1.0')).toBeVisible()
  })
})

describe('a link that failed', () => {
  it('says why, what was tried and what next; the machine is not asked', async () => {
    const tried = [
      { way: 'direct', address: 'root@10.20.0.14', code: 'ssh.unreachable', message: 'It does not answer.' },
      {
        way: 'throughManager',
        address: 'root@10.20.0.14 through m',
        code: 'timeout',
        message: 'No link within 9 s.',
      },
    ]
    const drawn = draw({
      state: failed('ssh.unreachable', '10.20.0.14:22 does not answer.', { details: { tried } }),
    })
    const notice = within(screen.getByRole('alert'))
    expect(notice.getByText('node4 cannot be reached.')).toBeVisible()
    expect(notice.getByText(/Check the address, the port/)).toBeVisible()
    expect(
      within(screen.getByRole('list', { name: 'What was tried' })).getAllByRole('listitem'),
    ).toHaveLength(2)
    expect(screen.getByText('It is read once the link works.')).toBeVisible()
    await press('Test again')
    expect(drawn.inputsOf('nodes.testLink')).toHaveLength(1)
    expect(drawn.inputsOf('nodes.machine')).toEqual([])
    expect(await accessibilityFindings()).toEqual([])
  })
  it('keeps what was read before, and says that it is old', async () => {
    const drawn = draw({})
    expect(await screen.findByText('6.1.0')).toBeVisible()
    const links = new Map([['n4', nodeLink({ state: failed('ssh.unreachable', 'It does not answer.') })]])
    drawn.show(<NodeMachine connectionId="c1" node={node4} links={{ links, error: null }} />)
    expect(screen.getByText('6.1.0')).toBeVisible()
    expect(screen.getByText(/before the link failed/)).toBeVisible()
  })
  it('for an unknown key lets it be compared and trusted, then tests again', async () => {
    const drawn = draw(
      { state: failed('ssh.hostKeyUnknown', 'Not known.', { details: hostKey }) },
      { answers: { 'connections.trustHostKey': () => null } },
    )
    await press('Compare its key…')
    expect(await screen.findByRole('dialog', { name: 'First contact with node4' })).toBeVisible()
    await userEvent.click(screen.getByLabelText('Paste what it printed'))
    await userEvent.paste(hostKey.fingerprint)
    await press('Trust this key')
    await waitFor(() =>
      expect(drawn.inputsOf('connections.trustHostKey')).toMatchObject([
        { host: '10.20.0.14', remember: 'app' },
      ]),
    )
  })
  it('for a changed key offers no way around it', () => {
    draw({ state: failed('ssh.hostKeyChanged', 'It changed.', { details: hostKey }) })
    expect(screen.queryByRole('button', { name: /trust|Compare/i })).toBeNull()
  })
  it('because none is known is no alarm about the machine', () => {
    draw({ way: null, address: '', state: failed('nodeLink.none', 'Not known.') })
    expect(screen.getByText('No connection to node4.')).toBeVisible()
    expect(screen.getByText('None')).toBeVisible()
    expect(screen.queryByRole('alert')).toBeNull()
  })
})

describe('another way', () => {
  it('begins with the connection’s login at the node’s address, and is sent to be tested', async () => {
    const endpoint = {
      kind: 'ssh',
      host: 'm',
      port: 22,
      user: 'deploy',
      auth: { kind: 'agent' },
      jump: [],
      socket: '/var/run/docker.sock',
    } as const
    const drawn = draw(
      {},
      {
        picture: { connection: connection({ endpoint: { ...endpoint, jump: [] } }) },
        answers: { 'nodes.setLink': () => nodeLink({ way: 'own' }) },
      },
    )
    await waitFor(() => expect(drawn.calls.length).toBeGreaterThan(0))
    await press('Reach it another way…')
    const dialog = within(await screen.findByRole('dialog', { name: 'Reach node4 another way' }))
    expect(dialog.getByLabelText('Host')).toHaveValue('10.20.0.14')
    expect(dialog.getByLabelText('Login')).toHaveValue('deploy')
    await userEvent.click(dialog.getByRole('button', { name: 'Test and save way' }))
    await waitFor(() =>
      expect(drawn.inputsOf('nodes.setLink')).toMatchObject([
        {
          connectionId: 'c1',
          node: 'n4',
          endpoint: { kind: 'ssh', host: '10.20.0.14', user: 'deploy', auth: { kind: 'agent' } },
        },
      ]),
    )
    await waitFor(() => expect(screen.queryByRole('dialog')).toBeNull())
  })
  it('that leads to another machine says so, and stays open', async () => {
    const drawn = draw(
      {},
      {
        answers: {
          'nodes.setLink': () => {
            throw new AppError('nodeLink.otherMachine', 'It leads to node9, which is another node.')
          },
        },
      },
    )
    await press('Reach it another way…')
    await userEvent.type(await screen.findByLabelText('Login'), 'ops')
    await press('Test and save way')
    expect(await screen.findByText('It leads to node9, which is another node.')).toBeVisible()
    expect(drawn.inputsOf('nodes.setLink')).toHaveLength(1)
  })
  it('marks a field that is wrong and sends nothing', async () => {
    const drawn = draw({})
    await press('Reach it another way…')
    await press('Test and save way')
    expect(await screen.findByText('Enter the login.')).toBeVisible()
    expect(drawn.inputsOf('nodes.setLink')).toEqual([])
  })
  it('is forgotten', async () => {
    const own = { kind: 'local', socket: '/run/docker.sock' } as const
    const drawn = draw({ way: 'own', own }, { answers: { 'nodes.clearLink': () => nodeLink() } })
    await press('Forget its own way')
    expect(drawn.inputsOf('nodes.clearLink')).toEqual([{ connectionId: 'c1', node: 'n4' }])
  })
})

it('waits for the links, and says where a node is not known to them', () => {
  const drawn = drawCluster(
    <NodeMachine connectionId="c1" node={node4} links={{ links: null, error: null }} />,
  )
  expect(screen.getByRole('status', { name: 'Reading the links' })).toBeVisible()
  drawn.show(<NodeMachine connectionId="c1" node={node4} links={{ links: new Map(), error: null }} />)
  expect(screen.getByText('node4 is not known to the links yet')).toBeVisible()
})

it('the table shows how each link stands and leads to why', async () => {
  drawCluster(<NodesPage />, {
    answers: {
      'nodes.watchLinks': () => [
        [nodeLink(), nodeLink({ nodeId: 'n2', hostname: 'node2', state: failed('ssh.unreachable', 'x') })],
      ],
    },
  })
  const link = await screen.findByRole('link', { name: 'Failed' })
  expect(link).toHaveAttribute('href', '/c/c1/nodes/n2?tab=machine')
  expect(
    within(screen.getByRole('row', { name: /node4/ })).getByRole('link', { name: 'Ready' }),
  ).toBeVisible()
})

it('the table says of a node whose disk fills why, and what helps', async () => {
  const link = { kind: 'node', id: 'n2', name: 'node2' } as const
  const action = { kind: 'image.prune' as const, nodes: ['n2'], ...usualSpaceWish, typedName: '' }
  drawCluster(<NodesPage />, {
    picture: {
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

it('all links are tested at once; what cannot be tested is told', async () => {
  const drawn = drawCluster(<TestLinks connectionId="c1" />, {
    answers: {
      'nodes.testLink': () => {
        throw new AppError('connection.notConnected', 'This connection was disconnected by hand.')
      },
    },
  })
  await press('Test links')
  expect(drawn.inputsOf('nodes.testLink')).toEqual([{ connectionId: 'c1' }])
  expect(await screen.findByText('This connection was disconnected by hand.')).toBeVisible()
})
