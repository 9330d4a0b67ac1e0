// Tests what a conversion checks before it stops a project, and the way back after an interruption.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { eventually } from '#testing/lab/eventually.ts'
import {
  atStep,
  freshFolder,
  removeFolder,
  startLabInstance,
  type LabInstance,
} from '#testing/lab/isolatedLabApp.ts'
import { formatOperation } from '#testing/lab/labApp.ts'

const IMAGE = 'registry.lab:5000/web:1.0'
const web = (settings: string, rest = '') =>
  `services:\n  web: { image: ${IMAGE}, stop_grace_period: 1s, ${settings} }\n${rest}`

describe.skipIf(!canStartLab)('converting a Compose project', () => {
  const data = freshFolder()
  let lab: FreshLab
  let swarmdeck: LabInstance
  let connectionId = ''
  let nodeId = ''
  const sh = async (script: string, ...args: string[]) =>
    (await lab.exec('node2', 'sh', '-ec', script, 'sh', ...args)).trim()
  const up = (name: string, text: string, command = 'docker compose') =>
    sh(`mkdir -p /opt/${name}; cd /opt/${name}; printf %s "$1" >compose.yaml; ${command} up -d`, text)
  const read = (name: string) =>
    swarmdeck.app.handlers.standalone.readProject({ connectionId, nodeId, name }, swarmdeck.context)

  async function plan(name: string, { edit = (text: string) => text, stack = name, pasted = '' } = {}) {
    const { stacks } = swarmdeck.app.handlers
    const { project, source: own } = await read(name)
    const files = own.files.map((file) => ({ ...file, text: file.text || pasted }))
    const adapted = (
      await stacks.adapt(
        { connectionId, source: { ...own, files }, stack, project, choices: {} },
        swarmdeck.context,
      )
    ).source
    const source = { ...adapted, files: adapted.files.map((file) => ({ ...file, text: edit(file.text) })) }
    // Otherwise, the plan would replace a removed constraint with its own pin.
    const storageNodes = { [`${stack}_web`]: null }
    const result = await stacks.plan(
      {
        connectionId,
        stack,
        source,
        prune: false,
        resolveImage: 'always',
        replacedProject: project,
        storageNodes,
      },
      swarmdeck.context,
    )
    const problems = result.findings.filter(({ severity }) => severity !== 'note')
    return { ...result, problems, codes: problems.map(({ severity, code }) => `${severity} ${code}`) }
  }
  const deploy = ({ stack, id }: { stack: string; id: string }) =>
    ({ kind: 'stack.deploy', stack, plan: id }) as const
  async function succeed(action: Parameters<LabInstance['run']>[1]) {
    const operation = await swarmdeck.runToEnd(connectionId, action)
    expect(operation.state, formatOperation(operation)).toBe('converged')
    return operation
  }

  beforeAll(async () => {
    lab = await freshLab({ hosts: 2, managers: 1, system: 'sid-overlay2' })
    swarmdeck = await startLabInstance(lab, data)
    connectionId = await swarmdeck.connect('node1')
    nodeId = await sh('docker info -f {{.Swarm.NodeID}}')
  })
  afterAll(async () => {
    await swarmdeck?.close()
    await lab?.down()
    removeFolder(data)
  })

  it('refuses a stack with other data, another node or another image', async () => {
    await up('shop', web('volumes: [data:/data, ./files:/files, "~/more:/more"]', 'volumes: { data: }'))
    const codesAfter = async (from: string | RegExp, to: string) =>
      (await plan('shop', { edit: (text) => text.replace(from, to) })).codes

    expect((await plan('shop')).problems).toEqual([])
    expect((await plan('shop', { stack: 'shop2' })).codes).toContain('error plan.projectData')
    expect(await codesAfter('/opt/shop/files', '/srv')).toContain('error plan.projectData')
    expect(await codesAfter('node.hostname==node2', 'node.hostname!=other')).toContain(
      'error plan.projectData',
    )
    expect(await codesAfter('node.hostname==node2', 'node.hostname==other')).toContain(
      'error plan.noNodeFits',
    )
    expect(await codesAfter(/1\.0@sha256:\w+/, '2.0')).toEqual(['error plan.projectImage'])
  })

  it('stops nothing if the project has changed since the plan', async () => {
    const planned = await plan('shop')
    await sh('cd /opt/shop; docker compose up -d --force-recreate')
    await expect(swarmdeck.run(connectionId, deploy(planned))).rejects.toMatchObject({
      code: 'engine.conflict',
    })
    await succeed({ kind: 'compose.down', project: 'shop', node: nodeId })
  })

  it('keeps an anonymous volume if the user follows the hint, also on the way back', async () => {
    await up('notes', web('volumes: [/data]'))
    const whileEmpty = await plan('notes')
    expect(whileEmpty.blocked).toBe(false)
    await sh('docker exec notes-web-1 sh -c "echo kept >/data/note"')
    await expect(swarmdeck.run(connectionId, deploy(whileEmpty))).rejects.toMatchObject({
      code: 'stack.blocked',
    })
    await sh('cd /opt/notes; docker compose up -d --force-recreate')
    const [problem] = (await plan('notes')).problems
    expect(problem).toMatchObject({ severity: 'error', code: 'plan.projectData' })

    const [mount = '', volume] = problem?.hint.match(/(?<=“).*?(?=”)/g) ?? []
    const { undo } = await succeed(
      deploy(
        await plan('notes', { edit: (text) => `${text.replace('/data', mount)}\nvolumes:\n  ${volume}` }),
      ),
    )
    const readNote = () => sh('docker exec $(docker ps -qf name=notes) cat /data/note')
    expect(await readNote()).toBe('kept')
    await succeed(undo!)
    expect(await readNote()).toBe('kept')
  })

  it('refuses another project’s bridge network until the user follows the hint', async () => {
    await up('front', web(''))
    await up('back', web('networks: [front_default]', 'networks: { front_default: { external: true } }'))
    for (const name of ['front', 'back'])
      expect((await plan(name)).codes).toEqual(['error plan.projectNetwork'])

    const [remove = '', create = '', connect = '', declaration] =
      (await plan('back')).problems[0]?.hint.match(/(?<=“).*?(?=”)/g) ?? []
    await sh(remove)
    await lab.exec('node1', 'sh', '-c', create)
    await sh(connect)
    await sh('echo "$1" >>/opt/front/compose.yaml', `networks: { default: ${declaration} }`)
    const fetchBack = () => sh('docker exec $(docker ps -qf name=front) wget -qO- back-web-1')
    expect(await fetchBack()).toBe('web 1.0')
    const { undo } = await succeed(deploy(await plan('front')))
    expect(await fetchBack()).toBe('web 1.0')
    await succeed(undo!)
    expect(await fetchBack()).toBe('web 1.0')
  })

  it('keeps the running variables and a stopped dependency', async () => {
    await sh(`mkdir -p /opt/wiki/env; cd /opt/wiki; echo A=one >env/prod; printf 'C="three"\\nE="{{ year }}\\n/{{ title }}"\\n' >env/web
      echo 'services: { web: { env_file: env/web } }' >env/more.yml`)
    const command = 'B=two docker compose --env-file env/prod -f compose.yaml -f env/more.yml'
    const mail = `  mail: { image: ${IMAGE}, stop_grace_period: 1s }`
    await up('wiki', web('depends_on: [mail], environment: ["A=$A", "B=${B:?}", "D=$PWD"]', mail), command)
    await sh('docker stop wiki-mail-1; echo C=edited >/opt/wiki/env/web')

    const planned = await plan('wiki')
    expect(planned.problems).toEqual([])
    await succeed(deploy(planned))
    expect(await sh(`docker exec $(docker ps -qf name=wiki_web) sh -c 'echo $A $B $C $D $E'`)).toBe(
      'one two three /opt/wiki {{ year }} /{{ title }}',
    )
    expect(await sh('docker ps -qf name=mail')).toBe('')
  })

  it('keeps an image running whose own health check fails', async () => {
    await up('sick', web('').replace('web:1.0', 'sick:1.0'))
    await eventually(async () => expect(await sh('docker ps -f name=sick')).toContain('(unhealthy)'), 30_000)
    const planned = await plan('sick')
    expect(planned.codes).toEqual(['warning compose.healthCheckDisabled'])
    await succeed(deploy(planned))
  })

  it('converts pasted files, and then keeps the stack because Compose cannot start', async () => {
    const pasted = web('volumes: [./files:/files]')
    await up('lost', pasted)
    await sh('rm /opt/lost/compose.yaml')
    expect((await read('lost')).unread).toEqual(['/opt/lost/compose.yaml'])
    const planned = await plan('lost', { pasted })
    expect(planned.codes).toEqual(['warning plan.projectNoRestart'])

    const { undo } = await succeed(deploy(planned))
    await expect(swarmdeck.run(connectionId, undo!)).rejects.toMatchObject({ code: 'host.commandFailed' })
    await up('lost', web('network_mode: none'))
    await expect(plan('lost')).rejects.toMatchObject({ code: 'object.name' })
  })

  it('offers the way back after Swarmdeck quits during the conversion', async () => {
    await up('slow', web(''))
    const edit = (text: string) =>
      text.replace('stop_grace_period', 'healthcheck: { test: "true", interval: 10m }, $&')
    const operation = await swarmdeck.run(connectionId, deploy(await plan('slow', { edit })))
    await swarmdeck.until(operation, atStep(/^Create slow_web/))
    await swarmdeck.close()
    swarmdeck = await startLabInstance(lab, data)

    const find = () => swarmdeck.app.handlers.actions.get({ operationId: operation.id }, swarmdeck.context)
    await eventually(
      async () => expect((await find()).detail).toContain('Undo returns it to Compose'),
      20_000,
    )
    await succeed((await find()).undo!)
    expect(await sh('docker ps -f name=slow --format {{.Names}}')).toBe('slow-web-1')
  })
})
