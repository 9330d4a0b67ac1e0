// Tests which keys, secrets and trust the always-on host receives.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { SshHop } from '#shared/model/connection.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { keyPair } from '#testing/docker/keyPairFixture.ts'
import { never, ssh } from '#testing/docker/threeNodesFixture.ts'
import { stub } from '#testing/stub.ts'
import { ADD_KEY_SCRIPT, REMOVE_KEY_SCRIPT } from '#core/hosts/authorizedKeys.ts'
import type { EndpointSecrets } from '#core/store/endpointSecrets.ts'
import { authorizeOnCluster, revokeKey, type AccessDeps } from './authorizeHost.ts'
import { addDestination, withHostKeyTrust } from './grantHostAccess.ts'

const KEY = 'ssh-ed25519 AAAA host'
const auto = { kind: 'auto' }

function createDeps(synced = async () => ({ nodes: [{ id: 'n2', hostname: 'node2' }] })) {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-test-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const scriptNames = { [ADD_KEY_SCRIPT]: 'add', [REMOVE_KEY_SCRIPT]: 'remove' }
  const edits: string[] = []
  const open = (name: string) =>
    fakeHost({
      run: (script, asRoot, { input }) => {
        expect([asRoot, input]).toEqual([false, KEY])
        edits.push(`${scriptNames[script]} ${name}`)
        return { code: script === ADD_KEY_SCRIPT && name.startsWith('inner') ? 1 : 0 }
      },
    })
  const deps = {
    transportDeps: { ...localDeps(folder), env: { PATH: folder } },
    store: { secrets: { get: () => null, forEndpoint: () => ({ hops: [null, 'gate secret', null] }) } },
    clusters: { get: () => ({ feed: { synced } }) },
    nodeConnections: { host: async (_: string, nodeId: string) => open(nodeId) },
    openHost: ({ host }: SshHop, { hops }: EndpointSecrets) => open(`${host} ${JSON.stringify(hops)}`),
  }
  return { deps: stub<AccessDeps>(deps), edits, folder }
}

describe('the host’s SSH key', () => {
  const jump = [
    { host: 'gate.invalid', user: 'ops', auth: { kind: 'password' } },
    { host: 'inner.invalid', user: 'ops', auth: auto },
  ]
  const cluster = {
    id: 'a',
    name: 'prod',
    endpoint: ssh({ host: 'manager.invalid', user: 'ops', auth: auto, jump }),
  }

  it('is added to the hops that use a key, and failures are reported', async () => {
    const { deps, edits } = createDeps()
    const problems = await authorizeOnCluster(
      { ...cluster, secrets: { hops: [null, 'gate secret', null] } },
      { key: KEY, name: 'server' },
      deps,
      never,
    )
    expect(edits).toEqual([
      'add inner.invalid [null,"gate secret"]',
      'add manager.invalid [null,"gate secret",null]',
    ])
    expect(problems).toEqual([expect.stringContaining('not added to inner.invalid')])
  })

  it('is removed from clusters and destinations, and unreachable nodes are reported', async () => {
    const { deps, edits } = createDeps(() => Promise.reject(new Error('Offline.')))
    const place = { kind: 'ssh', endpoint: ssh({ host: 'nas.invalid', user: 'ops', auth: auto }) }
    const from = { clusters: [cluster], destinations: [{ name: 'nas', place }] }
    expect(await revokeKey(KEY, stub(from), deps, never)).toEqual([
      expect.stringContaining('the nodes of prod'),
    ])
    expect(edits.join()).toMatch(/^remove inner.*,remove manager.*,remove nas/)
  })
})

it.each([
  ['knows it', 'offered', 'ssh.hostKeyUnknown', true],
  ['does not know it', 'none', 'ssh.hostKeyUnknown', false],
  ['knows another key', 'other', 'ssh.hostKeyUnknown', false],
  ['knows it, but the host knows another', 'offered', 'ssh.hostKeyChanged', false],
] as const)(
  'trusts a server’s key on the host only if this computer %s',
  async (_, known, code, isTrusted) => {
    const { deps, folder } = createDeps()
    const keys = { offered: keyPair().public, other: keyPair().public, none: '' }
    writeFileSync(join(folder, 'known_hosts'), `node.invalid ${keys[known]}`)
    const error = new AppError(code, 'Unknown.', {
      details: { host: 'node.invalid', port: 22, key: keys.offered },
    })
    const attempt = vi.fn<() => Promise<string>>().mockRejectedValueOnce(error).mockResolvedValue('connected')
    const trustHostKey = vi.fn<() => Promise<void>>()
    const result = withHostKeyTrust(attempt, stub({ client: { connections: { trustHostKey } } }), deps)
    expect(await result.catch((thrown: unknown) => thrown)).toBe(isTrusted ? 'connected' : error)
    expect(trustHostKey).toHaveBeenCalledTimes(Number(isTrusted))
  },
)

it('does not add an encrypted destination without its passphrase, which would store backups in plain text', async () => {
  const match = { destination: { name: 's3', place: { kind: 's3' }, encrypted: true }, remoteName: 's3' }
  await expect(addDestination(stub(match), stub({ key: null }), createDeps().deps, never)).rejects.toThrow(
    'passphrase',
  )
})
