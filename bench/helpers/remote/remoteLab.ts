// A three-node lab behind the slow link.
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { shellLine } from '#shared/text/shellQuote.ts'
import type { BenchLab } from '../findLab.ts'

const execute = promisify(execFile)
const script = join(import.meta.dirname, '../../../e2e/lab/lab.sh')

export const NODES = [1, 2, 3] as const
export const IMAGE = 'registry.lab:5000/web:1.0'
export const TIMEOUT_MS = 360_000
/** `cleanUp` removes the services and volumes whose names start with this prefix. */
export const PREFIX = 'bench-remote'
export const FILE_BYTES = 100_000
const NODE_KEY = `/root/${PREFIX}.key`
const SSH_OPTIONS = ['StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null', 'LogLevel=ERROR'].flatMap(
  (each) => ['-o', each],
)

/** `down` and `up` are IP bytes on the link. */
export type Usage = Readonly<Record<'seconds' | 'down' | 'up', number>>

export const volumePath = (volume: string): string => `/var/lib/docker/volumes/${volume}/_data`

export class RemoteLab {
  readonly folder: string
  readonly #net: string

  constructor({ folder, net }: BenchLab) {
    this.folder = folder
    this.#net = net
  }

  address(node: number): string {
    return `${this.#net}.${10 + node}`
  }

  async prepare(): Promise<void> {
    const key = readFileSync(join(this.folder, 'id_ed25519'), 'utf8')
    for (const node of NODES)
      await this.shell(
        node,
        `docker pull --quiet ${IMAGE}; umask 077; printf %s ${shellLine([key])} >${NODE_KEY}`,
      )
  }

  link(command: 'on' | 'off' | 'bytes'): Promise<string> {
    return this.#run(['link', command])
  }

  /** Runs a script on a node without using the link. */
  shell(node: number, command: string): Promise<string> {
    return this.#run(['exec', `node${node}`, 'bash', '-eo', 'pipefail', '-c', command])
  }

  /** Creates objects through one connection on the manager, which is much faster than a command for each. */
  async createObjects(kind: 'services' | 'configs', specs: readonly object[]): Promise<void> {
    const requests = specs.map((spec, index) => {
      const body = JSON.stringify(spec)
      return [
        `POST /${kind}/create HTTP/1.1`,
        'Host: docker',
        'Content-Type: application/json',
        `Content-Length: ${Buffer.byteLength(body)}`,
        `Connection: ${index === specs.length - 1 ? 'close' : 'keep-alive'}`,
        '',
        body,
      ].join('\r\n')
    })
    const output = await this.#run(['exec', 'node1', 'docker', 'system', 'dial-stdio'], requests.join(''))
    if (output.match(/HTTP\/1\.1 201/g)?.length !== specs.length)
      throw new Error(`Docker did not create all ${kind}.\n${output.slice(-500)}`)
  }

  /** Returns the command with which a node reaches another node. */
  sshFromNode(target: number): string {
    return shellLine(['ssh', '-i', NODE_KEY, ...SSH_OPTIONS, `root@${this.address(target)}`])
  }

  async bytes(): Promise<Omit<Usage, 'seconds'>> {
    const [down = Number.NaN, up = Number.NaN] = (await this.link('bytes')).split(' ').map(Number)
    return { down, up }
  }

  async measure(work: () => Promise<unknown>): Promise<Usage> {
    const before = await this.bytes()
    const start = performance.now()
    await work()
    const seconds = (performance.now() - start) / 1000
    const after = await this.bytes()
    return { seconds, down: after.down - before.down, up: after.up - before.up }
  }

  /** Runs a script over the link. The login is not measured, because Swarmdeck is already connected too. */
  async measureOverSsh(node: number, command: string): Promise<Usage> {
    const ssh = (...args: string[]) =>
      execute(
        'ssh',
        [
          '-F',
          '/dev/null',
          '-i',
          join(this.folder, 'id_ed25519'),
          '-S',
          join(this.folder, 'control'),
          ...SSH_OPTIONS,
          `root@${this.address(node)}`,
          ...args,
        ],
        { timeout: TIMEOUT_MS },
      )
    await ssh('-M', '-o', 'ControlPersist=60', 'true')
    try {
      return await this.measure(() => ssh(`set -eo pipefail; ${command}`))
    } finally {
      await ssh('-O', 'exit')
    }
  }

  /** Creates a volume with files of random data, named `data000000` and so on. */
  async createVolume(node: number, volume: string, bytes: number): Promise<void> {
    await this.shell(
      node,
      `docker volume create ${volume}; cd ${volumePath(volume)}
      head -c ${bytes} /dev/urandom | split -d -a 6 -b ${FILE_BYTES} - data; sync -f .`,
    )
  }

  /** Throws unless both volumes have the same file names and contents. */
  async requireSameFiles(...volumes: ReadonlyArray<readonly [node: number, volume: string]>): Promise<void> {
    const sums = await Promise.all(
      volumes.map(([node, volume]) => this.shell(node, `cd ${volumePath(volume)}; cksum data* | cksum`)),
    )
    if (new Set(sums).size > 1) throw new Error('The copy differs from the original.')
  }

  async cleanUp(): Promise<void> {
    await this.shell(1, `docker service ls -q -f name=${PREFIX} | xargs -r docker service rm`)
    const remove = `until docker ps -aq -f name=${PREFIX} | xargs -r docker rm -f &&
      docker volume ls -q -f name=${PREFIX} | xargs -r docker volume rm -f || [ $SECONDS -gt 20 ]; do sleep 0.5; done`
    await Promise.all(NODES.map((node) => this.shell(node, remove)))
  }

  async #run(args: readonly string[], input?: string): Promise<string> {
    const options = { env: { ...process.env, LAB: this.folder }, timeout: TIMEOUT_MS }
    const running = execute(script, args, options)
    if (input !== undefined) running.child.stdin?.write(input)
    return (await running).stdout.trim()
  }
}
