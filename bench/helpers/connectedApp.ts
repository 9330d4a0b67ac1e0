// Starts the whole application and connects it to a test swarm over SSH.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseHostKey } from '#core/ssh/hostKeys.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import type { BenchLab } from './findLab.ts'

/** @param hosts how many nodes, starting at node1, have a trusted SSH host key */
export async function connectedApp({ folder, net }: BenchLab, hosts = 1): Promise<LabApp> {
  const keyOf = (node: number): string =>
    readFileSync(join(folder, `node${node}`, 'host_key.pub'), 'utf8').split(' ')[1] ?? ''
  const addressOf = (node: number): string => `${net}.${10 + node}`
  const others = Array.from({ length: hosts - 1 }, (_, index) => index + 2)
  const connected = await connectTestApp(
    () => ({
      kind: 'ssh',
      host: addressOf(1),
      user: 'root',
      auth: { kind: 'key', path: join(folder, 'id_ed25519') },
      hostKey: parseHostKey(Buffer.from(keyOf(1), 'base64')).fingerprint,
    }),
    () => others.map((node) => ({ host: addressOf(node), port: 22, key: `ssh-ed25519 ${keyOf(node)}` })),
  )
  await connected.app.handlers.nodes.list({ connectionId: connected.connectionId }, connected.context)
  return connected
}
