import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { endpointAt, startSshServer } from '#testing/docker/sshServerFixture.ts'
import { openHost } from '../hosts/openHost.ts'

it.for([
  ['ec2-user', 'Log in as ec2-user.'],
  ['NONE', 'Log in as the user that was created with the server.'],
])('explains a cloud image that redirects root to %s', async ([user, advice], { signal }) => {
  const stdout = `Please login as the user "${user}" rather than the user "root".\n\n`
  const server = await startSshServer({
    login: (context) => context.accept(),
    command: () => ({ stdout, stderr: '', status: 142 }),
  })
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-ssh-'))
  const host = openHost(localDeps(folder))(endpointAt(server, { auth: { kind: 'password' } }), {
    hops: ['secret'],
  })
  onTestFinished(async () => {
    await host.close()
    await server.close()
    rmSync(folder, { recursive: true })
  })
  const error = { code: 'ssh.wrongUser', message: `This server does not allow root. ${advice}` }
  await expect(host.engine(signal)).rejects.toMatchObject(error)
  await expect(host.shell(signal).then((shell) => shell.run('true', { signal }))).rejects.toMatchObject(error)
})
