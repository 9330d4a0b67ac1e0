import { expect, onTestFinished, test } from 'vitest'
import { startDemoEngine } from '../../../../demo/engine.ts'
import { createProjectFolder } from '../../../../testing/stacks/projectFolder.ts'

test('the demo swarm says that it cannot build', async () => {
  const demo = await startDemoEngine({ nodes: 1, services: 0, randomEvents: false })
  onTestFinished(() => demo.close())
  const files = { 'compose.yaml': 'services: { web: { build: . } }', Dockerfile: 'FROM nginx' }
  const project = createProjectFolder('shop', files, { env: { DOCKER_HOST: `unix://${demo.socketPath}` } })
  const { code, err } = await project.run('up')
  expect(code).toBe(1)
  expect(err).toContain('the demo swarm cannot build images. To build, connect to a real swarm.')
})
