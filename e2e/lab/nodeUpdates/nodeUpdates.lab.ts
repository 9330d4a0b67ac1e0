import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { pause } from '#shared/util/pause.ts'
import { formatOperation } from '#testing/lab/labApp.ts'
import { freshFolder, removeFolder, startLabInstance, type LabInstance } from '#testing/lab/isolatedLabApp.ts'

const NODES = ['node1', 'node2', 'node3']
const BOOT_ID_PATH = '/proc/sys/kernel/random/boot_id'
const TIMEOUT_MS = 900_000
const CREATE_SERVICE = 'docker service create -q --stop-grace-period 1s --restart-delay 1s'
const WAIT = { timeout: 180_000, interval: 500 }

/** Adds a package to the host's own apt repository. */
const publish = (name: string, version: string, postinst = '') => `
mkdir -p /srv/apt /tmp/package/DEBIAN; cd /tmp/package
printf 'Package: ${name}\nVersion: ${version}\nArchitecture: all\nMaintainer: lab\nDescription: test\n' >DEBIAN/control
printf '#!/bin/sh\n${postinst}\n' >DEBIAN/postinst; chmod 755 DEBIAN DEBIAN/postinst
file=${name}_${version}.deb; dpkg-deb -b . /srv/apt/$file; cd /srv/apt
{ cat /tmp/package/DEBIAN/control; echo "Filename: ./$file"; echo "Size: $(stat -c %s $file)"; echo "SHA256: $(sha256sum $file | cut -c1-64)"; echo; } >>Packages
`

/**
 * Rejects the sixth SSH connection in 30 seconds. After a reboot, sshd starts late, so that the firewall also
 * counts the attempts to reconnect.
 */
const limitSsh = `ufw limit 22/tcp
mkdir -p /etc/systemd/system/ssh.service.d
printf '[Service]\nExecStartPre=sleep 10\n' >/etc/systemd/system/ssh.service.d/late.conf`
const countRejectedConnections = `iptables -nvxL ufw-user-limit | awk '/REJECT/ { print $1 }'`

/** Connects from outside, because a `lab.exec` during a shutdown can keep the host from rebooting. */
async function isListening(host: string, port: number): Promise<boolean> {
  const socket = connect({ host, port, timeout: 10_000 })
  socket.on('timeout', () => socket.destroy(new Error('Timed out.')))
  try {
    await once(socket, 'connect')
    return true
  } catch {
    return false
  } finally {
    socket.destroy()
  }
}

