// A folder is the source of its project, so an edit in Swarmdeck lasts only until the next deploy from the folder.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import type { StackPlan, StackSource } from '#shared/model/swarm/stack.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { startDemoShop } from '#testing/settled/templateFixture.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'
import { withFileText } from '../files/withFileText.ts'

beforeAll(startFastClock)

const stack = 'blog'
const setLevel = (to: string): ActionInput => ({
  kind: 'service.edit',
  service: 'blog_web',
  changes: [{ field: 'env', name: 'LEVEL', to }],
})
const lostIn = ({ findings }: StackPlan) =>
  findings.flatMap(({ code, message }) => (code === 'plan.editsUndone' ? /\((.*)\)/.exec(message)?.[1] : []))

async function startProject(more = '') {
  const deck = await startDemoShop('desktop')
  const { stacks } = clientOf(deck)
  const target = { connectionId: deck.connectionId, stack }
  const folder = await mkdtemp(join(tmpdir(), 'project-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const read = async (level = 'info', tag = '1.27') => {
    const text = `services:\n  web:\n    image: nginx:${tag}\n    restart: always\n    environment: { LEVEL: ${level} }\n${more}`
    await writeFile(join(folder, 'compose.yaml'), text)
    const choices = { 'services.web': { way: 'accept' } }
    return (await stacks.adapt({ ...target, source: await stacks.readFolder({ path: folder }), choices }))
      .source
  }
  const plan = (source: StackSource, unedited?: StackSource['files']) =>
    stacks.plan({ ...target, source, unedited })
  const deploy = ({ id }: StackPlan) => runToSuccess(deck, { kind: 'stack.deploy', stack, plan: id })
  const readSaved = async () => {
    const [newest] = await stacks.revisions(target)
    return (await stacks.revision({ ...target, revision: newest?.id ?? '' })).source
  }
  const promise = async (action: ActionInput) => (await deck.preview(action)).consequences.at(-1)?.text
  const first = await plan(await read())
  await deploy(first)
  return { deck, first, read, plan, deploy, readSaved, promise }
}

test('an edit notes that the folder will undo it, and only the plan that undoes it warns', async () => {
  const { deck, read, plan, deploy, readSaved, promise } = await startProject()
  expect(lostIn(await plan(await read('warn')))).toEqual([])
  expect(await promise(setLevel('debug'))).toBe('The next deploy from the folder undoes this change.')
  await runToSuccess(deck, setLevel('debug'))
  await runToSuccess(deck, { kind: 'service.scale', service: 'blog_web', replicas: 2 })

  expect(lostIn(await plan(await readSaved()))).toEqual([])
  expect((await plan(await read())).findings.map(({ code }) => code)).not.toContain('plan.olderFile')
  expect(lostIn(await plan(await read('debug')))).toEqual(['web: replicas 2 → 1'])
  const undoing = await plan(await read('info', '1.28'))
  expect(lostIn(undoing).join()).toMatch(/^web: (?:(?:variable LEVEL|replicas 2 → 1)(?:, |$)){2}$/)
  await deploy(undoing)
  expect(lostIn(await plan(await read('warn')))).toEqual([])
})

test('an edit that returns to the folder’s value is not lost', async () => {
  const { deck, read, plan, promise } = await startProject()
  await runToSuccess(deck, setLevel('debug'))
  expect(await promise(setLevel('info'))).toContain('will keep')
  await runToSuccess(deck, setLevel('info'))
  expect(lostIn(await plan(await read('warn')))).toEqual([])
})

test('a plan names an edit from the stack editor, and an image that a rule saved', async () => {
  const { deck, read, plan, deploy } = await startProject()
  const source = await read()
  const text = source.files[0]?.text.replace('LEVEL: info', 'LEVEL: debug') ?? ''
  await deploy(await plan(withFileText(source, 'compose.yaml', text), source.files))
  expect(lostIn(await plan(await read()))).toEqual(['web: variable LEVEL'])

  await deploy(await plan(await read()))
  Object.assign(deck.context.caller, { ruleId: 'rule' })
  await runToSuccess(deck, {
    kind: 'service.image',
    service: 'blog_web',
    image: 'nginx:1.28',
    stackFile: true,
  })
  expect(lostIn(await plan(await read()))).toEqual(['web: image 1.28 → 1.27'])
})

test('a deploy keeps a move, and a later plan does not repeat the warning', async () => {
  const { deck, first, read, plan, promise } = await startProject(
    '    privileged: true\n    volumes: [data:/data]\nvolumes: { data: }\n',
  )
  const summarize = ({ findings, storage }: StackPlan) => [
    findings.find(({ code }) => code === 'compose.cannotRun')?.severity,
    storage?.[0]?.isKept,
  ]
  expect(summarize(first)).toEqual(['warning', undefined])
  expect(first.commands).toEqual(['swarmdeck up -p blog'])
  const node = first.storage?.[0]?.nodes.at(-1)?.hostname ?? ''
  const move = { kind: 'service.move', service: 'blog_web', node, stackFile: true } as const
  expect(await promise(move)).toContain('will keep')
  await runToSuccess(deck, move)
  const next = await plan(await read())
  expect(summarize(next)).toEqual(['note', true])
  expect(next.items.filter(({ verb }) => verb !== 'leave')).toEqual([])
})
