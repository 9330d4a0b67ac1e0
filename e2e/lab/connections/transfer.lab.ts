// Transfers data between servers with `ufw limit ssh`, as users who need sudo for the Docker CLI.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { openHost } from '#core/hosts/openHost.ts'
import { getSshPool } from '#core/ssh/sshPool.ts'
import { authorizeScript } from '#core/transfer/directLogin.ts'
import { createId, WAITING_LINE } from '#core/transfer/nodePipe.ts'
import {
  openTransfer,
  predictRoute,
  type PipeCommand,
  type Transfer,
  type TransferEnds,
} from '#core/transfer/transfer.ts'

const { signal } = new AbortController()
const NODES = ['node1', 'node2']
const DATA_BYTES = 40 * 2 ** 20
const inHelper = (script: string): PipeCommand => ({ container: 'helper', command: ['sh', '-c', script] })
const endless = [
  inHelper('while head -c 2000000 /dev/zero; do sleep 0.1; done'),
  inHelper('exec cat >/dev/null'),
] as const

describe.skipIf(!canStartLab)('a transfer between servers', { timeout: 180_000 }, () => {
  let lab: FreshLab
  let checksum: string
  let cleanState: string[]
  const sh = (node: string, script: string): Promise<string> => lab.exec(node, 'sh', '-ec', script)
  const configureSshd = (line = ''): Promise<string> =>
    sh(
      'node1',
      `echo '${line}' >/etc/ssh/sshd_config.d/test.conf; systemctl reset-failed ssh; systemctl restart ssh`,
    )
  const readState = (): Promise<string[]> =>
    Promise.all(
      NODES.map((node) =>
        sh(
          node,
          `find /home/*/.ssh -type f -printf '%p %u %m ' -exec md5sum {} ';'; find /tmp -name 'swarmdeck-*'
          pgrep -af 'swarmdeck-transfe[r]|docker exe[c]' || true`,
        ),
      ),
    )
  const expectNothingLeft = () =>
    eventually(async () => expect(await readState()).toEqual(cleanState), 30_000)
  const readLinkBytes = async (): Promise<number> =>
    (await lab.lab('link', 'bytes')).split(' ').reduce((sum, each) => sum + Number(each), 0)

  beforeAll(async () => {
    lab = await freshLab({ hosts: 2, system: 'server' })
    const setUp = `ufw limit 22/tcp; ln -sf /usr/share/zoneinfo/America/Phoenix /etc/localtime
      docker run -d --name helper --network none --entrypoint sleep registry.lab:5000/web:1.0 3600`
    await Promise.all(NODES.map((node) => sh(node, setUp)))
    // ops reaches Docker's socket, but its CLI works only through sudo, with a password.
    await sh(
      'node2',
      `mkdir -p /home/ops/.docker; echo '{"currentContext":"missing"}' >/home/ops/.docker/config.json`,
    )
    const create = `{ head -c ${DATA_BYTES / 10} /dev/urandom; head -c ${DATA_BYTES * 0.9} /dev/zero; } >/file; md5sum </file`
    checksum = await lab.exec('node1', 'docker', 'exec', 'helper', 'sh', '-c', create)
    cleanState = await readState()
    await lab.lab('link', 'on')
  }, 400_000)
  afterEach(() => Promise.all(NODES.map((node) => sh(node, 'echo / >/proc/net/xt_recent/DEFAULT'))))
  afterAll(() => lab.down())

  function connect(): TransferEnds {
    const deps = localDeps(mkdtempSync(join(tmpdir(), 'swarmdeck-ends-')))
    const source = openHost(deps)(lab.ssh('node1', 'admin'), { hops: [] })
    const target = openHost(deps)(lab.ssh('node2', 'ops'), { hops: [], sudo: 'swarm' })
    const disconnect = async (): Promise<void> => {
      await Promise.all([source.close(), target.close()])
      getSshPool(deps).close()
      rmSync(deps.homeDir, { recursive: true, force: true })
    }
    onTestFinished(disconnect)
    const toNode = (id: string) => ({ id, hostname: id, address: lab.address(id) })
    const nodeHost = async (id: string) => (id === 'node1' ? source : target)
    return { source: toNode('node1'), target: toNode('node2'), nodeHost }
  }

  async function expectCopy(transfer: Transfer): Promise<void> {
    let output = ''
    const onOutput = (text: string): void => void (output += text)
    const result = await transfer.pipe(inHelper('cat /file'), inHelper('md5sum'), { signal, onOutput })
    const exit = { code: 0, stderr: '' }
    expect({ ...result, output }).toEqual({ source: exit, target: exit, bytes: DATA_BYTES, output: checksum })
  }

  it('runs many pipes over one login, and keeps the data off the link', async () => {
    const ends = connect()
    expect(await predictRoute(ends, signal)).toEqual({ kind: 'direct' })
    await sh(
      'node1',
      `echo 'case $SSH_CLIENT in ${lab.address('node2')}*) printf Welcome; esac' >/home/admin/.bashrc`,
    )
    const before = await readLinkBytes()
    const transfer = await openTransfer(ends, signal)
    expect(transfer.route).toEqual({ kind: 'direct' })
    expect((await readState())[0]).toBe(cleanState[0])
    expect(await sh('node2', 'find /tmp -path "*swarmdeck-*" ! -type s')).toBe('')
    await expectCopy(transfer)
    expect((await readLinkBytes()) - before).toBeLessThan(DATA_BYTES * 0.02)
    for (let code = 0; code < 7; code += 1)
      expect(await transfer.pipe(inHelper(`echo; exit ${code}`), inHelper('cat'), { signal })).toMatchObject({
        source: { code },
        bytes: 1,
      })
    const failed = await transfer.pipe(endless[0], { ...endless[1], container: 'missing' }, { signal })
    expect(failed).toMatchObject({ source: { code: null }, target: { code: 1 } })
    await transfer.close()
    await expectNothingLeft()
  })

  it('stops both ends on cancel, and fails if the login breaks, but can continue', async () => {
    const transfer = await openTransfer(connect(), signal)
    const stop = new AbortController()
    const onBytes = (): void => stop.abort(new Error('Cancelled.'))
    await expect(transfer.pipe(...endless, { signal: stop.signal, onBytes })).rejects.toThrow('Cancelled.')
    let killed: Promise<string> | undefined
    const breakLogin = (): void =>
      void (killed ??= sh(
        'node1',
        `kill $(ss -Htnp dst ${lab.address('node2')} | grep -o 'pid=[0-9]*' | cut -c5-) || true`,
      ))
    await expect(transfer.pipe(...endless, { signal, onBytes: breakLogin })).rejects.toMatchObject({
      code: 'link.lost',
    })
    await killed
    await expectCopy(transfer)
    expect(transfer.route).toEqual({ kind: 'direct' })
    await transfer.close()
    await expectNothingLeft()
  })

  it('fails within a minute if the source stops responding', async () => {
    const transfer = await openTransfer(connect(), signal)
    let cut: Promise<string> | undefined
    const options = {
      signal: AbortSignal.timeout(60_000),
      onBytes: () => void (cut ??= lab.lab('cut', 'node1')),
    }
    const error = await transfer.pipe(...endless, options).catch((cause: unknown) => cause)
    await lab.lab('heal', 'node1')
    expect(error).toMatchObject({ code: 'link.lost' })
    await transfer.close()
    await eventually(async () => expect((await readState())[1]).toBe(cleanState[1]))
  })

  it('relays compressed data if the port is blocked', async () => {
    const rule = `INPUT -s ${lab.address('node2')} -p tcp --dport 22 -j DROP`
    await sh('node1', `iptables -I ${rule}`)
    onTestFinished(async () => void (await sh('node1', `iptables -D ${rule}`)))
    const ends = connect()
    const transfer = await openTransfer(ends, signal)
    expect(transfer.route).toEqual({ kind: 'relay', reason: 'node2 cannot reach the SSH port of node1' })
    expect(await predictRoute(ends, signal)).toEqual(transfer.route)
    const before = await readLinkBytes()
    await expectCopy(transfer)
    expect((await readLinkBytes()) - before).toBeLessThan(DATA_BYTES * 0.3)
    expect((await readState())[1]).toBe(cleanState[1])
  })

  it('tries a refused key only once', async () => {
    await sh('node1', 'cp /home/admin/.ssh/authorized_keys /etc/ssh/keys; chmod 644 /etc/ssh/keys')
    await configureSshd('AuthorizedKeysFile /etc/ssh/keys')
    onTestFinished(async () => void (await configureSshd()))
    const ends = connect()
    for (let count = 0; count < 2; count += 1)
      expect((await openTransfer(ends, signal)).route).toEqual({
        kind: 'relay',
        reason: 'node1 refused the temporary SSH key',
      })
    expect(
      await sh('node1', `journalctl -u ssh | grep -c 'authenticating user admin ${lab.address('node2')}'`),
    ).toBe('1\n')
  })

  it('does not log in to a server with another host key', async () => {
    const ends = connect()
    const source = { ...ends.source, address: lab.address('node2') }
    const transfer = await openTransfer({ ...ends, source }, signal)
    await expectCopy(transfer)
    expect(transfer.route).toEqual({ kind: 'direct' })
    expect(await sh('node2', `journalctl -u ssh | grep -c 'user admin' || true`)).toBe('0\n')
    await transfer.close()
  })

  it('has a key that can only wait for a pipe, and that expires', async () => {
    const key = await sh(
      'node2',
      `ssh-keygen -q -t ed25519 -N '' -f /root/test; cut -d ' ' -f 2 /root/test.pub`,
    )
    const shell = await (await connect().nodeHost('node1', signal)).shell(signal)
    // The script ends without its cleanup, as after a power loss.
    await shell.run(authorizeScript(createId(), 30).replace('trap clean_up EXIT', ''), { signal, input: key })
    const ssh = (args: string): Promise<string> =>
      sh(
        'node2',
        `ssh -n -i /root/test -o BatchMode=yes -o StrictHostKeyChecking=no -l admin ${lab.address('node1')} ${args} 2>&1 | head -n 6`,
      )
    const output = await ssh('-tt id')
    expect(output).toContain('PTY allocation request failed')
    expect(await ssh('id')).toMatch(new RegExp(`\n(${WAITING_LINE}\n)+$`))
    expect(await ssh('-W 127.0.0.1:22')).toContain('administratively prohibited')
    await sh(
      'node1',
      `until=$(sed -n 's/^restrict.*-//p' /home/admin/.ssh/authorized_keys); while [ $(date +%s) -le $until ]; do sleep 1; done
      echo / >/proc/net/xt_recent/DEFAULT`,
    )
    expect(await ssh('id')).toContain('Permission denied')
    await (await openTransfer(connect(), signal)).close()
    expect(await sh('node1', 'grep -c restrict /home/admin/.ssh/authorized_keys || true')).toBe('0\n')
  })
})
