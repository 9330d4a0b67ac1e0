// Follows the remedies for a server that rejoins with its data, and then without it, on a real swarm.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { openDestination } from '#testing/backups/labDestination.ts'
import { dockerOn, formatOperation, labApp } from '#testing/lab/labApp.ts'
import { addressOfNode, hasLab, labScript } from '#testing/lab/labMachines.ts'
import { deployByCli } from '#testing/lab/labStack.ts'

const destination = 'disk'
const names = ['name', 'label', 'id', 'folder']
const soon = <T>(check: () => T | Promise<T>) => vi.waitFor(check, { timeout: 150_000, interval: 1000 })
const service = (source: string, constraint: string): string =>
  `{ image: registry.lab:5000/web:1.0, stop_grace_period: 1s, volumes: ['${source}:/data'], deploy: { placement: { constraints: [${constraint}] } } }`
const onNode3 = (script: string): string => labScript('exec', 'node3', 'sh', '-ec', script)
const inTask = (name: string, script: string): string =>
  dockerOn(3, 'exec', dockerOn(3, 'ps', '-qf', `name=shop_${name}.`), 'sh', '-ec', script)
const expectData = () =>
  soon(() => expect(names.map((name) => inTask(name, 'cat /data/note'))).toEqual(names))
const readNodeId = (): string => dockerOn(3, 'info', '-f', '{{.Swarm.NodeID}}')

/** Returns the old node ID. */
async function rejoin(meanwhile = ':'): Promise<string> {
  const oldId = readNodeId()
  dockerOn(3, 'swarm', 'leave')
  onNode3(meanwhile)
  await soon(() => expect(dockerOn(1, 'node', 'inspect', '-f', '{{.Status.State}}', oldId)).toBe('down'))
  const token = dockerOn(1, 'swarm', 'join-token', '-q', 'worker')
  await soon(() => dockerOn(3, 'swarm', 'join', '--token', token, `${addressOfNode(1)}:2377`))
  return oldId
}

describe.skipIf(!hasLab)('a server that joins again, on the lab', () => {
  it('is the same server only while it has its volumes', { timeout: 1_200_000 }, async () => {
    onNode3('mkdir -p /srv/notes')
    dockerOn(1, 'node', 'update', '--label-add', 'db=true', 'node3')
    deployByCli('shop', {
      'stack.yml': `version: '3.8'
services:
  name: ${service('name', 'node.hostname==node3')}
  label: ${service('label', 'node.labels.db==true')}
  id: ${service('id', `node.id==${readNodeId()}`)}
  folder: ${service('/srv/notes', 'node.hostname==node3')}
volumes: { name: {}, label: {}, id: {} }`,
    })
    const homeDir = mkdtempSync(join(tmpdir(), 'rejoin-'))
    const open = () => labApp([1, 2, 3], true, { homeDir, shareCheckIntervalMs: 2000 })
    const storage = await openDestination(destination)
    let lab = await open()
    onTestFinished(async () => {
      await lab.close()
      await storage.close()
      rmSync(homeDir, { recursive: true })
    })
    const readFindings = async () => {
      const { reasons, ongoing } = await lab.app.handlers.cluster.health(
        { connectionId: lab.connectionId },
        lab.context,
      )
      return [...reasons, ...ongoing]
    }
    const findOffer = (label: string) =>
      soon(async () => {
        const findings = await readFindings()
        const offer = findings.find(({ action }) => action?.label === label)?.action
        if (!offer) throw new Error(`${label} is not offered: ${JSON.stringify(findings)}`)
        return offer.action
      })
    const expectLeft = (...services: string[]) =>
      soon(async () =>
        expect(
          (await readFindings())
            .flatMap(({ kind, link }) => (kind === 'dataLeft' && link ? link.name : []))
            .sort(),
        ).toEqual(services),
      )
    const run = async (action: ActionInput): Promise<string> => {
      const operation = await lab.runToEnd(action, 300_000)
      expect(operation.state, formatOperation(operation)).toBe('converged')
      return formatOperation(operation)
    }
    const backUp = (...volumes: string[]) =>
      run({
        kind: 'backup.create',
        sources: volumes.map((volume) => ({ kind: 'volume', volume, node: 'node3' })),
        destination,
        keep: { copies: 1 },
      })
    for (const name of names) await soon(() => inTask(name, `echo ${name} >/data/note`))
    await readFindings()
    await soon(() =>
      expect(['installationIds', 'firstTask'].every((text) => lab.hasRecorded(text))).toBe(true),
    )

    await lab.close()
    const firstId = await rejoin()
    dockerOn(1, 'node', 'rm', firstId)
    await soon(() => inTask('name', 'touch /data/later'))
    lab = await open()
    const copyLabels = await findOffer('Copy labels')
    await expect(
      lab.run({ kind: 'node.labels', node: 'node1', labels: { db: 'true' } }),
    ).rejects.toMatchObject({ code: 'data.atRisk' })
    await run(copyLabels)
    await run(await findOffer('Change constraint'))
    await expectData()
    await storage.addTo(lab)
    await backUp('shop_name')

    await rejoin()
    await run(await findOffer('Add label'))
    await expectData()
    await expectLeft()
    await expect(
      lab.run({ kind: 'cluster.rebuild', scope: { kind: 'node', node: firstId } }),
    ).rejects.toMatchObject({ message: 'node3 is still running.' })
    expect(await backUp('shop_name')).toContain('deleted 1 older backup')
    await backUp()
    await run(await findOffer('Remove old entry'))

    await rejoin(
      'service docker stop; cd /var/lib/docker; rm -rf engine-id network volumes /srv/notes; service docker start >/dev/null 2>&1',
    )
    const restore = await findOffer('Restore everything')
    await expectLeft('shop_id', 'shop_name')
    await expect(
      lab.run({ kind: 'node.labels', node: readNodeId(), labels: { db: 'true' } }),
    ).rejects.toMatchObject({ code: 'data.atRisk' })
    await soon(() => inTask('name', 'echo new >/data/note'))
    await backUp('shop_name')
    await backUp('shop_name')
    if (restore.kind === 'cluster.rebuild') await run({ ...restore, acceptDataLoss: true })
    await expectData()
    await expectLeft()
    await run(await findOffer('Remove old entry'))
  })
})
