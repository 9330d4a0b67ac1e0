// Tests one scenario for each SSH dialog. Authentication methods and their errors are tested in src/main/core.
import { readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  expect,
  hostKey,
  keygenLine,
  addKnownHost,
  trustHosts,
  startAgent,
  test,
} from '../../fixtures/connect.ts'
import { AddressDialog } from '../../pages/addressDialog.ts'
import { HostKeyDialog } from '../../pages/hostKeyDialog.ts'

test(
  "verifies the jump host's key first, and then the manager's key",
  { tag: '@lab' },
  async ({ show, lab, swarmdeck }) => {
    const { page, welcome, connection } = await show()
    const dialog = await welcome.addByAddress()
    await dialog.ssh({
      host: lab.address('node1'),
      user: 'root',
      keyPath: lab.key(),
      jump: [{ host: lab.address('node2'), user: 'ops', login: 'password', secret: 'swarm' }],
    })
    await dialog.test()
    const keyDialog = new HostKeyDialog(page)
    await expect(keyDialog.root).toContainText(lab.address('node2'))
    await expect(keyDialog.trust).toBeDisabled()
    await keyDialog.compared.check()
    await keyDialog.trust.click()

    await expect(keyDialog.root).toContainText(lab.address('node1'))
    await expect(keyDialog.trust).toBeDisabled()
    await keyDialog.paste(keygenLine(lab, 'node1'))
    await keyDialog.rememberForUser()
    await keyDialog.accept()
    await expect(dialog.successMessage).toContainText('node1')
    await dialog.add()
    await connection.expectConnected()
    expect(readFileSync(join(swarmdeck.data, 'known_hosts'), 'utf8')).toContain(hostKey(lab, 'node2'))
    const userFile = readFileSync(join(swarmdeck.home, '.ssh', 'known_hosts'), 'utf8')
    expect(userFile).toContain(hostKey(lab, 'node1'))
    expect(userFile).not.toContain(hostKey(lab, 'node2'))
  },
)

test(
  'adds a host from ~/.ssh/config, and blocks its changed key until known_hosts is fixed',
  { tag: '@lab' },
  async ({ show, lab, swarmdeck }) => {
    const folder = join(swarmdeck.home, '.ssh')
    const address = lab.address('node1')
    writeFileSync(
      join(folder, 'config'),
      `Host prod\n  HostName ${address}\n  User root\n  IdentityFile ${lab.key()}\n`,
    )
    addKnownHost(swarmdeck, `${address} ${hostKey(lab, 'node2')}`)
    const { welcome, connection } = await show()
    await expect(welcome.found('prod')).toContainText(`root@${address}`)
    await welcome.addFound('prod')
    await connection.expectError('ssh.hostKeyChanged')
    await expect(connection.notice).toContainText('known_hosts:1')
    await expect(connection.notice.getByRole('button')).toHaveText(['', '', 'Try again', 'Copy details'])
    await expect(connection.notice).toContainText(
      `ssh-keygen -R ${address} -f ${join(folder, 'known_hosts')}`,
    )

    writeFileSync(join(folder, 'known_hosts'), `${address} ${hostKey(lab, 'node1')}\n`)
    await connection.notice.getByRole('button', { name: 'Try again' }).click()
    await connection.expectConnected()
  },
)

