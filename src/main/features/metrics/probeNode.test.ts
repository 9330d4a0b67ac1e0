import { afterEach, beforeEach, expect, test } from 'vitest'
import { AppError } from '#shared/errors.ts'
import {
  closeAlerts,
  cluster,
  nodes,
  openAlerts,
  setClusters,
  setNodesDown,
  startWithChannel,
} from '#testing/alerts/alertsFixture.ts'
import { stub } from '#testing/stub.ts'
import { Metrics, type MetricsDeps } from './metrics.ts'

beforeEach(openAlerts)
afterEach(closeAlerts)

test('a node’s alert has its diagnosis, without waiting for a reading of the metrics', async () => {
  const probed: string[] = []
  const metrics = new Metrics(
    stub<MetricsDeps>({
      currentState: () => null,
      history: stub({}),
      nodeConnections: {
        host: async (_, nodeId) => {
          probed.push(nodeId)
          throw new AppError('docker.notRunning', '')
        },
      },
      setPressures: (_, pressures) =>
        setClusters(cluster('a', 'prod', { nodes: nodes(['w1']) }, { pressures })),
    } satisfies Partial<MetricsDeps>),
  )
  const { wait, channel } = await startWithChannel({ onNodeDown: (id, node) => metrics.probeNode(id, node) })
  setNodesDown('w1')
  await wait(1.5)
  expect(channel.messages).toMatchObject([
    { alerts: [{ because: 'SSH is responding, but Docker is not running', remedy: 'Start Docker on w1.' }] },
  ])
  expect(probed).toEqual(['w1', 'w1'])
})
