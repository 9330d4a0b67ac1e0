// Tests the recovery of two managers on which Docker responds but swarm mode is not running. A restart fixes
// the first manager. The second has an expired certificate, so it needs a forced new cluster or a restore.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { formatOperation } from '#testing/lab/labApp.ts'
import { freshFolder, startLabInstance, removeFolder, type LabInstance } from '#testing/lab/isolatedLabApp.ts'
import { decryptNodeKey } from '../../../src/main/features/cluster/raftState/decryptNodeKey.ts'
import { eventually } from '#testing/lab/eventually.ts'

const certificates = '/var/lib/docker/swarm/certificates'
/** A custom CA lets the test issue an expired certificate. */
const makeCa = `set -e
mkdir -p /root/ca/db && cd /root/ca
openssl ecparam -name prime256v1 -genkey -noout | openssl pkcs8 -topk8 -nocrypt -out ca.key
openssl req -x509 -new -key ca.key -subj /CN=swarm-ca -days 3650 -out ca.crt
docker swarm ca --rotate --quiet --ca-cert ca.crt --ca-key ca.key`
/**
 * Replaces the node's certificate with one that expired two seconds ago, issued for the key in `node.pem`.
 */
const signExpiredCertificateScript = `set -e
cd /root/ca
grep -v : node.pem | sed '/^$/d' >node.key
subject=$(openssl x509 -in ${certificates}/swarm-node.crt -noout -subject -nameopt RFC2253)
node=$(echo "$subject" | sed 's/.*CN=\\([^,]*\\).*/\\1/')
swarm=$(echo "$subject" | sed 's/.*O=\\([^,]*\\).*/\\1/')
openssl req -new -key node.key -subj "/O=$swarm/OU=swarm-manager/CN=$node" -out node.csr
: >db/index; openssl rand -hex 8 >db/serial
cat >ca.cnf <<EOF
[ca]
default_ca=own
[own]
database=db/index
serial=db/serial
new_certs_dir=db
default_md=sha256
policy=any
x509_extensions=node
[any]
organizationName=supplied
organizationalUnitName=supplied
commonName=supplied
[node]
keyUsage=critical,digitalSignature,keyEncipherment
extendedKeyUsage=serverAuth,clientAuth
subjectAltName=DNS:swarm-manager,DNS:$node,DNS:swarm-ca
EOF
start=$(openssl x509 -in ca.crt -noout -startdate | cut -d= -f2)
openssl ca -batch -notext -config ca.cnf -cert ca.crt -keyfile ca.key -in node.csr -out node.crt \\
  -startdate "$(date -u -d "$start" +%Y%m%d%H%M%SZ)" -enddate "$(date -u -d '-2 seconds' +%Y%m%d%H%M%SZ)"
cat node.crt >${certificates}/swarm-node.crt`

