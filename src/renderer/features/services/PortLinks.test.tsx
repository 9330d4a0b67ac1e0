import { screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { endpoint } from '#shared/model/connection.ts'
import { connection, node, service, task } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { PortLinks } from './PortLinks.tsx'

it('links to a ready node, and shows ports that a browser cannot open as text', () => {
  const nodes = [
    node({ id: 'a', hostname: 'node1', address: '10.0.0.1', state: 'down' }),
    node({ id: 'b', hostname: 'node2', address: '10.0.0.2' }),
  ]
  const web = service({
    ports: [
      { published: 8080, target: 80, protocol: 'tcp', mode: 'ingress' },
      { published: 514, target: 514, protocol: 'udp', mode: 'ingress' },
    ],
  })
  const view = renderCluster(<PortLinks services={[web]} />, { snapshot: { nodes } })
  const links = screen.getAllByRole('link')
  expect(links.map((link) => [link.textContent, link.getAttribute('href')])).toEqual([
    ['node2:8080', 'http://10.0.0.2:8080'],
  ])
  expect(screen.getByRole('main')).toHaveTextContent('514 to 514/udp, ingress')
  view.setSnapshot({ connection: connection({ demo: true }) })
  expect(screen.queryByRole('link')).toBeNull()
  view.setSnapshot({ connection: connection() })
  view.rerender(<PortLinks services={[web]} nameOf={({ name }) => name} />)
  expect(screen.getByRole('main')).toHaveTextContent('web node2:8080 to 80/tcp, ingress')
})

it('offers a port forward if the cluster is behind a jump host', async () => {
  const web = service({
    ports: [80, 81].map((target) => ({ published: 8000 + target, target, protocol: 'tcp', mode: 'ingress' })),
  })
  const ssh = endpoint.parse({ kind: 'ssh', host: 'prod', user: 'ann', auth: { kind: 'auto' } })
  const createNodes = (isDirect: boolean) => [
    node({ address: '10.0.0.1', access: { address: '10.0.0.1', isDirect } }),
  ]
  const view = renderCluster(<PortLinks services={[web]} />, {
    snapshot: {
      connection: connection({ endpoint: ssh }),
      nodes: createNodes(true),
      tasksByService: new Map([[web.id, [task()]]]),
    },
    answers: { 'forwards.ports': () => [] },
  })
  expect(screen.queryByRole('button', { name: /through SSH/ })).toBeNull()
  view.setSnapshot({ nodes: createNodes(false) })
  await userEvent.click(screen.getByRole('button', { name: /through SSH: port 81/ }))
  expect(await screen.findByRole('combobox', { name: 'Port in the container' })).toHaveValue('81')
})
