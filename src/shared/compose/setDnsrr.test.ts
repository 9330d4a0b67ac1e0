import { expect, it } from 'vitest'
import { setDnsrr } from './setDnsrr.ts'

it.each([
  ['image: db # pinned', 'deploy: { endpoint_mode: dnsrr }\n    image: db # pinned'],
  ['deploy:\n      replicas: 1', 'deploy:\n      endpoint_mode: dnsrr\n      replicas: 1'],
  ['deploy: { endpoint_mode: vip }', 'deploy: { endpoint_mode: dnsrr }'],
  ['deploy: &shared { replicas: 1 }', undefined],
  ['deploy: *shared', undefined],
  ['<<: *defaults', undefined],
])('edits %j only if no other setting changes', (before, after) => {
  const head = 'services:\n  db:\n    '
  const files = [{ path: 'a.yml', text: head + before, encoding: 'utf8' as const }]
  const edited = setDnsrr({ files, compose: ['a.yml'], env: {}, profiles: [] }, ['db'])
  expect(edited?.files[0]?.text.slice(head.length)).toBe(after)
})
