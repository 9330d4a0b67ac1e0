// Tests importing Portainer and Dokploy template catalogs from small local Git repositories.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { parse } from 'yaml'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import type { TemplateAnswers } from '#shared/model/apps/template.ts'
import { testApp, type TestApp } from '#testing/appFixture.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { parsePortainerCatalog } from './portainer.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

let app: TestApp
let connectionId = ''
let node = ''
let folder = ''

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'swarmdeck-catalogue-'))
  app = await testApp()
  ;({ id: connectionId } = await app.handlers.connections.openDemo(undefined, app.context))
  const [first] = await app.handlers.nodes.list({ connectionId }, app.context)
  node = first?.hostname ?? ''
})
afterAll(async () => {
  await app.close()
  rmSync(folder, { recursive: true, force: true })
})

/** Commits the files and returns the repository's path. */
function repository(name: string, files: Readonly<Record<string, string>>): string {
  const path = join(folder, name)
  const git = (...args: string[]) => execFileSync('git', ['-C', path, ...args])
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(path, file)), { recursive: true })
    writeFileSync(join(path, file), text)
  }
  git('init', '-q')
  git('add', '.')
  git('-c', 'user.name=a', '-c', 'user.email=a@b.example', 'commit', '-qm', 'x')
  return path
}
const make = (url: string, id: string, answers: Partial<TemplateAnswers>): Promise<StackSource> =>
  app.handlers.templates.files(
    {
      connectionId,
      catalogue: url,
      id,
      stack: 'new',
      answers: { node, domain: '', port: null, values: {}, ...answers },
    },
    app.context,
  )
const add = (url: string) => app.handlers.templates.addCatalogue({ url, ref: '', path: '' }, app.context)
const listed = async (url: string) =>
  (await app.handlers.templates.list(undefined, app.context)).templates.filter(
    (each) => each.catalogue === url,
  )

const notes = {
  'blueprints/notes/docker-compose.yml': `services:
  notes:
    image: notes:1.2
    restart: unless-stopped
    ports: [8000]
    environment:
      - DB_PASSWORD
      - URL=https://\${HOST}
    volumes:
      - data:/data
      - ../files/app.conf:/etc/app.conf
    networks: [dokploy-network]
volumes: { data: {} }
networks: { dokploy-network: { external: true } }
`,
  'blueprints/notes/template.toml': `[variables]
main_domain = "\${domain}"
db_password = "\${password:24}"
admin_password = "\${password:12}"
key = "\${base64:32}"
payload = '{"role":"anon"}'
smtp_host = ""
[config]
env = ["HOST=\${main_domain}", "PAGE=http://\${main_domain}:8000/", "DB_PASSWORD=\${db_password}", "TOKEN=\${jwt:key:payload}", "HASH=\${hash:10}"]
[[config.domains]]
serviceName = "notes"
port = 8_000
host = "\${main_domain}"
[[config.mounts]]
filePath = "app.conf"
content = "password=\${db_password}"
`,
  'blueprints/notes/meta.json': '{"name":"Notes","version":"1.2","description":"Notes.","tags":["office"]}',
}

it('imports Dokploy templates and explains why one was skipped', { tags: 'posix' }, async () => {
  // Templates behind a symbolic link must be ignored.
  mkdirSync(join(folder, 'dokploy'))
  symlinkSync('blueprints', join(folder, 'dokploy', 'again'))
  const url = repository('dokploy', { ...notes, 'blueprints/broken/template.toml': 'x = [' })
  expect(await add(url)).toMatchObject({
    templates: 1,
    leftOut: [{ id: 'broken', reason: 'The template has no docker-compose.yml.' }],
  })
  expect(await listed(url)).toMatchObject([
    {
      id: 'notes',
      name: 'Notes',
      category: 'Office',
      version: '1.2',
      site: { port: 8000 },
      place: 'any',
      fields: [
        { name: 'admin_password', of: 'password' },
        { name: 'smtp_host', required: false },
      ],
    },
  ])
  const source = await make(url, 'notes', { domain: 'notes.example.com' })
  const { env, files } = source
  expect(env).toMatchObject({
    HOST: 'notes.example.com',
    DB_PASSWORD: expect.stringMatching(/^[a-z0-9]{24}$/),
    HASH: expect.stringMatching(/^[0-9a-f]{10}$/),
  })
  const payload = Buffer.from(env['TOKEN']?.split('.')[1] ?? '', 'base64url').toString()
  expect(JSON.parse(payload)).toMatchObject({ role: 'anon' })
  expect(files.find(({ path }) => path === 'files/app.conf')?.text).toBe(`password=${env['DB_PASSWORD']}`)
  const { services } = parse(files[0]?.text ?? '')
  expect(services.notes).toMatchObject({
    networks: ['default', 'edge_public'],
    deploy: { labels: { 'traefik.http.services.new-notes.loadbalancer.server.port': '8000' } },
  })
  expect(services.notes).not.toHaveProperty('ports')
  const byPort = await make(url, 'notes', { port: 20_080 })
  expect(byPort.env['PAGE']).toMatch(/^http:\/\/[\d.]+:20080\/$/)
  const plan = await app.handlers.stacks.plan(
    { connectionId, stack: 'new', source, prune: false, resolveImage: 'never' },
    app.context,
  )
  expect(plan.findings.filter(({ severity }) => severity === 'error')).toEqual([])
})

