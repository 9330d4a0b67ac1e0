import { join } from 'node:path'
import { expect, it } from 'vitest'
import { accountHome } from './sshConfig.ts'
import { getCustomIdentityFiles, parseOptions, toSshSettings, DEFAULT_AGENT } from './sshSettings.ts'

const env = { USER: 'me', WORK: '/srv/agent', XDG: '/run/user/7' }
const settings = (text: string, hop: { port?: number; user?: string | null } = {}) =>
  toSshSettings(
    parseOptions(text),
    { host: 'prod', port: 22, user: 'ops', ...hop },
    { homeDir: '/home/me', env },
  )

it('uses defaults if nothing is configured', { tags: 'posix' }, () => {
  const found = settings('')
  expect(found).toMatchObject({ hostName: 'prod', port: 22, user: 'ops', identityAgent: DEFAULT_AGENT })
  expect(found).toMatchObject({
    proxyJump: [],
    proxyCommand: null,
    hostKeyAlias: null,
    knownHostsFiles: null,
  })
  expect(found.identityFiles).toContain('/home/me/.ssh/id_ed25519')
  expect(getCustomIdentityFiles(found, '/home/me')).toEqual([])
})

it('uses the configured port and user unless they are given explicitly', () => {
  const text = 'hostname 10.0.0.1\nport 2200\nuser deploy\n'
  expect(settings(text, { user: null })).toMatchObject({ hostName: '10.0.0.1', port: 2200, user: 'deploy' })
  expect(settings(text, { port: 2022 })).toMatchObject({ port: 2022, user: 'ops' })
})

it('lists key files in order and expands tokens, variables and ~', { tags: 'posix' }, () => {
  const text =
    'hostname real\nidentityfile ~/.ssh/id_rsa\nidentityfile %d/my keys/%r@%h\ncertificatefile ${XDG}/c.pub\nidentitiesonly yes\n'
  const found = settings(text)
  expect(found.identityFiles).toEqual(['/home/me/.ssh/id_rsa', '/home/me/my keys/ops@real'])
  expect(getCustomIdentityFiles(found, '/home/me')).toEqual(['/home/me/my keys/ops@real'])
  expect(found).toMatchObject({ certificateFiles: ['/run/user/7/c.pub'], identitiesOnly: true })
})

it('resolves IdentityAgent from a path, a variable or none', () => {
  const agent = (value: string) => settings(`identityagent ${value}\n`).identityAgent
  expect(agent('/home/me/Library/Group Containers/agent.sock')).toBe(
    '/home/me/Library/Group Containers/agent.sock',
  )
  expect(agent('$WORK')).toBe('/srv/agent')
  expect(agent('SSH_AUTH_SOCK')).toBe(DEFAULT_AGENT)
  expect(agent('none')).toBeNull()
})

it('splits known_hosts paths and resolves ~ against HOME', { tags: 'posix' }, () => {
  const text = `userknownhostsfile ${join(accountHome(), '.ssh/known_hosts')} /a b/c\nglobalknownhostsfile /etc/x\n`
  expect(settings(text).knownHostsFiles).toEqual(['/home/me/.ssh/known_hosts', '/a b/c', '/etc/x'])
})

it('parses ProxyJump and expands tokens in ProxyCommand', () => {
  expect(settings('proxyjump edge,ops@inner:2200\n').proxyJump).toEqual(['edge', 'ops@inner:2200'])
  expect(settings('proxyjump none\nproxycommand none\n')).toMatchObject({ proxyJump: [], proxyCommand: null })
  const text = 'hostname i-07\nport 2200\nproxycommand aws ssm --target %h --port %p --as %r %%x\n'
  expect(settings(text).proxyCommand).toBe('aws ssm --target i-07 --port 2200 --as ops %x')
})

it('lists unsupported options', () => {
  expect(settings('gssapiauthentication yes\npkcs11provider none\n').unsupportedOptions).toEqual([
    'GSSAPIAuthentication',
  ])
})

it.each([
  ['win32', 'C:\\Users\\José García\\keys'],
  ['linux', '/c/Users/José García/keys'],
] as const)('reads a path in the style of Git Bash on %s', (platform, path) => {
  const options = parseOptions(
    'userknownhostsfile /c/Users/José García/keys\nidentityfile /c/Users/José García/keys',
  )
  expect(
    toSshSettings(options, { host: 'prod', port: 22, user: 'ops' }, { homeDir: '/home/me', env }, platform),
  ).toMatchObject({ knownHostsFiles: [path], identityFiles: [path] })
})
