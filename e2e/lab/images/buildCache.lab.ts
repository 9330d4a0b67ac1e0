// Frees the build cache on both image stores, and compares Swarmdeck's sizes with the disk.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab } from '../freshLab.ts'
import { MIB } from '#shared/util/unitSizes.ts'
import { connectTestApp } from '#testing/lab/labApp.ts'

const BASE = 'registry.lab:5000/web:1.0'
/** With the base image in the node's list, the containerd store marks all of this cache as shared. */
const BUILD = `docker pull -q ${BASE}; cd "$(mktemp -d)"
cat >Dockerfile <<END
FROM ${BASE} AS first
COPY version /
RUN head -c 26000000 /dev/urandom >/temporary
FROM ${BASE}
COPY --from=first /version /
RUN head -c 7000000 /dev/urandom >/kept
END
for version in 1 2 3; do
  echo $version >version
  tar c . | curl -sf --unix-socket /run/docker.sock -H Content-Type:application/x-tar --data-binary @- "http://docker/build?version=2&t=app:$version"
done`

test.skipIf(!canStartLab)(
  'Free space removes today’s build cache, and reports the freed bytes',
  async () => {
    const lab = await freshLab({ hosts: 1, more: { node2: 'sid-overlay2' }, managers: 1 })
    onTestFinished(() => lab.down())
    const key = readFileSync(join(lab.folder, 'node2/host_key.pub'), 'utf8').split(' ', 2).join(' ')
    const app = await connectTestApp(
      () => lab.ssh('node1'),
      () => [{ host: lab.address('node2'), port: 22, key }],
    )
    onTestFinished(async () => void (await app.close()))
    for (const node of ['node1', 'node2']) {
      await lab.exec(node, 'sh', '-ec', BUILD)
      const measureMib = async () =>
        Number.parseInt(
          await lab.exec(
            node,
            'sh',
            '-c',
            'du -cxk -s /var/lib/docker /var/lib/containerd 2>/dev/null | tail -1',
          ),
        ) / 1024
      const prune = async (options: { readonly allBuildCache?: boolean; readonly keepHours: number }) => {
        const { detail } = await app.runToEnd({
          kind: 'image.prune',
          nodes: [node],
          images: 'none',
          ...options,
        })
        return Number(/Freed ([\d.]+) MiB/.exec(detail)?.[1] ?? 0)
      }
      const before = await measureMib()
      expect(await prune({ keepHours: 0 })).toBe(0)
      expect(await prune({ keepHours: 1, allBuildCache: true })).toBe(0)
      expect(await measureMib()).toBeCloseTo(before, -1)

      const reported = await prune({ keepHours: 0, allBuildCache: true })
      expect(reported).toBeGreaterThan(78e6 / MIB - 1)
      await expect.poll(async () => before - (await measureMib())).toBeCloseTo(reported, -1)
    }
  },
  600_000,
)
