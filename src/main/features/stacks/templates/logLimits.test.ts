import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { withLogLimits } from './logLimits.ts'

test('limits only the services that have no log settings, and inherit none', () => {
  const text = `x-base: &base { logging: { driver: syslog } }
services:
  plain: { image: a }
  own: { image: a, logging: { driver: none } }
  merged: { <<: *base, image: a }
`
  const files = [{ path: 'a.yml', text, encoding: 'utf8' as const }]
  const limited = withLogLimits({ files, compose: ['a.yml'], env: {}, profiles: [] })
  expect(parse(limited.files[0]?.text ?? '', { merge: true }).services).toMatchObject({
    plain: { logging: { driver: 'json-file', options: { 'max-size': '10m', 'max-file': '3' } } },
    own: { logging: { driver: 'none' } },
    merged: { logging: { driver: 'syslog' } },
  })
})
