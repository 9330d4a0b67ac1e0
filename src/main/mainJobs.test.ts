// The only test in `npm test` that starts the whole app. It verifies each change through the Docker API.
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { startDemoEngine } from '../demo/engine.ts'
import { testApp } from '#testing/appFixture.ts'
import { engineAt } from '#testing/engine/fakeEngine.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { restClient } from '#testing/server/restClient.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'

beforeAll(startFastClock)

const compose = `
services:
  web: { image: 'nginx:alpine', volumes: ['uploads:/uploads'], deploy: { replicas: 2 } }
volumes:
  uploads: { external: true }
`

test('sets up a swarm, rotates a join token, creates an NFS volume, and deploys and monitors a stack', async () => {
  const engine = await startDemoEngine({ nodes: 1, services: 0, randomEvents: false, speed: 50 })
  onTestFinished(() => engine.close())
  const { docker } = engineAt(engine.socketPath)
  await docker.swarmLeave({ force: true })
  const app = await testApp()
  onTestFinished(async () => void (await app.close()))
  const host = await startTestHost(app.handlers)
  onTestFinished(() => host.close())
  const rest = restClient(host)
  const poll = (path: string) =>
    expect.poll(async (): Promise<unknown> => (await rest.get(path)).data, { timeout: 30_000 })

  await rest.post('/api/connections', {
    name: 'prod',
    endpoint: { kind: 'local', socket: engine.socketPath },
  })
  expect(await rest.post('init', { advertiseAddr: '127.0.0.1' })).toMatchObject({ success: true })
  const swarm = await docker.swarmInspect()
  await poll('info').toMatchObject({ swarmId: swarm.ID, managers: 1 })

  await rest.post('join-token/worker/rotate')
  const tokens = (await docker.swarmInspect()).JoinTokens
  expect(tokens.Worker).not.toBe(swarm.JoinTokens.Worker)
  expect(tokens.Manager).toBe(swarm.JoinTokens.Manager)
  expect((await rest.get('join-token/worker')).data.token).toBe(tokens.Worker)

  const volume = { name: 'uploads', nfs: { server: '127.0.0.1:/srv/uploads' } }
  expect(await rest.post('volumes', volume)).toMatchObject({ status: 201, data: { state: 'converged' } })
  expect((await docker.getVolume('uploads').inspect()).Options).toMatchObject({
    type: 'nfs',
    device: ':/srv/uploads',
    o: expect.stringContaining('addr=127.0.0.1'),
  })

  const deploy = await rest.post('deploy-stack', { name: 'shop', compose, wait: 120 })
  expect(deploy).toMatchObject({ data: { state: 'converged' } })
  const task = { Status: { State: 'running' }, Spec: { ContainerSpec: { Mounts: [{ Source: 'uploads' }] } } }
  expect(await docker.listTasks()).toMatchObject([task, task])

  await poll('statistics').toMatchObject({ replicas: { desired: 2, running: 2 } })
  await poll('health').toMatchObject({ overall: 'healthy' })
  expect((await sendRequest(host, 'GET', '/metrics')).text).toContain(
    'swarmdeck_replicas_running{connection="prod"} 2',
  )
  await rest.post('services', {
    name: 'stuck',
    image: 'nginx:alpine',
    constraints: ['node.labels.disk==ssd'],
  })
  await poll('health').toMatchObject({ overall: 'critical', reasons: [{ link: { name: 'stuck' } }] })
})
