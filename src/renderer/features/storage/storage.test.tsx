import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { Navigate, Route, Routes } from 'react-router'
import { describe, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { ShareTest, ShareTestLine } from '#shared/model/data/networkShare.ts'
import type { NodeVolume, Volume, VolumeInventory } from '#shared/model/data/volume.ts'
import { connection } from '#testing/renderer/apiFixtures.ts'
import { pickVisibleResult } from '#api/useNodeScan.ts'
import { accessibilityFindings, renderCluster } from '#testing/renderer/renderCluster.tsx'
import { suggestVolumeName } from '#shared/state/migrationForm.ts'
import { NewVolumePage } from './NewVolumePage.tsx'
import { SharesPage } from './SharesPage.tsx'
import { StoragePage } from './StoragePage.tsx'
import { getScanState, volumeStatus, describeVolumeProblem } from './volumeLabels.ts'

const on = (node: string, o: string): NodeVolume => ({
  nodeId: node,
  hostname: node,
  driver: 'local',
  options: { type: 'nfs', device: ':/srv/site', o },
  labels: {},
  mountpoint: '/var/lib/docker/volumes/site/_data',
  createdAt: null,
  sizeBytes: null,
  users: [],
})
const volume = (overrides: Partial<Volume> = {}): Volume => ({
  name: 'site',
  anonymous: false,
  stack: null,
  kind: 'nfs',
  on: [on('node1', 'addr=10.0.0.5,hard'), on('node2', 'addr=10.0.0.5,soft')],
  services: [],
  differs: ['o'],
  drifted: [],
  failures: [],
  ...overrides,
})
const reading = (overrides: Partial<VolumeInventory> = {}): VolumeInventory => ({
  nodes: [
    { nodeId: 'n1', hostname: 'node1', state: 'read', error: null },
    {
      nodeId: 'n3',
      hostname: 'node3',
      state: 'failed',
      error: new AppError('ssh.hostKeyUnknown', 'The key of 10.0.0.13 is not known.').toData(),
    },
  ],
  volumes: [volume()],
  sized: false,
  ended: true,
  ...overrides,
})
const line = (overrides: Partial<ShareTestLine> = {}): ShareTestLine => ({
  nodeId: 'n1',
  hostname: 'node1',
  state: 'done',
  outcome: 'ok',
  plain: 'Mounted, written and read back',
  engine: null,
  writeBytesPerSecond: 94_371_840,
  latencyMs: 2.4,
  ...overrides,
})

describe('the volume list', () => {
  it('lists unreachable nodes with a link to fix them', async () => {
    renderCluster(<StoragePage />, { answers: { 'volumes.read': () => [reading()] } })
    const note = await screen.findByText(/1 of 2 nodes could not be queried/)
    expect(note).toBeVisible()
    expect(screen.getByText('The key of 10.0.0.13 is not known.', { exact: false })).toBeVisible()
    expect(screen.getByRole('link', { name: 'Fix the connection' })).toHaveAttribute(
      'href',
      '/c/c1/nodes/n3?tab=details',
    )
    expect(screen.getByRole('button', { name: 'Refresh' })).toBeVisible()
    expect(await accessibilityFindings()).toEqual([])
  })

  it('shows a read error and can retry', async () => {
    let requestCount = 0
    renderCluster(<StoragePage />, {
      answers: {
        'volumes.read': () => {
          requestCount += 1
          throw new AppError('swarm.noQuorum', 'The swarm has no leader.')
        },
      },
    })
    expect(await screen.findByText('The volumes could not be read.')).toBeVisible()
    await userEvent.click(screen.getByRole('button', { name: 'Retry' }))
    await waitFor(() => expect(requestCount).toBeGreaterThan(1))
  })

  it('shows an empty state', async () => {
    renderCluster(<StoragePage />, {
      answers: { 'volumes.read': () => [reading({ nodes: [], volumes: [] })] },
    })
    expect(await screen.findByRole('heading', { name: 'No volumes' })).toBeVisible()
  })

  it('keeps the previous rows until a refresh is complete', () => {
    const complete = reading()
    const partial = reading({ volumes: [], ended: false })
    expect(pickVisibleResult(complete, partial)).toBe(complete)
    expect(pickVisibleResult(null, partial)).toBe(partial)
    expect(pickVisibleResult(partial, complete)).toBe(complete)
  })
})

describe('volume labels', () => {
  it('report the most severe problem', () => {
    expect(volumeStatus(volume()).word).toBe('Differs')
    expect(describeVolumeProblem(volume())).toBe('The mount options differ between nodes')
    const failing = volume({
      failures: [
        {
          service: 'web',
          hostname: 'node2',
          at: '2026-01-01T10:00:00Z',
          plain: '10.0.0.5 has no export /x',
          engine: 'failed to mount …',
        },
      ],
    })
    expect(volumeStatus(failing)).toEqual({ status: 'bad', word: 'Mount failed' })
    expect(describeVolumeProblem(failing)).toBe('web on node2: 10.0.0.5 has no export /x')
    expect(volumeStatus(volume({ differs: [] })).word).toBe('Unused')
    expect(describeVolumeProblem(volume({ differs: ['password'] }))).toBe(
      'The password differs between nodes',
    )
    expect(describeVolumeProblem(volume({ differs: [], drifted: ['password'] }))).toBe(
      'A service specifies a different password, but the volume keeps its original settings',
    )
  })

  it.each([
    ['waiting', 'Checking'],
    ['failed', 'Unknown'],
    ['read', 'Unused'],
  ] as const)('depend on whether each node has responded (%s)', (state, word) => {
    const nodes = [{ nodeId: 'n1', hostname: 'node1', state, error: null }]
    const scan = getScanState({ nodes, volumes: [], sized: false, ended: state !== 'waiting' })
    expect(volumeStatus(volume({ differs: [], on: [] }), scan).word).toBe(word)
    expect(volumeStatus(volume(), scan).word).toBe('Differs')
  })

  it('flag a hung or nearly full share', () => {
    const statusOf = (overrides: Partial<Volume>) =>
      volumeStatus(volume({ differs: [], ...overrides })).status
    expect(statusOf({ shareProblem: 'port 2049 does not answer' })).toBe('bad')
    expect(statusOf({ space: { totalBytes: 100, freeBytes: 5 } })).toBe('warn')
    expect(statusOf({ space: { totalBytes: 100, freeBytes: 50 } })).toBe('idle')
  })

  it('suggest the next name for a migration', () => {
    expect(suggestVolumeName('data')).toBe('data-2')
    expect(suggestVolumeName('data-2')).toBe('data-3')
  })
})

describe('a new volume', () => {
  const test: ShareTest = {
    detail: 'It works on 1 of 2 nodes',
    ended: true,
    lines: [
      line(),
      line({
        nodeId: 'n2',
        hostname: 'node2',
        outcome: 'denied',
        plain: '10.0.0.5 does not let this node mount /srv/site',
        engine: 'failed to mount local volume: … permission denied',
        writeBytesPerSecond: null,
        latencyMs: null,
      }),
    ],
    leftBehind: [],
    error: null,
  }
  const answers = {
    'volumes.profiles': () => [],
    'volumes.image': () => ({ image: 'busybox:1.36' }),
    'volumes.test': () => [test],
  }
  const fillShareForm = async () => {
    await userEvent.type(screen.getByRole('textbox', { name: 'Server' }), '10.0.0.5')
    await userEvent.type(screen.getByRole('textbox', { name: 'Export' }), '/srv/site')
  }

  it('is tested on every node, and shows either the measured speed or the reason for the failure', async () => {
    renderCluster(<NewVolumePage />, { answers })
    await screen.findByDisplayValue('busybox:1.36')
    expect(screen.queryByRole('button', { name: /^(?:Test on|Save this)/ })).toBeNull()
    await fillShareForm()
    await userEvent.click(screen.getByRole('button', { name: 'Test on every node' }))
    const table = await screen.findByRole('table', { name: 'Test on each node' })
    expect(within(table).getByRole('row', { name: /node1/ })).toHaveTextContent('90 MiB/s')
    const refused = within(table).getByRole('row', { name: /node2/ })
    expect(refused).toHaveTextContent('Denied')
    expect(refused).toHaveTextContent('permission denied')
    expect(await screen.findByText('It works on 1 of 2 nodes.')).toBeVisible()
    expect(await accessibilityFindings()).toEqual([])
  })

  it('shows the stack YAML and the docker command without the password', async () => {
    renderCluster(<NewVolumePage />, { answers })
    await userEvent.click(screen.getByRole('radio', { name: 'CIFS' }))
    await userEvent.type(screen.getByRole('textbox', { name: 'Server' }), 'files')
    await userEvent.type(screen.getByRole('textbox', { name: 'Share' }), 'team')
    await userEvent.type(screen.getByRole('textbox', { name: 'User' }), 'web')
    await userEvent.type(screen.getByLabelText('Password'), 'hunter2')
    await userEvent.type(screen.getByRole('textbox', { name: 'Volume name' }), 'team')
    expect(screen.getByLabelText('YAML for the stack file')).toHaveTextContent('password=${SHARE_PASSWORD}')
    await userEvent.click(screen.getByRole('radio', { name: 'On nodes' }))
    expect(screen.getByRole('group', { name: 'Docker command' })).toHaveTextContent('password=…')
    expect(document.body.textContent).not.toContain('hunter2')
  })

  it('asks for a saved share’s lost password before the test', async () => {
    const share = { kind: 'cifs', server: 'files', share: 'team', user: 'web', domain: '', version: 'auto' }
    const profile = {
      id: 'p1',
      name: 'Team',
      share: { ...share, readOnly: false, extra: '' },
      password: 'missing',
    }
    renderCluster(<NewVolumePage />, { answers: { ...answers, 'volumes.profiles': () => [profile] } })
    await userEvent.click(await screen.findByRole('combobox', { name: 'Use a saved share' }))
    await userEvent.click(await screen.findByRole('option', { name: 'Team' }))
    expect(await screen.findByText('The password is no longer saved. Enter it again.')).toBeVisible()
    expect(screen.queryByRole('button', { name: 'Test on every node' })).toBeNull()
    await userEvent.type(screen.getByLabelText('Password'), 'x')
    expect(screen.getByRole('button', { name: 'Test on every node' })).toBeVisible()
  })

  it('cannot be saved or used until the test is run or skipped', async () => {
    renderCluster(<NewVolumePage />, { answers })
    await fillShareForm()
    await userEvent.type(screen.getByRole('textbox', { name: 'Volume name' }), 'site')
    const buttons = () =>
      ['Save this share…', 'Create in a stack…'].map((name) => screen.getByRole('button', { name }))
    for (const each of buttons())
      expect(each).toHaveAccessibleDescription('Test the share on every node first')
    await userEvent.click(screen.getByRole('button', { name: 'Continue without testing' }))
    for (const each of buttons()) expect(each).not.toHaveAccessibleDescription()
    expect(screen.getByText('Not tested on the nodes yet')).toBeVisible()
  })

  it('gets its own folder, which must exist first, unless the user chooses the whole share', async () => {
    const inputs: unknown[] = []
    const respond = (input: unknown) => {
      inputs.push(input)
      return [{ ...test, lines: test.lines.slice(1) }]
    }
    renderCluster(<NewVolumePage />, { answers: { ...answers, 'volumes.test': respond } })
    await fillShareForm()
    await userEvent.type(screen.getByRole('textbox', { name: 'Volume name' }), 'wiki')
    await userEvent.click(screen.getByRole('button', { name: 'Continue without testing' }))
    const yaml = screen.getByLabelText('YAML for the stack file')
    expect(yaml).toHaveTextContent('":/srv/site/wiki"')
    await userEvent.click(screen.getByRole('button', { name: 'Create in a stack…' }))
    const confirm = await screen.findByRole('button', { name: 'Open the editor' })
    expect(inputs).toEqual([])
    await userEvent.click(confirm)
    await screen.findByText(/does not let this node mount/)
    await userEvent.click(screen.getByRole('button', { name: 'Cancel' }))
    await userEvent.clear(screen.getByRole('textbox', { name: 'Folder in the share' }))
    expect(yaml).toHaveTextContent('":/srv/site"')
    expect(inputs).toMatchObject([{ share: { path: '/srv/site/wiki' }, createFolder: true }])
  })

  it('leaves the creation of its folder to the confirmed action', async () => {
    const [testShare, preview] = [vi.fn(() => [test]), vi.fn(() => new Promise<never>(() => {}))]
    renderCluster(<NewVolumePage />, {
      answers: { ...answers, 'volumes.test': testShare, 'actions.preview': preview },
    })
    await fillShareForm()
    await userEvent.type(screen.getByRole('textbox', { name: 'Volume name' }), 'wiki')
    await userEvent.click(screen.getByRole('button', { name: 'Continue without testing' }))
    await userEvent.click(screen.getByText('On nodes'))
    await userEvent.click(screen.getByRole('button', { name: 'Create on nodes…' }))
    await waitFor(() =>
      expect(preview.mock.lastCall?.at(0)).toMatchObject({ action: { createFolder: true } }),
    )
    expect(testShare).not.toHaveBeenCalled()
  })

  it('must be tested again after its password has changed', async () => {
    const passed = { ...test, lines: [line()] }
    renderCluster(
      <Routes>
        <Route path="/new" element={<NewVolumePage />} />
        <Route path="*" element={<Navigate to="/new?share=%2F%2Fweb%40files%2Fteam" />} />
      </Routes>,
      { answers: { ...answers, 'volumes.test': () => [passed] } },
    )
    await userEvent.type(await screen.findByLabelText('Password'), 'right')
    await userEvent.click(screen.getByRole('button', { name: 'Test on every node' }))
    await screen.findByRole('table', { name: 'Test on each node' })
    expect(screen.queryByText('Not tested on the nodes yet')).toBeNull()
    await userEvent.type(screen.getByLabelText('Password'), 'x')
    expect(screen.getByText('Not tested on the nodes yet')).toBeVisible()
    expect(screen.queryByRole('table', { name: 'Test on each node' })).toBeNull()
  })

  it('is prefilled from an address in the URL', async () => {
    renderCluster(
      <Routes>
        <Route path="/new" element={<NewVolumePage />} />
        <Route path="*" element={<Navigate to="/new?share=%2F%2Fweb%40files%2Fteam" />} />
      </Routes>,
      { answers },
    )
    expect(await screen.findByRole('textbox', { name: 'Server' })).toHaveValue('files')
    expect(screen.getByRole('textbox', { name: 'Share' })).toHaveValue('team')
    expect(screen.getByRole('textbox', { name: 'User' })).toHaveValue('web')
  })

  it('splits a pasted or typed address into the fields', async () => {
    renderCluster(<NewVolumePage />, { answers })
    const field = (name: string) => screen.getByRole('textbox', { name })
    await userEvent.click(field('Server'))
    await userEvent.paste('//files/team /mnt cifs username=web,uid=1000,_netdev 0 0\r\n')
    for (const [name, value] of Object.entries({
      Server: 'files',
      Share: 'team',
      User: 'web',
      'Additional options': 'uid=1000',
    }))
      expect(field(name)).toHaveValue(value)
    await userEvent.type(field('Server'), ':/a')
    await userEvent.tab()
    expect(field('Server')).toHaveValue('files')
    expect(field('Export')).toHaveValue('/a')
  })

  it.each([
    [{ kind: 'use-nfs3' }, { share: { version: '3' } }],
    [{ kind: 'create-folder', parent: '10.0.0.5:/srv', folder: 'site' }, { createFolder: true }],
  ])('tests again with the suggested fix %j', async (fix, input) => {
    const inputs: unknown[] = []
    const respond = (given: unknown) => {
      inputs.push(given)
      return [{ ...test, fix }]
    }
    renderCluster(<NewVolumePage />, { answers: { ...answers, 'volumes.test': respond } })
    await screen.findByDisplayValue('busybox:1.36')
    await userEvent.click(screen.getByRole('textbox', { name: 'Server' }))
    await userEvent.paste('10.0.0.5:/srv/site')
    await userEvent.click(screen.getByRole('button', { name: 'Test on every node' }))
    await userEvent.click(await screen.findByRole('button', { name: /and test again/ }))
    await waitFor(() => expect(inputs).toMatchObject([{ share: { version: '4' } }, input]))
    expect(inputs[0]).not.toHaveProperty('createFolder')
  })

  it('cannot be tested over a read-only connection', async () => {
    renderCluster(<NewVolumePage />, { answers, snapshot: { connection: connection({ readOnly: true }) } })
    await fillShareForm()
    expect(screen.getByRole('button', { name: 'Test on every node' })).toHaveAccessibleDescription(
      'This connection is read-only',
    )
  })
})

it('a saved share shows its password status, and can be forgotten after confirmation', async () => {
  const share = {
    kind: 'cifs',
    server: 'files',
    share: 'team',
    user: 'web',
    domain: '',
    version: 'auto',
    readOnly: false,
    extra: '',
  }
  const view = renderCluster(
    <Routes>
      <Route path="*" element={<SharesPage />} />
    </Routes>,
    {
      answers: {
        'volumes.profiles': () => [{ id: 'p1', name: 'Team files', share, password: 'session' }],
        'volumes.removeProfile': () => undefined,
      },
    },
  )
  const row = await screen.findByRole('row', { name: /Team files/ })
  expect(row).toHaveTextContent('//files/team')
  expect(row).toHaveTextContent('saved until Swarmdeck exits')
  await userEvent.click(screen.getByRole('button', { name: 'Actions for Team files' }))
  await userEvent.click(await screen.findByRole('menuitem', { name: 'Forget…' }))
  await userEvent.click(
    within(await screen.findByRole('dialog')).getByRole('button', { name: 'Forget Team files' }),
  )
  await waitFor(() => expect(view.inputsOf('volumes.removeProfile')).toEqual([{ id: 'p1' }]))
})
