import { expect, it, onTestFinished } from 'vitest'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { listProjects } from './listProjects.ts'

it.each([
  [['/opt/shop, old/compose.yaml', '/opt/shop, old/override', '/opt/a,b/more', '-']],
  [['docker-compose.yml', 'override.yml']],
  [[]],
])('reads the Compose files %j from the label', async (files) => {
  const Labels = {
    'com.docker.compose.project': 'shop',
    'com.docker.compose.oneoff': 'False',
    'com.docker.compose.project.config_files': files.join(),
  }
  const fake = await fakeEngine(() => ({ body: [{ Id: 'web', Labels }] }))
  onTestFinished(() => fake.close())
  expect(await listProjects(fake.engine, new AbortController().signal)).toMatchObject([{ files }])
})

it.each(['healthy', 'unhealthy', 'health: starting'])('reads the status “%s”', async (text) => {
  const Labels = { 'com.docker.compose.project': 'shop', 'com.docker.compose.oneoff': 'False' }
  const fake = await fakeEngine(() => ({ body: [{ Id: 'web', Labels, Status: `Up 2 hours (${text})` }] }))
  onTestFinished(() => fake.close())
  const [project] = await listProjects(fake.engine, new AbortController().signal)
  expect(project?.containers[0]?.health).toBe(text.replace('health: ', ''))
})
