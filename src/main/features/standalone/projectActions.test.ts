// What Compose is given on its machine besides the files, and what of it is shown.
import { afterEach, expect, it } from 'vitest'
import { fakeHost } from '../../../testing/docker/fakeHost.ts'
import { projectOf } from './project.ts'
import { emptyClusterState } from '../../core/state/clusterState.ts'
import { fakeEngine, type FakeEngine } from '../../../testing/engine/fakeEngine.ts'
import { toolsWith } from '../../../testing/actions/toolsFixture.ts'
import { projectPreview } from './projectPreview.ts'
import { projectUp } from './projectActions.ts'

const { signal } = new AbortController()
const action = { kind: 'compose.up', project: 'shop', held: 'id' } as const
let stand: FakeEngine
afterEach(() => stand.close())

/** Starts a project of one image, with a login for registry.lab kept here. */
async function up(image: string, met = '') {
  stand = await fakeEngine(({ path }) => ({
    body: path === '/info' ? { ID: 'ABCD' } : path === '/auth' ? { Status: 'Login Succeeded' } : [],
  }))
  const found = 'command=docker compose\nversion=2.40\nid=ABCD\n'
  const host = fakeHost({ run: () => ({ stdout: `${found}${met}` }) })
  const files = [{ path: 'c.yml', text: `services: { web: { image: ${image} } }`, encoding: 'utf8' as const }]
  const project = await projectOf({ files, compose: ['c.yml'], env: {}, profiles: [] }, undefined, signal)
  const tools = toolsWith({
    project: () => project,
    connectedHost: async () => host,
    keptLogin: (server) =>
      server === 'registry.lab' ? { username: 'ops', password: 'hidden', serveraddress: server } : null,
  })
  const state = emptyClusterState({ state: 'idle' })
  const preview = await projectPreview(stand.engine, async () => state, action, tools, signal)
  const { follow } = await projectUp(stand.engine, action, tools, signal)
  if (follow.kind !== 'steps') throw new Error('it takes steps')
  const seen: unknown[] = [preview]
  for await (const each of follow.run({ engine: async () => stand.engine, state: () => state }, signal))
    seen.push(each)
  return { ran: host.ran, shown: JSON.stringify(seen) }
}

it('a login that is kept here for its images is fed to the script, and shown nowhere', async () => {
  const { ran, shown } = await up('registry.lab/web:1')
  const auth = Buffer.from('ops:hidden').toString('base64')
  expect(ran.at(-1)?.input).toContain(`"registry.lab":{"auth":"${auth}"}`)
  expect(shown).toContain('Compose pulls with the login kept here for registry.lab')
  expect(shown).toContain('The login kept here for registry.lab is lent to Compose')
  for (const text of [shown, ...ran.map(({ script }) => script)]) {
    expect(text).not.toContain('hidden')
    expect(text).not.toContain(auth)
  }
})

it('where none is kept for them, Compose runs with what the machine has', async () => {
  const { ran, shown } = await up('nginx')
  expect(ran.at(-1)?.input).toBe('')
  expect(ran.at(-1)?.script).toMatch(/\nexec docker compose -p shop -f c\.yml up -d/)
  expect(ran.at(-1)?.script).not.toContain('DOCKER_CONFIG')
  expect(stand.requests.some(({ path }) => path === '/auth')).toBe(false)
  expect(shown).not.toContain('login')
})

it('what has no value, what goes and what stays there is told before, and what went afterwards', async () => {
  const { shown } = await up('nginx:$TAG', 'was ./old.conf\nwas ./.env\ngone ./old.conf\n')
  expect(shown).toContain('TAG has no value')
  expect(shown).toContain('old.conf and .env stay there')
  expect(shown).toContain('; old.conf was removed there')
})

it('the command that is shown builds where there is something to build', async () => {
  expect((await up('nginx')).shown).toContain('docker compose -p shop up -d"')
  await stand.close()
  expect((await up('app, build: .')).shown).toContain('docker compose -p shop up -d --build"')
})
