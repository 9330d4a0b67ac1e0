import { expect, test } from 'vitest'
import { action, commandLine } from '../actions/index.ts'
import {
  updateProxyArgs,
  hasOutdatedArgs,
  isTooOldFor,
  proxyArgs,
  proxyImage,
  proxyLabels,
  readProxySettings,
} from './proxyService.ts'

const settings = { node: 'node1', email: 'ops@example.com', staging: true, redirect: true, domain: '' }

test('the commands cover the entire Traefik setup', () => {
  const input = action.parse({ kind: 'app.proxy', node: 'node1', email: 'ops@example.com' })
  const [network, service = ''] = commandLine(input)
  expect(network).toBe('docker network create --driver overlay --attachable traefik')
  for (const part of [
    '--publish published=80,target=80,mode=host --publish published=443,target=443,mode=host',
    '--mount type=bind,source=/var/run/docker.sock,target=/var/run/docker.sock,readonly',
    '--mount type=volume,source=traefik-certificates,target=/certificates',
    '--constraint node.role==manager --constraint node.hostname==node1',
    `${proxyImage} --global`,
    'caServer=https://acme-staging-v02.api.letsencrypt.org/directory',
  ])
    expect(service).toContain(part)
})

test('changing settings preserves manually added arguments', () => {
  const args = [...proxyArgs({ ...settings, domain: 'example.com' }), '--accesslog=true']
  const next = { ...settings, staging: false, redirect: false }
  expect(updateProxyArgs(args, next)).toEqual([...proxyArgs(next), '--accesslog=true'])
})

test('changing settings preserves manually added ACME options', () => {
  const added = ['dnsChallenge.provider=route53', 'keyType=EC256', 'caServer=https://ca.example/acme'].map(
    (option) => `--certificatesResolvers.letsencrypt.acme.${option}`,
  )
  const production = { ...settings, staging: false }
  const args = [...proxyArgs(production), ...added]
  const next = { ...production, email: 'new@example.com' }
  expect(updateProxyArgs(args, next)).toEqual([...proxyArgs(next), ...added])
  // Switching to staging replaces the manually added `caServer` with the Let's Encrypt staging server.
  expect(updateProxyArgs(args, settings)).toEqual([...proxyArgs(settings), ...added.slice(0, 2)])
})

test('updates options set by an earlier Swarmdeck release', () => {
  const earlier = proxyArgs(settings)
    .filter((arg) => !arg.startsWith('--serversTransport'))
    .map((arg) => arg.replace('refreshSeconds=1', 'refreshSeconds=5'))
  expect(hasOutdatedArgs(earlier, settings)).toBe(true)
  expect(hasOutdatedArgs(updateProxyArgs([...earlier, '--accesslog=true'], settings), settings)).toBe(false)
})

test('an existing Traefik service is offered longer read timeouts, but keeps a manually set timeout', () => {
  const isTimeout = (arg: string): boolean => /readTimeout/i.test(arg)
  const byHand = '--entrypoints.web.transport.respondingtimeouts.readtimeout=0'
  const deployed = [...proxyArgs(settings).filter((arg) => !isTimeout(arg)), byHand]
  expect(hasOutdatedArgs(deployed, settings)).toBe(true)
  const updated = updateProxyArgs(deployed, settings)
  expect(updated.filter(isTimeout)).toEqual([
    byHand,
    '--entryPoints.websecure.transport.respondingTimeouts.readTimeout=30m',
  ])
  expect(hasOutdatedArgs(updated, settings)).toBe(false)
})

test('detects Traefik versions that are too old for the Docker version', () => {
  const old = (engine: string, ...tags: string[]) =>
    tags.filter((tag) => isTooOldFor(engine, `docker.io/library/traefik:${tag}`))
  const tags = ['v2.11.30', 'v2.11.31', 'v3.2', 'v3.6.0', 'v3.6', '3.6.1', 'v3.7.9', 'latest']
  expect(old('29.1.3', ...tags)).toEqual(['v2.11.30', 'v3.2', 'v3.6.0'])
  expect(old('28.5.2', ...tags)).toEqual([])
})

test('settings round-trip through labels', () => {
  expect(readProxySettings(proxyLabels(settings))).toEqual(settings)
  expect(readProxySettings({})).toBeNull()
  expect(readProxySettings({ 'swarmdeck.proxy': '{"node":' })).toBeNull()
})
