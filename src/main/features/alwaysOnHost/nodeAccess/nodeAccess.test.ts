import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { AppError, type ErrorCode } from '#shared/errors.ts'
import type { SshEndpoint } from '#shared/model/connection.ts'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { keyPair } from '#testing/docker/keyPairFixture.ts'
import { createSandboxHost } from '#testing/docker/sandboxHost.ts'
import { never, ssh } from '#testing/docker/threeNodesFixture.ts'
import { stub } from '#testing/stub.ts'
import { runToEnd } from '#core/actions/steps.ts'
import { parseHostKey } from '#core/ssh/hostKeys.ts'
import * as hostAccess from '../grantHostAccess.ts'
import { routeDestinations } from '../routing/destinations.ts'
import { createAccessSteps } from './accessSteps.ts'
import { checkNodeAccess } from './checkNodeAccess.ts'
import { grantNodeAccess, type WatchedCluster } from './grantNodeAccess.ts'
import { formatRevokeCommand, revokeNodeAccess } from './revokeNodeAccess.ts'

const KEY = `ssh-ed25519 ${'A/+b'.repeat(17)} swarmdeck@server`
const OTHER_KEY = 'ssh-ed25519 BBBB swarmdeck@server2\n'
const FILE = '/root/.ssh/authorized_keys'
const ready = { state: 'ready', root: 'sudo' }
const failed = (code: ErrorCode, details = {}) => ({
  state: 'failed',
  error: new AppError(code, code, { details }).toData(),
})
const at = (host: string, more = {}) => ssh({ host, user: 'ops', auth: { kind: 'auto' }, ...more })
const nodesIn = (state: string) => new Map([['n2', { state }]])

function createHost(
  state: object,
  { manager = at('manager.invalid'), backups = 'nas.invalid', hostname = 'node3', key = KEY } = {},
) {
  const link = { nodeId: 'n2', hostname, state, own: null }
  const testLink = vi.fn<() => Promise<object[]>>(async () => [link])
  const setLink = vi.fn<(input: { endpoint: SshEndpoint }) => Promise<object>>(async () => ({ state: ready }))
  const trustHostKey = vi.fn<() => void>(() => void (link.state = ready))
  const client = {
    nodes: {
      testLink,
      setLink,
      async *watchLinks() {
        yield hostname === '' ? [] : [link]
      },
    },
    connections: { trustHostKey, list: async () => [{ id: 'r', name: 'prod', endpoint: manager }] },
    backups: {
      removeDestination: async () => {},
      destinations: async () => [{ name: 'vault', place: { kind: 'ssh', endpoint: at(backups) } }],
    },
  }
  const cluster = stub<WatchedCluster>({ remote: { name: 'server', key, client } })
  return { cluster, testLink, setLink, trustHostKey }
}

function createNode(keys: string) {
  const node = createSandboxHost({
    cksum: 'sha256sum',
    wc: 'echo 0',
    uname: 'echo node2',
    hostname: 'echo 192.0.2.2',
    getent: '[ "$2" != alias.invalid ] || echo "192.0.2.2 STREAM"',
  })
  node.write({ [FILE]: keys })
  return node
}

describe('granting access', { tags: 'linux' }, () => {
  async function grant(cluster: WatchedCluster, { way = 'own', readOnly = false, login = {} } = {}) {
    const node = createNode('')
    const deps = {
      transportDeps: { ...localDeps(node.root), env: { PATH: node.root } },
      clusters: {
        connection: () => ({ readOnly }),
        get: () => ({ feed: { synced: async () => ({ nodes: nodesIn('ready') }) } }),
      },
      nodeConnections: {
        known: () => [{ nodeId: 'n2', hostname: 'node2', address: 'private.invalid' }],
        route: async () => ({
          way,
          endpoint: at('public.invalid', login),
          secrets: { hops: [], sudo: 'pw' },
        }),
        host: async () => node,
      },
    }
    return { problems: await grantNodeAccess(cluster, undefined, stub(deps), never), keys: node.read(FILE) }
  }

  it('copies a node’s own login, and falls back to its swarm address', async () => {
    const { cluster, setLink, testLink } = createHost({ state: 'untested' })
    setLink.mockRejectedValueOnce(new AppError('ssh.unreachable', 'No route.'))
    expect(await grant(cluster)).toEqual({ problems: [], keys: `${KEY}\n` })
    expect(setLink.mock.lastCall?.[0].endpoint).toMatchObject({ host: 'private.invalid', sudoPassword: 'pw' })
    expect(testLink).not.toHaveBeenCalled()
  })

  it('reports a refused login, and does not repeat it', async () => {
    const { cluster, setLink } = createHost({ state: 'untested' })
    setLink.mockResolvedValue({ state: failed('ssh.authFailed') })
    expect((await grant(cluster)).problems).toEqual([expect.stringContaining('node2: ssh.authFailed')])
    expect(setLink).toHaveBeenCalledOnce()
  })

  it('keeps the host’s working login, and adds no key to a read-only cluster', async () => {
    const { cluster, setLink } = createHost(ready)
    expect(await grant(cluster, { readOnly: true })).toEqual({ problems: [], keys: '' })
    expect(setLink).not.toHaveBeenCalled()
  })

  it.each([true, false])('trusts a key at another address only if it is the node’s: %s', async (isSame) => {
    const verified = keyPair().public
    const key = isSame ? verified : keyPair().public
    const host = createHost(failed('ssh.hostKeyUnknown', { host: 'private.invalid', port: 22, key }))
    const hostKey = parseHostKey(Buffer.from(verified.split(' ')[1]!, 'base64')).fingerprint
    await grant(host.cluster, { way: 'direct', login: { hostKey } })
    expect(host.trustHostKey).toHaveBeenCalledTimes(Number(isSame))
  })
})

