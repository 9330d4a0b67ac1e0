// Over a slow link, each request that waits for another costs a round trip.
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { ClientRequest } from 'node:http'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ClusterPoller } from '../../main/core/state/feed/clusterPoller.ts'
import { getPath } from '../../shared/util/json.ts'
import { startBuildingEngine } from '../../testing/engine/buildingEngine.ts'
import { createProjectFolder } from '../../testing/stacks/projectFolder.ts'

vi.setConfig({ testTimeout: 60_000 })

const CHANNEL = 'http.client.request.start'

async function deployProject() {
  const { socketPath } = await startBuildingEngine()
  const service = '{ build: ., restart: always }'
  const project = createProjectFolder(
    'shop',
    {
      'compose.yaml': `services: { web: ${service}, worker: ${service} }`,
      Dockerfile: 'FROM scratch\nCOPY . /app',
      'page.txt': 'one',
    },
    { env: { DOCKER_HOST: `unix://${socketPath}` } },
  )
  /** Returns the command's requests, such as `GET /services/ID`. */
  async function trace(line: string, onRequest?: (request: string) => void): Promise<string[]> {
    const requests: string[] = []
    const record = (message: unknown): void => {
      const request = getPath(message, 'request')
      if (!(request instanceof ClientRequest)) return
      const path = request.path.replaceAll(/^\/v[\d.]+|\?.*/g, '').replace(/\w{25,}/, 'ID')
      onRequest?.(`${request.method} ${path}`)
      // The heartbeat delays nothing.
      if (path !== '/_ping') requests.push(`${request.method} ${path}`)
    }
    subscribe(CHANNEL, record)
    onTestFinished(() => void unsubscribe(CHANNEL, record))
    const { code, err } = await project.run(line)
    expect(code, err).toBe(0)
    return [...requests]
  }
  await trace('up --detach')
  return { write: project.write, trace }
}

test('up takes the lock only after the build, and its checks share one read of the cluster', async () => {
  const { write, trace } = await deployProject()
  write({ 'page.txt': 'two' })
  // On a busy computer, a shared read must not expire.
  const now = performance.now.bind(performance)
  const startedAt = now()
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => startedAt + (now() - startedAt) / 100)
  const requestAll = vi.spyOn(ClusterPoller.prototype, 'requestAllSince')
  onTestFinished(() => [clock, requestAll].forEach((spy) => spy.mockRestore()))
  let readsBeforeUpdate: number | undefined
  const requests = await trace('up --detach', (request) => {
    if (request === 'POST /services/ID/update')
      readsBeforeUpdate ??= requestAll.mock.results.filter(({ value }) => value === true).length
  })
  expect(requests.indexOf('POST /configs/create')).toBeGreaterThan(requests.indexOf('POST /build'))
  // One read follows the copies, and one follows the lock.
  expect(readsBeforeUpdate).toBe(2)
})

test('ps needs only the first read of the cluster and the history, and logs does not wait for that read', async () => {
  const { trace } = await deployProject()
  await trace('up')
  const requests = await trace('ps')
  expect(requests.slice(0, 8).toSorted()).toEqual(
    ['events', 'info', 'networks', 'networks', 'nodes', 'services', 'swarm', 'version'].map(
      (each) => `GET /${each}`,
    ),
  )
  expect(requests.slice(8, 11)).toEqual(['GET /tasks', 'GET /tasks', 'GET /configs'])
  expect(requests).not.toContain('GET /services/ID')
  const logs = await trace('logs --tail 20')
  expect(logs.lastIndexOf('GET /nodes')).toBeLessThan(logs.indexOf('GET /tasks'))
})
