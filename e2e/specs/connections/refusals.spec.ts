// Connections that fail or break, through REST: each trouble has its own code within ten seconds, nothing secret gets into a
// file, and what comes back is taken up again by itself. How logins are refused: src/main/core/docker/link.lab.ts.
import { execFileSync } from 'node:child_process'
import { copyFileSync, existsSync, readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Lab, NodeName } from '../../fixtures/lab.ts'
import type { Rest, RestAnswer } from '../../fixtures/rest.ts'
import { expect, test } from '../../fixtures/swarmdeck.ts'

const web = 'registry.lab:5000/web:1.0'

/** Saves a connection and asks something of it; the first refusal, which must come within ten seconds. */
async function refusalOf(rest: Rest, endpoint: object): Promise<RestAnswer> {
  const start = Date.now()
  const added = await rest.post('/api/connections', { name: 'trouble', endpoint })
  const answer = added.success ? await rest.get('/api/swarm/services') : added
  expect(Date.now() - start, 'milliseconds until the refusal').toBeLessThan(10_000)
  expect(answer.success).toBe(false)
  return answer
}

test.describe('a connection that cannot be', { tag: '@browser' }, () => {
  test('with a key that the server does not know', async ({ rest, lab }) => {
    expect((await refusalOf(rest, lab.ssh({ user: 'guest' }))).code).toBe('ssh.authFailed')
  })

  test('with a key file that is not there', async ({ rest, lab }) => {
    const auth = { kind: 'key', path: '/nowhere/id_ed25519' } as const
    expect((await refusalOf(rest, lab.ssh({ auth }))).code).toBe('ssh.keyUnreadable')
  })

  test('through a jump host that refuses to forward', async ({ rest, lab }) => {
    const { host, user, auth, hostKey } = lab.ssh()
    const jump = [{ host, port: 2222, user, auth, hostKey }]
    expect((await refusalOf(rest, lab.ssh({ node: 'node2', jump }))).code).toBe('ssh.jumpFailed')
  })

  test('to an engine in no swarm, stopped, or not there at all', { tag: '@core' }, async ({ rest, lab }) => {
    await lab.add('node4')
    const endpoint = lab.ssh({ node: 'node4' })
    const forget = async () =>
      void (await rest.delete(`/api/connections/${(await rest.get('/api/connections')).data[0].id}`))
    expect((await refusalOf(rest, endpoint)).code).toBe('swarm.none')
    await forget()

    await lab.exec('node4', 'service', 'docker', 'stop')
    try {
      expect((await refusalOf(rest, endpoint)).code).toBe('docker.notRunning')
      await forget()

      await hideDocker(lab, 'node4')
      expect((await refusalOf(rest, endpoint)).code).toBe('docker.notFound')
    } finally {
      await showDocker(lab, 'node4')
    }
  })

  test('over TLS with files that cannot be read, or to a port that speaks none', async ({
    rest,
    lab,
    folders,
  }) => {
    const [ca, cert, key] = ['ca.pem', 'cert.pem', 'key.pem'].map((each) => join(folders.home, each))
    const endpoint = { kind: 'tls', host: lab.address('node1'), port: 22, ca, cert, key }
    expect((await refusalOf(rest, endpoint)).code).toBe('tls.fileUnreadable')
    await rest.delete(`/api/connections/${(await rest.get('/api/connections')).data[0].id}`)

    const args = ['req', '-x509', '-newkey', 'ed25519', '-nodes', '-subj', '/CN=test', '-days', '1']
    execFileSync('openssl', [...args, '-keyout', key ?? '', '-out', cert ?? ''], { stdio: 'ignore' })
    copyFileSync(cert ?? '', ca ?? '')
    expect(await refusalOf(rest, endpoint)).toMatchObject({ code: 'tls.mismatch' })
  })
})

