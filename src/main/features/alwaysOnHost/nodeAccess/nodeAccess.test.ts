import { describe, expect, it, vi } from 'vitest'
import { AppError, type ErrorCode } from '../../../../shared/errors.ts'
import type { SshEndpoint } from '../../../../shared/model/connection.ts'
import { localDeps } from '../../../../testing/docker/hostFixture.ts'
import { keyPair } from '../../../../testing/docker/keyPairFixture.ts'
import { createSandboxHost } from '../../../../testing/docker/sandboxHost.ts'
import { never, ssh } from '../../../../testing/docker/threeNodesFixture.ts'
import { stub } from '../../../../testing/stub.ts'
import { runToEnd } from '../../../core/actions/steps.ts'
import { parseHostKey } from '../../../core/ssh/hostKeys.ts'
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

function createHost(state: object, { manager = at('manager.invalid'), backups = 'nas.invalid' } = {}) {
  const link = { nodeId: 'n2', state, own: null }
  const testLink = vi.fn<() => Promise<object[]>>(async () => [link])
  const setLink = vi.fn<(input: { endpoint: SshEndpoint }) => Promise<object>>(async () => ({ state: ready }))
  const trustHostKey = vi.fn<() => void>(() => void (link.state = ready))
  const client = {
    nodes: {
      testLink,
      setLink,
      async *watchLinks() {
        yield [link]
      },
    },
    connections: { trustHostKey, list: async () => [{ id: 'r', name: 'prod', endpoint: manager }] },
    backups: { destinations: async () => [{ name: 'vault', place: { kind: 'ssh', endpoint: at(backups) } }] },
  }
  const cluster = stub<WatchedCluster>({ remote: { name: 'server', key: KEY, client } })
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

it('skips both steps with a warning if the host is absent', async () => {
  const absent = () => Promise.reject(new Error('Unreachable.'))
  const steps = createAccessSteps({ hostName: 'server', use: absent, grant: absent })
  const warn = vi.fn<(text: string) => void>()
  for (const step of [steps.grantStep(() => [], warn), steps.revokeStep(stub({ name: 'node2' }), warn)])
    expect(await runToEnd(step.run(stub({}), never))).toMatchObject({ state: 'skipped' })
  expect(warn.mock.calls.join()).toMatch(/Overview.*run on node2: sed/)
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
