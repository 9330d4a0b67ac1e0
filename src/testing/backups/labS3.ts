// Prepares a lab for incremental backups, for which the nodes run restic and reach S3 directly.
import { execFile } from 'node:child_process'
import { createReadStream, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { promisify } from 'node:util'
import { isOnPath } from '../../../scripts/lab/debianPackages.ts'
import { obtainRestic, type Restic } from './resticImage.ts'
import { type S3Server, startS3Server } from './s3Fixture.ts'

const execute = promisify(execFile)
const script = join(import.meta.dirname, '../../../e2e/lab/lab.sh')

export const canStartLabS3 = isOnPath('micromamba')

export interface LabS3 extends S3Server {
  /** The path of a restic binary on this computer. */
  readonly restic: string
  /** While the server is unreachable, every connection to it is reset. */
  setReachable(isReachable: boolean): Promise<void>
}

/**
 * Starts an S3 server at the address of the lab's registry, and loads the restic image on every host. All hosts must
 * be running. The server exits with the lab or with this process.
 * @param folder the lab's folder. The default is the lab that the test runner provides.
 */
export async function startLabS3(folder = process.env['SWARMDECK_LAB'] ?? ''): Promise<LabS3> {
  const [, name, net] = /^NAME=(.+)\nNET=(.+)/.exec(readFileSync(join(folder, 'settings'), 'utf8')) ?? []
  const restic = await obtainRestic()
  const nodes = readdirSync(folder).filter((each) => /^node\d$/.test(each))
  const namespace = `/run/netns/${name}-switch`
  const starting = startS3Server({ address: `${net}.2`, namespace })
  try {
    const [server] = await Promise.all([starting, ...nodes.map((node) => loadImage(folder, node, restic))])
    const rule = `INPUT -p tcp -d ${net}.2 --dport ${new URL(server.place.url).port} -j REJECT --reject-with tcp-reset`
    const setReachable = async (isReachable: boolean): Promise<void> => {
      const iptables = ['/usr/sbin/iptables', '-w', isReachable ? '-D' : '-I', ...rule.split(' ')]
      await execute('nsenter', [`--net=${namespace}`, ...iptables])
    }
    return { ...server, restic: restic.program, setReachable }
  } catch (error) {
    await (await starting).stop()
    throw error
  }
}

async function loadImage(folder: string, node: string, { archive, importArgs }: Restic): Promise<void> {
  const env = { ...process.env, LAB: folder }
  const importing = execute(script, ['exec', node, 'docker', ...importArgs], { env })
  const { stdin } = importing.child
  await Promise.all([importing, stdin === null ? null : pipeline(createReadStream(archive), stdin)])
}
