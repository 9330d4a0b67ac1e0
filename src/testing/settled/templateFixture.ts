// What the window creates by default: the guide's template, pinned to a storage node.
import { onTestFinished } from 'vitest'
import { startDemoEngine } from '../../demo/engine.ts'
import type { Caller } from '#shared/contract/index.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { keychain } from '../appFixture.ts'
import { connectTestApp, type LabApp } from '../lab/labApp.ts'
import { clientOf, runToSuccess } from '../storage/volumeMigrationFixture.ts'

export async function deployFromWindow(deck: LabApp, stack: string, source: StackSource): Promise<void> {
  const { connectionId } = deck
  const plan = await clientOf(deck).stacks.plan({ connectionId, stack, source, prepareStorage: true })
  await runToSuccess(deck, { kind: 'stack.deploy', stack, plan: plan.id })
}

/** The services are `web` and `db`, and the volume `database` is on node2. */
export const readTemplate = (deck: LabApp, stack: string, values = {}): Promise<StackSource> =>
  clientOf(deck).templates.files({
    connectionId: deck.connectionId,
    id: 'web-database',
    stack,
    answers: { node: 'node2', domain: '', port: 8080, values },
  })

/** Starts a demo swarm with three nodes and the template as the stack `shop`, until the test ends. */
export async function startDemoShop(via: Caller['via'] = 'rest'): Promise<LabApp> {
  const hostname = (number: number) => `node${number}`
  const engine = await startDemoEngine({ nodes: 3, services: 0, speed: 10, randomEvents: false, hostname })
  onTestFinished(() => engine.close())
  const deck = await connectTestApp(
    () => ({ kind: 'local', socket: engine.socketPath }),
    () => [],
    true,
    { secrets: keychain },
  )
  onTestFinished(async () => void (await deck.close()))
  Object.assign(deck.context.caller, { via })
  await deployFromWindow(deck, 'shop', await readTemplate(deck, 'shop'))
  return deck
}
