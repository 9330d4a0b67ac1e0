// Creates connection dependencies with an isolated home directory, and hosts that connect to a test SSH
// server.
import type { TransportDeps } from '#core/dockerEndpoints/transportDeps.ts'
import { endpointAt, type SshServer } from './sshServerFixture.ts'
import type { Host } from '#core/hosts/host.ts'
import { openHost } from '#core/hosts/openHost.ts'

export const localDeps = (folder: string): TransportDeps => ({
  homeDir: folder,
  env: { PATH: process.env['PATH'] },
  // Report macOS as Linux, so that tests can use a Mac as a swarm node. Swarmdeck runs local node commands
  // only on Linux.
  platform: process.platform === 'darwin' ? 'linux' : process.platform,
  dataDir: folder,
  log: () => {},
  startDemo: () => Promise.reject(new Error('no demo here')),
})

export const hostAt = (server: SshServer, folder: string): Host =>
  openHost(localDeps(folder))(endpointAt(server, { auth: { kind: 'password' } }), { hops: ['swarm'] })
