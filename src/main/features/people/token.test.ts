import { expect, it } from 'vitest'
import { bearerToken, freshToken, sameToken, tokenForm } from './token.ts'

it('generates unique, URL-safe tokens', () => {
  const token = freshToken()
  expect(token).toMatch(tokenForm)
  expect(freshToken()).not.toBe(token)
})

it('matches only an identical token', () => {
  expect(sameToken('abc', 'abc')).toBe(true)
  for (const other of ['', 'ab', 'abcd', 'abd', 'ABC']) expect(sameToken(other, 'abc')).toBe(false)
})

it('reads a token only from a Bearer header', () => {
  expect(bearerToken('Bearer abc')).toBe('abc')
  expect(bearerToken('bearer abc')).toBe('abc')
  for (const header of [undefined, '', 'abc', 'Basic abc', 'Bearer', 'Bearer a b']) {
    expect(bearerToken(header)).toBeNull()
  }
})
