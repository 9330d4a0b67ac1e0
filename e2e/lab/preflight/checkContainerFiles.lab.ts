// Writes files below a left-out mount with both image stores, and follows the printed remedies.
import { execSync } from 'node:child_process'
import { readFileSync, rmSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { createProjectFolder, labTerminal } from '#testing/stacks/projectFolder.ts'
import { connectTestApp } from '#testing/lab/labApp.ts'
import { clientOf } from '#testing/storage/volumeMigrationFixture.ts'

const FILES = {
  Dockerfile: `FROM registry.lab:5000/web:1.0
WORKDIR /app
COPY --chown=7:8 . .
RUN echo seed >seed.db && chown 7:8 . seed.db && touch -d '2020-01-01 00:00' seed.db
USER 7:8
`,
  // It collects static files at its start, and finishes an upload while it stops.
  'start.sh': `mkdir -p static; for n in $(seq 40); do echo $n >static/$n.png; done
trap '[ -d uploads ] && echo late >uploads/late-$VERSION; exit' TERM
sleep 100000 & wait
`,
  'cities.txt': 'cities',
  'public/pictures/logo.png': 'logo',
}
const compose = (version: number, deploy: string, mounts = '.:/app') => `services:
  web:
    build: .
    command: sh start.sh
    restart: always
    environment: { VERSION: '${version}' }
    configs: [{ source: geo, target: /app/geo/cities.db }]
    volumes: [${mounts}]
    deploy: { endpoint_mode: dnsrr, update_config: { monitor: 1s }, ${deploy} }
configs: { geo: { file: ./cities.txt } }
volumes: { instance: {} }
`
const QUIET = { code: 0, text: expect.not.stringMatching(/Warning|at risk/) }
const refused = (pattern: RegExp) => ({ code: 1, text: expect.stringMatching(pattern) })
const findRemedy = ({ text }: { readonly text: string }) => /--choose \S+=keep:\S+/.exec(text)?.[0] ?? text

describe.skipIf(!canStartLab)('files in a project’s container', { timeout: 400_000 }, () => {
  let lab: FreshLab
  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, more: { node2: 'sid-overlay2' }, managers: 1 })
  }, 600_000)
  afterAll(() => lab?.down())

  function open(stack: string, files = {}) {
    const project = createProjectFolder(stack, { ...FILES, ...files }, labTerminal(lab, [1, 2]))
    execSync('git init -q && git add . && git -c user.name=a -c user.email=a@b commit -qm a', {
      cwd: project.folder,
    })
    const shell = async (node: string, script: string) => (await lab.exec(node, 'sh', '-ec', script)).trim()
    const container = `$(docker ps -qf name=${stack}_web | head -1)`
    return {
      folder: project.folder,
      shell,
      container,
      inTask: (node: string, script: string) => shell(node, `docker exec ${container} sh -ec '${script}'`),
      run: async (line: string, text?: string, options?: Parameters<typeof project.run>[1]) => {
        if (text !== undefined) project.write({ 'compose.yaml': text })
        const { code, out, err } = await project.run(line, options)
        return { code, text: out + err }
      },
    }
  }

  test('refuse up and down, until the printed choice copies them', async () => {
    const { run, inTask } = open('notes')
    const onNode1 = 'placement: { constraints: [node.hostname==node1] }'
    expect(await run('up', compose(1, onNode1))).toEqual(QUIET)
    await inTask(
      'node1',
      'mkdir __pycache__ empty; echo 1 >__pycache__/a.pyc; echo 1 >debug.log; chmod 600 seed.db',
    )
    expect(await run('up', compose(2, onNode1))).toEqual(QUIET)

    await inTask('node1', 'echo row >app.db')
    expect(await run('up', compose(3, onNode1))).toEqual(refused(/app\.db is beside the code/))
    await inTask(
      'node1',
      'rm app.db; mkdir -p uploads/7; echo cat >"uploads/7/a b"; echo dog >public/pictures/dog.jpg',
    )
    const refusal = await run('up')
    expect(refusal).toEqual(refused(/at risk.*keep:\/app\/public\/pictures,\/app\/uploads /s))
    expect(await run('down')).toEqual(refused(/--choose.*--yes/s))
    expect(await run('rollback')).toEqual(refused(/--choose/))
    expect((await run('ps')).text).toMatch(
      /Warning: notes_web has files outside a volume.*--choose \S+=keep:/s,
    )
    expect(await run('status notes')).toEqual(refused(/files outside a volume/))
    const key = readFileSync(`${lab.folder}/node1/host_key.pub`, 'utf8').split(' ', 2).join(' ')
    const app = await connectTestApp(
      () => lab.ssh('node1'),
      () => [{ host: lab.address('node1'), port: 22, key }],
    )
    onTestFinished(async () => void (await app.close()))
    const { connectionId } = app
    const readProblems = async () => (await clientOf(app).cluster.health({ connectionId })).reasons
    await expect.poll(readProblems, { timeout: 60_000 }).toMatchObject([{ kind: 'containerFiles' }])
    for (const action of [
      { kind: 'service.restart', service: 'notes_web' },
      { kind: 'service.remove', service: 'notes_web' },
      { kind: 'stack.stop', stack: 'notes' },
    ] as const)
      await expect(app.runToEnd(action)).rejects.toMatchObject({ code: 'data.atRisk' })

    expect(await run(`up ${findRemedy(refusal)}`)).toEqual(QUIET)
    expect(await run('up', compose(4, onNode1))).toEqual(QUIET)
    const script = 'echo new >uploads/7/b; echo $VERSION $(cat uploads/7/* uploads/late-2 public/pictures/*)'
    expect(await inTask('node1', script)).toBe('4 cat new late dog logo')
    await expect.poll(readProblems, { timeout: 60_000 }).toEqual([])
    expect(await run('status notes')).toMatchObject({ code: 0 })
    expect(await run('down')).toMatchObject({ code: 0 })
  })

  test('are in a volume from the start, if their folder is for data', async () => {
    const code = Object.fromEntries([...Array(60).keys()].map((n) => [`src/${n}.py`, 'code']))
    const data = { '.gitignore': 'uploads', 'uploads/local': 'local', 'storage/views/.gitkeep': '' }
    const { run, inTask, folder } = open('fresh', { ...code, ...data })
    const onNode1 = 'placement: { constraints: [node.hostname==node1] }'
    expect(await run('up', compose(1, onNode1))).toEqual(QUIET)
    await inTask('node1', 'echo cat >uploads/a; echo view >storage/views/a')

    rmSync(`${folder}/uploads`, { recursive: true })
    expect(await run('up', compose(2, onNode1))).toEqual(QUIET)
    expect(await inTask('node1', 'echo $VERSION $(cat uploads/* storage/views/a)')).toBe('2 cat late view')
  })

  test('are reported after a crash, and the replicas’ files are merged', async () => {
    const { run, inTask, shell, container } = open('crash')
    const text = compose(1, 'replicas: 2')
    expect(await run('up', text)).toEqual(QUIET)
    await inTask('node2', 'mkdir media; echo two >media/b; echo first >media/same')
    await shell('node2', `docker kill ${container}`)
    await expect
      .poll(() => run('ps'), { timeout: 60_000 })
      .toMatchObject({ text: expect.stringContaining('2/2') })

    expect((await run('ps')).text).toMatch(/stopped container.*--choose/s)
    const status = await run('status crash')
    expect(status).toEqual(refused(/stopped container/))
    await inTask('node1', 'mkdir media; echo one >media/a; echo second >media/same')
    const command = `up ${findRemedy(status)}`
    expect(await run(command)).toEqual(refused(/Several containers have their own \/app\/media\/same/))
    expect(await run(`${command} --yes`)).toMatchObject({ code: 0 })

    const node = await shell(
      'node1',
      'docker service ps -f desired-state=running --format {{.Node}} crash_web | uniq',
    )
    expect(await inTask(node, 'cd media; echo $(cat a b same from-*.same)')).toBe('one two first second')
    expect(await run('status crash')).toMatchObject({ code: 0 })
  })

  test('reach a named volume, also after an interrupted copy', async () => {
    const { run, inTask, shell } = open('named')
    const onNode2 = 'placement: { constraints: [node.hostname==node2] }'
    expect(await run('up', compose(1, onNode2))).toEqual(QUIET)
    await inTask('node2', 'mkdir instance; echo rows >instance/a.db')

    const stop = new AbortController()
    const text = compose(2, onNode2, '.:/app, instance:/app/instance')
    const interrupted = run('up', text, { interrupt: stop.signal })
    const isHeld = async () =>
      (await shell('node1', 'docker service inspect -f {{.Spec.TaskTemplate.Placement}} named_web')).includes(
        'copying-files',
      )
    await expect.poll(isHeld, { timeout: 60_000, interval: 10 }).toBe(true)
    stop.abort()
    expect((await interrupted).code).not.toBe(0)
    expect(await isHeld()).toBe(false)

    // A killed deploy leaves its constraint, and a part of a file.
    await shell(
      'node1',
      'docker service update -d --constraint-add node.labels.swarmdeck.copying-files==true named_web',
    )
    await shell(
      'node2',
      'docker run --rm -v named_instance:/v registry.lab:5000/web:1.0 sh -c "echo r >/v/a.db"',
    )
    const repeated = await run('up')
    expect(repeated.code, `${(await interrupted).text}\n${repeated.text}`).toBe(0)
    const script = 'cd instance; touch b; echo $VERSION $(ls; cat a.db; stat -c %u:%g . a.db)'
    expect(await inTask('node2', script)).toBe('2 a.db b rows 7:8 7:8')
  })
})
