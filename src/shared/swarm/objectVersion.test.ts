import { describe, expect, it } from 'vitest'
import { byVersion, nextVersionName, versionOf } from './objectVersion.ts'

describe('the version in a name', () => {
  it('is what follows _v, -v or .v, and 1 where the name says none', () => {
    expect(versionOf('db_password')).toEqual({ base: 'db_password', version: 1 })
    expect(versionOf('db_password_v12')).toEqual({ base: 'db_password', version: 12 })
    expect(versionOf('tls.v3')).toEqual({ base: 'tls', version: 3 })
  })

  it('is no plain number, which may mean a year or a port', () => {
    expect(versionOf('site-2024')).toEqual({ base: 'site-2024', version: 1 })
    expect(versionOf('v2')).toEqual({ base: 'v2', version: 1 })
  })

  it('goes on after the newest that is there, written as the name writes it', () => {
    expect(nextVersionName('db', ['db', 'other_v9'])).toBe('db_v2')
    expect(nextVersionName('db', ['db', 'db_v2', 'db_v7'])).toBe('db_v8')
    expect(nextVersionName('tls-v3', ['tls-v3'])).toBe('tls-v4')
  })

  it('puts the newest first', () => {
    const names = ['db', 'db_v10', 'db_v2'].map((name) => ({ name }))
    expect(names.sort(byVersion).map(({ name }) => name)).toEqual(['db_v10', 'db_v2', 'db'])
  })
})
