// Migrates services to NFS with the dialog's defaults. Like many images, they run chown when they start.
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { action as actionSchema } from '#shared/actions/index.ts'
import { keychain } from '#testing/appFixture.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { cleanVm, dockerIn, hasVm, image, inVm, nfsServer, VM_TIMEOUT_MS, vmApp } from '#testing/lab/vmLab.ts'
import { expectSettled } from '#testing/settled/expectSettled.ts'
import {
  clientOf,
  draftDefaultMigration,
  runToSuccess,
  toSource,
} from '#testing/storage/volumeMigrationFixture.ts'

const SETTLE_TIMEOUT_MS = 180_000
const nfs = (path: string) => ({ kind: 'nfs', server: nfsServer, path, version: '4.2' }) as const
const service = (name: string, user: number): string => `  ${name}:
    image: ${image}
    command: [sh, -ec, 'chown -R ${user}:${user} /data; chmod 700 /data; exec sleep 1000000']
    stop_grace_period: 1s
    volumes: [${name}:/data]
`
const findNode = (name: string): string =>
  dockerIn(1, 'service', 'ps', '-f', 'desired-state=running', '--format', '{{.Node}}', name)
const runIn = (name: string, script: string): string =>
  inVm(
    'lab.sh',
    'exec',
    findNode(name),
    'sh',
    '-c',
    `docker exec -w /data $(docker ps -qf name=${name}) sh -ec '${script}'`,
  )
const writeFile = (name: string) => runIn(name, `echo ${name} >file; chown $(stat -c %u:%g .) file`)
const readFiles = (name: string) => runIn(name, 'echo $(stat -c %u .) $(ls -A) $(cat file)')

async function whileDown(node: string, work: () => Promise<void>): Promise<void> {
  expect(node, 'the only manager must survive').not.toBe('node1')
  const waitFor = (state: string) =>
    eventually(
      () => expect(dockerIn(1, 'node', 'inspect', '-f', '{{.Status.State}}', node)).toBe(state),
      SETTLE_TIMEOUT_MS,
    )
  inVm('lab.sh', 'kill', node)
  try {
    await waitFor('down')
    await work()
  } finally {
    inVm('lab.sh', 'start', node)
    await waitFor('ready')
  }
}

