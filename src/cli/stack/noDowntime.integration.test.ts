// The demo engine fails every task whose tag contains "broken". noDowntime.lab.ts and noDowntime.vm.ts send requests.
import Docker from 'dockerode'
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest'
import { startDemoEngine, type DemoEngine } from '../../demo/engine.ts'
import * as defaults from '../../main/features/stacks/plan/updateDefaults.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { createProjectFolder } from '#testing/stacks/projectFolder.ts'
import type { Report } from './report.ts'

let demo: DemoEngine
let count = 0

beforeAll(startFastClock)
beforeAll(async () => {
  demo = await startDemoEngine({ nodes: 3, services: 0, randomEvents: false, speed: 100 })
})
afterAll(() => demo.close())
afterEach(() => vi.restoreAllMocks())

const CHECK = 'healthcheck: { test: "true" }'
const NO_CHECK = 'healthcheck: { disable: true }'

function create(web: string, others = '') {
  count += 1
  const name = `shop${count}`
  const compose = `services:\n  web: { image: "nginx:\${TAG}", ports: ["${8000 + count}:80"], ${web} }\n${others}`
  const project = createProjectFolder(name, { 'compose.yaml': compose })
  const target = `--host unix://${demo.socketPath}`
  async function run(line: string, TAG = '') {
    const { code, out, err } = await project.run(`${line} --json ${target}`, { env: { TAG } })
    const report: Report = JSON.parse(out)
    const item = (key: string) => report.plan?.items.find((each) => each.name === `${name}_${key}`)
    return { ...report, code, err, item, codes: report.plan?.findings.map((each) => each.code) }
  }
  return { name, target, run, runLine: (line: string) => project.run(line) }
}

test('a service from an earlier release gets start-first only with its next change', async () => {
  const proxy = '  proxy: { image: "traefik:v3.3", command: --providers.docker, restart: always }\n'
  const { run, name } = create(CHECK, proxy)
  vi.spyOn(defaults, 'withUpdateDefaults').mockImplementation(({ spec }) => spec)
  expect((await run('up', '1')).item('web')?.verb).toBe('create')
  expect((await run('up --dry-run', '2')).item('web')?.note).toContain('stop-first')
  vi.restoreAllMocks()
  expect((await run('up', '1')).deploy?.detail).toBe('No changes')

  const update = await run('up', '2')
  expect(update.item('web')).toMatchObject({
    note: expect.stringContaining('start-first'),
    fields: [{ name: 'image' }],
  })
  expect(update.item('proxy')?.verb).toBe('leave')
  expect(update.codes).not.toContain('plan.downtime')
  expect((await run('up', '2')).deploy?.detail).toBe('No changes')

  const rollback = await run(`rollback ${name} 1`)
  expect(rollback.item('web')).toMatchObject({
    note: expect.stringContaining('start-first'),
    fields: [{ name: 'image' }],
  })
  expect(rollback.codes).not.toContain('plan.drift')
  expect((await run(`rollback ${name} 1`)).deploy?.detail).toBe('No changes')
})

test('the choice that a note offers lets a site with a volume overlap', async () => {
  const { run } = create('volumes: ["media:/media"]', 'volumes: { media: }')
  await run('up', '1')
  const { plan } = await run('up --dry-run', '2')
  const choice = plan?.findings
    .find(({ code }) => code === 'plan.downtime')
    ?.fixes?.find((fix) => fix.kind === 'choice')
  const update = await run(`up --choose ${choice?.id}=${choice?.way}`, '2')
  expect([update.code, update.item('web')?.note]).toEqual([0, expect.stringContaining('start-first')])
  expect((await run('up --dry-run', '3')).item('web')?.note).toContain('start-first')
})

test('a server is found in the configuration that a proxy’s Dockerfile copies', async () => {
  const project = createProjectFolder('proxied', {
    'compose.yaml': 'services: { web: { image: python }, proxy: { build: ./proxy, depends_on: [web] } }',
    'proxy/Dockerfile': 'FROM nginx\nCOPY *.conf /etc/nginx/conf.d/\n',
    'proxy/site.conf': 'server { location / { proxy_pass http://web:8000; } }',
  })
  const { out, err } = await project.run(`up --dry-run --host unix://${demo.socketPath}`)
  expect(out + err).toContain('web (port 8000) will get a health check')
})

test('after an automatic rollback, the result names what stays new, and the next deploys work', async () => {
  const { run, name } = create(
    `${CHECK}, depends_on: { migrate: { condition: service_completed_successfully } }`,
    `  migrate: { image: alpine, environment: [TAG] }\n  worker: { image: alpine, environment: [TAG], restart: always, ${CHECK} }\n`,
  )
  await run('up', '1')
  const broken = await run('up', 'broken')
  expect(broken.item('worker')?.note).toContain('stop-first')
  expect(broken.deploy?.state).toBe('rolledBack')
  expect(broken.deploy?.detail).toContain(
    `Rolled back: ${name}_web. Still on the new version: the migration ${name}_migrate and ${name}_worker`,
  )
  expect(broken.err).not.toContain('is down')

  const repeated = await run('up', 'broken')
  expect([repeated.code, repeated.item('migrate')?.verb]).toEqual([1, 'leave'])
  expect(repeated.codes).toContain('plan.rolledBack')
  const fixed = await run('up', '2')
  expect(fixed.code).toBe(0)
  expect(fixed.codes).not.toContain('plan.drift')
})

test('a deploy that leaves a service down prints the command that brings it back', async () => {
  const { run, runLine, name, target } = create(NO_CHECK)
  expect((await run('up', '1')).codes).not.toContain('plan.downtime')
  expect((await run('up --dry-run', '1')).codes).not.toContain('plan.downtime')
  const broken = await run('up', 'broken')
  expect(broken.codes).toContain('plan.downtime')
  expect(broken.deploy).toMatchObject({
    detail: expect.stringContaining(`${name}_web is down.`),
    downServices: [`${name}_web`],
  })
  const command = `rollback ${name} 1 ${target}`
  expect(broken.err).toContain(`swarmdeck ${command}\n`)
  expect((await run('up', 'broken')).err).toContain(`swarmdeck ${command}\n`)
  expect((await runLine(command)).code).toBe(0)
  expect((await run(`status ${name}`)).services).toMatchObject([{ running: 1, health: 'running' }])
})

test('a first deploy that fails has no release to return to', async () => {
  const { run } = create(NO_CHECK)
  const { err } = await run('up', 'broken')
  expect(err).toContain('web is down.')
  expect(err).not.toContain('swarmdeck rollback')
})

test('no rollback is suggested for a service that went down with its node', async () => {
  const { run } = create('deploy: { placement: { constraints: [node.hostname==demo-node3] } }')
  await run('up', '1')
  await run('up', '2')
  const docker = new Docker({ socketPath: demo.socketPath })
  const node = await docker.getNode('demo-node3').inspect()
  const drained = { ...node.Spec, version: node.Version.Index, Availability: 'drain' }
  await new Promise((resolve) => docker.getNode(node.ID).update(drained, resolve))
  const { err } = await run('up', '2')
  expect(err).toContain('web is down.')
  expect(err).not.toContain('swarmdeck rollback')
})
