// Runs the real script with a fake docker command that prints its config.
// @module-tag linux
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { z } from 'zod'
import { localDeps } from '#testing/docker/hostFixture.ts'
import type { Shell } from '#core/hosts/host.ts'
import { openHost } from '#core/hosts/openHost.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { upScript } from './composeScript.ts'
import { findSavedCredentials, buildTemporaryConfig } from './temporaryCredentials.ts'
import { createProjectBundle } from './projectBundle.ts'

const { signal } = new AbortController()
const hub = { username: 'ops', password: 'pässword', serveraddress: 'https://index.docker.io/v1/' }
const lab = { username: 'ops', identitytoken: 'token', serveraddress: 'registry.lab:5000' }
const old = { username: 'ops', password: 'expired', serveraddress: 'old.lab' }

let home = ''
let shell: Shell
let engine: FakeEngine
beforeEach(async () => {
  home = mkdtempSync(join(tmpdir(), 'lent-'))
  mkdirSync(join(home, 'tmp'))
  mkdirSync(join(home, '.docker/cli-plugins'), { recursive: true })
  writeFileSync(join(home, '.docker/cli-plugins/docker-compose'), 'Compose')
  const host = openHost(localDeps(home))({ kind: 'local', socket: join(home, 'no.sock') }, { hops: [] })
  shell = await host.shell(signal)
  engine = await fakeEngine(({ body }) =>
    JSON.stringify(body).includes('expired')
      ? { status: 401, body: { message: 'unauthorized: expired' } }
      : { body: { Status: 'Login Succeeded' } },
  )
})
afterEach(async () => {
  await engine.close()
  rmSync(home, { recursive: true, force: true })
})

/** @param docker the body of the fake docker command */
async function up(docker: string, config: string | null, stopSignal = signal) {
  writeFileSync(join(home, 'docker'), `#!/bin/sh\n${docker}\n`)
  chmodSync(join(home, 'docker'), 0o755)
  mkdirSync(join(home, 'swarmdeck/projects/shop'), { recursive: true })
  const files = [{ path: 'c.yml', text: '', encoding: 'utf8' as const }]
  const project = await createProjectBundle(
    { files, compose: ['c.yml'], env: { f: '/', t: '/' }, profiles: [] },
    undefined,
    signal,
  )
  const preamble = `PATH=${home}:$PATH`
  const found = { shell, command: 'docker compose', version: '2', asRoot: false, preamble } as const
  const script = upScript(found, 'shop', project, config !== null)
  const given = config === null ? {} : { input: config }
  return shell.run(`${envLines()}\n${script}`, { ...given, signal: stopSignal })
}
const envLines = (): string =>
  `HOME=${home}; XDG_DATA_HOME=${home}; TMPDIR=${home}/tmp; export HOME XDG_DATA_HOME TMPDIR; unset DOCKER_CONFIG`
const listTempFiles = (): string[] => readdirSync(join(home, 'tmp'))

/** The local shell, with HOME set to the test folder. */
const testShell = (): { shell: Shell; asRoot: boolean } => ({
  asRoot: false,
  shell: { ...shell, runOrThrow: (script, options) => shell.runOrThrow(`${envLines()}\n${script}`, options) },
})

