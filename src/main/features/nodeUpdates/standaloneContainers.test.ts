import { expect, onTestFinished, test } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { TASK_ID_LABEL } from '#shared/util/dockerLabels.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { bodiesByPath, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { nodeOf } from '#testing/services/swarmFixtures.ts'
import { describeStandaloneContainers } from './standaloneContainers.ts'

const { signal } = new AbortController()
const container = (Id: string, Name: string, more = {}) => ({
  Id,
  Names: [`/${Id}`],
  HostConfig: { RestartPolicy: { Name } },
  ...more,
})

async function preview(...containers: ReadonlyArray<ReturnType<typeof container>>): Promise<string[]> {
  const inspected = Object.fromEntries(containers.map((each) => [`/containers/${each.Id}/json`, each]))
  const docker = await fakeEngine(bodiesByPath({ '/containers/json': containers, ...inspected }))
  onTestFinished(() => docker.close())
  const tools = { nodeHost: async () => fakeHost({ engine: docker.engine }) }
  return (await describeStandaloneContainers([nodeOf('node1')], tools, signal)).map(({ text }) => text)
}

test('groups standalone containers by whether they start again', async () => {
  const texts = await preview(
    container('wiki', 'always'),
    container('blog', 'unless-stopped'),
    container('job', 'on-failure'),
    container('kuma', 'no'),
    container('shell', 'no', { HostConfig: { AutoRemove: true } }),
  )
  expect(texts.map((text) => text.split(' will ')[1])).toEqual([
    'remove: shell on node1.',
    'stop: job on node1 and kuma on node1.',
    'restart: blog on node1 and wiki on node1.',
  ])
})

test('ignores tasks', async () => {
  expect(await preview(container('web', 'no', { Labels: { [TASK_ID_LABEL]: 'web' } }))).toEqual([])
})

test('names a node whose containers cannot be listed', async () => {
  const tools = { nodeHost: () => Promise.reject(new AppError('timeout', 'No response.')) }
  expect(await describeStandaloneContainers([nodeOf('node1')], tools, signal)).toMatchObject([
    { tone: 'warn', text: 'Nodes whose standalone containers could not be listed: node1.' },
  ])
})