describe.skipIf(!canStartLab)('updating three managers with autolock', { timeout: TIMEOUT_MS }, () => {
  let lab: FreshLab
  let instance: LabInstance
  let folder: string
  let connectionId: string
  const sh = async (node: string, script: string) => (await lab.exec(node, 'sh', '-ec', script)).trim()
  const onAll = (script: string) => Promise.all(NODES.map((node) => sh(node, script)))
  const readVersions = (name: string) => onAll(`dpkg-query -W ${name} | cut -f2`)
  const readAvailability = () =>
    sh(
      'node1',
      `docker node inspect -f '{{.Spec.Availability}}{{range .Spec.Labels}}:{{.}}{{end}}' ${NODES.join(' ')} | xargs`,
    )
  const readDataNodes = () => sh('node1', `docker service ps db --format '{{.Node}}' | sort -u | xargs`)

  beforeAll(async () => {
    folder = freshFolder()
    lab = await freshLab({ hosts: 3, system: 'server', managers: 3 })
    const bootIds = [readFileSync(BOOT_ID_PATH, 'utf8').trim(), ...(await onAll(`cat ${BOOT_ID_PATH}`))]
    if (new Set(bootIds).size !== 4) throw new Error('The hosts are not isolated from this computer.')
    await onAll(`${limitSsh}
echo 'deb [trusted=yes] file:/srv/apt ./' >/etc/apt/sources.list
${publish('sample', '1')}${publish('moby-engine', '20.10')}
dpkg -i /srv/apt/*.deb
${publish('sample', '2', 'touch /run/reboot-required')}${publish('moby-engine', '99.0')}`)
    await sh(
      'node1',
      `docker swarm update --autolock
${CREATE_SERVICE} --name web --replicas 2 --mount type=bind,source=/var/run/docker.sock,target=/docker.sock --publish mode=host,published=8080,target=80 registry.lab:5000/web:1.0 &
${CREATE_SERVICE} --name db --constraint node.hostname==node2 --mount source=data,target=/data registry.lab:5000/web:1.0
wait; docker service update -d --constraint-rm node.hostname==node2 db`,
    )
    instance = await startLabInstance(lab, folder)
    connectionId = await instance.connect('node1', 'admin')
  }, TIMEOUT_MS)

  afterAll(async () => {
    await instance?.close()
    await lab?.down()
    removeFolder(folder)
  }, 120_000)

  test(
    'upgrades and reboots every manager while a service responds and the quorum holds',
    { tags: ['data'] },
    async () => {
      const checks = await instance.app.handlers.nodeUpdates.check({ connectionId }, instance.context)
      expect(checks).toMatchObject(NODES.map(() => ({ error: null, pending: { dockerMajor: 99 } })))
      const { consequences } = await instance.preview(connectionId, { kind: 'node.update' })
      expect(consequences.map(({ text }) => text)).toEqual(
        expect.arrayContaining([
          'Services that will be down during the node update: db.',
          'Docker 99 will not be installed.',
        ]),
      )
      const major = await instance.preview(connectionId, { kind: 'node.update', dockerMajor: true })
      expect(JSON.stringify(major)).toContain(
        'mounted by web. Check that each service supports the new version.',
      )
      expect(JSON.stringify(major)).toContain('nofile')
      const bootIds = await onAll(`cat ${BOOT_ID_PATH}`)
      const finished = new AbortController()
      const outages: string[] = []
      const monitor = async () => {
        while (!finished.signal.aborted) {
          await Promise.any(
            NODES.map(async (node) =>
              (
                await fetch(`http://${lab.address(node)}:8080/`, { signal: AbortSignal.timeout(10_000) })
              ).text(),
            ),
          ).catch(() => outages.push('web'))
          // A manager listens on the Raft port only while it is running and unlocked.
          const listeners = await Promise.all(NODES.map((node) => isListening(lab.address(node), 2377)))
          if (listeners.filter(Boolean).length < 2) outages.push('quorum')
          await pause(500, finished.signal)
        }
      }

      const [operation] = await Promise.all([
        instance.runToEnd(connectionId, { kind: 'node.update' }, TIMEOUT_MS).finally(() => finished.abort()),
        monitor(),
      ])

      expect(operation.state, formatOperation(operation)).toBe('converged')
      expect(outages).toEqual([])
      expect(await onAll(countRejectedConnections)).toEqual(['0', '0', '0'])
      expect(await readVersions('sample')).toEqual(['2', '2', '2'])
      expect(await readVersions('moby-engine')).toEqual(['20.10', '20.10', '20.10'])
      expect(new Set([...bootIds, ...(await onAll(`cat ${BOOT_ID_PATH}`))]).size).toBe(6)
      expect(await readAvailability()).toBe('active active active')
      expect(await readDataNodes()).toBe('node2')
      expect(
        await sh('node1', `docker service inspect -f '{{.Spec.TaskTemplate.Placement.Constraints}}' db`),
      ).toBe('[]')
      expect(JSON.stringify([operation, instance.logged])).not.toContain('SWMKEY')
    },
  )

  test('stops at a failed upgrade, and continues after the repair', async () => {
    await onAll(publish('sample', '3', 'test -e /repaired || { systemctl restart docker; exit 1; }'))

    const failed = await instance.runToEnd(connectionId, { kind: 'node.update' }, TIMEOUT_MS)

    expect(
      failed.steps.map(({ state }) => state),
      formatOperation(failed),
    ).toEqual(['failed', 'skipped', 'skipped'])
    const [, node = ''] =
      /apt exited with code 100 on (node\d): .*dpkg.*\. \1 is drained/.exec(failed.detail) ?? []
    expect(await readVersions('sample')).toEqual(NODES.map((each) => (each === node ? '3' : '2')))
    expect(await readAvailability()).toContain('drain:active')
    expect(await sh(node, `docker info -f '{{.Swarm.LocalNodeState}}'`)).toBe('active')

    await onAll('touch /repaired')
    const resumed = await instance.runToEnd(connectionId, { kind: 'node.update', nodes: [node] }, TIMEOUT_MS)
    expect(resumed.state, formatOperation(resumed)).toBe('converged')
    expect(await sh(node, 'dpkg -s sample')).toContain('install ok installed')
    expect(await readAvailability()).toBe('active active active')
  })

  test('waits for apt’s locks, and fails before the drain if a download fails', async () => {
    await sh(
      'node2',
      `${publish('sample', '3.1')}rm $file
apt-get update -o 'APT::Update::Pre-Invoke::=touch /locked; sleep 8' </dev/null >/dev/null 2>&1 &
until [ -e /locked ]; do sleep 0.1; done
systemd-run -u download python3 -c 'import fcntl, signal; f = open("/var/cache/apt/archives/lock", "w"); fcntl.lockf(f, fcntl.LOCK_EX); open("/downloading", "w"); signal.pause()'
until [ -e /downloading ]; do sleep 0.1; done`,
    )
    const running = await instance.run(connectionId, { kind: 'node.update', nodes: ['node2'] })
    await instance.until(running, ({ detail }) => /^Waiting for apt.*Unable to lock/.test(detail))
    await sh('node2', 'systemctl stop download')
    const { error } = await instance.until(running, ({ state }) => state === 'failed')
    expect(error?.message).toContain('Failed to fetch')
    expect(error?.hint).toContain('No package was changed')
    expect(await readAvailability()).toBe('active active active')
  })

  test.each([
    {
      cause: 'the other nodes reject a task',
      prepare: `mkdir /only-here
${CREATE_SERVICE} --name local --constraint node.hostname==node2 --mount type=bind,source=/only-here,target=/data,readonly registry.lab:5000/web:1.0
docker service update -d --constraint-rm node.hostname==node2 local`,
      cleanUp: 'docker service rm local',
      message: /local cannot start on another node: .*only-here/,
      services: ['db', 'local'],
    },
    {
      cause: 'apt fails before it changes a package',
      prepare: `echo 'DPkg::Pre-Invoke { "false"; };' >/etc/apt/apt.conf.d/fail`,
      cleanUp: 'rm /etc/apt/apt.conf.d/fail',
      message: /apt exited with code 100 on node2: .*Pre-Invoke/,
      services: ['db'],
    },
  ])('puts the node back into service if $cause', async ({ prepare, cleanUp, message, services }) => {
    await sh('node2', `[ -e /srv/apt/sample_3.2.deb ] || {${publish('sample', '3.2')}}\n${prepare}`)
    onTestFinished(async () => void (await sh('node2', cleanUp)))

    const failed = await instance.runToEnd(
      connectionId,
      { kind: 'node.update', nodes: ['node2'] },
      TIMEOUT_MS,
    )

    expect(failed.detail, formatOperation(failed)).toMatch(message)
    expect(failed.detail, formatOperation(failed)).toContain('node2 is unchanged and was set back to active')
    expect(await readAvailability()).toBe('active active active')
    expect(await readDataNodes()).toBe('node2')
    for (const name of services) expect(await sh('node2', `docker ps -q -f name=^${name}`)).not.toBe('')
  })

  test('apt keeps running if SSH disconnects, and the next update restores a paused node', async () => {
    await sh(
      'node2',
      `${publish('sample', '4', 'echo started >>/runs; until [ -e /proceed ]; do sleep 1; done')}docker node update --availability pause node2`,
    )
    const action = { kind: 'node.update' as const, nodes: ['node2'] }
    const { id: operationId } = await instance.run(connectionId, action)
    await expect.poll(() => sh('node2', 'cat /runs'), WAIT).toBe('started')

    await instance.close()
    instance = await startLabInstance(lab, folder)

    const interrupted = await instance.app.handlers.actions.get({ operationId }, instance.context)
    expect(interrupted.error?.message).toContain('node2 is drained')
    const running = await instance.run(connectionId, action)
    await instance.until(running, ({ detail }) => detail.includes('an earlier installation'))
    await sh('node2', 'touch /proceed')
    await instance.until(running, ({ state }) => state === 'converged', TIMEOUT_MS)
    expect(await sh('node2', 'cat /runs')).toBe('started')
    expect(await readAvailability()).toBe('active pause active')
    expect(await readDataNodes()).toBe('node2')
    expect(await sh('node2', 'docker ps -q -f name=db')).not.toBe('')
  })

  test.each([
    ['two managers', 'node3'],
    ['one manager', 'node2'],
  ])('with %s, requires consent and unlocks the connected manager', async (_, demoted) => {
    await sh('node1', `touch /run/reboot-required; docker node demote ${demoted}`)
    await expect
      .poll(() => sh('node1', `docker node inspect -f '{{json .ManagerStatus}}' ${demoted}`), WAIT)
      .toBe('null')
    // Restart Swarmdeck, because its connection may have failed over to the manager that was just demoted.
    await instance.close()
    instance = await startLabInstance(lab, folder)
    const action = { kind: 'node.update' as const, nodes: ['node1'] }
    await expect(instance.run(connectionId, action)).rejects.toMatchObject({ code: 'swarm.quorumAtRisk' })

    const operation = await instance.runToEnd(connectionId, { ...action, acceptQuorumLoss: true }, TIMEOUT_MS)

    expect(operation.state, formatOperation(operation)).toBe('converged')
    expect(operation.steps[0]?.detail).toContain('rebooted')
    expect(await readDataNodes()).toBe('node2')
  })
})
