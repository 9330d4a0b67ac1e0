// Connects as a sudo user to a server with `ufw limit`, slow logins and restrictive sshd settings.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { Endpoint } from '#shared/model/connection.ts'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { openHost } from '#core/hosts/openHost.ts'
import { openTcp } from '#core/ssh/tcp.ts'
import { EngineConnection } from '#core/docker/connection/connection.ts'
import { getSshPool } from '#core/ssh/sshPool.ts'

const signal = new AbortController().signal

describe.skipIf(!canStartLab)('a hardened server', { timeout: 240_000 }, () => {
  let lab: FreshLab
  const sh = (script: string): Promise<string> => lab.exec('node1', 'sh', '-ec', script)
  const countPackets = async (chain: string): Promise<number> =>
    Number(await sh(`iptables -nvxL ${chain} | awk '/REJECT|ACCEPT/ { print $1 }'`))
  const configureSshd = (...lines: string[]): Promise<string> =>
    sh(
      `{ echo '${lines.join('\n')}'; cat /root/sshd_config; } >/etc/ssh/sshd_config; systemctl reset-failed ssh; systemctl restart ssh`,
    )

  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, system: 'server' })
    await sh('ufw limit 22/tcp; cp /etc/ssh/sshd_config /root/')
  }, 240_000)
  afterEach(async () => {
    await configureSshd()
    await sh('sed -i /sleep/d /etc/pam.d/sshd; echo / >/proc/net/xt_recent/DEFAULT; iptables -Z')
  })
  afterAll(() => lab.down())

  function connect(endpoint: Endpoint = lab.ssh('node1', 'admin'), ...hops: string[]) {
    const deps = localDeps(mkdtempSync(join(tmpdir(), 'swarmdeck-hardened-')))
    const link = new EngineConnection({ endpoint, secrets: { hops }, deps })
    const host = openHost(deps)(endpoint, { hops })
    onTestFinished(async () => {
      await Promise.all([link.close(), host.close()])
      getSshPool(deps).close()
      rmSync(deps.homeDir, { recursive: true })
    })
    const run = async (script: string): Promise<string> =>
      (await host.shell(signal)).runOrThrow(script, { signal, asRoot: true })
    const waitFor = (state: object) => eventually(() => expect(link.state).toMatchObject(state))
    return { link, host, run, waitFor }
  }

  it('keeps one connection while Docker is stopped or frozen', async () => {
    const { link, run, waitFor } = connect()
    await link.ready(signal)
    await run('systemctl stop docker.socket docker')
    await waitFor({ state: 'reconnecting', attempt: 4, error: { code: 'docker.notRunning' } })
    await run('systemctl start docker')
    await waitFor({ state: 'connected' })
    await run('systemctl kill --kill-whom=main -s STOP docker')
    await waitFor({ state: 'reconnecting' })
    await run('systemctl kill --kill-whom=main -s CONT docker')
    await waitFor({ state: 'connected' })
    expect(await countPackets('ufw-user-limit-accept')).toBe(1)
  })

  it('reconnects without a rejection after a reboot in which sshd starts late', async () => {
    const { link, run, waitFor } = connect()
    await link.ready(signal)
    const folder = '/etc/systemd/system/ssh.service.d'
    await sh(
      `mkdir -p ${folder}; printf '[Service]\\nExecStartPre=sleep 6\\n' >${folder}/late.conf; touch /run/old`,
    )
    await sh('reboot').catch(() => {})
    await eventually(async () => void (await run('[ ! -e /run/old ]')))
    await waitFor({ state: 'connected' })
    await sh(`rm ${folder}/late.conf; systemctl daemon-reload`)
    expect(await countPackets('ufw-user-limit')).toBe(0)
  })

  it('pauses until a block has expired', async () => {
    for (let count = 0; count < 5; count += 1)
      (await openTcp(lab.address('node1'), 22, { signal, tcpTimeoutMs: 6000 }, 'linux')).destroy()
    const { link, waitFor } = connect()
    link.connect()
    await waitFor({ error: { message: expect.stringContaining('rate limit') } })
    await waitFor({ state: 'connected' })
  })

  it('waits for a slow login', async () => {
    await sh('echo session required pam_exec.so type=open_session /bin/sleep 11 >>/etc/pam.d/sshd')
    const { link, run, waitFor } = connect()
    await Promise.all([
      link.ready(signal),
      run(':'),
      waitFor({ waiting: expect.stringContaining('slow login') }),
    ])
  })

  it('runs streams, requests and scripts with MaxSessions 2 and no forwarding', async () => {
    await configureSshd('MaxSessions 2', 'DisableForwarding yes')
    const { link, host, run } = connect()
    const { docker } = await link.ready(signal)
    const events = await docker.getEvents()
    events.on('error', () => {})
    const node = await host.engine(signal)
    await Promise.all(Array.from({ length: 8 }, () => [docker.ping(), node.docker.ping(), run(':')]).flat())
    expect(link.engine().docker).toBe(docker)
    expect(await countPackets('ufw-user-limit')).toBe(0)
  })

  it('logs in with a password over a post-quantum key exchange, and fails sudo -n only once', async () => {
    await configureSshd('KexAlgorithms sntrup761x25519-sha512@openssh.com', 'PasswordAuthentication yes')
    const { link, run } = connect({ ...lab.ssh('node1', 'ops'), auth: { kind: 'password' } }, 'swarm')
    await link.ready(signal)
    await run(':')
    expect(await run('journalctl --sync; journalctl -t sudo | grep -c "a password is required"')).toBe('1\n')
  })
})
