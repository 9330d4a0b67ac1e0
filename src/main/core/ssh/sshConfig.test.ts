import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { configuredOptions, configuredUsers, listNamedHosts } from './sshConfig.ts'

let home = ''
const deps = () => ({ homeDir: home, env: { USER: 'me' } })
const write = (name: string, text: string): void => {
  const file = join(home, '.ssh', name)
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, text)
}
beforeEach(() => (home = mkdtempSync(join(tmpdir(), 'swarmdeck-config-'))))
afterEach(() => rmSync(home, { recursive: true }))

const options = async (host: string) => {
  const { host: _, ...found } = Object.fromEntries(await configuredOptions(host, deps()))
  return found
}
const aliases = async () => (await listNamedHosts(deps())).map(({ alias }) => alias)

it('lists each host once and skips patterns', async () => {
  write('config', 'Host *.example !x one two?\nHost three\nHost one\n')
  expect(await aliases()).toEqual(['one', 'three'])
})

it('uses the first value, like ssh, and ignores keyword case', async () => {
  write('config', 'Host prod\n hostname 10.0.0.1\n USER deploy\nHost *\n User other\n Port 23\n')
  expect(await options('prod')).toEqual({ hostname: ['10.0.0.1'], user: ['deploy'], port: ['23'] })
})

it('reads included files: globs, relative to ~/.ssh, nested', async () => {
  write('config', 'Include conf.d/*.conf\nUser late\n')
  write('conf.d/a.conf', 'Host a\n HostName 10.0.0.1\n')
  write('conf.d/b.conf', 'Host b\n Include deeper\n Port 24\n')
  write('deeper', 'HostName 10.0.0.2\n')
  expect(await aliases()).toEqual(['a', 'b'])
  expect(await options('b')).toEqual({ hostname: ['10.0.0.2'], port: ['24'], user: ['late'] })
  expect(await options('elsewhere')).toEqual({ user: ['late'] })
})

it('tolerates recursive includes and malformed lines', async () => {
  write('config', 'Include config\nHost "a\nHost good\n HostName 10.0.0.9\n')
  expect(await options('good')).toEqual({ hostname: ['10.0.0.9'] })
})

it('never runs commands from the config', async () => {
  const trace = join(home, 'trace')
  write('config', `Match exec "touch ${trace}"\n User evil\n`)
  expect(await options('a')).toEqual({})
  expect(existsSync(trace)).toBe(false)
})

it('returns the configured user unless the host matches only a catch-all', async () => {
  write(
    'config',
    'Host prod\n HostName 10.0.0.1\nHost *.fra\n User fra\nHost bare\n Port 23\nHost * !bare\n User all\n',
  )
  const hosts = ['prod', 'web.fra', 'bare', '10.0.0.7', '[fd00::1]']
  expect(await configuredUsers(hosts, deps())).toEqual({ prod: 'all', 'web.fra': 'fra' })
})
