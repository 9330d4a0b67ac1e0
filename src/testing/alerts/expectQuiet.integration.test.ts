import { expect, onTestFinished, test } from 'vitest'
import { startDemoEngine } from '../../demo/engine.ts'
import { keychain } from '../appFixture.ts'
import { eventually } from '../lab/eventually.ts'
import { connectTestApp } from '../lab/labApp.ts'
import { clientOf } from '../storage/volumeMigrationFixture.ts'
import { expectQuiet } from './expectQuiet.ts'
import type { Signal } from './recordSignals.ts'

async function setUp() {
  const engine = await startDemoEngine({ nodes: 1, services: 0, speed: 10, randomEvents: false })
  onTestFinished(() => engine.close())
  const deck = await connectTestApp(
    () => ({ kind: 'local', socket: engine.socketPath }),
    () => [],
    true,
    { secrets: keychain },
  )
  onTestFinished(async () => void (await deck.close()))
  await deck.runToEnd({
    kind: 'service.create',
    draft: { name: 'web', image: 'nginx:1.27', mode: { kind: 'replicated', replicas: 1 } },
  })
  return deck
}

test('passes for a restart, and returns its result', async () => {
  const deck = await setUp()
  const restart = () => deck.runToEnd({ kind: 'service.restart', service: 'web' })
  expect(await expectQuiet(deck.app, restart)).toMatchObject({ state: 'converged' })
})

test('fails for a problem that has ended, and for its message', { timeout: 90_000 }, async () => {
  const deck = await setUp()
  const { alerts, cluster } = clientOf(deck)
  const { rules } = await alerts.rules()
  await alerts.saveRule({ ...rules.find(({ id }) => id === 'service')!, minutes: 0 })
  const [{ id: node } = { id: '' }] = await clientOf(deck).nodes.list({ connectionId: deck.connectionId })
  const interrupt = async (signals: ReadonlyArray<readonly Signal[]>) => {
    await deck.runToEnd({ kind: 'node.drain', node })
    await eventually(() => expect(signals.flat().map(({ type }) => type)).toContain('firing'), 60_000)
    await deck.runToEnd({ kind: 'node.availability', node, availability: 'active' })
    await eventually(async () =>
      expect((await cluster.health({ connectionId: deck.connectionId })).reasons).toEqual([]),
    )
  }
  await expect(expectQuiet(deck.app, interrupt, [{ subject: 'other' }])).rejects.toThrow(
    /problem nodeDraining.*firing Service down/s,
  )
})
