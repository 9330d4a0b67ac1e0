import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { ExposureReview } from '#shared/state/exposure.ts'
import type { Operation } from '#shared/state/operation.ts'
import { connection, node, service } from '#testing/renderer/apiFixtures.ts'
import { details, operation } from '#testing/renderer/clusterFixtures.ts'
import {
  accessibilityFindings,
  renderCluster,
  threeManagers,
  type FakeHandlers,
  type RenderClusterOptions,
} from '#testing/renderer/renderCluster.tsx'
import { AddNodeDialog } from './AddNodeDialog.tsx'
import { JoinTokensDialog } from './JoinTokensDialog.tsx'
import { describeExtraManager } from './managerAdvice.ts'

const line = 'docker swarm join --token SWMTKN-1-3p9kwhole-x7q2 10.20.0.11:2377'
const node1 = [{ id: 'n1', name: 'node1' }]
const action = { kind: 'cluster.allowAddress', address: '10.20.0.14' } as const
const allowing = (overrides: Partial<Operation> = {}) => operation({ action, steps: [], ...overrides })

const reviewOf = (ports: Partial<ExposureReview['swarmPorts']>): ExposureReview => ({
  findings: [],
  unchecked: [],
  checking: false,
  checkedAt: null,
  hasPortRules: false,
  swarmPorts: { open: [], restricted: [], unknown: [], extraAddresses: [], ...ports },
})

function renderDialog(
  ports: Partial<ExposureReview['swarmPorts']>,
  answers: FakeHandlers = {},
  snapshot: RenderClusterOptions['snapshot'] = {},
  dialog = <AddNodeDialog usesCommand onUseCommand={() => {}} onClose={() => {}} />,
) {
  const review = () => reviewOf(ports)
  return renderCluster(dialog, {
    snapshot,
    answers: {
      'exposure.review': review,
      'exposure.check': review,
      'swarm.details': () => details(),
      'nodes.ufwCommand': () => 'sudo ufw prepend allow',
      'actions.run': () => allowing(),
      'swarm.joinToken': ({ role }: { role: string }) => ({ role, token: 't', address: 'a', command: line }),
      ...answers,
    },
  })
}
const press = async (name: string) => userEvent.click(await screen.findByRole('button', { name }))
const queryCommand = () => screen.queryByRole('group', { name: 'Join command' })
const findCommand = () => screen.findByRole('group', { name: 'Join command' })

describe('with open swarm ports', () => {
  it('shows the command at once, and fetches the token only to copy or show it', async () => {
    const user = userEvent.setup()
    const view = renderDialog({ open: node1 })
    expect(await findCommand()).toHaveTextContent(/SWMTKN-1-3p9k•+x7q2 10.20.0.11:2377/)
    expect(view.inputsOf('swarm.joinToken')).toEqual([])
    expect(await accessibilityFindings()).toEqual([])
    await user.click(screen.getByRole('button', { name: 'Copy' }))
    await waitFor(async () => expect(await navigator.clipboard.readText()).toBe(line))
    expect(screen.queryByText(line)).toBeNull()
    await press('Show the token')
    expect(await screen.findByText(line)).toBeVisible()
    expect(view.dumpCache()).not.toContain('3p9kwhole')
    await user.click(screen.getByText('Manager'))
    expect(screen.queryByText(line)).toBeNull()
  })

  it('names the nodes whose firewall cannot be read', async () => {
    renderDialog({ unknown: node1 })
    expect(await screen.findByText(/cannot read the firewall on node1/)).toBeVisible()
  })

  it('warns against a new manager while a manager has an old address', async () => {
    const oldAddress = { nodeId: 'n1', name: 'node1', told: '10.20.0.12:2377', now: '10.20.0.14:2377' }
    renderDialog({ open: node1 }, { 'swarm.details': () => details({ oldAddress }) })
    await findCommand()
    await userEvent.click(screen.getByText('Manager'))
    expect(screen.getByText('Do not add a manager yet')).toBeVisible()
  })

  it('says that no server can join through a loopback address', async () => {
    renderDialog({ open: node1 }, { 'swarm.details': () => details({ joinAddress: '127.0.0.1:2377' }) })
    expect(await screen.findByText(/created with the loopback address 127.0.0.1\./)).toBeVisible()
  })

  it('does not reveal the token on a read-only connection', async () => {
    const view = renderDialog({ open: node1 }, {}, { connection: connection({ readOnly: true }) })
    await press('Show the token')
    await press('Copy')
    expect(view.inputsOf('swarm.joinToken')).toEqual([])
  })
})

