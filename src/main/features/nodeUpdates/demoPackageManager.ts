// Simulated packages for a node of the demo swarm, which has no shell.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { pause } from '#shared/util/pause.ts'
import type { Server } from './sshPackageManager.ts'

const STEP_MS = 700

export function createDemoServer({ hostname, role }: SwarmNode): Server {
  let rebootRequired = false
  let packages = [
    { name: 'openssl', version: '3.0.17-1', security: true },
    { name: 'tzdata', version: '2025b-0', security: false },
    ...(role === 'worker' ? [{ name: 'linux-image-amd64', version: '6.1.153-1', security: true }] : []),
  ]
  return {
    inspect: async () => ({
      packageManager: 'apt',
      packages,
      rebootRequired,
      incomplete: false,
      newRelease: false,
      dockerMajor: null,
      runsSwarmdeck: false,
    }),
    async *waitUntilIdle() {},
    async *download() {},
    async *install(_pending, _held, signal) {
      for (const { name } of packages) {
        yield { detail: `Setting up ${name} on ${hostname} (simulated)` }
        await pause(STEP_MS, signal)
      }
      packages = []
      rebootRequired = role === 'worker'
    },
    async *reboot(signal) {
      yield { detail: `Waiting for ${hostname} to reboot (simulated)` }
      await pause(STEP_MS, signal)
      rebootRequired = false
    },
  }
}
