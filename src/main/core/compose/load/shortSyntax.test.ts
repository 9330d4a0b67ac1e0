import { describe, expect, it } from 'vitest'
import { parseGoDuration, ramInBytes } from './units.ts'
import { isAbsolute, parseMount } from './mountSpec.ts'
import { cleanPath, resolveInFolder } from './paths.ts'
import { parsePorts } from './serviceAttachments.ts'
import { shellWords } from '#shared/text/shellWords.ts'

const ports = (text: string) => {
  const parsed = parsePorts(text)
  return 'problem' in parsed
    ? parsed.problem
    : parsed.ports.map((one) => `${one.published}:${one.target}/${one.protocol}`).join(' ')
}

describe('short port syntax', () => {
  it.each([
    ['80', '0:80/tcp'],
    ['8080:80', '8080:80/tcp'],
    [':80', '0:80/tcp'],
    ['0:80', '0:80/tcp'],
    ['53:53/udp', '53:53/udp'],
    ['80/TCP', '0:80/tcp'],
    ['80-82:90-92', '80:90/tcp 81:91/tcp 82:92/tcp'],
    ['80-82:90', '80:90/tcp 81:90/tcp 82:90/tcp'],
    ['9-11:99-101', '10:100/tcp 11:101/tcp 9:99/tcp'],
    ['127.0.0.1:80:80', '80:80/tcp'],
    ['[::1]:80:80', '80:80/tcp'],
    ['127.0.0.1::80', '0:80/tcp'],
    ['80:80/udp/tcp', '80:80/udp'],
  ])('%s is %s', (text, expected) => {
    expect(ports(text)).toBe(expected)
  })

  it.each([
    ['127.0.0.1:80:80', '127.0.0.1'],
    ['[::1]:80:80', '::1'],
    ['0.0.0.0:80:80', null],
    ['[::]:80:80', null],
    ['80:80', null],
  ])('%s has the host address %s, which Swarm ignores', (text, address) => {
    expect(parsePorts(text)).toMatchObject({ address })
  })

  it.each([
    '',
    'a:80',
    '80:',
    '80:90-92',
    '70000',
    '80-79',
    '1-2:3-5',
    '80/foo',
    '80:80:80:80',
    '-1:80',
    '8080 : 80',
    '256.1.1.1:80:80',
    '::1:80:80',
    '[::1:80:80',
    '[fe80::1%eth0]:80:80',
  ])('%s is rejected', (text) => {
    expect(parsePorts(text)).toHaveProperty('problem')
  })
})

describe('short mount syntax', () => {
  it.each([
    ['/data', { type: 'volume', target: '/data' }],
    ['data:/data', { type: 'volume', source: 'data', target: '/data' }],
    ['/a:/b:ro,z', { type: 'bind', source: '/a', target: '/b', read_only: true }],
    ['data:/b:nocopy', { type: 'volume', source: 'data', target: '/b', volume: { nocopy: true } }],
    ['/a:/b:rshared', { type: 'bind', source: '/a', target: '/b', bind: { propagation: 'rshared' } }],
    ['C:\\a:D:\\b:ro', { type: 'bind', source: 'C:\\a', target: 'D:\\b', read_only: true }],
    ['C:\\a:/b', { type: 'bind', source: 'C:\\a', target: '/b' }],
    ['\\\\.\\pipe\\x:\\\\.\\pipe\\x', { type: 'bind', source: '\\\\.\\pipe\\x', target: '\\\\.\\pipe\\x' }],
    ['a:b', { type: 'volume', target: 'a:b' }],
    ['..:/x', { type: 'bind', source: '..', target: '/x' }],
  ])('%s is read as the CLI reads it', (text, expected) => {
    expect(parseMount(text)).toEqual(expected)
  })

  it.each(['', '/a::ro', ':ab', 'ab:', 'data:/b:', 'data:/b:ro:x'])('%s is rejected', (text) => {
    expect(parseMount(text)).toHaveProperty('problem')
  })
})

describe('bind mount sources', () => {
  it.each(['/a', 'C:\\a', 'c:/a', '\\\\server\\share\\a'])('%s is absolute', (path) => {
    expect(isAbsolute(path)).toBe(true)
  })

  it.each(['a', './a', 'C:', '\\\\server\\share', '\\\\.\\pipe\\docker_engine'])('%s is relative', (path) => {
    expect(isAbsolute(path)).toBe(false)
  })
})

describe('a command string', () => {
  it.each([
    ['sh -c "echo \'a b\' \\"c\\"" d', ['sh', '-c', 'echo \'a b\' "c"', 'd']],
    ["a 'b c' # rest", ['a', 'b c']],
    ['a#b c\\ d', ['a#b', 'c d']],
    ['"" \'\'', ['', '']],
    ['', []],
    ['a\n b\tc', ['a', 'b', 'c']],
  ])('%j is split as a shell would', (text, words) => {
    expect(shellWords(text, { asDocker: true })).toEqual({ words })
  })

  it.each(['"a', "'a", 'a\\'])('%s is rejected as incomplete', (text) => {
    expect(shellWords(text, { asDocker: true })).toHaveProperty('problem')
  })
})

describe('durations and sizes', () => {
  it.each([
    ['1h2m3.5s', 3_723_500_000_000],
    ['.5s', 500_000_000],
    ['1.s', 1_000_000_000],
    ['-1s', -1_000_000_000],
    ['0', 0],
    ['1µs', 1_000],
    ['5', null],
    ['1 s', null],
    ['1d', null],
    ['', null],
    ['9999999h', null],
  ])('%s is a duration of %s ns', (text, expected) => {
    expect(parseGoDuration(text)).toBe(expected)
  })

  it.each([
    ['512m', 512 * 2 ** 20],
    ['1.5GiB', 1.5 * 2 ** 30],
    ['64 MB', 64 * 2 ** 20],
    ['.5g', 2 ** 29],
    ['5B', 5],
    ['1e3', 1000],
    ['5ib', null],
    ['5x', null],
    ['-5m', null],
    [' 5m', null],
    ['0x10', null],
    ['', null],
  ])('%s is a size of %s bytes', (text, expected) => {
    expect(ramInBytes(text)).toBe(expected)
  })
})

describe('paths', () => {
  it('are resolved against a folder and normalized', () => {
    expect(resolveInFolder('deploy', './a/../b.env')).toBe('deploy/b.env')
    expect(resolveInFolder('deploy', '../b.env')).toBe('b.env')
    expect(resolveInFolder('.', '../b.env')).toBe('../b.env')
    expect(resolveInFolder('deploy', '/etc/b.env')).toBe('/etc/b.env')
    expect(cleanPath('./')).toBe('.')
  })
})
