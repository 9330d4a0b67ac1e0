import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { createDockerCredentials } from './dockerCredentials.ts'
import { createRegistryAuthLookup } from './registryAuth.ts'

let home = ''
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'home-'))
  mkdirSync(join(home, '.docker'))
})
afterEach(() => rmSync(home, { recursive: true, force: true }))

const write = (config: unknown) => writeFileSync(join(home, '.docker', 'config.json'), JSON.stringify(config))
async function login(image: string): Promise<unknown> {
  const env = { PATH: `${home}:${process.env['PATH'] ?? ''}` }
  const encoded = await createRegistryAuthLookup({ homeDir: home, env, log: () => {} })(image)
  if (encoded === null) return null
  // Docker's base64 decoder (Go) accepts only the URL-safe alphabet, with padding.
  expect(encoded).toMatch(/^[\w-]*={0,2}$/)
  expect(encoded.length % 4).toBe(0)
  return JSON.parse(Buffer.from(encoded, 'base64url').toString())
}
const auth = Buffer.from('ana:se:cret').toString('base64')

test('finds the credentials for an image’s registry under any form of its key', async () => {
  write({
    auths: {
      'registry.lab:5000': { auth },
      'https://quay.io/v2/': { auth },
      'https://index.docker.io/v1/': { identitytoken: 't' },
    },
  })
  expect(await login('registry.lab:5000/web:1')).toEqual({
    username: 'ana',
    password: 'se:cret',
    serveraddress: 'registry.lab:5000',
  })
  expect(await login('quay.io/a/b')).toMatchObject({ username: 'ana', serveraddress: 'quay.io' })
  expect(await login('nginx')).toEqual({ identitytoken: 't', serveraddress: 'https://index.docker.io/v1/' })
  expect(await login('ghcr.io/a/b')).toBeNull()
})

test('uses the same credential helper as Docker', { tags: 'posix' }, async () => {
  const helper = join(home, 'docker-credential-box')
  writeFileSync(
    helper,
    '#!/bin/sh\nread server\necho "{\\"ServerURL\\":\\"$server\\",\\"Username\\":\\"<token>\\",\\"Secret\\":\\"tok-$server\\"}"\n',
  )
  chmodSync(helper, 0o755)
  write({ credHelpers: { 'ghcr.io': 'box', 'bad.io': '../evil' }, auths: { 'registry.lab:5000': { auth } } })
  expect(await login('ghcr.io/a/b')).toEqual({ identitytoken: 'tok-ghcr.io', serveraddress: 'ghcr.io' })
  expect(await login('bad.io/a')).toBeNull()
  expect(await login('registry.lab:5000/web')).toMatchObject({ username: 'ana' })
})

test('finds no credentials if the file is missing or is not JSON', async () => {
  expect(await login('nginx')).toBeNull()
  writeFileSync(join(home, '.docker', 'config.json'), '{')
  expect(await login('nginx')).toBeNull()
})

test('prefers saved credentials and falls back to the Docker CLI’s', async () => {
  write({ auths: { 'registry.lab:5000': { auth }, 'ghcr.io': { auth } } })
  const saved = (server: string) =>
    server === 'ghcr.io' || server === 'docker.io'
      ? { username: 'kept', password: 'here', serveraddress: server }
      : null
  const logins = createRegistryAuthLookup({ homeDir: home, env: {}, log: () => {} }, saved)
  const userOf = async (image: string): Promise<unknown> =>
    JSON.parse(Buffer.from((await logins(image)) ?? '', 'base64url').toString()).username
  expect([await userOf('ghcr.io/a/b'), await userOf('nginx'), await userOf('registry.lab:5000/web')]).toEqual(
    ['kept', 'kept', 'ana'],
  )
})

test('lists the Docker CLI’s credentials by registry, without secrets', async () => {
  write({ auths: { 'https://index.docker.io/v1/': { auth }, 'registry.lab:5000': { auth }, 'empty.io': {} } })
  const list = await createDockerCredentials({ homeDir: home, env: {} }).list()
  expect(list.map(({ server, username, source }) => [server, username, source])).toEqual([
    ['docker.io', 'ana', 'dockerConfig'],
    ['registry.lab:5000', 'ana', 'dockerConfig'],
  ])
  expect(JSON.stringify(list)).not.toContain('cret')
})

