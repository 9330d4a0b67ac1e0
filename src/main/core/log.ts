// The application log: JSON lines in the data folder. Fields with names such as `password` or `token` are
// redacted.
// Never log user input.
import { appendFileSync, mkdirSync, renameSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Log } from './deps.ts'

const MAX_FILE_BYTES = 5 * 1024 * 1024
const SECRET_KEY_PATTERN = /pass(?:word|phrase|wd)|token|secret|authorization|cookie|^key$|privatekey/i
const MAX_DEPTH = 5

/**
 * Writes to `<dataDir>/swarmdeck.log`, readable only by this account. At 5 MiB the file is rotated to
 * `swarmdeck.log.1`. Write errors, such as a full disk, are ignored.
 */
export function openLog(dataDir: string, maxBytes = MAX_FILE_BYTES): Log {
  mkdirSync(dataDir, { recursive: true, mode: 0o700 })
  const file = join(dataDir, 'swarmdeck.log')
  let size = statSync(file, { throwIfNoEntry: false })?.size ?? 0
  return (level, message, fields = {}) => {
    const line = `${JSON.stringify({ at: new Date().toISOString(), level, message, ...redact(fields) })}\n`
    try {
      if (size > 0 && size + line.length > maxBytes) {
        renameSync(file, `${file}.1`)
        size = 0
      }
      appendFileSync(file, line, { mode: 0o600 })
      size += Buffer.byteLength(line)
    } catch {
      // There is nowhere to report a logging failure.
    }
  }
}

/** Redacts secrets, expands errors, and replaces values that JSON cannot represent. */
export function redact(fields: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(fields).map(([key, value]) => [key, sanitize(key, value, 0)]))
}

function sanitize(key: string, value: unknown, depth: number): unknown {
  if (value === null || value === undefined || typeof value === 'boolean' || typeof value === 'number')
    return value
  if (SECRET_KEY_PATTERN.test(key)) return '[redacted]'
  if (typeof value === 'string') return value
  if (typeof value === 'bigint') return String(value)
  if (typeof value !== 'object') return `[${typeof value}]`
  if (depth >= MAX_DEPTH) return '…'
  if (value instanceof Error) {
    const code = 'code' in value ? { code: sanitize('code', value.code, depth + 1) } : {}
    const cause = value.cause === undefined ? {} : { cause: sanitize('cause', value.cause, depth + 1) }
    return { name: value.name, message: value.message, ...code, stack: value.stack, ...cause }
  }
  if (ArrayBuffer.isView(value)) return `[${value.byteLength} bytes]`
  if (Array.isArray(value)) return value.slice(0, 100).map((each) => sanitize('', each, depth + 1))
  return Object.fromEntries(
    Object.entries(value).map(([name, each]) => [name, sanitize(name, each, depth + 1)]),
  )
}
