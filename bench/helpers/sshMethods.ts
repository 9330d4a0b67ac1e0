// The three methods of listing services over SSH that bench/link.ts compares.
import { execFile } from 'node:child_process'
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import Dockerode from 'dockerode'
import { EngineConnection } from '#core/docker/connection/connection.ts'
import { parseHostKey } from '#core/ssh/hostKeys.ts'
import { endpoint } from '#shared/model/connection.ts'

const execute = promisify(execFile)

export interface Target {
  readonly host: string
  readonly port: number
  /** The content of the node's public host key file. */
  readonly hostKey: string
}

export interface Method {
  readonly name: string
  /** Lists the services on one node and returns their count. */
  list(target: number): Promise<number>
  close(): Promise<void>
}

/** Lists services through Swarmdeck's connection code, which keeps one SSH connection open per node. */
export async function createSwarmdeckMethod(targets: readonly Target[], key: string): Promise<Method> {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-bench-'))
  const connections = targets.map(
    ({ host, port, hostKey }) =>
      new EngineConnection({
        endpoint: endpoint.parse({
          kind: 'ssh',
          host,
          port,
          user: 'root',
          auth: { kind: 'key', path: key },
          hostKey: parseHostKey(Buffer.from(hostKey.split(' ')[1] ?? '', 'base64')).fingerprint,
        }),
        secrets: { hops: [] },
        deps: {
          homeDir: folder,
          dataDir: folder,
          env: process.env,
          platform: process.platform,
          log: () => {},
          startDemo: () => Promise.reject(new Error('no demo in a benchmark')),
        },
      }),
  )
  const engines = await Promise.all(
    connections.map((connection) => connection.ready(AbortSignal.timeout(15_000))),
  )
  return {
    name: 'Swarmdeck',
    list: async (target) => (await engines[target]!.docker.listServices({ status: true })).length,
    async close() {
      await Promise.all(connections.map((connection) => connection.close()))
      rmSync(folder, { recursive: true })
    },
  }
}

/**
 * Uses dockerode with `protocol: 'ssh'`, which opens a new SSH connection for every request and does not
 * verify host keys.
 */
export function createDockerodeMethod(targets: readonly Target[], key: string): Method {
  const privateKey = readFileSync(key)
  const clients = targets.map(
    ({ host, port }) =>
      new Dockerode({ protocol: 'ssh', host, port, username: 'root', sshOptions: { privateKey } }),
  )
  return {
    name: 'dockerode with built-in SSH',
    list: async (target) => (await clients[target]!.listServices({ status: true })).length,
    close: () => Promise.resolve(),
  }
}

/** Runs `docker -H ssh://`. A wrapper script passes the private key to ssh. */
export function createCliMethod(targets: readonly Target[], key: string): Method {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-bench-'))
  const ssh = [
    '-i',
    key,
    '-o',
    'StrictHostKeyChecking=no',
    '-o',
    'UserKnownHostsFile=/dev/null',
    '-o',
    'LogLevel=ERROR',
  ]
  writeFileSync(join(folder, 'ssh'), `#!/bin/sh\nexec /usr/bin/ssh -F /dev/null ${ssh.join(' ')} "$@"\n`)
  chmodSync(join(folder, 'ssh'), 0o755)
  const env = {
    ...process.env,
    PATH: `${folder}${delimiter}${process.env['PATH'] ?? ''}`,
    DOCKER_CONFIG: folder,
  }
  return {
    name: 'docker -H ssh:// service ls',
    async list(target) {
      const { host, port } = targets[target]!
      const args = ['-H', `ssh://root@${host}:${port}`, 'service', 'ls', '--quiet']
      const { stdout } = await execute('docker', args, { env })
      return stdout.trim().split('\n').filter(Boolean).length
    },
    close: () => Promise.resolve(rmSync(folder, { recursive: true })),
  }
}
