import { describe, expect, it } from 'vitest'
import { byVersion, nextVersionName, versionOf } from './secretAndConfigVersions.ts'

describe('the version in a name', () => {
  it('follows _v, -v or .v, and defaults to 1', () => {
    expect(versionOf('db_password')).toEqual({ base: 'db_password', version: 1 })
    expect(versionOf('db_password_v12')).toEqual({ base: 'db_password', version: 12 })
    expect(versionOf('tls.v3')).toEqual({ base: 'tls', version: 3 })
  })

  it('is not a plain number, which could be a year or a port', () => {
    expect(versionOf('site-2024')).toEqual({ base: 'site-2024', version: 1 })
    expect(versionOf('v2')).toEqual({ base: 'v2', version: 1 })
  })

  it('continues from the highest existing version with the same separator', () => {
    expect(nextVersionName('db', ['db', 'other_v9'])).toBe('db_v2')
    expect(nextVersionName('db', ['db', 'db_v2', 'db_v7'])).toBe('db_v8')
    expect(nextVersionName('tls-v3', ['tls-v3'])).toBe('tls-v4')
  })

  it('puts the newest first', () => {
    const names = ['db', 'db_v10', 'db_v2'].map((name) => ({ name }))
    expect(names.sort(byVersion).map(({ name }) => name)).toEqual(['db_v10', 'db_v2', 'db'])
  })
})
