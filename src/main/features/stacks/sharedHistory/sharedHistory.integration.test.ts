import { randomUUID } from 'node:crypto'
import { hostname } from 'node:os'
import { gunzipSync, gzipSync } from 'node:zlib'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { stackSource } from '#shared/model/swarm/stack.ts'
import { engineAt } from '#testing/engine/fakeEngine.ts'
import { sleep, startFastClock } from '#testing/fastClock.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { startSharedSwarm } from '#testing/stacks/sharedSwarm.ts'
import { testStack } from '#testing/stacks/testStack.ts'
import {
  createInternalConfig,
  listInternalConfigs,
  removeInternalConfig,
} from '#core/docker/api/internalConfigs.ts'
import { expireRecords } from './expireRecords.ts'
import { DISABLED_NAME, RECORD_PREFIX, toConfigName, withLabelPrefix } from './recordFormat.ts'
import { z } from 'zod'
import { keychain } from '#testing/appFixture.ts'

beforeAll(startFastClock)

const { signal } = new AbortController()
const compose = `# The storefront
services:
  web:
    image: web:\${TAG}
    env_file: [web.env]
    environment: {DB_PASSWORD: "\${DB_PASSWORD}"}
    deploy: {replicas: 0}
`
const version = (n: number | string, text = compose) => ({
  files: [
    { path: 'compose.yml', text },
    { path: 'web.env', text: `API_KEY=key-${n}\n` },
  ],
  compose: ['compose.yml'],
  env: { TAG: `${n}.0`, DB_PASSWORD: `password-${n}` },
})
const running = (n: number | string) => version(n, compose.replace('replicas: 0', 'replicas: 2'))

async function start() {
  const { socketPath, connect } = await startSharedSwarm()
  const engine = engineAt(socketPath)
  const list = (prefix: string) => listInternalConfigs(engine, [prefix], signal)
  /** Writes revision 2, with the changed content of revision 1. */
  const forge = async (change: (content: { document: { source: object } }) => Buffer | void, fields = {}) => {
    const first = (await list(RECORD_PREFIX)).find(({ labels }) => Object.values(labels).includes('shop'))
    const content = JSON.parse(gunzipSync(first?.data ?? '').toString())
    const data = change(content) ?? gzipSync(JSON.stringify(content))
    const record = { id: randomUUID(), stack: 'shop', number: 2, author: 'eve', ...fields }
    const labels = { ...first?.labels, ...withLabelPrefix(record) }
    await createInternalConfig(engine, { name: toConfigName(RECORD_PREFIX, record), labels, data }, signal)
  }
  const readWeb = async () =>
    z
      .object({ Image: z.string(), Env: z.array(z.string()) })
      .parse((await engine.docker.getService('shop_web').inspect()).Spec.TaskTemplate.ContainerSpec)
  const listPasswords = async () =>
    (await list(''))
      .flatMap(({ data }) =>
        data.length > 1
          ? (gunzipSync(data)
              .toString()
              .match(/password-\d/g) ?? [])
          : [],
      )
      .toSorted()
  return { engine, connect, list, listPasswords, forge, readWeb, ada: await connect('ada') }
}
type Installation = Awaited<ReturnType<typeof start>>['ada']
const summarize = async (each: Installation) =>
  (await each.revisions()).map(({ number, author }) => `${number} ${author?.replace(`@${hostname()}`, '')}`)

test('a colleague opens the same files, and a saved edit is no manual change', async () => {
  const { ada, connect } = await start()
  await ada.deploy(version(1))
  const bob = await connect('bob')
  await bob.run({ kind: 'service.scale', service: 'shop_web', replicas: 2, stackFile: true })
  expect((await ada.saved()).source.files).toMatchObject(running(1).files)
  expect(await ada.redeploy()).toEqual([])
  expect(await summarize(ada)).toEqual(['2 bob', '1 ada'])
})

