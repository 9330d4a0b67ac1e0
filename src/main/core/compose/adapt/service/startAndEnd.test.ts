// Services that say nothing of restart: on one machine they stay ended, in a swarm they do not.
import { expect, it } from 'vitest'
import { adapt, stackOf } from '../../../../../testing/compose/adaptedFixture.ts'

const text = `services:
  setup: { image: setup, healthcheck: { test: test -f /done } }
  es: { image: es, restart: always, depends_on: { setup: { condition: service_healthy } } }
`
const id = 'services.setup.deploy.restart_policy'

it('keep running, and nothing is written, unless the user says that they run once', () => {
  const adapted = adapt(text)
  const asked = adapted.adaptations.filter(({ effect }) => effect === 'asked')
  expect(asked).toMatchObject([{ id, on: false, way: 'keep', ways: [{ id: 'keep' }, { id: 'once' }] }])
  const policies = (given: typeof adapted) =>
    stackOf(given).services.map(({ deploy }) => deploy?.restart_policy?.condition)
  expect(policies(adapted)).toEqual([undefined, 'any'])
  expect(policies(adapt(text, { [id]: { way: 'once' } }))).toEqual(['on-failure', 'any'])
})

it('are not asked about in files that fit, nor where they are jobs', () => {
  expect(adapt('services: { web: { image: web } }\n').adaptations).toEqual([])
  const job = 'services: { web: { image: web, init: true, expose: [1], deploy: { mode: replicated-job } } }\n'
  expect(adapt(job).adaptations.map(({ effect }) => effect)).not.toContain('asked')
})
