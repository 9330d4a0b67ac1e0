// Runs the reader program against fake /proc and /sys trees with every installed awk, and parses its output.
// @module-tag linux
import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { ReaderOutput } from './parseMetricsOutput.ts'
import { buildDiskScript, readerScript } from './metricsScript.ts'
import { isLinux } from '#testing/platform/needs.ts'

let folder = ''
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'swarmdeck-reader-'))
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

function files(contents: Readonly<Record<string, string>>): void {
  for (const [path, text] of Object.entries(contents)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
}

const find = (name: string): string | null =>
  spawnSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).stdout.trim() || null
// On other systems, the list must not be empty, because Vitest fails a file without tests.
const awks = ['mawk', 'gawk', 'busybox'].filter((name) => !isLinux || find(name) !== null)

/** Runs the script the same way as on a node, but against the fake /proc and /sys trees. */
function runReader(
  awk: string,
  commands: readonly string[],
): { readonly lines: string[]; readonly answer: ReaderOutput } {
  const bin = join(folder, 'bin')
  mkdirSync(bin, { recursive: true })
  symlinkSync(find(awk) ?? '', join(bin, 'awk'))
  const script = readerScript(buildDiskScript(folder, false)).replaceAll(/\/(proc|sys)\//g, `${folder}/$1/`)
  const stdout = execFileSync('sh', ['-c', script], {
    encoding: 'utf8',
    input: `${commands.join('\n')}\n`,
    env: { ...process.env, PATH: `${bin}:${process.env['PATH'] ?? ''}` },
  })
  const answer = new ReaderOutput()
  const [, ...lines] = stdout.trimEnd().split('\n')
  for (const line of lines) answer.addLine(line)
  return { lines, answer }
}

const id = 'c0ffee'.padEnd(64, '0')
const other = 'decade'.padEnd(64, '0')
const machine = {
  'proc/uptime': '86400.25 600000.00\n',
  'proc/loadavg': '0.50 1.25 2.00 3/456 7890\n',
  'proc/stat':
    'cpu  300 10 100 5000000000 40 0 5 5 0 0\ncpu0 200 10 50 2500000000 20 0 5 5 0 0\ncpu1 100 0 50 2500000000 20 0 0 0 0 0\nintr 1\n',
  'proc/meminfo':
    'MemTotal:       8000000 kB\nMemFree:         100 kB\nMemAvailable:   6000000 kB\nSwapTotal:      1000 kB\nSwapFree:        400 kB\n',
  'proc/net/dev':
    'Inter-|   Receive\n face |bytes\n    lo: 9 0 0 0 0 0 0 0 9 0\n  ens5:51539607552 1 0 0 0 0 0 0 700 1\ndocker0: 5 0 0 0 0 0 0 0 5 0\n',
  'sys/class/net/ens5/device/vendor': '',
  'sys/class/net/docker0/address': '',
}
const containerNetDev =
  '  eth0: 1000 1 0 0 0 0 0 0 2000 1\n  eth1: 10 1 0 0 0 0 0 0 20 1\n    lo: 7 0 0 0 0 0 0 0 7 0\n'
const containers = [
  { id: 't1', serviceId: 's1', containerId: id },
  { id: 't2', serviceId: 's1', containerId: other },
]

describe.each(awks)('with %s', (awk) => {
  it('reads the host and its containers with cgroup v2', () => {
    const at = `sys/fs/cgroup/system.slice/docker-${id}.scope`
    files({
      ...machine,
      'proc/pressure/cpu': 'some avg10=12.34 avg60=0.00 avg300=0.00 total=1\n',
      'proc/pressure/memory': 'some avg10=0.00 avg60=0.00 avg300=0.00 total=1\nfull avg10=0.50\n',
      'proc/pressure/io': 'some avg10=1.50 avg60=0.00 avg300=0.00 total=1\n',
      // The container's first process has moved into a child cgroup.
      'proc/4711/cgroup': `0::/system.slice/docker-${id}.scope/init\n`,
      'proc/4712/net/dev': containerNetDev,
      [`${at}/cpu.stat`]:
        'usage_usec 51539607552\nuser_usec 1\nsystem_usec 1\nnr_periods 200\nnr_throttled 50\nthrottled_usec 9\n',
      [`${at}/memory.current`]: '6442450944\n',
      [`${at}/memory.stat`]: 'anon 1\nfile 2\ninactive_anon 3\ninactive_file 2147483648\n',
      [`${at}/memory.max`]: 'max\n',
      [`${at}/memory.events`]: 'low 0\nhigh 0\nmax 0\noom 3\noom_kill 2\n',
      [`${at}/io.stat`]: '8:0 rbytes=4096 wbytes=100 rios=1 wios=1\n8:16 rbytes=4 wbytes=0 rios=1 wios=0\n',
      [`${at}/cgroup.procs`]: '4712\n4713\n',
    })
    const { answer } = runReader(awk, [`+ 1 ${id} 4711`, `+ 2 ${other}`, 'd', 't'])
    const numbers = new Map([
      [id, 1],
      [other, 2],
    ])
    const reading = answer.reading(0, answer.disk, ({ containerId }) => numbers.get(containerId), containers)
    expect(reading.clock).toBe(86400.25)
    expect(reading.machine).toMatchObject({
      cores: 2,
      load: [0.5, 1.25, 2],
      cpu: { used: 420, of: 5000000460 },
      memoryUsed: 2_000_000 * 1024,
      memoryTotal: 8_000_000 * 1024,
      swapUsed: 600 * 1024,
      networkReceived: 51539607552,
      networkSent: 700,
      pressure: { cpu: 12.34, memory: 0, io: 1.5 },
    })
    expect(reading.machine.perCore).toHaveLength(2)
    expect(reading.machine.diskTotal).toBeGreaterThan(reading.machine.diskUsed ?? Infinity)
    // The second container has just exited.
    expect([...reading.tasks]).toEqual([
      {
        taskId: 't1',
        serviceId: 's1',
        clock: 86400.25,
        cpuSeconds: 51539.607552,
        throttled: { used: 50, of: 200 },
        memoryUsed: 4294967296,
        memoryLimit: null,
        oomKills: 2,
        diskRead: 4100,
        diskWritten: 100,
        networkReceived: 1010,
        networkSent: 2020,
      },
    ])
  })

  it('reads containers with cgroup v1, and omits traffic if they use the host network', () => {
    const at = (kind: string, file: string): string => `sys/fs/cgroup/${kind}/docker/${id}/${file}`
    files({
      ...machine,
      'proc/4711/cgroup': `12:memory:/docker/${id}\n5:cpuacct,cpu:/docker/${id}\n4:blkio:/docker/${id}\n1:name=systemd:/docker/${id}\n0::/\n`,
      'proc/4711/net/dev': machine['proc/net/dev'],
      [at('cpuacct', 'cpuacct.usage')]: '51539607552123\n',
      [at('cpu', 'cpu.stat')]: 'nr_periods 0\nnr_throttled 0\nthrottled_time 0\n',
      [at('memory', 'memory.usage_in_bytes')]: '60000000\n',
      [at('memory', 'memory.stat')]: 'cache 1\ninactive_file 5\ntotal_inactive_file 10000000\n',
      [at('memory', 'memory.limit_in_bytes')]: '536870912\n',
      [at('memory', 'memory.oom_control')]: 'oom_kill_disable 0\nunder_oom 0\noom_kill 1\n',
      [at('memory', 'cgroup.procs')]: '4711\n',
      [at('blkio', 'blkio.throttle.io_service_bytes')]:
        '8:0 Read 10\n8:0 Write 20\n8:0 Total 30\n8:16 Read 1\n8:16 Write 0\nTotal 31\n',
    })
    const { answer } = runReader(awk, [`+ 1 ${id} 4711`, 't'])
    const reading = answer.reading(0, null, () => 1, containers.slice(0, 1))
    expect({ ...reading, tasks: [...reading.tasks] }).toMatchObject({
      machine: { pressure: null, diskTotal: null },
      tasks: [
        {
          cpuSeconds: 51539.607552,
          throttled: { used: 0, of: 0 },
          memoryUsed: 50_000_000,
          memoryLimit: 536_870_912,
          oomKills: 1,
          diskRead: 11,
          diskWritten: 20,
          networkReceived: null,
        },
      ],
    })
  })

  it('reads the other counters if the memory cgroup is disabled', () => {
    files({
      ...machine,
      'proc/4711/cgroup': `0::/docker/${id}\n`,
      'proc/4711/net/dev': containerNetDev,
      [`sys/fs/cgroup/docker/${id}/cpu.stat`]: 'usage_usec 2000000\n',
      [`sys/fs/cgroup/docker/${id}/cgroup.procs`]: '4711\n',
    })
    const { answer } = runReader(awk, [`+ 1 ${id} 4711`, 't'])
    expect([...answer.reading(0, null, () => 1, containers.slice(0, 1)).tasks]).toMatchObject([
      { cpuSeconds: 2, memoryUsed: null, memoryLimit: null, networkReceived: 1010 },
    ])
  })

  it('leaves cgroup v1 without the memory controller to Docker’s statistics', () => {
    files({ ...machine, 'proc/4711/cgroup': `5:cpu,cpuacct:/docker/${id}\n0::/docker/${id}\n` })
    expect(runReader(awk, [`+ 1 ${id} 4711`, 't']).answer.findsContainers).toBe(false)
  })

  it('reports cgroups that it cannot locate, and stops tracking removed containers', () => {
    files({ ...machine, 'proc/4711/cgroup': '0::/\n' })
    expect(runReader(awk, [`+ 1 ${id} 4711`, 't']).answer.findsContainers).toBe(false)
    rmSync(join(folder, 'bin'), { recursive: true })
    files({ 'proc/4711/cgroup': `0::/docker/${id}\n` })
    const { lines } = runReader(awk, [`+ 1 ${id} 4711`, '- 1', 't'])
    expect(lines.filter((line) => line.startsWith('1'))).toEqual([])
  })

  it('measures the writable local disks at and below host folders, and accesses no other', () => {
    const mounts = {
      '/': 'ext4 rw',
      '/mnt/block\\040ü': 'xfs rw,noatime',
      '/mnt/blocks': 'ext4 rw',
      '/srv/app': 'btrfs rw',
      '/srv/app/disk': 'ext4 rw',
      '/srv/app/hung': 'nfs4 rw',
      '/srv/app/image': 'squashfs rw',
      '/srv/app/proc': 'proc rw',
      '/srv/app/shm': 'tmpfs rw',
      '/srv/archive': 'ext4 ro',
      '/srv/share': 'cifs rw',
    }
    files({
      ...machine,
      'proc/mounts': Object.entries(mounts)
        .map(([point, rest]) => `dev ${point} ${rest} 0 0\n`)
        .join(''),
      'bin/df': `#!/bin/sh\ncase $2 in /mnt/*) echo "dev 100 100 0 100% $2";; *) echo "dev 100 10 90 10% $2";; esac`,
    })
    chmodSync(join(folder, 'bin/df'), 0o755)
    const { answer } = runReader(awk, [`d '/mnt/block ü/db' /srv/app /srv/archive/a /srv/share/a`, 't'])
    expect(answer.dataDisks.map((each) => String(each?.diskPath)).sort()).toEqual([
      '/mnt/block ü',
      '/srv/app',
      '/srv/app/disk',
    ])
    expect(answer.disk).toMatchObject({
      diskPath: folder,
      dataDisk: { diskPath: '/mnt/block ü', diskUsed: 102_400 },
    })
  })
})