describe('revoking access', { tags: 'linux' }, () => {
  const both = `${OTHER_KEY}${KEY}\n`

  it.each([
    ['nothing else', {}, OTHER_KEY],
    ['backups, under another name', { backups: 'alias.invalid' }, both],
    ['a jump host', { manager: at('manager.invalid', { jump: [at('private.invalid')] }) }, both],
  ])('if the host uses the server for %s', async (_, uses, expected) => {
    const node = createNode(both)
    const server = { nodeId: 'n2', name: 'node2', address: 'private.invalid', open: async () => node }
    await revokeNodeAccess(createHost(ready, uses).cluster, server, never)
    expect(node.read(FILE)).toBe(expected)
  })

  it.each([KEY, null])('gives a command that removes only the host’s key (%#)', (key) => {
    const node = createNode(both)
    node.run(formatRevokeCommand('server', key))
    expect(node.read(FILE)).toBe(OTHER_KEY)
  })
})

describe('the server of a backup destination', { tags: 'linux' }, () => {
  const both = `${OTHER_KEY}${KEY}\n`
  const on = (host: string) => ({ name: 'old', place: { kind: 'ssh', endpoint: at(host) } })

  function open(uses = {}) {
    const node = createNode(both)
    const { remote } = createHost(ready, uses).cluster
    const removeDestination = vi.fn<() => void>()
    const { backups } = routeDestinations(
      stub({
        core: {
          transportDeps: { ...localDeps(node.root), env: { PATH: node.root } },
          store: { secrets: { forEndpoint: () => ({ hops: [] }) } },
          openHost: () => node,
        },
        link: { name: 'server', use: (task: (host: object) => unknown) => task(remote) },
        local: { backups: { removeDestination, saveDestination: (draft: object) => draft } },
      }),
      stub({
        read: async () => [{ name: 'old', local: on('old.invalid'), remote: on('old.invalid') }],
        copyToHost: () => Promise.reject(new AppError('ssh.unreachable', 'No route.')),
      }),
    )
    return {
      removeDestination,
      readKeys: () => node.read(FILE),
      remove: () => backups?.removeDestination?.({ name: 'old' }, stub({ signal: never })),
      save: (draft: object) => backups?.saveDestination?.(stub(draft), stub({ signal: never })),
    }
  }

  it.each([
    ['loses the key with the destination', {}, OTHER_KEY],
    ['keeps the key for another destination', { backups: 'alias.invalid' }, both],
    ['keeps the key if it is a node', { hostname: 'node2' }, both],
    ['keeps a person’s key', { key: KEY.replace('swarmdeck@', 'ana@') }, both],
  ])('%s', async (_, uses, expected) => {
    const { remove, readKeys } = open(uses)
    await remove()
    expect(readKeys()).toBe(expected)
  })

  it('keeps the key and reports that if a cluster’s nodes are unknown', async () => {
    const { remove, readKeys, removeDestination } = open({ hostname: '' })
    await expect(remove()).rejects.toThrow('SSH key was not removed from old.invalid')
    expect(removeDestination).toHaveBeenCalledOnce()
    expect(readKeys()).toBe(both)
  })

  it('loses the key if the host refuses the new destination', async () => {
    const { save, readKeys } = open()
    await expect(save({ ...on('old.invalid'), isNew: true, hostOf: 'a' })).rejects.toThrow('No route')
    expect(readKeys()).toBe(OTHER_KEY)
  })

  it('loses the key if the destination moves to another server', async () => {
    const added = vi.spyOn(hostAccess, 'addDestination').mockResolvedValue()
    onTestFinished(() => added.mockRestore())
    const { save, readKeys } = open()
    await save(on('old.invalid'))
    expect(readKeys()).toBe(both)
    await save(on('nas.invalid'))
    expect(readKeys()).toBe(OTHER_KEY)
  })
})

it('skips both steps with a warning if the host is absent', async () => {
  const absent = () => Promise.reject(new Error('Unreachable.'))
  const steps = createAccessSteps({ hostName: 'server', use: absent, grant: absent })
  const warn = vi.fn<(text: string) => void>()
  for (const step of [steps.grantStep(() => [], warn), steps.revokeStep(stub({ name: 'node2' }), warn)])
    expect(await runToEnd(step.run(stub({}), never))).toMatchObject({ state: 'skipped' })
  expect(warn.mock.calls.join()).toMatch(/Overview.*run on node2: sed/)
  await runToEnd(steps.revokeStep(stub({ name: 'node3', isLost: true }), warn).run(stub({}), never))
  expect(warn).toHaveBeenCalledTimes(2)
})

it.each([
  ['a refused login', failed('ssh.authFailed'), 'ready', 1, 0],
  ['an unknown host key', failed('ssh.hostKeyUnknown'), 'ready', 1, 0],
  ['a network error', failed('ssh.unreachable'), 'ready', 1, 1],
  ['a node that is down', failed('ssh.unreachable'), 'down', 0, 0],
  ['a new node', { state: 'untested' }, 'ready', 0, 1],
])('the check handles %s', async (_, link, state, failures, logins) => {
  const { cluster, testLink } = createHost(link)
  expect(await checkNodeAccess(cluster, stub({ nodes: nodesIn(state) }))).toHaveLength(failures)
  expect(testLink).toHaveBeenCalledTimes(logins)
})
