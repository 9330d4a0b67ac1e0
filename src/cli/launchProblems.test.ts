import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { explainLaunchFailure, isSandboxBlocked } from './launchProblems.ts'

let root = ''
const write = (path: string, text: string) => {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), text)
}
const isBlocked = () => isSandboxBlocked(join(root, 'dist/electron'), root)

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'swarmdeck-desktop-'))
  write('dist/chrome-sandbox', '')
})
afterEach(() => rmSync(root, { recursive: true }))

it('detects Ubuntu’s sandbox restriction, unless an AppArmor profile allows Electron', () => {
  expect(isBlocked()).toBe(false)
  write('proc/sys/kernel/apparmor_restrict_unprivileged_userns', '1\n')
  expect(isBlocked()).toBe(true)
  write(
    'etc/apparmor.d/mine',
    'profile mine /home/*/node_modules/electron/dist/electron flags=(unconfined) { userns, }',
  )
  expect(isBlocked()).toBe(false)
})

it('detects disabled user namespaces', () => {
  write('proc/sys/user/max_user_namespaces', '0\n')
  expect(isBlocked()).toBe(true)
})

it('accepts a setuid root helper', { tags: 'root' }, () => {
  write('proc/sys/user/max_user_namespaces', '0\n')
  chmodSync(join(root, 'dist/chrome-sandbox'), 0o4755)
  expect(isBlocked()).toBe(false)
})

it('explains a startup failure from Electron’s stderr', { tags: 'posix' }, () => {
  const stderr =
    'FATAL:setuid_sandbox_host.cc(158)] The SUID sandbox helper binary was found, but is not configured correctly.'
  expect(explainLaunchFailure('/opt/my app/electron', stderr)).toContain(
    "sudo chmod 4755 '/opt/my app/chrome-sandbox'",
  )
  const library =
    'electron: error while loading shared libraries: libgtk-3.so.0: cannot open shared object file'
  expect(explainLaunchFailure('/e', library)).toContain('libgtk-3.so.0')
  expect(explainLaunchFailure('/e', 'GPU process crashed')).toBeNull()
})