test('simultaneous edits of two services are both saved', async () => {
  const { ada } = await start()
  await ada.deploy(version(1, `${compose}  api: {image: api, deploy: {replicas: 0}}\n`))
  const changes = [{ field: 'labels', name: 'team', to: 'blue' } as const]
  await Promise.all(
    ['shop_web', 'shop_api'].map((service) =>
      ada.run({ kind: 'service.edit', service, changes, stackFile: true }),
    ),
  )
  expect(await ada.redeploy()).toEqual([])
})

const rollBack = async (each: Installation, number: number) => {
  const revision = (await each.revisions()).find((other) => other.number === number)?.id ?? ''
  return each.run({ kind: 'stack.restore', stack: 'shop', revision })
}

test('the swarm keeps five revisions, each with its values', async () => {
  const { ada, connect, listPasswords, readWeb } = await start()
  for (const n of [1, 2, 3, 4, 5, 6]) await ada.deploy(version(n))
  expect(await listPasswords()).toEqual([2, 3, 4, 5, 6].map((n) => `password-${n}`))

  const late = await connect('cy')
  expect((await late.revisions()).map(({ number }) => number)).toEqual([6, 5, 4, 3, 2])
  await rollBack(late, 3)
  expect(await readWeb()).toMatchObject({
    Image: expect.stringContaining('web:3.0'),
    Env: ['API_KEY=key-3', 'DB_PASSWORD=password-3'],
  })
  expect(await late.redeploy()).toEqual([])
})

test('a record without values rolls back only if its hashes confirm the values of another revision', async () => {
  const { ada, connect, list, engine, readWeb } = await start()
  await ada.deploy(version(1))
  await ada.deploy(version(2))
  for (const { id } of await list('env-')) await removeInternalConfig(engine, id, signal)
  await ada.deploy({ ...version(2), env: { TAG: '3.0', DB_PASSWORD: 'password-2' } })
  await ada.deploy(version(4))
  const bob = await connect('bob')
  await expect(rollBack(bob, 1)).rejects.toThrow('no longer available: DB_PASSWORD, API_KEY')
  expect((await readWeb()).Image).toContain('web:4.0')
  await rollBack(bob, 2)
  expect(await readWeb()).toMatchObject({
    Image: expect.stringContaining('web:2.0'),
    Env: ['API_KEY=key-2', 'DB_PASSWORD=password-2'],
  })
})

test('a service without variables does not confirm another service’s password', async () => {
  const { ada, connect, list, engine, readWeb } = await start()
  const twoServices = `${compose}  api: {image: api, deploy: {replicas: 0}}\n`
  await ada.deploy(version(1, twoServices))
  for (const { id } of await list('env-')) await removeInternalConfig(engine, id, signal)
  await ada.deploy(version(2, twoServices))
  await expect(rollBack(await connect('bob'), 1)).rejects.toThrow('no longer available: DB_PASSWORD')
  await ada.deploy({ ...version(1, twoServices), env: { TAG: '3.0', DB_PASSWORD: 'password-1' } })
  await ada.deploy(version(4, twoServices))
  await rollBack(await connect('cy'), 1)
  expect((await readWeb()).Env).toContain('DB_PASSWORD=password-1')
})

test('a colleague’s deploy keeps the author’s comments and unused values, without deploying them', async () => {
  const { ada, connect } = await start()
  const dotEnv = '# LOG=debug\nMAIL=smtp\nWORKERS=4\n\nMODE=fast # or safe\n# The end\n'
  const source = version(1, `${compose}    hostname: \${MODE}\n`)
  await ada.deploy({ ...source, files: [...source.files, { path: '.env', text: dotEnv }] })
  const bob = await connect('bob')
  const edit = async (from: string, to: string) => {
    const { source: saved } = await bob.saved()
    await bob.deploy({
      ...saved,
      files: saved.files.map(({ path, text }) => ({ path, text: text.replace(from, to) })),
    })
    expect(await ada.redeploy()).toEqual([])
    return (await ada.saved()).source.files.find(({ path }) => path === '.env')?.text
  }
  expect(await edit('fast', 'slow')).toBe(dotEnv.replace('fast', 'slow'))
  expect(await edit('${MODE}', '${MODE}-${WORKERS:-1}')).toContain('MAIL=smtp\n# WORKERS=4\nWORKERS\n')
})

