import { describe, expect, it } from 'vitest'
import { pinnedImage } from '#shared/imageTags.ts'
import type { AppOverrides } from '#shared/model/apps/app.ts'
import { detectApp } from './detectApp.ts'
import { subfolderOf } from '../detectors/detectorHelpers.ts'

const detect = (files: Readonly<Record<string, string>>, overrides?: AppOverrides) =>
  detectApp({ paths: new Set(Object.keys(files)), read: async (path) => files[path] ?? null }, overrides)

const json = JSON.stringify

describe('a repository', () => {
  it.each([
    [
      { Dockerfile: 'FROM x\nENV PORT=9000\nEXPOSE 22 $PORT', 'package.json': '{}' },
      { type: 'dockerfile', port: 9000 },
    ],
    [
      {
        'package.json': json({ engines: { node: '>=20.1 <23' }, scripts: { start: 'tsx server.ts' } }),
        'package-lock.json': '',
      },
      { type: 'nodejs', version: '22', port: 3000, start: 'npm start' },
    ],
    [
      {
        'package.json': json({
          scripts: { start: 'vite', build: 'vite build' },
          devDependencies: { vite: '8' },
        }),
      },
      {
        type: 'nodejs',
        title: 'Vite',
        port: 80,
        build: 'npm run build',
        dockerfile: /--from=build \/app\/dist /,
      },
    ],
    [
      {
        'package.json': json({ scripts: { build: 'yarn --cwd ./web build', start: 'yarn --cwd web start' } }),
        'web/package.json': json({
          scripts: { start: 'yarn build && serve' },
          devDependencies: { vite: '8' },
        }),
        'web/vite.config.ts': "outDir: 'built'",
      },
      { title: 'Vite', build: 'npm run build', dockerfile: /--from=build \/app\/web\/built / },
    ],
    [
      {
        'package.json': json({
          scripts: { dev: 'next dev', build: 'next build' },
          dependencies: { next: '16' },
        }),
      },
      { title: 'Next.js', port: 3000, start: 'npx next start' },
    ],
    [
      {
        'requirements.txt': 'FastAPI==1',
        'app/main.py': 'api = FastAPI()',
        'app/version.py': 'run("git describe")',
      },
      {
        type: 'python',
        title: 'FastAPI',
        port: 8000,
        start: /^uvicorn .* app\.main:api$/,
        dockerfile: /apt-get install .* git /,
      },
    ],
    [
      {
        'pyproject.toml': 'requires-python = ">=3.9,<3.13"\ndependencies = ["flask"]',
        'shop/__init__.py': 'def create_app():',
      },
      { title: 'Flask', version: '3.12', start: /'shop:create_app\(\)'$/ },
    ],
    [
      {
        'manage.py': '',
        'shop/wsgi.py': '',
        'shop/settings.py': 'STATIC_ROOT = "x"',
        'requirements.txt': 'Django',
      },
      { title: 'Django', start: /shop\.wsgi$/, build: /collectstatic/, dockerfile: /pip install gunicorn/ },
    ],
    [
      {
        'go.mod': 'module x\n\ngo 1.24\n',
        'cmd/api/main.go': 'package main\nfunc main() { http.ListenAndServe(":9090", nil) }',
      },
      { type: 'go', version: '1.24', port: 9090, build: /\.\/cmd\/api$/ },
    ],
    [
      {
        'composer.json': json({ require: { php: '^8.1', 'ext-gd': '*' } }),
        'package.json': '{}',
        'public/index.php': '',
      },
      { type: 'php', port: 80, version: '8.4', dockerfile: /docker-php-ext-install .*\bgd\b/ },
    ],
    [{ 'pom.xml': '<java.version>16</java.version>' }, { type: 'java', version: '17' }],
    [{ 'build.gradle': 'jvmToolchain(25)' }, { version: '25', dockerfile: /^FROM gradle:9-jdk25 / }],
    // .nvmrc takes precedence, because `engines` in package.json only gives a range of versions.
    [
      { 'package.json': json({ engines: { node: '>=20' } }), '.nvmrc': 'v22.4.1\n', 'index.js': '' },
      { version: '22', because: /\.nvmrc$/ },
    ],
    [
      { 'package.json': json({ engines: { node: '>=24' } }), '.nvmrc': '22', 'index.js': '' },
      { version: '24' },
    ],
    [{ 'package.json': json({ engines: { node: '>=18' } }), 'index.js': '' }, { version: '24' }],
    [{ 'package.json': json({ engines: { node: '>=25' } }), 'index.js': '' }, { version: '26' }],
    [{ 'package.json': '{}', '.nvmrc': '26', 'index.js': '' }, { version: '26' }],
    [{ 'package.json': '{}', '.nvmrc': '26', 'yarn.lock': '' }, { dockerfile: /npm install -g yarn@1\n/ }],
    [
      { 'package.json': json({ engines: { node: '24' } }), 'yarn.lock': '' },
      { dockerfile: /^(?!.*yarn@1)/s },
    ],
    [
      { 'package.json': '{}', 'pnpm-lock.yaml': "lockfileVersion: '9.0'" },
      { dockerfile: /pnpm@10\n(?:.*\n)*.*--frozen-lockfile --config.dangerouslyAllowAllBuilds=true/ },
    ],
    [
      {
        'package.json': json({ packageManager: 'pnpm@10.4.0' }),
        'pnpm-lock.yaml': "lockfileVersion: '9.0'",
      },
      { dockerfile: /--frozen-lockfile\n/ },
    ],
    [
      {
        'package.json': json({ scripts: { build: 'ng build' }, dependencies: { '@angular/core': '13' } }),
        'angular.json':
          '{"projects":{"shop":{"schematics":{"@schematics/angular:application":{}},"builder":"@angular-devkit/build-angular:browser","outputPath":"dist/shop"}}}',
      },
      { dockerfile: /\/app\/dist\/shop / },
    ],
    [
      {
        'package.json': json({ scripts: { build: 'ng build' }, dependencies: { '@angular/core': '20' } }),
        'angular.json':
          '{"projects":{"shop":{"builder":"@angular/build:application","outputPath":{"base":"dist/web"}}}}',
      },
      { dockerfile: /\/app\/dist\/web\/browser / },
    ],
    [
      { 'pyproject.toml': '[project]', 'uv.lock': '', '.python-version': '3.12.4\n' },
      { dockerfile: /^FROM python:3\.12\.4-slim/ },
    ],
    [
      {
        'requirements.txt': 'flask==3',
        Pipfile: '[packages]\nflask = "==3.0.0"\n\n[dev-packages]\npytest = "*"\n',
        'Pipfile.lock': '{"default":{"flask":{"version":"==2.0.1"}}}',
      },
      { dockerfile: /pip install -r requirements\.txt/ },
    ],
    [
      {
        'requirements.txt': 'flask==3',
        Pipfile: '[packages]\nflask = "==3.0.0"\n',
        'Pipfile.lock': '{"default":{"flask":{"version":"==3.0.0"}}}',
      },
      { dockerfile: /pipenv install --system --deploy/ },
    ],
    [
      {
        'package.json': json({ dependencies: { 'better-sqlite3': '12' } }),
        '.env.example': 'DB=/data/shop.db',
      },
      { data: { because: 'SQLite', paths: ['/data'] } },
    ],
    [{ Dockerfile: 'FROM x\nVOLUME ["/var/lib/app"]\n' }, { data: { paths: ['/var/lib/app'] } }],
    [
      { 'index.html': '' },
      { type: 'static', port: 80, dockerfile: /location ~ \/\\\.\(\?!well-known\/\) \{ return 404; \}/ },
    ],
  ])('with %j is recognized', async (files, wanted) => {
    const expected = Object.fromEntries(
      Object.entries(wanted).map(([key, value]) => [
        key,
        value instanceof RegExp ? expect.stringMatching(value) : value,
      ]),
    )
    expect(await detect(files)).toMatchObject(expected)
  })

  it('with SQLite for development and a database server driver needs no data volume', async () => {
    const files = { 'requirements.txt': 'Django\npsycopg', 'shop/settings.py': 'backends.sqlite3' }
    expect(await detect(files)).not.toHaveProperty('data')
  })

  it('whose app is part of a workspace installs what the app needs, from the root', async () => {
    const files: Readonly<Record<string, string>> = {
      'package.json': '{}',
      'pnpm-workspace.yaml': '',
      'pnpm-lock.yaml': "lockfileVersion: '9.0'",
      'apps/site/package.json': json({
        name: 'site',
        scripts: { build: 'vite build' },
        dependencies: { '@acme/ui': 'workspace:*' },
        devDependencies: { vite: '8' },
      }),
      'packages/ui/package.json': json({
        name: '@acme/ui',
        scripts: { build: 'tsc' },
        dependencies: { '@acme/base': 'workspace:*' },
      }),
      'packages/base/package.json': json({ name: '@acme/base', scripts: { build: 'tsc' } }),
      'packages/other/package.json': json({ name: 'other', scripts: { build: 'tsc' } }),
    }
    const root = { paths: new Set(Object.keys(files)), read: async (path: string) => files[path] ?? null }
    const place = 'apps/site/'
    const { dockerfile } = await detectApp({
      ...subfolderOf(root, place),
      workspace: { ...root, appFolder: place },
    })
    expect(dockerfile).toContain(`COPY . .
RUN --mount=type=cache,target=/root/.local/share/pnpm/store pnpm install --frozen-lockfile --config.dangerouslyAllowAllBuilds=true --filter site... --filter .
RUN cd packages/base && pnpm run build
RUN cd packages/ui && pnpm run build
WORKDIR /app/apps/site
RUN pnpm run build
FROM ${pinnedImage('nginx')}
COPY --from=build /app/apps/site/dist /usr/share/nginx/html
`)
  })

  it('without an app, or with an app of a different type than requested, is rejected', async () => {
    await expect(detect({ 'README.md': '' })).rejects.toMatchObject({ code: 'input.invalid', field: 'type' })
    await expect(detect({ 'compose.yml': '' })).rejects.toMatchObject({ details: { compose: 'compose.yml' } })
    await expect(detect({ 'index.html': '' }, { type: 'go' })).rejects.toMatchObject({ message: /no go app/ })
  })

  it('lists the variables from its example file, omitting values that may be secret', async () => {
    const example =
      'PORT=1\nexport LOG_LEVEL="info" # or debug\nAPI_KEY=abc\nDATABASE_URL=postgres://me:open@db/shop\n'
    const { variables } = await detect({ 'index.html': '', '.env.example': example })
    expect(variables).toEqual([
      { name: 'LOG_LEVEL', value: 'info' },
      { name: 'API_KEY', value: '' },
      { name: 'DATABASE_URL', value: '' },
    ])
  })
})

