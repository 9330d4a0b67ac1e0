import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { unpauseScript } from './scheduleUnpause.ts'
import { isPausable } from './volumeAccess.ts'

test('does not pause a container that is already paused, or in which Swarmdeck runs', () => {
  const id = '0123456789abcdef'
  expect(isPausable({ id })).toBe(true)
  expect(isPausable({ id, isPaused: true })).toBe(false)
  expect(isPausable({ id }, '0123456789ab')).toBe(false)
  expect(isPausable({ id }, '0')).toBe(true)
})

test('the node ends a pause only while its helper container exists', { tags: 'posix' }, () => {
  const run = (helperId: string): string => {
    const docker =
      'docker() { if [ $1 = unpause ]; then echo "$@"; elif [ $1 = ps ] && [ $4 = --filter=id=running ]; then echo id; fi; }'
    const script = `${docker}; ${unpauseScript({ helperId, paused: ['a', 'b'] })}; true`
    return execFileSync('sh', ['-c', script], { encoding: 'utf8' })
  }
  expect([run('running'), run('removed')]).toEqual(['unpause a b\n', ''])
})