test('a pipeline run without changes adds no revision, although its env file has comments', async () => {
  const { ada, connect } = await start()
  const source = stackSource.parse(version(1))
  source.files[1]!.text += '# A comment\n'
  await ada.deploy(source)
  const { app, connectionId, run } = await connect('ci')
  const { id } = await app.handlers.stacks.plan(
    { connectionId, stack: 'shop', source, prune: false, resolveImage: 'always', unreviewed: true },
    app.context,
  )
  await run({ kind: 'stack.deploy', stack: 'shop', plan: id })
  expect(await summarize(ada)).toEqual(['1 ada'])
})

test('a reviewed plan needs a new confirmation if only its fields have changed', async () => {
  const { ada } = await start()
  await ada.deploy(version(1))
  const { id } = await ada.plan(version(2))
  await ada.deploy(version(3))
  await expect(ada.run({ kind: 'stack.deploy', stack: 'shop', plan: id })).rejects.toMatchObject({
    details: { planChanged: true },
  })
})

test('asks for values that nobody has', async () => {
  const { ada, connect, list, engine } = await start()
  await ada.deploy(version(1))
  for (const { id } of await list('env-')) await removeInternalConfig(engine, id, signal)
  const bob = await connect('bob')
  await expect(bob.redeploy()).rejects.toThrow('no longer available: DB_PASSWORD, API_KEY')
  const env = { DB_PASSWORD: 'password-1', API_KEY: 'key-1' }
  const { items } = await bob.plan({ ...(await bob.saved()).source, env })
  expect(items.filter(({ verb }) => verb !== 'leave')).toEqual([])
})

test('two local histories become one, and nothing is written while the history is off', async () => {
  const { ada, connect, list, engine } = await start()
  const bob = await connect('bob')
  const off = await createInternalConfig(engine, { name: DISABLED_NAME, labels: {} }, signal)
  for (const [n, each] of [ada, bob, ada].entries()) await each.deploy(version(n))
  await ada.revisions()
  expect(await list('')).toHaveLength(1)
  await removeInternalConfig(engine, off ?? '', signal)
  await bob.deploy(version(3))
  await ada.deploy(version(4))
  for (const each of [ada, bob])
    expect(await summarize(each)).toEqual(['5 ada', '4 bob', '3 ada', '2 bob', '1 ada'])
})

test.each([
  ['is damaged', () => Buffer.from('garbage'), {}],
  ['has a newer format', () => {}, { format: 2 }],
  ['unpacks to 17 MB', (content: object) => gzipSync(JSON.stringify(content) + ' '.repeat(17e6)), {}],
])('a record that %s is listed, and blocks no deploy', async (_, change, fields) => {
  const { ada, forge } = await start()
  await ada.deploy(version(1))
  await forge(change, fields)
  const message = 'Only eve has the files of revision 2 of shop.'
  await expect(ada.saved()).rejects.toThrow(message)
  const scale = { kind: 'service.scale', service: 'shop_web', replicas: 1, stackFile: true } as const
  expect(JSON.stringify(await ada.preview(scale))).toContain(message)
  expect(JSON.stringify((await ada.deploy(version(3))).log)).toContain(message)
  expect(await summarize(ada)).toEqual(['3 ada', '2 eve', '1 ada'])
})

test('a record cannot take over the revision of another stack, or name a local folder', async () => {
  const { ada, forge } = await start()
  const blog = testStack(ada.app, ada.connectionId, 'blog')
  await ada.deploy(version(1))
  await blog.deploy(version(7))
  const before = await blog.revisions()
  await forge(() => {}, { id: before[0]?.id })
  expect(await summarize(ada)).toEqual(['1 ada'])
  expect(await blog.revisions()).toEqual(before)

  const git = { url: ada.app.home, ref: '', path: '', commit: 'abc', readAt: '2999-01-01T00:00:00.000Z' }
  await forge(({ document }) => void Object.assign(document.source, { git }), { number: 1e9 })
  await expect(ada.run({ kind: 'stack.deployNewest', stack: 'shop' })).rejects.toThrow(
    'is a folder on the computer that deployed',
  )
  expect(await ada.revisions()).toMatchObject([{ git: { readAt: expect.not.stringContaining('2999') } }, {}])
})