describe.skipIf(!hasVm)('failover with NFS', { timeout: 1_200_000 }, () => {
  let lab: LabApp
  beforeEach(async () => {
    lab = await vmApp({ secrets: keychain }, true)
  }, 900_000)
  afterEach(async () => {
    await lab.close()
    await cleanVm()
  }, VM_TIMEOUT_MS)

  async function deploy(stack: string, text: string): Promise<void> {
    const { connectionId } = lab
    const plan = await clientOf(lab).stacks.plan({
      connectionId,
      stack,
      source: toSource(text),
      prepareStorage: true,
    })
    await runToSuccess(lab, { kind: 'stack.deploy', stack, plan: plan.id }, VM_TIMEOUT_MS)
  }

  async function testShare(path: string): Promise<void> {
    const input = { connectionId: lab.connectionId, share: nfs(path), image }
    let detail = ''
    for await (const each of clientOf(lab).volumes.test(input)) detail = each.detail
    expect(detail).toContain('The share works')
  }

  it('warns about chown on a squashed share, names it as the cause, and can undo the migration', async () => {
    await deploy('mig', `services:\n${service('app', 1000)}volumes:\n  app:\n`)
    writeFile('mig_app')
    await testShare('/')
    const action = await draftDefaultMigration(lab, 'mig_app', nfs('/'))
    const warnings = (await lab.preview(action)).consequences.filter(({ tone }) => tone === 'warn')
    expect(JSON.stringify(warnings)).toContain('user to 1000:1000')
    const failed = await lab.runToEnd(action, VM_TIMEOUT_MS)
    expect(failed.detail, formatOperation(failed)).toContain('squashes root')
    await runToSuccess(lab, actionSchema.parse(failed.undo), VM_TIMEOUT_MS)
    expect(readFiles('mig_app')).toBe('1000 file mig_app')
    expect(dockerIn(1, 'service', 'inspect', '-f', '{{.Spec.TaskTemplate.Placement}}', 'mig_app')).toContain(
      'node.hostname',
    )
    await expectSettled(lab, { timeoutMs: SETTLE_TIMEOUT_MS })
  })

  it('names chown as the cause if a new service crashes on a squashed share', async () => {
    inVm('mkdir', '-m', '777', '/srv/nfs/fresh')
    const volumes = `volumes:\n  app:\n    driver_opts: { type: nfs, device: ':/fresh', o: 'addr=${nfsServer},nfsvers=4.2' }\n`
    const app = service('app', 1000)
    const deployAt = (target: string) =>
      deploy('fresh', `services:\n${app.replace(':/data]', `:${target}]`)}${volumes}`)
    await expect(deployAt('/www')).rejects.toThrow('cannot be mounted')
    await expect(deployAt('/data:nocopy')).rejects.toThrow('squashes root')
    const problems = clientOf(lab).problems.watch({ connectionId: lab.connectionId })[Symbol.asyncIterator]()
    const listed = JSON.stringify(await problems.next())
    expect(listed).toContain('squashes root')
    expect(listed, listed).not.toMatch(/roll ?back/i)
    await problems.return?.()
  })

  it('keeps the pin of a service on the host network by default', async () => {
    const networks = '    networks: [node]\nnetworks:\n  node: { external: true, name: host }\n'
    await deploy('bare', `services:\n${service('app', 1000)}${networks}volumes:\n  app:\n`)
    expect(dockerIn(1, 'service', 'inspect', 'bare_app')).toContain('node.hostname')
    expect(await draftDefaultMigration(lab, 'bare_app', nfs('/trusted'))).not.toHaveProperty('unpin')
  })

  it('unpins a service from a dead node, and returns it there if it is migrated back', async () => {
    await deploy('kept', `services:\n${service('app', 1000)}volumes:\n  app:\n`)
    writeFile('kept_app')
    const node = findNode('kept_app')
    const action = { ...(await draftDefaultMigration(lab, 'kept_app', nfs('/trusted'))), unpin: [] }
    const { advice } = await runToSuccess(lab, action, VM_TIMEOUT_MS)
    await whileDown(node, async () => {
      await runToSuccess(lab, actionSchema.parse(advice?.[0]?.offer?.action), VM_TIMEOUT_MS)
      expect(readFiles('kept_app')).toBe('1000 file kept_app')
    })
    await expectSettled(lab, { timeoutMs: SETTLE_TIMEOUT_MS })
    const back = {
      kind: 'volume.migrate',
      volume: action.name,
      name: 'kept_app',
      options: {},
      copy: false,
    } as const
    await runToSuccess(lab, back, VM_TIMEOUT_MS)
    expect([findNode('kept_app'), readFiles('kept_app')]).toEqual([node, '1000 file kept_app'])
  })

  it('runs two migrated services elsewhere with their own data after their node dies', async () => {
    const names = ['team_wiki', 'team_notes']
    await deploy(
      'team',
      `services:\n${service('wiki', 1000)}${service('notes', 999)}volumes:\n  wiki:\n  notes:\n`,
    )
    const node = findNode('team_wiki')
    expect(findNode('team_notes')).toBe(node)
    await testShare('/trusted')
    for (const name of names) {
      writeFile(name)
      const action = await draftDefaultMigration(lab, name, nfs('/trusted'))
      expect(JSON.stringify(await lab.preview(action))).not.toContain('may run chown')
      expect((await runToSuccess(lab, action, VM_TIMEOUT_MS)).detail).toContain(`Unpinned ${name}`)
    }

    expect(names.map(findNode)).toEqual([node, node])
    await whileDown(node, async () => {
      await eventually(() => {
        expect(names.map(findNode)).not.toContain(node)
        expect(names.map(readFiles)).toEqual(['1000 file team_wiki', '999 file team_notes'])
      }, SETTLE_TIMEOUT_MS)
      const text = new RegExp(`${node} is down`)
      await expectSettled(lab, {
        except: [
          { check: 'problem', text },
          { check: 'alert', text },
        ],
        staleAdvice: /unpin/i,
        timeoutMs: SETTLE_TIMEOUT_MS,
      })
    })
  })
})
