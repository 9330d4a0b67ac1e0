import { expect, it } from 'vitest'
import { checkProposal } from '#testing/actions/preflightFixture.ts'
import { sampleNode, sampleState } from '#testing/state/samples.ts'
import { toNewService } from '../../services/index.ts'

it.each([
  ['C:\\shop/html', {}, ['outage']],
  ['\\\\nas\\html', {}, ['outage']],
  ['/srv/c:html', {}, []],
  ['C:\\html', { os: 'windows' }, []],
  ['C:\\html', { hostname: 'docker-desktop' }, []],
])('checks the bind mount %s on the node %j', async (Source, node, expected) => {
  const ContainerSpec = { Image: 'web', Mounts: [{ Type: 'bind', Source, Target: '/html', ReadOnly: true }] }
  const service = toNewService('web', {
    Name: 'web',
    Mode: { Replicated: { Replicas: 1 } },
    TaskTemplate: { ContainerSpec },
  })
  const { problems } = await checkProposal(
    { services: [{ ...service, lookup: null }] },
    { state: sampleState({ nodes: [sampleNode(node)] }) },
  )
  expect(problems.flatMap(({ harm }) => harm?.kind ?? [])).toEqual(expected)
})