test('a stack follows its local repository after a colleague’s edit', async () => {
  const { ada, connect, readWeb } = await start()
  const repository = new TestRepository()
  onTestFinished(() => repository.remove())
  const dotEnv = (n: number) => `TAG=${n}.0\nDB_PASSWORD=same\nUNUSED=value-${n}\n`
  repository.commit('first', { 'compose.yml': compose, 'web.env': 'A=b\n', '.env': dotEnv(1) })
  await ada.deploy(
    await ada.app.handlers.stacks.readGit({ url: repository.url, ref: '', path: '' }, ada.app.context),
  )
  const changes = [{ field: 'labels', name: 'team', to: 'blue' } as const]
  await (await connect('bob')).run({ kind: 'service.edit', service: 'shop_web', changes, stackFile: true })
  const commit = repository.commit('second', { '.env': dotEnv(2) })
  await ada.run({ kind: 'stack.deployNewest', stack: 'shop' })
  expect((await readWeb()).Image).toContain('web:2.0')
  expect(await ada.savedText()).toContain('team: blue')
  expect((await ada.revisions())[0]).toMatchObject({ number: 3, commit })
  expect((await ada.plan(version(3))).findings).toMatchObject([{ code: 'plan.gitUnlinked' }])
})

test('a running revision without a lock has lost its deployer', async () => {
  const { ada, forge } = await start()
  await ada.deploy(version(1))
  await forge(() => {}, { outcome: 'running' })
  expect((await ada.revisions())[0]?.outcome).toBe('detached')
})

test('removing a stack deletes its values at once, and its records after 30 days', async () => {
  const { ada, connect, list, listPasswords, engine } = await start()
  await ada.deploy(version(1))
  await ada.run({ kind: 'stack.remove', stack: 'shop' })
  expect(await listPasswords()).toEqual([])
  const { app, connectionId } = await connect('bob')
  expect(await app.handlers.stacks.removed({ connectionId }, app.context)).toMatchObject([{ stack: 'shop' }])
  const countOn = async (day: number, ...liveStacks: string[]) => {
    await expireRecords(engine, new Set(liveStacks), Date.now() + day * 86_400_000, async () => {}, signal)
    return (await list('')).length
  }
  expect([await countOn(0), await countOn(40, 'shop'), await countOn(50), await countOn(79)]).toEqual([
    2, 2, 2, 2,
  ])
  expect(await countOn(81)).toBe(0)
  expect((await rollBack(ada, 1)).state).toBe('converged')
})

test('a removal warns only about values that are then left in memory alone', async () => {
  const { ada, connect } = await start()
  const listWarnings = async (each: Installation) =>
    (await each.preview({ kind: 'stack.remove', stack: 'shop' })).consequences.flatMap(({ tone, text }) =>
      tone === 'warn' ? text : [],
    )
  const withoutPassword = compose.replace(/ +environment.*\n/, '')
  await ada.deploy(version(1, withoutPassword))
  expect(await listWarnings(ada)).toEqual([])
  await ada.deploy(version(2))
  await ada.deploy(version(3, withoutPassword))
  for (const each of [ada, await connect('bob')])
    expect(await listWarnings(each)).toEqual(['The value of DB_PASSWORD will be lost when Swarmdeck quits.'])
  expect(await listWarnings(await connect('eve', { secrets: keychain }))).toEqual([])
})

test('a removal waits for a deploy, and then removes all that it created', async () => {
  const { ada, connect, list, listPasswords, engine } = await start()
  const bob = await connect('bob')
  const deploy = ada.deploy(running(1))
  while ((await list('lock-')).length === 0) await sleep(10)
  const removal = await bob.run({ kind: 'stack.remove', stack: 'shop' })
  expect([(await deploy).state, removal.state]).toEqual(['converged', 'converged'])
  expect(removal.steps[0]?.title).toBe(`Wait for ada@${hostname()}`)
  await bob.app.close()
  expect([await engine.docker.listServices(), await listPasswords(), await list('lock-')]).toEqual([
    [],
    [],
    [],
  ])
})