test.each(['https://index.docker.io/v1/', 'index.docker.io', 'docker.io', 'https://registry-1.docker.io'])(
  'treats %s as Docker Hub',
  async (key) => {
    write({ auths: { 'quay.io': { auth: 'eDp5' }, [key]: { auth } } })
    const found = { username: 'ana', password: 'se:cret', serveraddress: 'https://index.docker.io/v1/' }
    expect(await login('nginx')).toEqual(found)
    expect(await login('docker.io/acme/web:1')).toEqual(found)
    const list = await createDockerCredentials({ homeDir: home, env: {} }).list()
    expect(list.map(({ server }) => server)).toEqual(['docker.io', 'quay.io'])
  },
)

const helper = (name: string, script: string): void => {
  writeFileSync(join(home, `docker-credential-${name}`), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
}
const withHelpers = (timeoutMs = 5000) =>
  createDockerCredentials({ homeDir: home, env: { PATH: `${home}:/usr/bin:/bin` }, timeoutMs })

test(
  'reports a helper that hangs, fails or is missing, but not one without credentials',
  { tags: 'posix' },
  async () => {
    helper('slow', 'sleep 60')
    helper('broken', 'echo "exit status 2: gpg: decryption failed: No secret key"; exit 1')
    helper('none', 'echo "credentials not found in native keychain"; exit 1')
    write({ credHelpers: { 'a.io': 'slow', 'b.io': 'broken', 'c.io': 'missing', 'd.io': 'none' } })
    const startedAt = Date.now()
    const list = await withHelpers(1500).list()
    expect(Date.now() - startedAt).toBeLessThan(20_000)
    expect(list.map(({ server, trouble }) => [server, trouble])).toEqual([
      ['a.io', 'docker-credential-slow did not respond within 1.5 s'],
      ['b.io', 'docker-credential-broken failed: exit status 2: gpg: decryption failed: No secret key'],
      ['c.io', 'docker-credential-missing is not installed on this computer'],
    ])
    expect(await withHelpers().get('d.io')).toEqual({ login: null, trouble: null })
  },
)

test(
  'lists the default helper’s credentials, except Docker Desktop’s own tokens',
  { tags: 'posix' },
  async () => {
    const known = {
      'https://index.docker.io/v1/access-token': 'x',
      'https://index.docker.io/v1/': 'ana',
      'ghcr.io': '<token>',
    }
    helper('all', `echo '${JSON.stringify(known)}'`)
    write({ credsStore: 'all' })
    expect((await withHelpers().list()).map(({ server, username }) => [server, username])).toEqual([
      ['docker.io', 'ana'],
      ['ghcr.io', ''],
    ])
    helper('all', 'echo "The keychain is locked" >&2; exit 1')
    expect(await withHelpers().list()).toMatchObject([
      { server: '', from: 'all', trouble: 'docker-credential-all failed: The keychain is locked' },
    ])
  },
)

test('does not retry a failed helper for each service of a deploy', { tags: 'posix' }, async () => {
  helper('count', `echo asked >> ${home}/asked; exit 3`)
  write({ credsStore: 'count' })
  const logged: unknown[] = []
  const logins = createRegistryAuthLookup({
    homeDir: home,
    env: { PATH: `${home}:/usr/bin:/bin` },
    log: (...args) => logged.push(args),
  })
  for (const image of ['ghcr.io/a', 'ghcr.io/b', 'ghcr.io/c']) expect(await logins(image)).toBeNull()
  expect(readFileSync(join(home, 'asked'), 'utf8')).toBe('asked\n')
  expect(logged).toHaveLength(1)
})

test('DOCKER_AUTH_CONFIG takes precedence over the config file', async () => {
  write({ auths: { 'ghcr.io': { auth }, 'registry.lab:5000': { auth } } })
  const other = Buffer.from('ci:token').toString('base64')
  const env = { DOCKER_AUTH_CONFIG: JSON.stringify({ auths: { 'ghcr.io': { auth: other } } }) }
  const logins = createDockerCredentials({ homeDir: home, env })
  expect((await logins.get('ghcr.io')).login).toMatchObject({ username: 'ci', password: 'token' })
  expect((await logins.get('registry.lab:5000')).login).toMatchObject({ username: 'ana' })
  expect((await logins.list()).map(({ server, username }) => `${username}@${server}`)).toEqual([
    'ci@ghcr.io',
    'ana@registry.lab:5000',
  ])
  const broken = createDockerCredentials({ homeDir: home, env: { DOCKER_AUTH_CONFIG: '{' } })
  expect((await broken.get('ghcr.io')).login).toMatchObject({ username: 'ana' })
})
