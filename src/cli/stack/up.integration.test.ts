// The demo engine builds nothing, so upBuild.integration.test.ts tests the builds.
import { delimiter, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startDemoEngine, type DemoEngine } from '../../demo/engine.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { createProjectFolder, type Files } from '#testing/stacks/projectFolder.ts'
import type { Report } from './report.ts'
import type { Terminal } from './terminal.ts'

let demo: DemoEngine
let count = 0

beforeAll(startFastClock)
beforeAll(async () => {
  demo = await startDemoEngine({ nodes: 3, services: 0, randomEvents: false, speed: 100 })
})
afterAll(() => demo.close())

const web = (more = '') => `services:\n  web:\n    image: nginx:\${TAG:-1}\n    restart: always\n${more}`

function create(files: Files, name = `shop${(count += 1)}`) {
  const project = createProjectFolder(name, files, { env: { DOCKER_HOST: `unix://${demo.socketPath}` } })
  const plan = async (flags = '', terminal: Partial<Terminal> = {}) => {
    const { out, err } = await project.run(`up --dry-run --json ${flags}`.trim(), terminal)
    const report: Report = JSON.parse(out)
    const services = report.plan?.items.filter(({ kind }) => kind === 'service') ?? []
    const field = (key: string) =>
      services[0]?.fields.find((each) => each.name === key)?.after?.replace(/@.*/, '')
    return { ...report, err, field, services: services.map((each) => each.name) }
  }
  return { ...project, name, plan }
}

test('names the stack as Compose does', async () => {
  const project = create({ 'compose.yaml': web() }, 'My Shop.2')
  expect((await project.plan()).services).toEqual(['myshop2_web'])
  project.write({ 'compose.yaml': `name: named\n${web()}` })
  expect((await project.plan()).services).toEqual(['named_web'])
  project.write({ '.env': 'COMPOSE_PROJECT_NAME=fromenv' })
  expect((await project.plan()).services).toEqual(['fromenv_web'])
  expect((await project.plan('-p given')).services).toEqual(['given_web'])
})

test('reports an error in the last file that sets the key', async () => {
  const project = create({
    'compose.yaml': `include: [jobs.yaml]\n${web('    stop_grace_period: 1s\n')}`,
    'jobs.yaml': '\n\nservices:\n  jobs: { image: nginx, ports: [http] }',
    'prod.yaml': 'services:\n  web:\n    stop_grace_period: soon',
  })
  const { err } = await project.run('up --dry-run -f compose.yaml -f prod.yaml')
  expect(err).toMatch(/soon.*prod\.yaml:3/)
  expect(err).toMatch(/http.*jobs\.yaml:4/)
})

test('takes variables from the shell, then from --env-file or else .env', async () => {
  const environment = '    environment: { A: "${A:-unset}", URL: "${URL:-unset}" }\n'
  const project = create({
    'compose.yaml': web(environment),
    '.env': 'TAG=2\nA=dot\nURL=http://${SITE}',
    'prod.env': 'TAG=3',
  })
  const fromShell = await project.plan('', { env: { TAG: '4', SITE: 'shop' } })
  expect([fromShell.field('image'), fromShell.field('environment.URL')]).toEqual(['nginx:4', 'http://shop'])
  expect((await project.plan()).field('image')).toBe('nginx:2')
  const fromFile = await project.plan('--env-file prod.env')
  expect([fromFile.field('image'), fromFile.field('environment.A'), fromFile.plan?.findings]).toEqual([
    'nginx:3',
    'unset',
    [],
  ])
})

test('finds the files in a parent folder, through -f and through COMPOSE_FILE', async () => {
  const project = create({
    'compose.yaml': web(),
    'deploy/prod.yml':
      'services: { web: { env_file: "${STAGE:-prod}.env", volumes: [./site.conf:/etc/site.conf:ro] } }',
    'prod.env': 'MODE=prod',
    'site.conf': 'listen 80',
  })
  expect((await project.plan('', { cwd: join(project.folder, 'deploy') })).services).toEqual([
    `${project.name}_web`,
  ])
  const merged = await project.plan('-f compose.yaml -f deploy/prod.yml')
  expect(merged.field('environment.MODE')).toBe('prod')
  expect(merged.plan?.items.map(({ kind }) => kind)).toContain('config')
  project.write({ '.env': `COMPOSE_FILE=compose.yaml${delimiter}deploy/prod.yml` })
  expect((await project.plan()).field('environment.MODE')).toBe('prod')
  expect((await create({ 'README.md': '' }).plan()).error?.message).toContain('There is no Compose file')
})

test('uses profiles, and an override file only if it is named', async () => {
  const project = create({
    'compose.yaml': web('  tools: { image: nginx, profiles: [debug] }\n'),
    'compose.override.yaml': 'services: { adminer: { image: nginx } }',
  })
  const list = async (flags: string) => (await project.plan(`-p a ${flags}`)).services.toSorted()
  expect(await list('--profile debug')).toEqual(['a_tools', 'a_web'])
  expect((await project.plan()).err).toContain('compose.override.yaml')
  expect(await list('-f compose.yaml -f compose.override.yaml')).toEqual(['a_adminer', 'a_web'])
})

