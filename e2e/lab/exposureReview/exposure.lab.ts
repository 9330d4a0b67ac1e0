// Tests the security checks of nodes and the installation of SSH keys on real hosts.
import { execFileSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { connectTestApp, formatOperation, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { addressOfNode, hasLab, hostKeyOfNode, labScript, sshTo } from '#testing/lab/labMachines.ts'

const shellOn = (node: number, script: string): string => labScript('exec', `node${node}`, 'sh', '-c', script)
const check = ({ app, connectionId, context }: LabApp) =>
  app.handlers.exposure.check({ connectionId }, context)

function restoreAfterTest(node: number, file: string): void {
  shellOn(node, `cp -p ${file} ${file}.saved`)
  onTestFinished(() => void shellOn(node, `mv ${file}.saved ${file}`))
}

describe.skipIf(!hasLab)('exposure in the lab', () => {
  it('reports the findings of each node, and lists a node without a connection as unchecked', async () => {
    const lab = await labApp([1, 2])
    onTestFinished(async () => void (await lab.close()))
    restoreAfterTest(2, '/etc/ssh/sshd_config')
    restoreAfterTest(2, '/etc/docker/daemon.json')
    shellOn(2, "sed -i '1i PasswordAuthentication no' /etc/ssh/sshd_config")
    shellOn(2, `echo '{"hosts": ["tcp://${addressOfNode(2)}:2375"]}' >/etc/docker/daemon.json`)

    expect(await check(lab)).toMatchObject({
      findings: [
        { kind: 'dockerTcp', nodes: [{ name: 'node2' }] },
        { kind: 'swarmPorts', nodes: [{ name: 'node1' }, { name: 'node2' }] },
        { kind: 'sshPasswords', nodes: [{ name: 'node1' }], action: null },
      ],
      unchecked: [{ name: 'node3' }],
    })
  })

  it('installs a key once, keeps other login methods working, and fails if the key does not work', async () => {
    const lab = await connectTestApp(
      () => sshTo(1, { user: 'ops', auth: { kind: 'password', password: 'swarm' } }),
      () => [1, 2, 3].map((node) => ({ host: addressOfNode(node), port: 22, key: hostKeyOfNode(node) })),
    )
    onTestFinished(async () => void (await lab.close()))
    const { findings, unchecked } = await check(lab)
    expect(findings.find(({ kind }) => kind === 'sshPasswords')?.action?.label).toBe('Install SSH key…')
    expect(unchecked.filter(({ reason }) => reason.startsWith('Without root access'))).toHaveLength(3)

    const passphrase = 'correct horse'
    mkdirSync(join(lab.app.home, '.ssh'), { recursive: true })
    execFileSync('ssh-keygen', [
      '-qt',
      'ed25519',
      '-a',
      '1',
      '-N',
      passphrase,
      '-f',
      join(lab.app.home, '.ssh/new'),
    ])
    const file = '/home/ops/.ssh/authorized_keys'
    for (const node of [1, 2, 3]) restoreAfterTest(node, file)
    const before = shellOn(1, `truncate -s -1 ${file}; cat ${file}`)
    shellOn(2, `rm ${file}`)
    // sshd ignores a world-writable authorized_keys file, so logging in with the key fails on node3.
    shellOn(3, `chmod 666 ${file}`)
    const action = {
      kind: 'cluster.installSshKey' as const,
      nodes: ['node1', 'node2', 'node3'],
      keyFile: '~/.ssh/new',
    }

    expect(await lab.runToEnd(action)).toMatchObject({ state: 'failed' })
    await expect(lab.run({ ...action, passphrase: 'wrong' })).rejects.toThrow('incorrect')
    expect(shellOn(1, `cat ${file}`)).toBe(before)

    const partial = await lab.runToEnd({ ...action, passphrase })
    expect(partial, formatOperation(partial)).toMatchObject({
      state: 'failed',
      steps: [{ state: 'done' }, { state: 'done' }, { state: 'failed' }],
    })
    expect(await lab.runToEnd({ ...action, passphrase })).toMatchObject({ state: 'failed' })
    shellOn(3, `chmod 600 ${file}`)
    expect(await lab.runToEnd({ ...action, passphrase })).toMatchObject({ state: 'converged' })

    expect(shellOn(1, `cat ${file}`)).toContain(`${before}\nssh-ed25519 `)
    for (const node of [1, 2, 3]) expect(shellOn(node, `grep -c added-by-swarmdeck ${file}`).trim()).toBe('1')
    expect(lab.hasRecorded(passphrase)).toBe(false)
    const links = await lab.app.handlers.nodes.testLink({ connectionId: lab.connectionId }, lab.context)
    expect(links.map(({ state }) => state.state)).toEqual(['ready', 'ready', 'ready'])
  })
})
