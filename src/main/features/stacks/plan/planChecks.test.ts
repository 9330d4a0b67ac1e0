import { expect, test } from 'vitest'
import { sampleNode } from '#testing/shared/samples.ts'
import { stub } from '#testing/stub.ts'
import { findIgnoredSecurityOptions } from './planChecks.ts'

test.each([
  ['24.0.9', ['no-new-privileges'], 1],
  ['24.0.9', [], 0],
  ['25.0.0', ['no-new-privileges'], 0],
])('warns if Engine %s cannot apply %j', (engineVersion, options, count) => {
  const findings = findIgnoredSecurityOptions(
    [stub({ key: 'web', name: 'shop_web', spec: {} })],
    stub({ services: [{ name: 'web', security_opt: options }] }),
    [sampleNode({ engineVersion })],
  )
  expect(findings).toHaveLength(count)
})