test.describe('a bad day', { tag: '@browser' }, () => {
  test(
    'a manager that dies is told, refused writes, and taken up again by itself',
    { tag: '@core' },
    async ({ rest, lab, docker, manager }) => {
      test.setTimeout(240_000)
      await docker.run('bad-web', web)
      await expect
        .poll(async () => (await rest.get('/api/swarm/services')).data)
        .toMatchObject([{ name: 'bad-web' }])
      await lab.kill('node1')
      try {
        const start = Date.now()
        const write = await rest.post('/api/swarm/services/bad-web/scale', { replicas: 5 })
        expect(Date.now() - start).toBeLessThan(10_000)
        expect(write.success).toBe(false)
        expect(write.code).toMatch(/^(link\.lost|connection\.notConnected|ssh\.unreachable|timeout)$/)
        const read = await rest.get(`/api/swarm/services?connection=${manager}`)
        expect(read.success, 'what is not live is not passed off as live').toBe(false)
      } finally {
        await lab.start('node1')
      }
      await expect
        .poll(async () => (await rest.get('/api/swarm/services')).data, { timeout: 90_000 })
        .toMatchObject([{ name: 'bad-web', mode: { replicas: 1 } }])
      expect((await rest.post('/api/swarm/services/bad-web/scale', { replicas: 2 })).success).toBe(true)
    },
  )

  test('a cable that is pulled and plugged again', async ({ rest, lab, manager }) => {
    test.setTimeout(240_000)
    expect((await rest.get(`/api/swarm/info?connection=${manager}`)).success).toBe(true)
    await lab.cut('node1')
    try {
      await expect
        .poll(async () => (await rest.get('/api/swarm/info')).success, { timeout: 90_000 })
        .toBe(false)
    } finally {
      await lab.heal('node1')
    }
    await expect.poll(async () => (await rest.get('/api/swarm/info')).success, { timeout: 90_000 }).toBe(true)
    await remindWorkersOfLogs(lab)
  })

  test(
    'a node that goes down is in the health, and its tasks move',
    { tag: '@core' },
    async ({ rest, lab, docker, manager }) => {
      test.setTimeout(360_000)
      await docker.run('bad-spread', web, '--replicas', '3')
      await expect
        .poll(async () => (await rest.get(`/api/swarm/statistics?connection=${manager}`)).data.replicas)
        .toEqual({ desired: 3, running: 3 })
      await lab.kill('node3')
      try {
        await expect
          .poll(async () => (await rest.get('/api/swarm/health')).data.reasons, { timeout: 90_000 })
          .toContainEqual(expect.objectContaining({ kind: 'nodeDown' }))
        expect((await rest.get('/api/swarm/nodes/node3')).data.state).toBe('down')
        await expect
          .poll(async () => (await rest.get('/api/swarm/statistics')).data.replicas, { timeout: 90_000 })
          .toEqual({ desired: 3, running: 3 })
      } finally {
        await lab.start('node3')
      }
      await expect
        .poll(async () => (await rest.get('/api/swarm/health')).data.overall, { timeout: 90_000 })
        .toBe('healthy')
    },
  )

  test('no secret is in any file that the program writes', async ({ rest, lab, folders, host }) => {
    const secrets = ['swarm-secret-one', 'open sesame', 'wrong-secret-two']
    const key = lab.key('locked')
    const ids = new Map<string, string>()
    const first = await rest.post('/api/connections', {
      name: 'first',
      endpoint: lab.ssh({ auth: { kind: 'key', path: key, passphrase: 'open sesame' } }),
    })
    ids.set('first', String(first.data.id))
    for (const [name, password] of [
      ['second', 'swarm-secret-one'],
      ['third', 'wrong-secret-two'],
    ] as const) {
      const endpoint = lab.ssh({ user: 'ops', auth: { kind: 'password', password } })
      const added = await rest.post('/api/connections', { name, endpoint })
      ids.set(name, String(added.data.id))
      await rest.post(`/api/connections/${added.data.id}/test`)
    }
    for (const name of ['first', 'second', 'third']) {
      await rest.get(`/api/swarm/services?connection=${ids.get(name) ?? 'none'}`)
    }
    await host.stop()
    const written = filesIn(folders.data).concat(filesIn(folders.home))
    expect(written.length).toBeGreaterThan(0)
    const keyBody = readFileSync(key, 'utf8').split('\n').slice(1, 3).join('\n')
    for (const file of written) {
      const bytes = readFileSync(file)
      for (const secret of [...secrets, host.token, keyBody]) {
        expect(bytes.includes(secret), `${file} holds a secret`).toBe(false)
      }
    }
  })
})

const filesIn = (folder: string): string[] =>
  existsSync(folder)
    ? readdirSync(folder, { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map((entry) => join(entry.parentPath, entry.name))
    : []

/** A manager that was cut off cannot read its workers' logs until they come back to it (moby 33183): not this app's matter. */
async function remindWorkersOfLogs(lab: Lab): Promise<void> {
  await Promise.all(
    (['node2', 'node3'] as const).map((node) => lab.exec(node, 'service', 'docker', 'restart')),
  )
}

/** A machine on which Docker was never installed: neither its programs, wherever it has them, nor its socket. */
async function hideDocker(lab: Lab, node: NodeName): Promise<void> {
  const hide = `which -a docker dockerd >/root/hidden; echo /etc/init.d/docker >>/root/hidden
    while read -r f; do mv $f $f.hidden; done </root/hidden; rm -f /run/docker.sock`
  await lab.exec(node, 'sh', '-c', hide)
}

async function showDocker(lab: Lab, node: NodeName): Promise<void> {
  const show =
    '[ ! -e /root/hidden ] || while read -r f; do mv $f.hidden $f; done </root/hidden; service docker start >/dev/null 2>&1'
  await lab.exec(node, 'sh', '-c', show)
}
