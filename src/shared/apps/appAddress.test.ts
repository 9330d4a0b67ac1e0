import { expect, test } from 'vitest'
import { appAddress } from './appAddress.ts'

const parse = (...names: string[]) => appAddress.shape.domains.safeParse(names)

test('converts an international domain, but nothing that a URL would hide', () => {
  expect(parse('Bücher.example.test', '0x7f.1').data).toEqual(['xn--bcher-kva.example.test', '0x7f.1'])
  expect(parse('bücher.example.test/path').success).toBe(false)
})

test('says how many domains are allowed', () => {
  const names = Array.from({ length: 21 }, (_, index) => `d${index}.example.test`)
  expect(parse(...names).error?.issues[0]?.message).toBe('A service can have at most 20 domains.')
})
