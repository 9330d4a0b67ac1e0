import { describe, expect, it } from 'vitest'
import type { AppOverrides } from '#shared/model/apps/app.ts'
import { detectApp } from '../build/detectApp.ts'

type Files = Readonly<Record<string, string>>
type Case = readonly [
  name: string,
  files: Files,
  wanted: Readonly<Record<string, unknown>>,
  wishes?: AppOverrides,
]

const detect = (files: Files, overrides?: AppOverrides) =>
  detectApp({ paths: new Set(Object.keys(files)), read: async (path) => files[path] ?? null }, overrides)
const like = (pattern: RegExp): unknown => expect.stringMatching(pattern)
const json = JSON.stringify

const rails = { 'config/application.rb': 'class Application < Rails::Application', 'config.ru': '' }
const storage = { 'config/database.yml': 'production:\n  database: storage/production.sqlite3\n' }
const ruby: readonly Case[] = [
  [
    'Rails with a package.json',
    {
      ...rails,
      Gemfile:
        'ruby file: ".ruby-version"\ngem "jsbundling-rails"\ngem "propshaft"\ngem "pg"\ngem "puma"\ngem "sqlite3"',
      '.ruby-version': 'ruby-3.3.6\n',
      '.nvmrc': '22',
      'package.json': json({ scripts: { build: 'esbuild' } }),
      'yarn.lock': '',
      'config/credentials.yml.enc': '',
    },
    {
      type: 'ruby',
      title: 'Rails',
      version: '3.3.6',
      build: like(/assets:precompile$/),
      start: 'bundle exec rails server -b 0.0.0.0',
      variables: [{ name: 'RAILS_MASTER_KEY', value: '' }],
      dockerfile: like(
        /libpq-dev.*node:22-slim.*yarn@1.*COPY Gemfile \.ruby-version \.\/\nRUN bundle install\nCOPY \. \.\nRUN .* yarn install/s,
      ),
    },
  ],
  [
    'Rails with SQLite',
    { ...rails, ...storage, Gemfile: 'gem "sqlite3"\n# gem "pg"\n' },
    {
      build: '',
      start: like(/db:prepare && exec /),
      data: { because: 'SQLite', paths: ['/app/storage'] },
      variables: [{ name: 'SECRET_KEY_BASE', value: '' }],
    },
  ],
  [
    'Rails with SQLite and its own Dockerfile',
    { ...rails, ...storage, Gemfile: 'gem "sqlite3"\n', Dockerfile: 'FROM ruby\nWORKDIR /rails\n' },
    { type: 'dockerfile', data: { paths: ['/rails/storage'] } },
  ],
  [
    'Sinatra in one file, without a server',
    { Gemfile: "ruby '3.2.2'\ngem 'sinatra'", '.ruby-version': '3.1.0', 'web.rb': "require 'sinatra'" },
    {
      version: '3.2.2',
      start: 'bundle exec ruby web.rb',
      dockerfile: like(/COPY \. \.\nRUN bundle add puma/),
    },
  ],
  [
    'Rack with a local gem',
    { Gemfile: "ruby '>= 3.1', '< 3.4'\ngem 'thin'\ngem 'shop', path: 'shop'", 'config.ru': '' },
    {
      title: 'Rack',
      version: '3.3',
      start: like(/thin start/),
      dockerfile: like(/COPY \. \.\nRUN bundle install/),
    },
  ],
  [
    'a static site with a Gemfile for tooling',
    { Gemfile: "gem 'jekyll'", 'index.html': '' },
    { type: 'static' },
  ],
]

