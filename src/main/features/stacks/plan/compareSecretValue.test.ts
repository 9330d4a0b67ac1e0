import { expect, it, onTestFinished } from 'vitest'
import { stackSource } from '#shared/model/swarm/stack.ts'
import { getPath } from '#shared/util/json.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { renameChangedObjects } from '../autoDeploy/planLatestCommit.ts'
import { isSecretValue } from './compareSecretValue.ts'
import { readLiveSwarm } from '../model/readLiveSwarm.ts'

const { signal } = new AbortController()

/** A swarm whose only secret has the value `old`. */
async function startSwarm() {
  const fake = await fakeEngine(({ method, path, body }) => {
    const secret = { ID: 'id', Version: { Index: 1 }, Spec: { Name: 'shop_db' } }
    if (method === 'GET') return { body: path === '/secrets' ? [secret] : [] }
    return ['', btoa('old')].includes(String(getPath(body, 'Data')))
      ? { status: 500, body: { message: 'rpc error: code = Unknown desc = update out of sequence' } }
      : { status: 400, body: { message: 'only updates to Labels are allowed' } }
  })
  onTestFinished(() => fake.close())
  return fake
}

it.each([
  ['old', false, true],
  ['new', false, false],
  ['', false, false],
  ['old', true, null],
])('compares %j without a fingerprint (read-only: %s)', async (value, isReadOnly, result) => {
  const { engine } = await startSwarm()
  const { secrets } = await readLiveSwarm(engine, signal)
  expect(await isSecretValue({ engine, isReadOnly }, {}, secrets[0]!, btoa(value), signal)).toBe(result)
})

it.each([
  ['old', false],
  ['new', true],
])('an update with the value %j renames a secret without a fingerprint: %s', async (text, isRenamed) => {
  const { engine } = await startSwarm()
  const tools = toolsWith({}).stacks
  const context = {
    engine,
    isReadOnly: false,
    state: emptyClusterState({ state: 'idle' }),
    logins: async () => null,
    stacks: {
      ...tools,
      revisions: { ...tools.revisions, list: () => [], listAll: () => [] },
      nodes: async () => ({ volumes: new Map(), holders: new Map() }),
    },
  }
  const compose = 'services:\n  web: { image: web, secrets: [db] }\nsecrets:\n  db: { file: ./db }\n'
  const files = [
    { path: 'compose.yml', text: compose },
    { path: 'db', text },
  ]
  const source = stackSource.parse({ compose: ['compose.yml'], files })
  const renamed = await renameChangedObjects(context, { connectionId: 'c', stack: 'shop' }, source, signal)
  expect(renamed.files[0]?.text.includes('shop_db_v2')).toBe(isRenamed)
})
