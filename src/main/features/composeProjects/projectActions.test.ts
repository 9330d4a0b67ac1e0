import { afterEach, expect, it } from 'vitest'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { createProjectBundle } from './projectBundle.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { projectPreview } from './projectPreview.ts'
import { projectUp } from './projectActions.ts'

const { signal } = new AbortController()
const action = { kind: 'compose.up', project: 'shop', held: 'id' } as const
let fake: FakeEngine
afterEach(() => fake.close())

/** Starts a project with one image. Credentials for registry.lab are saved. */
async function up(image: string, hostOutput = '', containers: object[] = []) {
  fake = await fakeEngine(({ path }) => ({
    body: path === '/info' ? { ID: 'ABCD' } : path === '/auth' ? { Status: 'Login Succeeded' } : containers,
  }))
  const found = 'command=docker compose\nversion=2.40\nid=ABCD\n'
  const host = fakeHost({ engine: fake.engine, run: () => ({ stdout: `${found}${hostOutput}` }) })
  const files = [{ path: 'c.yml', text: `services: { web: { image: ${image} } }`, encoding: 'utf8' as const }]
  const project = await createProjectBundle(
    { files, compose: ['c.yml'], env: {}, profiles: [] },
    undefined,
    signal,
  )
  const tools = toolsWith({
    project: () => project,
    connectedHost: async () => host,
    savedCredentials: (server) =>
      server === 'registry.lab' ? { username: 'ops', password: 'hidden', serveraddress: server } : null,
  })
  const state = emptyClusterState({ state: 'idle' })
  const preview = await projectPreview(action, tools, signal)
  const { follow } = await projectUp(fake.engine, action, tools, signal)
  if (follow.kind !== 'steps') throw new Error('expected an action with steps')
  const updates: unknown[] = [preview]
  for await (const each of follow.run({ engine: async () => fake.engine, state: () => state }, signal))
    updates.push(each)
  return { ran: host.ran, shown: JSON.stringify(updates) }
}

it('passes saved credentials on stdin and never displays them', async () => {
  const { ran, shown } = await up('registry.lab/web:1')
  const auth = Buffer.from('ops:hidden').toString('base64')
  expect(ran.at(-1)?.input).toContain(`"registry.lab":{"auth":"${auth}"}`)
  expect(ran.at(-1)?.script).toContain('DOCKER_CONFIG')
  expect(shown).toContain('Compose will pull images with the saved credentials for registry.lab')
  expect(shown).toContain('The saved credentials for registry.lab are passed to Compose')
  for (const text of [shown, ...ran.map(({ script }) => script)]) {
    expect(text).not.toContain('hidden')
    expect(text).not.toContain(auth)
  }
})

it('uses the host’s config if no saved credentials match', async () => {
  const { ran, shown } = await up('nginx')
  expect(ran.at(-1)?.input).toBe('')
  expect(ran.at(-1)?.script).toMatch(/\nexec docker compose -p shop -f c\.yml up -d/)
  expect(ran.at(-1)?.script).not.toContain('DOCKER_CONFIG')
  expect(fake.requests.some(({ path }) => path === '/auth')).toBe(false)
  expect(shown).not.toContain('credentials')
})

it('previews unset variables and kept files, and reports removed files', async () => {
  const { shown } = await up('nginx:$TAG', 'was ./old.conf\nwas ./.env\ngone ./old.conf\n')
  expect(shown).toContain('TAG has no value')
  expect(shown).toContain('old.conf and .env will stay on the host')
  expect(shown).toContain('; old.conf was removed from the host')
})

it.each([
  ['/opt/shop', true],
  ['/data/swarmdeck/projects/shop', false],
])('warns before replacing a project from %s: %s', async (folder, warns) => {
  const Labels = {
    'com.docker.compose.project': 'shop',
    'com.docker.compose.oneoff': 'False',
    'com.docker.compose.project.working_dir': folder,
  }
  expect((await up('nginx', '', [{ Id: 'web', Labels }])).shown.includes(folder)).toBe(warns)
})

it('shows --build in the command only if there is something to build', async () => {
  expect((await up('nginx')).shown).toContain('docker compose -p shop up -d"')
  await fake.close()
  expect((await up('app, build: .')).shown).toContain('docker compose -p shop up -d --build"')
})
