// Tests the refusal of SSH ports against real SSH servers.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'

let lab: FreshLab
const shell = (node: string, script: string) => lab.exec(node, 'sh', '-ec', script)

async function connect(node: string, user: 'root' | 'ops', port = 22): Promise<LabApp> {
  const app = await connectTestApp(
    () => ({ ...lab.ssh(node, user), port }),
    () => [],
  )
  onTestFinished(async () => void (await app.close()))
  return app
}

const publish = (published: number, mode: 'ingress' | 'host' = 'ingress'): ActionInput => ({
  kind: 'service.edit',
  service: 'git',
  changes: [{ field: 'ports', to: [{ published, target: 80, protocol: 'tcp', mode }] }],
})

async function listRefused(app: LabApp): Promise<number[]> {
  const refused = []
  for (const port of [22, 80, 2200, 2222, 50_022])
    if ((await app.preview(publish(port))).outageRisks !== undefined) refused.push(port)
  return refused
}

describe.skipIf(!canStartLab)('SSH ports in the lab', () => {
  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, system: 'server', more: { node2: 'sid' } })
    for (const node of ['node1', 'node2'])
      await shell(
        node,
        `docker swarm init --advertise-addr ${lab.address(node)}
        docker service create -d --name git --stop-grace-period 1s registry.lab:5000/web:1.0`,
      )
  }, 300_000)
  afterAll(() => lab.down())

  it('refuses the port of the session and of a second sshd', async () => {
    const app = await connect('node2', 'root')
    expect(await listRefused(app)).toEqual([22, 2222])
    await expect(app.run(publish(22))).rejects.toMatchObject({ code: 'engine.conflict' })
  })

  it('allows host mode, in which the task fails and SSH keeps working', async () => {
    await (await connect('node1', 'ops')).run(publish(22, 'host'))
    await eventually(async () =>
      expect(await shell('node1', 'docker service ps --no-trunc git')).toContain('address already in use'),
    )
    expect(await listRefused(await connect('node1', 'ops'))).toEqual([22])
    await shell('node1', 'docker service update -d --publish-rm published=22,target=80,mode=host git')
  })

  it('follows sshd to another port without root, also behind NAT and with ssh.socket', async () => {
    const before = await connect('node1', 'ops')
    expect(await listRefused(before)).toEqual([22])
    await shell(
      'node1',
      `echo 'Port 2200' >/etc/ssh/sshd_config.d/port.conf; systemctl restart ssh; ufw allow 2200/tcp
      iptables -t nat -I PREROUTING -p tcp --dport 50022 -j REDIRECT --to-ports 2200`,
    )
    expect(await listRefused(before)).toEqual([2200])
    const behindNat = await connect('node1', 'ops', 50_022)
    expect(await listRefused(behindNat)).toEqual([2200])

    await shell(
      'node1',
      String.raw`mkdir -p /etc/systemd/system/ssh.socket.d
      printf '[Socket]\nListenStream=\nListenStream=2222\n' >/etc/systemd/system/ssh.socket.d/port.conf
      systemctl daemon-reload; systemctl stop ssh; systemctl start ssh.socket`,
    )
    expect(await listRefused(behindNat)).toEqual([2222])
    expect(JSON.stringify(await behindNat.preview(publish(22)))).not.toContain('SSH')
  })
})
