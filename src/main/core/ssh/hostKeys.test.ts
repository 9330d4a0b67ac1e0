import { execSync, spawnSync } from 'node:child_process'
import { createHmac } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { isPosix, needs } from '#testing/platform/needs.ts'
import { expectMode } from '#testing/platform/platformFixture.ts'
import {
  parseHostKey,
  readHostKeyRecord,
  buildHostKeyRecord,
  getHostKeyError,
  trustHostKey,
  type HostKey,
} from './hostKeys.ts'
import { keyPair } from '#testing/docker/keyPairFixture.ts'
import { parseKnownHosts } from './knownHosts.ts'

const newKey = (type: 'ed25519' | 'ecdsa' = 'ed25519'): { key: HostKey; line: string } => {
  const pair = keyPair(type)
  const [name = '', base64 = ''] = pair.public.split(' ')
  return { key: parseHostKey(Buffer.from(base64, 'base64')), line: `${name} ${base64}` }
}
const first = newKey()
const second = newKey()
const ecdsa = newKey('ecdsa')
const verdict = (text: string, key: HostKey, host = 'node1', port = 22) =>
  buildHostKeyRecord(parseKnownHosts(text, 'kh'), { host, port }).verdict(key).kind

it('reads the fingerprint as ssh-keygen prints it', () => {
  const base64 = 'AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl' // GitHub's
  expect(parseHostKey(Buffer.from(base64, 'base64'))).toEqual({
    type: 'ssh-ed25519',
    base64,
    fingerprint: 'SHA256:+DiY3wvvV6TuJJhbpZisF/zLDA0zPMSvHdkr4UvCOqU',
  })
})

describe('a host key', () => {
  it('is matched by name, list or pattern, ignoring case', () => {
    expect(verdict(`node1 ${first.line}`, first.key)).toBe('known')
    expect(verdict(`a,node1,10.0.0.1 ${first.line} a comment`, first.key, '10.0.0.1')).toBe('known')
    expect(verdict(`*.example ${first.line}`, first.key, 'A.Example')).toBe('known')
    expect(verdict(`node? ${first.line}`, first.key)).toBe('known')
  })
  it('is matched by a hashed name', () => {
    const salt = Buffer.from('0123456789abcdefghij')
    const hashed = (name: string): string =>
      `|1|${salt.toString('base64')}|${createHmac('sha1', salt).update(name).digest('base64')}`
    expect(verdict(`${hashed('node1')} ${first.line}`, first.key)).toBe('known')
    expect(verdict(`${hashed('node2')} ${first.line}`, first.key)).toBe('unknown')
    expect(verdict(`${hashed('[node1]:2222')} ${first.line}`, first.key, 'node1', 2222)).toBe('known')
  })
  it('is unknown without an entry, and changed if the entry differs', () => {
    expect(verdict('', first.key)).toBe('unknown')
    expect(verdict(`node2 ${second.line}`, first.key)).toBe('unknown')
    expect(verdict(`node1 ${second.line}`, first.key)).toBe('changed')
    expect(verdict(`node1 ${second.line}\nnode1 ${first.line}`, first.key)).toBe('known')
    expect(verdict(`node1 ${ecdsa.line}`, first.key)).toBe('changed')
  })
  it('is saved per port, but is also trusted if it matches the entry for port 22', () => {
    expect(verdict(`[node1]:2222 ${first.line}`, first.key, 'node1', 2222)).toBe('known')
    expect(verdict(`[node1]:2222 ${first.line}`, first.key, 'node1', 22)).toBe('unknown')
    expect(verdict(`node1 ${first.line}`, first.key, 'node1', 2222)).toBe('known')
    expect(verdict(`node1 ${second.line}`, first.key, 'node1', 2222)).toBe('unknown')
  })
  it('is rejected if marked @revoked, even if another entry matches', () => {
    expect(verdict(`@revoked * ${first.line}\nnode1 ${first.line}`, first.key)).toBe('revoked')
    expect(verdict(`@revoked * ${second.line}`, first.key)).toBe('unknown')
  })
  it('is not matched by a negated pattern, a comment, a broken line or a @cert-authority', () => {
    expect(verdict(`*,!node1 ${first.line}`, first.key)).toBe('unknown')
    expect(
      verdict(
        `# node1 ${first.line}\nnode1\nnode1 ssh-ed25519\n@cert-authority node1 ${first.line}`,
        first.key,
      ),
    ).toBe('unknown')
  })
})