it('merges the credentials into the host’s config and deletes them afterward', async () => {
  const hostConfig = {
    auths: { 'other.lab': { auth: 'b3RoZXI=' } },
    credsStore: 'pass',
    proxies: { default: {} },
  }
  writeFileSync(join(home, '.docker/config.json'), JSON.stringify(hostConfig))
  const saved = new Map(Object.entries({ 'docker.io': hub, 'registry.lab:5000': lab, 'old.lab': old }))
  const logged: string[] = []
  const config = await buildTemporaryConfig(
    engine.engine,
    testShell(),
    saved,
    (line) => logged.push(line),
    signal,
  )
  const printConfig =
    'cd "$DOCKER_CONFIG"; stat -c %a . config.json; cat cli-plugins/docker-compose; echo; cat config.json; exit 7'
  const { code, stdout } = await up(printConfig, config)
  expect(code).toBe(7)
  const [folderMode, fileMode, plugin, json = ''] = stdout.split('\n')
  expect([folderMode, fileMode, plugin]).toEqual(['700', '600', 'Compose'])
  expect(z.unknown().parse(JSON.parse(json))).toEqual({
    ...hostConfig,
    auths: {
      ...hostConfig.auths,
      'https://index.docker.io/v1/': { auth: Buffer.from('ops:pässword').toString('base64') },
      'registry.lab:5000': { auth: Buffer.from('ops:').toString('base64'), identitytoken: 'token' },
    },
    credHelpers: { 'https://index.docker.io/v1/': '', 'registry.lab:5000': '' },
  })
  expect(listTempFiles()).toEqual([])
  expect(existsSync(join(home, '.docker/cli-plugins/docker-compose'))).toBe(true)
  expect(logged.sort()).toEqual([
    'The saved credentials for docker.io are passed to Compose',
    'The saved credentials for old.lab were rejected and are not used',
    'The saved credentials for registry.lab:5000 are passed to Compose',
  ])
})

it('adds no empty helper name if the host has no helper, because that breaks Compose v1', async () => {
  const config = await buildTemporaryConfig(
    engine.engine,
    testShell(),
    new Map([['registry.lab:5000', lab]]),
    () => {},
    signal,
  )
  expect(config).toContain('"registry.lab:5000":{"auth"')
  expect(config).toContain('"credHelpers":{}')
})

it('deletes the credentials if Compose is stopped midway', async () => {
  const config = await buildTemporaryConfig(
    engine.engine,
    testShell(),
    new Map([['registry.lab:5000', lab]]),
    () => {},
    signal,
  )
  const stop = new AbortController()
  const running = up(`touch ${home}/begun; exec sleep 60`, config, stop.signal)
  running.catch(() => {})
  await eventually(async () => expect(existsSync(join(home, 'begun'))).toBe(true))
  expect(listTempFiles()).toHaveLength(1)
  stop.abort(new Error('stopped'))
  await expect(running).rejects.toThrow('stopped')
  await eventually(async () => expect(listTempFiles()).toEqual([]))
})

it('uses the host’s config if no saved credentials are valid', async () => {
  expect(
    await buildTemporaryConfig(engine.engine, testShell(), new Map([['old.lab', old]]), () => {}, signal),
  ).toBeNull()
  const { stdout } = await up('echo "${DOCKER_CONFIG-none}"; cat', null)
  expect(stdout).toBe('none\n')
})

it('passes only the credentials needed by services, included files and builds', async () => {
  const folder = join(home, 'shop')
  mkdirSync(join(folder, 'api'), { recursive: true })
  writeFileSync(
    join(folder, 'api/Api.Dockerfile'),
    'ARG FROM=nginx\nARG TAG=1\nFROM $FROM/base:$TAG AS a\nFROM a',
  )
  const files = {
    'compose.yaml': `include: [more.yaml]
services:
  web: { image: "\${REGISTRY:-none}/web:1" }
  api: { build: { context: ./api, dockerfile: Api.Dockerfile, args: { FROM: build.lab, TAG: } } }`,
    'more.yaml': 'services: { db: { image: "included.lab/db" } }',
  }
  const source = {
    files: Object.entries(files).map(([path, text]) => ({ path, text, encoding: 'utf8' as const })),
    compose: ['compose.yaml'],
    env: { REGISTRY: 'registry.lab:5000' },
    profiles: [],
  }
  const { images } = await createProjectBundle(source, folder, signal)
  expect(images.toSorted()).toEqual(['build.lab/base:1', 'included.lab/db', 'registry.lab:5000/web:1'])
  const saved = findSavedCredentials([...images, 'nginx'], (server) =>
    /^(registry.lab:5000|docker.io)$/.test(server) ? lab : null,
  )
  expect([...saved.keys()].sort()).toEqual(['docker.io', 'registry.lab:5000'])
})
