import { MantineProvider } from '@mantine/core'
import { Notifications, notifications } from '@mantine/notifications'
import { render, screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { describe, expect, it, vi } from 'vitest'
import type { Client } from '#shared/contract/index.ts'
import { overrideFix } from '#shared/fix.ts'
import { AppError } from '#shared/errors.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import type { ActionPreview, Operation } from '#shared/state/operation.ts'
import type { ClusterChange, ConnectionSummary } from '#shared/state/cluster.ts'
import { createTestApi } from '#testing/renderer/testApi.ts'
import { ApiProvider } from '#api/ApiProvider.tsx'
import { change, connection, node, service, task } from '#testing/renderer/apiFixtures.ts'
import { sampleOperation } from '#testing/shared/samples.ts'
import { ActionDialog } from '../actions/useActionDialog.tsx'
import { DialogProvider } from '../appShell/DialogProvider.tsx'

const preview = (overrides: Partial<ActionPreview> = {}): ActionPreview => ({
  title: 'Drain node3?',
  intro: '',
  consequences: [{ tone: 'hold', text: '2 tasks move.', detail: '' }],
  commands: ['docker node update --availability drain node3'],
  confirm: 'Drain node3',
  destructive: true,
  typedName: null,
  note: null,
  asOf: '2026-01-01T10:00:00.000Z',
  ...overrides,
})

async function* openStream<T>(...items: readonly T[]): AsyncIterable<T> {
  yield* items
  await new Promise(() => {})
}

interface ActionRequest {
  readonly action: ActionInput
}

const summary: ConnectionSummary = {
  connectionId: 'c1',
  link: {
    state: 'connected',
    since: '2026-01-01T10:00:00.000Z',
    via: 'socket',
    latencyMs: 1,
    engineVersion: '28.5.2',
    apiVersion: '1.51',
  },
  problem: null,
  overall: 'healthy',
  summary: null,
  worst: null,
  since: null,
  fullestDisk: null,
  figures: null,
  asOf: null,
}

function open(
  actions: readonly [ActionInput, ...ActionInput[]],
  respond: (action: ActionInput) => ActionPreview,
  state: Partial<ClusterChange> = {},
  operations: readonly Operation[] = [],
) {
  const run = vi.fn((asked: ActionRequest) => Promise.resolve(asked))
  const previewMock = vi.fn(async ({ action }: ActionRequest) => respond(action))
  // The fake client implements only the methods that the dialogs call.
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  const client = {
    connections: { watch: () => openStream([{ connection: connection(), glance: summary }]) },
    cluster: { watch: () => openStream(change({ reset: true, ...state })) },
    actions: { watch: () => openStream({ reset: true, operations, removed: [] }), preview: previewMock, run },
  } as unknown as Client
  // Notifications are stored outside React, so they would leak between tests.
  notifications.clean()
  const onClose = vi.fn()
  const onTitle = vi.fn()
  const api = createTestApi(client)
  render(
    <MantineProvider env="test">
      <ApiProvider api={api}>
        <Notifications />
        <DialogProvider>
          <ActionDialog connectionId="c1" actions={actions} onClose={onClose} onTitle={onTitle} />
        </DialogProvider>
      </ApiProvider>
    </MantineProvider>,
  )
  return { run, ask: previewMock, onClose, onTitle }
}
const button = (name: string) => screen.findByRole('button', { name })
const refused = (code: 'swarm.quorumAtRisk' | 'nodeLink.none' | 'swarm.lastManager', forcible: boolean) =>
  new AppError(code, 'This would break it.', {
    fixes: forcible ? [overrideFix('force', 'Continue by force')] : [],
  })

describe('demoting', () => {
  const demotion: ActionInput = { kind: 'node.role', node: 'n3', role: 'worker', from: 'manager' }
  it('requires the force option and typing the node name if the swarm would lose its quorum', async () => {
    const dialog = open([demotion], (action) => {
      if (action.kind !== 'node.role' || action.force !== true) throw refused('swarm.quorumAtRisk', true)
      return preview({ title: 'Demote node3 to worker?', confirm: 'Demote node3', typedName: 'node3' })
    })
    expect(await screen.findByText('This would break it.')).toBeVisible()
    expect(await button('Demote n3')).toBeDisabled()
    const force = screen.getByRole('checkbox', { name: 'Continue by force' })
    expect(force).not.toBeChecked()
    await userEvent.click(force)
    const confirm = await button('Demote node3')
    expect(confirm).toBeDisabled()
    await userEvent.type(screen.getByRole('textbox', { name: 'Type node3 to confirm' }), 'node3')
    await userEvent.click(confirm)
    await waitFor(() => expect(dialog.onClose).toHaveBeenCalled())
    expect(dialog.run).toHaveBeenCalledExactlyOnceWith({
      connectionId: 'c1',
      action: { ...demotion, force: true },
    })
  })
  it('does not offer force for the last manager', async () => {
    open([demotion], () => {
      throw refused('swarm.lastManager', false)
    })
    expect(await screen.findByText('This would break it.')).toBeVisible()
    expect(screen.queryByRole('checkbox')).toBeNull()
  })
})

describe('draining', () => {
  const places: ActionPreview['places'] = [
    { service: 'web', tasks: 2, fate: 'moves', to: ['node1', 'node2'], note: '' },
    { service: 'db', tasks: 1, fate: 'nowhere', to: [], note: 'No other node is ready and active.' },
    { service: 'agent', tasks: 1, fate: 'ends', to: [], note: 'One runs on each node.' },
    { service: 'backup', tasks: 1, fate: 'finishes', to: [], note: 'The drain waits for it.' },
  ]
  it('shows where tasks can move, and first lists the services that cannot move', async () => {
    open([{ kind: 'node.drain', node: 'n3' }], () => preview({ places }))
    const region = await screen.findByRole('region', { name: 'Where the tasks will go' })
    const rows = within(region)
      .getAllByRole('row')
      .slice(1)
      .map((row) => row.textContent)
    expect(rows).toEqual([
      'db1No eligible node',
      'agent1StopsOne runs on each node.',
      'backup1Runs to completionThe drain waits for it.',
      'web2node1 and node2',
    ])
  })
  it('updates the preview and the action when the user chooses to scale up before draining', async () => {
    const dialog = open([{ kind: 'node.drain', node: 'n3', from: 'active' }], (action) =>
      preview({ places, commands: [JSON.stringify(action)] }),
    )
    await userEvent.click(await screen.findByRole('switch', { name: /^Start a second task first/ }))
    await screen.findByText(/"scaleUpFirst":true/)
    await userEvent.click(await button('Drain node3'))
    await waitFor(() => expect(dialog.run).toHaveBeenCalled())
    expect(dialog.run.mock.calls[0]?.[0].action).toEqual({
      kind: 'node.drain',
      node: 'n3',
      from: 'active',
      scaleUpFirst: true,
    })
  })
  it('shows the hostnames when draining several nodes, and tells each action about the other nodes', async () => {
    const dialog = open(
      [
        { kind: 'node.drain', node: 'n2' },
        { kind: 'node.drain', node: 'n3' },
      ],
      (action) => preview({ subject: 'node' in action ? `node-${action.node}` : '', places }),
    )
    expect(await screen.findByText(/^node-n2 and node-n3\./)).toBeVisible()
    expect(screen.getByText('web on node-n3')).toBeInTheDocument()
    await userEvent.click(await button('Drain 2 nodes'))
    await waitFor(() => expect(dialog.run).toHaveBeenCalledTimes(2))
    expect(dialog.ask.mock.calls[0]?.[0].action).toMatchObject({ node: 'n2', together: ['n3'] })
    expect(dialog.run.mock.calls.map(([{ action }]) => action)).toMatchObject([
      { node: 'n2', together: ['n3'] },
      { node: 'n3', together: ['n2'] },
    ])
  })
  it('offers to move services with local data, and waits for a running move', async () => {
    const data = { written: ['files'], localVolumes: ['files'], hostPaths: [] }
    const services = ['db', 'wiki', 'web'].map((id) =>
      service({ id, name: id, ...(id !== 'web' && { data }) }),
    )
    const tasks = services.map(({ id }) => task({ id, serviceId: id, nodeId: 'n3' }))
    const move = sampleOperation({
      action: { kind: 'service.move', service: 'db', node: 'node1', stackFile: true },
      target: { kind: 'service', id: 'db', name: 'db' },
      state: 'running',
    })
    open(
      [{ kind: 'node.drain', node: 'n3' }],
      () => preview(),
      { nodes: [node({ id: 'n3' })], services, tasks },
      [move],
    )
    await screen.findByText('2 tasks move.')
    await screen.findByText('You can start the drain when every move has finished.')
    expect(screen.getByRole('combobox', { name: 'Move all to' })).toBeVisible()
    expect(await button('Drain node3')).toBeDisabled()
  })
})

describe('removing', () => {
  it('forces the removal of an unreachable node only if the user chooses to', async () => {
    const dialog = open([{ kind: 'node.remove', node: 'n3' }], (action) => {
      if (action.kind !== 'node.remove' || action.force !== true) throw refused('nodeLink.none', true)
      return preview({ title: 'Remove node3?', confirm: 'Remove node3', typedName: 'node3' })
    })
    await userEvent.click(await screen.findByRole('checkbox', { name: 'Continue by force' }))
    await userEvent.type(await screen.findByRole('textbox', { name: 'Type node3 to confirm' }), 'node3')
    await userEvent.click(await button('Remove node3'))
    await waitFor(() => expect(dialog.run).toHaveBeenCalled())
    expect(dialog.run.mock.calls[0]?.[0].action).toMatchObject({ kind: 'node.remove', force: true })
  })
})

describe('activating', () => {
  const activate: ActionInput = {
    kind: 'node.availability',
    node: 'n2',
    availability: 'active',
    from: 'drain',
  }
  const nodes = [
    node({ id: 'n1', hostname: 'node1' }),
    node({ id: 'n2', hostname: 'node2', availability: 'drain' }),
  ]
  const tasksOnNode1 = ['web', 'api'].flatMap((name) =>
    [1, 2].map((slot) => task({ id: `${name}${slot}`, serviceId: name, slot, nodeId: 'n1' })),
  )
  const services = ['web', 'api'].map((name) => service({ id: name, name }))
  const respond = (action: ActionInput) =>
    action.kind === 'cluster.rebalance'
      ? preview({ title: 'Rebalance?', confirm: `Rebalance ${action.services.join(' and ')}` })
      : preview({ title: 'Activate node2?', confirm: 'Activate node2' })

  it('offers to rebalance, and restarts only the checked services', async () => {
    const dialog = open([activate], respond, { nodes, services, tasks: tasksOnNode1 })
    await userEvent.click(await button('Activate node2'))
    await waitFor(() => expect(dialog.onClose).toHaveBeenCalled())
    await userEvent.click(await button('Rebalance 2 services…'))
    const list = await screen.findByRole('group', { name: 'Services to restart' })
    expect(within(list).getAllByRole('checkbox')).toHaveLength(2)
    await userEvent.click(within(list).getByRole('checkbox', { name: 'api' }))
    await userEvent.click(await button('Rebalance web'))
    await waitFor(() => expect(dialog.run).toHaveBeenCalledTimes(2))
    expect(dialog.run.mock.calls.map(([{ action }]) => action)).toEqual([
      activate,
      { kind: 'cluster.rebalance', services: ['web'] },
    ])
  })
  it('does not offer to rebalance if all services are balanced', async () => {
    const dialog = open([activate], respond, { nodes, services, tasks: [] })
    await userEvent.click(await button('Activate node2'))
    await waitFor(() => expect(dialog.onClose).toHaveBeenCalled())
    expect(screen.queryByRole('button', { name: /^Rebalance/ })).toBeNull()
  })
})
