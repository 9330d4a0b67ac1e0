import { screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import type { BrokenRoute, NetworkState, NetworkTest } from '#shared/model/setup/networkTest.ts'
import { meshResult, overlayTestWith } from '#testing/shared/meshSamples.ts'
import { sampleOperation } from '#testing/shared/samples.ts'
import { accessibilityFindings, renderCluster } from '#testing/renderer/renderCluster.tsx'
import { connection } from '#testing/renderer/apiFixtures.ts'
import { NetworkTestPage } from './NetworkTestPage.tsx'

const at = '2026-01-01T10:00:00.000Z'
const route: BrokenRoute = {
  from: 'n2',
  to: 'n3',
  port: 'data',
  label: '4789/udp',
  state: 'blocked',
  sent: 50,
  arrived: 0,
  latencyMs: null,
  holder: '',
  reason: 'A rule of iptables on node3 drops UDP 4789.',
  rule: '-A INPUT -p udp --dport 4789 -j DROP',
  place: 'node3, table filter, chain INPUT',
  remedies: [
    {
      id: 'open:n3:in:4789/udp',
      machineId: 'n3',
      label: 'Open 4789/udp on node3',
      commands: ['iptables -I INPUT 1 -p udp --dport 4789 -s 10.0.0.2 -j ACCEPT'],
      note: 'Opens it to 10.0.0.2 only.',
      runnable: true,
      keep: ['apt-get install -y iptables-persistent && netfilter-persistent save'],
    },
  ],
  tests: 2,
  since: at,
}
const test: NetworkTest = {
  at,
  tookMs: 900,
  probes: 300,
  nodes: ['n1', 'n2', 'n3'].map((id, index) => ({
    id,
    name: `node${index + 1}`,
    address: `10.0.0.${index + 1}`,
    manager: true,
    untested: '',
  })),
  ways: { data: '-ooo-ooo-' },
  latencies: [],
  broken: [],
}
const renderPage = (state: Partial<NetworkState>) => {
  const fullState = { everyMinutes: 10, running: false, latest: null, overlay: null, earlier: [], ...state }
  return renderCluster(<NetworkTestPage />, {
    answers: {
      'nodes.watchNetwork': () => [fullState],
      'nodes.testNetwork': () => fullState,
      'nodes.setNetworkInterval': () => undefined,
      'actions.run': () => sampleOperation(),
    },
  })
}
const press = (name: string | RegExp) => userEvent.click(screen.getByRole('button', { name }))

it('shows a blocked connection and its firewall rule, and can open the port permanently', async () => {
  const { inputsOf } = renderPage({ latest: { ...test, ways: { data: '-ooo-xoo-' }, broken: [route] } })
  expect(
    await screen.findByRole('heading', { level: 2, name: /^1 of 6 directions is broken/ }),
  ).toHaveTextContent('1 of 6 directions is broken: node2 to node3 loses all overlay traffic.')
  expect(screen.getByLabelText('Blocking rule')).toHaveTextContent(route.rule)
  expect(screen.getByRole('group', { name: 'Commands' })).not.toHaveTextContent('apt-get')
  await userEvent.click(screen.getByRole('checkbox', { name: /Keep the port open/ }))
  expect(screen.getByRole('group', { name: 'Commands' })).toHaveTextContent('apt-get')
  await press('Open 4789/udp on node3')
  expect(inputsOf('actions.run')).toMatchObject([
    { action: { kind: 'node.openPort', node: 'n3', port: '4789/udp', lasting: true } },
  ])
  expect(await accessibilityFindings()).toEqual([])
})

it('shows no details panel for a healthy network until a cell is clicked', async () => {
  const { inputsOf } = renderPage({ latest: test })
  await screen.findByRole('heading', { name: 'Traffic gets through in all 6 directions.' })
  expect(screen.queryByRole('heading', { name: 'node1 to node2' })).toBeNull()
  await userEvent.click(screen.getByRole('gridcell', { name: /^node1 to node2/ }))
  expect(screen.getByRole('heading', { name: 'node1 to node2' })).toBeVisible()
  await press('Test again')
  expect(inputsOf('nodes.testNetwork')).toHaveLength(1)
})

it.each([
  ['works', /and the routing mesh work/],
  ['untested', /mesh was not tested on node2 because the kernel has no IPVS/],
  ['lxcModule', /routing mesh fails on node2/],
] as const)('shows the routing mesh result: %s', async (outcome, text) => {
  const mesh = [
    meshResult('n1', 'works'),
    meshResult('n2', outcome),
    meshResult('n3', 'works'),
    meshResult('removed', 'unknown'),
  ]
  renderPage({ latest: test, overlay: overlayTestWith(...mesh) })
  expect(await screen.findByText(text)).toBeVisible()
})

it('shows an empty state before the first test', async () => {
  renderPage({})
  expect(await screen.findByRole('heading', { name: 'Not tested yet' })).toBeVisible()
})

it('can test a read-only connection, but only while it is connected', async () => {
  const { setSnapshot } = renderPage({ latest: test })
  setSnapshot({ connection: connection({ readOnly: true }) })
  expect(await screen.findByRole('button', { name: 'Test again' })).not.toHaveAttribute(
    'aria-disabled',
    'true',
  )
  setSnapshot({ connection: connection({ readOnly: true }), link: { state: 'idle' } })
  expect(screen.getByRole('button', { name: 'Test again' })).toHaveAttribute('aria-disabled', 'true')
})
