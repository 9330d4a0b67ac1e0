// Uses five real hosts to reproduce the problems that the server checks detect, and runs the suggested fixes.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../../../../../e2e/lab/freshLab.ts'
import { eventually } from '../../../../testing/lab/eventually.ts'
import { compareMachines } from './compareServers.ts'
import { LabProbes } from '../../../../testing/lab/labProbes.ts'

const TIMEOUT_MS = 60_000
const neverAborted = new AbortController().signal

/**
 * A fake `date` command that runs ahead by the number of seconds in /run/ahead. Setting the time updates that
 * file instead of the real clock.
 */
const fakeDate = `#!/bin/sh
ahead=$(cat /run/ahead)
now=$(/bin/date +%s)
case $1 in
  -s) echo $(($(echo "$2" | tr -d @) - now)) > /run/ahead;;
  *) exec /bin/date -d "$ahead seconds" "$@";;
esac
`

describe.skipIf(!canStartLab)('server checks, on the lab', () => {
  let lab: FreshLab
  let probes: LabProbes
  beforeAll(async () => {
    lab = await freshLab({ hosts: 3, more: { node4: 'bare', node5: 'sid' } })
  })
  afterAll(() => lab.down())
  afterEach(() => probes.close())
  const openProbes = (): LabProbes => (probes = new LabProbes(lab))
  const write = (node: string, path: string, text: string) =>
    lab.exec(node, 'sh', '-c', `cat > ${path} <<'TEXT'\n${text}TEXT\nchmod 755 ${path}`)

  it('pass on a healthy server and report correct details', async () => {
    const { facts, findings } = await openProbes().inspect('node1')
    expect(findings.filter(({ severity }) => severity === 'blocking')).toEqual([])
    expect(facts).toMatchObject({
      hostname: 'node1',
      root: 'root',
      docker: { installed: true, running: true, permitted: true, version: '20.10.24', liveRestore: false },
      swarm: { state: 'inactive' },
    })
    expect(facts?.addresses.map(({ address }) => address)).toEqual([lab.address('node1')])
    expect(Math.abs(facts?.clockOffsetMs ?? 1e9)).toBeLessThan(1000)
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

  it('use the SSH password for sudo', async () => {
    expect(await openProbes().finding('node4', 'root', 'guest')).toMatchObject({
      severity: 'warning',
    })
    await lab.exec('node4', 'usermod', '-aG', 'sudo', 'guest')
    expect(await probes.finding('node4', 'root', 'guest')).toMatchObject({
      severity: 'fine',
    })
    expect(await probes.finding('node4', 'docker', 'guest')).toMatchObject({ remedies: [{ runnable: true }] })
    const shell = await probes.host('node4', 'guest').shell(neverAborted)
    const root = { signal: neverAborted, asRoot: true, input: 'fed' }
    expect(await shell.runOrThrow('id -un; cat', root)).toBe('root\nfed')
  })

  it('install Docker from the distribution if it is missing', async () => {
    const found = await openProbes().finding('node4', 'docker')
    expect(found).toMatchObject({ severity: 'blocking' })
    await lab.lab('uplink', 'on')
    try {
      await probes.run(found.remedies[0])
    } finally {
      await lab.lab('uplink', 'off')
    }
    expect(await probes.finding('node4', 'docker')).toMatchObject({ severity: 'fine' })
    expect((await lab.exec('node4', 'docker', 'version', '-f', '{{.Server.Version}}')).trim()).toMatch(
      /^\d+\./,
    )
  })

  it('turn off live-restore without changing other settings', async () => {
    const settings = (await lab.exec('node2', 'cat', '/etc/docker/daemon.json')).trim()
    const changed = settings.replace('{', '{ "live-restore": true,')
    await lab.exec('node2', 'sh', '-c', `echo '${changed}' > /etc/docker/daemon.json; pkill -HUP -x dockerd`)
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

  it('correct a clock that runs ahead', async () => {
    await write('node3', '/usr/local/bin/date', fakeDate)
    await lab.exec('node3', 'sh', '-c', 'echo 95 > /run/ahead')
    const found = await openProbes().finding('node3', 'clock')
    expect(found).toMatchObject({ severity: 'blocking', text: expect.stringMatching(/9[4-6] s.*ahead/) })
    const checks = await Promise.all(['node1', 'node2', 'node3'].map((node) => probes.check(node)))
    const across = compareMachines(checks, { targetSwarmId: null })
    expect(across.get('node3')?.find(({ about }) => about === 'clock')?.severity).toBe('blocking')
    expect(across.get('node1')?.find(({ about }) => about === 'clock')?.severity).toBe('fine')
    await probes.run(found.remedies.find(({ id }) => id === 'clock.set'))
    expect(await probes.finding('node3', 'clock')).toMatchObject({ severity: 'fine' })
    await lab.exec('node3', 'rm', '/usr/local/bin/date')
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
    await lab.exec('node5', 'service', 'docker', 'stop')
    const found = await openProbes().finding('node5', 'docker')
    expect(found).toMatchObject({ severity: 'blocking' })
    await probes.run(found.remedies[0])
    expect(await probes.finding('node5', 'docker')).toMatchObject({ severity: 'fine' })
  })

  it('identify an existing swarm, even on a worker or while Docker is down', async () => {
    await lab.exec('node3', 'docker', 'swarm', 'init', '--advertise-addr', lab.address('node3'))
    const token = (await lab.exec('node3', 'docker', 'swarm', 'join-token', '-q', 'worker')).trim()
    await lab.exec('node2', 'docker', 'swarm', 'join', '--token', token, `${lab.address('node3')}:2377`)
    const swarmId = (await lab.exec('node3', 'docker', 'info', '-f', '{{.Swarm.Cluster.ID}}')).trim()
    openProbes()
    const [manager, worker] = await Promise.all(['node3', 'node2'].map((node) => probes.check(node)))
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

    await lab.exec('node3', 'service', 'docker', 'stop')
    expect(await probes.finding('node3', 'swarm')).toMatchObject({ severity: 'blocking' })
    await lab.exec('node3', 'service', 'docker', 'start')
    await probes.run(found?.remedies[0])
    expect(await probes.finding('node2', 'swarm')).toMatchObject({ severity: 'fine' })
    await eventually(async () => {
      await probes.run((await probes.finding('node3', 'swarm')).remedies[0])
    }, TIMEOUT_MS)
    expect(await probes.finding('node3', 'swarm')).toMatchObject({ severity: 'fine' })
  })

  it('give a cloned server a new engine ID', async () => {
    await lab.exec('node1', 'service', 'docker', 'stop')
    const key = await lab.exec('node2', 'cat', '/etc/docker/key.json')
    await write('node1', '/etc/docker/key.json', key.endsWith('\n') ? key : `${key}\n`)
    await lab.exec('node1', 'service', 'docker', 'start')
    openProbes()
    await eventually(
      async () => expect((await probes.finding('node1', 'docker')).severity).toBe('fine'),
      TIMEOUT_MS,
    )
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
    await lab.lab('kill', 'node5')
    const { facts, findings } = await openProbes().inspect('node5')
    expect(facts).toBeNull()
    expect(findings).toMatchObject([{ about: 'ssh', severity: 'blocking' }])
  })
})
