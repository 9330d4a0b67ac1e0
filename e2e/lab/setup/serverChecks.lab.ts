// Uses servers with systemd and a sudo user to reproduce the problems that the server checks detect, and runs the suggested fixes.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { readSystemDetails } from '#core/nodeConnections/readSystemDetails.ts'
import { inspectRaftNode } from '#core/dockerRestart/inspectNode.ts'
import { openShellReader } from '../../../src/main/features/metrics/shellMetricsReader.ts'
import { compareMachines } from '../../../src/main/features/setup/probe/compareServers.ts'
import { LabProbes } from '#testing/lab/labProbes.ts'

const TIMEOUT_MS = 60_000
const neverAborted = new AbortController().signal

describe.skipIf(!canStartLab)('server checks, on the lab', () => {
  let lab: FreshLab
  let probes: LabProbes
  beforeAll(async () => {
    lab = await freshLab({ hosts: 2, system: 'server', more: { node3: 'bare' } })
    for (const node of ['node1', 'node2']) await lab.exec(node, 'usermod', '-aG', 'docker', 'admin')
  })
  afterAll(() => lab.down())
  afterEach(() => probes.close())
  const openProbes = (): LabProbes => (probes = new LabProbes(lab, 'admin'))
  const sh = (node: string, ...lines: string[]) => lab.exec(node, 'sh', '-ec', lines.join('\n'))
  // Docker's unit allows three starts a minute, and reset-failed clears that count.
  const stopDocker = (node: string) =>
    sh(node, 'systemctl reset-failed docker; systemctl stop docker.socket docker.service')

  it('pass on a healthy server and report correct details', async () => {
    const { facts, findings } = await openProbes().inspect('node1')
    expect(findings.filter(({ severity }) => severity === 'blocking')).toEqual([])
    expect(facts).toMatchObject({
      hostname: 'node1',
      root: 'sudo',
      firewall: 'ufw',
      clockOffsetMs: 0,
      docker: { installed: true, running: true, permitted: true, liveRestore: false },
      swarm: { state: 'inactive' },
    })
    expect(facts?.addresses.map(({ address }) => address)).toEqual([lab.address('node1')])
    expect(facts?.docker.engineId).toBe((await lab.exec('node1', 'docker', 'info', '-f', '{{.ID}}')).trim())
  })

  it('do not log in if the host key differs from the pinned key', async () => {
    const { facts, findings } = await openProbes().inspect('node2', 'root', 'node1')
    expect(facts).toBeNull()
    expect(findings).toMatchObject([
      { about: 'hostKey', severity: 'blocking', error: { code: 'ssh.hostKeyChanged' } },
    ])
  })

  it('report an expired password when connecting to Docker', async () => {
    await lab.exec('node2', 'chage', '-d', '0', 'guest')
    const engine = openProbes().host('node2', 'guest').engine(neverAborted)
    await expect(engine).rejects.toMatchObject({ code: 'ssh.passwordExpired' })
  })

  it('name the user to log in as if a cloud image disables root', async () => {
    const options = String.raw`no-port-forwarding,command="echo 'Please login as the user \"admin\" rather than the user \"root\".';echo;sleep 10;exit 142"`
    await sh(
      'node2',
      'cd /root/.ssh; cp -p authorized_keys saved',
      `printf '%s ' ${shellQuote(options)} | cat - saved >authorized_keys`,
    )
    try {
      const text = 'This server does not allow root. Log in as admin'
      expect(await openProbes().finding('node2', 'ssh', 'root')).toMatchObject({ severity: 'blocking', text })
      await expect(probes.host('node2', 'root').engine(neverAborted)).rejects.toThrow(text)
      expect(await probes.finding('node2', 'ssh', 'admin')).toMatchObject({ severity: 'fine' })
    } finally {
      await sh('node2', 'cd /root/.ssh; mv saved authorized_keys')
    }
  })

  it('use the SSH password for sudo', async () => {
    expect(await openProbes().finding('node3', 'root', 'guest')).toMatchObject({
      severity: 'warning',
    })
    await lab.exec('node3', 'usermod', '-aG', 'sudo', 'guest')
    expect(await probes.finding('node3', 'root', 'guest')).toMatchObject({
      severity: 'fine',
    })
    expect(await probes.finding('node3', 'docker', 'guest')).toMatchObject({ remedies: [{ runnable: true }] })
    const shell = await probes.host('node3', 'guest').shell(neverAborted)
    const root = { signal: neverAborted, asRoot: true, input: 'fed' }
    expect(await shell.runOrThrow('id -un; cat', root)).toBe('root\nfed')
  })

  it('install Docker with its CLI and a log limit, even if recommended packages are turned off', async () => {
    await sh('node3', 'rm /etc/docker/daemon.json')
    await sh('node3', `echo 'APT::Install-Recommends "false";' >/etc/apt/apt.conf.d/99provider`)
    const found = await openProbes().finding('node3', 'docker')
    expect(found).toMatchObject({ severity: 'blocking' })
    await lab.lab('uplink', 'on')
    try {
      await probes.run(found.remedies[0])
    } finally {
      await lab.lab('uplink', 'off')
    }
    expect(await probes.finding('node3', 'docker')).toMatchObject({ severity: 'fine' })
    expect((await lab.exec('node3', 'docker', 'version', '-f', '{{.Server.Version}}')).trim()).toMatch(
      /^\d+\./,
    )

    // The service writes 45 MB, so its log rotates four times.
    await sh(
      'node3',
      `tar -ch /bin/sh $(ldd /bin/sh | grep -o '/[^ ]*') | docker import - shell`,
      `docker swarm init --advertise-addr ${lab.address('node3')}`,
      `docker service create -d --name noisy --no-resolve-image --restart-condition none shell /bin/sh -c 'i=0; while [ $i -lt 4500 ]; do printf "%10000d\\n" $i; i=$((i+1)); done; echo finished'`,
    )
    await eventually(
      async () =>
        expect(
          await sh('node3', 'timeout 20 docker service logs --raw noisy >/tmp/log; tail -n 1 /tmp/log'),
        ).toBe('finished\n'),
      TIMEOUT_MS,
    )
    expect(Number(await sh('node3', 'cat /var/lib/docker/containers/*/*.log* | wc -c'))).toBeLessThan(30e6)
    await sh('node3', 'docker swarm leave --force')
  })

  it('turn off live-restore without changing other settings', async () => {
    const settings = (await lab.exec('node2', 'cat', '/etc/docker/daemon.json')).trim()
    const changed = settings.replace('{', '{ "live-restore": true,')
    await lab.exec(
      'node2',
      'sh',
      '-c',
      `echo '${changed}' > /etc/docker/daemon.json; systemctl reload docker`,
    )
    const isOn = async (): Promise<string> =>
      (await lab.exec('node2', 'docker', 'info', '-f', '{{.LiveRestoreEnabled}}')).trim()
    await eventually(async () => expect(await isOn()).toBe('true'), TIMEOUT_MS)
    const found = await openProbes().finding('node2', 'liveRestore')
    expect(found).toMatchObject({ severity: 'blocking' })
    await probes.run(found.remedies[0])
    await eventually(async () => expect(await isOn()).toBe('false'), TIMEOUT_MS)
    expect(await probes.finding('node2', 'liveRestore')).toMatchObject({ severity: 'fine' })
    const after: unknown = JSON.parse(await lab.exec('node2', 'cat', '/etc/docker/daemon.json'))
    expect(after).toEqual({ ...JSON.parse(settings), 'live-restore': false })
  })

  it('measure the disk of the containerd image store, like the metrics and the Details tab', async () => {
    const config = '/etc/containerd/config.toml'
    const restart = 'systemctl restart containerd docker'
    await sh(
      'node1',
      'mkdir /images; mount -t tmpfs -o size=20m tmpfs /images',
      `cp ${config} /root/config.toml; sed -i '1i root = "/images"' ${config}`,
      restart,
      'test -d /images/io.containerd.snapshotter.v1.overlayfs; cat /dev/zero >/images/filler || true',
    )
    try {
      expect(await openProbes().finding('node1', 'disk')).toMatchObject({
        severity: 'blocking',
        text: expect.stringContaining('20 MiB free for images in /images'),
      })
      const host = probes.host('node1')
      const totalBytes = 20 * 1024 ** 2
      expect((await readSystemDetails(host, neverAborted)).imageStore).toMatchObject({
        dir: '/images',
        disk: { totalBytes },
      })
      const reader = await openShellReader(host, neverAborted)
      const { machine } = await reader.read([], neverAborted)
      reader.close()
      expect(machine.diskTotal).toBe(totalBytes)
      expect((await readSystemDetails(probes.host('node2'), neverAborted)).imageStore).toEqual({
        dir: '/var/lib/containerd',
        disk: null,
      })
    } finally {
      await sh('node1', `rm /images/filler; mv /root/config.toml ${config}`, restart)
    }
  })

  it('require the Docker CLI for a restart only if a container would stay stopped', async () => {
    const shell = await openProbes().host('node2').shell(neverAborted)
    const findMissingTools = async () =>
      (await inspectRaftNode(shell, '/var/lib/docker', neverAborted)).missingTools
    const run = (flags: string) => sh('node2', `/root/docker run -d ${flags} registry.lab:5000/web:1.0`)
    await sh('node2', 'mv /usr/bin/docker /root/docker')
    try {
      await run('--restart always')
      await run('--label com.docker.swarm.task.id=task')
      expect(await findMissingTools()).toEqual([])
      await run('--name standalone')
      expect(await findMissingTools()).toEqual(['docker'])
    } finally {
      await sh('node2', 'mv /root/docker /usr/bin/docker; docker rm -f $(docker ps -q)')
    }
  })

  it('give working instructions to a user without Docker access', async () => {
    const found = await openProbes().finding('node1', 'dockerAccess', 'guest')
    expect(found).toMatchObject({ severity: 'blocking', error: { code: 'docker.permission' } })
    expect(found.remedies[0]).toMatchObject({ runnable: false, commands: ['usermod -aG docker guest'] })
    expect((await probes.finding('node1', 'root', 'guest')).severity).toBe('warning')
    await lab.exec('node1', 'sh', '-ec', found.remedies[0]?.commands.join('\n') ?? 'false')
    expect(await probes.finding('node1', 'dockerAccess', 'guest')).toMatchObject({ severity: 'fine' })
  })

  it('start Docker if it is stopped', async () => {
    await stopDocker('node2')
    const found = await openProbes().finding('node2', 'docker')
    expect(found).toMatchObject({ severity: 'blocking' })
    await probes.run(found.remedies[0])
    expect(await probes.finding('node2', 'docker')).toMatchObject({ severity: 'fine' })
  })

  it('identify an existing swarm, even on a worker or while Docker is down', async () => {
    await sh('node1', `ufw allow from ${lab.address('node2')}`)
    await lab.exec('node1', 'docker', 'swarm', 'init', '--advertise-addr', lab.address('node1'))
    const token = (await lab.exec('node1', 'docker', 'swarm', 'join-token', '-q', 'worker')).trim()
    await lab.exec('node2', 'docker', 'swarm', 'join', '--token', token, `${lab.address('node1')}:2377`)
    const swarmId = (await lab.exec('node1', 'docker', 'info', '-f', '{{.Swarm.Cluster.ID}}')).trim()
    openProbes()
    const [manager, worker] = await Promise.all(['node1', 'node2'].map((node) => probes.check(node)))
    expect(manager?.facts?.swarm).toMatchObject({ state: 'active', clusterId: swarmId, manager: true })
    expect(worker?.facts?.swarm).toMatchObject({ state: 'active', clusterId: swarmId, manager: false })
    const joining = compareMachines([manager!, worker!], { targetSwarmId: swarmId })
    expect(
      [...joining.values()].flat().filter(({ about, severity }) => about === 'swarm' && severity !== 'fine'),
    ).toEqual([])
    const found = worker?.findings.find(({ about }) => about === 'swarm')
    expect(found).toMatchObject({
      severity: 'blocking',
      text: expect.stringContaining(swarmId.slice(0, 12)),
    })

    await stopDocker('node1')
    expect(await probes.finding('node1', 'swarm')).toMatchObject({ severity: 'blocking' })
    await sh('node1', 'systemctl start docker')
    await probes.run(found?.remedies[0])
    expect(await probes.finding('node2', 'swarm')).toMatchObject({ severity: 'fine' })
    await eventually(async () => {
      await probes.run((await probes.finding('node1', 'swarm')).remedies[0])
    }, TIMEOUT_MS)
    expect(await probes.finding('node1', 'swarm')).toMatchObject({ severity: 'fine' })
  })

  it('give a cloned server a new engine ID', async () => {
    await stopDocker('node1')
    const engineId = (await sh('node2', 'cat /var/lib/docker/engine-id')).trim()
    await sh('node1', `printf ${engineId} >/var/lib/docker/engine-id`, 'systemctl start docker')
    openProbes()
    const checkIdentity = async () => {
      const checks = await Promise.all(['node1', 'node2'].map((node) => probes.check(node)))
      return compareMachines(checks, { targetSwarmId: null })
        .get('node1')
        ?.find(({ about }) => about === 'identity')
    }
    const found = await checkIdentity()
    expect(found).toMatchObject({ severity: 'blocking' })
    await probes.run(found?.remedies[0])
    expect(await checkIdentity()).toMatchObject({ severity: 'fine' })
  })

  it('report a powered-off server as unreachable', async () => {
    await lab.lab('kill', 'node2')
    const { facts, findings } = await openProbes().inspect('node2')
    expect(facts).toBeNull()
    expect(findings).toMatchObject([{ about: 'ssh', severity: 'blocking' }])
  })
})
