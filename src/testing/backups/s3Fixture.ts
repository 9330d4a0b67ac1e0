// Starts a real local S3 server (SeaweedFS) for tests. Set SEAWEEDFS_PATH to the path of the `weed` binary. If
// the variable is unset, SeaweedFS is installed from conda-forge.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { S3mini } from 's3mini'
import { obtainCondaPackage } from '../../../scripts/lab/condaForge.ts'
import { isOnPath } from '../../../scripts/lab/debianPackages.ts'
import type { BackupLocation } from '#shared/model/data/backupDestination.ts'
import { eventually } from '../lab/eventually.ts'

const configuredBinary = process.env['SEAWEEDFS_PATH'] ?? ''
export const hasS3Server = configuredBinary !== '' || isOnPath('micromamba')

export interface S3Server {
  readonly place: Extract<BackupLocation, { kind: 's3' }>
  readonly secretKey: string
  /** An S3 client that lets tests inspect the bucket without going through Swarmdeck. */
  readonly client: S3mini
  readonly stop: () => Promise<void>
  /** Resolves when the server has exited for any reason. */
  readonly exited: Promise<unknown>
}

const loopback = '127.0.0.1'
const [accessKey, secretKey, bucket, region] = ['lab', 'secret of the lab', 'backups', 'us-east-1']

export interface S3Network {
  readonly address: string
  /** The path of the network namespace that has the address. */
  readonly namespace: string
}

/** The server has one empty bucket and sends no telemetry. By default, it listens on loopback. */
export async function startS3Server(network?: S3Network): Promise<S3Server> {
  const address = network?.address ?? loopback
  const program =
    configuredBinary ||
    join(await obtainCondaPackage({ name: 'seaweedfs', version: '4.18', folder: 'bin' }), 'weed')
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-s3-'))
  const credentialsFile = join(folder, 'logins.json')
  const identity = { name: accessKey, credentials: [{ accessKey, secretKey }], actions: ['Admin'] }
  writeFileSync(credentialsFile, JSON.stringify({ identities: [identity] }))
  const names = ['s3', 'master', 'volume', 'filer'].flatMap((part) => [`${part}.port`, `${part}.port.grpc`])
  const ports = await freePorts(names.length)
  const args = [
    'server',
    `-dir=${folder}`,
    `-ip=${address}`,
    `-ip.bind=${address}`,
    '-master.telemetry=false',
    '-master.volumeSizeLimitMB=256',
    '-volume.max=100',
    '-s3',
    `-s3.config=${credentialsFile}`,
    '-s3.port.iceberg=0',
    ...names.map((name, index) => `-${name}=${ports[index]}`),
  ]
  const options = { cwd: folder, stdio: 'ignore' } as const
  const server =
    network === undefined
      ? spawn(program, args, options)
      : spawn('nsenter', [`--net=${network.namespace}`, program, ...args], options)
  await once(server, 'spawn')
  const exited = once(server, 'exit')
  const remove = (): void => {
    server.kill('SIGKILL')
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
  }
  process.once('exit', remove)
  const stop = async (): Promise<void> => {
    process.off('exit', remove)
    server.kill('SIGKILL')
    await exited
    remove()
  }
  const url = `http://${address}:${ports[0]}`
  const s3 = new S3mini({
    accessKeyId: accessKey,
    secretAccessKey: secretKey,
    endpoint: `${url}/${bucket}`,
    region,
  })
  // At midnight UTC, s3mini signs concurrent requests with the key of the day before. This turns its cache off.
  Object.defineProperty(s3, 'signingKeyDate', { get: () => undefined, set: () => {} })
  try {
    await eventually(async () => void (await s3.createBucket()))
  } catch (error) {
    await stop()
    throw error
  }
  return {
    place: { kind: 's3', url, region, bucket, folder: 'swarms', accessKey },
    secretKey,
    client: s3,
    stop,
    exited,
  }
}

/** A port that is in use in a lab's network namespace looks free here, so no port is returned twice. */
const usedPorts = new Set<number>()

export async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, loopback))
  await Promise.all(servers.map((server) => once(server, 'listening')))
  const addresses = servers.map((server) => server.address())
  await Promise.all(servers.map((server) => once(server.close(), 'close')))
  const ports = addresses.map((address) => (typeof address === 'object' ? (address?.port ?? 0) : 0))
  if (ports.some((port) => usedPorts.has(port))) return freePorts(count)
  for (const port of ports) usedPorts.add(port)
  return ports
}