describe('with restricted swarm ports', () => {
  async function allowAddress() {
    const view = renderDialog({ restricted: node1 }, {}, { nodes: threeManagers })
    await userEvent.type(await screen.findByLabelText('Address of the new server'), '10.20.0.14{Enter}')
    await waitFor(() => expect(view.inputsOf('actions.run')).toEqual([{ connectionId: 'c1', action }]))
    return view
  }

  it('shows the command only after the address is allowed, and notices the new node', async () => {
    const view = await allowAddress()
    expect(queryCommand()).toBeNull()
    view.emitOperation(allowing({ state: 'converged' }))
    await findCommand()
    expect(screen.getByText('Waiting for 10.20.0.14 to join')).toBeVisible()
    expect(screen.getByText('docker swarm leave')).toBeVisible()
    const outsideRaft = node({ id: 'n5', hostname: 'node5', role: 'manager', manager: null })
    view.setSnapshot({ nodes: [...threeManagers, node({ id: 'n4', hostname: 'node4' }), outsideRaft] })
    expect(await screen.findByText('node4 joined the swarm')).toBeVisible()
    expect(screen.queryByRole('button', { name: 'Remove address…' })).toBeNull()
    expect(screen.queryByText('docker swarm leave')).toBeNull()
  })

  it('shows an error instead of the command if a node still blocks the address', async () => {
    const view = await allowAddress()
    const error = new AppError('engine.failed', 'node1 still blocks the address.').toData()
    view.emitOperation(allowing({ state: 'failed', error }))
    expect(await screen.findByText('node1 still blocks the address.')).toBeVisible()
    expect(queryCommand()).toBeNull()
  })

  it('warns if a node was left out, or its rules were not saved', async () => {
    const view = await allowAddress()
    const steps: Operation['steps'] = [{ title: '', state: 'skipped', detail: '' }]
    view.emitOperation(
      allowing({ state: 'converged', steps, detail: 'Allowed. Not saved', advice: [{ text: 'Not saved' }] }),
    )
    expect(await screen.findAllByText(/Not saved/)).toHaveLength(1)
    expect(await screen.findByText('Some nodes may still block the server')).toBeVisible()
  })
})

describe('Join tokens', () => {
  const renderTokens = (ports: Partial<ExposureReview['swarmPorts']>, answers: FakeHandlers = {}) =>
    renderDialog(ports, answers, {}, <JoinTokensDialog onClose={() => {}} />)
  const findCommands = () => screen.findAllByRole('group', { name: 'Join command' })

  it('asks for the address first if the ports are restricted, and shows both tokens on request', async () => {
    renderTokens({ restricted: node1 })
    await screen.findByLabelText('Address of the new server')
    expect(queryCommand()).toBeNull()
    await press('Show the tokens')
    expect(await findCommands()).toHaveLength(2)
    expect(screen.getByText(/only from an allowed address/)).toBeVisible()
    expect(screen.getAllByRole('button', { name: 'Rotate…' })).toHaveLength(2)
    expect(await accessibilityFindings()).toEqual([])
  })

  it('does not wait for a slow node, and keeps the tokens if that node restricts the ports', async () => {
    const check = Promise.withResolvers<ExposureReview>()
    renderTokens({ open: node1 }, { 'exposure.check': () => check.promise })
    expect(await findCommands()).toHaveLength(2)
    check.resolve(reviewOf({ open: node1, restricted: [{ id: 'n2', name: 'node2' }] }))
    expect(await screen.findByText(/only from an allowed address/)).toBeVisible()
    expect(await findCommands()).toHaveLength(2)
  })
})

it.each([
  [1, '2 managers tolerate no more failures than 1, so aim for 3.'],
  [4, 'With 5 managers, 2 can fail.'],
  [7, 'More than 7 managers slow down every change.'],
])('advises on adding a manager to %i', (managers, advice) => {
  expect(describeExtraManager(managers)).toBe(advice)
})

it.each([
  ['nas:/srv/wiki', 1],
  ['//nas/wiki', 0],
])('with the share %s, shows %i reminders of its export', async (wiki, count) => {
  const data = { written: [], localVolumes: [], hostPaths: [], shareLocations: { wiki } }
  renderDialog({ open: node1 }, {}, { services: [service({ data })] })
  await findCommand()
  expect(screen.queryAllByText(/NFS exports on nas must allow/)).toHaveLength(count)
})
