import { expect, it } from 'vitest'
import { isHostAllowed, isOriginAllowed } from './originChecks.ts'

const names = new Set(['bastion'])

it.each(['127.0.0.1', '127.0.0.1:7780', 'localhost:9000', '[::1]:7780', 'LOCALHOST', 'bastion:7780'])(
  'allows %s on loopback, regardless of the port',
  (host) => expect(isHostAllowed(host, names, '127.0.0.1')).toBe(true),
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
])('rejects %s on loopback', (host) => expect(isHostAllowed(host, names, '127.0.0.1')).toBe(false))

it('allows any IP address, but no unknown name, when not bound to loopback', () => {
  expect(isHostAllowed('10.0.0.5:7780', names, '0.0.0.0')).toBe(true)
  expect(isHostAllowed('[fd00::1]:7780', names, '0.0.0.0')).toBe(true)
  expect(isHostAllowed('evil.example:7780', names, '0.0.0.0')).toBe(false)
})

it('requires the Origin to match the Host', () => {
  expect(isOriginAllowed(undefined, '127.0.0.1:7780')).toBe(true)
  expect(isOriginAllowed('http://127.0.0.1:7780', '127.0.0.1:7780')).toBe(true)
  expect(isOriginAllowed('http://localhost:7780', '127.0.0.1:7780')).toBe(false)
  expect(isOriginAllowed('http://127.0.0.1:8080', '127.0.0.1:7780')).toBe(false)
  expect(isOriginAllowed('null', '127.0.0.1:7780')).toBe(false)
  expect(isOriginAllowed('', '127.0.0.1:7780')).toBe(false)
})

it('treats every address in 127.0.0.0/8 as loopback', () => {
  expect(isHostAllowed('10.0.0.5', names, '127.0.0.2')).toBe(false)
})