it('pins a Dokploy template’s folders to the chosen node, and accepts Dokploy- and Compose-only syntax', async () => {
  const url = repository('loose', {
    'db/docker-compose.yml': `services:
  db:
    image: db:1
    environment: ['TOKEN=\${TOKEN:?}']
    labels: [traefik.enable=true]
    volumes: [../files/data:/data, ../files/data:/data, ../files/start.sh:/start.sh]
`,
    'db/template.toml': `[config]
mounts = []
env = ["TOKEN=", "PORT=\${PORT:-5}"]
domains = [
  { serviceName = "db", port = 80, host = "db.yourdomain.com" },
  { serviceName = "db", port = 81, host = "api.yourdomain.com" },
]
[[config.mounts]]
filePath = "start.sh"
content = "echo \\$HOME"
`,
  })
  await add(url)
  expect(await listed(url)).toMatchObject([
    { place: 'any', creates: { volumes: 1 }, fields: [{ name: 'TOKEN', required: true }] },
  ])
  const source = await make(url, 'db', { domain: 'my.example.com', values: { TOKEN: 'typed' } })
  expect(source.env).toEqual({ TOKEN: 'typed', PORT: '5' })
  expect(source.files[1]?.text).toBe('echo \\$HOME')
  expect(parse(source.files[0]?.text ?? '').services.db.deploy).toMatchObject({
    placement: { constraints: [`node.hostname == ${node}`] },
    labels: expect.arrayContaining([
      'traefik.http.routers.new-db.rule=Host(`my.example.com`)',
      'traefik.http.routers.new-db-2.rule=Host(`api.my.example.com`)',
    ]),
  })
  const plan = await app.handlers.stacks.plan(
    { connectionId, stack: 'new', source, prune: false, resolveImage: 'never' },
    app.context,
  )
  expect(plan.findings.filter(({ severity }) => severity === 'error')).toEqual([])
})

const environmentOf = (source: StackSource) =>
  Object.values(loadStack(source).file?.services ?? {})[0]?.environment

it('passes Dokploy and Portainer form values to the service unchanged', async () => {
  const dokploy = repository('typed', {
    'app/docker-compose.yml': `services:
  app:
    image: app:1
    env_file: .env
    environment: ['DIRECT=\${PASSWORD}']
`,
    'app/template.toml': `[variables]
email = "\${email}"
password = "\${password:20}"
db_password = "\${password}"
admin_password = "\${password:12}"
[config]
env = ["EMAIL=\${email}", "PASSWORD=\${admin_password}", "A=\${password}", "B=\${password}", "DB=\${db_password}", "FROM=<\${EMAIL}>"]
`,
  })
  const portainer = repository('typedBox', {
    'templates.json': JSON.stringify({
      version: '3',
      templates: [{ type: 1, title: 'Box', image: 'box:1', env: [{ name: 'PASSWORD' }] }],
    }),
  })
  await add(dokploy)
  await add(portainer)
  for (const typed of ['pa$word1', `$$ \${x:-y} \${email} "it's" \\n #\\`]) {
    const source = await make(dokploy, 'app', { values: { email: 'me@mail.example', admin_password: typed } })
    const generated = source.env['password']
    expect(environmentOf(source)).toEqual({
      EMAIL: 'me@mail.example',
      FROM: '<me@mail.example>',
      PASSWORD: typed,
      DIRECT: typed,
      A: generated,
      B: generated,
      DB: expect.stringMatching(/^[a-z0-9]{16}$/),
    })
    expect(environmentOf(await make(portainer, 'Box', { values: { PASSWORD: typed } }))).toEqual({
      PASSWORD: typed,
    })
  }
})