describe('a private address behind a jump host', () => {
  const behind = (text: string, key: HostKey, gate: string | null = 'edge-b') =>
    buildHostKeyRecord(parseKnownHosts(text, 'kh'), { host: '10.0.0.12', port: 22, gate }).verdict(key).kind
  const savedEntry = `10.0.0.12,10.0.0.12/behind/edge-a ${first.line}`

  it('can belong to a different server behind another jump host', () => {
    expect(behind(savedEntry, second.key)).toBe('unknown')
    expect(behind(`${savedEntry}\n10.0.0.12/behind/edge-b ${second.line}`, second.key)).toBe('known')
  })
  it('must match its own saved key and any key saved without a jump host', () => {
    expect(behind(savedEntry, second.key, 'edge-a')).toBe('changed')
    expect(behind(savedEntry, second.key, null)).toBe('changed')
    expect(behind(`10.0.0.12 ${first.line}`, second.key)).toBe('changed')
    expect(behind(`${savedEntry}\n10.0.0.12/behind/edge-b ${second.line}`, ecdsa.key)).toBe('changed')
  })
})

it('offers the algorithms of known keys first', () => {
  const record = buildHostKeyRecord(parseKnownHosts(`node1 ${ecdsa.line}`, 'kh'), { host: 'node1', port: 22 })
  expect(record.algorithms[0]).toBe('ecdsa-sha2-nistp256')
  expect(record.algorithms).toContain('ssh-ed25519')
  const rsa = buildHostKeyRecord(parseKnownHosts('node1 ssh-rsa AAAA', 'kh'), { host: 'node1', port: 22 })
  expect(rsa.algorithms.slice(0, 3)).toEqual(['rsa-sha2-512', 'rsa-sha2-256', 'ssh-rsa'])
})

describe('a host key error', () => {
  const getError = (text: string, pinned: string | null) =>
    getHostKeyError(first.key, buildHostKeyRecord(parseKnownHosts(text, 'kh'), { host: 'node1', port: 22 }), {
      host: 'node1',
      port: 22,
      pinned,
    })
  it('includes the details needed to trust an unknown key', () => {
    expect(getError('', null)).toMatchObject({
      code: 'ssh.hostKeyUnknown',
      details: {
        fingerprint: first.key.fingerprint,
        key: first.line,
        keyType: 'ssh-ed25519',
        host: 'node1',
        port: 22,
      },
    })
  })
  it('is not raised for a pinned key, with or without padding', () => {
    expect(getError('', first.key.fingerprint)).toBeNull()
    expect(getError('', `${first.key.fingerprint}=`)).toBeNull()
  })
  it('is raised if the key differs from the pinned fingerprint or conflicts with known_hosts', () => {
    expect(getError(`node1 ${first.line}`, second.key.fingerprint)?.code).toBe('ssh.hostKeyChanged')
    expect(getError(`node1 ${second.line}`, first.key.fingerprint)?.code).toBe('ssh.hostKeyChanged')
    expect(getError(`@revoked node1 ${first.line}`, first.key.fingerprint)?.code).toBe('ssh.hostKeyRevoked')
  })
  it('names the conflicting known_hosts line', () => {
    expect(getError(`\nnode1 ${second.line}`, null)?.details?.['places']).toEqual(['kh:2'])
  })
})

