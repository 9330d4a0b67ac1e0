// Measures disks with a real shell and a scripted df.
// @module-tag linux
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, release, tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { bodiesByPath, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { stub } from '#testing/stub.ts'
import type { Host, Shell } from '#core/hosts/host.ts'
import { openHost } from '#core/hosts/openHost.ts'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { computeNodeMetrics } from './nodeMetrics.ts'
import { PressureMonitor } from './pressureMonitor.ts'
import { openShellReader } from './shellMetricsReader.ts'

const never = new AbortController().signal
const EMPTY = '1000 60 940 6%'
const FULL = '1000 970 30 97%'

/** containerd's directory is on a second, nearly empty disk. */
async function measure({ bytes = EMPTY, inodes = EMPTY, isClosed = false, hasSudo = true }) {
  const bin = mkdtempSync(join(tmpdir(), 'swarmdeck-df-'))
  onTestFinished(() => rmSync(bin, { recursive: true }))
  writeFileSync(
    join(bin, 'df'),
    `#!/bin/sh
[ "$2" = '/my data/docker' ] || exec echo '/dev/sda ${EMPTY} /'
if ${isClosed} && [ -z "$IS_ROOT" ]; then exit 1; fi
case $1 in -Pk) echo '/dev/sdb ${bytes} /my data';; -Pi) echo '/dev/sdb ${inodes} /my data';; esac`,
  )
  chmodSync(join(bin, 'df'), 0o755)
  const DriverStatus = [['driver-type', 'io.containerd.snapshotter.v1']]
  const info = { Name: hostname(), KernelVersion: release(), DockerRootDir: '/my data/docker', DriverStatus }
  const fake = await fakeEngine(bodiesByPath({ '/info': info }))
  onTestFinished(() => fake.close())
  const adapt = (script: string) =>
    `PATH=${bin}:$PATH\n${script.replace('/run/containerd/containerd.sock', bin)}`
  const local = await openHost(localDeps(bin))(
    { kind: 'local', socket: join(bin, 'no.sock') },
    { hops: [] },
  ).shell(never)
  let sudoCount = 0
  const shell = stub<Shell>({
    bytes: (...[script, options]: Parameters<Shell['bytes']>) => local.bytes(adapt(script), options),
    run: (script: string) => {
      sudoCount += 1
      if (!hasSudo) throw new AppError('host.rootNeeded', 'sudo needs a password.')
      return local.run(`export IS_ROOT=1; ${adapt(script)}`, { signal: never })
    },
  })
  const reader = await openShellReader(
    stub<Host>({ shell: async () => shell, engine: async () => fake.engine }),
    never,
  )
  onTestFinished(() => reader.close())
  const node = computeNodeMetrics('n1', {
    before: await reader.read([], never),
    now: await reader.read([], never),
  })
  const [problem] = new PressureMonitor().update({ at: node.at, nodes: [node], tasks: [] })
  if (problem !== undefined) expect(problem.path).toBe('/my data/docker')
  return {
    isKnown: node.diskTotal !== null,
    percent: problem?.amount,
    lacksInodes: problem?.lacksInodes,
    sudoCount,
  }
}

it.each([
  ['has space', {}, {}],
  ['has no bytes left', { bytes: FULL }, { percent: 97 }],
  ['has no inodes left', { inodes: FULL }, { percent: 97, lacksInodes: true }],
  ['has no bytes for new inodes', { bytes: '1000 999 1 100%', inodes: '50 50 0 100%' }, { percent: 100 }],
  ['does not count inodes', { inodes: '0 0 0 -' }, {}],
  ['only root can read', { bytes: FULL, isClosed: true }, { percent: 97, sudoCount: 1 }],
  ['nobody can read', { isClosed: true, hasSudo: false }, { isKnown: false, sudoCount: 1 }],
])('measures a disk that %s', async (_, disk, expected) => {
  expect(await measure(disk)).toEqual({ isKnown: true, sudoCount: 0, ...expected })
})