it('imports Portainer container and stack templates', async () => {
  const stacks = repository('stacks', { 'wiki/stack.yml': 'services: { wiki: { image: "wiki:$TAG" } }\n' })
  const entry = { type: 3, title: 'Wiki', description: 'A wiki.', categories: ['Office'] }
  const url = repository('portainer', {
    'templates.json': JSON.stringify({
      version: '3',
      templates: [
        {
          ...entry,
          repository: { url: stacks, stackfile: 'wiki/stack.yml' },
          env: [
            { name: 'TAG', label: 'Version', default: '2' },
            { name: 'MODE', preset: true, default: 'x' },
          ],
        },
        {
          type: 1,
          title: 'Box',
          image: 'box:1',
          env: [{ name: 'box.mode', default: 'on' }],
          ports: ['53:53/tcp', '53:53/udp', '80/tcp'],
          volumes: [
            { container: '/config', bind: '/portainer/box' },
            { container: '/etc/localtime', bind: '/etc/localtime', readonly: true },
          ],
        },
        entry,
      ],
    }),
  })
  expect((await add(url)).leftOut).toEqual([{ id: 'Wiki 2', reason: expect.stringContaining('repository') }])
  expect(await listed(url)).toMatchObject([
    {
      name: 'Box',
      place: 'any',
      fields: [{ value: 'on' }, { of: 'port', value: '53' }, { of: 'port', value: '8080' }],
    },
    { name: 'Wiki', fields: [{ name: 'TAG', value: '2' }] },
  ])
  const box = await make(url, 'Box', { values: { PUBLISHED_80: '8090' } })
  expect(box.env).toEqual({ box_mode: 'on', PUBLISHED_53: '53', PUBLISHED_80: '8090' })
  expect(parse(box.files[0]?.text ?? '').services.app).toMatchObject({
    environment: ['box.mode=${box_mode}'],
    ports: ['${PUBLISHED_53}:53/tcp', '${PUBLISHED_53}:53/udp', '${PUBLISHED_80}:80/tcp'],
    volumes: ['config:/config', '/etc/localtime:/etc/localtime:ro'],
  })
  const { env, git } = await make(url, 'Wiki', { values: { TAG: '3' } })
  expect(env).toEqual({ TAG: '3', MODE: 'x' })
  expect(git).toMatchObject({ url: stacks, path: 'wiki/stack.yml' })
})

it('does not let a remote catalog reference local folders', () => {
  const entry = { type: 3, title: 'Wiki', repository: { url: '/srv/stacks', stackfile: 'a.yml' } }
  const json = JSON.stringify({ version: '3', templates: [entry] })
  const read = () => Promise.reject(new Error('It was read.'))
  const [wiki] = parsePortainerCatalog(json, 'https://git.example.com/shelf.git', read)
  expect(() => wiki?.template()).toThrow('a local folder')
})

it('reloads a catalog after a new commit, and can remove it', async () => {
  const url = repository('growing', notes)
  await add(url)
  repository('growing', { 'blueprints/notes/meta.json': '{"name":"Better notes"}' })
  await app.handlers.templates.refreshCatalogue({ url }, app.context)
  expect(await listed(url)).toMatchObject([{ name: 'Better notes' }])
  await app.handlers.templates.removeCatalogue({ url }, app.context)
  expect(await listed(url)).toEqual([])
})

it('offers a newer template version, keeping passwords and manual edits', async () => {
  const url = repository('moving', notes)
  await add(url)
  const created = await make(url, 'notes', { port: 20_080 })
  const files = created.files.map((file) => ({
    ...file,
    text: file.text.replace(/image: .*\n/, '$&    hostname: own\n'),
  }))
  const plan = await app.handlers.stacks.plan(
    { connectionId, stack: 'new', source: { ...created, files }, prune: false, resolveImage: 'never' },
    app.context,
  )
  const action = { kind: 'stack.deploy', stack: 'new', plan: plan.id } as const
  const { id } = await app.handlers.actions.run({ connectionId, action }, app.context)
  for await (const { operations } of app.handlers.actions.watch(undefined, app.context))
    if (operations.some((each) => each.id === id && each.state !== 'running')) break
  const request = { connectionId, stack: 'new' }
  expect(await app.handlers.stacks.newTemplate(request, app.context)).toBeNull()
  repository('moving', {
    'blueprints/notes/docker-compose.yml': notes['blueprints/notes/docker-compose.yml'].replace(
      'notes:1.2',
      'notes:1.3',
    ),
    'blueprints/notes/meta.json': '{"name":"Notes","version":"1.3"}',
  })
  await app.handlers.templates.refreshCatalogue({ url }, app.context)
  expect(await app.handlers.stacks.newTemplate(request, app.context)).toEqual({
    name: 'Notes',
    from: '1.2',
    to: '1.3',
  })
  const { source } = await app.handlers.stacks.newestFiles(request, app.context)
  expect(parse(source.files[0]?.text ?? '').services.notes).toMatchObject({
    image: 'notes:1.3',
    hostname: 'own',
  })
  expect(source.env).toEqual({})
  const next = await app.handlers.stacks.plan(
    { ...request, source, prune: false, resolveImage: 'never' },
    app.context,
  )
  expect(next.items.filter(({ verb }) => verb !== 'leave')).toMatchObject([
    { name: 'new_notes', verb: 'update', fields: [{ name: 'image', after: 'notes:1.3' }] },
  ])
})

it('refuses a repository without templates', async () => {
  await expect(add(repository('other', { 'README.md': 'x' }))).rejects.toMatchObject({
    code: 'input.invalid',
    field: 'url',
  })
})
