import { expect, it } from 'vitest'
import { previousTaskConstraint } from '#shared/swarm/temporaryPin.ts'
import { withPath, type Json } from '#shared/util/json.ts'
import { specOf, type ServiceOptions } from '#testing/engine/memorySwarm.ts'
import { trackRequestedSpec } from './requestedSpec.ts'

const web = (options: ServiceOptions = {}) => specOf('web', { image: 'web:2', networks: ['id'], ...options })
const before = web({ image: 'web:1' })
const restarted = withPath(web(), ['TaskTemplate', 'ForceUpdate'], 1)

it.each<[string, boolean, Json]>([
  ['another image', true, web({ image: 'web:3' })],
  ['another hostname', true, web({ container: { Hostname: 'a' } })],
  ['a constraint', true, web({ constraints: ['node.id==a'] })],
  ['scaling to 0', true, web({ replicas: 0 })],
  ['scaling', false, web({ replicas: 4 })],
  ['a restart', false, restarted],
  ['a temporary constraint', false, web({ constraints: [previousTaskConstraint(), 'node.id==a'] })],
  ['a default value', false, web({ container: { Isolation: 'default', DNSConfig: {} } })],
])('%s replaces a request, before or after the first poll: %s', (_, expected, Spec) => {
  for (const previous of [before, null])
    for (const wasPolled of [false, true]) {
      const request = trackRequestedSpec(web({ networks: ['name'] }), previous)
      if (wasPolled) request.isReplaced({ Spec: web(), PreviousSpec: previous })
      expect(request.isReplaced({ Spec, PreviousSpec: web() })).toBe(expected)
    }
})

it('accepts that Docker drops a field, also if the service is scaled later', () => {
  const request = trackRequestedSpec(web({ container: { OomScoreAdj: 5 } }), before)
  expect(request.isReplaced({ Spec: web(), PreviousSpec: before })).toBe(false)
  expect(request.isReplaced({ Spec: web({ replicas: 2 }), PreviousSpec: web() })).toBe(false)
})

it.each<[string, Json, Json]>([
  ['other replicas than requested', web({ replicas: 2 }), web({ replicas: 3 })],
  ['a restart that was undone', restarted, web()],
  [
    'another update after a rollback',
    web({ container: { Env: ['A=1'] } }),
    web({ container: { Env: ['A=2'] } }),
  ],
  ['a change to an unchanged service', web(), web({ container: { Hostname: 'a' } })],
])('detects %s', (_, requested, Spec) => {
  expect(trackRequestedSpec(requested, web()).isReplaced({ Spec, PreviousSpec: web() })).toBe(true)
})
