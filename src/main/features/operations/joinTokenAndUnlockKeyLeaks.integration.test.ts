// Runs every swarm action against an engine that echoes its input. No output or file may contain a join token
// or an unlock key.
import { afterEach, beforeAll, beforeEach, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { action, type ActionInput } from '#shared/actions/index.ts'
import { swarmSettings } from '#shared/model/swarm/swarm.ts'
import { settingsOf } from '../cluster/settings/swarmSettings.ts'
import type { FakeSwarmOptions } from '#testing/engine/fakeSwarm.ts'
import { nextUnlockKey, startingSpec, tokens, unlockKey } from '#testing/engine/swarmObjects.ts'
import { fakeEncrypt } from '#testing/appFixture.ts'
import { respondWith, context, createLeakTestApp, type LeakTestApp } from '#testing/operations/leakTestApp.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const secrets = [tokens.Worker, tokens.Manager, unlockKey, nextUnlockKey]
const fragments = secrets.map((secret) => secret.split('-').at(-1) ?? secret)
const respond = respondWith()
let watched: LeakTestApp
let connectionId = ''

beforeEach(async () => {
  watched = await createLeakTestApp(respond)
  ;({ connectionId } = watched)
})
afterEach(() => watched.close())

function setSwarm(options: FakeSwarmOptions): void {
  Object.assign(watched.fake, { state: 'active', manager: true, intercept: respond, ...options })
}

/** Makes the engine reject every change with an error that contains the request and all secrets. */
function echoWrites(options: FakeSwarmOptions): void {
  setSwarm({
    ...options,
    intercept: (request) =>
      request.method === 'POST' && request.path !== '/swarm/leave'
        ? {
            status: 500,
            body: { message: `cannot do ${JSON.stringify(request.body)} with ${secrets.join(' or ')}` },
          }
        : respond(request),
  })
}

const settings = swarmSettings.parse(settingsOf(startingSpec()))
const cases: ReadonlyArray<readonly [FakeSwarmOptions, ActionInput]> = [
  [{ state: 'inactive' }, { kind: 'swarm.init', advertiseAddr: '10.0.0.11', autolock: true }],
  [{ state: 'inactive' }, { kind: 'swarm.join', remoteAddrs: ['10.0.0.1:2377'], joinToken: tokens.Manager }],
  [
    { state: 'locked', unlockKey },
    { kind: 'swarm.unlock', key: unlockKey },
  ],
  [
    { state: 'locked', unlockKey },
    { kind: 'swarm.unlock', key: nextUnlockKey },
  ],
  [{}, { kind: 'swarm.settings', settings: { ...settings, taskHistory: 2 }, from: settings }],
  [{}, { kind: 'swarm.autolock', on: true, keepKey: true }],
  [{}, { kind: 'swarm.rotateUnlockKey' }],
  [{ state: 'locked', unlockKey: nextUnlockKey }, { kind: 'swarm.unlock' }],
  [{}, { kind: 'swarm.rotateToken', role: 'worker' }],
  [{}, { kind: 'swarm.rotateToken', role: 'manager' }],
  [{}, { kind: 'swarm.rotateCa' }],
  [{}, { kind: 'swarm.autolock', on: false }],
  [{}, { kind: 'swarm.leave', force: true }],
]

function expectNoSecret(text: string): void {
  for (const part of fragments) expect(text).not.toContain(part)
}

it('no action leaks a join token or an unlock key, whether it is accepted or rejected', async () => {
  for (const [options, input] of cases) {
    setSwarm(options)
    await watched.previewAndRun(input)
    echoWrites(options)
    await watched.previewAndRun(input)
  }
  // By this point, background work has produced its output, so the checks below cover that output too.
  watched.seen.push(await watched.app.handlers.swarm.details({ connectionId }, context).catch(String))
  const audit = await watched.app.handlers.actions.audit({ connectionId, limit: 500 }, context)
  const written = audit.map(({ what }) => what).filter((what) => what.startsWith('swarm.'))
  expect(new Set(written)).toEqual(new Set(cases.map(([, { kind }]) => kind)))
  expect(audit.some(({ outcome }) => outcome === 'refused')).toBe(true)
  expect(JSON.stringify(watched.seen)).toContain('SWMTKN-1-…')
  expectNoSecret(JSON.stringify(watched.seen))
  expectNoSecret(JSON.stringify(audit))
  expectNoSecret(watched.logged.join('\n'))
  // Confirm that the token was really sent to Docker. Otherwise the checks above would prove nothing.
  expect(JSON.stringify(watched.fake.postsTo('/swarm/join'))).toContain(tokens.Manager)
})

it('a saved unlock key is stored encrypted, and deleted when autolock is turned off', async () => {
  setSwarm({})
  await watched.previewAndRun({ kind: 'swarm.autolock', on: true, keepKey: true })
  expectNoSecret(watched.readDataFolder())
  expect(watched.readDataFolder()).toContain(fakeEncrypt(unlockKey).toString('latin1'))
  const isKeySaved = (): Promise<boolean> =>
    watched.app.handlers.swarm.hasKeptUnlockKey({ connectionId }, context)
  const { autolock, unlockKeyKept } = await watched.app.handlers.swarm.details({ connectionId }, context)
  expect([autolock, unlockKeyKept, await isKeySaved()]).toEqual([true, true, true])
  expect((await watched.app.handlers.swarm.unlockKey({ connectionId }, context)).key).toBe(unlockKey)
  await watched.app.handlers.swarm.keepUnlockKey({ connectionId, keep: false }, context)
  expect(await isKeySaved()).toBe(false)
  await watched.app.handlers.swarm.keepUnlockKey({ connectionId, keep: true }, context)
  expect(await isKeySaved()).toBe(true)
  await watched.previewAndRun({ kind: 'swarm.autolock', on: false })
  expect(await isKeySaved()).toBe(false)
})

it('a malformed token or key is rejected without being echoed', () => {
  for (const input of [
    { kind: 'swarm.join', remoteAddrs: ['a'], joinToken: `x${tokens.Worker}` },
    { kind: 'swarm.unlock', key: `x${unlockKey}` },
  ]) {
    const parsed = action.safeParse(input)
    if (parsed.success) throw new Error('The input was accepted.')
    const error = AppError.fromZod(parsed.error)
    expectNoSecret(JSON.stringify(error.toData()))
    expect(error.field).toMatch(/^(joinToken|key)$/)
  }
})
