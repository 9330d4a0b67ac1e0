// Tests the status, size check, restore test and retention of a volume's backups, on a real swarm.
import { afterAll, assert, beforeAll, describe, expect, it } from 'vitest'
import { type LabDestination, openDestination } from '#testing/backups/labDestination.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { hasLab, labScript } from '#testing/lab/labMachines.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

const destination = 'disk'
const LARGE_BYTES = 2_000_000
const WRITE_LARGE_FILE = `head -c ${LARGE_BYTES} /dev/urandom >large`

const inVolume = (name: string, script: string): string =>
  labScript('exec', 'node2', 'sh', '-ec', `cd /var/lib/docker/volumes/${name}/_data; ${script}`).trim()

describe.skipIf(!hasLab)('backup statuses, on the lab', { timeout: 600_000 }, () => {
  let lab: LabApp
  let storage: LabDestination
  beforeAll(async () => {
    lab = await labApp()
    storage = await openDestination(destination)
    await storage.addTo(lab)
  })
  afterAll(async () => {
    await lab.close()
    await storage.close()
  })

  async function readStatus(name: string) {
    const { app, connectionId, context } = lab
    let status
    for await (const { data } of app.handlers.backups.read({ connectionId }, context))
      status = data.find((each) => each.name === name)
    assert(status !== undefined, `${name} is not listed`)
    return status
  }
  async function createVolume(name: string, script: string): Promise<void> {
    const flags = `-d --name ${name} --constraint node.hostname==node2 --mount source=${name},target=/data`
    dockerOn(1, 'service', 'create', ...flags.split(' '), 'registry.lab:5000/web:1.0')
    await eventually(async () =>
      expect(await readStatus(name)).toMatchObject({ state: 'none', services: [name] }),
    )
    inVolume(name, script)
  }
  async function backUp(name: string, copies?: number) {
    const sources = [{ kind: 'volume', volume: name, node: 'node2' } as const]
    const keep = copies === undefined ? {} : { keep: { copies } }
    await runToSuccess(lab, { kind: 'backup.create', sources, destination, ...keep })
    const backup = (await storage.listBackups(name)).at(-1)
    assert(backup !== undefined, `${name} has no backup`)
    return { ...backup, reference: { destination, copy: backup.path, name } }
  }

  it('keeps the last full-size backup until the drop in size is accepted, then frees its space', async () => {
    await createVolume('shrunk', `echo text >note; ${WRITE_LARGE_FILE}`)
    await backUp('shrunk', 1)
    // An unchanged volume adds almost nothing to an incremental backup. That is not a drop in size.
    const full = await backUp('shrunk', 1)
    expect(await readStatus('shrunk')).toMatchObject({ state: 'backedUp', copies: [{ path: full.path }] })
    expect(full.bytes / LARGE_BYTES).toBeCloseTo(1, 1)

    inVolume('shrunk', 'rm large')
    await backUp('shrunk', 1)
    const status = await readStatus('shrunk')
    expect(status).toMatchObject({
      state: 'undersized',
      copies: [{ undersized: true }, { path: full.path, protected: true }],
    })
    expect((await storage.readArchive(full)).length).toBeGreaterThan(LARGE_BYTES)

    await clientOf(lab).backups.acceptSize({ connectionId: lab.connectionId, dataId: status.dataId })
    const small = await backUp('shrunk', 1)
    expect(await readStatus('shrunk')).toMatchObject({ state: 'backedUp', copies: [{ path: small.path }] })
    expect(await storage.listFiles('shrunk')).toHaveLength(2)
    expect(await storage.measure('shrunk')).toBeLessThan(LARGE_BYTES / 10)
    expect((await storage.readArchive(small)).includes('text\n')).toBe(true)
  })

  it('reports a volume that became empty', async () => {
    await createVolume('emptied', 'echo text >note')
    await backUp('emptied')
    inVolume('emptied', 'rm note')
    await backUp('emptied')
    expect(await readStatus('emptied')).toMatchObject({ state: 'undersized', copies: [{ empty: true }, {}] })
  })

  it('reports a backup whose data is missing, and does not count it toward the number to keep', async () => {
    await createVolume('missing', 'echo text >note')
    const first = await backUp('missing')
    const lost = await backUp('missing')
    await storage.deleteData(lost)
    expect(await readStatus('missing')).toMatchObject({
      state: 'damaged',
      copies: [{ fileProblem: 'missing' }, {}],
    })
    await backUp('missing', 2)
    expect((await readStatus('missing')).state).toBe('backedUp')
    await runToSuccess(lab, { kind: 'backup.test', ...first.reference })
  })

  it('fails the test of a damaged backup, and makes an intact backup of the same data', async () => {
    await createVolume('damaged', WRITE_LARGE_FILE)
    const damaged = await backUp('damaged')
    expect((await runToSuccess(lab, { kind: 'backup.test', ...damaged.reference })).detail).toContain(
      '1 file',
    )
    await storage.damage(damaged)
    expect((await lab.runToEnd({ kind: 'backup.test', ...damaged.reference })).error?.code).toBe(
      'backup.damaged',
    )
    expect((await readStatus('damaged')).state).toBe('untrusted')

    // An incremental backup must not reuse the damaged data.
    const next = await backUp('damaged')
    await runToSuccess(lab, { kind: 'backup.test', ...next.reference })
    expect((await readStatus('damaged')).state).toBe('backedUp')
    expect(dockerOn(2, 'volume', 'ls', '-qf', 'dangling=true')).toBe('')
  })

  it('removes one backup without harming another, and stores nothing after the last one', async () => {
    await createVolume('removed', WRITE_LARGE_FILE)
    const first = await backUp('removed')
    const second = await backUp('removed')
    await runToSuccess(lab, { kind: 'backup.remove', copies: [first.reference] })
    expect(await readStatus('removed')).toMatchObject({ state: 'backedUp', copies: [{ path: second.path }] })
    expect((await storage.readArchive(second)).length).toBeGreaterThan(LARGE_BYTES)

    await runToSuccess(lab, { kind: 'backup.remove', copies: [second.reference] })
    expect(await readStatus('removed')).toMatchObject({ state: 'none', copies: [] })
    expect(await storage.measure('removed')).toBe(0)
  })
})
