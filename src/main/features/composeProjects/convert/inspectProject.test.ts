import { expect, it, onTestFinished } from 'vitest'
import { bodiesByPath, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { describeServices, inspectProject } from './inspectProject.ts'

/** Describes a project with one container for each status. */
async function inspect(statuses: string[], { tagged = 'sha256:old', RepoDigests = ['other@sha256:0'] } = {}) {
  const Labels = { 'com.docker.compose.project': 'blog', 'com.docker.compose.oneoff': 'False' }
  const fake = await fakeEngine(
    bodiesByPath({
      '/containers/json': statuses.map((Status, index) => ({
        Id: 'a',
        Names: [`/web-${index}`],
        Labels,
        Status,
        State: Status.split(' ')[0]?.replace('Up', 'running'),
      })),
      '/containers/a/json': {
        Image: 'sha256:old',
        Config: { Image: 'web:1', Healthcheck: { Test: ['CMD', 'check'] } },
        HostConfig: { PortBindings: { '53/udp': [{ HostPort: '' }] } },
        NetworkSettings: {
          Ports: {
            '53/udp': ['0.0.0.0', '::'].map((HostIp) => ({ HostIp, HostPort: '32768' })),
            '80/tcp': null,
          },
        },
      },
      '/images/web:1/json': { Id: tagged },
      '/images/sha256:old/json': { Id: 'sha256:old', RepoDigests },
    }),
  )
  onTestFinished(() => fake.close())
  return describeServices(await inspectProject(fake.engine, 'blog', new AbortController().signal))
}

it('reads which containers are stopped, finished or unhealthy', async () => {
  const services = await inspect([
    'Up (healthy)',
    'Up (unhealthy)',
    'Restarting (1)',
    'Exited (0)',
    'Exited (137)',
  ])
  expect(services.map(({ isStopped }) => isStopped)).toEqual([false, false, false, true, true])
  expect(services.map(({ hasFinished }) => hasFinished)).toEqual([false, false, false, true, false])
  expect(services.map(({ healthCheck }) => healthCheck?.isFailing)).toEqual([
    false,
    true,
    false,
    false,
    false,
  ])
  expect(await inspect(['Exited (0)'])).toMatchObject([{ isStopped: false, hasFinished: false }])
})

it('lists the port that Docker chose once', async () => {
  expect((await inspect(['Up']))[0]?.ports).toEqual([
    { address: '', published: 32_768, target: 53, protocol: 'udp' },
  ])
})

it.each([
  ['was built', {}, 'web:1'],
  ['was pulled', { RepoDigests: ['mirror.test/library/web@sha256:0', 'web@sha256:1'] }, 'web:1@sha256:1'],
  ['has lost its tag', { tagged: 'sha256:new' }, 'web:1@sha256:old'],
])('names the running image if it %s', async (_, images, exactImage) => {
  expect(await inspect(['Up'], images)).toMatchObject([{ exactImage }])
})

it('fails if the project is gone', async () => {
  await expect(inspect([])).rejects.toMatchObject({ code: 'engine.notFound' })
})
