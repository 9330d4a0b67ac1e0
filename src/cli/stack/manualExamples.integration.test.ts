import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { expect, onTestFinished, test, vi } from 'vitest'
import { startDemoEngine } from '../../demo/engine.ts'
import { createProjectFolder, type Files } from '#testing/stacks/projectFolder.ts'
import { flagsByVerb } from './flags.ts'

vi.setConfig({ testTimeout: 120_000 })

const readPage = (path: string) => readFileSync(new URL(`../../../docs/${path}`, import.meta.url), 'utf8')
const readExample = (path: string) => /```yaml\n(.*?)```/s.exec(readPage(path))![1]!

async function createProject(tracked: Files, env = {}) {
  // With one local node, folders would stay mounted.
  const demo = await startDemoEngine({ nodes: 2, services: 0, randomEvents: false, speed: 100 })
  onTestFinished(() => demo.close())
  const project = createProjectFolder('shop', tracked, {
    env: { DOCKER_HOST: `unix://${demo.socketPath}`, PATH: process.env['PATH'], ...env },
  })
  const git = (line: string) => execFileSync('git', line.split(' '), { cwd: project.folder, stdio: 'pipe' })
  for (const line of ['init', 'add .', '-c user.name=Ada -c user.email=ada@example.com commit -m Start'])
    git(line)
  return project
}

test('the reference lists every option of up', () => {
  const page = readPage('reference/cli.md')
  const sections = page.slice(page.indexOf('## Choose a cluster'), page.indexOf('### Choices'))
  const missing = flagsByVerb.up.filter(({ name }) => !new RegExp(`--${name}[\` ]`).test(sections))
  expect(missing.map(({ name }) => name)).toEqual(['help'])
})

test('the guide’s project takes its password from the environment', async () => {
  const files = {
    'compose.yaml': readExample('guides/deploy-a-project.md'),
    Dockerfile: 'FROM scratch\nCOPY . /app',
  }
  const project = await createProject(files)
  expect((await project.run('up --dry-run')).err).toContain('DB_PASSWORD')
  expect(await project.run('up --dry-run', { env: { DB_PASSWORD: 'tea' } })).toMatchObject({ code: 0 })
})

test('each mount of the example becomes what its comment says', async () => {
  const project = await createProject({
    'compose.yaml': readExample('reference/mounts.md'),
    Dockerfile: 'FROM scratch\nCOPY src /app/src',
    'src/main.py': '',
    'settings.ini': 'debug=0',
    'www/index.php': '<?php',
  })
  project.write({ 'uploads/cat.jpg': 'cat', 'app.db': 'SQLite format 3' })
  const { out } = await project.run('up --dry-run')
  expect(out.match(/(?<=\+ )(volumes|configs)\..*|1 file will be copied.*/g)).toEqual([
    '1 file will be copied from www',
    'volumes./archive: bind /srv/archive',
    'volumes./app/app.db: bind /srv/shop/app.db',
    'volumes./app/cache: volume shop_cache',
    'volumes./app/uploads: volume shop_uploads',
    'volumes./app/www: volume shop_www',
    'configs.shop_settings_ini: /app/settings.ini, 0:0, 0444',
  ])
})

const PROJECT = `
services:
  web:
    build: .
    image: base
    restart: always
    ports: ['127.0.0.1:8000:80', '81:81']
    pre_start: [{ command: migrate }]
    secrets: [key]
    volumes: ['.:/app', './www:/www', './www/files:/files', './conf:/conf:ro', 'data:/data']
  child: { build: child }
  db: { image: 'postgres:17', restart: always }
  seed: { image: 'busybox:1.37' }
  agent: { image: 'nginx:1.27', network_mode: host, restart: always }
  gpu: { image: 'nginx:1.27', privileged: true }
  tool: { image: 'nginx:1.27', profiles: [debug] }
volumes: { data: { driver_opts: { type: none, o: bind, device: ./data } } }
secrets: { key: { environment: KEY } }
`
const NAMES = {
  'profiles.NAME': 'profiles.debug',
  'services.NAME': 'services.gpu',
  'services.NAME.volumes./TARGET': 'services.web.volumes./conf',
  'volumes.NAME.driver': 'volumes.data.driver',
  'folders.FOLDER': 'folders.www',
  'services.NAME.keep./PATH': 'services.db.keep./var/lib/postgresql/data',
  'services.NAME.ports.MAPPING': 'services.web.ports.127.0.0.1:8000:80',
  'services.NAME.network_mode': 'services.agent.network_mode',
  'services.NAME.deploy.restart_policy': 'services.seed.deploy.restart_policy',
  'services.NAME.base': 'services.child.base',
  'secrets.NAME.environment': 'secrets.key.environment',
}

test('up accepts each choice in the reference', async () => {
  const project = await createProject(
    {
      'compose.yaml': PROJECT,
      'compose.override.yaml': 'services: {}',
      Dockerfile: 'FROM scratch\nCOPY . /app\nENTRYPOINT ["/start"]',
      'child/Dockerfile': 'FROM base',
      'www/index.php': '<?php',
      'www/files/.gitkeep': '',
      'conf/site.conf': 'a',
    },
    { KEY: 'secret', SWARMDECK_SITE_PASSWORD: 'secret-password' },
  )
  const page = readPage('reference/cli.md')
  const rows = [
    ...page
      .slice(page.indexOf('### Choices'), page.indexOf('## Roll back'))
      .matchAll(/^\| `(.+?)` +\| (.+?) \|/gm),
  ]
  expect(rows.length).toBeGreaterThan(15)
  const values = { PATH: '/app/media', SHARE: '10.0.0.5:/export', VALUE: 'DENY' }
  const targets = { 'volumes./TARGET=out': '/app', 'volumes./TARGET=parent': '/files' }
  const rejected: string[] = []
  for (const [, id = '', options = ''] of rows)
    for (const [, option = ''] of options.matchAll(/`(.+?)`/g)) {
      const target = Reflect.get(targets, `${id.replace('services.NAME.', '')}=${option}`)
      const name = target
        ? `services.web.volumes.${target}`
        : (Reflect.get(NAMES, id) ?? id.replace('NAME', 'web'))
      const choice = `${name}=${option.replace(/\/?(PATH|SHARE|VALUE)/, (_, key) => String(Reflect.get(values, key)))}`
      const { err } = await project.run(['up', '--dry-run', '--before', 'web=migrate', '--choose', choice])
      if (/has no choice|--choose:|See swarmdeck up --help/.test(err)) rejected.push(choice)
    }
  expect(rejected).toEqual([])
})
