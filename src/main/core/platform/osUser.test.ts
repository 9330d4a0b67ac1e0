import { userInfo } from 'node:os'
import { expect, it } from 'vitest'
import { osUser } from './osUser.ts'

const unknown = (): never => {
  throw new Error('uv_os_get_passwd returned ENOENT')
}

it('returns the account name', () => expect(osUser({ USER: 'someone' })).toBe(userInfo().username))

it('falls back to $USER or the UID if the account has no passwd entry', () => {
  expect(osUser({ USER: 'someone' }, unknown)).toBe('someone')
  expect(osUser({}, unknown)).toMatch(/^uid \S+$/)
})