test('the values of a stack without services are imported and deleted, unless its deploy has just started', async () => {
  const { ada, listPasswords, engine } = await start()
  await ada.deploy(version(1))
  const imported: string[] = []
  const expireAfter = (ms: number) =>
    expireRecords(
      engine,
      new Set(),
      Date.now() + ms,
      async () => void imported.push(...(await listPasswords())),
      signal,
    )
  expect([await expireAfter(0), await listPasswords()]).toEqual([false, ['password-1']])
  expect([await expireAfter(3_600_000), await listPasswords(), imported]).toEqual([true, [], ['password-1']])
})

test.each([true, false])(
  'a second deploy waits, and continues with a changed plan if unreviewed: %s',
  async (unreviewed) => {
    const { ada, connect, list, readWeb, engine } = await start()
    // The lock also works without records.
    if (!unreviewed) await createInternalConfig(engine, { name: DISABLED_NAME, labels: {} }, signal)
    const bob = await connect('bob')
    const request = {
      connectionId: bob.connectionId,
      stack: 'shop',
      prune: false,
      resolveImage: 'always',
      unreviewed,
    } as const
    const { id } = await bob.app.handlers.stacks.plan(
      { ...request, source: stackSource.parse(version(2)) },
      bob.app.context,
    )
    const first = ada.deploy(running(1))
    while ((await list('lock-')).length === 0) await sleep(10)
    const second = await bob.run({ kind: 'stack.deploy', stack: 'shop', plan: id })
    expect((await first).state).toBe('converged')
    expect(second.steps[0]?.title).toBe(`Wait for ada@${hostname()}`)
    expect(second).toMatchObject(
      unreviewed
        ? { state: 'converged', undo: { kind: 'stack.restore' } }
        : { state: 'failed', error: { details: { planChanged: true, notStarted: true } } },
    )
    expect(second.steps.map(({ state }) => state)).not.toContain('waiting')
    expect((await readWeb()).Image).toContain(unreviewed ? 'web:2.0' : 'web:1.0')
    await bob.app.close()
    expect(await list('lock-')).toEqual([])
  },
)

test('a deploy whose tasks cannot start does not hold back its fix', async () => {
  const { ada, connect } = await start()
  const stuck = ada.deploy(
    version(1, compose.replace('replicas: 0', 'placement: {constraints: [node.labels.gpu==yes]}')),
  )
  await sleep(2000)
  expect((await (await connect('bob')).deploy(version(2))).state).toBe('converged')
  expect((await stuck).state).toBe('superseded')
})

test('a rule that rolls back keeps a rotated secret', async () => {
  const { ada } = await start()
  const source = version(1, `${compose}    secrets: [token]\nsecrets:\n  token: {file: token.txt}\n`)
  source.files.push({ path: 'token.txt', text: 'leaked' })
  await ada.deploy(source)
  const [first] = await ada.revisions()
  await ada.run({ kind: 'secret.rotate', secret: 'shop_token', data: { from: 'text', text: 'new' } })
  const { log } = await ada.run({ kind: 'stack.restore', stack: 'shop', revision: first?.id ?? '' }, 'rule')
  expect(JSON.stringify(log)).toContain('keeps the rotated secret shop_token_v2')
})

test('a rollback names a secret that was created again since', async () => {
  const { ada } = await start()
  const source = version(1, `${compose}    secrets: [token]\nsecrets:\n  token: {file: token.txt}\n`)
  const deploy = (text: string) =>
    ada.deploy({ ...source, files: [...source.files, { path: 'token.txt', text }] })
  await deploy('first')
  await ada.run({ kind: 'stack.remove', stack: 'shop' })
  await deploy('second')
  expect(JSON.stringify((await rollBack(ada, 2)).log)).not.toContain('created again')
  expect(JSON.stringify((await rollBack(ada, 1)).log)).toContain('shop_token was created again')
})