describe('a Dockerfile', () => {
  const files = {
    'package.json': json({ scripts: { start: 'node server.js', build: 'tsc' } }),
    'package-lock.json': '',
  }

  it('installs dependencies before copying the source, so that they stay cached', async () => {
    const { dockerfile } = await detect(files)
    expect(dockerfile).toBe(`FROM node:24-slim
WORKDIR /app
COPY package.json package-lock.json ./
RUN --mount=type=cache,target=/root/.npm npm ci
COPY . .
RUN npm run build
ENV NODE_ENV=production HOST=0.0.0.0 HOSTNAME=0.0.0.0 PORT=3000
EXPOSE 3000
CMD ["node", "server.js"]
`)
  })

  it('applies user overrides and escapes their commands as shell text', async () => {
    const overrides = {
      version: '20',
      port: 8000,
      build: '--mount=type=secret x <<EOF \\',
      start: 'sleep 1; node "my app.js"',
    }
    const plan = await detect(files, overrides)
    expect(plan).toMatchObject(overrides)
    expect(plan.dockerfile.split('\n')).toEqual(
      expect.arrayContaining([
        'FROM node:20-slim',
        String.raw`RUN ["sh", "-c", "--mount=type=secret x <<EOF \\"]`,
        'EXPOSE 8000',
        String.raw`CMD ["sh", "-c", "sleep 1; node \"my app.js\""]`,
      ]),
    )
  })
})
