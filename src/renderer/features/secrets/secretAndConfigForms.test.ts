import { describe, expect, it } from 'vitest'
import type { SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import { versionOf } from '#shared/swarm/secretAndConfigVersions.ts'
import { configView } from './ConfigContent.tsx'
import { objectRows, getRemoveDisabledReason, formatVersion } from './secretAndConfigRows.ts'
import { emptyValue, withRandomValue, parseValue, trimTrailingNewline } from './valueForm.ts'

const object = (name: string, overrides: Partial<SwarmObject> = {}): SwarmObject => ({
  kind: 'secret',
  id: name,
  name,
  ...versionOf(name),
  labels: {},
  stack: null,
  driver: null,
  templating: null,
  bytes: null,
  users: [],
  rollbacks: [],
  createdAt: '',
  updatedAt: '',
  ...overrides,
})

describe('the value field', () => {
  it('is redacted before caching if it contains secret data', () => {
    const typed = parseValue('secret', { ...emptyValue, text: 'hush' })
    expect(typed).toEqual({ data: { from: 'text', text: 'hush' }, redacted: { from: 'hidden' } })
    const form = { ...emptyValue, source: 'generated', alphabet: 'hex' } as const
    const random = { ...form, ...withRandomValue(form, { length: 40 }) }
    expect(random.generated).toMatch(/^[0-9a-f]{40}$/)
    expect(parseValue('secret', random)).toEqual({
      data: { from: 'text', text: random.generated },
      redacted: { from: 'hidden' },
    })
  })

  it('trims a trailing line break only from a single-line value', () => {
    const trim = (text: string) => trimTrailingNewline({ ...emptyValue, text })
    expect(['hush\n', 'hush\r\n'].map(trim)).toEqual([{ text: 'hush' }, { text: 'hush' }])
    expect(['hush', 'hush ', '-----BEGIN\nkey\n', '\n'].map(trim)).toEqual([null, null, null, null])
    const file = { name: 'pw.txt', bytes: 5, base64: btoa('hush\n') }
    expect(trimTrailingNewline({ ...emptyValue, source: 'file', file })?.file?.base64).toBe(btoa('hush'))
  })

  it('shows no error while empty, and an error if the value is too large', () => {
    expect(parseValue('secret', emptyValue)).toMatchObject({ isEmpty: true })
    const tooLarge = parseValue('secret', { ...emptyValue, text: 'ü'.repeat(256 * 1024) })
    expect(tooLarge).toEqual({
      error: 'A secret must be smaller than 500 KiB. This one is 512 KiB.',
      isEmpty: false,
    })
    const file = { name: 'logo.png', bytes: 600 * 1024, base64: 'AA==' }
    expect(parseValue('config', { ...emptyValue, source: 'file', file })).toHaveProperty('data')
    expect(parseValue('secret', { ...emptyValue, source: 'file', file })).toHaveProperty('error')
  })
})

describe('versions in the table', () => {
  it('are grouped by kind and base name, newest first', () => {
    const rows = objectRows([object('db'), object('db_v3'), object('db_v2', { kind: 'config' })])
    expect(rows.map(formatVersion)).toEqual(['older version, 2 of 2', 'newest of 2', null])
  })

  it('cannot be removed while in use, or if both secrets and configs are selected', () => {
    const file = { target: 'pw', uid: '', gid: '', mode: 292 }
    const user = { serviceId: '1', service: 'web', stack: null, ...file, paused: false }
    expect(getRemoveDisabledReason([object('db', { users: [user] })])).toBe('db is used by web')
    expect(getRemoveDisabledReason([object('db'), object('site', { kind: 'config' })])).toMatch(/not both/)
    expect(getRemoveDisabledReason([object('db')])).toBeNull()
  })
})

describe('config content', () => {
  it('is shown as text if it is UTF-8 without NUL bytes, and as a hex dump otherwise', () => {
    expect(configView(btoa('listen 80;\n'))).toMatchObject({ isText: true, shown: 'listen 80;\n', rest: 0 })
    const binary = configView(btoa('\u0000Az\u00ff'))
    expect(binary).toMatchObject({ isText: false, rest: 0 })
    expect(binary.shown).toMatch(/^00000000 {2}00 41 7a ff +\.Az\.$/)
  })
})
