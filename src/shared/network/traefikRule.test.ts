import { expect, test } from 'vitest'
import { findRuleAddresses, findRuleError, repairRule } from './traefikRule.ts'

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

test.each([
  ['!(Host("a") || host(`b`)) && Header(`X`, `it\'s`)', 'v3', null],
  ['Host(`a`, `b`) && Headers(`X`, `1`)', 'v2', null],
  ['Host(`a`, `b`) && PathRegexp(`x`)', null, null],
  ["Host('a')", null, 'values must be in backticks'],
  ['Host:a', null, 'it is not of the form'],
  ['Host(`a`) & Path(`/`)', null, 'it is not of the form'],
  ['Host(``)', null, 'Host has an empty value'],
  ['Host(`a`) Path(`/`)', null, 'must be joined'],
  ['Host(`a`) &&', null, 'a matcher is missing'],
  ['(Host(`a`)', null, 'parentheses'],
  ['Host(`a`))', null, 'parentheses'],
  ['Headers(`X`, `1`)', 'v3', 'Traefik 3 has no matcher Headers'],
  ['Host(`a`, `b`)', 'v3', 'Host takes only one value'],
] as const)('validates %s for %s', (rule, syntax, error) => {
  expect(findRuleError(rule, syntax)).toEqual(error === null ? null : expect.stringContaining(error))
})

test.each([
  ["Host('${DOMAIN}') && Header(`X`, `'a'`)", "Host(`${DOMAIN}`) && Header(`X`, `'a'`)"],
  ['"Host(`a`)"', 'Host(`a`)'],
  ['Host(a.test)', 'Host(`a.test`)'],
  ['Host(`a`,`b`)', 'Host(`a`) || Host(`b`)'],
  ['Host(`a`,`b`) && Path(`/`)', '(Host(`a`) || Host(`b`)) && Path(`/`)'],
])('repairs %s', (rule, repaired) => {
  expect(repairRule(rule, 'v3')).toBe(repaired)
})
