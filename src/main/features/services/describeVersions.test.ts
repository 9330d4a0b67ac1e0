import { expect, it } from 'vitest'
import { describeVersions } from './describeVersions.ts'

const [A, B] = [`sha256:${'a'.repeat(64)}`, `sha256:${'b'.repeat(64)}`]

it.each([
  [`web:1@${A}`, 'web:1', A, { isCurrent: true }],
  [`web:1@${A}`, 'web:1', B, { isCurrent: false, now: '1 @aaaaaaa', after: '1 @bbbbbbb' }],
  [`web:1.1@${A}`, 'web:1.2', A, { isCurrent: false, now: '1.1', after: '1.2' }],
  [`web:1@${A}`, 'web:1', null, { isCurrent: false, after: 'Could not be looked up' }],
  ['web:1', 'web:1', null, { isCurrent: false }],
  ['web:1', 'web:1', A, { isCurrent: false, now: '1' }],
])('compares %s with %s at %s', (current, target, digest, row) => {
  expect(describeVersions('web', current, target, digest)).toMatchObject(row)
})