describe('trusting a key', () => {
  let home = ''
  const deps = () => ({ homeDir: home, dataDir: join(home, 'app', 'data'), platform: process.platform })
  const trust = (host: string, key: string, remember: 'app' | 'user', port = 22) =>
    trustHostKey({ host, port, key, remember }, deps())
  beforeEach(() => (home = mkdtempSync(join(tmpdir(), 'swarmdeck-keys-'))))
  afterEach(() => rmSync(home, { recursive: true }))

  it('saves it in the app’s file, readable only by the owner', async () => {
    await trust('Node1', first.line, 'app', 2222)
    const file = join(home, 'app', 'data', 'known_hosts')
    expect(readFileSync(file, 'utf8')).toBe(`[node1]:2222 ${first.line}\n`)
    expectMode(file, 0o600)
    expect((await readHostKeyRecord({ host: 'node1', port: 2222 }, deps())).verdict(first.key).kind).toBe(
      'known',
    )
    await trust('node1', first.line, 'app', 2222)
    expect(readFileSync(file, 'utf8').split('\n')).toHaveLength(2)
  })
  it('saves a key per jump host if two servers share an address, and writes only the first key to ~/.ssh', async () => {
    const at = { host: '10.0.0.12', port: 22 }
    await trustHostKey({ ...at, gate: 'edge-a', key: first.line, remember: 'user' }, deps())
    await trustHostKey({ ...at, gate: 'edge-b', key: second.line, remember: 'user' }, deps())
    expect(readFileSync(join(home, '.ssh', 'known_hosts'), 'utf8')).toBe(
      `10.0.0.12,10.0.0.12/behind/edge-a ${first.line}\n`,
    )
    const verdictOf = async (gate: string | null, { key }: typeof first) =>
      (await readHostKeyRecord({ ...at, gate }, deps())).verdict(key).kind
    expect([await verdictOf('edge-a', first), await verdictOf('edge-b', second)]).toEqual(['known', 'known'])
    expect([await verdictOf('edge-a', second), await verdictOf(null, second)]).toEqual(['changed', 'changed'])
  })
  it.each([
    ['edge-a', ['unknown', 'known']],
    ['edge-b', ['known', 'unknown']],
  ])(
    'offers a command that removes only the changed key behind %s, and trusts no new key',
    needs('ssh-keygen', isPosix && spawnSync('ssh-keygen', ['-?']).error === undefined),
    async (gate, expected) => {
      const at = { host: '10.0.0.12', port: 2222 }
      const read = (each: string) => readHostKeyRecord({ ...at, gate: each }, deps())
      await trustHostKey({ ...at, gate: 'edge-a', key: first.line, remember: 'app' }, deps())
      await trustHostKey({ ...at, gate: 'edge-b', key: second.line, remember: 'app' }, deps())
      const [fix] = getHostKeyError(ecdsa.key, await read(gate), { ...at, gate, pinned: null })?.fixes ?? []

      execSync(fix?.kind === 'shell' ? fix.command : 'false', { stdio: 'ignore' })

      expect((await read(gate)).verdict(ecdsa.key).kind).toBe('unknown')
      const verdicts = [(await read('edge-a')).verdict(first.key), (await read('edge-b')).verdict(second.key)]
      expect(verdicts.map(({ kind }) => kind)).toEqual(expected)
    },
  )
  it('appends to the user’s file, even if it has no trailing newline', async () => {
    mkdirSync(join(home, '.ssh'))
    writeFileSync(join(home, '.ssh', 'known_hosts'), `other ${second.line}`)
    await trust('node1', first.line, 'user')
    expect(readFileSync(join(home, '.ssh', 'known_hosts'), 'utf8')).toBe(
      `other ${second.line}\nnode1 ${first.line}\n`,
    )
  })
  it('creates ~/.ssh with the permissions that ssh requires', async () => {
    await trust('node1', first.line, 'user')
    expectMode(join(home, '.ssh'), 0o700)
    expectMode(join(home, '.ssh', 'known_hosts'), 0o600)
  })
  it('rejects a key with characters that the base64 decoder would skip', async () => {
    const damaged = first.line.replace(' AAAA', ' AA!AA')
    await expect(trust('node1', damaged, 'app')).rejects.toMatchObject({ code: 'input.invalid' })
  })
  it('rejects changed, revoked and malformed keys', async () => {
    await trust('node1', first.line, 'app')
    await expect(trust('node1', second.line, 'app')).rejects.toMatchObject({ code: 'ssh.hostKeyChanged' })
    mkdirSync(join(home, '.ssh'))
    writeFileSync(join(home, '.ssh', 'known_hosts'), `@revoked node2 ${second.line}\n`)
    await expect(trust('node2', second.line, 'user')).rejects.toMatchObject({ code: 'ssh.hostKeyRevoked' })
    await expect(trust('node3', 'ssh-ed25519 AAAA', 'app')).rejects.toMatchObject({ code: 'input.invalid' })
    await expect(trust('a b', first.line, 'app')).rejects.toMatchObject({ code: 'input.invalid' })
    await expect(trust('*', first.line, 'app')).rejects.toMatchObject({ code: 'input.invalid' })
  })
})
