// A demo engine that is saved as an ordinary cluster, so that all background jobs run for it.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import Docker from 'dockerode'
import { z } from 'zod'
import type { Client } from '#shared/contract/index.ts'

export async function waitForSync(client: Client, connectionId: string): Promise<void> {
  for await (const { synced } of client.cluster.watch({ connectionId })) if (synced) return
}

export async function startSavedDemo(nodes: number, services: number) {
  const engine = fork(join(import.meta.dirname, 'demoEngines.ts'), [1, nodes, services].map(String))
  const [socket] = z.tuple([z.string()]).parse((await once(engine, 'message'))[0])
  // Swarmdeck would poll the made-up Git server of the demo's apps.
  const docker = new Docker({ socketPath: socket, host: undefined })
  for (const { ID, Spec } of await docker.listServices())
    if (Spec?.Labels?.['swarmdeck.app'] !== undefined) await docker.getService(ID).remove()
  return { engine, socket }
}
