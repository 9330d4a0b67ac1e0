import { execFileSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { finding, type MachineFinding, type MachineFacts } from '#shared/model/setup/setup.ts'
import type { Inspection } from '../findings/finding.ts'
import { respondingEngine, failingEngine, loadInspection } from '#testing/setup/inspectionFixture.ts'
import { withEngine } from './engineStatus.ts'
import { findingsOf } from './inspectMachine.ts'
import { parseInspectionOutput } from './parseInspectionOutput.ts'

const findingFor = (inspection: Inspection, about: MachineFinding['about']): MachineFinding => {
  const found = findingsOf(inspection).filter((each) => each.about === about)
  expect(found).toHaveLength(1)
  return finding.parse(found[0])
}
const commands = (inspection: Inspection, about: MachineFinding['about']): string[] =>
  findingFor(inspection, about).remedies[0]?.commands ?? []

const withFacts = (inspection: Inspection, facts: Partial<MachineFacts>): Inspection => ({
  ...inspection,
  reading: { ...inspection.reading, facts: { ...inspection.reading.facts, ...facts } },
})

const sudoersCommands = (login: string): string[] => [
  `echo '${login} ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/swarmdeck`,
  'chmod 440 /etc/sudoers.d/swarmdeck',
]

describe('server findings', () => {
  it('warns about a server without SSH forwarding', () => {
    const inspection = { ...loadInspection('debianSid', respondingEngine()), refusesForwarding: true }
    expect(findingFor(inspection, 'forwarding').severity).toBe('warning')
  })

  it('reports one finding per topic, with a reason only for problems', () => {
    const inspection = loadInspection('debianSid', respondingEngine())
    const found = findingsOf(inspection)
    expect(new Set(found.map(({ about }) => about)).size).toBe(found.length)
    expect(found.filter(({ severity }) => severity !== 'fine').map(({ about }) => about)).toEqual([
      'kernel',
      'firewall',
    ])
    expect(found.every(({ severity, reason }) => (severity === 'fine') === (reason === ''))).toBe(true)
  })

  it('stops checking if the system is not Linux', () => {
    const { reading, ...rest } = loadInspection('debianSid')
    const found = findingsOf({ ...rest, reading: { ...reading, system: 'Darwin' } })
    expect(found.at(-1)).toMatchObject({
      about: 'system',
      severity: 'blocking',
      text: 'The server runs Darwin',
    })
    expect(found.some(({ about }) => about === 'docker')).toBe(false)
  })

  it('installs Docker from distribution packages and starts it with the init system', () => {
    const bare = commands(loadInspection('debian12Bare'), 'docker')
    expect(bare.join('\n')).toContain(
      'install -y --reinstall --install-recommends docker.io\nupdate-rc.d docker defaults',
    )
    expect(commands(loadInspection('ubuntu2404'), 'docker').slice(-3)).toEqual([
      'apt-get -o DPkg::Lock::Timeout=300 install -y --reinstall --install-recommends docker.io',
      'usermod -aG docker deploy',
      'systemctl enable --now docker',
    ])
  })

  it('enables a Docker that runs but would not start at boot', () => {
    const { reading, ...rest } = loadInspection('debianSid', respondingEngine())
    const inspection = { ...rest, reading: { ...reading, isDockerUnitDisabled: true } }
    expect(commands(inspection, 'docker')).toEqual(['systemctl enable docker'])
  })

  it('warns if it cannot make Docker start at boot', () => {
    const bare = loadInspection('debian12Bare')
    const getWarning = (each: Inspection) => findingFor(each, 'docker').remedies[0]?.restartWarning
    expect(getWarning(bare)).toBeUndefined()
    expect(getWarning(withFacts(bare, { tools: [] }))).toContain('may not start')
  })

  it('asks to remove podman-docker, because dnf would refuse to install Docker', () => {
    expect(findingFor(withFacts(loadInspection('rocky9'), { root: 'root' }), 'docker')).toMatchObject({
      severity: 'blocking',
      text: 'Podman is installed instead of Docker',
      remedies: [{ runnable: false, commands: ['dnf remove podman-docker'] }],
    })
  })

  it('does not offer to install Docker without root access', () => {
    const { reading, ...rest } = loadInspection('rocky9')
    const found = findingFor({ ...rest, reading: { ...reading, podman: false } }, 'docker')
    expect(found.remedies[0]).toMatchObject({
      label: 'Install Docker',
      runnable: false,
      commands: [
        expect.stringContaining('max-size'),
        'dnf install -y dnf-plugins-core',
        expect.stringContaining('/linux/rhel/docker-ce.repo'),
        expect.stringContaining('dnf install -y docker-ce '),
        'usermod -aG docker cloud',
        'systemctl enable --now docker',
      ],
    })
  })

  it.each([
    ['almalinux', '6.12.0-55.el10_0.x86_64', 'kernel-modules-extra-$(uname -r)'],
    ['ol', '6.12.0-107.59.3.3.el10uek.x86_64', 'kernel-uek-modules-extra-netfilter-$(uname -r)'],
  ])('installs the kernel modules before it installs or starts Docker on %s 10', (id, kernel, name) => {
    const facts = { kernel, os: { id, version: '10.0', name: id, like: ['fedora'] } }
    for (const fixture of ['ubuntu2404', 'leap156'] as const)
      expect(commands(withFacts(loadInspection(fixture), facts), 'docker')[0]).toContain(name)
  })

  it('warns that memory limits need the memory cgroup', () => {
    const { reading, ...rest } = loadInspection('debianSid')
    expect(findingFor({ ...rest, reading: { ...reading, isMemoryCgroupOff: true } }, 'memory')).toMatchObject(
      { severity: 'warning', reason: expect.stringContaining('cgroup_enable=memory') },
    )
  })

  it('only warns about containerd’s disk if the image store is unknown, and ignores it with overlay2', () => {
    const inspection = loadInspection('ubuntu2404')
    const reading = { ...inspection.reading, imageDisk: { dir: '/images', totalBytes: 100, freeBytes: 1 } }
    expect(findingFor({ ...inspection, reading }, 'disk').severity).toBe('warning')
    expect(withEngine(reading, respondingEngine()).imageDisk).toBeNull()
  })

  it('offers to start Docker if it is stopped', () => {
    const found = findingFor(loadInspection('leap156'), 'docker')
    expect(found.text).toBe('Docker is installed but not running')
    expect(found.remedies[0]).toMatchObject({
      label: 'Start Docker',
      commands: ['systemctl enable --now docker'],
      runnable: true,
    })
  })

  it('suggests adding the user to the docker group', () => {
    const inspection = loadInspection('debian12WithoutRoot', failingEngine('docker.permission'))
    const found = findingFor(inspection, 'dockerAccess')
    expect(found).toMatchObject({ severity: 'blocking', text: 'ops does not have access to Docker' })
    expect(found.error?.code).toBe('docker.permission')
    expect(found.remedies[0]).toMatchObject({ commands: ['usermod -aG docker ops'], runnable: false })
  })

  it('creates the docker group and restarts Docker if it is a snap', () => {
    const inspection = loadInspection('ubuntu2404', failingEngine('docker.permission'))
    const { facts } = inspection.reading
    const docker = { ...facts.docker, installed: true, running: true, permitted: false }
    const reading = { ...inspection.reading, snap: true, facts: { ...facts, docker } }
    expect(commands({ ...inspection, reading }, 'dockerAccess')).toEqual([
      'groupadd -f --system docker',
      'usermod -aG docker deploy',
      'snap disable docker',
      'snap enable docker',
    ])
  })

  it('blocks rootless Docker and versions older than 20.10', () => {
    expect(
      findingFor(loadInspection('debianSid', respondingEngine({ version: '19.03.15' })), 'dockerVersion'),
    ).toMatchObject({
      severity: 'blocking',
      text: 'Docker 19.03.15 is older than 20.10',
      remedies: [{ label: 'Upgrade Docker', runnable: false }],
    })
    expect(
      findingFor(loadInspection('debianSid', respondingEngine({ security: ['name=rootless'] })), 'docker'),
    ).toMatchObject({
      severity: 'blocking',
      text: 'Docker is running in rootless mode',
    })
  })

  it('warns about the nftables backend, which swarm mode rejects before Engine 29.10', () => {
    const inspection = loadInspection(
      'debianSid',
      respondingEngine({ firewallBackend: 'nftables+firewalld' }),
    )
    expect(findingFor(inspection, 'firewallBackend')).toMatchObject({
      severity: 'warning',
      remedies: [{ runnable: false }],
    })
  })

  it('accepts the nftables backend from Engine 29.10 on', () => {
    const engine = respondingEngine({ firewallBackend: 'nftables', version: '29.10.0' })
    expect(findingsOf(loadInspection('debianSid', engine)).map(({ about }) => about)).not.toContain(
      'firewallBackend',
    )
  })

  it('shows the error if Docker is running but not responding', () => {
    expect(findingFor(loadInspection('debianSid', failingEngine('timeout')), 'docker')).toMatchObject({
      severity: 'blocking',
      text: 'Failed with timeout',
      error: { code: 'timeout' },
    })
  })

  it('names the swarm that a server is in and warns about leaving it', () => {
    const swarm = {
      LocalNodeState: 'active',
      NodeID: 'n1',
      ControlAvailable: true,
      Cluster: { ID: 'c1' },
    } as const
    const found = findingFor(loadInspection('debianSid', respondingEngine({ swarm })), 'swarm')
    expect(found).toMatchObject({ severity: 'blocking', text: 'Already a manager of swarm c1' })
    expect(found.remedies[0]?.commands).toEqual(['docker swarm leave --force'])
    expect(found.remedies[0]?.note).toContain('that swarm will be lost')
    for (const [state, text] of [
      ['locked', /locked/],
      ['error', /error state/],
      ['pending', /Still joining/],
    ] as const) {
      const one = findingFor(
        loadInspection(
          'debianSid',
          respondingEngine({ swarm: { ...swarm, LocalNodeState: state, Error: 'no route' } }),
        ),
        'swarm',
      )
      expect(one.severity).toBe('blocking')
      expect(one.text).toMatch(text)
    }
  })

  it('detects swarm membership from the certificate while Docker is down', () => {
    expect(
      findingFor(loadInspection('debian12Manager', failingEngine('docker.notRunning')), 'swarm'),
    ).toMatchObject({
      severity: 'blocking',
      text: 'Already a manager of swarm yk86uy2rbzbn, according to its node certificate',
    })
  })

  it('checks disk space, memory and hostname', () => {
    const alpine = loadInspection('alpine320', respondingEngine())
    expect(findingFor(alpine, 'disk')).toMatchObject({
      severity: 'blocking',
      text: '1.1 GiB of 2.9 GiB free',
    })
    expect(findingFor(alpine, 'memory').severity).toBe('fine')
    expect(findingFor(alpine, 'hostname')).toMatchObject({
      severity: 'warning',
      text: 'The hostname is localhost',
    })
    expect(findingFor(alpine, 'hostname').remedies[0]?.commands).toEqual([
      'hostname node-7',
      'echo node-7 > /etc/hostname',
    ])
  })

  it('warns if the kernel lacks IPVS and blocks if it lacks VXLAN', () => {
    const inspection = loadInspection('debianSid', respondingEngine())
    expect(findingFor(inspection, 'kernel')).toMatchObject({ severity: 'warning' })
    const { reading } = inspection
    const facts = { ...reading.facts, modules: { ...reading.facts.modules, vxlan: 'no' as const } }
    expect(findingFor({ ...inspection, reading: { ...reading, facts } }, 'kernel').severity).toBe('blocking')
  })

  it.each([
    ['lxc privileged,ipvsLoaded yes,hostForwarding 1', /^fine/],
    ['lxc privileged,ipvsLoaded yes,hostForwarding 0', /^warning .* will not .*IP forwarding.*ip_forward=1/],
    ['lxc privileged,hostForwarding 1', /^warning .* will not .*ip_vs.*modprobe ip_vs/],
    ['lxc privileged,ipvsLoaded yes', /^warning .* may not .*ip_forward=1/],
    ['lxc unprivileged,ipvsLoaded yes,hostForwarding 1', /^warning .*Use a VM or a privileged container/],
  ])('checks the host of an LXC container: %s', (output, expected) => {
    const { reading, ...rest } = loadInspection('ubuntu2404')
    const { lxc } = parseInspectionOutput(output.replaceAll(',', '\n'))
    const { severity, text, reason, remedies } = findingFor(
      { ...rest, reading: { ...reading, lxc } },
      'kernel',
    )
    expect([severity, text, reason, ...remedies.flatMap((each) => each.commands)].join(' ')).toMatch(expected)
    expect(remedies.some(({ runnable }) => runnable)).toBe(false)
  })

  it('offers to correct the clock by the measured skew', () => {
    const inspection = loadInspection('rocky9')
    const at = (clockOffsetMs: number): Inspection => withFacts(inspection, { clockOffsetMs })
    expect(findingFor(at(-900), 'clock').severity).toBe('fine')
    expect(findingFor(at(-4200), 'clock')).toMatchObject({
      severity: 'warning',
      text: 'The clock is 4.2 s behind',
    })
    const found = findingFor(at(95_300), 'clock')
    expect(found).toMatchObject({ severity: 'blocking', text: 'The clock is 95 s ahead' })
  })

  it('shifts the clock exactly, unless it has synchronized since the check', { tags: 'linux' }, () => {
    const fix = commands(withFacts(loadInspection('rocky9'), { clockOffsetMs: 95_300 }), 'clock')
    // This `date` prints the new time instead of setting it. Without a PATH, the real programs cannot run.
    const run = (synchronized: string): string =>
      execFileSync(
        'sh',
        [
          '-ec',
          [
            'PATH=/nonexistent; grep() { /bin/grep "$@"; }',
            'date() { /bin/date -u -d "2026-01-01 12:00:00.9 UTC $2" +%T.%1N; }',
            `timedatectl() { [ "$1" = show ] && echo NTPSynchronized=${synchronized}; }`,
            ...fix,
          ].join('\n'),
        ],
        { encoding: 'utf8' },
      )
    expect(run('no')).toMatch(/^11:58:25.6\n.*Install chrony/)
    expect(run('yes')).not.toContain('11:58')
  })

  it('explains why root access is missing and how to grant it', () => {
    expect(findingFor(loadInspection('rocky9'), 'root')).toMatchObject({
      severity: 'warning',
      text: 'cloud cannot become root: sudo requires a password',
    })
    expect(commands(loadInspection('rocky9'), 'root')).toEqual(sudoersCommands('cloud'))
  })
})

it.each([
  ['only IPv6', false, true, '172.18.0.0/16', 'warning'],
  ['only IPv6, after the fix', false, true, 'fd00:d0c:1::/64', 'fine'],
  ['both versions', true, true, '172.18.0.0/16', 'fine'],
  ['neither version', false, false, '172.18.0.0/16', 'fine'],
])('checks a server with a default route for %s', (_, hasIpv4, hasIpv6, subnet, severity) => {
  const addresses = [
    { address: '10.0.0.5', interface: 'eth1', mtu: 1500, defaultRoute: hasIpv4 },
    { address: '2001:db8::5', interface: 'eth0', mtu: 1500, defaultRoute: hasIpv6 },
  ]
  const subnets = [{ name: 'docker_gwbridge', subnet, isDocker: true }]
  expect(findingFor(withFacts(loadInspection('debianSid'), { addresses, subnets }), 'address').severity).toBe(
    severity,
  )
})
