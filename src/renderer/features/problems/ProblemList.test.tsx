import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { health, node, reason, service } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { toListRow } from './listRows.ts'
import { ProblemList } from './ProblemList.tsx'

const EMPTY = { because: null, remedy: null, evidence: null, action: null, link: null }
const link = { kind: 'node', id: 'n1', name: 'node1' } as const
const web = { kind: 'service', id: 's1', name: 'web' } as const
const nodeDown = reason({
  ...EMPTY,
  kind: 'nodeDown',
  text: 'node1 is down',
  because: 'heartbeat failure',
  link,
})
const downSince = new Date(Date.now() - 150 * 60_000).toISOString()
const offer = (label: string) => ({ label, action: { kind: 'service.restart', service: 'web' } })

function renderRow(findings: object[], affected: Array<{ id: string; name: string }> = []) {
  const problems = findings.map((each) => ({ ...reason(EMPTY), key: '', mutedUntil: null, ...each }))
  const row = toListRow({ id: 'row', severity: 'critical', problems, affected, mutedUntil: null }, 'c1')
  const nodes = [node({ id: 'n1', hostname: 'node1', state: 'down' })]
  return renderCluster(<ProblemList label="Problems" rows={[row]} />, {
    snapshot: { nodes, health: health({ reasons: [nodeDown] }) },
  })
}

it('folds a dead node to its effects and cause, and unfolds its details', async () => {
  const quorum = {
    kind: 'quorumTight',
    text: 'one more manager failure would break the quorum',
    because: '2 of 3',
  }
  const affected = [
    { id: 'a', name: 'shop_db', stack: 'shop', isDown: true },
    { id: 'b', name: 'shop_web', stack: 'shop', isDown: false },
    { id: 'c', name: 'notes', stack: null, isDown: true },
    { id: 'd', name: 'blog_web', stack: 'blog', isDown: false },
  ]
  renderRow([{ ...nodeDown, downSince }, quorum], affected)
  const row = screen.getByRole('listitem')
  expect(row.textContent).toBe(
    'node1 has been down for 2 hRecover…shop_db and notes are down. shop_web and blog_web are degraded. It has stopped reporting to the managers. One more manager failure would break the quorum.',
  )
  await userEvent.click(screen.getByRole('button', { name: /^Details/ }))
  expect(row).toHaveTextContent(/shop_db.*stopped reporting.*2 of 3/)
})

it.each([
  ['Start Docker…', [{ ...nodeDown, downSince, action: offer('Start Docker') }]],
  [
    'Return to node1…',
    [{ kind: 'dataLeft', link: web, action: offer('Return to node1'), alternative: offer('Stay') }],
  ],
  ['Why?', [{ kind: 'dataLeft', link: web, alternative: offer('Stay') }]],
  ['Roll back…', [{ kind: 'failure' }, { kind: 'crashLooping', link: web, action: offer('Roll back') }]],
  ['Show fix', [{ kind: 'mountMissing', link, remedy: 'Mount it.' }]],
  ['Show fix', [{ kind: 'shareSplit', remedy: 'Copy the files first.', action: offer('Change location') }]],
  ['Recover', [{ kind: 'quorumLost' }]],
  ['Show volume', [{ kind: 'serviceDown', link: web, volume: 'team' }]],
])('offers only %s as the next step', (label, findings) => {
  renderRow(findings)
  const buttons = screen.getByRole('listitem').querySelectorAll('.mantine-Button-root')
  expect([...buttons].map(({ textContent }) => textContent)).toEqual([label])
})

it('stops offering to remove a node once it is back', async () => {
  const page = renderRow([{ ...nodeDown, downSince }])
  await userEvent.click(screen.getByRole('button', { name: 'Recover…' }))
  const choices = within(await screen.findByRole('dialog')).getAllByRole('heading', { level: 3 })
  expect(choices.map(({ textContent }) => textContent)).toEqual(['Bring it back', 'Remove it from the swarm'])
  page.setSnapshot({ nodes: [node({ id: 'n1' })], health: health({ reasons: [] }) })
  await waitFor(() => expect(screen.queryByRole('dialog')).toBeNull())
})

it('offers to unpin only the services that have no data on a dead node', async () => {
  const page = renderRow([{ ...nodeDown, downSince }])
  const pinned = (name: string, localVolumes: string[], hostname = 'node1') =>
    service({
      id: name,
      name,
      running: 0,
      constraints: [`node.hostname==${hostname}`],
      data: { written: ['files'], localVolumes, hostPaths: [] },
    })
  page.setSnapshot({
    nodes: [node({ id: 'n1', hostname: 'node1', state: 'down' })],
    health: health({ reasons: [nodeDown] }),
    services: [pinned('wiki', []), pinned('notes', ['files']), pinned('blog', [], 'node2')],
  })
  await userEvent.click(screen.getByRole('button', { name: 'Recover…' }))
  expect(await screen.findByRole('heading', { name: /^Run/ })).toHaveTextContent('Run wiki on another node')
})
