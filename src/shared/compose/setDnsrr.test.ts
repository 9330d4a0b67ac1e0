import { expect, it } from 'vitest'
import { setDnsrr } from './setDnsrr.ts'

it.each([
  ['image: db # pinned', 'image: db # pinned\n    deploy:\n      endpoint_mode: dnsrr'],
  ['deploy:\n      replicas: 1', 'deploy:\n      replicas: 1\n      endpoint_mode: dnsrr'],
  ['deploy: { endpoint_mode: vip }', 'deploy: { endpoint_mode: dnsrr }'],
  ['deploy: &shared { replicas: 1 }', 'deploy: &shared { replicas: 1, endpoint_mode: dnsrr }'],
  ['deploy: &shared { replicas: 1 }\n  web: { deploy: *shared }', undefined],
  ['<<: { deploy: { replicas: 2 } }', undefined],
  ['deploy: *shared', undefined],
  ['<<: *defaults', undefined],
])('edits %j only if no other setting changes', (before, after) => {
  const head = 'services:\n  db:\n    '
  const files = [{ path: 'a.yml', text: head + before, encoding: 'utf8' as const }]
  const edited = setDnsrr({ files, compose: ['a.yml'], env: {}, profiles: [] }, ['db'])
  expect(edited?.files[0]?.text.slice(head.length)).toBe(after)
})
