import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { openLog } from '#core/log.ts'
import { formatDiagnostics } from './diagnostics.ts'

it('copies the messages and error codes of the log, but not their details', () => {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-diagnostics-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const error = new AppError('ssh.unreachable', 'db.internal does not respond')
  openLog(folder)('warn', 'Connection failed', { to: 'root@db.internal', error })
  appendFileSync(join(folder, 'swarmdeck.log'), '{"at":"cut off at db.internal')

  const text = formatDiagnostics({ Keychain: 'available' }, join(folder, 'swarmdeck.log'))
  expect(text).toMatch(/^Keychain: available[^]*warn Connection failed \(ssh\.unreachable\)$/)
  expect(text).not.toContain('db.internal')
})
