import { expect, test } from 'vitest'
import { findRuleAddresses } from './traefikRule.ts'

// A question mark stands for a conditional address.
test.each([
  ['(Host(`a`) && PathPrefix(`/api`) || Host(`b`))', 'a/api b'],
  ['Host(`a`) && Path(`/x`) || Host(`a`) && Path(`/y`)', 'a/x a/y'],
  ['Host(`a`) && (PathRegexp(`^/(x||y)$`) || Path(`/y`) || Path(`/z`))', 'a/y'],
  ['Host(`a`) && PathPrefix(`/x`) && Path(`/x/y`)', 'a/x/y'],
  ['host(`A`) && PATHPREFIX(`/x`) || HostHeader(`b`)', 'a/x b'],
  ['!(!Host(`a`) || !Path(`/x`))', 'a/x'],
  ['Host(`a`) && Method(`POST`, `GET`)', 'a'],
  ['Host(`a`) && !Header(`X`, `)`) && !PathRegexp(`^/x`)', 'a'],
  ['Host(`a`) && Method(`POST`)', 'a?'],
  ['Host(`a`) && !Path(`/`)', 'a?'],
  ['Host(`a`) && PathRegexp(`^/x`)', 'a?'],
  ['Host(`a`) && Header(`X`, `Host("b")`)', 'a?'],
  ['Host(`a`) && Query(`x`, `1`)', 'a?'],
  ['Host(`a`) && ClientIP(`10.0.0.0/8`)', 'a?'],
  ['Host(`a`) && Path(`/x/{id:[0-9]+}`)', 'a?'],
  ['Host(`a`) && Typo(`/x`)', 'a'],
  ['(Host(`a`) &&', 'a'],
])('reads %s', (rule, expected) => {
  const addresses = findRuleAddresses(rule).map(
    ({ host, path, isConditional }) => `${host}${path}${isConditional ? '?' : ''}`,
  )
  expect(addresses.join(' ')).toBe(expected)
})

test('limits the nesting and expansion of a rule', () => {
  expect(findRuleAddresses('('.repeat(10_000))).toEqual([])
  expect(findRuleAddresses('Host(`a`)' + ' && (Path(`/x`) || Path(`/y`))'.repeat(60))).toHaveLength(1)
})
