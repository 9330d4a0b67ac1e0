// This end-to-end test is slow because the simulated Docker engine takes time to complete a service update.
import { expect, test, vi } from 'vitest'
import { action } from '../../../shared/actions/index.ts'
import { testApp } from '../../../testing/appFixture.ts'

test('a service change that is saved to the stack file creates a revision instead of drift, and can be undone', async () => {
  const app = await testApp()
  const { context, handlers } = app
  const { connections, stacks, actions } = handlers
  const { id: connectionId } = await connections.openDemo(undefined, context)
  const ofStack = { connectionId, stack: 'monitoring' }
  const run = async (input: unknown) => {
    const { id } = await actions.run({ connectionId, action: action.parse(input) }, context)
    await vi.waitFor(
      async () => expect((await actions.get({ operationId: id }, context)).state).toBe('converged'),
      20_000,
    )
    return actions.get({ operationId: id }, context)
  }
  const currentFile = async () => {
    const [newest] = await stacks.revisions(ofStack, context)
    const { source } = await stacks.revision({ ...ofStack, revision: newest?.id ?? '' }, context)
    return { number: newest?.number, outcome: newest?.outcome, text: source.files[0]?.text ?? '' }
  }
  const { source } = await stacks.export(ofStack, context)
  const { id: plan } = await stacks.plan(
    { ...ofStack, source, prune: false, resolveImage: 'always' },
    context,
  )
  await run({ kind: 'stack.deploy', stack: 'monitoring', plan })
  const { text: first } = await currentFile()

  const changes = [{ field: 'labels', name: 'team', to: 'blue' }]
  const done = await run({ kind: 'service.edit', service: 'monitoring_grafana', changes, stackFile: true })
  expect(await currentFile()).toMatchObject({
    number: 2,
    outcome: 'converged',
    text: expect.stringMatching(/team: blue/),
  })
  expect((await stacks.drift(ofStack, context)).services).toEqual([])
  await run(done.undo)
  expect(await currentFile()).toEqual({ number: 3, outcome: 'converged', text: first })

  const service = 'monitoring_grafana'
  const image = action.parse({ kind: 'service.image', service, image: 'grafana/grafana:99' })
  const { stackFile } = await actions.preview({ connectionId, action: image }, context)
  expect(stackFile?.after).toBe(first.replace(/(image: grafana).*/, '$1/grafana:99'))
  const scaled = await run({ kind: 'service.scale', service, replicas: 2, stackFile: true })
  expect(await currentFile()).toMatchObject({ number: 4, text: expect.stringMatching(/replicas: 2\n/) })
  await run(scaled.undo)
  expect(await currentFile()).toEqual({ number: 5, outcome: 'converged', text: first })
  await app.close()
})
