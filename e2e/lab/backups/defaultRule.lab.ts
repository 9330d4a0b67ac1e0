// Runs the rule that “Set up backups” creates, at an incremental destination. The rule also saves cluster
// definitions, which keep expired backups until the end of each run.
import { afterAll, assert, beforeAll, describe, expect, it } from 'vitest'
import { canStartLabS3, startLabS3, type LabS3 } from '#testing/backups/labS3.ts'
import { addDefaultRule, KEPT } from '#testing/backups/defaultRule.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { hasLab, labScript } from '#testing/lab/labMachines.ts'
import { deployByCli, removeStack } from '#testing/lab/labStack.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

const destination = 'bucket'
const MB = 1_000_000
const stackFile = `
services:
  web:
    image: registry.lab:5000/web:1.0
    stop_grace_period: 1s
    volumes: [ '/srv/site:/site', 'uploads:/uploads' ]
    deploy: { placement: { constraints: [ node.hostname==node2 ] } }
volumes: { uploads: {} }
`
const UPLOADS = '/var/lib/docker/volumes/shop_uploads/_data'

describe.skipIf(!hasLab || !canStartLabS3)('the default backup rule', { timeout: 1_800_000 }, () => {
  let lab: LabApp
  let s3: LabS3
  let ruleId: string
  let node = 'node2'
  const onNode = (script: string): string => labScript('exec', node, 'sh', '-ec', script)
  const listObjects = async (text = '') =>
    ((await s3.client.listObjects()) ?? []).filter(({ Key }) => Key.includes(text))
  const measure = async (): Promise<number> => (await listObjects()).reduce((sum, { Size }) => sum + Size, 0)
  const listRepositories = async (): Promise<string[]> => (await listObjects('/config')).map(({ Key }) => Key)

  /** Replaces 1 MB of the data, runs the rule, and returns its log. */
  async function run(): Promise<string> {
    onNode(`head -c ${MB} /dev/urandom >/srv/site/changing`)
    const { outcome, detail, log } = await clientOf(lab).automation.run({ id: ruleId, waitSeconds: 900 })
    const report = [detail, ...log].join('\n')
    expect(outcome, report).toBe('done')
    return report
  }
  async function readRow(name: string) {
    let row
    for await (const { data } of clientOf(lab).backups.read({ connectionId: lab.connectionId }))
      row = data.find((each) => each.name === name && each.copies.length > 0)
    assert(row !== undefined, `${name} has no backups`)
    return row
  }
  async function listAlerts(): Promise<string[]> {
    for await (const all of clientOf(lab).alerts.watch({ connectionId: lab.connectionId }))
      return all.flatMap(({ endedAt, ruleName, text }) =>
        endedAt === null && ruleName === 'Automation failed' ? text : [],
      )
    return []
  }

  beforeAll(async () => {
    onNode(`mkdir -p /srv/site; head -c ${2 * MB} /dev/urandom >/srv/site/fixed`)
    deployByCli('shop', { 'stack.yml': stackFile })
    ;[s3, lab] = await Promise.all([startLabS3(), labApp([1, 2, 3], true)])
    await eventually(() => expect(dockerOn(2, 'ps', '-q', '--filter', 'name=shop_web')).not.toBe(''))
    onNode(`head -c ${2 * MB} /dev/urandom >${UPLOADS}/fixed`)
    const { backups } = clientOf(lab)
    const { place, secretKey } = s3
    const passphrase = 'a passphrase for restic'
    await backups.saveDestination({
      name: destination,
      place,
      secretKey,
      passphrase,
      incremental: true,
      isNew: true,
    })
    ruleId = await addDefaultRule(lab, destination)
  }, 900_000)
  afterAll(async () => {
    await Promise.all([lab.close(), s3.stop(), removeStack('shop')])
  }, 120_000)

  it('stops growing and always keeps a tested backup, across a move there and back', async () => {
    const moves = new Map([
      [3, 'node3'],
      [9, 'node2'],
    ])
    const sizes: number[] = []
    for (let count = 1; count <= KEPT + 4; count += 1) {
      const target = moves.get(count)
      if (target !== undefined)
        await runToSuccess(lab, { kind: 'service.move', service: 'shop_web', node: (node = target) })
      expect(await run()).not.toMatch(/damaged|not freed|not deleted/)
      sizes.push(await measure())
      for (const name of ['/srv/site', 'shop_uploads']) {
        const { state, why, lastTest, copies } = await readRow(name)
        expect([state, why, copies.length]).toEqual(['backedUp', null, Math.min(count, KEPT)])
        expect(copies.flatMap(({ tested }) => tested ?? [])).toEqual([lastTest])
      }
    }
    // 4 MB never change, and restic may keep 5% of unused data.
    expect(Math.max(...sizes), sizes.join(' ')).toBeLessThan((4 + KEPT) * MB * 1.07)
    expect(await listRepositories()).toHaveLength(2)
    expect(await listAlerts()).toEqual([])
  })

  it('marks the backups of a damaged repository, tests the next backup, and raises an alert', async () => {
    const [largest] = (await listObjects('/_srv_site/')).sort((a, b) => b.Size - a.Size)
    await s3.client.deleteObject(largest?.Key ?? '')
    await run()
    const {
      state,
      lastTest,
      copies: [newest, ...older],
    } = await readRow('/srv/site')
    expect([state, lastTest?.passed, lastTest]).toEqual(['backedUp', true, newest?.tested])
    expect(new Set(older.map(({ tested }) => tested?.code))).toEqual(new Set(['backup.damaged']))
    await eventually(async () => expect(await listAlerts()).toEqual(['A backup of /srv/site is damaged']))

    const copies = older.map(({ path }) => ({ destination, copy: path, name: '/srv/site' }))
    await runToSuccess(lab, { kind: 'backup.remove', copies })
    expect(await measure()).toBeLessThan(6 * MB)
    await eventually(async () => expect(await listAlerts()).toEqual([]))
  })
})
