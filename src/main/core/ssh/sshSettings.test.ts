// What the output of `ssh -G` means.
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { isWindows } from '../../../testing/platform/platformFixture.ts'
import { accountHome } from './sshConfig.ts'
import { namedIdentities, parseOptions, settingsFrom, usualAgent } from './sshSettings.ts'

const env = { USER: 'me', WORK: '/srv/agent', XDG: '/run/user/7' }
const settings = (text: string, hop: { port?: number; user?: string | null } = {}) =>
  settingsFrom(
    parseOptions(text),
    { host: 'prod', port: 22, user: 'ops', ...hop },
    { homeDir: '/home/me', env },
  )

it.skipIf(isWindows)('is the host itself where nothing is configured', () => {
  const found = settings('')
  expect(found).toMatchObject({ hostName: 'prod', port: 22, user: 'ops', identityAgent: usualAgent })
  expect(found).toMatchObject({
    proxyJump: [],
    proxyCommand: null,
    hostKeyAlias: null,
    knownHostsFiles: null,
  })
  expect(found.identityFiles).toContain('/home/me/.ssh/id_ed25519')
  expect(namedIdentities(found, '/home/me')).toEqual([])
})

it('takes the port and the login of the configuration where none was given', () => {
  const text = 'hostname 10.0.0.1\nport 2200\nuser deploy\n'
  expect(settings(text, { user: null })).toMatchObject({ hostName: '10.0.0.1', port: 2200, user: 'deploy' })
  expect(settings(text, { port: 2022 })).toMatchObject({ port: 2022, user: 'ops' })
})

it.skipIf(isWindows)('finds key files in their order, with tokens, variables and ~ replaced', () => {
  const text =
    'hostname real\nidentityfile ~/.ssh/id_rsa\nidentityfile %d/my keys/%r@%h\ncertificatefile ${XDG}/c.pub\nidentitiesonly yes\n'
  const found = settings(text)
  expect(found.identityFiles).toEqual(['/home/me/.ssh/id_rsa', '/home/me/my keys/ops@real'])
  expect(namedIdentities(found, '/home/me')).toEqual(['/home/me/my keys/ops@real'])
  expect(found).toMatchObject({ certificateFiles: ['/run/user/7/c.pub'], identitiesOnly: true })
})

it('knows the agent by its path, by a variable, and that there shall be none', () => {
  const agent = (value: string) => settings(`identityagent ${value}\n`).identityAgent
  expect(agent('/home/me/Library/Group Containers/agent.sock')).toBe(
    '/home/me/Library/Group Containers/agent.sock',
  )
  expect(agent('$WORK')).toBe('/srv/agent')
  expect(agent('SSH_AUTH_SOCK')).toBe(usualAgent)
  expect(agent('none')).toBeNull()
})

it.skipIf(isWindows)('splits the known_hosts files of one line, and looks for those of ~ in HOME', () => {
  const text = `userknownhostsfile ${join(accountHome(), '.ssh/known_hosts')} /a b/c\nglobalknownhostsfile /etc/x\n`
  expect(settings(text).knownHostsFiles).toEqual(['/home/me/.ssh/known_hosts', '/a b/c', '/etc/x'])
})

it('goes through jump hosts, or by a command with its tokens replaced', () => {
  expect(settings('proxyjump edge,ops@inner:2200\n').proxyJump).toEqual(['edge', 'ops@inner:2200'])
  expect(settings('proxyjump none\nproxycommand none\n')).toMatchObject({ proxyJump: [], proxyCommand: null })
  const text = 'hostname i-07\nport 2200\nproxycommand aws ssm --target %h --port %p --as %r %%x\n'
  expect(settings(text).proxyCommand).toBe('aws ssm --target i-07 --port 2200 --as ops %x')
})

it('names what is not followed', () => {
  expect(settings('gssapiauthentication yes\npkcs11provider none\n').notFollowed).toEqual([
    'GSSAPIAuthentication',
  ])
})
