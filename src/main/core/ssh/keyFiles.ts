// The keys of this account, to choose one from.
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { LinkDeps } from '../endpoints/linkDeps.ts'

/** As in `~/.ssh/id_ed25519`; `….pub` where only an agent can hold the private half. */
export async function keyFiles({ homeDir }: Pick<LinkDeps, 'homeDir'>): Promise<string[]> {
  const names = await readdir(join(homeDir, '.ssh')).catch((): string[] => [])
  return names
    .filter((name) => name.endsWith('.pub') && !name.endsWith('-cert.pub'))
    .map((name) => (names.includes(name.slice(0, -4)) ? name.slice(0, -4) : name))
    .sort()
    .map((name) => `~/.ssh/${name}`)
}
