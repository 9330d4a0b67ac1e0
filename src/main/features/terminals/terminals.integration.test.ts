// Tests task terminals through the app's handlers, against the demo engine.
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import type { HandlerContext } from '#shared/contract/index.ts'
import type { Terminal } from '#shared/model/containers/terminal.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { App } from '../../app.ts'
import { testApp } from '#testing/appFixture.ts'

const context: HandlerContext = {
  signal: new AbortController().signal,
  caller: { via: 'desktop', user: 'ana' },
}
const size = { cols: 80, rows: 24 }
let app: App
let connectionId = ''
let list: readonly Terminal[] = []
const watching = new AbortController()
let watched: Promise<void>

beforeAll(async () => {
  app = await testApp()
  connectionId = (await app.handlers.connections.openDemo(undefined, context)).id
  watched = (async () => {
    const context = { signal: watching.signal, caller: { via: 'desktop', user: 'ana' } } as const
    for await (const all of app.handlers.terminals.watch(undefined, context)) list = all
  })()
})
afterAll(async () => {
  watching.abort()
  await app.close()
})

async function taskOf(service: string): Promise<Task> {
  const tasks = await app.handlers.services.tasks({ connectionId, service }, context)
  const running = tasks.find(({ phase }) => phase === 'running')
  if (running === undefined) throw new Error(`${service} has no running task`)
  return running
}

const openIn = async (
  service: string,
  overrides: { shell?: string; user?: string } = {},
): Promise<Terminal> => {
  const target = { kind: 'task', id: (await taskOf(service)).id } as const
  return app.handlers.terminals.open(
    { connectionId, target, shell: '', user: '', size, ...overrides },
    context,
  )
}
/** The default timeout of one second is too short for a busy machine. */
const waitFor = (check: () => unknown) => vi.waitFor(check, 20_000)
const stateOf = (id: string) => list.find((each) => each.id === id)?.state

/** Attaches as a new client and reads until the output, ignoring colors, matches `until`. */
async function readUntil(id: string, until: RegExp): Promise<string> {
  const stop = new AbortController()
  let text = ''
  for await (const item of app.handlers.terminals.read({ id }, { ...context, signal: stop.signal })) {
    text = item.kind === 'screen' ? item.text : text + item.text
    // oxlint-disable-next-line no-control-regex
    if (until.test(text.replace(/\x1b\[[\d;?]*[A-Za-z]/g, ''))) break
  }
  stop.abort()
  return text
}

test('runs input in order and replays the output to a later client', async () => {
  const { id, name, node } = await openIn('shop_web', { user: 'web' })
  expect([name, node]).toEqual([expect.stringMatching(/^shop_web\.\d$/), expect.stringMatching(/^demo-node/)])
  await readUntil(id, /\/app \$ $/)
  await waitFor(() =>
    expect(list.find((each) => each.id === id)).toMatchObject({ shell: '/bin/ash', user: 'web' }),
  )
  const keys = 'echo 0123456789abcdefghijklmnopqrstuvwxyz\r'
  await Promise.all(keys.split('').map((text) => app.handlers.terminals.write({ id, text }, context)))
  await readUntil(id, /\n0123456789abcdefghijklmnopqrstuvwxyz\r?\n/)
  expect(await readUntil(id, /\$ $/)).toContain('simulated')
  await app.handlers.terminals.close({ id }, context)
})

test('reports the foreground program and cleans up when closed', async () => {
  const { id } = await openIn('shop_api')
  await readUntil(id, /# $/)
  expect(await app.handlers.terminals.program({ id }, context)).toEqual({ name: null })
  await app.handlers.terminals.write({ id, text: 'sleep 600\r' }, context)
  await waitFor(async () =>
    expect(await app.handlers.terminals.program({ id }, context)).toEqual({ name: 'sleep' }),
  )
  await app.handlers.terminals.close({ id }, context)
  await waitFor(() => expect(list.some((each) => each.id === id)).toBe(false))
  await expect(app.handlers.terminals.write({ id, text: 'x' }, context)).rejects.toMatchObject({
    code: 'terminal.notFound',
  })
})

test('reports the exit code and restarts below the previous output', async () => {
  const { id } = await openIn('shop_web')
  await readUntil(id, /# $/)
  await app.handlers.terminals.write({ id, text: 'echo first\rexit 3\r' }, context)
  await waitFor(() => expect(stateOf(id)).toEqual({ state: 'ended', code: 3 }))
  await app.handlers.terminals.restart({ id, user: 'deploy' }, context)
  // A line break may be serialized as a cursor movement.
  // oxlint-disable-next-line no-control-regex
  expect(await readUntil(id, /\/app \$ $/)).toMatch(/first\r\n[^]*exit 3(?:\r\n|\x1b\[\dB)[^]*simulated/)
  await app.handlers.terminals.close({ id }, context)
})

test('fails if the image or the node has no shell', async () => {
  const { id } = await openIn('shop_checkout')
  await waitFor(() =>
    expect(stateOf(id)).toMatchObject({ state: 'failed', error: { code: 'terminal.noShell' } }),
  )
  const [node] = await app.handlers.nodes.list({ connectionId }, context)
  const target = { kind: 'node', id: node?.id ?? '' } as const
  const onNode = await app.handlers.terminals.open(
    { connectionId, target, shell: '', user: '', size },
    context,
  )
  await waitFor(() =>
    expect(stateOf(onNode.id)).toMatchObject({ state: 'failed', error: { code: 'host.noShell' } }),
  )
})

test('audits the user and target, but never the input', async () => {
  const { id, name } = await openIn('shop_web')
  await readUntil(id, /# $/)
  await app.handlers.terminals.write({ id, text: 'echo hunter2\r' }, context)
  await readUntil(id, /\nhunter2/)
  await app.handlers.terminals.close({ id }, context)
  const audit = await app.handlers.actions.audit({ limit: 50 }, context)
  expect(audit[0]).toMatchObject({ what: 'terminal.open', who: 'ana', target: name, outcome: 'done' })
  expect(JSON.stringify(audit)).not.toContain('hunter2')
})

test('is rejected on a read-only connection and closes if the connection becomes read-only', async () => {
  const { id } = await openIn('shop_web')
  await readUntil(id, /# $/)
  await app.handlers.connections.update({ id: connectionId, readOnly: true }, context)
  await waitFor(() => expect(list.some((each) => each.id === id)).toBe(false))
  await expect(openIn('shop_web')).rejects.toMatchObject({ code: 'connection.readOnly' })
  await app.handlers.connections.update({ id: connectionId, readOnly: false }, context)
})

test('audits a debug shell, and stops it after the last window has closed', async () => {
  const target = { kind: 'task', id: (await taskOf('shop_checkout')).id, debug: true } as const
  const debug = await app.handlers.terminals.open(
    { connectionId, target, shell: '', user: '', size },
    context,
  )
  const plain = await openIn('shop_web')
  await waitFor(() =>
    expect([debug, plain].map(({ id }) => stateOf(id)?.state)).toEqual(['running', 'running']),
  )
  const readOutcomes = async () => {
    const audit = await app.handlers.actions.audit({ limit: 2 }, context)
    return [/^debug shell opened/, /^terminal opened/].map(
      (each) => audit.find(({ text }) => each.test(text))?.outcome,
    )
  }
  expect(await readOutcomes()).toEqual(['running', 'running'])
  vi.useFakeTimers({ toFake: ['setTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  watching.abort()
  await watched
  await vi.advanceTimersByTimeAsync(30_000)
  expect(await readOutcomes()).toEqual(['done', 'running'])
})
