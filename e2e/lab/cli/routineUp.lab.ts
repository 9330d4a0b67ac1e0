// A routine `up`, `rollback` or `down -v` harms nothing that runs.
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { createProjectFolder, labTerminal, type Files } from '#testing/stacks/projectFolder.ts'

const REGISTRY = 'registry.lab:5000'
const ON_WORKER = 'deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.role==worker] } }'
const web = (more: string, tag = '1.0') =>
  `  web: { image: "${REGISTRY}/web:${tag}", restart: always, stop_grace_period: 1s, ${ON_WORKER}, ${more} }\n`
const pages = (text: string): Files =>
  Object.fromEntries(Array.from({ length: 23 }, (_, index) => [`html/${index}.html`, text]))

describe.skipIf(!canStartLab)('a deployed project', { timeout: 300_000 }, () => {
  let lab: FreshLab
  beforeAll(async () => {
    lab = await freshLab({ hosts: 2, managers: 1 })
    await lab.lab('databases')
  }, 900_000)
  afterAll(() => lab.down())

  function create(name: string, files: Files) {
    const project = createProjectFolder(name, files, labTerminal(lab, [1, 2]))
    const onWorker = (script: string) => lab.exec('node2', 'sh', '-c', script)
    const containerOf = (service: string) => `$(docker ps -q -f name=${name}_${service})`
    async function run(code: number, ...args: Parameters<typeof project.run>) {
      const { out, err, ...result } = await project.run(...args)
      expect(result.code, out + err).toBe(code)
      return out + err
    }
    return {
      ...project,
      expectExit: run,
      onWorker,
      findContainer: (service: string) => onWorker(`echo ${containerOf(service)}`),
      inWeb: (command: string) => onWorker(`docker exec ${containerOf('web')} sh -c '${command}'`),
      /** As in the manual's pipeline, only the manager's host key is known. */
      inPipeline: (code: number, line: string) =>
        run(code, `${line} --host-key ${lab.fingerprint('node1')}`, labTerminal(lab, [])),
    }
  }

  test('keeps its database’s image and password', async () => {
    const moveTag = (from: string, to: string) =>
      lab.exec(
        'node1',
        'sh',
        '-c',
        `docker pull -q ${REGISTRY}/${from} && docker tag ${REGISTRY}/${from} ${REGISTRY}/${to} && docker push -q ${REGISTRY}/${to}`,
      )
    await moveTag('postgres:15', 'postgres:latest')
    await moveTag('web:1.0', 'web:latest')
    const db = `  db:
    image: ${REGISTRY}/postgres:latest
    environment: [POSTGRES_PASSWORD, PGUSER=postgres]
    volumes: [data:/var/lib/postgresql/data]
    healthcheck: { test: pg_isready -h 127.0.0.1, interval: 1s }
    ${ON_WORKER}\n`
    const { expectExit, write, findContainer, inWeb, inPipeline } = create('shop', {
      'compose.yaml': `services:\n${web('', 'latest')}${db}volumes: { data: }`,
      '.env': 'POSTGRES_PASSWORD=first',
    })
    await expectExit(0, 'up')
    const container = await findContainer('db')

    await moveTag('postgres:18-layout', 'postgres:latest')
    await moveTag('web:2.0', 'web:latest')
    expect(await expectExit(0, 'up')).toMatch(/shop_db keeps its image.*\n.*--pull always/)
    expect(await inWeb('cat /www/index.html')).toContain('2.0')
    for (const flag of ['--pull always', '--resolve-image always'])
      expect(await expectExit(1, `up ${flag}`)).toContain('does not specify a major version')

    write({ '.env': 'POSTGRES_PASSWORD=second' })
    expect(await expectExit(1, 'up')).toContain('shop_db rejects the new value of POSTGRES_PASSWORD')
    expect(await inPipeline(0, 'up --dry-run')).toContain('could not check whether shop_db accepts')
    expect(await findContainer('db')).toBe(container)
    await expectExit(0, ['exec', '-T', 'db', 'psql', '-c', "ALTER ROLE postgres PASSWORD 'second'"])
    await expectExit(0, 'up')

    await expectExit(0, 'down')
    await expectExit(0, 'up')
    expect(await expectExit(0, ['exec', '-T', 'db', 'psql', '-Atc', 'SHOW server_version'])).toMatch(/^15/)
    await expectExit(0, 'down -v --yes')
  })

  test('stays back if an interrupted rollback is repeated', async () => {
    const project = create('blog', { 'compose.yaml': `services:\n${web('')}` })
    const { expectExit, write, inWeb } = project
    await expectExit(0, 'up')
    write({ 'compose.yaml': `services:\n${web('', '2.0')}` })
    await expectExit(0, 'up')
    const interrupt = new AbortController()
    const rollback = project.run('rollback', { interrupt: interrupt.signal })
    const format = '{{.Spec.TaskTemplate.ContainerSpec.Image}}'
    const readImage = () => lab.exec('node1', 'docker', 'service', 'inspect', '-f', format, 'blog_web')
    await expect.poll(readImage, { timeout: 60_000 }).toContain('web:1.0')
    interrupt.abort()
    expect((await rollback).err).toContain('was interrupted')
    for (const _ of ['finishes it', 'changes nothing']) {
      expect(await expectExit(0, 'rollback')).toContain('Rollback to revision 1')
      expect(await inWeb('cat /www/index.html')).toContain('1.0')
    }
    await expectExit(0, 'down')
  })

  test('is deployed by a pipeline, unless a copy cannot be filled', async () => {
    const compose = (mode: string) =>
      `services:\n${web(`environment: [MODE=${mode}], volumes: ["./html:/www:ro", "cache:/cache"]`)}volumes: { cache: }`
    const { expectExit, write, inWeb, inPipeline } = create('site', {
      'compose.yaml': compose('a'),
      'stack.yml': `services:\n${web('volumes: ["data:/data"]').replace('restart: always, ', '')}volumes: { data: }`,
      ...pages('one'),
    })
    for (const _ of ['creates', 'updates']) {
      await inPipeline(0, 'deploy -c stack.yml plain')
      write({
        'stack.yml': `services:\n${web('volumes: ["data:/data"]', '2.0').replace('restart: always, ', '')}volumes: { data: }`,
      })
    }
    await expectExit(0, 'up')
    write({ 'compose.yaml': compose('b') })
    await inPipeline(0, 'up')

    write(pages('two'))
    expect(await inPipeline(1, 'up')).toMatch(
      /site_web would start without the files of html.*\n.*known_hosts/,
    )
    expect(await inWeb('cat /www/1.html')).toBe('one')
    await expectExit(0, 'up')
    expect(await inWeb('cat /www/1.html')).toBe('two')
    await inPipeline(0, 'rollback')
    expect(await inWeb('cat /www/1.html')).toBe('one')
    for (const stack of ['site', 'plain']) await expectExit(0, `down -p ${stack}`)
  })

  test('needs no copy on a node that does not get its built image', async () => {
    const { inPipeline } = create('built', {
      'compose.yaml': `services:
  web: { build: app, restart: always, stop_grace_period: 1s, deploy: { endpoint_mode: dnsrr }, volumes: ["./html:/www:ro"] }`,
      'app/Dockerfile': `FROM ${REGISTRY}/web:1.0`,
      ...pages('one'),
    })
    await inPipeline(0, 'up')
    expect(
      await lab.exec('node1', 'sh', '-c', 'docker exec $(docker ps -q -f name=built_web) cat /www/1.html'),
    ).toBe('one')
    await inPipeline(0, 'down')
  })

  test('gets a mounted file that is emptied or grows', async () => {
    const mounts = 'volumes: ["./deny.conf:/etc/deny.conf:ro", "./empty.conf:/www/index.html:ro"]'
    const { expectExit, write, inWeb } = create('files', {
      'compose.yaml': `services:\n${web(mounts)}`,
      'empty.conf': '',
    })
    const readSizes = () => inWeb('busybox stat -c %s /etc/deny.conf /www/index.html')
    for (const size of [5, 0, 1_100_000, 1_200_000, 5]) {
      write({ 'deny.conf': 'x'.repeat(size) })
      await expectExit(0, 'up')
      expect(await readSizes()).toBe(`${size}\n0\n`)
    }
    await expectExit(0, 'rollback')
    expect(await readSizes()).toBe('1200000\n0\n')
    await expectExit(0, 'down')
  })

  test('keeps its mounted folders after down -v', async () => {
    const mounts = 'volumes: ["./uploads:/up", "./media:/media", "./html:/www:ro", "cache:/cache"]'
    const { expectExit, inWeb, onWorker } = create('pics', {
      'compose.yaml': `services:\n${web(mounts)}volumes: { cache: }`,
      'media/logo.svg': 'logo',
      ...pages('one'),
    })
    await expectExit(0, 'up --choose services.web.volumes./media=empty')
    await inWeb('echo cat >/up/cat.jpg')
    expect(await expectExit(0, 'down -v --yes')).toContain(
      'pics_media on node2 (media), pics_uploads on node2 (uploads)',
    )
    expect(await onWorker('docker volume ls -q -f name=pics_')).toBe('pics_media\npics_uploads\n')
    await expectExit(0, 'up')
    expect(await inWeb('cat /up/cat.jpg')).toBe('cat\n')
  })
})
