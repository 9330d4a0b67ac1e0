// Builds a sample app for each supported language with the real toolchain, and checks that it serves its
// page.
import { execFileSync, spawnSync } from 'node:child_process'
import { realpathSync } from 'node:fs'
import { dirname } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { hasLab, labInput, labScript } from '#testing/lab/labMachines.ts'
import { findBaseImages } from '../../../src/main/features/images/dockerfile.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { labRepository } from '#testing/lab/labRepository.ts'
import { eventually } from '#testing/lab/eventually.ts'

const TIMEOUT_MS = 1_200_000

/** Returns an empty string if the program is not on the PATH. */
function findProgramFolder(program: string): string {
  const path = spawnSync('which', [program], { encoding: 'utf8' }).stdout.trim()
  return path === '' ? '' : dirname(realpathSync(path))
}

/**
 * Debian has no packages for these toolchains, so they are copied from this computer. Each function returns
 * the arguments for `tar`. A test is skipped if its toolchain is not installed.
 */
const toolchains: Readonly<Record<string, () => string>> = {
  rustc: () =>
    `-C ${execFileSync('rustc', ['--print', 'sysroot'], { encoding: 'utf8' }).trim()} bin/cargo bin/rustc lib`,
  dotnet: () => `-C ${findProgramFolder('dotnet')} .`,
  deno: () => `-C ${findProgramFolder('deno')} deno`,
}
const withDotnet = (lines: string): string =>
  `${lines}\nENV PATH=/dotnet:$PATH DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE=1 DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1`

/** The test swarm cannot reach Docker Hub, so these replacement images are built from Debian packages. */
const images: Readonly<Record<string, readonly [packages: string, lines?: string]>> = {
  node: [
    '',
    `COPY --from=tools /node /usr/local/bin/
COPY --from=tools /npm /usr/local/lib/npm
RUN ln -s ../lib/npm/bin/npm-cli.js /usr/local/bin/npm && ln -s ../lib/npm/bin/npx-cli.js /usr/local/bin/npx`,
  ],
  nginx: ['nginx-light', 'RUN rm /etc/nginx/sites-enabled/default\nCMD ["nginx", "-g", "daemon off;"]'],
  python: ['python3-pip python-is-python3', 'ENV PIP_BREAK_SYSTEM_PACKAGES=1'],
  golang: ['golang-go', 'ENV GOPATH=/go'],
  alpine: [''],
  php: [
    'apache2 composer libapache2-mod-php',
    `RUN rm /var/www/html/* && ln -s /bin/true /usr/local/bin/docker-php-ext-install
WORKDIR /var/www/html
CMD ["apachectl", "-D", "FOREGROUND"]`,
  ],
  composer: [
    '',
    String.raw`RUN printf '#!/bin/sh\nexec /usr/bin/composer "$@"\n' >/usr/bin/composer && chmod +x /usr/bin/composer`,
  ],
  maven: ['maven default-jdk-headless'],
  'eclipse-temurin': ['default-jre-headless'],
  // Install the gems as Debian packages, so that the test does not need access to RubyGems.
  ruby: [
    'bundler puma ruby-activerecord ruby-execjs ruby-railties ruby-sinatra ruby-sprockets-rails ruby-sqlite3 tzdata',
  ],
  rust: ['gcc libc6-dev', 'COPY --from=rustc / /usr/local/\nENV CARGO_HOME=/usr/local/cargo'],
  debian: [''],
  'mcr.microsoft.com/dotnet/sdk': ['', withDotnet('COPY --from=dotnet / /dotnet/')],
  'mcr.microsoft.com/dotnet/aspnet': [
    '',
    withDotnet(
      ['dotnet', 'host', 'shared'].map((part) => `COPY --from=dotnet /${part} /dotnet/${part}`).join('\n'),
    ),
  ],
  'denoland/deno': ['', 'COPY --from=deno /deno /usr/bin/\nENV DENO_DIR=/deno-dir/ DENO_NO_UPDATE_CHECK=1'],
}

