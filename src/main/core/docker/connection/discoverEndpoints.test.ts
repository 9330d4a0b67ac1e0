import { createHash } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import net from 'node:net'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest'
import { addressOf } from '../../dockerEndpoints/endpoint.ts'
import { discoverEndpoints } from './discoverEndpoints.ts'

let home = ''
const deps = (env: Record<string, string> = {}) => ({
  homeDir: home,
  env: { USER: 'me', ...env },
  platform: process.platform,
})
beforeEach(() => (home = mkdtempSync(join(tmpdir(), 'swarmdeck-found-'))))
afterEach(() => rmSync(home, { recursive: true }))

function context(name: string, host: string, tlsFiles: readonly string[] = []): void {
  const id = createHash('sha256').update(name).digest('hex')
  const root = join(home, '.docker', 'contexts')
  mkdirSync(join(root, 'meta', id), { recursive: true })
  writeFileSync(
    join(root, 'meta', id, 'meta.json'),
    JSON.stringify({ Name: name, Endpoints: { docker: { Host: host } } }),
  )
  if (tlsFiles.length === 0) return
  mkdirSync(join(root, 'tls', id, 'docker'), { recursive: true })
  for (const file of tlsFiles) writeFileSync(join(root, 'tls', id, 'docker', file), 'x')
}
const discover = async (env?: Record<string, string>, saved: readonly string[] = []) =>
  (
    await discoverEndpoints(deps(env), (endpoint) => (saved.includes(addressOf(endpoint)) ? 'saved' : null))
  ).filter((entry) => entry.source !== 'local' || JSON.stringify(entry.endpoint).includes(basename(home)))

it('finds all Docker contexts except plain TCP and malformed ones', async () => {
  context('desk', 'unix:///run/user/1000/docker.sock')
  context('far', 'ssh://root@10.0.0.1:2200')
  context('named', 'ssh://me@host/run/other.sock')
  context('same login', 'ssh://me@host')
  context('pipe', 'npipe:////./pipe/docker_engine')
  context('plain', 'tcp://10.0.0.2:2375')
  context('safe', 'tcp://10.0.0.3:2376', ['ca.pem', 'cert.pem', 'key.pem'])
  context('unasked', 'tcp://10.0.0.4:2376', ['ca.pem'])
  context('torn', 'tcp://10.0.0.5:2376', ['ca.pem', 'key.pem'])
  mkdirSync(join(home, '.docker', 'contexts', 'meta', 'junk'))
  writeFileSync(join(home, '.docker', 'contexts', 'meta', 'junk', 'meta.json'), '{')
  const endpoints = await discover()
  expect(endpoints.map(({ source, name, address }) => [source, name, address])).toEqual([
    ['context', 'desk', 'local /run/user/1000/docker.sock'],
    ['context', 'far', 'ssh root@10.0.0.1:2200'],
    ['context', 'named', 'ssh me@host/run/other.sock'],
    ['context', 'pipe', 'local //./pipe/docker_engine'],
    ['context', 'safe', 'tls 10.0.0.3:2376'],
    ['context', 'same login', 'ssh me@host'],
    ['context', 'unasked', 'tls 10.0.0.4:2376'],
  ])
  expect(endpoints[6]?.endpoint).toMatchObject({ cert: '', key: '' })
  expect(endpoints[2]?.endpoint).toMatchObject({ socket: '/run/other.sock' })
  expect(endpoints.every((entry) => entry.savedAs === null)).toBe(true)
})

it('finds hosts in ~/.ssh/config, skipping patterns and Git hosts', async () => {
  mkdirSync(join(home, '.ssh'))
  writeFileSync(
    join(home, '.ssh', 'config'),
    'Host prod\n HostName 10.0.0.1\n User root\n ProxyJump edge\nHost github.com\n User git\nHost *.lan\n User x\n',
  )
  const prod = {
    source: 'sshConfig',
    name: 'prod',
    address: 'ssh root@10.0.0.1 through edge',
    endpoint: { kind: 'ssh', host: 'prod', user: 'root', jump: [] },
  }
  expect(await discover()).toMatchObject([{ ...prod, savedAs: null }])
  for (const saved of ['ssh root@prod', 'ssh root@10.0.0.1 through edge'])
    expect(await discover({}, [saved])).toMatchObject([{ ...prod, savedAs: 'saved' }])
})

it('finds existing local sockets', { tags: 'posix' }, async () => {
  const socket = join(home, 'docker.sock')
  const server = net.createServer().listen(socket)
  await new Promise((resolve) => server.once('listening', resolve))
  expect(await discover({ XDG_RUNTIME_DIR: home })).toMatchObject([
    { source: 'local', name: 'This computer, rootless', endpoint: { kind: 'local', socket } },
  ])
  await new Promise((resolve) => server.close(resolve))
})

it('returns an empty list if nothing is configured', async () => {
  expect(await discover({ XDG_RUNTIME_DIR: join(home, 'none') })).toEqual([])
})

it('finds DOCKER_HOST unless it is a duplicate or uses plain TCP', async () => {
  const discoverWithHost = async (DOCKER_HOST: string, more: Record<string, string> = {}) =>
    (await discover({ DOCKER_HOST, XDG_RUNTIME_DIR: join(home, 'none'), ...more })).map(
      ({ source, name, address }) => [source, name, address],
    )
  expect(await discoverWithHost('ssh://root@10.0.0.1:2200')).toEqual([
    ['context', 'DOCKER_HOST', 'ssh root@10.0.0.1:2200'],
  ])
  expect(await discoverWithHost('unix:///srv/docker.sock')).toEqual([
    ['context', 'DOCKER_HOST', 'local /srv/docker.sock'],
  ])
  expect(await discoverWithHost('tcp://10.0.0.3:2376')).toEqual([])
  const certificates = mkdtempSync(join(home, 'certificates-'))
  for (const file of ['ca.pem', 'cert.pem', 'key.pem']) writeFileSync(join(certificates, file), 'x')
  expect(await discoverWithHost('tcp://10.0.0.3:2376', { DOCKER_CERT_PATH: certificates })).toEqual([
    ['context', 'DOCKER_HOST', 'tls 10.0.0.3:2376'],
  ])
  context('far', 'ssh://root@10.0.0.1')
  expect(await discoverWithHost('ssh://root@10.0.0.1')).toEqual([
    ['context', 'DOCKER_HOST', 'ssh root@10.0.0.1'],
  ])
  for (const invalid of ['', 'what', 'unix://']) expect((await discoverWithHost(invalid)).length).toBe(1)
})

it('lists Docker Desktop once, also if a link and a context lead to it', { tags: 'posix' }, async () => {
  const socket = join(home, '.docker', 'run', 'docker.sock')
  mkdirSync(join(socket, '..'), { recursive: true })
  const server = net.createServer().listen(socket)
  onTestFinished(() => void server.close())
  symlinkSync(socket, join(home, 'docker.sock'))
  context('desktop-linux', `unix://${socket}`)
  expect(await discover({ XDG_RUNTIME_DIR: home })).toMatchObject([
    { name: 'Docker Desktop', address: 'Docker Desktop' },
  ])
})
