import { expect, test } from 'vitest'
import { stripCommonPrefix } from './shortHostnames.ts'

const shorten = (...hostnames: string[]) => [
  ...stripCommonPrefix(hostnames.map((hostname) => ({ id: hostname, hostname }))).values(),
]

test('removes the common prefix and the domain', () => {
  expect(shorten('demo-node1', 'demo-node2')).toEqual(['node1', 'node2'])
  expect(shorten('fra-mgr-1.example.net', 'fra-mgr-2.example.net')).toEqual(['1', '2'])
})

test('keeps a single name, and names without a common prefix, unchanged', () => {
  expect(shorten('alpha', 'beta-1')).toEqual(['alpha', 'beta-1'])
  expect(shorten('demo-node1')).toEqual(['demo-node1'])
  expect(shorten('a-b', 'a')).toEqual(['a-b', 'a'])
})
