// Creates connection dependencies with an isolated home directory, and hosts that connect to a test SSH
// server.
import type { TransportDeps } from '../../main/core/dockerEndpoints/transportDeps.ts'
import { endpointAt, type SshServer } from './sshServerFixture.ts'
import type { Host } from '../../main/core/hosts/host.ts'
import { openHost } from '../../main/core/hosts/openHost.ts'

export const localDeps = (folder: string): TransportDeps => ({
  homeDir: folder,
  env: { PATH: process.env['PATH'] },
  // Pretend that macOS is Linux. Tests use this computer as a swarm node, and Swarmdeck runs commands on the
  // local computer only if its platform is Linux.
  platform: process.platform === 'darwin' ? 'linux' : process.platform,
  dataDir: folder,
  log: () => {},
  startDemo: () => Promise.reject(new Error('no demo here')),
})

export const hostAt = (server: SshServer, folder: string): Host =>
  openHost(localDeps(folder))(endpointAt(server, { auth: { kind: 'password' } }), { hops: ['swarm'] })
