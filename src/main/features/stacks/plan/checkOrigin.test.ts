import { expect, test } from 'vitest'
import { adaptStack } from '#core/compose/adaptToSwarm/adaptStack.ts'
import { sampleService, sampleState } from '#testing/state/samples.ts'
import { source as sourceOf } from '#testing/stacks/stackFixtures.ts'
import { assertNotRunningWithCompose } from './checkOrigin.ts'

const file = sourceOf('services: { web: { image: web } }')
const { source: project } = adaptStack(file, { stack: 'shop', choices: {} })
const running = { name: 'shop', running: 1, hostname: 'node2' }

test.each([
  ['refuses', 'a new project', project, [], running],
  ['accepts', 'a stopped Compose project', project, [], { ...running, running: 0 }],
  ['accepts', 'another name', project, [], { ...running, name: 'blog' }],
  ['accepts', 'a stack file', file, [], running],
  ['accepts', 'a stack that already runs', project, [sampleService({ stack: 'shop' })], running],
])('%s %s beside Compose', async (result, _, source, services, found) => {
  const request = { connectionId: 'c', stack: 'shop', source }
  const check = assertNotRunningWithCompose(
    request,
    sampleState({ services }),
    async () => [found],
    new AbortController().signal,
  )
  expect(
    await check.then(
      () => 'accepts',
      () => 'refuses',
    ),
  ).toBe(result)
})
