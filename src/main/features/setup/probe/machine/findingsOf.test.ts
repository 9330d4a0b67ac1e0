import { describe, expect, it } from 'vitest'
import { finding, type Finding } from '../../../../../shared/model/setup.ts'
import type { Seen } from '../findings/finding.ts'
import { answering, failing, seenOn } from '../../../../../testing/setup/seenFixture.ts'
import { findingsOf } from './lookAtMachine.ts'

const of = (seen: Seen, about: Finding['about']): Finding => {
  const found = findingsOf(seen).filter((each) => each.about === about)
  expect(found).toHaveLength(1)
  return finding.parse(found[0])
}
const commands = (seen: Seen, about: Finding['about']): string[] =>
  of(seen, about).remedies[0]?.commands ?? []

const rulesOf = (login: string): string[] => [
  `echo '${login} ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/swarmdeck`,
  'chmod 440 /etc/sudoers.d/swarmdeck',
]

describe('server findings', () => {
  it('reports one finding per topic, with a reason only for problems', () => {
    const seen = seenOn('debianSid', answering())
    const found = findingsOf(seen)
    expect(new Set(found.map(({ about }) => about)).size).toBe(found.length)
    expect(found.filter(({ severity }) => severity !== 'fine').map(({ about }) => about)).toEqual(['kernel'])
    expect(found.every(({ severity, reason }) => (severity === 'fine') === (reason === ''))).toBe(true)
  })

  it('stops checking if the system is not Linux', () => {
    const { reading, ...rest } = seenOn('debianSid')
    const found = findingsOf({ ...rest, reading: { ...reading, system: 'Darwin' } })
    expect(found.at(-1)).toMatchObject({
      about: 'system',
      severity: 'blocking',
      text: 'The server runs Darwin',
    })
    expect(found.some(({ about }) => about === 'docker')).toBe(false)
  })

  it('installs Docker from distribution packages and starts it with the init system', () => {
    const bare = commands(seenOn('debian12Bare'), 'docker')
    expect(bare.join('\n')).toContain('install -y --reinstall docker.io\nupdate-rc.d docker defaults')
    expect(commands(seenOn('ubuntu2404'), 'docker').slice(-3)).toEqual([
      'apt-get -o DPkg::Lock::Timeout=300 install -y --reinstall docker.io',
      'usermod -aG docker deploy',
      'systemctl enable --now docker',
    ])
  })

  it('detects Podman, and does not offer to run the fix without root access', () => {
    const found = of(seenOn('rocky9'), 'docker')
    expect(found).toMatchObject({ severity: 'blocking', text: 'Podman is installed instead of Docker' })
    expect(found.remedies[0]).toMatchObject({
      label: 'Install Docker',
      runnable: false,
      commands: [
        'curl -fsSL https://get.docker.com | sh',
        'usermod -aG docker cloud',
        'systemctl enable --now docker',
      ],
    })
  })

  it('offers to start Docker if it is stopped', () => {
    const found = of(seenOn('leap156'), 'docker')
    expect(found.text).toBe('Docker is installed but not running')
    expect(found.remedies[0]).toMatchObject({
      label: 'Start Docker',
      commands: ['systemctl enable --now docker'],
      runnable: true,
    })
  })

  it('suggests adding the user to the docker group', () => {
    const seen = seenOn('debian12WithoutRoot', failing('docker.permission'))
    const found = of(seen, 'dockerAccess')
    expect(found).toMatchObject({ severity: 'blocking', text: 'ops does not have access to Docker' })
    expect(found.error?.code).toBe('docker.permission')
    expect(found.remedies[0]).toMatchObject({ commands: ['usermod -aG docker ops'], runnable: false })
  })

  it('creates the docker group and restarts Docker if it is a snap', () => {
    const seen = seenOn('ubuntu2404', failing('docker.permission'))
    const { facts } = seen.reading
    const docker = { ...facts.docker, installed: true, running: true, permitted: false }
    const reading = { ...seen.reading, snap: true, facts: { ...facts, docker } }
    expect(commands({ ...seen, reading }, 'dockerAccess')).toEqual([
      'groupadd -f --system docker',
      'usermod -aG docker deploy',
      'snap disable docker',
      'snap enable docker',
    ])
  })

  it('blocks rootless Docker and versions older than 20.10', () => {
    expect(of(seenOn('debianSid', answering({ version: '19.03.15' })), 'dockerVersion')).toMatchObject({
      severity: 'blocking',
      text: 'Docker 19.03.15 is older than 20.10',
      remedies: [{ label: 'Upgrade Docker', runnable: false }],
    })
    expect(of(seenOn('debianSid', answering({ security: ['name=rootless'] })), 'docker')).toMatchObject({
      severity: 'blocking',
      text: 'Docker is running in rootless mode',
    })
  })

  it('warns about the nftables backend, which swarm mode rejects', () => {
    const seen = seenOn('debianSid', answering({ firewallBackend: 'nftables+firewalld' }))
    expect(of(seen, 'firewallBackend')).toMatchObject({
      severity: 'warning',
      remedies: [{ runnable: false }],
    })
  })

  it('shows the error if Docker is running but not responding', () => {
    expect(of(seenOn('debianSid', failing('timeout')), 'docker')).toMatchObject({
      severity: 'blocking',
      text: 'It says timeout',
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
    const found = of(seenOn('debianSid', answering({ swarm })), 'swarm')
    expect(found).toMatchObject({ severity: 'blocking', text: 'Already a manager of swarm c1' })
    expect(found.remedies[0]?.commands).toEqual(['docker swarm leave --force'])
    expect(found.remedies[0]?.note).toContain('that swarm is lost')
    for (const [state, text] of [
      ['locked', /locked/],
      ['error', /error state/],
      ['pending', /Still joining/],
    ] as const) {
      const one = of(
        seenOn('debianSid', answering({ swarm: { ...swarm, LocalNodeState: state, Error: 'no route' } })),
        'swarm',
      )
      expect(one.severity).toBe('blocking')
      expect(one.text).toMatch(text)
    }
  })

  it('detects swarm membership from the certificate while Docker is down', () => {
    expect(of(seenOn('debian12Manager', failing('docker.notRunning')), 'swarm')).toMatchObject({
      severity: 'blocking',
      text: 'Already a manager of swarm yk86uy2rbzbn, according to its node certificate',
    })
  })

  it('checks disk space, memory, MTU and hostname', () => {
    const alpine = seenOn('alpine320', answering())
    expect(of(alpine, 'disk')).toMatchObject({ severity: 'blocking', text: '1.1 GiB of 2.9 GiB free' })
    expect(of(alpine, 'memory').severity).toBe('fine')
    expect(of(alpine, 'hostname')).toMatchObject({ severity: 'warning', text: 'The hostname is localhost' })
    expect(of(alpine, 'hostname').remedies[0]?.commands).toEqual([
      'hostname node-7',
      'echo node-7 > /etc/hostname',
    ])
    const leap = seenOn('leap156')
    expect(of(leap, 'mtu')).toMatchObject({
      severity: 'warning',
      text: 'MTU 1400, which leaves 1350 for overlay networks',
    })
    expect(of(leap, 'mtu').remedies[0]?.commands[0]).toContain('com.docker.network.driver.mtu=1400')
    expect(of(leap, 'mtu').remedies[0]?.runnable).toBe(false)
  })

  it('warns if the kernel lacks IPVS and blocks if it lacks VXLAN', () => {
    const seen = seenOn('debianSid', answering())
    expect(of(seen, 'kernel')).toMatchObject({ severity: 'warning' })
    const { reading } = seen
    const facts = { ...reading.facts, modules: { ...reading.facts.modules, vxlan: 'no' as const } }
    expect(of({ ...seen, reading: { ...reading, facts } }, 'kernel').severity).toBe('blocking')
  })

  it('offers to correct the clock by the measured skew', () => {
    const seen = seenOn('rocky9')
    const at = (clockOffsetMs: number): Seen => ({
      ...seen,
      reading: { ...seen.reading, facts: { ...seen.reading.facts, clockOffsetMs } },
    })
    expect(of(at(-900), 'clock').severity).toBe('fine')
    expect(of(at(-4200), 'clock')).toMatchObject({ severity: 'warning', text: 'The clock is 4.2 s behind' })
    const found = of(at(95_300), 'clock')
    expect(found).toMatchObject({ severity: 'blocking', text: 'The clock is 95 s ahead' })
    expect(found.remedies.map(({ commands: lines }) => lines[0])).toEqual([
      'date -s "@$(($(date +%s) - 95))"',
    ])
  })

  it('explains why root access is missing and how to grant it', () => {
    expect(of(seenOn('rocky9'), 'root')).toMatchObject({
      severity: 'warning',
      text: 'cloud cannot become root: sudo requires a password',
    })
    expect(commands(seenOn('rocky9'), 'root')).toEqual(rulesOf('cloud'))
  })
})