describe.skipIf(!canStartLab)(
  'a manager whose swarm component is down, on the lab',
  { timeout: 420_000 },
  () => {
    const folder = freshFolder()
    let lab: FreshLab
    let swarmdeck: LabInstance
    let connection = ''
    let key = ''
    const run = (node: string, script: string): Promise<string> => lab.exec(node, 'sh', '-c', script)
    const docker = async (node: string, ...args: string[]): Promise<string> =>
      (await lab.exec(node, 'docker', ...args)).trim()
    const states = async (): Promise<string[]> =>
      (await swarmdeck.recovery(connection)).managers.map(({ name, state }) => `${name} ${state}`)
    const kinds = async (): Promise<string[]> =>
      (await swarmdeck.recovery(connection)).steps.map(({ kind }) => kind)
    /** @param unlockKey required if autolock is on */
    const expire = async (unlockKey?: string): Promise<void> => {
      // Stop Docker before reading the node key, because Docker may replace the key at any moment.
      const storedKey = await run('node1', `service docker stop >&2; cat ${certificates}/swarm-node.key`)
      const plainKey = unlockKey === undefined ? storedKey : decryptNodeKey(storedKey, unlockKey)
      await run(
        'node1',
        `cat >/root/ca/node.pem <<EOF\n${plainKey}\nEOF\n${signExpiredCertificateScript}\nservice docker start`,
      )
    }
    const expectRecovered = async (): Promise<void> => {
      expect(await docker('node1', 'node', 'ls', '--format', '{{.Hostname}} {{.ManagerStatus}}')).toContain(
        'node1 Leader',
      )
      expect(await docker('node1', 'service', 'ls', '--format', '{{.Name}}')).toBe('web')
      // The node renews its certificate shortly after it becomes the leader.
      await eventually(
        async () =>
          void (await run('node1', `openssl x509 -in ${certificates}/swarm-node.crt -noout -checkend 60`)),
      )
      expect(await run('node1', 'ls /var/lib/docker')).not.toContain('swarmdeck')
    }

    beforeAll(async () => {
      lab = await freshLab({ hosts: 2, managers: 2 })
      swarmdeck = await startLabInstance(lab, folder)
      connection = await swarmdeck.connect('node1')
      await docker(
        'node1',
        'service',
        'create',
        '--detach',
        '--stop-grace-period=1s',
        '--name',
        'web',
        'registry.lab:5000/web:1.0',
      )
      // The preview's result is unused. The call only waits until Swarmdeck has loaded the cluster state,
      // including the nodes.
      await swarmdeck.preview(connection, { kind: 'swarm.backup', node: 'node2', consent: true })
      await eventually(async () => {
        const links = await swarmdeck.app.handlers.nodes.testLink(
          { connectionId: connection },
          swarmdeck.context,
        )
        expect(links.map(({ state }) => state.state)).toEqual(['ready', 'ready'])
      })
    })
    afterAll(async () => {
      await swarmdeck.close()
      await lab.down()
      removeFolder(folder)
    })

    it('recovers after Docker is restarted over SSH', async () => {
      const file = `${certificates}/swarm-node.crt`
      await run(
        'node2',
        `service docker stop; cp -p ${file} /root/kept; echo x >${file}; service docker start`,
      )
      await eventually(async () => expect(await states()).toEqual(['node1 connected', 'node2 partDown']))
      const { managers, steps } = await swarmdeck.recovery(connection)
      expect(steps[0]?.title).toMatch(/Restart.*node2/)
      await run('node2', `cat /root/kept >${file}`)
      const node = managers[1]?.nodeId ?? ''
      const action = { kind: 'swarm.startEngine', node, name: 'node2', restart: true } as const
      expect((await swarmdeck.preview(connection, action)).title).toMatch(/Restart.*node2/)
      const ended = await swarmdeck.runToEnd(connection, action)
      expect(ended.state, formatOperation(ended)).toBe('converged')
      expect(ended.detail).toContain('has rejoined')
      expect(await docker('node2', 'info', '--format', '{{.Swarm.LocalNodeState}}')).toBe('active')
      await eventually(async () => expect(await kinds()).toEqual(['done']))
      await expect(swarmdeck.run(connection, action)).rejects.toMatchObject({ code: 'engine.conflict' })
    })

    it('forces a new cluster with its state intact after its certificate has expired', async () => {
      await run('node1', makeCa)
      await lab.lab('kill', 'node2')
      await expire()
      await eventually(async () => expect(await states()).toEqual(['node1 expired', 'node2 unreachable']))
      expect(await kinds()).toEqual(['reach', 'force', 'rejoin'])
      const preview = await swarmdeck.preview(connection, { kind: 'swarm.forceNew' })
      expect(preview.commands).toHaveLength(4)
      const ended = await swarmdeck.runToEnd(connection, { kind: 'swarm.forceNew' })
      expect(ended.state, formatOperation(ended)).toBe('converged')
      await expectRecovered()
      expect(formatOperation(ended)).toContain('docker swarm leave --force')
    })

    it('also forces a new cluster with autolock on', async () => {
      await docker('node1', 'swarm', 'update', '--autolock=true')
      key = await docker('node1', 'swarm', 'unlock-key', '-q')
      await eventually(
        async () => void (await run('node1', `grep -q ENCRYPTED ${certificates}/swarm-node.key`)),
      )
      await expire(key)
      // Save a backup with the expired certificate for the next test.
      const archive = await run('node1', 'tar -C /var/lib/docker -cz swarm | base64')
      mkdirSync(join(folder, 'backups'), { recursive: true })
      writeFileSync(join(folder, 'backups', 'old.tar.gz'), Buffer.from(archive, 'base64'))
      const ended = await swarmdeck.runToEnd(connection, { kind: 'swarm.forceNew', key })
      expect(ended.state, formatOperation(ended)).toBe('converged')
      await expectRecovered()
      await run('node1', `grep -q ENCRYPTED ${certificates}/swarm-node.key`)
    })

    it('is restored from a backup whose certificate has expired', async () => {
      const [backup] = await swarmdeck.app.handlers.swarm.backups({}, swarmdeck.context)
      const action = { kind: 'swarm.restore', backup: backup?.id ?? '', key } as const
      const preview = await swarmdeck.preview(connection, action)
      expect(preview.consequences.map(({ text }) => text)).toContainEqual(expect.stringContaining('expired'))
      const ended = await swarmdeck.runToEnd(connection, action)
      expect(ended.state, formatOperation(ended)).toBe('converged')
      await expectRecovered()
    })
  },
)