interface Sample {
  readonly files: Readonly<Record<string, string>>
  readonly expectedText: string
  readonly env?: Readonly<Record<string, string>>
  /** The app's folder in the repository. */
  readonly path?: string
  /** The body of the app's 404 response. */
  readonly notFoundText?: string
  /** A key of `toolchains`. */
  readonly toolchain?: string
  /**
   * An optional second commit, used to test a rebuild. The test checks the new page text, and that an
   * unchanged build step comes from the cache.
   */
  readonly next?: {
    readonly files: Sample['files']
    readonly expectedText: string
    readonly cachedStep: RegExp
  }
}

const json = JSON.stringify
const axum = (text: string): string => `#[tokio::main(flavor = "current_thread")]
async fn main() {
    let page = || async { format!("{} ${text}", words::HELLO) };
    let app = axum::Router::new().route("/", axum::routing::get(page));
    axum::serve(tokio::net::TcpListener::bind("0.0.0.0:3000").await.unwrap(), app).await.unwrap();
}
`
/** This sample app counts how often it has started. The count is stored in its data volume. */
const hono = (text: string): string => `import { Hono } from 'hono'
const kv = await Deno.openKv()
const starts = ((await kv.get<number>(['starts'])).value ?? 0) + 1
await kv.set(['starts'], starts)
export default new Hono().get('/', (c) => c.text('${text}, start ' + starts))
`
const types: Readonly<Record<string, Sample>> = {
  'nodejs with a server': {
    files: {
      'package.json': json({
        type: 'module',
        scripts: {
          build: 'tsc --noCheck --module nodenext --outDir dist server.ts',
          start: 'node dist/server.js',
        },
        dependencies: { hono: '4.9.9', '@hono/node-server': '1.19.5' },
        devDependencies: { typescript: '5.9.3' },
      }),
      'server.ts': `import { serve } from '@hono/node-server'
import { Hono } from 'hono'
const app = new Hono()
app.get('/', (c): Response => c.text('hello from Hono'))
serve({ fetch: app.fetch, port: Number(process.env.PORT) })
`,
    },
    expectedText: 'hello from Hono',
  },
  'nodejs with static pages': {
    files: {
      'package.json': json({
        type: 'module',
        scripts: { dev: 'vite', build: 'vite build' },
        devDependencies: { vite: '7.1.9' },
      }),
      'index.html': '<title>%VITE_GREETING%</title><script type="module" src="/main.js"></script>',
      'main.js': 'document.title += "!"',
      'public/404.html': 'nothing here',
    },
    env: { VITE_GREETING: 'hello from Vite' },
    expectedText: '<title>hello from Vite</title>',
    notFoundText: 'nothing here',
  },
  'nodejs in a workspace': {
    files: {
      'package.json': json({ private: true, workspaces: ['apps/*', 'packages/*'] }),
      'apps/site/package.json': json({
        name: 'site',
        scripts: { start: 'node server.js' },
        dependencies: { words: '1.0.0', 'is-number': '7.0.0' },
      }),
      'apps/site/server.js': `const { createServer } = require('node:http')
createServer((_, answer) => answer.end(require('is-number')(1) && require('words'))).listen(process.env.PORT)
`,
      'packages/words/package.json': json({
        name: 'words',
        version: '1.0.0',
        scripts: { build: `echo "module.exports='hello from a workspace'" > index.js` },
      }),
    },
    path: 'apps/site',
    expectedText: 'hello from a workspace',
  },
  static: {
    files: { 'index.html': 'hello from a file', '404.html': 'nothing here', '.env': 'TOKEN=secret' },
    expectedText: 'hello from a file',
    notFoundText: 'nothing here',
  },
  python: {
    files: {
      'requirements.txt': 'Django==5.2.7\nwhitenoise==6.11.0\n',
      'manage.py': `import os, sys
from django.core.management import execute_from_command_line
os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings')
execute_from_command_line(sys.argv)
`,
      'shop/settings.py': `SECRET_KEY = 'x'
ALLOWED_HOSTS = ['*']
ROOT_URLCONF = 'shop.urls'
INSTALLED_APPS = ['django.contrib.staticfiles', 'shop']
MIDDLEWARE = ['whitenoise.middleware.WhiteNoiseMiddleware']
STATIC_URL = '/static/'
STATIC_ROOT = 'collected'
`,
      'shop/static/hello.txt': 'Django',
      'shop/urls.py': `from django.http import HttpResponse
from django.urls import path
urlpatterns = [path('', lambda request: HttpResponse('hello from ' + open('collected/hello.txt').read()))]
`,
      'shop/wsgi.py': `import os
from django.core.wsgi import get_wsgi_application
os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings')
application = get_wsgi_application()
`,
    },
    expectedText: 'hello from Django',
  },
  go: {
    files: {
      'go.mod': 'module shop\n\ngo 1.19\n\nrequire github.com/go-chi/chi/v5 v5.0.12\n',
      'go.sum': `github.com/go-chi/chi/v5 v5.0.12 h1:9euLV5sTrTNTRUU9POmDUvfxyj6LAABLUcEWO+JJb4s=
github.com/go-chi/chi/v5 v5.0.12/go.mod h1:DslCQbL2OYiznFReuXYUmQ2hGd1aDpCnlMNITLSKoi8=
`,
      'cmd/shop/main.go': `package main

import (
	"net/http"

	"github.com/go-chi/chi/v5"
)

func main() {
	router := chi.NewRouter()
	router.Get("/", func(w http.ResponseWriter, r *http.Request) { w.Write([]byte("hello from chi")) })
	panic(http.ListenAndServe(":8090", router))
}
`,
    },
    expectedText: 'hello from chi',
  },
  php: {
    files: {
      'composer.json': json({
        require: { 'composer/semver': '3.3.2' },
        repositories: [{ 'packagist.org': false }],
      }),
      // The PHP dependency is installed as a Debian package, so that the test does not need access to
      // Packagist.
      'composer.lock': json({
        'content-hash': '',
        packages: [
          {
            name: 'composer/semver',
            version: '3.3.2',
            type: 'library',
            dist: { type: 'path', url: '/usr/share/php/Composer/Semver', reference: '' },
            autoload: { 'psr-4': { 'Composer\\Semver\\': '' } },
          },
        ],
        'packages-dev': [],
        aliases: [],
        'minimum-stability': 'stable',
        'stability-flags': {},
        platform: {},
        'platform-dev': {},
      }),
      'public/index.php': `<?php
require '../vendor/autoload.php';
echo Composer\\Semver\\Comparator::greaterThan('2.10', '2.9') ? 'hello from Composer' : 'no';
`,
    },
    expectedText: 'hello from Composer',
  },
  java: {
    files: {
      'pom.xml': `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>3.5.16</version>
  </parent>
  <groupId>example</groupId>
  <artifactId>shop</artifactId>
  <version>1</version>
  <properties><java.version>17</java.version></properties>
  <dependencies>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-web</artifactId>
    </dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-maven-plugin</artifactId>
      </plugin>
    </plugins>
  </build>
</project>
`,
      'src/main/java/shop/Shop.java': `package shop;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

@SpringBootApplication
@RestController
public class Shop {
  public static void main(String[] args) {
    SpringApplication.run(Shop.class, args);
  }

  @GetMapping("/")
  String hello() {
    return "hello from Spring";
  }
}
`,
    },
    expectedText: 'hello from Spring',
  },
  'ruby with rails': {
    files: {
      Gemfile: ['railties', 'activerecord', 'sprockets-rails', 'execjs', 'sqlite3', 'puma']
        .map((gem) => `gem '${gem}'\n`)
        .join(''),
      'package.json': json({ dependencies: { 'is-number': '7.0.0' } }),
      Rakefile: "require_relative 'config/application'\nRails.application.load_tasks\n",
      'bin/rails':
        "APP_PATH = File.expand_path('../config/application', __dir__)\nrequire 'bundler/setup'\nrequire 'rails/commands'\n",
      'config.ru': "require_relative 'config/environment'\nrun Rails.application\n",
      'config/environment.rb': "require_relative 'application'\nRails.application.initialize!\n",
      'config/application.rb': `require 'logger'
%w[rails active_record/railtie action_controller/railtie sprockets/railtie].each { |part| require part }
module Shop
  class Application < Rails::Application
    config.eager_load = true
    config.assets.compile = false
    config.assets.precompile << 'is-number/index.js'
    config.assets.paths << root.join('node_modules')
  end
end
`,
      'config/database.yml': 'production:\n  adapter: sqlite3\n  database: storage/production.sqlite3\n',
      'config/routes.rb': `Rails.application.routes.draw do
  root to: ->(_) {
    rows = ActiveRecord::Base.connection.select_value('select count(*) from orders')
    [200, {}, ["#{rows} orders, #{ActionController::Base.helpers.asset_path('is-number/index.js')}"]]
  }
end
`,
      'app/assets/config/manifest.js': '',
      'db/migrate/1_create_orders.rb':
        'class CreateOrders < ActiveRecord::Migration[6.1]\n  def change = create_table(:orders)\nend\n',
    },
    env: { SECRET_KEY_BASE: 'x' },
    expectedText: '0 orders, /assets/is-number/index-',
  },
  'ruby with sinatra': {
    files: { Gemfile: "gem 'sinatra'\n", 'web.rb': "require 'sinatra'\nget('/') { 'hello from Sinatra' }\n" },
    expectedText: 'hello from Sinatra',
  },
  'ruby with rack': {
    files: {
      Gemfile: "gem 'rack'\ngem 'puma'\n",
      'config.ru': "run ->(_) { [200, {}, ['hello from Rack']] }\n",
    },
    expectedText: 'hello from Rack',
    next: {
      files: { 'config.ru': "run ->(_) { [200, {}, ['again']] }\n" },
      expectedText: 'again',
      cachedStep: /Bundle complete/,
    },
  },
  rust: {
    toolchain: 'rustc',
    files: {
      'Cargo.toml':
        '[workspace]\nmembers = ["crates/*"]\nresolver = "3"\n\n[profile.release]\nopt-level = 0\n',
      'crates/words/Cargo.toml': '[package]\nname = "words"\nedition = "2021"\n',
      'crates/words/src/lib.rs': 'pub const HELLO: &str = "hello";\n',
      'crates/shop/Cargo.toml': `[package]
name = "shop"
edition = "2021"

[dependencies]
axum = { version = "=0.8.4", default-features = false, features = ["http1", "tokio"] }
tokio = { version = "1", features = ["macros", "rt"] }
words = { path = "../words" }
`,
      'crates/shop/src/main.rs': axum('from Axum'),
    },
    expectedText: 'hello from Axum',
    next: {
      files: { 'crates/shop/src/main.rs': axum('again') },
      expectedText: 'hello again',
      cachedStep: /Compiling axum/,
    },
  },
  dotnet: {
    toolchain: 'dotnet',
    files: {
      'Shop.slnx': '<Solution />',
      // The projects need only the SDK, so NuGet is disabled.
      'NuGet.config': '<configuration><packageSources><clear /></packageSources></configuration>',
      'Directory.Build.props':
        '<Project><PropertyGroup><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup></Project>',
      'src/Words/Words.csproj': '<Project Sdk="Microsoft.NET.Sdk" />',
      'src/Words/Words.cs': 'public static class Words { public const string Hello = "hello from ASP.NET"; }',
      'src/My Shop/My Shop.csproj': String.raw`<Project Sdk="Microsoft.NET.Sdk.Web"><ItemGroup><ProjectReference Include="..\Words\Words.csproj" /></ItemGroup></Project>`,
      'src/My Shop/Program.cs':
        'var app = WebApplication.Create(args);\napp.MapGet("/", () => Words.Hello);\napp.Run();\n',
      'Shop.Tests/Shop.Tests.csproj':
        '<Project Sdk="Microsoft.NET.Sdk.Web"><ItemGroup><PackageReference Include="xunit" Version="2.9.3" /></ItemGroup></Project>',
    },
    expectedText: 'hello from ASP.NET',
  },
  deno: {
    toolchain: 'deno',
    files: { 'deno.json': json({ imports: { hono: 'npm:hono@4.9.9' } }), 'main.ts': hono('hello from Deno') },
    expectedText: 'hello from Deno, start 1',
    next: {
      files: { 'main.ts': hono('again') },
      expectedText: 'again, start 2',
      cachedStep: /Download.*hono/,
    },
  },
}

