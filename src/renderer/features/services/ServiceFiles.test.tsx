import { waitFor } from '@testing-library/react'
import { expect, test } from 'vitest'
import { service, task } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { ServiceFiles } from './ServiceFiles.tsx'

const Mounts = [
  { Type: 'bind', Source: '/var/run/docker.sock', Target: '/docker.sock' },
  { Type: 'volume', Target: '/anonymous' },
  { Type: 'bind', Source: '/srv/web', Target: '/conf' },
]
const crashLoop = [
  task({ nodeId: 'n1', phase: 'failed', containerId: 'a', since: '2026-01-01T10:00:01Z' }),
  task({ nodeId: 'n2', phase: 'failed', containerId: 'b', since: '2026-01-01T10:00:02Z' }),
  task({ nodeId: 'n3', phase: 'starting', containerId: 'c', since: '2026-01-01T10:00:03Z' }),
]

test.each([
  ['where the last task ran', crashLoop, 'n2'],
  ['that a stopped service is pinned to', [], 'n4'],
])('opens the first mount with files on the node %s', async (_, tasks, node) => {
  const web = service({ constraints: ['node.hostname==node4'] })
  const { inputsOf } = renderCluster(<ServiceFiles service={web} tasks={tasks} />, {
    answers: { 'services.inspect': () => ({ Spec: { TaskTemplate: { ContainerSpec: { Mounts } } } }) },
  })
  await waitFor(() =>
    expect(inputsOf('files.list')).toMatchObject([
      { location: { kind: 'bind', service: web.id, target: '/conf', node } },
    ]),
  )
})