test('remembers that the override file was chosen, but not that it was named', async () => {
  const project = create({
    'compose.yaml': web(),
    'compose.override.yaml': 'services: { web: { environment: { DEBUG: "1" } } }',
  })
  expect(await project.run('up -f compose.yaml -f compose.override.yaml')).toMatchObject({ code: 0 })
  expect((await project.plan()).error?.hint).toContain('up -f compose.yaml -f compose.override.yaml')
  expect(await project.plan('-f none')).toMatchObject({ changes: true })
  expect(await project.run('up -f none --choose override=in')).toMatchObject({ code: 0 })
  expect(await project.plan()).toMatchObject({ changes: false })
})

const stages = {
  'compose.yaml': web('    environment: { MODE: dev }\n  tools: { image: nginx, profiles: [jobs] }\n'),
  'deploy/prod.yml': 'services: { web: { environment: { MODE: prod } } }',
  'prod.env': 'TAG=2',
}
const PRODUCTION = '-f compose.yaml -f deploy/prod.yml --profile jobs --env-file prod.env'

test('refuses to deploy without the flags of the last deploy, and prints a command that works', async () => {
  const project = create(stages)
  expect(await project.run(`up ${PRODUCTION}`)).toMatchObject({ code: 0 })
  const refused = await project.run('up --yes')
  expect(refused).toMatchObject({
    code: 1,
    err: expect.stringContaining(`swarmdeck up ${PRODUCTION} --yes\n`),
  })
  expect(await project.plan(PRODUCTION)).toMatchObject({ ok: true, changes: false })

  const cwd = join(project.folder, 'deploy')
  const [, flags = ''] = /run: swarmdeck up (.*)/.exec((await project.run('up', { cwd })).err) ?? []
  expect(await project.plan(flags, { cwd })).toMatchObject({ ok: true, changes: false })
  expect((await project.plan('--profile jobs')).error?.message).toMatch(
    /with -f compose.yaml -f \S+prod.yml\. /,
  )
})

test('offers the flags of the last deploy in a terminal', async () => {
  const project = create(stages)
  await project.run(`up ${PRODUCTION}`)
  expect(await project.run('up', { confirm: async () => false })).toMatchObject({ code: 1 })
  const { code, out } = await project.run('up', {
    confirm: async (question) => question.includes(PRODUCTION),
  })
  expect([code, out]).toEqual([0, expect.stringMatching(/No changes.*Revision 1 is live/s)])
})

test('explicit flags win with a warning, and none clears them', async () => {
  const project = create(stages)
  await project.run(`up ${PRODUCTION}`)
  const { field, err } = await project.plan('-f compose.yaml')
  expect(field('environment.MODE')).toBe('dev')
  expect(err).toContain('the last one used deploy/prod.yml, the profile jobs and an env file instead of .env')
  expect(await project.run('up -f none --profile none --env-file none')).toMatchObject({ code: 0 })
  expect(await project.plan()).toMatchObject({ ok: true, changes: false })
})

test.each<[string, string, Files, Terminal['env']?]>([
  ['the default files', '-f compose.yaml --env-file .env', { 'compose.override.yaml': 'services: {}' }],
  [
    'files that COMPOSE_FILE now names',
    '-f deploy/prod.yml -f compose.yaml',
    {},
    { COMPOSE_FILE: 'compose.yaml' },
  ],
  ['a profile that .env now names', '--profile jobs', { '.env': 'COMPOSE_PROFILES=jobs' }],
  ['a profile that is a stored choice', '--profile jobs --choose profiles.jobs=in', {}],
])('needs no flags after a deploy with %s', async (_, flags, later, env = {}) => {
  const project = create({ ...stages, '.env': '' })
  expect(await project.run(`up -p ${project.name} ${flags}`)).toMatchObject({ code: 0 })
  project.write(later)
  expect(await project.plan('', { env })).toMatchObject({ ok: true })
})

test('tells a file in another folder from the default file of the same name', async () => {
  const project = create({ 'compose.yaml': web(), 'deploy/compose.yaml': web() })
  await project.run(`up -p ${project.name} -f deploy/compose.yaml`)
  expect((await project.plan()).error?.message).toContain('with -f deploy/compose.yaml.')
})

test('a project without services is an error', async () => {
  const project = create({ 'compose.yaml': web('    profiles: [web]\n') })
  expect(await project.run('up --yes')).toMatchObject({
    code: 1,
    err: expect.stringContaining('no services'),
  })
  expect(await project.run('up --profile web')).toMatchObject({ code: 0 })
})

test('includes a profile that an earlier deploy excluded', async () => {
  const project = create({ 'compose.yaml': web('  tools: { image: nginx, profiles: [debug] }\n') })
  expect(await project.run('up --choose profiles.debug=out')).toMatchObject({ code: 0 })
  expect((await project.plan('--profile debug')).services).toContain(`${project.name}_tools`)
})

