// How the guards of hazardMatrix.integration.test.ts treat scripts that nobody watches.
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { hostnameOf } from '#shared/databases/rabbitMq.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import {
  findDemoService,
  startHazardSwarm,
  writeTaskFile,
  type HazardSwarm,
} from '#testing/stacks/hazardSwarm.ts'
import { createProjectFolder } from '#testing/stacks/projectFolder.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

vi.setConfig({ testTimeout: 60_000 })
beforeAll(startFastClock)

let swarm: HazardSwarm
let count = 0
beforeAll(async () => void (swarm = await startHazardSwarm(3, 50)))
afterAll(() => swarm.close())

const ON_MANAGER = { placement: { constraints: ['node.role==manager', 'node.hostname==demo-node1'] } }
const toFile = (web: object) =>
  JSON.stringify({ services: { web: { image: 'nginx:1.27', ...web } }, volumes: { data: {} } }, null, 2)

async function post(path: string, body: object) {
  const host = await startTestHost(swarm.app.handlers)
  onTestFinished(() => host.close())
  return sendRequest(host, 'POST', `/api/swarm/${path}`, body)
}

function openPipeline() {
  const stack = `pipeline${(count += 1)}`
  const project = createProjectFolder(
    stack,
    {},
    { env: { DOCKER_HOST: `unix://${swarm.engine.socketPath}` } },
  )
  async function run(expected: number, line: string, web?: object) {
    if (web) project.write({ 'compose.yaml': toFile(web) })
    const { code, out, err } = await project.run(line.replace('deploy', `deploy -c compose.yaml ${stack}`))
    expect(code, out + err).toBe(expected)
    return out + err
  }
  return { stack, service: `${stack}_web`, run }
}

test.each<[string, object, object, boolean]>([
  ['data', { volumes: ['data:/data'] }, {}, true],
  ['pinStorage: false', { volumes: ['data:/data'] }, { pinStorage: false }, false],
  ['only logs', { volumes: ['data:/var/log/nginx'] }, {}, false],
  ['two replicas', { volumes: ['data:/data'], deploy: { replicas: 2 } }, {}, false],
])('a script’s new service with %s is pinned: %j', async (_, web, options, isPinned) => {
  const { text } = await post('deploy-stack', { name: 'new', compose: toFile(web), dryRun: true, ...options })
  expect(text.includes('plan.pinAdded'), text).toBe(isPinned)
})

test.each([undefined, false])('REST creates a service with pinStorage: %s', async (pinStorage) => {
  const name = `single${(count += 1)}`
  const mounts = [{ type: 'volume', source: name, target: '/data', readOnly: false }]
  const { status, text } = await post('services?wait=60', { name, image: 'nginx:1.27', mounts, pinStorage })
  expect(status, text).toBe(201)
  expect(findDemoService(swarm, name).task.spec.Placement?.Constraints ?? []).toHaveLength(
    pinStorage === false ? 0 : 1,
  )
})

test('up prints the choice that keeps an anonymous volume', async () => {
  const { service, run } = openPipeline()
  const web = { volumes: ['/uploads'], restart: 'always', deploy: ON_MANAGER }
  await run(0, 'up', web)
  writeTaskFile(swarm, service, '/uploads/cat.jpg')
  expect(await run(1, 'up', { ...web, environment: ['A=1'] })).toContain(
    '--choose services.web.keep./uploads=keep',
  )
})

test('an automatic rollback ignores the files of the failed version', async () => {
  const { stack, service, run } = openPipeline()
  const web = { volumes: ['/uploads'], deploy: ON_MANAGER }
  await run(0, 'deploy', web)
  await run(0, 'deploy', { ...web, environment: ['A=1'] })
  writeTaskFile(swarm, service, '/uploads/a.db')
  const { stacks } = clientOf(swarm)
  const target = { connectionId: swarm.connectionId, stack }
  const revision = (await stacks.revisions(target)).at(-1)?.id ?? ''
  expect((await stacks.planRevision({ ...target, revision })).dataRisks).toHaveLength(1)
  const plan = await stacks.planRevision({ ...target, revision, isAutomatic: true })
  vi.setSystemTime(Date.now() + 60_000)
  await runToSuccess(swarm, { kind: 'stack.deploy', stack, plan: plan.id })
})

test('a deploy checks the files again if its plan is old', async () => {
  const { stack, service, run } = openPipeline()
  await run(0, 'deploy', { volumes: ['/uploads'], deploy: ON_MANAGER })
  const text = toFile({ volumes: ['/uploads'], deploy: ON_MANAGER, environment: ['A=1'] })
  const source = { files: [{ path: 'a.yml', text }], compose: ['a.yml'] }
  const plan = await clientOf(swarm).stacks.plan({ connectionId: swarm.connectionId, stack, source })
  writeTaskFile(swarm, service, '/uploads/cat.jpg')
  vi.setSystemTime(Date.now() + 60_000)
  await expect(swarm.run({ kind: 'stack.deploy', stack, plan: plan.id })).rejects.toMatchObject({
    code: 'data.atRisk',
  })
})

test('RabbitMQ gets its host name back after its stack was removed', async () => {
  const { stack, service, run } = openPipeline()
  const web = { image: 'rabbitmq:4', volumes: ['data:/var/lib/rabbitmq'], deploy: ON_MANAGER }
  await run(0, 'deploy', { ...web, hostname: 'first' })
  await run(0, `down -p ${stack} --yes`)
  await run(0, 'deploy', web)
  expect(hostnameOf({ TaskTemplate: findDemoService(swarm, service).task.spec })).toBe('first')
})
