// Without a restart policy, Compose leaves an exited container stopped, but Swarm restarts it.
import { expect, it } from 'vitest'
import { adapt, stackOf } from '#testing/compose/swarmAdaptationFixture.ts'

const text = `services:
  setup: { image: setup, healthcheck: { test: test -f /done } }
  es: { image: es, restart: always, depends_on: { setup: { condition: service_healthy } } }
`
const id = 'services.setup.deploy.restart_policy'

it('adds no restart policy unless the user chooses to run the service once', () => {
  const adapted = adapt(text)
  const questions = adapted.adaptations.filter(({ ways }) => ways.length > 0)
  expect(questions).toMatchObject([{ id, on: false, way: 'keep', ways: [{ id: 'keep' }, { id: 'once' }] }])
  const policies = (result: typeof adapted) =>
    stackOf(result).services.map(({ deploy }) => deploy?.restart_policy?.condition)
  expect(policies(adapted)).toEqual([undefined, 'any'])
  expect(policies(adapt(text, { [id]: { way: 'once' } }))).toEqual(['on-failure', 'any'])
})

it('does not ask about restarts for jobs', () => {
  const job = 'services: { web: { image: web, init: true, expose: [1], deploy: { mode: replicated-job } } }\n'
  expect(adapt(job).adaptations.map(({ effect }) => effect)).not.toContain('asked')
})