const crate = (name: string, more = ''): string => `[package]\nname = "${name}"\n[dependencies]\n${more}\n`
const workspace = {
  'Cargo.toml': '[workspace]\nmembers = ["crates/*", "./xtask/"]',
  'Cargo.lock': 'name = "pq-sys"',
  'crates/admin/Cargo.toml': crate('admin'),
  'crates/admin/src/main.rs': '',
  'crates/core/Cargo.toml': crate('core', 'axum = "0.8"'),
  'crates/core/src/lib.rs': '',
  'crates/shop/Cargo.toml': crate('shop', 'axum.workspace = true'),
  'crates/shop/src/main.rs': 'TcpListener::bind("0.0.0.0:3000")',
  'xtask/Cargo.toml': crate('xtask', 'axum = "0.8"'),
  'xtask/src/main.rs': '',
  'package.json': '{}',
}
const rust: readonly Case[] = [
  [
    'a Cargo workspace',
    workspace,
    {
      type: 'rust',
      title: 'Axum',
      port: 3000,
      build: 'cargo install --locked --path crates/shop --bin shop --root /out',
      start: '/app/shop',
      because: like(/with 3 binaries/),
      dockerfile: like(/^FROM rust:1-trixie .*FROM debian:trixie-slim.*libpq5/s),
    },
  ],
  [
    'the binary selected by the build command',
    workspace,
    { start: '/app/admin' },
    { type: 'rust', build: 'cargo install --path crates/admin --bin admin --root /out' },
  ],
  [
    'Rocket with a toolchain file, SQLite and a custom binary name',
    {
      'Cargo.toml': `${crate('shop', 'rocket = "0.5"\nrusqlite = "0.32"')}[[bin]]\nname = "till"\npath = "src/main.rs"`,
      'src/main.rs': '',
      'rust-toolchain.toml': '[toolchain]\nchannel = "1.82.0"',
      'templates/index.html': '',
    },
    {
      version: '1.82.0',
      start: '/app/till',
      because: 'Cargo.toml',
      data: { because: 'SQLite' },
      dockerfile: like(
        /rust:1\.82\.0-bookworm.*debian:bookworm-slim.*COPY templates .*ROCKET_ADDRESS=0\.0\.0\.0/s,
      ),
    },
  ],
  [
    'Node.js with a tool in Rust',
    { 'Cargo.toml': crate('tool'), 'src/main.rs': '', 'package.json': '{}' },
    { type: 'nodejs' },
  ],
]

const project = (sdk: string, more = ''): string => `<Project Sdk="Microsoft.NET.Sdk${sdk}">${more}</Project>`
const solution = {
  'Shop.sln': '',
  'package.json': '{}',
  'Directory.Build.props':
    '<!-- <TargetFramework>net6.0</TargetFramework> --><TargetFramework>net9.0</TargetFramework>',
  'src/Api/Api.csproj': project('.Web', '<AssemblyName>Shop.Api</AssemblyName>'),
  'src/Core/Core.csproj': project('', '<PackageReference Include="Microsoft.Data.Sqlite" />'),
  'src/Web/Web.csproj': project('.Web', String.raw`<ProjectReference Include="..\Core\Core.csproj" />`),
  'src/Web/appsettings.json': json({ ConnectionStrings: { Shop: 'Data Source=/data/shop.db' } }),
  'A.Web.Tests/A.Web.Tests.csproj': project('.Web', '<PackageReference Include="Microsoft.NET.Test.Sdk" />'),
}
const dotnet: readonly Case[] = [
  [
    'a solution with tests',
    solution,
    {
      type: 'dotnet',
      version: '9.0',
      start: 'dotnet Web.dll',
      because: 'src/Web/Web.csproj, one of 2 apps',
      data: { paths: ['/data'] },
      dockerfile: expect.stringContaining(`COPY Directory.Build.props ./
COPY src/Web/Web.csproj src/Web/
COPY src/Core/Core.csproj src/Core/
RUN dotnet restore src/Web/Web.csproj
COPY . .
`),
    },
  ],
  [
    'the project selected by the build command',
    solution,
    { start: 'dotnet Shop.Api.dll' },
    { build: 'dotnet publish src/Api/Api.csproj -o /out' },
  ],
  [
    'a project with a space in its name, and a pinned SDK',
    {
      'My Shop/My Shop.csproj': project('.Web', '<TargetFrameworks>net6.0;net7.0</TargetFrameworks>'),
      'global.json': '{ // as in CI\n"sdk": { "version": "8.0.200" } }',
    },
    {
      build: 'dotnet publish "My Shop/My Shop.csproj" -c Release -o /out -f net7.0',
      dockerfile: like(
        /sdk:8\.0\.200 .*COPY \["My Shop\/My Shop\.csproj","My Shop\/"\].*aspnet:7\.0.*ASPNETCORE_URLS/s,
      ),
    },
  ],
  [
    'a pinned SDK that may have no image',
    { 'Web.csproj': project('.Web'), 'global.json': json({ sdk: { version: '10.0.110' } }) },
    {
      dockerfile: like(
        /sdk:10\.0 .*s\/10\.0\.110\/.*dotnet restore.*COPY \. \.\n.*s\/10\.0\.110\/.*publish/s,
      ),
    },
  ],
  [
    'Blazor in the browser',
    { 'Shop.csproj': project('.BlazorWebAssembly') },
    { dockerfile: like(/\/out\/wwwroot/) },
  ],
  [
    'Node.js with a sample in C#',
    { 'sample/A.csproj': project('.Web'), 'package.json': '{}' },
    { type: 'nodejs' },
  ],
]