describe.skipIf(!hasLab)('an app on the lab', () => {
  let lab: LabApp
  beforeAll(async () => {
    labScript('base', 'app-images')
    labScript('uplink', 'on')
    // Use only one node, because these images are large. apps.lab.ts tests delivery to other nodes.
    for (const node of [2, 3]) dockerOn(node, 'swarm', 'leave')
    dockerOn(1, 'node', 'rm', '--force', 'node2', 'node3')
    lab = await labApp([1])
    importBaseImages()
  }, TIMEOUT_MS)
  afterAll(async () => {
    labScript('uplink', 'off')
    await lab?.close()
  })

  it.for(Object.entries(types))(
    'of type %s builds and serves its page',
    { timeout: TIMEOUT_MS },
    async ([name, { files, expectedText, env = {}, path = '', notFoundText, toolchain, next }], { skip }) => {
      if (toolchain !== undefined) {
        skip(findProgramFolder(toolchain) === '', `${toolchain} is not on the PATH`)
        importImage(toolchains[toolchain]?.() ?? '', toolchain)
      }
      const app = name.replaceAll(' ', '-')
      const repository = labRepository(app, () => lab)
      onTestFinished(repository.remove)
      const source = { url: repository.folder, ref: '', path }
      const deploy = async (changed: Sample['files'], expected: string) => {
        repository.commit(expected, changed)
        const action = await repository.deployAction({ env, source, replicas: 1 })
        expect(action.type).toBe(name.split(' ')[0])
        for (const image of findBaseImages(action.dockerfile, {})) makeImage(image)
        const done = await lab.runToEnd(action, TIMEOUT_MS)
        expect(done.state, formatOperation(done)).toBe('converged')
        await eventually(() => expect(request(app, action.port)).toContain(expected))
        return { port: action.port, log: done.log.map(({ text }) => text).join('\n') }
      }
      const { port, log } = await deploy(files, expectedText)
      if (notFoundText !== undefined)
        for (const path of ['nowhere', '.env']) expect(request(app, port, path)).toBe(`${notFoundText}404`)
      if (next !== undefined) {
        expect(log).toMatch(next.cachedStep)
        expect((await deploy(next.files, next.expectedText)).log).not.toMatch(next.cachedStep)
      }
      await lab.runToEnd({ kind: 'app.remove', app })
    },
  )
})

