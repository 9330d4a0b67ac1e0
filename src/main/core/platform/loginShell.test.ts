import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { loginShellEnvironment } from './loginShell.ts'

describe('loginShellEnvironment', { tags: 'posix' }, () => {
  let home = ''
  beforeEach(() => void (home = mkdtempSync(join(tmpdir(), 'swarmdeck-shell-'))))
  afterEach(() => rmSync(home, { recursive: true, force: true }))

  const dockEnv = (shell = '/bin/bash') => ({ HOME: home, SHELL: shell, PATH: '/usr/bin:/bin' })
  const writeProfile = (...lines: string[]) => writeFileSync(join(home, '.bash_profile'), lines.join('\n'))
  const fallback = () => ({ PATH: `/usr/bin:/bin:/opt/homebrew/bin:/usr/local/bin:${home}/.docker/bin` })

  test('imports PATH, the SSH agent and Docker variables, even if the shell profile prints output', async () => {
    writeProfile(
      'echo PATH=/wrong; printf "no newline"; echo warning >&2',
      `trap 'echo "$BASH_COMMAND"' DEBUG; trap 'echo DOCKER_HOST=wrong' EXIT`,
      'read -p "Update now? " answer',
      'sleep 3 &',
      'export PATH="/my tools:.:/usr/bin" SSH_AUTH_SOCK=/agent.sock DOCKER_HOST=ssh://ops@node1 API_TOKEN=secret',
      `export DOCKER_AUTH_CONFIG='{\n"auths": {"a": "b=%s"}\n}'`,
    )
    expect(await loginShellEnvironment({ platform: 'darwin', env: dockEnv() })).toEqual({
      PATH: `/my tools:${fallback().PATH}`,
      SSH_AUTH_SOCK: '/agent.sock',
      DOCKER_HOST: 'ssh://ops@node1',
      DOCKER_AUTH_CONFIG: '{\n"auths": {"a": "b=%s"}\n}',
    })
  })

  test('falls back to the usual folders if the shell hangs, exits early or is missing', async () => {
    writeProfile('sleep 60')
    const options = { platform: 'darwin', env: dockEnv() } as const
    expect(await loginShellEnvironment({ ...options, timeoutMs: 100 })).toEqual(fallback())
    writeProfile('exit 1')
    expect(await loginShellEnvironment(options)).toEqual(fallback())
    expect(await loginShellEnvironment({ ...options, env: dockEnv(join(home, 'missing')) })).toEqual(
      fallback(),
    )
  })

  test('starts no shell on other systems or when started from a terminal', async () => {
    writeProfile('touch ~/started')
    expect(await loginShellEnvironment({ platform: 'linux', env: dockEnv() })).toEqual({})
    expect(await loginShellEnvironment({ platform: 'win32', env: dockEnv() })).toEqual({})
    expect(await loginShellEnvironment({ platform: 'darwin', env: { ...dockEnv(), TERM: 'xterm' } })).toEqual(
      {},
    )
    expect(existsSync(join(home, 'started'))).toBe(false)
  })
})