const deno: readonly Case[] = [
  [
    'Deno with a short version',
    { 'main.ts': 'Deno.serve(() => new Response())', '.dvmrc': '2.4' },
    { version: '2.4.0', dockerfile: like(/^FROM denoland\/deno:2\.4\.0$/m) },
  ],
  [
    'Deno with a package.json',
    {
      'deno.jsonc': '{ /* a */ "imports": { "oak": "https://deno.land/x/oak/mod.ts", }, }',
      'package.json': json({ scripts: { build: 'vite build', preview: 'vite preview' } }),
      '.dvmrc': '2.1.4',
      'src/main.tsx': 'export default App',
      'api/main.ts': 'await app.listen({ port: 8001 })',
    },
    {
      type: 'deno',
      title: 'Oak',
      version: '2.1.4',
      port: 8001,
      build: 'deno task build',
      start: 'deno run -A api/main.ts',
      dockerfile: like(/COPY deno\.jsonc package\.json \.\/\nRUN deno install.*\nCOPY \. \./),
    },
  ],
  [
    'Fresh, whose "start" task runs a dev server',
    {
      'deno.json': json({
        tasks: { start: 'deno run -A --watch dev.ts', preview: { command: 'deno run -A main.ts' } },
        imports: { '$fresh/': '' },
      }),
      'main.ts': '',
      'utils/db.ts': 'await Deno.openKv()',
    },
    { title: 'Fresh', start: 'deno run -A main.ts', data: { because: 'Deno KV' } },
  ],
  [
    'one file for deno serve',
    { 'main.ts': 'import "node:sqlite"\nexport default { fetch: () => new Response(Deno.hostname()) }' },
    { start: 'exec deno serve -A --port $PORT main.ts', data: { because: 'SQLite' } },
  ],
  [
    'Lume',
    { 'deno.json': json({ imports: { 'lume/': '' }, tasks: { build: 'deno task lume' } }) },
    { port: 80, dockerfile: like(/--from=build \/app\/_site /) },
  ],
  [
    'Node.js with a deno.json for JSR',
    { 'deno.json': '{}', 'package.json': '{}', 'package-lock.json': '', 'index.js': 'app.listen(80)' },
    { type: 'nodejs' },
  ],
]

describe('a repository', () => {
  for (const [name, files, expected, overrides] of [...ruby, ...rust, ...dotnet, ...deno])
    it(`is recognized: ${name}`, async () => expect(await detect(files, overrides)).toMatchObject(expected))

  it.each<readonly [Files, RegExp]>([
    [
      { 'Cargo.toml': '[package]\nname = shop', 'public/index.html': '' },
      /^Cargo\.toml cannot be read: line 2/,
    ],
    [{ 'Cargo.toml': crate('shop', 'axum.workspace = true') }, /needs files outside this folder/],
    [{ 'Web.csproj': solution['src/Web/Web.csproj'] }, /needs files outside this folder/],
    [{ 'Web.csproj': project('.Web', '<TargetFramework>net48</TargetFramework>') }, /Windows only/],
    [{ 'deno.json': '{ "tasks": ' }, /^deno\.json cannot be read/],
  ])('with %j is rejected with a reason', async (files, message) => {
    await expect(detect(files)).rejects.toMatchObject({ field: 'type', message: like(message) })
  })
})
