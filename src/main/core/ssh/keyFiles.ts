import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { TransportDeps } from '../dockerEndpoints/transportDeps.ts'

/**
 * Lists the user's key files, such as `~/.ssh/id_ed25519`. If a key has only a `.pub` file, that file is
 * listed, because an agent may hold the private key.
 */
export async function listKeyFiles({ homeDir }: Pick<TransportDeps, 'homeDir'>): Promise<string[]> {
  const names = await readdir(join(homeDir, '.ssh')).catch((): string[] => [])
  return names
    .filter((name) => name.endsWith('.pub') && !name.endsWith('-cert.pub'))
    .map((name) => (names.includes(name.slice(0, -4)) ? name.slice(0, -4) : name))
    .sort()
    .map((name) => `~/.ssh/${name}`)
}