test('refuses a service that Swarm cannot run, even with --yes, and keeps the choice for later deploys', async () => {
  const project = create({ 'compose.yaml': web('  zigbee: { image: nginx, devices: [/dev/ttyUSB0] }\n') })
  const refused = await project.run('up --yes')
  expect(refused.code).toBe(1)
  expect(refused.err).toMatch(/Error: .*zigbee/)
  expect(refused.err).toContain('--choose services.zigbee=omit')
  expect((await project.plan('--choose services.zigbe=omit')).error?.message).toContain(
    'no choice services.zigbe',
  )
  expect((await project.plan('--choose services.zigbee=skip')).error?.message).toContain('the option “skip”')

  expect(await project.run('up --choose services.zigbee=omit')).toMatchObject({ code: 0 })
  expect(await project.plan()).toMatchObject({ ok: true, changes: false, services: [`${project.name}_web`] })
})

test('reports a mistake at its line in the project’s file', async () => {
  const project = create({ 'compose.yaml': web('    imagee: nginx\n') })
  expect((await project.plan()).err).toContain('(compose.yaml:5)')
})

test('takes over a stack of another origin only with --adopt', async () => {
  const project = create({ 'compose.yaml': web(), 'stack.yml': 'services: { web: { image: "nginx:2" } }' })
  expect(await project.run(`deploy -c stack.yml ${project.name}`)).toMatchObject({ code: 0 })
  expect(await project.run('up --yes')).toMatchObject({
    code: 1,
    err: expect.stringContaining('pass --adopt'),
  })
  expect(await project.run('up --adopt')).toMatchObject({ code: 0 })
  expect(await project.plan()).toMatchObject({ ok: true, changes: false })
})

test('uses the short output for up, but not for a stack file or --detach', async () => {
  const project = create({ 'compose.yaml': web() })
  const { name } = project
  const deploy = `deploy -c compose.yaml ${name}`
  await project.run(deploy)
  for (const line of [deploy, `rollback ${name}`]) {
    const { out, err } = await project.run(line, { env: { TAG: '2' } })
    expect(out).toMatch(
      /^Stack \S+ on .*\n\n~ service \S+_web .*\n {4}~ image: .*\n\nPlan: .*\n\S+: The service is up to date.\n$/m,
    )
    expect(err).toMatch(/^(Update \S+_web: .*\n)+$/)
  }
  project.write({ '.env': 'TAG=3' })
  expect((await project.run('up --adopt --detach')).out).toContain(`${name}: Docker accepted the changes`)
})

test('uses the short output for the rollback of a project', async () => {
  const project = create({ 'compose.yaml': web() })
  await project.run('up')
  await project.run('up', { env: { TAG: '2' } })
  const { out, err } = await project.run('rollback')
  expect([out, err]).toEqual([
    expect.stringMatching(/Revision 3 is live\n$/),
    expect.stringMatching(/^✔ web updated .*\n$/),
  ])
})

test('pins a service to the node with its data, and keeps that pin', async () => {
  const project = create({ 'compose.yaml': web('    volumes: [data:/data]\nvolumes: { data: {} }\n') })
  expect((await project.run('up')).out).toContain('node.hostname')
  expect(await project.plan()).toMatchObject({ ok: true, changes: false })
})

test('names the mounted and built scripts that have Windows line endings', async () => {
  const script = '#!/bin/sh\r\n'
  const project = create({
    'compose.yaml': 'services: { web: { build: app, volumes: ["./init.sh:/init.sh:ro"] } }\r\n',
    'init.sh': script,
    'unused.sh': script,
    'app/Dockerfile': 'FROM scratch\r\n',
    'app/.dockerignore': 'ignored.sh\r\n',
    'app/ignored.sh': script,
    'app/start.sh': script,
  })
  const findMessage = async () =>
    (await project.plan()).plan?.findings.find(({ code }) => code === 'plan.lineEndings')?.message
  expect(await findMessage()).toMatch(/^init.sh and app\/start.sh have/)
  project.write({ 'init.sh': '#!/bin/sh\n', 'app/start.sh': '#!/bin/sh\n' })
  expect(await findMessage()).toBeUndefined()
})

test('prints how to keep a mount that it leaves out', async () => {
  const project = create({
    'compose.yaml': 'services: { web: { build: ., volumes: ["./src:/app/src"] } }',
    Dockerfile: 'FROM scratch\nCOPY . /app',
    'src/app.py': 'print()',
  })
  expect((await project.plan()).err).toContain('--choose services.web.volumes./app/src=local')
})

test('keeps a mounted file that the Dockerfile does not copy', async () => {
  const project = create({
    'compose.yaml': 'services: { web: { build: ., volumes: ["./page.txt:/www/page.txt:ro"] } }',
    Dockerfile: 'FROM scratch',
    'page.txt': 'text',
  })
  expect((await project.plan()).plan?.items.map(({ kind }) => kind)).toContain('config')
})
