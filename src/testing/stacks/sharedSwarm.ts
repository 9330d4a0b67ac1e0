// Connects several installations of Swarmdeck to one demo engine.
import Docker from 'dockerode'
import { onTestFinished } from 'vitest'
import { startDemoEngine } from '../../demo/engine.ts'
import type { AppDeps } from '#core/deps.ts'
import { testApp } from '../appFixture.ts'
import { testStack } from './testStack.ts'

/** Everything is closed when the test finishes. */
export async function startSharedSwarm() {
  const demo = await startDemoEngine({ nodes: 1, services: 0 })
  onTestFinished(() => demo.close())
  const connect = async (
    user: string,
    { readOnly = false, ...deps }: Partial<AppDeps> & { readOnly?: boolean } = {},
  ) => {
    const app = await testApp({ user, ...deps })
    onTestFinished(async () => void (await app.close()))
    const endpoint = { kind: 'local', socket: demo.socketPath } as const
    const { id } = await app.handlers.connections.add({ name: user, readOnly, endpoint }, app.context)
    return { app, connectionId: id, ...testStack(app, id, 'shop') }
  }
  return { socketPath: demo.socketPath, docker: new Docker({ socketPath: demo.socketPath }), connect }
}
