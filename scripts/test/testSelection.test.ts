import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { root } from '../nodeVersion.mjs'
import { needsSystemPackages, selectParts } from './testSelection.ts'

it('installs system packages for the full run, but not by default', () => {
  expect(needsSystemPackages(selectParts({}))).toBe(false)
  expect(needsSystemPackages(selectParts({ only: 'full' }))).toBe(true)
})

it('runs each part of the full run once in CI', () => {
  const script = readFileSync(`${root}.ci/run`, 'utf8')
  const [, skip] = /^npm test\nnpm run test:full -- --skip (\S+)$/m.exec(script) ?? expect.fail()
  expect([...selectParts({}), ...selectParts({ only: 'full', skip })]).toEqual([
    ...selectParts({ only: 'full' }),
  ])
})

it.each(['only', 'skip'])('rejects an unknown part in --%s', (option) => {
  expect(() => selectParts({ [option]: 'unit,units' })).toThrow('Unknown part: units')
})