test(
  'recovers from wrong credentials, and writes no secret to disk',
  { tag: ['@lab', '@browser'] },
  async ({ show, lab, docker, swarmdeck }) => {
    trustHosts(swarmdeck, lab, 'node1')
    const { page, welcome, connection } = await show()
    const login = { name: 'prod', host: lab.address('node1'), user: 'ops' }
    const dialog = await welcome.addByAddress()
    await dialog.ssh({ ...login, login: 'password', secret: 'wrong-password' })
    await dialog.add()
    await connection.expectError('ssh.authFailed')

    await connection.notice.getByRole('button', { name: 'Edit connection…' }).click()
    const edit = new AddressDialog(page.getByRole('dialog'))
    await expect(edit.field('Password')).toHaveValue('')
    await edit.ssh({ ...login, keyPath: lab.key('locked'), secret: 'wrong-passphrase' })
    await edit.save()
    await connection.expectError('ssh.passphraseNeeded')
    await connection.enterSecret('passphrase', 'open sesame')
    await connection.expectConnected()

    const secrets = [
      'wrong-password',
      'wrong-passphrase',
      'open sesame',
      await page.evaluate(() => localStorage.getItem('swarmdeck.token') ?? ''),
      await docker('node1', 'swarm', 'join-token', '-q', 'manager'),
      await docker('node1', 'swarm', 'join-token', '-q', 'worker'),
      ...readFileSync(lab.key('locked'), 'utf8').split('\n').slice(1, -3),
    ]
    await swarmdeck.restart()
    const files = [swarmdeck.data, swarmdeck.home]
      .flatMap((folder) => readdirSync(folder, { recursive: true, withFileTypes: true }))
      .filter((entry) => entry.isFile())
    expect(files.map(({ name }) => name)).toContain('swarmdeck.log')
    for (const { parentPath, name } of files) {
      const content = readFileSync(join(parentPath, name))
      expect(
        secrets.filter((secret) => content.includes(secret)),
        name,
      ).toEqual([])
    }

    // There is no system keychain to store the passphrase, so it must be entered again after the restart.
    await show()
    await welcome.openCluster('prod')
    await connection.enterSecret('passphrase', 'open sesame')
    await connection.expectConnected()
  },
)

test.describe('with an SSH agent', () => {
  test.use({
    hostEnv: async ({ desktopSession, folders, lab }, provide) => {
      trustHosts(folders, lab, 'node1')
      const agent = await startAgent(desktopSession, folders.home, lab.key())
      await provide({ SSH_AUTH_SOCK: agent.socket })
      agent.stop()
    },
  })

  test(
    'asks for a one-time code once, and reuses the session for a terminal',
    { tag: '@lab' },
    async ({ show, lab }) => {
      const address = lab.address('node1')
      await lab.exec('node1', 'sh', '-c', codeServer, 'sh', `${address}:2200`)
      try {
        const { page, welcome, connection } = await show()
        const dialog = await welcome.addByAddress()
        await dialog.field('Host').fill(`root@${address}:2200`)
        await dialog.field('Host').press('Tab')
        await expect(dialog.field('Port')).toHaveValue('2200')
        await expect(dialog.field('Login')).toHaveValue('root')
        await dialog.add()
        const prompt = page.getByRole('dialog', { name: /^Log in to / })
        await prompt.getByLabel('Password:').fill('424242')
        await prompt.getByRole('button', { name: 'Answer' }).click()
        await connection.expectConnected()
        await page.getByRole('main').getByRole('link', { name: 'node1', exact: true }).first().click()
        await page.getByRole('button', { name: 'Terminal', exact: true }).click()
        const terminal = page.getByRole('group', { name: 'Terminal node1' })
        await expect(terminal).toContainText(/[#$] /)
        await page.keyboard.type('hostname; echo in-$((40+2))\n')
        await expect(terminal).toContainText('in-42')
        await expect(prompt).toBeHidden()
        expect(await lab.exec('node1', 'cat', '/run/codes')).toBe('asked\n')
      } finally {
        await lab.exec('node1', 'sh', '-c', 'kill "$(cat /run/sshd-code.pid)"; rm -f /run/codes')
      }
    },
  )
})

/**
 * Starts an sshd at address `$1` that requires an SSH key and then the verification code 424242. Each prompt
 * is logged to /run/codes.
 */
const codeServer = `set -e
ln -sf /usr/sbin/sshd /usr/sbin/sshd-code
printf '%s\\n' '#!/bin/sh' 'echo asked >>/run/codes' '[ "$(tr -d "\\000")" = 424242 ]' >/usr/local/bin/check-code
chmod +x /usr/local/bin/check-code
printf '%s\\n' 'auth required pam_exec.so expose_authtok quiet /usr/local/bin/check-code' 'auth required pam_permit.so' \
  'account required pam_permit.so' 'session required pam_permit.so' >/etc/pam.d/sshd-code
/usr/sbin/sshd-code -f /dev/null -o PAMServiceName=sshd-code -o ListenAddress="$1" -o HostKey=/etc/ssh/ssh_host_ed25519_key -o PermitRootLogin=yes \
  -o UsePAM=yes -o KbdInteractiveAuthentication=yes -o AuthenticationMethods=publickey,keyboard-interactive \
  -o PidFile=/run/sshd-code.pid`
