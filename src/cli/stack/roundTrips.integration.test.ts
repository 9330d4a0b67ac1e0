// Over a slow link, each request that waits for another costs a round trip.
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { ClientRequest } from 'node:http'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ClusterPoller } from '#core/state/feed/clusterPoller.ts'
import { getPath } from '#shared/util/json.ts'
import { keyPair } from '#testing/docker/keyPairFixture.ts'
import { startRoundTripRelay } from '#testing/docker/roundTripRelay.ts'
import { getKeyFingerprint, startSshServer } from '#testing/docker/sshServerFixture.ts'
import { startBuildingEngine } from '#testing/engine/buildingEngine.ts'
import { createProjectFolder } from '#testing/stacks/projectFolder.ts'

vi.setConfig({ testTimeout: 120_000 })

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
      '../.ssh/id_ed25519': keyPair('ed25519').private,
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
  /** A busy computer can only add trips, so this returns the lowest count of a few runs with longer waits. */
  async function countTrips(line: string, expected: number): Promise<number> {
    const server = await startSshServer({
      login: (context) => (context.method === 'publickey' ? context.accept() : context.reject(['publickey'])),
      engine: socketPath,
    })
    onTestFinished(() => server.close())
    const counts: number[] = []
    // The first `up` over SSH records another revision, because the engine is no longer local.
    for (const quietMs of [40, 40, 40, 80, 160, 320]) {
      using relay = await startRoundTripRelay({ host: '127.0.0.1', port: server.port }, quietMs)
      const { code, err } = await project.run(`${line} --host-key ${getKeyFingerprint(server.hostKeys[0])}`, {
        env: { DOCKER_HOST: `ssh://me@127.0.0.1:${relay.port}` },
      })
      expect(code, err).toBe(0)
      counts.push(relay.countTrips())
      if (relay.countTrips() <= expected) break
    }
    return Math.min(...counts)
  }
  await trace('up')
  return { write: project.write, trace, countTrips }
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

test.each([
  ['ps', 10],
  ['logs --tail 20', 11],
  ['history', 10],
  ['status shop', 11],
  // One more than on a real swarm, because a simulated manager's identity is checked again.
  ['up', 19],
])('%s takes %i round trips over SSH', async (line, expected) => {
  const { countTrips } = await deployProject()
  expect(await countTrips(line, expected)).toBe(expected)
})
