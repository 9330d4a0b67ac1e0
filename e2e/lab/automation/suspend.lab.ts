// Suspends a real Swarmdeck process through the time of its backup, as a laptop's sleep does.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { expect, it, onTestFinished, vi } from 'vitest'
import { canStartLab, freshLab } from '../freshLab.ts'

const TOKEN = 'a-token-for-the-suspend-test'
/** Longer than the minute in which rules wait after a wake. */
const NETWORK_DELAY_MS = 75_000

async function startSwarmdeck() {
  const home = mkdtempSync(join(tmpdir(), 'swarmdeck-suspend-'))
  const args = [
    '--data',
    join(home, 'data'),
    '--port',
    '0',
    '--token',
    TOKEN,
    '--key-file',
    join(home, 'key'),
  ]
  const child = spawn(
    process.execPath,
    [join(import.meta.dirname, '../../../src/main/headless.ts'), ...args],
    {
      env: { ...process.env, HOME: home },
      stdio: ['ignore', 'pipe', 'inherit'],
    },
  )
  const exited = once(child, 'exit')
  onTestFinished(async () => {
    child.kill('SIGKILL')
    await exited
    rmSync(home, { recursive: true, force: true })
  })
  let output = ''
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()))
  await vi.waitFor(() => expect(output).toContain('ready'), 120_000)
  const request = async (path: string, body?: unknown): Promise<unknown> => {
    const response = await fetch(`${/http:[^#]+/.exec(output)?.[0]}api/${path}`, {
      headers: { authorization: `Bearer ${TOKEN}` },
      ...(body !== undefined && { method: 'POST', body: JSON.stringify(body) }),
    })
    const result: unknown = await response.json()
    expect(response.ok, JSON.stringify(result)).toBe(true)
    return result
  }
  return { child, request }
}

it.skipIf(!canStartLab)(
  'a suspended Swarmdeck backs up after its network returns, without an alert',
  { timeout: 900_000 },
  async () => {
    const lab = await freshLab({ hosts: 2 })
    onTestFinished(() => lab.down(), 120_000)
    const sh = (node: string, script: string) => lab.exec(node, 'sh', '-ec', script)
    await sh(
      'node1',
      `docker swarm init --advertise-addr ${lab.address('node1')}
    docker service create --name web --mount source=data,target=/data registry.lab:5000/web:1.0
    echo precious >"$(docker volume inspect --format '{{.Mountpoint}}' data)/file"`,
    )
    await sh('node2', 'mkdir /srv/backups')
    const { child, request } = await startSwarmdeck()
    await request('connections', { name: 'lab', endpoint: lab.ssh('node1') })
    await request('backups/destinations', {
      name: 'nas',
      place: { kind: 'ssh', endpoint: lab.ssh('node2'), path: '/srv/backups' },
    })
    // This opens the SSH sessions to the node and the destination.
    await request('backups')
    const dueAt = new Date(Math.ceil((Date.now() + 25_000) / 60_000) * 60_000)
    await request('automation', {
      name: 'Nightly',
      schedule: `${dueAt.getUTCMinutes()} ${dueAt.getUTCHours()} * * *`,
      timeZone: 'UTC',
      actions: [{ kind: 'backup.create', sources: [], destination: 'nas' }],
    })

    child.kill('SIGSTOP')
    const block = 'INPUT -p tcp --dport 22 -j DROP'
    for (const node of ['node1', 'node2']) {
      // Like a router that has forgotten them, drop the packets of the old sessions for good.
      const ports = (await sh(node, 'ss -Htn state established sport = :22')).match(/\d+(?= *$)/gm) ?? []
      expect(ports).not.toEqual([])
      for (const port of ports)
        await sh(
          node,
          `iptables -I INPUT -p tcp --sport ${port} -j DROP; iptables -I OUTPUT -p tcp --dport ${port} -j DROP`,
        )
      await sh(node, `iptables -I ${block}`)
    }
    await delay(dueAt.getTime() + 5_000 - Date.now())
    child.kill('SIGCONT')
    await delay(NETWORK_DELAY_MS)

    const expectRuns = (...outcomes: string[]) =>
      vi.waitFor(
        async () =>
          expect(await request('automation/runs')).toMatchObject({
            data: outcomes.map((outcome) => ({ outcome })),
          }),
        { timeout: 180_000, interval: 1_000 },
      )
    await expectRuns()
    // The destination returns even later than the cluster, so the first attempt fails.
    await sh('node1', `iptables -D ${block}`)
    await expectRuns('failed')
    await sh('node2', `iptables -D ${block}`)
    await expectRuns('done', 'failed')

    expect((await sh('node2', 'ls /srv/backups/lab/data')).match(/\.tar\.zst/g)).toHaveLength(1)
    expect(await request('backups')).toMatchObject({ data: [{ name: 'data', state: 'backedUp' }] })
    expect(await request('alerts')).toMatchObject({ data: [] })
  },
)
