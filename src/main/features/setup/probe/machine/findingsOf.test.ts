// What is made of a machine's facts: one finding a topic, and remedies with the commands of that very system.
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

describe('the findings of a machine', () => {
  it('are one a topic, and all well on a sound machine', () => {
    const seen = seenOn('debianSid', answering())
    const found = findingsOf(seen)
    expect(new Set(found.map(({ about }) => about)).size).toBe(found.length)
    expect(found.filter(({ severity }) => severity !== 'fine').map(({ about }) => about)).toEqual(['kernel'])
    expect(found.every(({ severity, reason }) => (severity === 'fine') === (reason === ''))).toBe(true)
  })

  it('stop at a system that is not Linux', () => {
    const { reading, ...rest } = seenOn('debianSid')
    const found = findingsOf({ ...rest, reading: { ...reading, system: 'Darwin' } })
    expect(found.at(-1)).toMatchObject({ about: 'system', severity: 'blocking', text: 'It runs Darwin' })
    expect(found.some(({ about }) => about === 'docker')).toBe(false)
  })

  it('install Docker with the packages of the distribution, and start it as its init does', () => {
    const bare = commands(seenOn('debian12Bare'), 'docker')
    expect(bare.join('\n')).toContain('install -y --reinstall docker.io\nupdate-rc.d docker defaults')
    expect(commands(seenOn('ubuntu2404'), 'docker').slice(-3)).toEqual([
      'apt-get -o DPkg::Lock::Timeout=300 install -y --reinstall docker.io',
      'usermod -aG docker deploy',
      'systemctl enable --now docker',
    ])
  })

  it('call Podman Podman, and leave to others what the login cannot do', () => {
    const found = of(seenOn('rocky9'), 'docker')
    expect(found).toMatchObject({ severity: 'blocking', text: 'Podman stands in for Docker' })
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

  it('start an engine that is there and does not run', () => {
    const found = of(seenOn('leap156'), 'docker')
    expect(found.text).toBe('Docker is installed, but does not run')
    expect(found.remedies[0]).toMatchObject({
      label: 'Start Docker',
      commands: ['systemctl enable --now docker'],
      runnable: true,
    })
  })

  it('add a login to the group docker, where somebody may', () => {
    const seen = seenOn('debian12WithoutRoot', failing('docker.permission'))
    const found = of(seen, 'dockerAccess')
    expect(found).toMatchObject({ severity: 'blocking', text: 'ops may not use the engine' })
    expect(found.error?.code).toBe('docker.permission')
    expect(found.remedies[0]).toMatchObject({ commands: ['usermod -aG docker ops'], runnable: false })
  })

  it('make that group first where Docker is a snap, and start it again so that it takes it', () => {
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

  it('refuse an engine older than 20.10, and one that is rootless', () => {
    expect(of(seenOn('debianSid', answering({ version: '19.03.15' })), 'dockerVersion')).toMatchObject({
      severity: 'blocking',
      text: 'Docker 19.03.15 is older than 20.10',
      remedies: [{ label: 'Install a newer Docker', runnable: false }],
    })
    expect(of(seenOn('debianSid', answering({ security: ['name=rootless'] })), 'docker')).toMatchObject({
      severity: 'blocking',
      text: 'The engine is a rootless one',
    })
  })

  it('warn about the nftables backend, which a swarm refuses', () => {
    const seen = seenOn('debianSid', answering({ firewallBackend: 'nftables+firewalld' }))
    expect(of(seen, 'firewallBackend')).toMatchObject({
      severity: 'warning',
      remedies: [{ runnable: false }],
    })
  })

  it('show what the engine says where it runs and does not answer', () => {
    expect(of(seenOn('debianSid', failing('timeout')), 'docker')).toMatchObject({
      severity: 'blocking',
      text: 'It says timeout',
      error: { code: 'timeout' },
    })
  })

  it('name the swarm a machine is in, and warn of what leaving it loses', () => {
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
      ['error', /in trouble/],
      ['pending', /On its way/],
    ] as const) {
      const one = of(
        seenOn('debianSid', answering({ swarm: { ...swarm, LocalNodeState: state, Error: 'no route' } })),
        'swarm',
      )
      expect(one.severity).toBe('blocking')
      expect(one.text).toMatch(text)
    }
  })

  it('know of a swarm from its files while the engine is down', () => {
    expect(of(seenOn('debian12Manager', failing('docker.notRunning')), 'swarm')).toMatchObject({
      severity: 'blocking',
      text: 'Already a manager of swarm yk86uy2rbzbn, though its engine does not say so',
    })
  })

  it('weigh disk, memory, MTU and name by what a node needs', () => {
    const alpine = seenOn('alpine320', answering())
    expect(of(alpine, 'disk')).toMatchObject({ severity: 'blocking', text: '1.1 GiB of 2.9 GiB free' })
    expect(of(alpine, 'memory').severity).toBe('fine')
    expect(of(alpine, 'hostname')).toMatchObject({ severity: 'warning', text: 'Its host name is localhost' })
    expect(of(alpine, 'hostname').remedies[0]?.commands).toEqual([
      'hostname node-7',
      'echo node-7 > /etc/hostname',
    ])
    const leap = seenOn('leap156')
    expect(of(leap, 'mtu')).toMatchObject({
      severity: 'warning',
      text: 'MTU 1400: overlay networks have 1350 of it',
    })
    expect(of(leap, 'mtu').remedies[0]?.commands[0]).toContain('com.docker.network.driver.mtu=1400')
    expect(of(leap, 'mtu').remedies[0]?.runnable).toBe(false)
  })

  it('warn where the kernel has no IPVS, and block where it has no VXLAN', () => {
    const seen = seenOn('debianSid', answering())
    expect(of(seen, 'kernel')).toMatchObject({ severity: 'warning' })
    const { reading } = seen
    const facts = { ...reading.facts, modules: { ...reading.facts.modules, vxlan: 'no' as const } }
    expect(of({ ...seen, reading: { ...reading, facts } }, 'kernel').severity).toBe('blocking')
  })

  it('set a clock that is off by what it is off, and have it kept', () => {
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

  it('cannot be made root: say why, and how', () => {
    expect(of(seenOn('rocky9'), 'root')).toMatchObject({
      severity: 'warning',
      text: 'cloud cannot become root: sudo asks for a password',
    })
    expect(commands(seenOn('rocky9'), 'root')).toEqual(rulesOf('cloud'))
  })
})
