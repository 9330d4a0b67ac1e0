import { expect, it } from 'vitest'
import { hostAllowed, originAllowed } from './origin.ts'

const names = new Set(['bastion'])

it.each(['127.0.0.1', '127.0.0.1:7780', 'localhost:9000', '[::1]:7780', 'LOCALHOST', 'bastion:7780'])(
  'allows %s on loopback, regardless of the port',
  (host) => expect(hostAllowed(host, names, '127.0.0.1')).toBe(true),
)

it.each([
  'evil.example',
  '127.0.0.1.evil.example',
  'localhost.evil',
  '10.0.0.5',
  '',
  'a b',
  '127.0.0.1:x',
  undefined,
])('rejects %s on loopback', (host) => expect(hostAllowed(host, names, '127.0.0.1')).toBe(false))

it('allows any IP address, but no unknown name, when not bound to loopback', () => {
  expect(hostAllowed('10.0.0.5:7780', names, '0.0.0.0')).toBe(true)
  expect(hostAllowed('[fd00::1]:7780', names, '0.0.0.0')).toBe(true)
  expect(hostAllowed('evil.example:7780', names, '0.0.0.0')).toBe(false)
})

it('requires the Origin to match the Host', () => {
  expect(originAllowed(undefined, '127.0.0.1:7780')).toBe(true)
  expect(originAllowed('http://127.0.0.1:7780', '127.0.0.1:7780')).toBe(true)
  expect(originAllowed('http://localhost:7780', '127.0.0.1:7780')).toBe(false)
  expect(originAllowed('http://127.0.0.1:8080', '127.0.0.1:7780')).toBe(false)
  expect(originAllowed('null', '127.0.0.1:7780')).toBe(false)
  expect(originAllowed('', '127.0.0.1:7780')).toBe(false)
})
