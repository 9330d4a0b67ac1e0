// Renames on a simulated swarm. upPrune.lab.ts covers the site check and the way back.
import Docker from 'dockerode'
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { startDemoEngine } from '../../demo/engine.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { createProjectFolder } from '#testing/stacks/projectFolder.ts'

vi.setConfig({ testTimeout: 60_000 })
beforeAll(startFastClock)

async function start(command = 'up --prune') {
  const demo = await startDemoEngine({ nodes: 1, services: 0, randomEvents: false, speed: 100 })
  onTestFinished(() => demo.close())
  const docker = new Docker({ socketPath: demo.socketPath })
  const env = { DOCKER_HOST: `unix://${demo.socketPath}`, SWARMDECK_SITE_CHECKS: 'off' }
  return async (name: string, image: string, more = '') => {
    const files = {
      'compose.yaml': `services: { ${name}: { image: "${image}", ${more} } }\nvolumes: { data: {} }`,
    }
    const { code, out, err } = await createProjectFolder('shop', files, { env }).run(command)
    const services = (await docker.listServices()).map(({ Spec }) => Spec?.Name ?? '').toSorted()
    return { code, output: out + err, services: services.join(' ').replaceAll('shop_', '') }
  }
}
const DATA = 'volumes: ["data:/var/lib/postgresql/data"]'
const HOST_PORT = 'ports: [{ target: 80, published: 8080, mode: host }]'
const route = (service: string) =>
  `labels: { traefik.http.routers.a.rule: "Host(\`a.test\`)", traefik.http.services.${service}.loadbalancer.server.port: 80 }`

test.each([
  ['crashes', '', 'nginx:broken', ''],
  ['has the same route', route('a'), 'nginx:broken', route('a')],
  ['fits no node', '', 'nginx:1', 'deploy: { placement: { constraints: [node.labels.gpu==true] } }'],
])('keeps the old service if the new one %s, until a deploy succeeds', async (_, before, image, after) => {
  const up = await start()
  await up('web', 'nginx:1', `restart: always, ${before}`)
  const failed = await up('app', image, `restart: always, ${after}`)
  expect(failed).toEqual({
    code: 1,
    output: expect.stringContaining('Not removed: web'),
    services: 'app web',
  })
  expect(await up('app', 'nginx:2', 'restart: always')).toMatchObject({ code: 0, services: 'app' })
})

test.each([
  ['port', 'nginx', 'ports: ["8080:80"]', 'ports: ["8080:80"]'],
  ['node’s port', 'nginx', HOST_PORT, HOST_PORT],
  ['node’s network', 'nginx', 'network_mode: host', 'network_mode: host'],
  ['router', 'nginx', route('web'), route('app')],
  ['database', 'postgres', DATA, DATA],
])('names the way back if the new service needs the %s', async (_, image, before, after) => {
  const up = await start()
  await up('web', `${image}:7`, `restart: always, ${before}`)
  expect(await up('app', `${image}:broken`, `restart: always, ${after}`)).toEqual({
    code: 1,
    output: expect.stringContaining('Already removed: web. To undo that, roll back to revision 1'),
    services: 'app',
  })
})

test('prunes a plain stack as Docker does', async () => {
  const deploy = await start('deploy -c compose.yaml --prune shop')
  await deploy('web', 'nginx:1')
  expect(await deploy('app', 'nginx:broken')).toMatchObject({ code: 1, services: 'app' })
})
