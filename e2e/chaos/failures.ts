// The failures that the chaos test injects. They affect only the test's own swarm and Swarmdeck process.
import { execFileSync } from 'node:child_process'
import { rmSync, statfsSync } from 'node:fs'
import { join } from 'node:path'
import type { DestinationKind } from './destination.ts'
import { MANAGER } from './lab.ts'
import type { Random } from './random.ts'
import type { Context, Failure } from './step.ts'
import { workloadNames } from './workloads.ts'

export interface NodeTarget {
  readonly label: string
  readonly find: (context: Context) => string
}

/** Picks the manager or a node that runs a workload, because the failure of an idle node would test nothing. */
function pickNode(random: Random): NodeTarget {
  const target = random.pick([...workloadNames, 'manager'] as const)
  return target === 'manager'
    ? { label: 'the manager', find: () => MANAGER }
    : { label: `the node of ${target}`, find: ({ tasks }) => tasks[target].node }
}

export function killNode(random: Random, { label, find } = pickNode(random)): Failure {
  return {
    description: `kill ${label}`,
    async start(context) {
      const node = find(context)
      await context.lab.control('kill', node)
      return { killedNode: node, blocksSwarmdeck: node === MANAGER, end: () => context.lab.powerOn(node) }
    },
  }
}

export function cutSsh(random: Random, { label, find } = pickNode(random)): Failure {
  const resets = random.chance(50)
  const rule = `INPUT -p tcp --dport 22 -j ${resets ? 'REJECT --reject-with tcp-reset' : 'DROP'}`
  return {
    description: `${resets ? 'reset' : 'drop'} SSH to ${label}`,
    async start(context) {
      const node = find(context)
      await context.lab.shell(node, `iptables -w -I ${rule}`)
      return {
        blocksSwarmdeck: node === MANAGER,
        end: async () => void (await context.lab.shell(node, `iptables -w -D ${rule}`)),
      }
    },
  }
}

export const killSwarmdeck = (): Failure => ({
  description: 'kill Swarmdeck',
  async start({ swarmdeck }) {
    await swarmdeck.kill()
    return { blocksSwarmdeck: true, end: () => swarmdeck.start() }
  },
})

function fillDestination(random: Random): Failure {
  const freeKiB = random.pick([0, 8, 1024, 3072])
  return {
    description: `fill the destination (${freeKiB} KiB left)`,
    async start({ lab }) {
      const filler = join(lab.destination, 'filler')
      const { bavail, bsize } = statfsSync(lab.destination)
      const bytes = Math.max(1, bavail * bsize - freeKiB * 1024)
      // Ignore errors from dd. It fails if a running backup uses some of the free space first, but the disk still
      // ends up full.
      const script = `dd if=/dev/zero of="$1" bs=1M iflag=count_bytes count=${bytes} 2>/dev/null; test -e "$1"`
      execFileSync('sh', ['-c', script, 'sh', filler])
      return { end: async () => rmSync(filler) }
    },
  }
}

const stopS3 = (): Failure => ({
  description: 'stop S3',
  async start({ destination: { s3 } }) {
    if (s3 === null) throw new Error('The destination is not on S3.')
    await s3.setReachable(false)
    return { end: () => s3.setReachable(true) }
  },
})

const stopRegistry = (): Failure => ({
  description: 'stop the registry',
  async start({ lab }) {
    await lab.control('registry', 'stop')
    return { end: async () => void (await lab.control('registry', 'start')) }
  },
})

export const listFailureKinds = (
  destination: DestinationKind,
): ReadonlyArray<(random: Random) => Failure> => [
  killNode,
  cutSsh,
  killSwarmdeck,
  destination === 'folder' ? fillDestination : stopS3,
  stopRegistry,
]