function request(app: string, port: number, path = ''): string {
  const container = dockerOn(1, 'ps', '-q', '--filter', `label=com.docker.swarm.service.name=${app}`)
  const pid = dockerOn(1, 'inspect', '-f', '{{.State.Pid}}', container)
  const status = path === '' ? [] : ['-w', '%{http_code}']
  const command = ['curl', '-sm', '5', ...status, `http://127.0.0.1:${port}/${path}`]
  return labScript('exec', 'node1', 'nsenter', '-t', pid, '-n', ...command)
}

/** Creates an image on node1 from files on this computer. */
function importImage(tarArgs: string, name: string): void {
  if (dockerOn(1, 'images', '-q', `${name}:latest`) !== '') return
  const tar = execFileSync('tar', ['-c', ...tarArgs.split(' ')], { maxBuffer: 2 ** 30 })
  labInput(tar, 'exec', 'node1', 'docker', 'import', '-', name)
}

/**
 * Creates the base images on node1. They contain Debian, plus Node.js and the certificates from this
 * computer.
 */
function importBaseImages(): void {
  const npm = dirname(findProgramFolder('npm'))
  importImage(`-hC /etc/ssl certs -C ${dirname(process.execPath)} node -C ${dirname(npm)} npm`, 'tools')
  importImage(
    `-C /var/tmp/lab-base-app-images --exclude=./var/cache/apt --exclude=./usr/share/locale .`,
    'debian',
  )
}

function makeImage(name: string): void {
  const [packages = '', lines = ''] = images[name.split(':')[0] ?? ''] ?? []
  const bundle = '/etc/ssl/certs/ca-certificates.crt'
  const text = `FROM debian
${packages && `RUN apt-get update && apt-get install -y --no-install-recommends ${packages} && rm -r /var/cache/apt`}
${lines}
COPY --from=tools /certs /etc/ssl/certs
ENV NODE_EXTRA_CA_CERTS=${bundle} PIP_CERT=${bundle} SSL_CERT_FILE=${bundle} DENO_CERT=${bundle} CARGO_HTTP_CAINFO=${bundle}
`
  labInput(text, 'exec', 'node1', 'docker', 'build', '-t', name, '-')
}
